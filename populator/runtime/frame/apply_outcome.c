// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/apply_outcome.c - applies the outcome of one reconcile (a "turn") step by step,
 * classifies the responses, and requeues the object.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/time/backoff.h"
#include "decant/log.h"
#include "runtime/certs/cert_secrets.h"
#include "runtime/frame/health.h"
#include "runtime/frame/shared_list.h"
#include "runtime/frame/work_queue.h"
#include "runtime/process/runtime.h"

#define RESYNC_MS 600000
#define JOB_MS    600000

/*
 * Minimum interval between one object's writes after an initial burst, in case something else
 * reverts each of them.
 */
#define PACE_MS  250
#define BURST_MS (40 * (uint64_t)PACE_MS)

static const struct dc_backoff after_failure = {.base_ms = 50, .cap_ms = 30000};
/* Backoff after a conflict. The first delay exceeds the lag of any healthy watch. */
static const struct dc_backoff after_conflict = {.base_ms = 1000, .cap_ms = 30000};

enum apply_stage { ADD_FINALIZER, WRITE_STATUS, SEND_REQUESTS, REMOVE_FINALIZER, ENDED };

struct call {
    struct dc_turn *turn;
    struct dc_kube_call *call;        /* NULL unless the request is in flight. */
    struct dc_list_receiver receiver; /* Used instead of `call` for a large list. */
    char version[24]; /* The object's cached resourceVersion when the request was sent. */
};

struct dc_turn {
    struct dc_entry_head *entry;
    struct dc_outcome out;
    json_t *object; /* The reconciled object, as returned by the last write. */
    enum apply_stage stage;
    struct dc_kube_request own; /* The runtime's own request for the finalizer or the status. */
    struct call own_call, *calls;
    struct dc_answer *answers; /* NULL if the requests were not sent. */
    size_t waiting;            /* Number of unfinished requests and jobs. */
    bool job_runs;
    bool progressed; /* A request or job completed, so reconcile again immediately. */
    bool changed;    /* A write has changed an object. */
    bool conflicted; /* Another writer came first, or a write changed nothing. */
    bool stopped;    /* Skip the remaining stages. */
    struct dc_err failure;
};

static struct dc_work *get_work(const struct dc_turn *t)
{
    return t->entry->entries->work;
}

static const struct dc_reconciler *get_reconciler(const struct dc_turn *t)
{
    return t->entry->entries->reconciler;
}

/* --- Requeueing --- */

const char *dc_entry_key(const struct dc_entry_head *e)
{
    return (const char *)e->state + e->entries->reconciler->state_size;
}

/*
 * Schedule a reconcile, and arm the timer. Another controller may call this after our
 * before_sleep() hook has run, and the loop must then not sleep through it.
 */
static void queue_entry(struct dc_entry_head *e, uint64_t wait_ms)
{
    struct dc_work *w = e->entries->work;
    const uint64_t now_ms = dc_clock_ms();
    const uint64_t due_ms =
        DC_MAX(now_ms + wait_ms, e->paced_ms - DC_MIN(e->paced_ms, BURST_MS));

    dc_due_set(&e->entries->queue, &e->due, due_ms);
    if (w->timer.armed && w->timer_ms <= due_ms)
        return;
    w->timer_ms = due_ms;
    dc_loop_timer_arm(w->runtime->loop, &w->timer, due_ms - now_ms);
}

void dc_entry_wake(struct dc_entry_head *e)
{
    e->forgotten = false;
    if (e->busy)
        e->again = true;
    else if (!e->due.place || e->due.ms > dc_clock_ms())
        queue_entry(e, 0);
}

static void send_event(const struct dc_turn *t, const json_t *object, bool warns,
                       const char *reason, const char *message)
{
    struct dc_err ignored = {0};

    if (object)
        (void)dc_kube_record_event(get_work(t)->runtime->events, object,
                                   warns ? DC_KUBE_WARNING : DC_KUBE_NORMAL, reason, message,
                                   &ignored);
}

