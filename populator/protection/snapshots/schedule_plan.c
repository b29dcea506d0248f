// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/schedule_plan.c - decides when a schedule takes and deletes snapshots, and reports
 * its health.
 */
#include "snapshots/schedule_plan.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "chain/lineage.h"
#include "decant/cleanup.h"

/* --- Retention --- */

static struct dc_lineage get_lineage(const json_t *volume)
{
    return dc_lineage_parse(
        dc_json_annotation(json_object_get(volume, "claim"), DC_NOTE_LINEAGE));
}

/* Kubernetes names the PVC of an ephemeral volume POD-VOLUME, and discards it with the pod. */
static bool is_ephemeral(const json_t *snapshot, const char *claim)
{
    const char *pod = dc_json_text_or_empty(snapshot, "spec.source.name");
    const json_t *volumes = dc_json_at(dc_json_at(snapshot, "status.workload"), "spec.volumes");
    const size_t len = strlen(pod);

    return strncmp(claim, pod, len) == 0 && claim[len] == '-' &&
           json_object_get(dc_json_find(volumes, "name", claim + len + 1), "ephemeral");
}

/* A PVC that was deleted and recreated empty has the same name, but none of the data (I20). */
static bool continues_claim(const struct dc_ws_taken *later, const struct dc_ws_taken *earlier,
                            const char *claim)
{
    const json_t *volume = dc_json_find(later->volumes, "claimName", claim);

    if (!volume)
        return false;
    const struct dc_lineage after = get_lineage(volume);
    const struct dc_lineage before =
        get_lineage(dc_json_find(earlier->volumes, "claimName", claim));

    /* Snapshots of older releases have no lineage. */
    return !before.line[0] || !after.line[0] || strcmp(before.line, after.line) == 0 ||
           dc_lineage_descends(&after, before.line, earlier->name) ||
           is_ephemeral(earlier->object, claim);
}

/* An unready snapshot does not count as a later copy of a ready one. */
static bool has_later_copy(const struct dc_ws_taken *taken, size_t n, size_t i,
                           const char *claim)
{
    for (size_t j = i + 1; j < n; j++)
        if (taken[j].succeeded && (taken[j].ready || !taken[i].ready) &&
            continues_claim(&taken[j], &taken[i], claim))
            return true;
    return false;
}

const char *dc_ws_find_last_copy(const struct dc_ws_taken *taken, size_t n, size_t i)
{
    const json_t *volume;
    size_t v;

    json_array_foreach (taken[i].succeeded ? taken[i].volumes : NULL, v, volume) {
        const char *claim = dc_json_text_or_empty(volume, "claimName");

        if (!has_later_copy(taken, n, i, claim))
            return claim;
    }
    return NULL;
}

static bool is_last_whole(const struct dc_ws_taken *taken, size_t n, size_t i)
{
    for (size_t j = i + 1; j < n; j++)
        if (taken[j].whole)
            return false;
    return taken[i].whole;
}

bool dc_ws_must_stay(const struct dc_ws_taken *taken, size_t n, size_t i)
{
    return !taken[i].ended || (taken[i].succeeded && taken[i].in_use) || taken[i].held ||
           is_last_whole(taken, n, i) || dc_ws_find_last_copy(taken, n, i);
}

const struct dc_ws_taken *dc_ws_find_victim(const struct dc_ws_taken *taken, size_t n,
                                            const struct dc_retention *keep,
                                            const struct dc_ws_taken **ret_spared)
{
    dc_autofree struct dc_retained *series = calloc(n + 1, sizeof *series);
    const struct dc_ws_taken *victim = NULL;
    /* `ended` counts the finished snapshots that are newer than the current one. */
    size_t succeeded = 0, ended = 0;

    *ret_spared = NULL;
    if (!series)
        return NULL;
    for (size_t i = 0; i < n; i++)
        if (taken[i].succeeded)
            series[succeeded++] = (struct dc_retained){
                .time_s = dc_retention_time_of(taken[i].name), .partial = !taken[i].whole};
    dc_retention_apply(keep, series, succeeded);
    for (size_t i = n; i-- > 0;) {
        const struct dc_ws_taken *t = &taken[i];
        const bool is_beyond = t->succeeded ? !series[--succeeded].kept : ended > 0;

        if (is_beyond && !dc_ws_must_stay(taken, n, i)) {
            if (!victim || victim->was_tried || !t->was_tried)
                victim = t;
        } else if (is_beyond && dc_ws_find_last_copy(taken, n, i)) {
            *ret_spared = t;
        }
        ended += t->ended;
    }
    return victim;
}

/* --- The plan --- */

/*
 * The schedule pauses after this many consecutive unready snapshots. More would only add load
 * to the storage.
 */
#define UNREADY_MAX 3

/* A summary of the schedule's snapshots. Pointers are NULL if no snapshot matches. */
struct sum {
    /* The latest finished snapshot and the latest complete one. */
    const struct dc_ws_taken *ended, *whole;
    const struct dc_ws_taken *unready; /* The oldest snapshot that is late in becoming ready. */
    size_t n_unready;
    /*
     * A snapshot in progress delays the next until this time. DC_SCHEDULE_NEVER means until its
     * status changes.
     */
    int64_t busy_until_s;
};

static struct sum sum_up(const struct dc_ws_scheduled *o)
{
    struct sum s = {0};

