// SPDX-License-Identifier: Apache-2.0
/*
 * cli/transfer/upload.c - decant upload: populates a PVC from a local file.
 *
 * The command computes the checksum, finds or creates the PVC and its Upload, and waits until
 * that is ready. It then asks the gateway where to resume, sends the data, and waits until the
 * PVC is Bound.
 *
 * After a lost connection it fetches the token and offset again, until there has been no
 * progress for --patience seconds. A later run resumes if the Upload's annotation identifies
 * the same file.
 */
#include "cli/commands.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/error_advice.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "cli/common/content_type.h"
#include "cli/common/text_output.h"
#include "cli/common/wait.h"
#include "cli/transfer/gateway_route.h"
#include "cli/transfer/upload.h"
#include "copy/progress.h"

#define TOKEN_RENEWAL_MS 1000u

struct upload {
    const struct cli_settings *s;
    struct cli_session session;
    struct cli_upload_file image;
    struct cli_upload_claim target;
    struct cli_gateway gateway;
    struct cli_gateway_route route;
    struct copy_display display;
    struct dc_fill_progress progress;
    char checksum[DC_DIGEST_TEXT];
    bool has_sent_data; /* This run has sent some data. */
    bool extents_refused;
    uint64_t resumed;
    uint64_t agent_offset; /* As of the latest status. */
    uint64_t begun_ns;
    unsigned token_rejections; /* Number of consecutive token rejections. */
    enum copy_exit code;
};

static void show_progress(struct upload *u)
{
    copy_display_update(&u->display, &u->progress);
}

/* --- Checksum --- */

static bool on_digest(void *arg, uint64_t done)
{
    struct upload *u = arg;
    struct dc_err ignored = {0}; /* An event loop error would recur in a later call. */

    u->progress.state = DC_FILL_VERIFYING;
    u->progress.image = u->image.size;
    u->progress.verified = done;
    show_progress(u);
    (void)dc_loop_step(u->session.loop, 0, &ignored);
    return !u->session.interrupted;
}

static int compute_checksum(struct upload *u, const char *wanted, struct dc_err *err)
{
    if (!u->s->checksum)
        return 0;
    copy_display_open(&u->display, u->session.loop, (enum copy_progress)u->s->progress);
    int rc = cli_upload_file_digest(&u->image, wanted, on_digest, u, u->checksum, err);
    copy_display_close(&u->display, rc == 0);
    u->target.checksum = u->checksum;
    u->code = rc == 0                   ? COPY_EXIT_OK
              : err->kind == DC_CORRUPT ? COPY_EXIT_IMAGE
                                        : COPY_EXIT_SOURCE;
    return rc;
}

/* --- Connecting to the gateway --- */

static int prepare_gateway_connection(struct upload *u, struct dc_err *err)
{
    if (cli_route_prepare(&u->route, u->target.url, err) != 0)
        return -1;
    u->gateway.url = u->target.url;
    u->gateway.token = u->target.token;
    u->gateway.ca_pem = cli_route_choose_ca(&u->route, u->target.ca);
    u->gateway.connect_to = cli_route_get_address(&u->route);
    return 0;
}

/* Returns true if the failed request should be repeated with another address or other CAs. */
static bool change_route(struct upload *u, const struct cli_gateway_reply *reply)
{
    if (reply->status != 0)
        return false;
    if (reply->err.kind == DC_DENIED)
        return cli_route_fall_back_to_system_cas(&u->route, u->target.ca, &reply->err);
    return reply->err.kind == DC_REMOTE && !u->has_sent_data &&
           cli_route_fall_back_to_port_forward(&u->route);
}

/* --- One upload attempt --- */

enum step { STEP_DONE, STEP_AGAIN, STEP_FAILED };

/* Decide whether a failed request is fatal or should be retried. */
static enum step classify_failure(struct upload *u, const struct cli_gateway_reply *reply,
                                  struct dc_err *err)
{
    enum dc_err_kind kind = reply->status > 0 ? dc_err_kind_of(reply->reason) : reply->err.kind;
    const char *text = reply->status > 0 ? reply->message : reply->err.msg;

    if (reply->status == 0) {
        if (kind == DC_REMOTE || kind == DC_TIMEOUT || kind == DC_UNAVAILABLE ||
            kind == DC_CANCELLED)
            return STEP_AGAIN;
        *err = reply->err;
        dc_err_advise(err, DC_FOR_LOCAL_COMMAND);
        return STEP_FAILED;
    }
    bool token = reply->status == 401 || reply->status == 403;
    /* Retry a rejected token once, since it may just have been renewed. */
    bool passes = reply->status == 404 || reply->status >= 500 ||
                  (reply->status == 409 && (kind == DC_PRECONDITION || u->has_sent_data)) ||
                  (token && ++u->token_rejections < 2);
    if (!token)
        u->token_rejections = 0;
    if (passes)
        return STEP_AGAIN;
    (void)dc_fail(err, kind == DC_OK ? DC_REMOTE : kind, 0, "%s", text);
    cli_upload_advise_on_space(&u->target, err);
    return STEP_FAILED;
}