static void report_failure(const struct dc_turn *t)
{
    const struct dc_reconciler *r = get_reconciler(t);
    struct dc_entry_head *e = t->entry;
    const struct dc_field fields[] = {
        {r->log_key ? r->log_key : "uid", dc_entry_key(e)},
        {"ns", dc_json_str(t->object, "metadata.namespace")},
        {"name", dc_json_str(t->object, "metadata.name")},
        {NULL, NULL},
    };

    dc_log_err(DC_LOG_WARN, get_work(t)->controller->name,
               "a reconcile step failed; retrying later", &t->failure, fields);
    if (r->failure_event)
        send_event(t, t->object, true, r->failure_event, t->failure.msg);
    if (!e->last_error)
        e->last_error = dc_xmalloc(sizeof *e->last_error);
    *e->last_error = t->failure;
    e->entries->retries++;
}

/* Return the next backoff delay, and increment the count of consecutive attempts. */
static uint64_t back_off(const struct dc_backoff *backoff, uint16_t *in_a_row)
{
    const uint64_t wait_ms = dc_backoff_around_ms(backoff, *in_a_row, (uint8_t)arc4random());

    *in_a_row = (uint16_t)DC_MIN(*in_a_row + 1, UINT16_MAX);
    return wait_ms;
}

/* Return the delay until the next reconcile, or UINT64_MAX to wait for a change. */
static uint64_t choose_requeue_delay(const struct dc_turn *t)
{
    struct dc_entry_head *e = t->entry;
    uint64_t wait_ms = t->out.finished ? UINT64_MAX : RESYNC_MS;

    /* Back off after a failure even if a change arrived in the meantime. */
    if (t->failure.kind != DC_OK)
        wait_ms = back_off(&after_failure, &e->failures);
    else if (e->again || (t->progressed && !t->conflicted) || e->forgotten)
        return 0;
    else if (t->conflicted)
        wait_ms = back_off(&after_conflict, &e->conflicts);
    return t->out.wake_ms ? DC_MIN(wait_ms, t->out.wake_ms) : wait_ms;
}

static void end_turn(struct dc_turn *t)
{
    struct dc_entry_head *e = t->entry;
    const bool rests = !t->answers && !t->stopped;

    t->stage = ENDED;
    if (t->failure.kind != DC_OK || !t->answers)
        dc_list_slot_release(e);
    if (t->changed)
        e->paced_ms = DC_MAX(e->paced_ms, dc_clock_ms()) + PACE_MS;
    if (t->failure.kind != DC_OK) {
        report_failure(t);
    } else if ((t->changed && !t->conflicted) || rests) {
        e->failures = e->conflicts = 0;
        free(dc_steal(e->last_error));
    }
    e->forgotten = t->out.forget && !t->stopped && !e->again;

    const uint64_t wait_ms = choose_requeue_delay(t);
    e->busy = e->again = false;
    if (wait_ms == UINT64_MAX)
        dc_due_remove(&e->entries->queue, &e->due);
    else
        queue_entry(e, wait_ms);
    if (!t->answers)
        dc_turn_free(dc_steal(e->turn));
}

/* --- Handling responses --- */

static void fail_turn(struct dc_turn *t, const struct dc_err *err)
{
    if (t->failure.kind == DC_OK)
        t->failure = *err;
    t->stopped = true;
}

/*
 * Whether the error means that another writer came first. A 404 without a name on a create
 * means instead that the kind is not served.
 */
static bool is_write_conflict(const struct dc_kube_request *request,
                              const struct dc_kube_reply *reply)
{
    return reply->answer == DC_KUBE_EXISTS || reply->answer == DC_KUBE_CONFLICT ||
           (reply->answer == DC_KUBE_NOT_FOUND &&
            (request->verb != DC_KUBE_CREATE || dc_json_str(reply->body, "details.name")));
}

/*
 * Record a response in the cache and in the turn's flags. Returns whether the request changed
 * an object.
 */
