// SPDX-License-Identifier: Apache-2.0
/*
 * cli/transfer/download.c - decant download: saves the content of a PVC to a file.
 *
 * The command finds or creates a VolumeExport, waits until it is ready, downloads the missing
 * bytes from the gateway, and verifies the checksum. It retries after a lost connection until
 * there has been no progress for --patience seconds, where the agent's listing and scan of the
 * volume count as progress. A later run resumes the partial file; the checksum detects if the
 * disk has changed in between.
 *
 * A raw disk is requested as extents, with a checksum that skips zeros. An older gateway or
 * agent ignores that, and sends every byte and their SHA-256.
 */
#include "cli/commands.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/error_advice.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "cli/common/text_output.h"
#include "cli/common/wait.h"
#include "cli/transfer/download.h"
#include "cli/transfer/gateway_route.h"
#include "copy/progress.h"
#include "net/retrying_call.h"
#include "runtime/progress_tracker.h"

#define STALL_S        60
#define ACCEPT_EXTENTS "Accept: " DC_EXTENTS_TYPE
/*
 * A few records can stand for hours of writing zeros to standard output. The request is ended
 * and resumed after this long, so that the event loop handles signals and renews the export.
 */
#define STDOUT_ZEROS_NS (2 * DC_NS_PER_S)

struct download {
    const struct cli_settings *s;
    struct cli_session session;
    struct cli_export export;
    struct cli_target target;
    struct cli_gateway_route route;
    struct copy_display display;
    struct dc_fill_progress progress;
    struct dc_call_server server;
    /* The range to download, with the ETag of the data that this run has written. */
    struct dc_call_range range;
    const char *url, *const *headers; /* URL and headers of the current request. */
    bool write_failed; /* The request failed because the output file could not be written. */
    uint64_t stdout_zeros_ns; /* Time that the current request has spent writing zeros. */
    uint64_t begun_ns, resumed;
    struct dc_progress_tracker scan;
    enum copy_exit code;
};

static void show_progress(struct download *d, enum dc_fill_state state, uint64_t done)
{
    d->progress.state = state;
    if (state == DC_FILL_VERIFYING)
        d->progress.verified = done;
    else
        d->progress.written = d->progress.pulled = done;
    copy_display_update(&d->display, &d->progress);
}

/* `header` is "DONE/TOTAL" in bytes, or "" if the gateway reports no scan. */
static void follow_scan(struct download *d, const char *header)
{
    struct dc_fill_progress scan = {.state = DC_FILL_OPENING};
    char size[DC_SIZE_TEXT], *rest;

    scan.pulled = strtoull(header, &rest, 10);
    if (*rest != '/')
        return;
    scan.total = strtoull(rest + 1, NULL, 10);
    if (dc_track_progress(&d->scan, scan.pulled))
        cli_note_progress(&d->session);
    (void)snprintf(scan.waits, sizeof scan.waits, "the node agent is scanning %s",
                   dc_size_text(scan.total, size));
    copy_display_update(&d->display, &scan);
}

static bool is_raw_disk(const struct download *d)
{
    return dc_ends_with(d->export.url, "/disk.img");
}

/* --- HTTP request callbacks --- */

static int prepare_gateway_request(struct dc_call *c, struct dc_http_spec *spec,
                                   struct dc_err *err)
{
    const struct download *d = c->server->arg;

    (void)err;
    spec->url = d->url;
    spec->headers = d->headers;
    spec->bearer = d->export.token;
    spec->ca_file = d->s->ca_file;
    spec->ca_pem = cli_route_choose_ca(&d->route, d->export.ca);
    spec->connect_to = cli_route_get_address(&d->route);
    spec->use_proxy_env &= !spec->connect_to;
    spec->stall_timeout_s = STALL_S;
    /* Send no Range header, which the gateway cannot serve while it first compresses a disk. */
    if (d->range.at == 0 && !is_raw_disk(d))
        spec->plain_headers = NULL;
    return 0;
}

static bool on_refused(struct dc_call *c, struct dc_err *err)
{
    const char *text = dc_call_text(c);

    follow_scan(c->server->arg, c->scan_progress);
    (void)dc_fail(err, c->status == 401 ? DC_DENIED : DC_PRECONDITION, 0, "%.*s",
                  (int)strcspn(text, "\n"), text);
    return false;
}

