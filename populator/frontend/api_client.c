// SPDX-License-Identifier: Apache-2.0
/*
 * frontend/api_client.c - runs the Kubernetes client on its own thread, and gives request
 * threads blocking calls.
 */
#include "frontend/api_client.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/system/thread.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "gateway/peer_health.h"
#include "gateway/request.h"
#include "kube/client.h"
#include "kube/review.h"

#define CALL_TIMEOUT_MS 10000u
/* Only StorageClasses are listed, and they must fit in one page. */
#define LIST_MAX 10000u

struct dc_gw_api_client {
    struct dc_kube_config config;
    struct dc_loop *loop;
    struct dc_kube *kube;
    struct dc_kube_watch *watch; /* NULL until a watch is started. */
    pthread_t thread;
    bool runs;
    struct dc_monitor monitor; /* Protects the `over` flag of each call. */
};

/* One API call. It lives on the stack of the waiting thread. */
struct api_call {
    struct dc_gw_api_client *r;
    struct dc_loop_work work;
    struct dc_kube_request request;
    json_t *body; /* The response body, or NULL. */
    enum dc_kube_answer answer;
    struct dc_err err;
    bool over;
};

static void *run_loop_thread(void *arg)
{
    struct dc_gw_api_client *r = arg;
    struct dc_err err = {0};

    if (dc_loop_run(r->loop, &err) != 0) {
        dc_log_err(DC_LOG_ERROR, "gateway", "cannot continue", &err, NULL);
        abort(); /* Without the loop, requests would hang forever. */
    }
    return NULL;
}

int dc_gw_api_client_new(const char *kubeconfig, struct dc_gw_api_client **ret,
                         struct dc_err *err)
{
    struct dc_gw_api_client *r = dc_xcalloc(1, sizeof *r);

    dc_monitor_init(&r->monitor);
    if (dc_kube_config_load(kubeconfig, NULL, &r->config, err) != 0 ||
        dc_loop_new(&r->loop, err) != 0 ||
        dc_kube_new(r->loop, &r->config, "decant-gateway", &r->kube, err) != 0) {
        dc_gw_api_client_free(r);
        return -1;
    }
    int rc = pthread_create(&r->thread, NULL, run_loop_thread, r);
    if (rc != 0) {
        dc_gw_api_client_free(r);
        return dc_fail(err, DC_EXHAUSTED, rc, "thread for the API server");
    }
    r->runs = true;
    *ret = r;
    return 0;
}

void dc_gw_api_client_free(struct dc_gw_api_client *r)
{
    if (!r)
        return;
    if (r->runs) {
        dc_loop_stop(r->loop);
        pthread_join(r->thread, NULL);
    }
    dc_kube_watch_stop(r->watch);
    dc_kube_free(r->kube);
    dc_loop_free(r->loop);
    dc_kube_config_done(&r->config);
    dc_monitor_done(&r->monitor);
    free(r);
}

static void finish_call(struct api_call *a)
{
    struct dc_gw_api_client *r = a->r;

    dc_monitor_lock(&r->monitor);
    a->over = true;
    dc_monitor_wake_all(&r->monitor);
    dc_monitor_unlock(&r->monitor);
}

static void on_reply(void *arg, const struct dc_kube_reply *reply)
{
    struct api_call *a = arg;

    /*
     * Make a deep copy, because this thread still uses the original when the caller wakes up.
     */
    a->body = reply->answer == DC_KUBE_DONE ? json_deep_copy(reply->body) : NULL;
    a->answer = reply->answer;
    dc_gw_record_call(DC_GW_API_SERVER, reply->answer != DC_KUBE_UNKNOWN);
    a->err = reply->err;
    finish_call(a);
}

static void start_call(struct dc_loop_work *w)
{
    struct api_call *a = dc_container_of(w, struct api_call, work);

    if (dc_kube_start(a->r->kube, &a->request, on_reply, a, NULL, &a->err) != 0)
        finish_call(a);
}