static bool record_response(const struct call *call, const struct dc_kube_request *request,
                            const struct dc_kube_reply *reply)
{
    struct dc_turn *t = call->turn;
    const bool reads = request->verb == DC_KUBE_GET || request->verb == DC_KUBE_LIST;
    const bool changed =
        dc_caches_apply_response(get_work(t)->runtime->caches, request, call->version, reply) &&
        !reads && !request->dry_run &&
        !(call->version[0] &&
          dc_json_text_is(reply->body, "metadata.resourceVersion", call->version));

    if (t->stage != SEND_REQUESTS && reply->answer == DC_KUBE_DONE)
        return changed;
    if (changed || (reply->answer == DC_KUBE_DONE && (reads || request->dry_run)) ||
        (reply->answer == DC_KUBE_NOT_FOUND && reads)) {
        t->progressed = true;
    } else if (reply->answer == DC_KUBE_DONE) {
        t->conflicted = true;
    } else if (t->stage == SEND_REQUESTS && t->out.tolerates_4xx &&
               reply->answer != DC_KUBE_UNKNOWN) {
        t->progressed = t->stopped = true;
    } else if (is_write_conflict(request, reply)) {
        t->conflicted = t->stopped = true;
    } else {
        fail_turn(t, &reply->err);
    }
    t->changed |= changed;
    return changed;
}

static void run_stages(struct dc_turn *t);

static void on_own_write(void *arg, const struct dc_kube_reply *reply)
{
    struct call *call = arg;
    struct dc_turn *t = call->turn;

    call->call = NULL;
    get_work(t)->calls--;
    if (record_response(call, &t->own, reply) && t->stage == WRITE_STATUS &&
        t->out.status_counter)
        dc_series_add(t->out.status_counter, 1);
    if (reply->answer == DC_KUBE_DONE && reply->body) {
        json_decref(t->object);
        t->object = json_incref(reply->body);
    }
    t->stage++;
    run_stages(t);
}

static void finish_operation(struct dc_turn *t)
{
    if (--t->waiting > 0)
        return;
    t->stage++;
    run_stages(t);
}

static void on_response(void *arg, const struct dc_kube_reply *reply)
{
    struct call *call = arg;
    struct dc_turn *t = call->turn;
    const size_t i = (size_t)(call - t->calls);

    get_work(t)->calls -= call->call != NULL;
    call->call = NULL;
    t->answers[i] = (struct dc_answer){reply->answer, json_incref(reply->body), reply->err};
    (void)record_response(call, &t->out.requests[i], reply);
    finish_operation(t);
}

/* --- Jobs --- */

void dc_job_done(struct dc_side_job *job, const struct dc_err *failure)
{
    struct dc_turn *t = job->entry;

    t->job_runs = false;
    dc_due_remove(&t->entry->entries->queue, &t->entry->due);
    if (failure)
        fail_turn(t, failure);
    else
        t->progressed = true;
    finish_operation(t);
}

static void drop_job(struct dc_turn *t)
{
    t->job_runs = false;
    t->stopped = true;
    dc_due_remove(&t->entry->entries->queue, &t->entry->due);
    t->out.job->clear(t->out.job);
    free(dc_steal(t->out.job));
}

static uint64_t job_timeout_ms(const struct dc_side_job *job)
{
    return job->timeout_ms ? job->timeout_ms : JOB_MS;
}

void dc_turn_expire(struct dc_turn *t)
{
    struct dc_err err = {0};

    (void)dc_fail(&err, DC_TIMEOUT, 0, "no response within %" PRIu64 " s",
                  job_timeout_ms(t->out.job) / 1000);
    fail_turn(t, &err);
    drop_job(t);
    finish_operation(t);
}

void dc_turn_interrupt(struct dc_turn *t, bool always)
{
    if (!t || !t->job_runs || !(always || t->out.job->interruptible))
        return;
    t->progressed = true;
    drop_job(t);
    finish_operation(t);
}

static void start_job(struct dc_turn *t)
{
    struct dc_side_job *job = t->out.job;
    struct dc_err err = {0};

    job->entry = t;
    if (job->start(job, get_work(t)->context, &err) != 0) {
        fail_turn(t, &err);
        drop_job(t);
        return;
    }
    t->job_runs = true;
    t->waiting++;
    queue_entry(t->entry, job_timeout_ms(job));
}

