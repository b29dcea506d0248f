// SPDX-License-Identifier: Apache-2.0
/*
 * claims/status/population.c - writes the Population of a PVC. deploy/crds/populations.yaml
 * defines its fields.
 *
 * The Population is created shortly after the first report, and its status is then patched at a
 * limited rate. A PVC that finishes within that first delay costs two writes and one Event. A
 * Population that belongs to an earlier PVC of the same name is recreated.
 */
#include "claims/status/population.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "base/text/json.h"
#include "claims/status/failure_tracking.h"
#include "decant/log.h"
#include "observe/clone.h"
#include "runtime/condition.h"
#include "runtime/frame/health.h"
#include "runtime/stop_names.h"
#include "shared/agent_client/error_json.h"

#define FIRST_MS 1000u
/* A terminating PVC's status is written only if the deletion takes this long. */
#define TERMINATING_DELAY_MS  5000u
#define WRITE_EVERY_MS        1000u
#define RETRY_MS              5000u
#define CONCURRENT_WRITES_MAX 16u /* The limit on writes in flight. */
/* The minimum interval between progress updates, across all Populations. */
#define TURN_MS 100u

enum population_step { STEP_NONE, STEP_CREATE, STEP_PATCH, STEP_DELETE };

/* The reporting state of one PVC. Its strings are owned, and may be NULL. */
struct dc_population {
    char *ns, *name;
    char fill_id[DC_UID_SIZE];
    /*
     * The desired status as JSON text, which takes a fifth of the memory of a tree. For a
     * waiting PVC, it is freed once written.
     */
    char *wanted;
    uint64_t wanted_hash;
    bool unsent;         /* The desired status has not been sent yet. */
    bool writes;         /* A request is in flight. */
    bool created;        /* The Population exists. */
    bool ending;         /* Drop this entry after the last write. */
    bool gone;           /* Drop this entry without writing. */
    bool is_terminating; /* The PVC is terminating. */
    bool is_prepared;    /* The copy waits only for its source. */
    bool routine;        /* The result of dc_backlog_is_routine(). */
    bool has_turn;       /* The rate limit allows the next write. See apply_rate_limit(). */
    /* The entry is queued until fewer than CONCURRENT_WRITES_MAX writes are in flight. */
    bool waits;
    TAILQ_ENTRY(dc_population) link;
    /* The time of the first report, and the earliest time for the next write. */
    uint64_t begun_ms, due_ms;
    enum dc_phase phase;
    struct dc_failing failing;
    char *last_error;
    char since[DC_RFC3339_SIZE];
    /*
     * The last Event. A progress Event is delayed, and is dropped if the PVC moves on before it
     * is sent.
     */
    struct {
        uint64_t hash;          /* A hash of the reason and the message. */
        char *reason, *message; /* Set only while the Event is delayed. */
        bool any_sent;
    } event;
};

/* --- The status --- */

static bool has_fill_ended(const struct dc_status_fields *f)
{
    return f->report->phase == DC_PHASE_Succeeded || f->report->phase == DC_PHASE_Rebinding;
}

/*
 * Sets a status field, or removes it if `value` is NULL. After the fill, unknown fields are
 * left alone, because a restarted controller does not know their values.
 */
static void put_field(json_t *status, const struct dc_status_fields *f, const char *key,
                      json_t *value)
{
    if (!value && has_fill_ended(f))
        return;
    (void)json_object_set_new(status, key, value ? value : json_null());
}

static json_t *text_or_null(const char *s)
{
    return s[0] ? json_string(s) : NULL;
}

static json_t *format_progress(const struct dc_status_fields *f)
{
    uint64_t total = f->fill->total_bytes, done = f->fill->durable_bytes;

    if (total == 0) { /* For a compressed image, only the download size is known. */
        total = f->fill->served_bytes;
        done = f->fill->pulled_bytes;
    }
    if (has_fill_ended(f))
        return json_string("100.00%");
    if (f->report->phase != DC_PHASE_Filling || total == 0)
        return NULL;
    /* Show 100 % only after the data has been verified. */
    double percent = 100.0 * (double)DC_MIN(done, total) / (double)total;
    return json_sprintf("%.2f%%", DC_MIN(percent, 99.99));
}

