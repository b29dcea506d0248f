// SPDX-License-Identifier: Apache-2.0
/*
 * kube/event.c - creates an Event, or increases the count of an earlier identical one.
 *
 * Each slot remembers one Event by its hash. A repeat that arrives during its request, or too
 * soon after, is only counted. A single timer sends the counts later.
 */
#include "kube/event.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/json.h"
#include "base/time/clock.h"
#include "kube/transport.h"

#define UPDATE_INTERVAL_MS 5000
#define REMEMBERED         2048
#define IN_FLIGHT          64
/*
 * Bytes of the object's name to use in an Event's name. With "." and 16 digits, it must fit in
 * 253.
 */
#define NAME_PREFIX 200

struct event_slot {
    struct dc_kube_events *events;
    uint64_t hash; /* Hash of UID, type, reason and message; 0 for a free slot. */
    char *ns, *name, *message;
    struct dc_kube_call *call; /* The request in flight, or NULL. */
    bool created;              /* The Event has been created on the server. */
    uint32_t count, sent;      /* Occurrences recorded, and occurrences sent to the server. */
    int64_t last_ms;           /* Wall-clock time of the last occurrence. */
    uint64_t sent_ns;
};

struct dc_kube_events {
    struct dc_kube *kube;
    struct dc_loop *loop;
    struct dc_loop_timer timer; /* Sends the pending counts. */
    char *component, *instance;
    uint64_t update_interval_ns;
    void (*failed)(void *arg, const struct dc_err *err);
    void *arg;
    unsigned in_flight;
    uint64_t serial; /* Counter that makes Event names unique. */
    size_t n;
    struct event_slot slots[];
};

static void slot_clear(struct event_slot *s)
{
    free(s->ns);
    free(s->name);
    free(s->message);
    *s = (struct event_slot){.events = s->events};
}

void dc_kube_events_free(struct dc_kube_events *e)
{
    if (!e)
        return;
    dc_loop_timer_disarm(e->loop, &e->timer);
    for (size_t i = 0; i < e->n; i++) {
        dc_kube_cancel(e->slots[i].call);
        slot_clear(&e->slots[i]);
    }
    free(e->component);
    free(e->instance);
    free(e);
}

static void timer_fired(struct dc_loop_timer *t);

struct dc_kube_events *dc_kube_events_new(struct dc_kube *kube,
                                          const struct dc_kube_events_spec *spec)
{
    size_t n = spec->remembered ? spec->remembered : REMEMBERED;
    struct dc_kube_events *e = dc_xcalloc(1, sizeof *e + n * sizeof e->slots[0]);

    e->kube = kube;
    e->loop = dc_kube_transport_of(kube)->loop;
    e->timer.fire = timer_fired;
    e->update_interval_ns =
        (spec->update_interval_ms ? spec->update_interval_ms : UPDATE_INTERVAL_MS) *
        DC_NS_PER_MS;
    e->failed = spec->failed;
    e->arg = spec->arg;
    e->component = dc_xstrdup(spec->component);
    e->instance = dc_xstrdup(spec->instance);
    e->n = n;
    for (size_t i = 0; i < n; i++)
        e->slots[i].events = e;
    return e;
}

/* --- Sending --- */

/* Return a copy of the message, truncated at a UTF-8 character boundary. */
static char *truncate_message(const char *message)
{
    size_t len = strnlen(message, DC_KUBE_EVENT_MESSAGE + 1);

    if (len <= DC_KUBE_EVENT_MESSAGE)
        return dc_xstrdup(message);
    len = DC_KUBE_EVENT_MESSAGE - strlen("...");
    while (len > 0 && ((unsigned char)message[len] & 0xc0) == 0x80)
        len--;
    return dc_xasprintf("%.*s...", (int)len, message);
}

json_t *dc_kube_message_to_json(const char *message)
{
    json_t *j = json_string(message);
    dc_autofree char *ascii = j ? NULL : dc_xstrdup(message);

    for (char *p = ascii; p && *p; p++)
        *p = (unsigned char)*p >= 0x80 ? '?' : *p;
    return ascii ? json_string(ascii) : j;
}

