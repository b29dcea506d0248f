// SPDX-License-Identifier: Apache-2.0
/*
 * claims/status.c - see status.h.
 *
 *     tell -> a moment later: (make the Population once) -> patch its status -> a second later, or
 *     more where many are written, if more was told
 *
 * A claim that is filled within the moment costs two writes and one Event.
 * A Population of that name that belongs to an older claim is deleted and made again.
 */
#include "claims/status.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/json.h"
#include "base/num.h"
#include "claims/status_event.h"
#include "decant/log.h"

#define FIRST_MS       1000u
#define GOING_MS       5000u /* a Population goes with its claim: written only when that lasts */
#define WRITE_EVERY_MS 1000u
#define RETRY_MS       5000u
#define AT_ONCE        16u  /* writes under way; what waits for its turn costs nothing */
#define TURN_MS        100u /* between two writes of what was written before, of all together */

struct dc_status {
    struct dc_statuses *all;
    struct dc_loop_timer timer;
    struct dc_kube_call *call; /* at most one at a time                        */
    struct dc_status *next, *prev;
    bool waits;                  /* for one of those under way to end          */
    bool has_turn;               /* see take_turn()                            */
    const char *ns, *name, *uid; /* of U, and of the Population: in names      */
    char fill_id[DC_UID_SIZE];   /* as in struct dc_entry                       */
    json_t *wanted;              /* the status as told; NULL: nothing            */
    json_t *sent;                /* the status as last written; NULL: nothing    */
    char *kept;                  /* instead of both, while nothing runs: wanted as text */
    bool kept_unsent;            /* it is still to be written */
    bool made;                   /* the Population is there                      */
    bool ending;                 /* free when all is written                     */
    bool going;                  /* U is being deleted                           */
    bool routine;                /* see dc_backlog_is_routine()                  */
    uint64_t begun_ms;
    struct dc_status_event event;
    char *last_error; /* a text, see claim_findings.h */
    enum dc_phase phase;
    char since[DC_RFC3339_SIZE];
    char names[];
};

struct dc_statuses {
    struct dc_statuses_spec spec;
    struct dc_status *first;
    unsigned calls;
    uint64_t turn_ns; /* when the next turn begins */
    bool closing;
};

static void write_next(struct dc_status *st);

int dc_statuses_new(const struct dc_statuses_spec *spec, struct dc_statuses **ret,
                    struct dc_err *err)
{
    struct dc_statuses *all = calloc(1, sizeof *all);

    if (!all)
        return dc_fail(err, DC_NO_MEMORY, 0, "statuses");
    all->spec = *spec;
    *ret = all;
    return 0;
}

/* An answer has come, or none is awaited any more: others write, who waited for their turn. */
static void turn_over(struct dc_statuses *all)
{
    struct dc_status *next;

    all->calls--;
    for (struct dc_status *st = all->first; st && all->calls < AT_ONCE && !all->closing;
         st = next) {
        next = st->next;
        if (st->waits)
            write_next(st);
    }
}

static void status_free(struct dc_status *st)
{
    struct dc_statuses *all = st->all;
    bool called = st->call != NULL;

    dc_kube_cancel(st->call);
    dc_loop_timer_disarm(all->spec.loop, &st->timer);
    if (st->prev)
        st->prev->next = st->next;
    else
        all->first = st->next;
    if (st->next)
        st->next->prev = st->prev;
    json_decref(st->wanted);
    json_decref(st->sent);
    free(st->kept);
    dc_status_event_done(&st->event);
    free(st->last_error);
    free(st);
    if (called)
        turn_over(all);
}

void dc_statuses_free(struct dc_statuses *all)
{
    if (!all)
        return;
    all->closing = true;
    while (all->first)
        status_free(all->first);
    free(all);
}

static bool is_written(const struct dc_status *st)
{
    if (st->kept)
        return !st->kept_unsent;
    return !st->wanted || (st->sent && json_equal(st->wanted, st->sent));
}