static bool is_interrupted(void *arg)
{
    const struct download *d = arg;

    return d->session.interrupted;
}

/* Append `len` bytes of `data`, or zeros if that is NULL. */
static int append_to_target(struct download *d, const void *data, uint64_t len,
                            struct dc_err *err)
{
    if (d->target.size == 0)
        d->target.uses_extents_digest = d->range.has_extents;
    d->write_failed = data ? cli_target_write(&d->target, data, (size_t)len, err) != 0
                           : cli_target_write_zeros(&d->target, len, err) != 0;
    if (d->write_failed)
        return -1;
    cli_note_progress(&d->session);
    d->progress.image = d->progress.total = d->range.total;
    show_progress(d, DC_FILL_WRITING, d->target.size);
    return 0;
}

static int on_download_data(struct dc_call_range *r, const void *data, size_t len,
                            struct dc_err *err)
{
    return append_to_target(dc_container_of(r, struct download, range), data, len, err);
}

static int on_download_zeros(struct dc_call_range *r, uint64_t len, struct dc_err *err)
{
    struct download *d = dc_container_of(r, struct download, range);

    if (!d->target.stream_digest)
        return append_to_target(d, NULL, len, err);
    for (uint64_t done = 0; done < len; done += DC_MIB) {
        const uint64_t begun_ns = dc_clock_ns();

        if (append_to_target(d, NULL, DC_MIN(len - done, DC_MIB), err) != 0)
            return -1;
        d->stdout_zeros_ns += dc_clock_ns() - begun_ns;
        if (d->stdout_zeros_ns >= STDOUT_ZEROS_NS)
            return dc_fail(err, DC_CANCELLED, 0, "the download is to be resumed");
    }
    return 0;
}

/* --- Connecting to the gateway --- */

enum step { STEP_DONE, STEP_AGAIN, STEP_FAILED };

/* Make one attempt at a request. retry_step() does the retries. */
static enum step run_call(struct download *d, struct dc_call *c, struct dc_err *err)
{
    struct dc_err why = {0};

    c->server = &d->server;
    if (dc_call_run(c, &why) == 0)
        return STEP_DONE;
    if (!c->finished || d->write_failed || why.kind == DC_BAD_INPUT ||
        (c->status >= 300 && c->status < 500)) {
        *err = why;
        return STEP_FAILED;
    }
    if (why.kind == DC_DENIED) {
        if (cli_route_fall_back_to_system_cas(&d->route, d->export.ca, &why))
            return STEP_AGAIN;
        *err = why;
        dc_err_advise(err, DC_FOR_LOCAL_COMMAND);
        return STEP_FAILED;
    }
    if (why.kind == DC_REMOTE && d->target.size == d->resumed)
        (void)cli_route_fall_back_to_port_forward(&d->route);
    return STEP_AGAIN;
}

/* --- Download and verification steps --- */

static int restart_file(struct download *d, struct dc_err *err)
{
    d->range.etag[0] = '\0';
    return cli_target_reset(&d->target, err);
}

/*
 * Download the part of the file that is still missing, if any. check_file() later verifies the
 * whole file.
 */
static enum step download_remainder(struct download *d, const char *const *headers,
                                    struct dc_err *err)
{
    DC_AUTO(dc_call_end) struct dc_call call = {.read = &d->range};

    d->url = d->export.url;
    d->headers = headers;
    d->range.at = d->target.size;
    d->stdout_zeros_ns = 0;
    const enum step step = run_call(d, &call, err);
    d->headers = NULL;
    /* Start over if the disk has changed since the download began. */
    return call.err.kind == DC_CHANGED && restart_file(d, err) != 0 ? STEP_FAILED : step;
}

static enum step get_manifests(struct download *d, struct dc_err *err)
{
    /* Keep the VolumeExport, because the other cluster will read from it. */
    d->export.created = false;
    return restart_file(d, err) == 0
               ? download_remainder(d, (const char *[]){"Accept: application/yaml", NULL}, err)
               : STEP_FAILED;
}

/* Send If-Range, so that a different, shorter disk is not mistaken for a completed download. */
static enum step get_file(struct download *d, struct dc_err *err)
{
    char since[sizeof "If-Range: " + DC_ETAG_SIZE];
    const char *const headers[] = {ACCEPT_EXTENTS, d->range.etag[0] ? since : NULL, NULL};