    for (size_t i = 0; i < o->n_taken; i++) {
        const struct dc_ws_taken *t = &o->taken[i];

        if (t->whole && t->time_s <= o->now_s + DC_SCHEDULE_SKEW_S)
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

__attribute__((format(printf, 4, 5))) static void set_health(struct dc_ws_schedule_plan *p,
                                                             bool is, const char *reason,
                                                             const char *fmt, ...)
{
    va_list args;

    p->is_good = is;
    p->reason = reason;
    va_start(args, fmt);
    (void)vsnprintf(p->message, sizeof p->message, fmt, args);
    va_end(args);
}

static void describe_health(const struct dc_ws_scheduled *o, const struct sum *s,
                            struct dc_ws_schedule_plan *p)
{
    if (o->problem[0])
        set_health(p, false, "InvalidSchedule", "%s", o->problem);
    else if (!is_ever_due(o))
        set_health(p, false, "InvalidSchedule",
                   "spec.schedule never matches; expected a date that exists");
    else if (o->refusal[0])
        set_health(p, false, "Refused", "%s", o->refusal);
    else if (o->suspended)
        set_health(p, false, "Suspended", "spec.suspend is true");
    else if (o->obstacle)
        set_health(p, false, "CannotSnapshot", "%s", o->obstacle);
    else if (s->n_unready >= UNREADY_MAX)
        set_health(p, false, "Stalled",
                   "%zu snapshots were taken but are not ready, so no other one is started: "
                   "check %s, and delete it if its storage will never complete it",
                   s->n_unready, s->unready->name);
    else if (s->ended && !s->ended->succeeded)
        set_health(p, false, "LastFailed", "the latest snapshot failed: check %s",
                   s->ended->name);
    else if (s->ended && s->ended->missing)
        set_health(p, false, "Incomplete", "the latest snapshot lacks PVC %s: check %s",
                   s->ended->missing, s->ended->name);
    else if (s->ended && !s->ended->whole)
        set_health(p, false, "Incomplete", "the latest snapshot cannot be restored: check %s",
                   s->ended->name);
    else if (o->now_s >= p->overdue_s)
        set_health(p, false, "Overdue", "no snapshot was completed in time; %s%s",
                   s->whole ? "the latest is " : "there is none",
                   s->whole ? s->whole->name : "");
    else if (s->ended)
        set_health(p, true, "OnSchedule", "the latest snapshot is %s", s->ended->name);
    else if (o->n_taken > 0)
        set_health(p, true, "OnSchedule", "the first snapshot is not complete yet");
    else
        set_health(p, true, "OnSchedule", "no snapshot was due yet");
}

static void describe_spared(const struct dc_ws_scheduled *o, const struct dc_ws_taken *spared,
                            struct dc_ws_schedule_plan *p)
{
    const size_t len = strlen(p->message);

    (void)snprintf(p->message + len, sizeof p->message - len,
                   "; %s is the last copy of PVC %s, and is kept until you delete it",
                   spared->name,
                   dc_ws_find_last_copy(o->taken, o->n_taken, (size_t)(spared - o->taken)));
}

static void describe_undeleted(const struct dc_ws_scheduled *o, struct dc_ws_schedule_plan *p)
{
    const size_t len = strlen(p->message);

    (void)snprintf(p->message + len, sizeof p->message - len, "; %s cannot be deleted: %s",
                   o->undeleted, o->why_undeleted);
}

/* Starts a snapshot that is due or requested. One snapshot serves both purposes. */
static void plan_time(const struct dc_ws_scheduled *o, const struct sum *s,
                      struct dc_ws_schedule_plan *p)
{
    const int64_t next_s = is_ever_due(o) && !o->suspended
                               ? dc_schedule_due(&o->schedule, o->last_s, o->now_s)
                               : DC_SCHEDULE_NEVER;

    p->wake_s = next_s > o->now_s && !o->requested ? next_s : s->busy_until_s;
    if (p->wake_s <= o->now_s && s->n_unready >= UNREADY_MAX)
        p->wake_s = DC_SCHEDULE_NEVER;
    if (p->wake_s > o->now_s)
        return;
    p->action = DC_WS_SCHEDULE_TAKE;
    p->is_due = next_s <= o->now_s;
    p->due_s = DC_MIN(next_s, o->now_s);
}

void dc_ws_plan_schedule(const struct dc_ws_scheduled *o, struct dc_ws_schedule_plan *ret)
{
    const struct dc_ws_taken *spared;
    const struct dc_ws_taken *victim =
        dc_ws_find_victim(o->taken, o->n_taken, &o->keep, &spared);
    const struct sum s = sum_up(o);

    *ret = (struct dc_ws_schedule_plan){.wake_s = DC_SCHEDULE_NEVER,
                                        .success_s = s.whole ? s.whole->time_s : 0};
    ret->overdue_s = find_overdue(o, ret->success_s);
    describe_health(o, &s, ret);
    if (spared)
        describe_spared(o, spared, ret);
    if (victim && o->undeleted)
        describe_undeleted(o, ret);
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
    if (victim && (ret->action == DC_WS_SCHEDULE_REST || o->refusal[0])) {
        ret->action = DC_WS_SCHEDULE_REMOVE;
        ret->victim = victim;
    }
}