/* The last word, as far as can be seen: it waits for nothing. */
static bool is_last(const struct dc_status *st)
{
    return !st->going && (st->phase == DC_PHASE_Succeeded || st->phase == DC_PHASE_Failed);
}

static uint64_t pause_ms(const struct dc_status *st)
{
    return is_last(st) && !is_written(st) ? 0 : WRITE_EVERY_MS;
}

/* Thousands of claims wait, and what they were told is a fifth as text. */
static void pack_status(struct dc_status *st)
{
    if (!st->wanted || st->call)
        return;
    st->kept_unsent = !is_written(st);
    st->kept = dc_json_text(st->wanted);
    if (!st->kept)
        return;
    json_decref(st->wanted);
    json_decref(st->sent);
    st->wanted = st->sent = NULL;
}

static bool unpack_status(struct dc_status *st)
{
    struct dc_err ignored = {0};

    if (!st->kept)
        return true;
    if (dc_json_parse(st->kept, strlen(st->kept), &st->wanted, &ignored) != 0)
        return false;
    st->sent = st->kept_unsent ? NULL : json_incref(st->wanted);
    free(st->kept);
    st->kept = NULL;
    return true;
}

/* What is to follow an answer: the next write, a pause, or the end. */
static void go_on(struct dc_status *st, uint64_t wait_ms)
{
    if (is_written(st))
        st->all->spec.settled(st->all->spec.arg, st->uid);
    if (st->ending && is_written(st)) {
        status_free(st);
        return;
    }
    pack_status(st);
    dc_loop_timer_arm(st->all->spec.loop, &st->timer, wait_ms);
}

static void log_warning(const struct dc_status *st, const char *what, const struct dc_err *err)
{
    const struct dc_field fields[] = {{"claim", st->name},
                                      {"ns", st->ns},
                                      {"uid", st->uid},
                                      {"fill", st->fill_id[0] ? st->fill_id : NULL},
                                      {NULL, NULL}};

    dc_log_err(DC_LOG_WARN, "control", what, err, fields);
}

static void handle_failure(struct dc_status *st, const struct dc_err *err)
{
    log_warning(st, "ignoring: a Population could not be written", err);
    json_decref(st->sent);
    st->sent = NULL;
    if (st->ending) {
        status_free(st); /* display only: not worth staying for */
        return;
    }
    go_on(st, RETRY_MS);
}

static void report_event(struct dc_status *st, const json_t *claim,
                         const struct dc_report *report)
{
    struct dc_err err = {0};

    if (dc_status_event_report(&st->event, st->all->spec.events, claim, report, &err) != 0)
        log_warning(st, "ignoring: an Event could not be written", &err);
}

static void flush_event(struct dc_status *st)
{
    struct dc_err err = {0};

    if (dc_status_event_flush(&st->event, st->all->spec.events, st->ns, st->name, st->uid,
                              &err) != 0)
        log_warning(st, "ignoring: an Event could not be written", &err);
}

/* An Event that waits goes with whichever request is next. */
static void send_request(struct dc_status *st, const struct dc_kube_request *request,
                         dc_kube_done_fn *done)
{
    struct dc_err err = {0};

    flush_event(st);
    st->all->calls++;
    if (dc_kube_start(st->all->spec.kube, request, done, st, &st->call, &err) == 0)
        return;
    st->all->calls--;
    handle_failure(st, &err);
}

static struct dc_kube_ref make_ref(const struct dc_status *st, const char *subresource)
{
    return (struct dc_kube_ref){DC_KUBE_POPULATION, st->ns, st->name, subresource};
}

static void on_deleted(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_status *st = arg;

    st->call = NULL;
    turn_over(st->all);
    if (reply->answer == DC_KUBE_DENIED || reply->answer == DC_KUBE_UNKNOWN)
        handle_failure(st, &reply->err);
    else /* making it again will tell */
        go_on(st, pause_ms(st));
}