    (void)snprintf(since, sizeof since, "If-Range: %s", d->range.etag);
    return download_remainder(d, is_raw_disk(d) ? headers : headers + 1, err);
}

static bool on_digest(void *arg, uint64_t done)
{
    struct download *d = arg;
    struct dc_err ignored = {0}; /* An event loop error would recur in a later call. */

    cli_note_progress(&d->session);
    show_progress(d, DC_FILL_VERIFYING, done);
    (void)dc_loop_step(d->session.loop, 0, &ignored);
    return !d->session.interrupted;
}

/* Fetch the file's checksum, and select its type in `d->target`. */
static enum step get_checksum(struct download *d, char ret[DC_DIGEST_TEXT], struct dc_err *err)
{
    DC_AUTO(dc_call_end) struct dc_call call = {0};
    dc_autofree char *url = dc_xasprintf("%s.sha256", d->export.url);
    static const char *const accept_extents[] = {ACCEPT_EXTENTS, NULL};
    struct cli_target *t = &d->target;

    d->url = url;
    d->headers =
        (t->stream_digest ? t->uses_extents_digest : is_raw_disk(d)) ? accept_extents : NULL;
    const enum step step = run_call(d, &call, err);
    if (step != STEP_DONE)
        return step;
    const char *text = dc_call_text(&call);
    const bool is_of_extents = dc_starts_with(text, DC_EXTENTS_DIGEST_PREFIX);

    /* An older replica of the gateway has responded, and the output cannot be read again. */
    if (t->stream_digest && t->uses_extents_digest != is_of_extents)
        return STEP_AGAIN;
    t->uses_extents_digest = is_of_extents;
    if (!is_of_extents)
        return dc_checksum_parse(text, ret, err) == 0 ? STEP_DONE : STEP_FAILED;
    (void)snprintf(ret, DC_DIGEST_TEXT, "%.*s",
                   (int)strspn(text, DC_EXTENTS_DIGEST_PREFIX "0123456789abcdef"), text);
    return STEP_DONE;
}

static enum step check_file(struct download *d, struct dc_err *err)
{
    char digest[DC_DIGEST_TEXT], wanted[DC_DIGEST_TEXT];
    const enum step step = get_checksum(d, wanted, err);

    if (step != STEP_DONE)
        return step;
    if (cli_target_digest(&d->target, on_digest, d, digest, err) != 0)
        return STEP_FAILED;
    if (strcmp(digest, wanted) == 0)
        return STEP_DONE;
    d->code = COPY_EXIT_IMAGE;
    (void)dc_fail(err, DC_CORRUPT, 0,
                  "%s has the checksum %s instead of %s. Delete the file, and try again",
                  d->target.stream_digest ? "the output" : d->target.part.path, digest, wanted);
    return STEP_FAILED;
}

/*
 * Retry `step` until it succeeds, fails permanently, or makes no progress for --patience
 * seconds.
 */
static int retry_step(struct download *d,
                      enum step (*step)(struct download *d, struct dc_err *err),
                      struct dc_err *err)
{
    for (unsigned attempt = 0;; attempt++) {
        if (cli_export_await(&d->export, cli_get_stall_deadline(&d->session), err) != 0 ||
            cli_route_prepare(&d->route, d->export.url, err) != 0)
            return -1;
        enum step got = step(d, err);
        if (got != STEP_AGAIN)
            return got == STEP_DONE ? 0 : -1;
        if (dc_clock_ns() >= cli_get_stall_deadline(&d->session))
            return dc_fail(
                err, DC_TIMEOUT, 0, "no progress for %" PRIu64 " s (--patience)%s",
                d->s->stall_timeout_s,
                d->target.stream_digest ? "" : "; the same command resumes where it stopped");
        const bool was_ended_for_zeros = d->stdout_zeros_ns >= STDOUT_ZEROS_NS;
        if ((was_ended_for_zeros ? cli_pause(&d->session, 0, err)
                                 : cli_pause_before_retry(&d->session, attempt, err)) != 0)
            return -1;
    }
}

/* --- The command --- */

