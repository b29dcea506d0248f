// SPDX-License-Identifier: Apache-2.0
/*
 * cli/download.c - decant download: a claim's disk into a file.
 *
 *     export, found or made -> ready -> route to the gateway -> the bytes that are missing -> checksum -> FILE
 *
 * A cut goes back to "ready", until nothing has moved for --patience. Another run goes on with what there is: the checksum
 * tells whether it was of the same disk.
 */
#include "cli/commands.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/num.h"
#include "cli/download.h"
#include "cli/locate.h"
#include "cli/text.h"
#include "copy/progress.h"
#include "net/http.h"

#define AGAIN_MS 1000u
#define STALL_S  60
#define TEXT_MAX 1024

struct download {
    const struct cli_settings *s;
    struct cli_session session;
    struct dc_http *http;
    struct cli_export export;
    struct cli_target target;
    struct cli_forward *forward;
    struct copy_display display;
    struct dc_fill_progress progress;
    char etag[128]; /* of what this run has written */
    bool by_forward;
    uint64_t moved_ns, begun_ns, resumed;
    enum copy_exit code;
};

/* One request and its answer. */
struct exchange {
    struct download *d;
    bool file; /* the body goes to the target, else to text */
    int status;
    char text[TEXT_MAX];
    size_t len;
    bool over;
    struct dc_err end, own; /* of the connection; of this side */
};

static void show_progress(struct download *d, enum dc_fill_state state, uint64_t done)
{
    d->progress.state = state;
    if (state == DC_FILL_VERIFYING)
        d->progress.verified = done;
    else
        d->progress.written = d->progress.pulled = done;
    copy_display_take(&d->display, &d->progress);
}

/* --- A request --- */

static bool on_head(void *arg, const struct dc_http_head *head)
{
    struct exchange *v = arg;
    struct download *d = v->d;

    v->status = head->status;
    if (!v->file || head->status >= 300)
        return true;
    if (head->status == 200 && d->target.size > 0 && cli_target_reset(&d->target, &v->own) != 0)
        return false; /* it is another disk than the one that was begun */
    d->progress.image = d->progress.total =
        head->has_range ? head->range_total : (uint64_t)DC_MAX(head->content_length, 0);
    (void)snprintf(d->etag, sizeof d->etag, "%s", head->etag ? head->etag : "");
    return true;
}

static enum dc_http_take on_body(void *arg, const void *data, size_t len)
{
    struct exchange *v = arg;
    struct download *d = v->d;

    if (!v->file || v->status >= 300) {
        size_t n = DC_MIN(len, sizeof v->text - 1 - v->len);

        memcpy(v->text + v->len, data, n);
        v->len += n;
        return DC_HTTP_TAKEN;
    }
    if (cli_target_write(&d->target, data, len, &v->own) != 0)
        return DC_HTTP_STOP;
    d->moved_ns = dc_clock_ns();
    show_progress(d, DC_FILL_WRITING, d->target.size);
    return DC_HTTP_TAKEN;
}

static void on_done(void *arg, int status, const struct dc_err *err)
{
    struct exchange *v = arg;

    v->over = true;
    v->status = status;
    v->end = *err;
}

/* Fails with what is wrong on this side; the rest is in *v. */
static int run_request(struct exchange *v, const char *url, const char *const *headers,
                       struct dc_err *err)
{
    struct download *d = v->d;
    const struct dc_http_events events = {
        .head = on_head, .body = on_body, .done = on_done, .arg = v};
    const struct dc_http_spec spec = {.url = url,
                                      .headers = headers,
                                      .bearer = d->export.token,
                                      .ca_file = d->s->ca_file,
                                      .ca_pem = d->s->ca_file ? NULL : d->export.ca,
                                      .insecure = d->s->insecure,
                                      .connect_to =
                                          d->forward ? cli_forward_to(d->forward) : NULL,
                                      .stall_timeout_s = STALL_S,
                                      .use_proxy_env = true,
                                      .large_body = true};
    struct dc_http_req *req;

    if (dc_http_start(d->http, &spec, &events, &req, err) != 0)
        return -1;
    while (!v->over && !d->session.interrupted && err->kind == DC_OK)
        (void)dc_loop_step(d->session.loop, -1, err);
    if (!v->over)
        dc_http_cancel(req);
    if (err->kind == DC_OK && d->session.interrupted)
        return dc_fail(err, DC_CANCELLED, 0, "interrupted");
    if (err->kind == DC_OK)
        *err = v->own;
    return err->kind == DC_OK ? 0 : -1;
}