/* --- The stages. Each returns whether it has started asynchronous work --- */

static int start_call(struct dc_turn *t, struct call *call,
                      const struct dc_kube_request *request, dc_kube_done_fn *done,
                      struct dc_err *err)
{
    struct dc_work *w = get_work(t);

    call->turn = t;
    (void)snprintf(call->version, sizeof call->version, "%s",
                   dc_caches_version(w->runtime->caches, &request->ref));
    if (dc_kube_start(w->runtime->kube, request, done, call, &call->call, err) != 0) {
        fail_turn(t, err);
        return -1;
    }
    w->calls++;
    return 0;
}

static bool patch_object(struct dc_turn *t, const char *subresource,
                         struct dc_kube_patch *patch)
{
    dc_autojson json_t *body = NULL;
    struct dc_err err = {0};

    if (dc_kube_patch_take(patch, &body, &err) != 0) {
        fail_turn(t, &err);
        return false;
    }
    t->own = (struct dc_kube_request){.verb = DC_KUBE_JSON_PATCH,
                                      .ref = dc_ref_of(get_reconciler(t)->kind, t->object)};
    t->own.ref.subresource = subresource;

    struct dc_kube_request request = t->own;
    request.body = body;
    return start_call(t, &t->own_call, &request, on_own_write, &err) == 0;
}

static bool change_finalizer(struct dc_turn *t, bool add)
{
    if (!t->object || t->out.finalizer != (add ? DC_FINALIZER_ADD : DC_FINALIZER_REMOVE))
        return false;

    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
    const char *finalizer = get_reconciler(t)->finalizer;
    return (add ? dc_kube_patch_finalizer_add(&p, t->object, finalizer)
                : dc_kube_patch_finalizer_remove(&p, t->object, finalizer)) &&
           patch_object(t, NULL, &p);
}

/*
 * Write the status with a resourceVersion precondition, so that one computed from a stale cache
 * cannot overwrite a newer one.
 */
static bool write_status(struct dc_turn *t)
{
    if (!t->object || !t->out.status || !dc_status_needs_write(t->object, t->out.status))
        return false;

    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
    dc_kube_patch_test_identity(&p, t->object, true);
    dc_kube_patch_add(&p, json_incref(t->out.status), "status");
    return patch_object(t, "status", &p);
}

static void send_events(const struct dc_turn *t)
{
    const json_t *event;
    uint64_t hash = 0;
    size_t i;

    json_array_foreach (t->out.events, i, event)
        hash =
            dc_hash_add_field(dc_hash_add_field(hash, dc_json_text_or_empty(event, "reason")),
                              dc_json_text_or_empty(event, "message"));
    if (hash == t->entry->events_hash || (!hash && (t->out.n_requests > 0 || t->out.job)))
        return;
    t->entry->events_hash = hash;
    json_array_foreach (t->out.events, i, event) {
        const json_t *other = json_object_get(event, "object");

        send_event(t, other ? other : t->object, dc_json_text_is(event, "type", "Warning"),
                   dc_json_text_or_empty(event, "reason"),
                   dc_json_text_or_empty(event, "message"));
    }
}

/* Returns the receiver with which `first` waits for the same list, or NULL. */
static const struct dc_list_receiver *find_receiver(const struct dc_turn *first,
                                                    const struct dc_kube_request *list)
{
    const struct dc_kube_request *same = first ? dc_find_same_list(&first->out, list) : NULL;
    const struct call *call = same ? &first->calls[same - first->out.requests] : NULL;

    return call && call->receiver.list ? &call->receiver : NULL;
}

static int start_request(struct dc_turn *t, size_t i, const struct dc_turn *first)
{
    const struct dc_kube_request *request = &t->out.requests[i];
    struct dc_err *err = &t->answers[i].err;
    struct call *call = &t->calls[i];
    struct dc_work *w = get_work(t);

    if (!dc_is_large_list(request))
        return start_call(t, call, request, on_response, err);
    const struct dc_list_receiver *other = find_receiver(first, request);

    *call = (struct call){.turn = t, .receiver = {.done = on_response, .arg = call}};
    if (other) {
        dc_shared_list_join(&call->receiver, other);
    } else if (dc_shared_list_start(w->runtime->kube, request, &w->calls, &call->receiver,
                                    err) != 0) {
        fail_turn(t, err);
        return -1;
    }
    return 0;
}