/* Posts the call to the client's thread and waits for it to finish. */
static void await_answer(struct api_call *a)
{
    struct dc_gw_api_client *r = a->r;

    dc_loop_post(r->loop, &a->work);
    dc_monitor_lock(&r->monitor);
    while (!a->over)
        dc_monitor_wait(&r->monitor);
    dc_monitor_unlock(&r->monitor);
}

struct watch_call {
    struct api_call ask;
    const struct dc_kube_watch_spec *spec;
    const struct dc_kube_watch_events *events;
};

static void start_watch(struct dc_loop_work *w)
{
    struct watch_call *a = dc_container_of(w, struct watch_call, ask.work);

    (void)dc_kube_watch_start(a->ask.r->kube, a->spec, a->events, &a->ask.r->watch,
                              &a->ask.err);
    finish_call(&a->ask);
}

int dc_gw_api_client_watch(struct dc_gw_api_client *r, const struct dc_kube_watch_spec *spec,
                           const struct dc_kube_watch_events *events, struct dc_err *err)
{
    struct watch_call a = {{.r = r, .work.run = start_watch}, spec, events};

    await_answer(&a.ask);
    if (r->watch)
        return 0;
    *err = a.ask.err;
    return -1;
}

/*
 * Creates a review object, stealing the reference to `body`. Returns the response, or NULL with
 * `err` set.
 */
static json_t *post_review(struct dc_gw_api_client *r, enum dc_kube_kind kind, json_t *body,
                           struct dc_err *err)
{
    dc_autojson json_t *question = body;
    struct api_call a = {.r = r,
                         .work.run = start_call,
                         .request = {.verb = DC_KUBE_CREATE,
                                     .ref.kind = kind,
                                     .body = question,
                                     .timeout_ms = CALL_TIMEOUT_MS}};

    if (!question) {
        (void)dc_fail(err, DC_BAD_INPUT, 0, "the token or a name is not valid UTF-8");
        return NULL;
    }
    await_answer(&a);
    if (!a.body) {
        (void)dc_fail(err, DC_UNAVAILABLE, 0, "%s",
                      a.err.msg[0] ? a.err.msg
                                   : "the response of the API server cannot be parsed");
    }
    return a.body;
}

static json_t *review_access(const json_t *user, const struct dc_gw_permission *right)
{
    return dc_kube_make_access_review(
        user, json_pack("{s{ss ss ss ss* ss ss*}}", "resourceAttributes", "namespace",
                        right->ns, "verb", right->verb, "group", right->group, "version",
                        right->version, "resource", right->resource, "name", right->name));
}

enum dc_gw_review dc_gw_check_permission(struct dc_gw_api_client *r, const json_t *user,
                                         const struct dc_gw_permission *right,
                                         struct dc_err *err)
{
    dc_autojson json_t *may =
        post_review(r, DC_KUBE_SUBJECTACCESSREVIEW, review_access(user, right), err);

    if (!may)
        return DC_GW_REVIEW_FAILED;
    return dc_json_bool(may, "status.allowed") ? DC_GW_REVIEW_YES : DC_GW_REVIEW_NO;
}