static void on_sent(void *arg, uint64_t upto)
{
    struct upload *u = arg;

    cli_note_progress(&u->session);
    u->progress.written = u->progress.pulled = upto;
    u->progress.state = upto == u->image.size ? DC_FILL_FLUSHING : DC_FILL_WRITING;
    show_progress(u);
}

/* The gateway waits long for a lost agent, and cannot tell that from a deleted PVC. */
static void on_stalled(void *arg, struct dc_err *err)
{
    struct upload *u = arg;

    (void)cli_upload_blame_deleted_claim(&u->target, err);
}

/*
 * Return the offset to resume at, or 0 unless the data received so far is known to come from
 * this file.
 */
static uint64_t get_resume_offset(const struct upload *u, const struct cli_gateway_reply *reply)
{
    bool same =
        reply->offset > 0 && reply->length == u->image.size && reply->offset < u->image.size &&
        !cli_upload_has_other_file(&u->target, u->image.fingerprint) &&
        (u->has_sent_data || cli_upload_has_fingerprint(&u->target, u->image.fingerprint));

    return same ? reply->offset : 0;
}

/*
 * Prepare to send from offset 0. Old data of the same length is discarded before the Upload
 * gets this file's fingerprint: if the PUT never arrived, a retry would resume on that data.
 */
static enum step begin_file(struct upload *u, const struct cli_gateway_reply *status,
                            struct dc_err *err)
{
    struct cli_gateway_reply reply;

    if (status->offset > 0 && status->length == u->image.size) {
        if (cli_gateway_discard(&u->gateway, &reply, err) != 0)
            return STEP_FAILED;
        if (reply.status != 204)
            return classify_failure(u, &reply, err);
    }
    return cli_upload_record_fingerprint(&u->target, u->image.fingerprint, err) == 0
               ? STEP_DONE
               : STEP_FAILED;
}

static enum step put_image(struct upload *u, const struct cli_gateway_reply *asked,
                           struct dc_err *err)
{
    struct cli_put p = {.image = &u->image,
                        .from = get_resume_offset(u, asked),
                        .as_extents = asked->accepts_extents && !u->extents_refused,
                        .sent = on_sent,
                        .stalled = on_stalled,
                        .arg = u};
    struct cli_gateway_reply reply;

    const enum step begun = p.from == 0 ? begin_file(u, asked, err) : STEP_DONE;
    if (begun != STEP_DONE)
        return begun;
    if (p.from > 0 && !u->has_sent_data)
        u->resumed = u->progress.resumed = p.from;
    u->progress.image = u->progress.total = u->image.size;
    u->progress.written = u->progress.pulled = p.from;
    u->progress.retries += u->has_sent_data;
    u->progress.state = DC_FILL_WRITING;
    show_progress(u);
    int rc = cli_gateway_put(&u->gateway, &p, &reply, err);
    if (rc != 0) {
        u->code = err->kind == DC_CANCELLED ? COPY_EXIT_INTERRUPTED : COPY_EXIT_SOURCE;
        return STEP_FAILED;
    }
    u->has_sent_data = u->has_sent_data || u->progress.written > p.from;
    if (reply.status == 200)
        return STEP_DONE;
    if (p.as_extents && cli_gateway_refuses_extents(&reply)) {
        u->extents_refused = true;
        return STEP_AGAIN;
    }
    return classify_failure(u, &reply, err);
}

/* The agent can be busy for long with zeros that took no time to send. */
static void follow_agent(struct upload *u, const struct cli_gateway_reply *status)
{
    if (status->offset > u->agent_offset)
        cli_note_progress(&u->session);
    u->agent_offset = status->offset;
}

/*
 * Whether all data has arrived although the response was lost. A later status request then
 * gives the result.
 */
static bool has_all_data_arrived(const struct upload *u, const struct cli_gateway_reply *reply)
{
    return u->has_sent_data && reply->offset == u->image.size && reply->length == u->image.size;
}

static enum step attempt_upload(struct upload *u, struct dc_err *err)
{
    struct cli_gateway_reply reply;

