// SPDX-License-Identifier: Apache-2.0
/* kube/pod_exec.c - runs a command in a pod's container over a WebSocket connection. */
#include "kube/pod_exec.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/base64.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "kube/response_status.h"
#include "kube/transport.h"

#define TIMEOUT_MS 30000
#define OUTPUT_MAX 2048
/* Largest accepted message. The server sends 32 KiB at a time. */
#define MESSAGE_MAX (64u * 1024)
#define QUERY_MAX   (64u * 1024)
#define INPUT_MAX   (4u << 20) /* Room for a partial frame plus the next chunk from libcurl. */
#define KEY_BYTES   16

/* Channel numbers from k8s.io/apimachinery, pkg/util/remotecommand/constants.go. */
enum { CHANNEL_OUT = 1, CHANNEL_ERR = 2, CHANNEL_STATUS = 3 };
enum { OP_CLOSE = 8 };

struct dc_kube_exec {
    struct dc_http_req *req;
    dc_kube_exec_done_fn *done;
    void *arg;
    /* The WebSocket handshake succeeded; the command's exit status has arrived. */
    bool upgraded, ended;
    int exit_code;
    struct dc_buf in;     /* An incomplete frame, or the body of an HTTP error. */
    struct dc_buf output; /* The start of the command's output. The rest is dropped. */
    struct dc_err err;
};

static void free_exec(struct dc_kube_exec *x)
{
    dc_buf_free(&x->in);
    dc_buf_free(&x->output);
    free(x);
}

/* --- Parsing WebSocket messages --- */

/*
 * Parse the command's final Status. An exit code of 1 looks like this:
 *
 *     {"status": "Failure", "reason": "NonZeroExitCode",
 *      "details": {"causes": [{"reason": "ExitCode", "message": "1"}]}}
 */
static void parse_exit_status(struct dc_kube_exec *x, const char *text, size_t len)
{
    dc_autojson json_t *status = NULL;
    struct dc_err ignored = {0};
    const json_t *cause;
    uint64_t code;

    x->ended = true;
    if (dc_json_parse(text, len, &status, &ignored) == 0 &&
        dc_json_text_is(status, "status", "Success"))
        return;
    cause = dc_json_find(dc_json_at(status, "details.causes"), "reason", "ExitCode");
    if (cause && dc_parse_u64(dc_json_text_or_empty(cause, "message"), &code)) {
        x->exit_code = (int)code;
        return;
    }
    x->exit_code = DC_KUBE_EXEC_CANNOT_RUN;
    (void)dc_fail(&x->err, DC_UNAVAILABLE, 0, "the command cannot be run: %s",
                  dc_json_text_or_empty(status, "message"));
}

static void handle_message(struct dc_kube_exec *x, const char *data, size_t len)
{
    if (len == 0)
        return;
    if (data[0] == CHANNEL_STATUS && len > 1)
        parse_exit_status(x, data + 1, len - 1);
    else if (data[0] == CHANNEL_OUT || data[0] == CHANNEL_ERR)
        (void)dc_buf_add(&x->output, data + 1,
                         DC_MIN(len - 1, x->output.max - x->output.len - 1));
}

/*
 * Return the length of the first frame in `in` (RFC 6455, section 5.2): 0 if it is incomplete,
 * or SIZE_MAX if it is too large.
 */
static size_t measure_frame(const struct dc_buf *in, size_t *ret_head)
{
    const unsigned char *p = (const unsigned char *)in->data;
    size_t head = 2, more, len;

    if (in->len < head)
        return 0;
    len = p[1] & 0x7f;
    more = len == 126 ? 2 : len == 127 ? 8 : 0;
    if (in->len < head + more)
        return 0;
    if (more > 0)
        len = 0;
    for (size_t i = 0; i < more; i++)
        len = len << 8 | p[head + i];
    *ret_head = head + more;
    return len > MESSAGE_MAX ? SIZE_MAX : in->len < *ret_head + len ? 0 : *ret_head + len;
}

/*
 * Process all complete frames; Kubernetes sends one per message. Returns false if the stream
 * has ended or failed.
 */
static bool process_frames(struct dc_kube_exec *x)
{
    size_t head = 0, len;

    while ((len = measure_frame(&x->in, &head)) > 0 && len != SIZE_MAX) {
        if ((x->in.data[0] & 0x0f) == OP_CLOSE)
            return false;
        handle_message(x, x->in.data + head, len - head);
        if (x->ended)
            return false;
        dc_buf_drop(&x->in, len);
    }
    if (len == SIZE_MAX)
        (void)dc_fail(&x->err, DC_CORRUPT, 0, "a message is larger than %u bytes", MESSAGE_MAX);
    return len == 0;
}

/* --- The request --- */

static bool on_head(void *arg, const struct dc_http_head *head)
{
    struct dc_kube_exec *x = arg;

    x->upgraded = head->status == 101;
    return true;
}

static enum dc_http_take on_body(void *arg, const void *data, size_t len)
{
    struct dc_kube_exec *x = arg;

