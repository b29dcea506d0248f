// SPDX-License-Identifier: Apache-2.0
/*
 * sim/core/wire.c - the network between the controller and the API server. It replaces
 * net/http.h.
 *
 *     request: sent -> (latency) -> arrives, and may get a fault -> (latency) -> response
 *     watch:   sent -> (latency) -> open -> each change of its kind arrives after a delay
 *
 * A cancelled write may still arrive. Watches stay open and send no bookmarks, so that idle
 * time costs nothing.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "kube/pod_exec.h"
#include "kube/response_status.h"
#include "net/http.h"
#include "sim/core/core.h"

struct dc_http_req {
    struct dc_http_req *next;
    struct sim_request request;
    struct sim_reply reply; /* Status 0 means that the connection fails. */
    struct dc_http_events events;
    dc_kube_exec_done_fn *exec_done; /* For an exec, replaces `events`, except for its `arg`. */
    uint64_t timer, deadline;
    bool arrived, cancelled, late;
    bool watch, open;
    uint64_t version; /* A watch has delivered all changes up to this version. */
    uint64_t ends_at; /* When a watch with a short timeout ends, or 0. */
    bool awaits_end;  /* `timer` is set only for that end. */
};

static struct dc_http_req *under_way;
static bool held[SIM_KINDS];
static uint64_t cut_until;
static struct sim_reply (*serve_web)(const struct dc_http_spec *request);
static size_t sent[DC_KUBE_DELETE + 1][SIM_KINDS];

static void free_req(struct dc_http_req *req)
{
    struct dc_http_req **at = &under_way;

    while (*at != req)
        at = &(*at)->next;
    *at = req->next;
    sim_cancel(req->timer);
    free(req);
}

void sim_wire_begin(void)
{
    memset(held, 0, sizeof held);
    memset(sent, 0, sizeof sent);
    cut_until = 0;
    serve_web = NULL;
}

void sim_serve_web(struct sim_reply (*serve)(const struct dc_http_spec *request))
{
    serve_web = serve;
}

void sim_wire_end(void)
{
    while (under_way)
        free_req(under_way);
}

size_t sim_requests(enum dc_kube_verb verb, int kind)
{
    return sent[verb][kind];
}

/* --- Responses --- */

static void send_json(struct dc_http_req *req, const json_t *value)
{
    dc_autofree char *text = json_is_string(value) ? strdup(json_string_value(value))
                                                   : json_dumps(value, JSON_COMPACT);
    size_t len = strlen(text);

    text[len] = '\n'; /* The body needs no NUL. */
    sim_require(req->events.body(req->events.arg, text, len + 1) == DC_HTTP_TAKEN,
                "the client does not take an answer");
}

static void finish_exec(const struct dc_http_req *req, struct dc_err *err)
{
    const struct sim_request *r = &req->request;
    const struct dc_kube_request_summary asked = {.verb = "exec",
                                                  .ref = {DC_KUBE_POD, r->ns, r->name, "exec"}};
    int code = (int)dc_json_int(req->reply.body, "exitCode");

    if (err->kind != DC_OK)
        code = DC_KUBE_EXEC_MAY_RUN;
    else if (req->reply.status >= 300)
        (void)dc_kube_status_fail(&asked, req->reply.status, req->reply.body, err);
    req->exec_done(req->events.arg, code, dc_json_text_or_empty(req->reply.body, "output"),
                   err);
}

static void finish(void *arg)
{
    struct dc_http_req *req = arg;
    int status = req->reply.status;
    struct dc_err err = {0};

    if (status == 0)
        (void)dc_fail(&err, req->late ? DC_TIMEOUT : DC_REMOTE, 0, "%s",
                      req->late ? "no answer in time" : "connection reset by peer");
    if (req->exec_done) {
        finish_exec(req, &err);
    } else {
        if (status != 0 && !req->open && req->events.head)
            req->events.head(req->events.arg, &(struct dc_http_head){.status = status});
        if (req->reply.body)
            send_json(req, req->reply.body);
        req->events.done(req->events.arg, status, &err);
    }
    free_req(req);
}

