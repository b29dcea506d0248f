// SPDX-License-Identifier: Apache-2.0
/*
 * kube/watch_stream.c - reads the events of one watch request, and decides what to do when it
 * ends.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/json.h"
#include "base/time/clock.h"
#include "kube/credential_refresh.h"
#include "kube/parse_object.h"
#include "kube/request.h"
#include "kube/response_status.h"
#include "kube/watch_priv.h"

/* An object is at most 1.5 MiB in etcd, but larger as JSON. */
#define EVENT_MAX      (8 * DC_MIB)
#define REFUSAL_MAX    (64 * DC_KIB) /* Maximum size of an error response. */
#define WATCH_MIN_S    240u          /* Minimum timeoutSeconds of a watch request. */
#define WATCH_JITTER_S 240u /* Random extra time, so that not all watches end at once. */
/* A watch that ends sooner counts as failed, even without an error. */
#define SHORT_MS   1000
#define CATCH_UP_S 1u /* The timeoutSeconds of a watch that is to catch up. */
#define LIST_AFTER 3u /* Relist after this many refused watches in a row. */

/* The next step after reading some events, or after the watch has ended. */
enum next_step { GO_ON, WATCH_AGAIN, LIST_AGAIN };

/* Handle an ERROR event, with which the server ends the watch: 410 Gone or another failure. */
static enum next_step handle_error_event(struct dc_kube_watch *w, const json_t *status,
                                         struct dc_err *err)
{
    const struct dc_kube_request_summary asked = {.verb = "watch", .ref = w->list.ref};
    int code = (int)dc_json_int(status, "code");

    if (code == 410)
        return LIST_AGAIN;
    w->refused++;
    (void)dc_kube_status_fail(&asked, code < 400 ? 500 : code, status, err);
    return WATCH_AGAIN;
}

static int apply_event(struct dc_kube_watch *w, const char *type, json_t *object,
                       struct dc_err *err)
{
    const bool deleted = strcmp(type, "DELETED") == 0;

    dc_kube_watch_record_version(w, object);
    if (strcmp(type, "BOOKMARK") == 0)
        return 0;
    if (!deleted && strcmp(type, "ADDED") != 0 && strcmp(type, "MODIFIED") != 0)
        return dc_fail(err, DC_CORRUPT, 0, "an event of unknown type \"%.32s\"", type);
    if (w->state == WATCH_LIST)
        return dc_kube_cache_list_change(w->cache, object, deleted, err);
    return (deleted ? dc_kube_cache_drop : dc_kube_cache_put)(w->cache, object, err);
}

/*
 * Parse one event. If the reader skips the object, return a bookmark with its resourceVersion.
 */
static int parse_event(const struct dc_kube_watch *w, const char *line, size_t len,
                       json_t **ret, struct dc_err *err)
{
    if (!w->reader.read)
        return dc_kube_parse(line, len, ret, err);
    const struct dc_json_span event = dc_span_first(line, len);
    const struct dc_json_span type = dc_span_member(event, "type");
    const struct dc_json_span text = dc_span_member(event, "object");
    json_t *object = NULL;

    if (!type.at || dc_span_is(type, "ERROR") || dc_span_is(type, "BOOKMARK"))
        return dc_kube_parse(line, len, ret, err);
    if (w->reader.read(w->reader.arg, text, &object, err) != 0)
        return -1;
    *ret = object ? json_pack("{so so}", "type", dc_span_parse(type), "object", object)
                  : json_pack("{ss s{s{so}}}", "type", "BOOKMARK", "object", "metadata",
                              "resourceVersion",
                              dc_span_parse(dc_span_member(dc_span_member(text, "metadata"),
                                                           "resourceVersion")));
    return *ret ? 0 : dc_fail(err, DC_CORRUPT, 0, "it has no type or no resourceVersion");
}

static enum next_step process_line(struct dc_kube_watch *w, const char *line, size_t len,
                                   struct dc_err *err)
{
    const char *plural = dc_kube_resource(w->list.ref.kind)->plural;
    dc_autojson json_t *event = NULL;

    if (parse_event(w, line, len, &event, err) != 0) {
        w->stats.skipped++;
        (void)dc_wrap(err, "watch %s: an event", plural);
        return LIST_AGAIN;
    }
    const char *type = dc_json_text_or_empty(event, "type");
    json_t *object = dc_json_at(event, "object");

    if (strcmp(type, "ERROR") == 0)
        return handle_error_event(w, object, err);
    w->refused = 0;
    if (apply_event(w, type, object, err) == 0) {
        w->stats.events++;
        dc_kube_watch_compare_target(w);
        return GO_ON;
    }
    w->stats.skipped++;
    (void)dc_wrap(err, "watch %s", plural);
    if (err->kind != DC_CORRUPT)
        return LIST_AGAIN;
    dc_kube_watch_report_error(w, err);
    dc_err_clear(err);
    return GO_ON;
}