/* --- The route to the gateway --- */

static int choose_route(struct download *d, struct dc_err *err)
{
    char ns[254];

    if (!d->by_forward || (d->forward && cli_forward_to(d->forward)))
        return 0;
    cli_forward_close(dc_steal(d->forward));
    if (d->s->gateway_ns)
        (void)snprintf(ns, sizeof ns, "%s", d->s->gateway_ns);
    else
        cli_gateway_ns(&d->session, d->export.url, ns, sizeof ns);
    return cli_forward_open(&d->session, d->s, ns, &d->forward, err);
}

enum step { STEP_DONE, STEP_AGAIN, STEP_FAILED };

static enum step judge_answer(struct download *d, const struct exchange *v, struct dc_err *err)
{
    bool nothing = v->status == 0 || v->end.kind != DC_OK;
    bool unreachable =
        nothing && v->end.kind == DC_REMOTE && !d->by_forward && d->target.size == d->resumed;

    if (unreachable) {
        fprintf(stderr, "decant download: going through kubectl port-forward: %s\n",
                v->end.msg);
        d->by_forward = true;
        return STEP_AGAIN;
    }
    if (nothing && v->end.kind == DC_DENIED) {
        (void)dc_fail(err, DC_DENIED, 0, "%s (--ca-file)", v->end.msg);
        return STEP_FAILED;
    }
    if (nothing || v->status >= 500)
        return STEP_AGAIN;
    (void)dc_fail(err, v->status == 401 ? DC_DENIED : DC_PRECONDITION, 0, "%.*s",
                  (int)strcspn(v->text, "\n"), v->text);
    return STEP_FAILED;
}

/* --- The steps --- */

static enum step get_manifests(struct download *d, struct dc_err *err)
{
    static const char *const headers[] = {"Accept: application/yaml", NULL};
    struct exchange v = {.d = d, .file = true};

    d->export.made = false; /* it stays: the other cluster reads from it */
    if (run_request(&v, d->export.url, headers, err) != 0)
        return STEP_FAILED;
    return v.end.kind == DC_OK && v.status == 200 ? STEP_DONE : judge_answer(d, &v, err);
}

static enum step get_file(struct download *d, struct dc_err *err)
{
    struct exchange v = {.d = d, .file = true};
    char range[48], since[160];
    const char *headers[] = {d->target.size > 0 ? range : NULL, d->etag[0] ? since : NULL,
                             NULL};

    (void)snprintf(range, sizeof range, "Range: bytes=%" PRIu64 "-", d->target.size);
    (void)snprintf(since, sizeof since, "If-Range: %s", d->etag);
    if (run_request(&v, d->export.url, headers, err) != 0)
        return STEP_FAILED;
    if (v.status == 416) /* all is there; the checksum says whether it is right */
        return STEP_DONE;
    if (v.end.kind == DC_OK && (v.status == 200 || v.status == 206))
        return STEP_DONE;
    return judge_answer(d, &v, err);
}

static bool on_digest(void *arg, uint64_t done)
{
    struct download *d = arg;
    struct dc_err ignored = {0}; /* what it is about comes again */

    d->moved_ns = dc_clock_ns();
    show_progress(d, DC_FILL_VERIFYING, done);
    (void)dc_loop_step(d->session.loop, 0, &ignored);
    return !d->session.interrupted;
}

static enum step check_file(struct download *d, struct dc_err *err)
{
    struct exchange v = {.d = d};
    dc_autofree char *url = dc_asprintf("%s.sha256", d->export.url);
    char digest[DC_DIGEST_TEXT], wanted[DC_DIGEST_TEXT];

    if (!url) {
        (void)dc_fail(err, DC_NO_MEMORY, 0, "download");
        return STEP_FAILED;
    }
    if (run_request(&v, url, NULL, err) != 0)
        return STEP_FAILED;
    if (v.end.kind != DC_OK || v.status != 200)
        return judge_answer(d, &v, err);
    if (dc_checksum_parse(v.text, wanted, err) != 0 ||
        cli_target_digest(&d->target, on_digest, d, digest, err) != 0)
        return STEP_FAILED;
    if (strcmp(digest, wanted) == 0)
        return STEP_DONE;
    d->code = COPY_EXIT_IMAGE;
    (void)dc_fail(err, DC_CORRUPT, 0,
                  "%s has the checksum %s, and the disk %s: delete it, then try again",
                  d->target.part, digest, wanted);
    return STEP_FAILED;
}

