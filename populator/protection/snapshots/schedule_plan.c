// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/schedule_plan.c - decides when a schedule takes and deletes snapshots, and reports
 * its health.
 */
#include "snapshots/schedule_plan.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"

/*
 * The schedule pauses after this many consecutive unready snapshots. More would only add load
 * to the storage.
 */
#define UNREADY_MAX 3

/*
 * A run that fails before it stops its workload is repeated at this interval. Retries end soon,
 * because the user has chosen the time of the downtime.
 */
#define RETRY_S        600
#define RETRY_WINDOW_S 3600

/* A summary of the schedule's snapshots. Pointers are NULL if no snapshot matches. */
struct schedule_summary {
    /* The latest finished snapshot and the latest complete, good one. */
    const struct dc_ws_member *ended, *whole;
    /* The oldest snapshot that is late in becoming ready. */
    const struct dc_ws_member *unready;
    size_t n_unready;
    /*
     * A snapshot in progress delays the next until this time. DC_SCHEDULE_NEVER means until its
     * status changes.
     */
    int64_t busy_until_s;
};

static struct schedule_summary summarize_snapshots(const struct dc_ws_scheduled *o)
{
    struct schedule_summary s = {0};

    for (size_t i = 0; i < o->n_taken; i++) {
        const struct dc_ws_member *t = &o->taken[i];

        if (t->whole && !t->degraded && t->time_s <= o->now_s + DC_SCHEDULE_SKEW_S)
            s.whole = t;
        if (t->succeeded)
            s.n_unready = 0;
        if (t->ended)
            s.ended = t;
        else if (t->time_s == 0)
            s.busy_until_s = DC_SCHEDULE_NEVER;
        else if (t->deadline_s > o->now_s &&
                 t->deadline_s <= o->now_s + o->deadline_s + DC_SCHEDULE_SKEW_S)
            s.busy_until_s = DC_MAX(s.busy_until_s, t->deadline_s);
        else if (s.n_unready++ == 0)
            s.unready = t;
    }
    return s;
}

static int64_t find_overdue(const struct dc_ws_scheduled *o, int64_t success_s)
{
    const int64_t since_s = success_s > 0 ? success_s : o->created_s;
    const int64_t overdue_s = dc_schedule_overdue(&o->schedule, since_s, 0);

    return overdue_s == DC_SCHEDULE_NEVER ? since_s : overdue_s + o->deadline_s;
}

static bool is_ever_due(const struct dc_ws_scheduled *o)
{
    return !o->problem[0] && dc_schedule_next(&o->schedule, o->now_s) != DC_SCHEDULE_NEVER;
}

static void describe_good_health(const struct dc_ws_scheduled *o,
                                 const struct schedule_summary *s,
                                 struct dc_ws_schedule_plan *p)
{
    if (s->ended)
        dc_plan_condition(&p->condition, true, "OnSchedule", "the latest snapshot is %s",
                          s->ended->name);
    else if (o->n_taken > 0)
        dc_plan_condition(&p->condition, true, "OnSchedule",
                          "the first snapshot is not complete yet");
    else
        dc_plan_condition(&p->condition, true, "OnSchedule", "no snapshot was due yet");
}

static void describe_health(const struct dc_ws_scheduled *o, const struct schedule_summary *s,
                            struct dc_ws_schedule_plan *p)
{
    if (o->problem[0])
        dc_plan_condition(&p->condition, false, "InvalidSchedule", "%s", o->problem);
    else if (!is_ever_due(o))
        dc_plan_condition(&p->condition, false, "InvalidSchedule",
                          "spec.schedule never matches; expected a date that exists");
    else if (o->refusal[0])
        dc_plan_condition(&p->condition, false, "Refused", "%s", o->refusal);
    else if (o->suspended)
        dc_plan_condition(&p->condition, false, "Suspended", "spec.suspend is true");
    else if (o->is_empty)
        dc_plan_condition(&p->condition, true, "OnSchedule",
                          "the namespace has no data to back up yet, so runs are skipped");
    else if (o->obstacle)
        dc_plan_condition(&p->condition, false, "CannotSnapshot", "%s", o->obstacle);
    else if (o->warning)
        dc_plan_condition(&p->condition, false, "Incomplete", "%s", o->warning);
    else if (s->n_unready >= UNREADY_MAX)
        dc_plan_condition(
            &p->condition, false, "Stalled",
            "%zu snapshots were taken but are not ready, so no other one is started: "
            "check %s, and delete it if its storage will never complete it",
            s->n_unready, s->unready->name);
    else if (s->ended && s->ended->loss_text)
        dc_plan_condition(&p->condition, false, s->ended->succeeded ? "Degraded" : "LastFailed",
                          "%s: %s", s->ended->name, s->ended->loss_text);
    else if (s->ended && !s->ended->succeeded)
        dc_plan_condition(&p->condition, false, "LastFailed",
                          "the latest snapshot failed: check %s", s->ended->name);
    else if (s->ended && s->ended->missing)
        dc_plan_condition(&p->condition, false, "Incomplete",
                          "the latest snapshot lacks PVC %s: check %s", s->ended->missing,
                          s->ended->name);
    else if (s->ended && !s->ended->whole)
        dc_plan_condition(&p->condition, false, "Incomplete",
                          "the latest snapshot cannot be restored: check %s", s->ended->name);
    else if (o->now_s >= p->overdue_s)
        dc_plan_condition(
            &p->condition, false, "Overdue", "no snapshot was completed in time; %s%s",
            s->whole ? "the latest is " : "there is none", s->whole ? s->whole->name : "");
    else
        describe_good_health(o, s, p);
}