/* Process all complete lines, stopping at one that ends the watch. */
static enum next_step read_lines(struct dc_kube_watch *w, struct dc_err *err)
{
    enum next_step verdict = GO_ON;
    const char *line;
    size_t len;

    if (w->status != 200)
        return GO_ON; /* The body is an error, which handle_error_status() reads. */
    while (verdict == GO_ON) {
        line = dc_kube_lines_next(&w->lines, &len);
        if (!line)
            break;
        if (len > 0)
            verdict = process_line(w, line, len, err);
    }
    return verdict;
}

void dc_kube_stream_close(struct dc_kube_watch *w)
{
    if (w->req)
        dc_http_cancel(dc_steal(w->req));
    dc_loop_timer_disarm(w->transport->loop, &w->read_timer);
    dc_loop_timer_disarm(w->transport->loop, &w->stall_timer);
    w->closed_ns = dc_clock_ns();
    w->stats.connected = false;
    w->full = false;
}

static uint64_t ms_since(uint64_t then_ns)
{
    return (dc_clock_ns() - then_ns) / DC_NS_PER_MS;
}

/*
 * End a watch that was opened during a slow list; the next page reopens it. If events were
 * lost, discard the list too.
 */
static void end_watch_during_list(struct dc_kube_watch *w, enum next_step verdict,
                                  struct dc_err *err)
{
    dc_kube_stream_close(w);
    if (verdict != LIST_AGAIN)
        return;
    if (err->kind == DC_OK)
        (void)dc_fail(
            err, DC_UNAVAILABLE, 0,
            "watch %s: the resourceVersion of the list has already expired on the server",
            dc_kube_resource(w->list.ref.kind)->plural);
    dc_kube_watch_abandon_list(w, err);
}

/* Choose the next state after a watch has ended. `err` is DC_OK if it ended normally. */
static void handle_stream_end(struct dc_kube_watch *w, enum next_step verdict,
                              struct dc_err *err)
{
    uint64_t lived_ms = w->status == 200 ? ms_since(w->opened_ns) : 0;
    enum dc_kube_watch_state next = verdict == LIST_AGAIN ? WATCH_LIST : WATCH_CHECK;

    if (w->state == WATCH_LIST) {
        end_watch_during_list(w, verdict, err);
        return;
    }
    dc_kube_stream_close(w);
    if (w->catch_up.is_short && verdict == GO_ON && err->kind == DC_OK &&
        lived_ms >= CATCH_UP_S * 1000 / 2) {
        if (!w->catch_up.has_advanced)
            dc_kube_watch_mark_current(w, w->catch_up.check_ms);
        lived_ms = SHORT_MS; /* It has ended as requested. */
    }
    if (w->refused >= LIST_AFTER)
        next = WATCH_LIST;
    if (lived_ms >= SHORT_MS)
        w->failures = 0;
    if (err->kind == DC_OK && (lived_ms >= SHORT_MS || (next == WATCH_LIST && !w->failures))) {
        /* Count a relist as a failure, so that repeated 410s cause a backoff. */
        w->failures += next == WATCH_LIST;
        dc_kube_watch_enter(w, next);
        return;
    }
    if (err->kind == DC_OK)
        (void)dc_fail(err, DC_UNAVAILABLE, 0,
                      "watch %s: ended by the server after %" PRIu64 " ms",
                      dc_kube_resource(w->list.ref.kind)->plural, lived_ms);
    dc_kube_watch_back_off(w, next, err);
}

/* Handle a watch response with a status other than 200. */
static enum next_step handle_error_status(struct dc_kube_watch *w, struct dc_err *err)
{
    const struct dc_kube_request_summary asked = {.verb = "watch", .ref = w->list.ref};
    dc_autojson json_t *status = NULL;
    /* A proxy may respond with HTML, in which case the status code is enough. */
    struct dc_err ignored = {0};
    size_t len = 0;
    const char *text = dc_kube_lines_rest(&w->lines, &len);

    if (w->status == 410)
        return LIST_AGAIN;
    (void)dc_json_parse(text, len, &status, &ignored);
    w->refused += w->status != 429 && w->status != 503;
    (void)dc_kube_status_fail(&asked, w->status, status, err);
    return WATCH_AGAIN;
}

static void http_done(void *arg, int status, const struct dc_err *why)
{
    struct dc_kube_watch *w = arg;
    struct dc_err err = {0};

    w->req = NULL;
    w->status = status;
    enum next_step verdict = read_lines(w, &err);
    if (verdict == GO_ON && why->kind != DC_OK)
        (void)dc_fail(&err, DC_UNAVAILABLE, 0, "watch %s: %s",
                      dc_kube_resource(w->list.ref.kind)->plural, why->msg);
    else if (verdict == GO_ON && status != 200)
        verdict = handle_error_status(w, &err);
    if (status == 401) {
        dc_kube_token_invalidate(&w->transport->token);
        dc_kube_plugin_invalidate(w->transport->config, w->last_data_ns);
    }
    handle_stream_end(w, verdict, &err);
}