static void reply_later(struct dc_http_req *req, struct sim_reply reply)
{
    uint64_t delay = sim_latency() + reply.delay_ms;

    sim_cancel(req->timer);
    req->watch = false;
    req->late = req->deadline && sim_now() + delay > req->deadline;
    req->reply = req->late ? (struct sim_reply){0} : reply;
    if (req->late)
        delay = req->deadline > sim_now() ? req->deadline - sim_now() : 0;
    if (req->cancelled)
        free_req(req);
    else
        req->timer = sim_after(delay, finish, req);
}

/* --- Watches --- */

static void tell_change(struct dc_http_req *req, const struct sim_change *change)
{
    bool was = sim_is_selected(change->before, &req->request);
    bool is = sim_is_selected(change->after, &req->request);
    const char *type = !is ? "DELETED" : was ? "MODIFIED" : "ADDED";
    const json_t *object = change->after;

    if (!was && !is)
        return;
    if (!is) { /* Send the last state, with the version of the deletion. */
        json_t *last = sim_keep(json_copy((json_t *)change->before));

        sim_put(last, "metadata", json_copy(json_object_get(last, "metadata")));
        sim_put(last, "metadata.resourceVersion", json_sprintf("%" PRIu64, req->version));
        object = last;
    }
    sim_note("    the controller sees %s %s %s, version %" PRIu64, type,
             sim_kind_info(change->kind)->name, sim_name(object), req->version);
    sim_run.watched[change->kind] = true;
    sim_run.active_at = sim_now();
    dc_autojson json_t *event =
        json_pack("{ss sO}", "type", type, "object",
                  req->request.metadata_only ? sim_metadata_of(object) : object);
    send_json(req, event);
}

static void tell_changes(void *arg)
{
    struct dc_http_req *req = arg;
    int kind = req->request.kind;

    req->timer = 0;
    req->awaits_end = false;
    if (held[kind])
        return;
    if (sim_breaks_watch()) {
        sim_note("FAULT: the watch of %s expires", sim_kind_info(kind)->plural);
        reply_later(req,
                    (struct sim_reply){
                        .status = 200,
                        .body = sim_yaml("{type: ERROR, object: {kind: Status, code: 410}}")});
        return;
    }
    for (const struct sim_record *r = sim_record(req->version + 1); r;
         r = sim_record(req->version + 1)) {
        if (r->change.kind == kind && r->at + sim_lag(kind) > sim_now()) {
            req->timer = sim_after(r->at + sim_lag(kind) - sim_now(), tell_changes, req);
            return;
        }
        req->version++;
        if (r->change.kind == kind)
            tell_change(req, &r->change);
    }
    if ((sim_is_custom(kind) && !sim_crd(kind)) ||
        (req->ends_at && req->ends_at <= sim_now())) {
        reply_later(req, (struct sim_reply){.status = 200});
    } else if (req->ends_at) {
        req->timer = sim_after(req->ends_at - sim_now(), tell_changes, req);
        req->awaits_end = true;
    }
}

static void wake_watches(int kind)
{
    for (struct dc_http_req *req = under_way; req; req = req->next)
        if (req->watch && req->open && req->request.kind == kind &&
            (!req->timer || req->awaits_end)) {
            sim_cancel(req->timer);
            req->timer = sim_after(sim_lag(kind), tell_changes, req);
            req->awaits_end = false;
        }
}

void sim_wire_changed(const struct sim_change *change)
{
    wake_watches(change->kind);
    if (change->kind == DC_KUBE_CRD && !change->after)
        wake_watches(sim_kind_of_crd(change->before));
}

void sim_hold_watches(int kind, bool hold)
{
    held[kind] = hold;
    wake_watches(kind);
}