static void describe_kept_last_copy(const struct dc_ws_scheduled *o,
                                    const struct dc_ws_member *spared,
                                    struct dc_ws_schedule_plan *p)
{
    const size_t len = strlen(p->condition.message);
    char size[DC_SIZE_TEXT];
    const json_t *volume;
    uint64_t bytes = 0;
    size_t i;

    json_array_foreach (spared->volumes, i, volume)
        bytes += dc_json_quantity(volume, "restoreSize");
    (void)snprintf(p->condition.message + len, sizeof p->condition.message - len,
                   "; %s is the last copy of PVC %s, and is kept until %s (%s)", spared->name,
                   dc_ws_find_last_copy(o->taken, o->n_taken, (size_t)(spared - o->taken)),
                   spared->last_copy_ttl_s > 0 ? "spec.lastCopyTTLSeconds ends"
                                               : "you delete it",
                   dc_size_text(bytes, size));
}

static void describe_failed_deletion(const struct dc_ws_scheduled *o,
                                     struct dc_ws_schedule_plan *p)
{
    const size_t len = strlen(p->condition.message);

    (void)snprintf(p->condition.message + len, sizeof p->condition.message - len,
                   "; %s cannot be deleted: %s", o->undeleted, o->why_undeleted);
}

static int64_t find_retry_time(const struct dc_ws_scheduled *o,
                               const struct schedule_summary *s)
{
    if (!s->ended || s->ended->refused_s < o->last_s || s->ended != &o->taken[o->n_taken - 1])
        return DC_SCHEDULE_NEVER;
    const int64_t retry_s = DC_MAX(s->ended->refused_s + RETRY_S, o->now_s);

    return retry_s <= o->last_s + RETRY_WINDOW_S ? retry_s : DC_SCHEDULE_NEVER;
}

/* Starts a snapshot that is due or requested. One snapshot serves both purposes. */
static void plan_time(const struct dc_ws_scheduled *o, const struct schedule_summary *s,
                      struct dc_ws_schedule_plan *p)
{
    const int64_t next_s = is_ever_due(o) && !o->suspended
                               ? dc_schedule_due(&o->schedule, o->last_s, o->now_s)
                               : DC_SCHEDULE_NEVER;
    const int64_t retry_s = find_retry_time(o, s);
    const int64_t start_s = next_s == DC_SCHEDULE_NEVER ? next_s : DC_MIN(next_s, retry_s);

    p->wake_s = start_s > o->now_s && !o->requested ? start_s : s->busy_until_s;
    if (p->wake_s <= o->now_s && s->n_unready >= UNREADY_MAX)
        p->wake_s = DC_SCHEDULE_NEVER;
    if (p->wake_s > o->now_s)
        return;
    p->action = o->is_empty && !o->requested ? DC_WS_SCHEDULE_SKIP : DC_WS_SCHEDULE_TAKE;
    p->is_due = next_s <= o->now_s;
    p->due_s = DC_MIN(next_s, o->now_s);
}

void dc_ws_plan_schedule(const struct dc_ws_scheduled *o, struct dc_ws_schedule_plan *ret)
{
    const struct dc_ws_member *spared;
    const struct dc_ws_member *victim =
        dc_ws_find_snapshot_to_delete(o->taken, o->n_taken, &o->keep, &spared);
    const struct schedule_summary s = summarize_snapshots(o);

    *ret = (struct dc_ws_schedule_plan){.wake_s = DC_SCHEDULE_NEVER,
                                        .success_s = s.whole ? s.whole->time_s : 0};
    ret->overdue_s = find_overdue(o, ret->success_s);
    describe_health(o, &s, ret);
    if (spared)
        describe_kept_last_copy(o, spared, ret);
    if (victim && o->undeleted)
        describe_failed_deletion(o, ret);
    /*
     * Finish starting a snapshot even if the schedule has been suspended since, because it may
     * already exist.
     */
    ret->is_starting = o->starting == DC_WS_STARTING_UNMARKED ||
                       (o->starting == DC_WS_STARTING_ABSENT &&
                        (o->starts_request || !(o->suspended && o->refusal[0])));
    if (ret->is_starting)
        ret->action =
            o->starting == DC_WS_STARTING_ABSENT ? DC_WS_SCHEDULE_CREATE : DC_WS_SCHEDULE_MARK;
    else
        plan_time(o, &s, ret);
    if (ret->overdue_s > o->now_s)
        ret->wake_s = DC_MIN(ret->wake_s, ret->overdue_s);
    /* A quota may reject the next snapshot until an old one is deleted. */
    if (victim && (ret->action == DC_WS_SCHEDULE_NO_ACTION || o->refusal[0])) {
        ret->action = DC_WS_SCHEDULE_REMOVE;
        ret->victim = victim;
    }
}