    switch (cli_upload_await_ready(&u->target, cli_get_stall_deadline(&u->session), err)) {
    case CLI_UPLOAD_READY:
        break;
    case CLI_UPLOAD_POPULATED:
        if (u->has_sent_data)
            return STEP_DONE;
        (void)dc_fail(err, DC_PRECONDITION, 0,
                      "PVC %s/%s is already populated, and accepts only one upload. Choose "
                      "another name for --to",
                      u->target.ns, u->target.claim);
        return STEP_FAILED;
    case CLI_UPLOAD_FAILED:
        u->code = u->target.failed ? COPY_EXIT_WRONG : COPY_EXIT_OK;
        return STEP_FAILED;
    }
    if (prepare_gateway_connection(u, err) != 0 ||
        cli_gateway_get_status(&u->gateway, &reply, err) != 0)
        return STEP_FAILED;
    if (reply.status == 200 && reply.filled)
        return STEP_DONE;
    if (reply.status == 200)
        follow_agent(u, &reply);
    if (reply.status == 200 && (!reply.ready || has_all_data_arrived(u, &reply)))
        return STEP_AGAIN;
    if (reply.status == 200)
        return put_image(u, &reply, err);
    return change_route(u, &reply) ? STEP_AGAIN : classify_failure(u, &reply, err);
}

static int send_all(struct upload *u, struct dc_err *err)
{
    for (unsigned attempt = 0;; attempt++) {
        enum step step = attempt_upload(u, err);

        if (step != STEP_AGAIN)
            return step == STEP_DONE ? 0 : -1;
        if (dc_clock_ns() >= cli_get_stall_deadline(&u->session))
            return dc_fail(err, DC_TIMEOUT, 0, "no progress for %" PRIu64 " s (--patience)",
                           u->s->stall_timeout_s);
        /* A rejected token has only one retry, which must leave time for its renewal. */
        if ((u->token_rejections > 0 ? cli_pause(&u->session, TOKEN_RENEWAL_MS, err)
                                     : cli_pause_before_retry(&u->session, attempt, err)) != 0)
            return -1;
    }
}

/* --- The command --- */

static enum copy_exit get_exit_code(const struct upload *u, const struct dc_err *err)
{
    if (u->code != COPY_EXIT_OK)
        return u->code;
    switch ((int)err->kind) {
    case DC_CORRUPT:
    case DC_UNSUPPORTED:
    case DC_BAD_INPUT:
        return COPY_EXIT_IMAGE;
    case DC_NO_SPACE:
    case DC_BUSY:
        return COPY_EXIT_TARGET;
    default:
        return cli_exit_code_for_error(err);
    }
}

static int print_report(const struct upload *u, struct dc_err *err)
{
    double seconds = (double)(dc_clock_ns() - u->begun_ns) / (double)DC_NS_PER_S;
    char size[DC_SIZE_TEXT], rate[DC_SIZE_TEXT], from[DC_SIZE_TEXT];
    uint64_t sent = u->image.size - u->resumed;

    if (u->s->output == CLI_OUTPUT_JSON)
        return cli_print_json(json_pack("{ss ss sI sI sf ss*}", "namespace", u->target.ns,
                                        "claim", u->target.claim, "bytes",
                                        (json_int_t)u->image.size, "resumed",
                                        (json_int_t)u->resumed, "seconds", seconds, "checksum",
                                        u->checksum[0] ? u->checksum : NULL),
                              err);
    dc_autofree char *text =
        dc_xasprintf("%s/%s is populated: %s in %.1f s, %s/s%s%s%s%s\n", u->target.ns,
                     u->target.claim, dc_size_text(u->image.size, size), seconds,
                     dc_size_text((uint64_t)((double)sent / DC_MAX(seconds, 0.001)), rate),
                     u->resumed > 0 ? ", resumed at " : "",
                     u->resumed > 0 ? dc_size_text(u->resumed, from) : "",
                     u->checksum[0] ? ", " : "", u->checksum);
    return cli_print(text, err);
}

