// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/cluster_session.c - blocking requests to the API server, which Ctrl-C can
 * interrupt.
 */
#include "cli/common/cluster_session.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "base/text/text.h"
#include "cli/common/missing_kind.h"
#include "cli/common/text_output.h"
#include "kube/object.h"

/* Default request timeout, kept short because a user is waiting. */
#define REQUEST_TIMEOUT_MS 15000u
/* Guards against an endless list. At 500 objects per page, no real cluster reaches this. */
#define PAGES_MAX 1000

static void on_stop(void *arg)
{
    struct cli_session *s = arg;

    s->interrupted = true;
    dc_loop_stop(s->loop);
}

static void on_timeout(struct dc_loop_timer *t)
{
    struct cli_session *s = dc_container_of(t, struct cli_session, timeout);

    s->timed_out = true;
    on_stop(s);
}

static void add_quoted_option(struct dc_buf *out, const char *option, const char *value)
{
    if (!value)
        return;
    (void)dc_buf_addf(out, " %s '", option);
    for (; *value; value++)
        (void)(*value == '\'' ? dc_buf_adds(out, "'\\''") : dc_buf_add(out, value, 1));
    (void)dc_buf_adds(out, "'");
}

static char *format_kubectl_options(const struct cli_session *s)
{
    dc_autobuf struct dc_buf scope = DC_BUF(CLI_OUTPUT_MAX);

    (void)dc_buf_addf(&scope, "-n %s", s->ns);
    add_quoted_option(&scope, "--context", s->settings->context);
    add_quoted_option(&scope, "--kubeconfig", s->settings->kubeconfig);
    return dc_xcheck(dc_buf_steal(&scope));
}

int cli_session_open(struct cli_session *s, const struct cli_settings *settings,
                     struct dc_err *err)
{
    s->settings = settings;
    if (dc_kube_config_load(settings->kubeconfig, settings->context, &s->config, err) != 0 ||
        dc_loop_new(&s->loop, err) != 0 ||
        copy_start_signal_thread(s->loop, on_stop, s, s->interrupt_message, &s->stop, err) != 0)
        return -1;
    s->ns = settings->ns ? settings->ns : s->config.ns;
    s->kubectl_options = format_kubectl_options(s);
    s->timeout.fire = on_timeout;
    if (settings->timeout_s > 0)
        dc_loop_timer_arm(s->loop, &s->timeout, settings->timeout_s * 1000);
    return dc_kube_new(s->loop, &s->config, "decant", &s->kube, err);
}

void cli_session_close(struct cli_session *s)
{
    if (s->timeout.armed)
        dc_loop_timer_disarm(s->loop, &s->timeout);
    free(dc_steal(s->kubectl_options));
    dc_kube_free(s->kube);
    copy_end_signal_thread(s->stop);
    dc_loop_free(s->loop);
    dc_kube_config_done(&s->config);
}

enum copy_exit cli_exit_code_for_error(const struct dc_err *err)
{
    switch ((int)err->kind) {
    case DC_OK:
        return COPY_EXIT_OK;
    case DC_CANCELLED:
        return COPY_EXIT_INTERRUPTED;
    case DC_NO_MEMORY:
    case DC_INTERNAL:
        return COPY_EXIT_INTERNAL;
    default:
        return COPY_EXIT_CLUSTER;
    }
}

/* --- API requests --- */

static void on_response(void *arg, const struct dc_kube_reply *reply)
{
    struct cli_api_call *q = arg;

    q->answer = reply->answer;
    q->err = reply->err;
    q->body = json_incref(reply->body);
    (*q->waiting)--;
    q->waiting = NULL;
}

static void start_request(struct cli_session *s, struct cli_api_call *q, unsigned *waiting,
                          struct dc_kube_call **ret)
{
    if (q->request.timeout_ms == 0)
        q->request.timeout_ms = REQUEST_TIMEOUT_MS;
    q->body = NULL;
    q->answer = DC_KUBE_UNKNOWN;
    q->waiting = waiting;
    q->err = (struct dc_err){0};
    if (dc_kube_start(s->kube, &q->request, on_response, q, ret, &q->err) == 0)
        (*waiting)++;
    else
        q->waiting = NULL;
}

/* Cancel the requests that are still pending, and give them the error `why`. */
static void cancel_pending_requests(struct cli_api_call *q, size_t n,
                                    struct dc_kube_call **calls, const struct dc_err *why)
{
    for (size_t i = 0; i < n; i++) {
        if (!q[i].waiting)
            continue;
        dc_kube_cancel(calls[i]);
        q[i].waiting = NULL;
        q[i].err = *why;
    }
}

/*
 * Reword the API server's errors for the most common mistakes: a missing object and an invalid
 * name.
 */