static bool http_head(void *arg, const struct dc_http_head *head)
{
    struct dc_kube_watch *w = arg;

    w->status = head->status;
    w->retry_after_s = head->retry_after_s;
    w->opened_ns = w->last_data_ns = dc_clock_ns();
    if (head->status == 200) {
        w->stats.watches++;
        w->stats.connected = true;
    }
    return true;
}

static enum dc_http_take http_body(void *arg, const void *data, size_t len)
{
    struct dc_kube_watch *w = arg;

    w->last_data_ns = dc_clock_ns();
    if (w->status != 200 && w->lines.buf.len + len > REFUSAL_MAX)
        return DC_HTTP_STOP;
    dc_loop_timer_arm(w->transport->loop, &w->read_timer, 0);
    if (dc_kube_lines_add(&w->lines, data, len))
        return DC_HTTP_TAKEN;
    w->full = true;
    return DC_HTTP_FULL;
}

static void on_read_timer(struct dc_loop_timer *t)
{
    struct dc_kube_watch *w = dc_container_of(t, struct dc_kube_watch, read_timer);
    struct dc_err err = {0};
    enum next_step verdict = read_lines(w, &err);

    if (verdict == GO_ON && w->full && w->lines.at == 0) {
        (void)dc_fail(&err, DC_CORRUPT, 0, "watch %s: an event is larger than %llu MiB",
                      dc_kube_resource(w->list.ref.kind)->plural, EVENT_MAX / DC_MIB);
        verdict = LIST_AGAIN;
    }
    if (verdict != GO_ON) {
        handle_stream_end(w, verdict, &err);
        return;
    }
    if (w->full) {
        w->full = false;
        dc_http_resume(w->req);
    }
}

/*
 * Reopen a watch that has not even sent a bookmark. That is normal for a kind without writes
 * since the server started, but the connection may also be dead, and reopening is cheap. Report
 * an error only if there was no response at all.
 */
static void on_stall_timer(struct dc_loop_timer *t)
{
    struct dc_kube_watch *w = dc_container_of(t, struct dc_kube_watch, stall_timer);
    uint64_t quiet_ms = ms_since(w->last_data_ns);
    struct dc_err err = {0};

    if (quiet_ms < w->stall_ms) {
        dc_loop_timer_arm(w->transport->loop, t, w->stall_ms - quiet_ms);
        return;
    }
    bool answered = w->status == 200;
    dc_kube_stream_close(w);
    if (!answered) {
        (void)dc_fail(&err, DC_TIMEOUT, 0, "watch %s: no response for %" PRIu64 " ms",
                      dc_kube_resource(w->list.ref.kind)->plural, quiet_ms);
        dc_kube_watch_report_error(w, &err);
    }
    if (w->state != WATCH_LIST)
        dc_kube_watch_enter(w, WATCH_CHECK);
}

void dc_kube_stream_open(struct dc_kube_watch *w)
{
    const struct dc_http_events events = {
        .head = http_head, .body = http_body, .done = http_done, .arg = w};
    dc_autofree char *path = NULL;
    struct dc_err err = {0};
    struct dc_kube_send send = {
        .method = "GET",
        .accept = w->list.metadata_only ? DC_KUBE_ACCEPT_META : DC_KUBE_ACCEPT,
    };

    w->status = 0;
    w->last_data_ns = dc_clock_ns();
    dc_kube_lines_reset(&w->lines);
    w->catch_up.is_short =
        w->state != WATCH_LIST && w->catch_up.wanted_ms > w->catch_up.reached_ms;
    w->catch_up.has_advanced = false;
    (void)dc_kube_watch_path(
        &w->list, w->version,
        w->catch_up.is_short ? CATCH_UP_S : WATCH_MIN_S + arc4random_uniform(WATCH_JITTER_S),
        &path, &err);
    send.path = path;
    if (!path || dc_kube_transport_send(w->transport, &send, &events, &w->req, &err) != 0) {
        if (w->state != WATCH_LIST)
            dc_kube_watch_back_off(w, WATCH_CHECK, &err);
        return;
    }
    dc_loop_timer_arm(w->transport->loop, &w->stall_timer, w->stall_ms);
}

void dc_kube_stream_init(struct dc_kube_watch *w)
{
    w->lines = DC_KUBE_LINES(EVENT_MAX);
    w->read_timer.fire = on_read_timer;
    w->stall_timer.fire = on_stall_timer;
}