static int print_report(const struct download *d, struct dc_err *err)
{
    double seconds = (double)(dc_clock_ns() - d->begun_ns) / (double)DC_NS_PER_S;
    char size[DC_SIZE_TEXT];
    dc_autofree char *text = NULL;

    if (d->s->output == CLI_OUTPUT_JSON) {
        dc_autojson json_t *j = json_pack("{ss ss ss sI sI sf}", "namespace", d->export.ns,
                                          "claim", d->export.claim, "file", d->target.path,
                                          "bytes", (json_int_t)d->target.size, "resumed",
                                          (json_int_t)d->resumed, "seconds", seconds);

        if (!j)
            return cli_fail_invalid_text(err, "the name of the file");
        text = dc_xcheck(cli_format_json(j));
    } else if (d->s->format == CLI_FORMAT_MANIFESTS) {
        char time[DC_RFC3339_SIZE];

        dc_clock_rfc3339(d->export.expires_s * 1000, false, time);
        text = dc_xasprintf("%s: apply it on the other cluster, before VolumeExport %s expires "
                            "at %s. Delete the export when the import has finished\n",
                            d->target.path, d->export.name, time);
    } else {
        text = dc_xasprintf("%s: %s in %.1f s, verified\n", d->target.path,
                            dc_size_text(d->target.size, size), seconds);
    }
    if (d->target.stream_digest) {
        fputs(text, stderr);
        return 0;
    }
    return cli_print(text, err);
}

static int run_download(struct download *d, struct dc_err *err)
{
    d->code = COPY_EXIT_TARGET;
    /* Manifests contain the export's token, so their file must be private. */
    bool manifests = d->s->format == CLI_FORMAT_MANIFESTS;
    if (cli_target_open(d->s->file, &d->target, err) != 0)
        return -1;
    if (manifests && !d->target.stream_digest && fchmod(d->target.part.fd, 0600) != 0)
        return dc_fail(err, DC_DEVICE, errno, "chmod %s", d->target.part.path);
    d->code = COPY_EXIT_OK;
    if (cli_session_open(&d->session, d->s, err) != 0 ||
        dc_http_new(d->session.loop, &d->server.http, err) != 0)
        return -1;
    d->server.loop = d->session.loop;
    d->export.session = &d->session;
    d->export.ns = d->session.ns;
    d->resumed = d->progress.resumed = d->target.size;
    d->begun_ns = dc_clock_ns();
    if (cli_export_find_or_create(&d->export, err) != 0)
        return -1;
    cli_note_progress(&d->session);
    copy_display_open(&d->display, d->session.loop, (enum copy_progress)d->s->progress);
    int rc = retry_step(d, manifests ? get_manifests : get_file, err);
    if (rc == 0 && manifests)
        cli_export_hand_over(&d->export);
    else if (rc == 0)
        rc = retry_step(d, check_file, err);
    copy_display_close(&d->display, rc == 0);
    return rc == 0 && cli_target_finish(&d->target, err) == 0 ? print_report(d, err) : -1;
}

static enum copy_exit get_exit_code(const struct download *d, const struct dc_err *err)
{
    if (d->export.refused)
        return COPY_EXIT_WRONG;
    if (d->code != COPY_EXIT_OK)
        return d->code;
    return err->kind == DC_NO_SPACE || err->kind == DC_DEVICE ? COPY_EXIT_TARGET
                                                              : cli_exit_code_for_error(err);
}

enum copy_exit cli_download(const struct cli_settings *s)
{
    struct download d = {
        .s = s,
        .session.settings = s,
        .export = {.settings = s, .claim = s->claim},
        .server = {.insecure = s->insecure,
                   .prepare_request = prepare_gateway_request,
                   .on_error_status = on_refused,
                   .stopped = is_interrupted,
                   .arg = &d},
        .range = {.end = UINT64_MAX, .take = on_download_data, .take_zeros = on_download_zeros},
        .route.session = &d.session,
    };
    struct dc_err err = {0};
    enum copy_exit code = COPY_EXIT_OK;

    if (!cli_route_check_options(s))
        return COPY_EXIT_USAGE;
    d.export.formats = cli_choose_formats((enum cli_format)s->format, s->file);
    if (run_download(&d, &err) != 0)
        code = get_exit_code(&d, &err);
    if (d.export.session)
        cli_export_end(&d.export, &err);
    cli_route_done(&d.route);
    dc_http_free(d.server.http);
    cli_target_close(&d.target);
    return cli_finish(&d.session, code, &err);
}