static void reword_api_error(struct cli_api_call *q)
{
    const struct dc_kube_ref *ref = &q->request.ref;
    const struct dc_kube_resource *r = dc_kube_resource(ref->kind);
    const char *kind = ref->kind == DC_KUBE_PVC ? "PVC" : r->kind;
    const char *name = dc_json_str(q->body, "details.name");
    const json_t *cause =
        dc_json_find(dc_json_at(q->body, "details.causes"), "field", "metadata.name");

    if (!name || !ref->ns)
        return;
    /*
     * Not our text: an invalid name has no reason code of its own, so match the API server's
     * message.
     */
    if (q->answer == DC_KUBE_NOT_FOUND && dc_json_text_is(q->body, "details.kind", r->plural))
        (void)snprintf(q->err.msg, sizeof q->err.msg, "%s %s does not exist in namespace %s",
                       kind, name, ref->ns);
    else if (q->answer == DC_KUBE_NOT_FOUND &&
             dc_json_text_is(q->body, "details.kind", "namespaces"))
        (void)snprintf(q->err.msg, sizeof q->err.msg, "namespace %s does not exist", name);
    else if (strstr(dc_json_text_or_empty(cause, "message"), "RFC 1123"))
        (void)snprintf(q->err.msg, sizeof q->err.msg,
                       "\"%s\" is not a valid %s name. Use lower-case letters and digits, with "
                       "hyphens between them",
                       name, kind);
}

/*
 * Shorten an RBAC denial, which repeats the request and does not suggest a mistyped namespace.
 */
static void reword_denial(struct cli_api_call *q)
{
    const struct dc_kube_ref *ref = &q->request.ref;
    /* Not our text: admission policies and quotas use the same status code as RBAC. */
    const char *denial =
        strstr(dc_json_text_or_empty(q->body, "message"), "is forbidden: User ");
    char user[128], verb[24], resource[80];

    if (q->answer != DC_KUBE_DENIED || !ref->ns || !denial ||
        sscanf(denial, "is forbidden: User \"%127[^\"]\" cannot %23s resource \"%79[^\"]", user,
               verb, resource) != 3)
        return;
    (void)snprintf(q->err.msg, sizeof q->err.msg,
                   "%s is forbidden to %s %s in namespace %.63s. If that is the right "
                   "namespace, ask an administrator for access",
                   user, verb, resource, ref->ns);
}

/*
 * Drop the API server's long preamble, which would push a policy's remedy out of the message.
 */
static void reword_policy_rejection(struct cli_api_call *q)
{
    static const char preamble_end[] = "' denied request: ";
    /* Not our text: the API server has no field for a policy's own message. */
    const char *policy =
        strstr(dc_json_text_or_empty(q->body, "message"), "ValidatingAdmissionPolicy 'decant-");
    const char *end = policy ? strstr(policy, preamble_end) : NULL;

    if (end && q->answer != DC_KUBE_DONE)
        (void)dc_escape_unprintable(end + strlen(preamble_end), q->err.msg, sizeof q->err.msg);
}

void cli_send_requests(struct cli_session *s, struct cli_api_call *q, size_t n)
{
    dc_autofree struct dc_kube_call **calls = dc_xcalloc(n, sizeof *calls);
    struct dc_err err = {0};
    unsigned waiting = 0;

    for (size_t i = 0; i < n; i++)
        start_request(s, &q[i], &waiting, &calls[i]);
    while (waiting > 0 && !s->interrupted && err.kind == DC_OK)
        (void)dc_loop_step(s->loop, -1, &err);
    if (err.kind == DC_OK && s->interrupted)
        (void)dc_fail(&err, DC_CANCELLED, 0, "interrupted");
    cancel_pending_requests(q, n, calls, &err);
    for (size_t i = 0; i < n; i++) {
        cli_explain_missing_kind(s, &q[i]);
        reword_api_error(&q[i]);
        reword_denial(&q[i]);
        reword_policy_rejection(&q[i]);
    }
}

void cli_api_call_done(struct cli_api_call *q)
{
    json_decref(q->body);
    q->body = NULL;
}

enum dc_kube_answer cli_send_request(struct cli_session *s,
                                     const struct dc_kube_request *request, json_t **ret,
                                     struct dc_err *err)
{
    struct cli_api_call q = {.request = *request};

    cli_send_requests(s, &q, 1);
    if (q.answer == DC_KUBE_DONE)
        *ret = json_incref(q.body);
    else
        *err = q.err;
    cli_api_call_done(&q);
    return q.answer;
}

enum dc_kube_answer cli_get(struct cli_session *s, enum dc_kube_kind kind, const char *name,
                            json_t **ret, struct dc_err *err)
{
    const struct dc_kube_request get = {
        .ref = {kind, dc_kube_resource(kind)->namespaced ? s->ns : NULL, name, NULL}};

    return cli_send_request(s, &get, ret, err);
}

int cli_get_optional(struct cli_session *s, enum dc_kube_kind kind, const char *name,
                     json_t **ret, struct dc_err *err)
{
    if (cli_get(s, kind, name, ret, err) == DC_KUBE_NOT_FOUND)
        dc_err_clear(err);
    return err->kind == DC_OK ? 0 : -1;
}