static json_t *format_rate(const struct dc_status_fields *f)
{
    char size[DC_SIZE_TEXT];

    if (f->report->phase != DC_PHASE_Filling || f->fill->rate == 0)
        return NULL;
    return json_sprintf("%s/s", dc_size_text(f->fill->rate, size));
}

static json_t *number_or_null(uint64_t n)
{
    return n > 0 && n <= INT64_MAX ? json_integer((json_int_t)n) : NULL;
}

/*
 * Returns the CSI driver that rejected the agent, if that is the reported error, or else NULL.
 */
static const char *find_refusing_driver(const struct dc_status_fields *f)
{
    const char *driver = dc_text(f->fill->refused_by), *error = f->report->error;

    return driver[0] && error && strcmp(error, dc_text(f->fill->message)) == 0 ? driver : NULL;
}

/*
 * Builds status.error. Absent fields are set to null, or the merge patch would keep their old
 * values.
 */
static json_t *make_error(const struct dc_status_fields *f)
{
    dc_autojson json_t *more =
        json_pack("{sn sn sn ss?}", "problem", "httpStatus", "checksumDiffers", "refusedBy",
                  find_refusing_driver(f));
    json_t *error = dc_error_of_report(f->report);

    (void)json_object_update_missing(error, more);
    return error ? error : json_null();
}

static json_t *make_failed_with(const struct dc_status_fields *f)
{
    if (f->report->phase != DC_PHASE_Failed)
        return json_null();
    return json_pack("{ss? sI ss?}", "retry", f->facts.retry, "sourceGeneration",
                     (json_int_t)f->facts.source_generation, "secretVersions",
                     f->facts.secret_versions);
}

static void add_prepared_condition(json_t *status, const struct dc_status_fields *f)
{
    static const char *const reasons[] = {[DC_AWAITS_DRIVER] = DC_PREPARED_AWAITS_DRIVER,
                                          [DC_DRY_RUN_REJECTED] = DC_PREPARED_REJECTED,
                                          [DC_AWAITS_SOURCE] = DC_PREPARED_AWAITS_SOURCE};
    const enum dc_preparation state = f->report->preparation;

    if (state != DC_PREPARATION_NONE)
        dc_condition_put(status, DC_PREPARED, state == DC_AWAITS_SOURCE ? "True" : "False",
                         reasons[state], "", f->since);
}

static void add_progress_time(json_t *status, int64_t wall_ms)
{
    char time[DC_RFC3339_SIZE];

    if (wall_ms == 0)
        return;
    dc_clock_rfc3339(wall_ms, false, time);
    (void)json_object_set_new(status, "lastProgressTime", json_string(time));
}