/* Until it has worked, or nothing has moved for too long. */
static int repeat(struct download *d, enum step (*step)(struct download *d, struct dc_err *err),
                  struct dc_err *err)
{
    const uint64_t patience_ns = d->s->patience_s * DC_NS_PER_S;

    for (;;) {
        if (cli_export_await(&d->export, d->moved_ns + patience_ns, err) != 0 ||
            choose_route(d, err) != 0)
            return -1;
        enum step got = step(d, err);
        if (got != STEP_AGAIN)
            return got == STEP_DONE ? 0 : -1;
        if (dc_clock_ns() >= d->moved_ns + patience_ns)
            return dc_fail(err, DC_TIMEOUT, 0,
                           "nothing has moved for %" PRIu64 " s (--patience); the same command "
                           "goes on where it was",
                           d->s->patience_s);
        if (cli_pause(&d->session, AGAIN_MS, err) != 0)
            return -1;
    }
}

/* --- From beginning to end --- */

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
        dc_autofree char *line = j ? dc_json_text(j) : NULL;

        text = line ? dc_asprintf("%s\n", line) : NULL;
    } else if (d->s->format == CLI_FORMAT_MANIFESTS) {
        text =
            dc_asprintf("%s: apply it on the other cluster, before VolumeExport %s expires\n",
                        d->target.path, d->export.claim);
    } else {
        text = dc_asprintf("%s: %s in %.1f s, verified\n", d->target.path,
                           dc_size_text(d->target.size, size), seconds);
    }
    return text ? cli_print(text, err) : dc_fail(err, DC_NO_MEMORY, 0, "report");
}

static int run_download(struct download *d, struct dc_err *err)
{
    d->code = COPY_EXIT_TARGET;
    bool manifests = d->s->format == CLI_FORMAT_MANIFESTS; /* which have the token */
    if (cli_target_open(d->s->file, &d->target, err) != 0)
        return -1;
    if (manifests && fchmod(d->target.fd, 0600) != 0)
        return dc_fail(err, DC_DEVICE, errno, "chmod %s", d->target.part);
    d->code = COPY_EXIT_OK;
    if (cli_session_open(&d->session, d->s, err) != 0 ||
        dc_http_new(d->session.loop, &d->http, err) != 0)
        return -1;
    d->export = (struct cli_export){.session = &d->session,
                                    .settings = d->s,
                                    .ns = d->s->ns ? d->s->ns : d->session.config.ns,
                                    .claim = d->s->claim};
    d->resumed = d->progress.resumed = d->target.size;
    d->begun_ns = d->moved_ns = dc_clock_ns();
    if (cli_export_find(&d->export, err) != 0)
        return -1;
    copy_display_open(&d->display, d->session.loop, (enum copy_progress)d->s->progress);
    int rc = repeat(d, manifests ? get_manifests : get_file, err);
    if (rc == 0 && !manifests)
        rc = repeat(d, check_file, err);
    copy_display_close(&d->display, rc == 0);
    return rc == 0 && cli_target_finish(&d->target, err) == 0 ? print_report(d, err) : -1;
}

static enum copy_exit exit_of(const struct download *d, const struct dc_err *err)
{
    if (d->code != COPY_EXIT_OK)
        return d->code;
    return err->kind == DC_NO_SPACE || err->kind == DC_DEVICE ? COPY_EXIT_TARGET
                                                              : cli_exit_of(err);
}

enum copy_exit cli_download(const struct cli_settings *s)
{
    struct download d = {.s = s, .target.fd = -1, .by_forward = s->forward};
    struct dc_err err = {0};
    enum copy_exit code = COPY_EXIT_OK;

    if (run_download(&d, &err) != 0)
        code = exit_of(&d, &err);
    if (d.export.session && !d.session.interrupted)
        cli_export_end(&d.export);
    cli_forward_close(d.forward);
    dc_http_free(d.http);
    cli_target_close(&d.target);
    cli_session_close(&d.session);
    if (err.kind != DC_OK)
        fprintf(stderr, "decant download: %s\n", err.msg);
    return code;
}