static void delete_older(struct dc_status *st, const json_t *older)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_DELETE,
        .ref = make_ref(st, NULL),
        .uid = dc_json_text_or_empty(older, "metadata.uid"),
    };

    st->made = false;
    json_decref(st->sent); /* it went to the older one */
    st->sent = NULL;
    send_request(st, &request, on_deleted);
}

static void on_patched(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_status *st = arg;

    st->call = NULL;
    turn_over(st->all);
    if (reply->answer == DC_KUBE_NOT_FOUND) {
        st->made = false;
        json_decref(st->sent);
        st->sent = NULL;
        go_on(st, pause_ms(st));
        return;
    }
    if (reply->answer != DC_KUBE_DONE) {
        handle_failure(st, &reply->err);
        return;
    }
    const json_t *owners = dc_json_at(reply->body, "metadata.ownerReferences");
    if (!dc_json_text_is(json_array_get(owners, 0), "uid", st->uid)) {
        delete_older(st, reply->body);
        return;
    }
    go_on(st, pause_ms(st));
}

static void patch_status(struct dc_status *st)
{
    dc_autojson json_t *body = json_pack("{sO}", "status", st->wanted);
    const struct dc_kube_request request = {
        .verb = DC_KUBE_MERGE_PATCH,
        .ref = make_ref(st, "status"),
        .body = body,
    };

    json_decref(st->sent);
    st->sent = json_incref(st->wanted);
    send_request(st, &request, on_patched);
}

static void on_made(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_status *st = arg;

    st->call = NULL;
    turn_over(st->all);
    if (reply->answer != DC_KUBE_DONE && reply->answer != DC_KUBE_EXISTS) {
        handle_failure(st, &reply->err);
        return;
    }
    st->made = true;
    patch_status(st);
}

static void create_population(struct dc_status *st)
{
    dc_autojson json_t *body = dc_population_make(st->ns, st->name, st->uid);
    const struct dc_kube_request request = {
        .verb = DC_KUBE_CREATE,
        .ref = {.kind = DC_KUBE_POPULATION, .ns = st->ns},
        .body = body,
    };

    send_request(st, &request, on_made);
}

/*
 * Whether st may write now. What goes on is written anew in turn, so that thousands of claims do not
 * take the API server's time; those that have nothing to say take no turn. False: the timer tells.
 */
static bool take_turn(struct dc_status *st)
{
    uint64_t now = dc_clock_ns(), at = DC_MAX(now, st->all->turn_ns);
    bool may = !st->made || is_last(st) || st->has_turn;

    st->has_turn = !may;
    if (may)
        return true;
    st->all->turn_ns = at + TURN_MS * DC_NS_PER_MS;
    dc_loop_timer_arm(st->all->spec.loop, &st->timer, (at - now) / DC_NS_PER_MS);
    return false;
}

static bool waits_in_backlog(const struct dc_status *st)
{
    uint64_t now_ms = dc_clock_ms();

    return st->routine && !st->made && now_ms - st->begun_ms < DC_BACKLOG_MOST_MS &&
           dc_backlog_lasts(st->all->spec.backlog, now_ms);
}

static void write_next(struct dc_status *st)
{
    if (st->call || st->timer.armed || is_written(st))
        return;
    if (waits_in_backlog(st)) {
        st->waits = false;
        if (!st->event.any_sent)
            flush_event(st);
        dc_loop_timer_arm(st->all->spec.loop, &st->timer, WRITE_EVERY_MS);
        return;
    }
    st->waits = st->all->calls >= AT_ONCE && !is_last(st);
    if (st->waits || !take_turn(st))
        return;
    if (!unpack_status(st)) {
        dc_loop_timer_arm(st->all->spec.loop, &st->timer, RETRY_MS);
        return;
    }
    if (st->made)
        patch_status(st);
    else
        create_population(st);
}