json_t *dc_status_make(const struct dc_status_fields *f)
{
    const char *done = f->report->phase == DC_PHASE_Succeeded ? "True" : "False";
    bool clones = f->facts.strategy != DC_STRATEGY_NONE;
    json_t *populated = json_pack("{ss ss ss ss ss}", "type", "Populated", "status", done,
                                  "reason", f->report->reason, "message", f->report->message,
                                  "lastTransitionTime", f->since);
    dc_autojson json_t *status = json_pack(
        "{ss s[o]}", "phase", dc_phase_name(f->report->phase), "conditions", populated);

    if (!status)
        return NULL;
    add_prepared_condition(status, f);
    put_field(status, f, "progress", format_progress(f));
    /* The zeros that are written after the image do not count towards the total. */
    const uint64_t most = f->fill->total_bytes > 0 ? f->fill->total_bytes : UINT64_MAX;
    put_field(status, f, "bytesDone", number_or_null(DC_MIN(f->fill->durable_bytes, most)));
    put_field(status, f, "bytesTotal", number_or_null(f->fill->total_bytes));
    if (f->fill->total_files > 0 || f->fill->written_files > 0) {
        put_field(status, f, "filesDone", number_or_null(f->fill->written_files));
        put_field(status, f, "filesTotal", number_or_null(f->fill->total_files));
        put_field(status, f, "filesNotVerified", number_or_null(f->fill->unverified_files));
    }
    put_field(status, f, "node", text_or_null(f->facts.node));
    put_field(status, f, "attempt", number_or_null((uint64_t)f->facts.attempt));
    put_field(status, f, "digest", text_or_null(f->facts.digest));
    put_field(status, f, "digestInherited", f->facts.is_digest_inherited ? json_true() : NULL);
    put_field(status, f, "leftOut", text_or_null(dc_text(f->facts.left_out)));
    put_field(status, f, "strategy",
              clones ? json_string(dc_strategy_name(f->facts.strategy)) : NULL);
    put_field(status, f, "strategyReason", clones ? text_or_null(f->facts.why) : NULL);
    add_progress_time(status, f->progress_ms);
    /* These fields are always removed when they have no value. */
    json_t *gone = format_rate(f);
    (void)json_object_set_new(status, "rate", gone ? gone : json_null());
    gone = text_or_null(f->last_error);
    (void)json_object_set_new(status, "lastError", gone ? gone : json_null());
    (void)json_object_set_new(status, "failingSince", json_pack("s?", f->failing_since));
    (void)json_object_set_new(status, "error", make_error(f));
    (void)json_object_set_new(status, "failedWith", make_failed_with(f));
    return dc_health_add(DC_KUBE_POPULATION, NULL, status, false, f->since);
}

json_t *dc_population_make(const char *ns, const char *name, const char *uid)
{
    json_t *owner = json_pack("{ss ss ss ss}", "apiVersion", "v1", "kind",
                              "PersistentVolumeClaim", "name", name, "uid", uid);
    json_t *metadata = json_pack("{ss ss s{ss} s[o]}", "name", name, "namespace", ns, "labels",
                                 DC_LABEL_NO_BACKUP, "true", "ownerReferences", owner);

    return json_pack("{ss ss so}", "apiVersion", DC_KUBE_GROUP "/v1alpha1", "kind",
                     "Population", "metadata", metadata);
}

/* --- Events --- */

static void log_failure(const struct dc_population *p, const char *what,
                        const struct dc_err *err)
{
    const struct dc_field fields[] = {{"claim", p->name},
                                      {"ns", p->ns},
                                      {"uid", dc_work_key(p)},
                                      {"fill", p->fill_id[0] ? p->fill_id : NULL},
                                      {NULL, NULL}};

    dc_log_err(DC_LOG_WARN, "control", what, err, fields);
}

static void drop_waiting_event(struct dc_population *p)
{
    free(dc_steal(p->event.reason));
    free(dc_steal(p->event.message));
}

static void report_event(struct dc_population *p, const struct dc_report *report,
                         struct dc_outcome *out)
{
    uint64_t hash = dc_hash_add_field(dc_hash_text(report->reason), report->message);

    /* The delayed Event is out of date. */
    if (p->event.reason && strcmp(p->event.reason, report->reason) != 0) {
        drop_waiting_event(p);
        p->event.hash = 0;
    }
    if (report->event == DC_EVENT_NONE || hash == p->event.hash)
        return;
    p->event.hash = hash;
    if (report->event == DC_EVENT_TRANSIENT) {
        dc_text_set(&p->event.reason, report->reason);
        dc_text_set(&p->event.message, report->message);
        return;
    }
    drop_waiting_event(p);
    p->event.any_sent = true;
    dc_add_event(out, report->event == DC_EVENT_WARNING ? DC_KUBE_WARNING : DC_KUBE_NORMAL,
                 report->reason, "%s", report->message);
}