void sim_cut_off(uint64_t ms)
{
    sim_note("FAULT: the controller is cut off for %" PRIu64 " ms", ms);
    cut_until = sim_now() + ms;
    for (struct dc_http_req *req = under_way; req; req = req->next)
        if (req->watch && req->open)
            reply_later(req, (struct sim_reply){0});
}

static void open_watch(struct dc_http_req *req)
{
    req->open = true;
    req->events.head(req->events.arg, &(struct dc_http_head){.status = 200});
    req->timer =
        req->version < sim_version() || req->ends_at ? sim_after(0, tell_changes, req) : 0;
}

/* --- Arriving --- */

static bool is_permitted(const struct dc_http_req *req)
{
    const struct sim_request *r = &req->request;

    if (req->exec_done) /* An exec over a WebSocket needs both verbs. */
        return sim_may(r, "get") && sim_may(r, "create");
    return sim_may(r, req->watch ? "watch" : sim_verb_name(r->verb));
}

static struct sim_reply serve_request(const struct dc_http_req *req)
{
    const struct sim_request *r = &req->request;
    uint64_t version = sim_version();
    const char *dropped = NULL;
    struct sim_reply reply = {0};

    if (!is_permitted(req)) {
        sim_violate(SIM_FORBIDDEN, "the controller's roles do not allow: %s%s", sim_describe(r),
                    req->watch ? " (watch)" : "");
        return sim_refusal(403, "Forbidden", "%s is forbidden: User \"%s\" cannot %s",
                           sim_kind_info(r->kind)->plural, r->user, sim_describe(r));
    }
    if (req->watch)
        return sim_is_custom(r->kind) && !sim_crd(r->kind) ? sim_serve(r, &dropped)
                                                           : (struct sim_reply){.status = 200};
    bool played = r->kind != DC_KUBE_LEASE && sim_ask_neighbours(r, &reply);
    if (!played) {
        sim_run.actor = "controller";
        reply = sim_serve(r, &dropped);
        sim_run.actor = "test";
    }
    sim_trace_reply(&reply);
    if (dropped)
        sim_violate(SIM_INVALID, "%s: the schema drops %s", sim_describe(r), dropped);
    sim_check_request(r, played ? NULL : &reply, sim_version() != version);
    return reply;
}

/* Includes watches. */
static bool is_read(const struct sim_request *r)
{
    return r->verb == DC_KUBE_GET || r->verb == DC_KUBE_LIST;
}

static bool is_explored_write(const struct sim_request *r)
{
    const struct sim_scenario *scenario = sim_run.scenario;

    return !is_read(r) && r->kind != DC_KUBE_LEASE && r->kind != DC_KUBE_EVENT &&
           (!scenario->explores || scenario->explores(r));
}

/* The body of a server error is a Status, which the controller could mistake for the object. */
static struct sim_reply make_read_error(void)
{
    return sim_random(2) ? sim_refusal(500, "InternalError", "etcdserver: leader changed")
                         : (struct sim_reply){0};
}

static void answer_read(struct dc_http_req *req)
{
    const struct sim_request *r = &req->request;
    const bool fails = r->kind != DC_KUBE_LEASE && sim_draw_read_fault(r, req->watch);
    const struct sim_reply reply = fails ? make_read_error() : serve_request(req);

    /* The receiver of a cancelled request has been freed. */
    if (req->watch && reply.status == 200 && !req->cancelled)
        open_watch(req);
    else
        reply_later(req, reply);
}

static void answer_write(struct dc_http_req *req)
{
    const enum sim_fault fault = is_explored_write(&req->request) && !req->cancelled
                                     ? sim_draw_fault("this request")
                                     : SIM_NO_FAULT;
    struct sim_reply reply = {0};

    if (fault != SIM_REQUEST_LOST)
        reply = serve_request(req);
    reply_later(req, fault == SIM_NO_FAULT ? reply : (struct sim_reply){0});
}