    if (!dc_buf_add(&x->in, data, len))
        return DC_HTTP_STOP;
    return !x->upgraded || process_frames(x) ? DC_HTTP_TAKEN : DC_HTTP_STOP;
}

/*
 * Turn an HTTP error response into x->err. A 404 without a Status comes from a kubelet that
 * does not know the pod, as after a restart (getExec in pkg/kubelet/server/server.go). The pod
 * may still be running.
 */
static void explain_refusal(struct dc_kube_exec *x, int http)
{
    const struct dc_kube_request_summary asked = {.verb = "get",
                                                  .ref = {DC_KUBE_POD, NULL, NULL, NULL}};
    dc_autojson json_t *body = NULL;
    struct dc_err ignored = {0};

    if (x->in.len > 0 && dc_json_parse(x->in.data, x->in.len, &body, &ignored) != 0)
        body = dc_kube_status_of_text(x->in.data, x->in.len);
    if (http == 404 && !dc_json_text_is(body, "kind", "Status")) {
        x->exit_code = DC_KUBE_EXEC_CANNOT_RUN;
        (void)dc_fail(&x->err, DC_UNAVAILABLE, 0, "the command cannot be run: %s (404)",
                      dc_json_text_or_empty(body, "message"));
        return;
    }
    (void)dc_kube_status_fail(&asked, http, body, &x->err);
}

static void on_done(void *arg, int status, const struct dc_err *err)
{
    struct dc_kube_exec *x = arg;

    x->req = NULL;
    if (!x->ended && (x->upgraded || err->kind != DC_OK))
        x->exit_code = DC_KUBE_EXEC_MAY_RUN;
    if (!x->ended && x->err.kind == DC_OK) {
        if (err->kind != DC_OK)
            x->err = *err;
        else if (!x->upgraded)
            explain_refusal(x, status);
        else
            (void)dc_fail(&x->err, DC_UNAVAILABLE, 0,
                          "the connection closed before the command finished");
    }
    x->done(x->arg, x->exit_code, x->output.data ? x->output.data : "", &x->err);
    free_exec(x);
}

static bool write_path(const struct dc_kube_exec_spec *spec, const char *pod,
                       struct dc_buf *ret)
{
    dc_buf_addf(ret, "%s?stdout=true&stderr=true&container=", pod);
    dc_buf_add_escaped(ret, spec->container, "");
    for (size_t i = 0; spec->command[i]; i++) {
        dc_buf_adds(ret, "&command=");
        dc_buf_add_escaped(ret, spec->command[i], "");
    }
    return !ret->failed;
}

static int send_request(struct dc_kube_exec *x, struct dc_kube *kube,
                        const struct dc_kube_exec_spec *spec, struct dc_err *err)
{
    const struct dc_kube_ref ref = {DC_KUBE_POD, spec->ns, spec->pod, "exec"};
    const struct dc_http_events events = {
        .head = on_head, .body = on_body, .done = on_done, .arg = x};
    dc_autobuf struct dc_buf path = DC_BUF(QUERY_MAX);
    dc_autofree char *pod = NULL, *key = NULL, *key_line = NULL;
    unsigned char random[KEY_BYTES];

    if (dc_kube_path(&ref, &pod, err) != 0)
        return -1;
    if (!write_path(spec, pod, &path))
        return dc_fail(err, DC_BAD_INPUT, 0, "the command is longer than %u bytes", QUERY_MAX);
    arc4random_buf(random, sizeof random);
    key = dc_xcheck(dc_base64_encode(random, sizeof random));
    key_line = dc_xasprintf("Sec-WebSocket-Key: %s", key);
    const char *const upgrade[] = {
        "Connection: Upgrade",
        "Upgrade: websocket",
        "Sec-WebSocket-Version: 13",
        "Sec-WebSocket-Protocol: v5.channel.k8s.io, v4.channel.k8s.io",
        key_line,
        NULL,
    };
    const struct dc_kube_send send = {
        .method = "GET",
        .path = path.data,
        .accept = "Accept: */*", /* The response is not an API object. */
        .total_timeout_ms = spec->timeout_ms ? spec->timeout_ms : TIMEOUT_MS,
        .upgrade = upgrade,
    };
    return dc_kube_transport_send(dc_kube_transport_of(kube), &send, &events, &x->req, err);
}

int dc_kube_exec_start(struct dc_kube *kube, const struct dc_kube_exec_spec *spec,
                       dc_kube_exec_done_fn *done, void *arg, struct dc_kube_exec **ret,
                       struct dc_err *err)
{
    struct dc_kube_exec *x = dc_xcalloc(1, sizeof *x);

    *x = (struct dc_kube_exec){
        .done = done, .arg = arg, .in = DC_BUF(INPUT_MAX), .output = DC_BUF(OUTPUT_MAX)};
    if (send_request(x, kube, spec, err) != 0) {
        free_exec(x);
        return -1;
    }
    *ret = x;
    return 0;
}

void dc_kube_exec_cancel(struct dc_kube_exec *x)
{
    if (!x)
        return;
    if (x->req)
        dc_http_cancel(x->req);
    free_exec(x);
}