static void send_waiting_event(struct dc_population *p, struct dc_outcome *out)
{
    if (!p->event.reason)
        return;
    dc_add_event(out, DC_KUBE_NORMAL, p->event.reason, "%s", dc_text(p->event.message));
    drop_waiting_event(p);
    p->event.any_sent = true;
}

/* --- Writing --- */

/* Whether the status is final, and so is written without delay. */
static bool is_final_status(const struct dc_population *p)
{
    return !p->is_terminating &&
           (p->phase == DC_PHASE_Succeeded || p->phase == DC_PHASE_Failed);
}

static void leave_write_queue(struct dc_claims *c, struct dc_population *p)
{
    if (p->waits)
        TAILQ_REMOVE(&c->populations.waiting, p, link);
    c->populations.writes -= p->writes;
    p->waits = p->writes = false;
}

/*
 * Processes the response to a write. Returns the Population's UID if it belongs to an earlier
 * PVC, or else NULL.
 */
static const char *handle_write_response(const struct dc_view *view, struct dc_population *p)
{
    const struct dc_answer *a = &view->answers[0];
    const json_t *owner = json_array_get(dc_json_at(a->body, "metadata.ownerReferences"), 0);
    bool done = a->answer == DC_KUBE_DONE;

    if (view->step == STEP_CREATE && (done || a->answer == DC_KUBE_EXISTS)) {
        p->created = p->has_turn = true;
        return NULL;
    }
    if (view->step == STEP_PATCH && done && !dc_json_text_is(owner, "uid", view->key)) {
        p->created = false;
        p->unsent = true;
        return dc_uid(a->body);
    }
    p->unsent = p->unsent || !done;
    if (view->step == STEP_PATCH && !p->unsent && p->phase < DC_PHASE_Filling)
        free(dc_steal(p->wanted));
    if (done || (view->step != STEP_CREATE &&
                 (a->answer == DC_KUBE_NOT_FOUND || a->answer == DC_KUBE_CONFLICT))) {
        p->created = p->created && done;
        p->due_ms = view->now_ms + (is_final_status(p) ? 0 : WRITE_EVERY_MS);
        return NULL;
    }
    log_failure(p, "cannot write the status of a Population", &a->err);
    p->due_ms = view->now_ms + RETRY_MS;
    /* Do not retry for a finished PVC, since the status is only informational. */
    p->gone = p->gone || p->ending;
    return NULL;
}

/*
 * Applies the global rate limit, so that thousands of PVCs do not overload the API server.
 * Returns true if the write may proceed, and otherwise reserves a later time.
 */
static bool apply_rate_limit(struct dc_claims *c, struct dc_population *p, uint64_t now_ms)
{
    bool may = !p->created || is_final_status(p) || p->has_turn;

    p->has_turn = !may;
    if (may)
        return true;
    p->due_ms = DC_MAX(now_ms + 1, c->populations.turn_ms);
    c->populations.turn_ms = p->due_ms + TURN_MS;
    return false;
}

static bool may_write(struct dc_claims *c, struct dc_population *p, uint64_t now_ms,
                      struct dc_outcome *out)
{
    if (now_ms < p->due_ms)
        return false;
    if (p->routine && !p->created && now_ms - p->begun_ms < DC_BACKLOG_MAX_DELAY_MS &&
        dc_backlog_is_active(&c->backlog, now_ms)) {
        if (!p->event.any_sent)
            send_waiting_event(p, out);
        p->due_ms = now_ms + WRITE_EVERY_MS;
        return false;
    }
    if (c->populations.writes < CONCURRENT_WRITES_MAX || is_final_status(p))
        return apply_rate_limit(c, p, now_ms);
    TAILQ_INSERT_TAIL(&c->populations.waiting, p, link);
    p->waits = true;
    return false;
}