static void deliver_request(void *arg)
{
    struct dc_http_req *req = arg;
    const struct sim_request *r = &req->request;

    req->arrived = true;
    if (r->kind != DC_KUBE_LEASE && sim_now() < cut_until) {
        reply_later(req, (struct sim_reply){0});
        return;
    }
    if (!req->watch) {
        sim_trace(r);
        sent[r->verb][r->kind]++;
    }
    if (r->kind != DC_KUBE_LEASE && r->kind != DC_KUBE_CRD)
        sim_run.active_at = sim_now();
    if (is_read(r))
        answer_read(req);
    else
        answer_write(req);
}

static struct dc_http_req *start_req(const struct dc_http_req *wanted, uint32_t timeout_ms)
{
    struct dc_http_req *req = malloc(sizeof *req);

    sim_require(req, "out of memory");
    *req = *wanted;
    req->request.user = SIM_CONTROLLER;
    req->deadline = timeout_ms ? sim_now() + timeout_ms : 0;
    req->timer = sim_after(sim_latency(), deliver_request, req);
    req->next = under_way;
    under_way = req;
    return req;
}

static void cancel_req(struct dc_http_req *req)
{
    req->cancelled = true;
    if (req->arrived || !is_explored_write(&req->request) || sim_random(2) == 0)
        free_req(req);
}

/* --- From HTTP --- */

/* Unescapes in place. */
static char *unescape(char *text)
{
    char *to = text;

    for (const char *from = text; from && *from; to++) {
        bool escaped = from[0] == '%' && from[1] && from[2];

        *to = escaped ? (char)strtol((char[]){from[1], from[2], 0}, NULL, 16) : from[0];
        from += escaped ? 3 : 1;
    }
    if (to)
        *to = '\0';
    return text;
}

static void read_path(char *path, struct sim_request *r)
{
    const char *group = strcmp(strsep(&path, "/"), "api") == 0 ? "" : strsep(&path, "/");

    (void)strsep(&path, "/"); /* Skip the API version. */
    const char *plural = strsep(&path, "/");
    r->name = unescape(strsep(&path, "/"));
    if (path && strcmp(plural, "namespaces") == 0) {
        r->ns = r->name;
        plural = strsep(&path, "/");
        r->name = unescape(strsep(&path, "/"));
    }
    r->subresource = path;
    while (strcmp(sim_kind_info(r->kind)->plural, plural) != 0 ||
           strcmp(sim_kind_info(r->kind)->group, group) != 0)
        sim_require(++r->kind < SIM_KINDS, "no such resource: %s", plural);
}

static void read_query(char *query, struct dc_http_req *req)
{
    struct sim_request *r = &req->request;

    while (query) {
        char *value = strsep(&query, "&");
        const char *key = strsep(&value, "=");

        unescape(value);
        if (strcmp(key, "labelSelector") == 0)
            r->label_selector = value;
        else if (strcmp(key, "fieldSelector") == 0)
            r->field_selector = value;
        else if (strcmp(key, "continue") == 0)
            r->page = value;
        else if (strcmp(key, "limit") == 0)
            r->limit = (uint32_t)strtoul(value, NULL, 10);
        else if (strcmp(key, "resourceVersion") == 0)
            req->version = strtoull(value, NULL, 10);
        else if (strcmp(key, "timeoutSeconds") == 0 && strtoul(value, NULL, 10) < 60)
            req->ends_at = sim_now() + strtoul(value, NULL, 10) * SIM_SECOND;
        req->watch |= strcmp(key, "watch") == 0;
        r->dry_run |= strcmp(key, "dryRun") == 0;
    }
}

static bool has_header(const struct dc_http_spec *spec, const char *part)
{
    for (const char *const *line = spec->headers; *line; line++)
        if (strstr(*line, part))
            return true;
    return false;
}