static void on_event_sent(void *arg, const struct dc_kube_reply *reply)
{
    struct event_slot *s = arg;
    struct dc_kube_events *e = s->events;

    s->call = NULL;
    e->in_flight--;
    if (reply->answer == DC_KUBE_DONE) {
        s->created = true;
        if (s->sent < s->count && !e->timer.armed)
            dc_loop_timer_arm(e->loop, &e->timer, e->update_interval_ns / DC_NS_PER_MS);
        return;
    }
    /*
     * A 404 on an update means that the Event has expired (after an hour, by default). The next
     * occurrence creates a new one.
     */
    if (!(s->created && reply->answer == DC_KUBE_NOT_FOUND) && e->failed)
        e->failed(e->arg, &reply->err);
    slot_clear(s);
}

static int slot_send(struct event_slot *s, enum dc_kube_verb verb, const json_t *body,
                     struct dc_err *err)
{
    const struct dc_kube_request request = {
        .verb = verb,
        .ref = {.kind = DC_KUBE_EVENT,
                .ns = s->ns,
                .name = verb == DC_KUBE_CREATE ? NULL : s->name},
        .body = body,
    };

    if (dc_kube_start(s->events->kube, &request, on_event_sent, s, &s->call, err) != 0)
        return -1;
    s->events->in_flight++;
    s->sent = s->count;
    s->sent_ns = dc_clock_ns();
    return 0;
}

static int send_event_count(struct event_slot *s, struct dc_err *err)
{
    char last[DC_RFC3339_SIZE];

    dc_clock_rfc3339(s->last_ms, false, last);
    dc_autojson json_t *body =
        json_pack("{s:i, s:s, s:o}", "count", (int)s->count, "lastTimestamp", last, "message",
                  dc_kube_message_to_json(s->message));
    return slot_send(s, DC_KUBE_MERGE_PATCH, body, err);
}

/* Send the counts that are due, and re-arm the timer for the others. */
static void timer_fired(struct dc_loop_timer *t)
{
    struct dc_kube_events *e = dc_container_of(t, struct dc_kube_events, timer);
    uint64_t now = dc_clock_ns();
    bool more = false;

    for (size_t i = 0; i < e->n; i++) {
        struct event_slot *s = &e->slots[i];
        struct dc_err err = {0};

        if (!s->created || s->call || s->sent == s->count)
            continue;
        if (now - s->sent_ns < e->update_interval_ns || e->in_flight >= IN_FLIGHT) {
            more = true;
            continue;
        }
        if (send_event_count(s, &err) != 0 && e->failed)
            e->failed(e->arg, &err);
    }
    if (more)
        dc_loop_timer_arm(e->loop, t, DC_MAX(e->update_interval_ns / DC_NS_PER_MS / 4, 1));
}

/* --- Building an Event --- */

/*
 * Hash an Event for deduplication, ignoring digits in its message. A collision only merges two
 * Events.
 */
static uint64_t hash_event(const json_t *object, enum dc_kube_event_type type,
                           const char *reason, const char *message)
{
    uint64_t hash = dc_hash_text(dc_json_str(object, "metadata.uid"));

    hash = dc_hash_add_field(hash, reason);
    hash = dc_hash_add_field(hash, type == DC_KUBE_WARNING ? "W" : "N");
    for (; *message; message++)
        if (!isdigit((unsigned char)*message))
            hash = dc_hash_add_byte(hash, (unsigned char)*message);
    return hash | 1; /* Never 0, which marks a free slot. */
}

/* Return a unique name of the form NAME.HEX, which stays valid if NAME has to be truncated. */
static char *format_event_name(struct dc_kube_events *e, const char *name, int64_t wall_ms)
{
    size_t len = strnlen(name, NAME_PREFIX);

    while (len > 0 && (name[len - 1] == '.' || name[len - 1] == '-'))
        len--;
    return dc_xasprintf("%.*s.%" PRIx64, (int)len, name,
                        (uint64_t)wall_ms * 1000000 + e->serial++ % 1000000);
}

static json_t *build_object_reference(const json_t *object)
{
    return json_pack("{ss ss ss* ss ss ss*}", "apiVersion", dc_json_str(object, "apiVersion"),
                     "kind", dc_json_str(object, "kind"), "namespace",
                     dc_json_str(object, "metadata.namespace"), "name",
                     dc_json_str(object, "metadata.name"), "uid",
                     dc_json_str(object, "metadata.uid"), "resourceVersion",
                     dc_json_str(object, "metadata.resourceVersion"));
}