static void write_population(struct dc_population *p, const char *older, struct dc_outcome *out)
{
    struct dc_kube_request request = {.ref = {DC_KUBE_POPULATION, p->ns, p->name, NULL},
                                      .uid = older};

    if (older) {
        out->step = STEP_DELETE;
        request.verb = DC_KUBE_DELETE; /* Holds no data: the Population of an earlier PVC. */
        dc_add_request(out, &request, NULL);
    } else if (!p->created) {
        out->step = STEP_CREATE;
        dc_create(out, DC_KUBE_POPULATION, dc_population_make(p->ns, p->name, dc_work_key(p)));
    } else {
        out->step = STEP_PATCH;
        request.verb = DC_KUBE_MERGE_PATCH;
        request.ref.subresource = "status";
        dc_add_request(out, &request,
                       json_pack("{so}", "status", json_loads(p->wanted, 0, NULL)));
        p->unsent = false;
    }
    out->tolerates_4xx = true;
    send_waiting_event(p, out);
}

static void reconcile_population(struct dc_view *view, const json_t *claim, void *state,
                                 struct dc_outcome *out)
{
    struct dc_claims *c = view->context;
    struct dc_population *p = state;
    const struct dc_entry *e = dc_find_claim(c, view->key);

    (void)claim;
    p->unsent = p->unsent || (p->writes && !view->step); /* The last request was never sent. */
    leave_write_queue(c, p);
    const char *older = view->step ? handle_write_response(view, p) : NULL;
    out->finished = true;
    /*
     * Check that a finished PVC still exists, or a late write could reach a new PVC with the
     * same name.
     */
    if (p->ending && p->unsent &&
        strcmp(dc_uid(dc_view_get(view, DC_KUBE_PVC, p->ns, p->name)), view->key) != 0)
        p->gone = true;
    if (p->gone || !p->unsent) {
        out->forget = p->gone || p->ending;
        if (view->step && e && e->settle_ms)
            dc_wake_claim(c, view->key);
    } else if (older || may_write(c, p, view->now_ms, out)) {
        write_population(p, older, out);
        p->writes = true;
        c->populations.writes++;
    } else if (!p->waits) {
        dc_wake_in(out, p->due_ms - view->now_ms);
    }
    /* Wake the next queued Population if another write may start. */
    const struct dc_population *next = TAILQ_FIRST(&c->populations.waiting);
    if (next && c->populations.writes < CONCURRENT_WRITES_MAX)
        dc_wake(c->work, &dc_population_reconciler, dc_work_key(next));
}

static void clear_population(void *context, void *state)
{
    struct dc_population *p = state;

    leave_write_queue(context, p);
    drop_waiting_event(p);
    free(p->ns);
    free(p->name);
    free(p->wanted);
    free(p->last_error);
}

/* Only dc_population_report() creates entries. */
static bool select_none(const struct dc_runtime_config *config, const json_t *claim)
{
    (void)config, (void)claim;
    return false;
}

const struct dc_reconciler dc_population_reconciler = {
    .kind = DC_KUBE_PVC,
    .selects = select_none,
    .outlives = true,
    .state_size = sizeof(struct dc_population),
    .clear = clear_population,
    .reconcile = reconcile_population,
};

/* --- Called by the PVC reconciler --- */

static struct dc_population *find_population(const struct dc_claims *c, const char *uid)
{
    return dc_work_state(c->work, &dc_population_reconciler, uid);
}

/*
 * Sets the desired status, taking ownership of `status`. After the fill, missing fields keep
 * their earlier values.
 */
static void set_desired_status(struct dc_population *p, json_t *status)
{
    dc_autojson json_t *wanted = status;
    dc_autojson json_t *before =
        p->wanted && p->phase >= DC_PHASE_Rebinding ? json_loads(p->wanted, 0, NULL) : NULL;

    (void)json_object_update_missing(wanted, before);
    dc_autofree char *text = wanted ? json_dumps(wanted, JSON_COMPACT | JSON_SORT_KEYS) : NULL;
    if (!text || dc_hash_text(text) == p->wanted_hash)
        return;
    free(p->wanted);
    p->wanted_hash = dc_hash_text(text);
    p->wanted = dc_steal(text);
    p->unsent = true;
}