static enum dc_kube_verb read_verb(const struct dc_http_spec *spec, bool named)
{
    if (strcmp(spec->method, "GET") == 0)
        return named ? DC_KUBE_GET : DC_KUBE_LIST;
    if (strcmp(spec->method, "POST") == 0)
        return DC_KUBE_CREATE;
    if (strcmp(spec->method, "PUT") == 0)
        return DC_KUBE_REPLACE;
    if (strcmp(spec->method, "DELETE") == 0)
        return DC_KUBE_DELETE;
    if (has_header(spec, "json-patch"))
        return DC_KUBE_JSON_PATCH;
    return has_header(spec, "merge-patch") ? DC_KUBE_MERGE_PATCH : DC_KUBE_APPLY;
}

SIM_WRAP(int, dc_http_start, struct dc_http *http, const struct dc_http_spec *spec,
         const struct dc_http_events *events, struct dc_http_req **ret, struct dc_err *err)
{
    struct dc_http_req req = {.events = *events};
    struct sim_request *r = &req.request;

    (void)http, (void)err;
    if (strncmp(spec->url, SIM_SERVER "/", sizeof SIM_SERVER) != 0) {
        sim_require(serve_web, "a request to another server: %s", spec->url);
        req.arrived = true;
        *ret = start_req(&req, spec->total_timeout_ms);
        reply_later(*ret, serve_web(spec));
        sim_note("    %s %s: %d", spec->method, spec->url, (*ret)->reply.status);
        return 0;
    }
    char *query = (char *)sim_text("%s", spec->url + sizeof SIM_SERVER);
    read_path(strsep(&query, "?"), r);
    read_query(query, &req);
    r->verb = read_verb(spec, r->name != NULL);
    r->metadata_only = has_header(spec, "as=PartialObjectMetadata");
    if (spec->body)
        r->body = sim_keep(json_loadb(spec->body, spec->body_len, 0, NULL));
    if (r->verb == DC_KUBE_DELETE)
        r->dry_run = json_object_get(r->body, "dryRun") != NULL;
    *ret = start_req(&req, spec->total_timeout_ms);
    return 0;
}

SIM_WRAP(void, dc_http_cancel, struct dc_http_req *req)
{
    cancel_req(req);
}

SIM_WRAP(int, dc_http_new, struct dc_loop *loop, struct dc_http **ret, struct dc_err *err)
{
    (void)loop, (void)err;
    *ret = NULL;
    return 0;
}

SIM_WRAP(void, dc_http_free, struct dc_http *http)
{
    (void)http;
    for (const struct dc_http_req *req = under_way; req; req = req->next)
        sim_require(req->cancelled, "the controller has stopped, and left under way: %s",
                    sim_describe(&req->request));
}

SIM_WRAP(int, dc_kube_exec_start, struct dc_kube *kube, const struct dc_kube_exec_spec *spec,
         dc_kube_exec_done_fn *done, void *arg, struct dc_kube_exec **ret, struct dc_err *err)
{
    json_t *body = sim_keep(json_pack("{ss*}", "container", spec->container));
    const struct dc_http_req req = {
        .request = {.verb = DC_KUBE_CREATE,
                    .kind = DC_KUBE_POD,
                    .ns = sim_text("%s", spec->ns),
                    .name = sim_text("%s", spec->pod),
                    .subresource = "exec",
                    .body = body},
        .exec_done = done,
        .events.arg = arg,
    };

    (void)kube, (void)err;
    for (const char *const *word = spec->command; *word; word++)
        dc_json_append(body, "command", json_string(*word));
    *ret = (struct dc_kube_exec *)start_req(&req, spec->timeout_ms ? spec->timeout_ms : 30000);
    return 0;
}

SIM_WRAP(void, dc_kube_exec_cancel, struct dc_kube_exec *exec)
{
    if (exec)
        cancel_req((struct dc_http_req *)exec);
}