/* `first` is the turn whose lists are shared, or NULL. */
static bool start_requests(struct dc_turn *t, const struct dc_turn *first)
{
    const size_t n = t->out.n_requests;

    t->calls = dc_xcalloc(n, sizeof *t->calls);
    /* view->answers can be dereferenced even if there is only a job. */
    t->answers = dc_xcalloc(n + 1, sizeof *t->answers);
    for (size_t i = 0; i < n; i++) {
        t->answers[i].answer = DC_KUBE_INVALID;
        t->waiting += start_request(t, i, first) == 0;
    }
    if (t->out.job)
        start_job(t);
    return t->waiting > 0;
}

static bool send_requests(struct dc_turn *t)
{
    send_events(t);
    if (t->out.failure.kind != DC_OK)
        fail_turn(t, &t->out.failure);
    if (t->stopped || (t->out.n_requests == 0 && !t->out.job))
        return false;
    /* A workload is down while its operation waits. */
    return !dc_list_slot_acquire(t->entry, &t->out,
                                 dc_json_bool(t->object, "status.stopped")) ||
           start_requests(t, NULL);
}

static bool begin_stage(struct dc_turn *t)
{
    if (t->stage == WRITE_STATUS)
        return write_status(t);
    if (t->stage == SEND_REQUESTS)
        return send_requests(t);
    return change_finalizer(t, t->stage == ADD_FINALIZER);
}

static void run_stages(struct dc_turn *t)
{
    for (; !t->stopped && t->stage != ENDED; t->stage++)
        if (begin_stage(t))
            return;
    end_turn(t);
}

/* --- Starting and freeing a turn --- */

void dc_turn_begin(struct dc_entry_head *e, const json_t *object, struct dc_outcome *out)
{
    struct dc_turn *t = dc_xcalloc(1, sizeof *t);
    struct dc_err err = {0};

    if (!dc_outcome_only_reads(out))
        dc_list_slot_release(e);
    t->entry = e;
    t->out = *out;
    t->object = json_incref((json_t *)(uintptr_t)object);
    e->turn = t;
    if (out->incomplete) {
        (void)dc_fail(
            &err, DC_INTERNAL, 0,
            "cannot build the status or a request: a value is missing or not valid UTF-8");
        fail_turn(t, &err);
    }
    run_stages(t);
}

void dc_turns_resume(struct dc_turn **group, size_t n)
{
    const struct dc_turn *first = NULL;

    for (struct dc_turn **t = group; t < group + n; t++) {
        if (start_requests(*t, first)) {
            first = first ? first : *t;
        } else {
            (*t)->stage++;
            run_stages(*t);
        }
    }
}

void dc_turn_get_results(const struct dc_turn *t, struct dc_view *view)
{
    if (!t)
        return;
    view->step = t->out.step;
    view->answers = t->answers;
    view->n_answers = t->out.n_requests;
    view->job = t->out.job;
}

static void cancel_call(struct dc_turn *t, struct call *call)
{
    dc_shared_list_leave(&call->receiver);
    get_work(t)->calls -= call->call != NULL;
    dc_kube_cancel(call->call);
}

void dc_turn_free(struct dc_turn *t)
{
    if (!t)
        return;
    cancel_call(t, &t->own_call);
    for (size_t i = 0; t->answers && i < t->out.n_requests; i++) {
        cancel_call(t, &t->calls[i]);
        if (t->out.requests[i].ref.kind == DC_KUBE_SECRET)
            dc_secret_wipe(t->answers[i].body);
        json_decref(t->answers[i].body);
    }
    dc_outcome_done(&t->out);
    json_decref(t->object);
    free(t->calls);
    free(t->answers);
    free(t);
}