static int check_file_name(const struct cli_settings *s, mode_t type, struct dc_err *err)
{
    const char *name = s->file_name;

    if (!name && S_ISFIFO(type) && s->content == CLI_CONTENT_FILES)
        return dc_fail(err, DC_BAD_INPUT, 0, "data from a pipe has no name. Set --file-name");
    if (!name)
        return 0;
    if (S_ISDIR(type) || s->content == CLI_CONTENT_IMAGE || s->content == CLI_CONTENT_ARCHIVE)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--file-name applies only to a single file that is stored unchanged");
    if (!name[strspn(name, ".")] || strchr(name, '/') || strlen(name) > NAME_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--file-name must be a name without a directory, such as dump.sql");
    return 0;
}

/* A missing file is reported before the cluster is contacted. */
static int open_source_and_session(struct upload *u, struct dc_err *err)
{
    const char *path = u->s->file;
    struct stat st = {.st_mode = S_IFIFO};

    if (strcmp(path, "-") != 0 && stat(path, &st) != 0)
        st.st_mode = 0;
    u->code = COPY_EXIT_USAGE;
    if (cli_check_content_options(
            u->s, S_ISDIR(st.st_mode) ? CLI_CONTENT_ARCHIVE : (enum cli_content)u->s->content,
            err) != 0)
        return -1;
    if (check_file_name(u->s, st.st_mode, err) != 0)
        return -1;
    u->code = COPY_EXIT_SOURCE;
    if (st.st_mode == 0 && strstr(path, "://"))
        return dc_fail(
            err, DC_NOT_FOUND, 0,
            "this command reads local files. For a URL, use `kubectl decant import`");
    const bool is_directory = S_ISDIR(st.st_mode) && u->s->content != CLI_CONTENT_IMAGE;
    if (!is_directory && !S_ISFIFO(st.st_mode) &&
        cli_upload_file_open(path, &u->image, err) != 0)
        return -1;
    /* Writes do not change the mtime of a device, so only a checksum would reveal them. */
    if (S_ISBLK(st.st_mode) && !u->s->checksum)
        cli_upload_prevent_resume(&u->image);
    u->code = COPY_EXIT_OK;
    if (cli_session_open(&u->session, u->s, err) != 0)
        return -1;
    if (u->image.fd >= 0 || (is_directory ? cli_upload_open_directory : cli_upload_open_stream)(
                                &u->session, path, &u->image, err) == 0) {
        u->image.is_stream = S_ISFIFO(st.st_mode);
        return 0;
    }
    u->code = u->session.interrupted ? COPY_EXIT_INTERRUPTED : COPY_EXIT_SOURCE;
    return -1;
}

static int prepare_objects(struct upload *u, struct dc_err *err)
{
    char algorithm[16];

    if (cli_upload_claim_find(&u->target, err) != 0 ||
        cli_upload_inspect(&u->target, &u->image, err) != 0)
        return -1;
    if (cli_check_content_options(u->s, u->target.content, err) != 0) {
        u->code = COPY_EXIT_USAGE;
        return -1;
    }
    /*
     * The user's checksum covers the plain file, so compute another for the tar archive that
     * the agent receives.
     */
    (void)snprintf(algorithm, sizeof algorithm, "%.*s", (int)strcspn(u->checksum, ":"),
                   u->checksum);
    if (u->target.content == CLI_CONTENT_FILES &&
        (cli_upload_wrap_file(&u->image, u->s->file_name, err) != 0 ||
         compute_checksum(u, algorithm, err) != 0))
        return -1;
    return cli_upload_claim_create(&u->target, err);
}

static int run_upload(struct upload *u, struct dc_err *err)
{
    const struct cli_settings *s = u->s;

    if (open_source_and_session(u, err) != 0 ||
        dc_http_new(u->session.loop, &u->gateway.http, err) != 0 ||
        compute_checksum(u, s->checksum, err) != 0)
        return -1;
    u->target.session = u->gateway.session = &u->session;
    u->target.settings = s;
    u->target.ns = s->ns ? s->ns : u->session.config.ns;
    u->target.claim = s->claim;
    u->target.starts_over = u->image.starts_over;
    u->gateway.ca_file = s->ca_file;
    u->gateway.insecure = s->insecure;
    if (prepare_objects(u, err) != 0)
        return -1;
    if (s->dry_run)
        return 0;
    u->begun_ns = dc_clock_ns();
    cli_note_progress(&u->session);
    u->progress = (struct dc_fill_progress){0};
    copy_display_open(&u->display, u->session.loop, (enum copy_progress)s->progress);
    int rc = send_all(u, err);
    copy_display_close(&u->display, rc == 0);
    if (rc != 0 && cli_upload_blame_deleted_claim(&u->target, err))
        u->code = COPY_EXIT_OK;
    if (rc != 0)
        return -1;
    cli_note_progress(&u->session);
    if (cli_upload_await_bound(&u->target, cli_get_stall_deadline(&u->session), err) == 0)
        return print_report(u, err);
    if (u->target.failed)
        u->code = COPY_EXIT_WRONG;
    return -1;
}

enum copy_exit cli_upload(const struct cli_settings *s)
{
    struct upload u = {
        .s = s, .session.settings = s, .route.session = &u.session, .image.fd = -1};
    struct dc_err err = {0};
    enum copy_exit code = COPY_EXIT_OK;

    if (!cli_route_check_options(s))
        return COPY_EXIT_USAGE;
    if (run_upload(&u, &err) != 0)
        code = get_exit_code(&u, &err);
    cli_route_done(&u.route);
    dc_http_free(u.gateway.http);
    cli_upload_claim_done(&u.target);
    cli_upload_file_close(&u.image);
    return cli_finish(&u.session, code, &err);
}