enum dc_gw_review dc_gw_review(struct dc_gw_api_client *r, const char *token,
                               const char *upload, struct dc_err *err)
{
    const char *slash = strchr(upload, '/');
    dc_autofree char *ns = slash ? dc_xstrndup(upload, (size_t)(slash - upload)) : NULL;

    if (!ns) {
        (void)dc_fail(err, DC_BAD_INPUT, 0, "%s: expected namespace/name", upload);
        return DC_GW_REVIEW_FAILED;
    }
    dc_autojson json_t *who =
        post_review(r, DC_KUBE_TOKENREVIEW, dc_kube_make_token_review(token), err);
    if (!who)
        return DC_GW_REVIEW_FAILED;
    if (!dc_json_bool(who, "status.authenticated")) {
        (void)dc_fail(err, DC_DENIED, 0, "the API server did not accept this token");
        return DC_GW_REVIEW_UNKNOWN;
    }
    const json_t *user = dc_json_at(who, "status.user");
    const struct dc_gw_permission right = {.verb = "update",
                                           .group = DC_KUBE_GROUP,
                                           .resource = "uploads",
                                           .ns = ns,
                                           .name = slash + 1};
    enum dc_gw_review answer = dc_gw_check_permission(r, user, &right, err);
    if (answer == DC_GW_REVIEW_NO)
        (void)dc_fail(
            err, DC_DENIED, 0,
            "%s is not allowed to update Upload %s; ask for the role edit in namespace %s",
            dc_json_text_or_empty(user, "username"), upload, ns);
    return answer;
}

enum dc_kube_answer dc_gw_object_get(struct dc_gw_api_client *r, enum dc_kube_kind kind,
                                     const char *object, json_t **ret, struct dc_err *err)
{
    const char *slash = strchr(object, '/');
    dc_autofree char *ns = slash ? dc_xstrndup(object, (size_t)(slash - object)) : NULL;
    struct api_call a = {.r = r,
                         .work.run = start_call,
                         .answer = DC_KUBE_UNKNOWN,
                         .request = {.verb = DC_KUBE_GET,
                                     .ref = {kind, ns, slash ? slash + 1 : NULL, NULL},
                                     .timeout_ms = CALL_TIMEOUT_MS}};

    if (!ns) {
        (void)dc_fail(err, DC_BAD_INPUT, 0, "%s: expected namespace/name", object);
        return DC_KUBE_INVALID;
    }
    await_answer(&a);
    *ret = a.body;
    *err = a.err;
    return a.body || a.answer != DC_KUBE_DONE ? a.answer : DC_KUBE_UNKNOWN;
}

int dc_gw_read_cluster_object(void *client, enum dc_kube_kind kind, const char *name,
                              json_t **ret, struct dc_err *err)
{
    struct api_call a = {.r = client,
                         .work.run = start_call,
                         .answer = DC_KUBE_UNKNOWN,
                         .request = {.verb = name ? DC_KUBE_GET : DC_KUBE_LIST,
                                     .ref = {kind, NULL, name, NULL},
                                     .limit = name ? 0 : LIST_MAX,
                                     .timeout_ms = CALL_TIMEOUT_MS}};

    if (!client)
        return dc_fail(err, DC_UNSUPPORTED, 0, "decant-gateway runs with --no-reviews");
    if (!name || dc_gw_is_name(name, strlen(name)))
        await_answer(&a);
    else
        a.answer = DC_KUBE_NOT_FOUND;
    dc_autojson json_t *body = a.body;
    if (!body && a.answer != DC_KUBE_NOT_FOUND)
        return dc_fail(err, DC_UNAVAILABLE, 0, "%s",
                       a.err.msg[0] ? a.err.msg
                                    : "the response of the API server cannot be parsed");
    *ret = json_incref(name ? body : json_object_get(body, "items"));
    return 0;
}

int dc_gw_get_upload_or_export(void *client, enum dc_gw_kind kind, const char *name,
                               json_t **ret, struct dc_err *err)
{
    enum dc_kube_answer got = dc_gw_object_get(
        client, kind == DC_GW_KIND_UPLOAD ? DC_KUBE_UPLOAD : DC_KUBE_VOLUMEEXPORT, name, ret,
        err);

    if (got == DC_KUBE_DONE)
        return 0;
    /* Report DC_NOT_FOUND only if the API server itself said so. */
    if (got == DC_KUBE_NOT_FOUND)
        err->kind = DC_NOT_FOUND;
    else if (err->kind == DC_NOT_FOUND || err->kind == DC_OK)
        err->kind = DC_UNAVAILABLE;
    return -1;
}