void dc_population_report(struct dc_claims *c, const struct dc_view *view,
                          const struct dc_entry *e, const json_t *claim,
                          const struct dc_report *report, const struct dc_status_facts *facts,
                          struct dc_outcome *out)
{
    if (report->phase == DC_PHASE_NONE)
        return;
    struct dc_population *p = dc_wake_or_add(c->work, &dc_population_reconciler, e->uid);
    dc_text_set(&p->ns, e->ns);
    dc_text_set(&p->name, e->name);
    bool goes = !p->is_terminating && dc_json_is_deleting(claim), was_last = is_final_status(p);

    p->begun_ms = p->begun_ms ? p->begun_ms : view->now_ms;
    p->ending = p->gone = false;
    p->is_terminating = p->is_terminating || goes;
    /* Delay the write, in case the new phase is short. */
    if (report->phase != p->phase || goes)
        p->due_ms = DC_MAX(
            p->due_ms, view->now_ms + (p->is_terminating ? TERMINATING_DELAY_MS : FIRST_MS));
    if ((p->phase == DC_PHASE_Succeeded) != (report->phase == DC_PHASE_Succeeded) ||
        !p->since[0])
        memcpy(p->since, view->now, sizeof p->since);
    bool ends = !was_last || report->phase != p->phase;
    p->phase = report->phase;
    /* A move or a snapshot with a stop goes on only once its copy is reported as prepared. */
    const bool was_prepared = p->is_prepared;
    p->is_prepared = report->preparation == DC_AWAITS_SOURCE && !p->is_terminating;
    if ((ends && is_final_status(p)) || (p->is_prepared && !was_prepared))
        p->due_ms = 0;

    memcpy(p->fill_id, e->fill_id, sizeof p->fill_id);
    if (report->event == DC_EVENT_WARNING || report->phase == DC_PHASE_Succeeded)
        dc_text_set(&p->last_error, report->phase == DC_PHASE_Succeeded ? "" : report->message);
    p->routine = dc_backlog_is_routine(report) && !p->last_error;
    report_event(p, report, out);

    char failing_since[DC_RFC3339_SIZE];
    dc_failing_update(&p->failing, report, &e->fill, view->wall_ms);
    dc_clock_rfc3339(p->failing.since_ms, false, failing_since);
    set_desired_status(p, dc_status_make(&(struct dc_status_fields){
                              .report = report,
                              .fill = &e->fill,
                              .facts = *facts,
                              .last_error = dc_text(p->last_error),
                              .failing_since = p->failing.is_current ? failing_since : NULL,
                              .progress_ms = p->failing.progress_ms,
                              .since = p->since}));
}

void dc_population_end(struct dc_claims *c, const char *uid, bool claim_gone)
{
    struct dc_population *p = find_population(c, uid);

    if (!p)
        return;
    p->ending = true;
    p->gone = claim_gone;
    dc_wake(c->work, &dc_population_reconciler, uid);
}

enum dc_phase dc_population_phase(const struct dc_claims *c, const char *uid)
{
    const struct dc_population *p = find_population(c, uid);

    return p && !p->ending ? p->phase : DC_PHASE_NONE;
}

enum dc_state dc_population_state(const struct dc_claims *c, const char *uid, int64_t wall_ms)
{
    const struct dc_population *p = find_population(c, uid);

    if (!p || p->ending || p->phase == DC_PHASE_Succeeded)
        return DC_STATE_DONE;
    const struct dc_activity a = {
        .state = p->failing.waits_for_user ? DC_STATE_WAITING : DC_STATE_PROGRESSING,
        .failing_ms = p->failing.is_current ? p->failing.since_ms : 0};

    return dc_state_at(&a, wall_ms, DC_STUCK_MS);
}

bool dc_population_is_written(const struct dc_claims *c, const char *uid)
{
    const struct dc_population *p = find_population(c, uid);

    return !p || (!p->unsent && !p->writes);
}