static json_t *build_event(const struct event_slot *s, const json_t *object,
                           enum dc_kube_event_type type, const char *reason)
{
    const struct dc_kube_events *e = s->events;
    char now[DC_RFC3339_SIZE];

    dc_clock_rfc3339(s->last_ms, false, now);
    json_t *metadata = json_pack("{ss ss}", "name", s->name, "namespace", s->ns);
    json_t *source = json_pack("{ss}", "component", e->component);

    return json_pack("{ss ss so so ss ss so so ss ss ss ss si}", "apiVersion", "v1", "kind",
                     "Event", "metadata", metadata, "involvedObject",
                     build_object_reference(object), "type",
                     type == DC_KUBE_WARNING ? "Warning" : "Normal", "reason", reason,
                     "message", dc_kube_message_to_json(s->message), "source", source,
                     "reportingComponent", e->component, "reportingInstance", e->instance,
                     "firstTimestamp", now, "lastTimestamp", now, "count", 1);
}

/* --- Recording an Event --- */

static int check_event(const json_t *object, const char *reason, struct dc_err *err)
{
    size_t len = strlen(reason);

    if (!dc_json_str(object, "apiVersion") || !dc_json_str(object, "kind") ||
        !dc_json_str(object, "metadata.name") || !dc_json_str(object, "metadata.uid"))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "Event %s: its object needs apiVersion, kind, name and uid", reason);
    if (len == 0 || len >= DC_KUBE_EVENT_REASON)
        return dc_fail(err, DC_BAD_INPUT, 0, "Event: the reason must be 1 to %d bytes long",
                       DC_KUBE_EVENT_REASON - 1);
    return 0;
}

/*
 * Return the slot with this hash, or else a free one, or else the least recently used idle one.
 */
static struct event_slot *find_slot(struct dc_kube_events *e, uint64_t hash)
{
    struct event_slot *best = NULL;

    for (size_t i = 0; i < e->n; i++) {
        struct event_slot *s = &e->slots[i];

        if (s->hash == hash)
            return s;
        if (s->call)
            continue;
        if (!best || (best->hash && (!s->hash || s->last_ms < best->last_ms)))
            best = s;
    }
    return best;
}

static int make_event(struct event_slot *s, uint64_t hash, const json_t *object,
                      enum dc_kube_event_type type, const char *reason, const char *message,
                      struct dc_err *err)
{
    const char *ns = dc_json_str(object, "metadata.namespace");

    slot_clear(s);
    s->count = 1;
    s->last_ms = dc_clock_wall_ms();
    /*
     * Events on cluster-scoped objects belong in "default" (Event validation, Kubernetes
     * v1.36).
     */
    s->ns = dc_xstrdup(ns ? ns : "default");
    s->message = truncate_message(message);
    s->name = format_event_name(s->events, dc_json_str(object, "metadata.name"), s->last_ms);
    dc_autojson json_t *body = build_event(s, object, type, reason);
    if (!body)
        (void)dc_fail(err, DC_BAD_INPUT, 0, "Event %s: a field is not valid UTF-8", reason);
    if (!body || slot_send(s, DC_KUBE_CREATE, body, err) != 0) {
        slot_clear(s);
        return -1;
    }
    s->hash = hash;
    return 0;
}

int dc_kube_record_event(struct dc_kube_events *e, const json_t *object,
                         enum dc_kube_event_type type, const char *reason, const char *message,
                         struct dc_err *err)
{
    if (check_event(object, reason, err) != 0)
        return -1;
    uint64_t hash = hash_event(object, type, reason, message);
    struct event_slot *s = find_slot(e, hash);
    if (s && s->hash == hash) {
        s->count++;
        s->last_ms = dc_clock_wall_ms();
        free(s->message);
        s->message = truncate_message(message);
        if (!s->call && !e->timer.armed) {
            uint64_t ago = dc_clock_ns() - s->sent_ns;
            dc_loop_timer_arm(e->loop, &e->timer,
                              ago >= e->update_interval_ns
                                  ? 0
                                  : (e->update_interval_ns - ago) / DC_NS_PER_MS + 1);
        }
        return 0;
    }
    if (!s || e->in_flight >= IN_FLIGHT)
        return dc_fail(err, DC_BUSY, 0, "Event %s: too many events are being sent", reason);
    return make_event(s, hash, object, type, reason, message, err);
}