enum dc_kube_answer cli_list(struct cli_session *s, const struct dc_kube_request *list,
                             json_t **ret, struct dc_err *err)
{
    dc_autojson json_t *all = json_array();
    dc_autofree char *page = NULL;

    for (int i = 0; i < PAGES_MAX; i++) {
        struct cli_api_call q = {.request = *list};

        q.request.verb = DC_KUBE_LIST;
        q.request.continue_token = page;
        cli_send_requests(s, &q, 1);
        const char *next = dc_json_str(q.body, "metadata.continue");
        char *copy = next && *next ? dc_xstrdup(next) : NULL;
        if (q.answer == DC_KUBE_DONE)
            (void)json_array_extend(all, dc_json_at(q.body, "items"));
        free(page);
        page = copy;
        cli_api_call_done(&q);
        /*
         * If the continue token has expired, the response has a new one for the rest of the
         * current list.
         */
        if (q.answer != DC_KUBE_DONE && !(q.answer == DC_KUBE_EXPIRED && page)) {
            *err = q.err;
            return q.answer;
        }
        if (!page) {
            *ret = dc_steal(all);
            return DC_KUBE_DONE;
        }
    }
    (void)dc_fail(err, DC_UNAVAILABLE, 0, "the list of %s has too many pages",
                  dc_kube_resource(list->ref.kind)->plural);
    return DC_KUBE_UNKNOWN;
}

static void wake_loop(struct dc_loop_timer *t)
{
    (void)t; /* The timer only has to wake the event loop. */
}

int cli_pause(struct cli_session *s, uint64_t ms, struct dc_err *err)
{
    struct dc_loop_timer t = {.fire = wake_loop};

    dc_loop_timer_arm(s->loop, &t, ms);
    while (t.armed && !s->interrupted && err->kind == DC_OK)
        (void)dc_loop_step(s->loop, -1, err);
    dc_loop_timer_disarm(s->loop, &t);
    if (err->kind == DC_OK && s->interrupted)
        (void)dc_fail(err, DC_CANCELLED, 0, "interrupted");
    return err->kind == DC_OK ? 0 : -1;
}

enum copy_exit cli_run_listing(const struct cli_settings *settings, const char *command,
                               cli_listing_fn *print)
{
    struct cli_session s = {0};
    struct dc_err err = {0};

    if (settings->all_namespaces && settings->ns) {
        fprintf(stderr, "decant %s: --all-namespaces cannot be combined with --namespace\n",
                command);
        return COPY_EXIT_USAGE;
    }
    if (cli_session_open(&s, settings, &err) == 0) {
        const char *ns = settings->ns ? settings->ns : s.config.ns;

        (void)print(&s, settings->all_namespaces ? NULL : ns, settings->output, &err);
    }
    cli_session_close(&s);
    if (err.kind == DC_OK)
        return COPY_EXIT_OK;
    fprintf(stderr, "decant %s: %s\n", command, err.msg);
    return cli_exit_code_for_error(&err);
}

enum dc_kube_answer cli_set_spec(struct cli_session *s, enum dc_kube_kind kind,
                                 const json_t *object, const char *member, json_t *value,
                                 struct dc_err *err)
{
    dc_autojson json_t *changed = NULL,
                       *patch = json_pack("{s{sO} s{so}}", "metadata", "resourceVersion",
                                          dc_json_at(object, "metadata.resourceVersion"),
                                          "spec", member, value);
    const struct dc_kube_request request = {.verb = DC_KUBE_MERGE_PATCH,
                                            .ref = {kind,
                                                    dc_json_str(object, "metadata.namespace"),
                                                    dc_json_str(object, "metadata.name"), NULL},
                                            .body = patch};

    if (!patch) {
        (void)cli_fail_invalid_text(err, "an argument");
        return DC_KUBE_UNKNOWN;
    }
    const enum dc_kube_answer answer = cli_send_request(s, &request, &changed, err);
    if (answer != DC_KUBE_DONE || json_object_get(json_object_get(changed, "spec"), member))
        return answer;
    (void)dc_fail(err, DC_UNSUPPORTED, 0,
                  "a %s of this cluster has no spec.%s; upgrade Decant and its CRDs",
                  dc_kube_resource(kind)->kind, member);
    return DC_KUBE_INVALID;
}

int cli_print_result(unsigned output, const char *name, const char *message, struct dc_err *err)
{
    if (output == CLI_OUTPUT_JSON)
        return cli_print_json(json_pack("{ss* ss}", "name", name, "message", message), err);
    dc_autofree char *line = dc_xasprintf("%s\n", message);
    return cli_print(line, err);
}

bool cli_find_front_class(struct cli_session *s, const char *class,
                          char ret[DC_CLASS_NAME_SIZE])
{
    const struct dc_kube_request list = {.ref.kind = DC_KUBE_STORAGECLASS};
    dc_autojson json_t *classes = NULL;
    /*
     * If the user may not list StorageClasses, the admission policy's error names the one to
     * use.
     */
    struct dc_err ignored = {0};

    (void)cli_list(s, &list, &classes, &ignored);
    dc_front_name(
        class ? class : dc_name(dc_default_class(classes, DC_ANNOTATION_DEFAULT_CLASS)), ret);
    return dc_get_real_class_name(dc_json_find(classes, "metadata.name", ret));
}