static void on_time(struct dc_loop_timer *t)
{
    struct dc_status *st = dc_container_of(t, struct dc_status, timer);

    if (st->ending && is_written(st))
        status_free(st);
    else
        write_next(st);
}

static struct dc_status *status_new(struct dc_statuses *all, const struct dc_entry *e)
{
    size_t ns = strlen(e->ns) + 1, name = strlen(e->name) + 1, uid = strlen(e->uid) + 1;
    struct dc_status *st = malloc(sizeof *st + ns + name + uid);

    if (!st)
        return NULL;
    *st = (struct dc_status){
        .all = all, .timer.fire = on_time, .next = all->first, .begun_ms = dc_clock_ms()};
    if (st->next)
        st->next->prev = st;
    all->first = st;
    st->ns = memcpy(st->names, e->ns, ns);
    st->name = memcpy(st->names + ns, e->name, name);
    st->uid = memcpy(st->names + ns + name, e->uid, uid);
    return st;
}

/* A phase that passes at once is not worth a write. */
static void delay_first_write(struct dc_status *st)
{
    uint64_t wait_ms = st->going ? GOING_MS : FIRST_MS;

    if (!st->timer.armed || st->timer.at_ns < dc_clock_ns() + wait_ms * DC_NS_PER_MS)
        dc_loop_timer_arm(st->all->spec.loop, &st->timer, wait_ms);
}

void dc_status_report(struct dc_statuses *all, struct dc_entry *e, const json_t *claim,
                      const struct dc_report *report, const struct dc_status_facts *facts)
{
    if (report->phase == DC_PHASE_NONE || !e->ns)
        return;
    if (!e->status)
        e->status = status_new(all, e);
    struct dc_status *st = e->status;
    if (!st || !unpack_status(st))
        return; /* out of memory: told when something comes again */
    bool goes = !st->going && dc_json_is_deleting(claim);
    st->going = st->going || goes;
    if (report->phase != st->phase || goes)
        delay_first_write(st);

    memcpy(st->fill_id, e->fill_id, sizeof st->fill_id);
    if (report->event == DC_EVENT_WARNING)
        (void)dc_text_set(&st->last_error, report->message);
    if (report->phase == DC_PHASE_Succeeded)
        (void)dc_text_set(&st->last_error, "");
    if ((st->phase == DC_PHASE_Succeeded) != (report->phase == DC_PHASE_Succeeded) ||
        !st->since[0])
        dc_clock_rfc3339(dc_clock_wall_ms(), false, st->since);
    st->phase = report->phase;
    st->routine = dc_backlog_is_routine(report) && !dc_text(st->last_error)[0];
    report_event(st, claim, report);

    json_t *wanted = dc_status_make(&(struct dc_status_fields){
        .report = report,
        .fill = &e->fill,
        .facts = *facts,
        .last_error = dc_text(st->last_error),
        .since = st->since,
    });
    if (!wanted)
        return;
    /* What was told before and not yet written stays, where nothing newer is known. */
    if (st->wanted)
        (void)json_object_update_missing(wanted, st->wanted);
    json_decref(st->wanted);
    st->wanted = wanted;
    if (is_last(st) && !st->call)
        dc_loop_timer_disarm(st->all->spec.loop, &st->timer);
    write_next(st);
    pack_status(st);
}

enum dc_phase dc_status_phase(const struct dc_entry *e)
{
    return e->status ? e->status->phase : DC_PHASE_NONE;
}

bool dc_status_settled(const struct dc_entry *e)
{
    return !e->status || (!e->status->call && is_written(e->status));
}

void dc_status_end(struct dc_entry *e, bool claim_gone)
{
    struct dc_status *st = e->status;

    e->status = NULL;
    if (!st)
        return;
    st->ending = true;
    if (claim_gone || (!st->call && is_written(st)))
        status_free(st);
}
