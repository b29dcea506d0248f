// SPDX-License-Identifier: Apache-2.0
/* snapshots/schedule_plan.c - see schedule_plan.h. */
#include "snapshots/schedule_plan.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"

/* A time that is further ahead than this is of a clock that was wrong. */
#define SKEW_S 60
/* A snapshot is overdue one period after it was due, but a monthly one should not take a month to be missed. */
#define GRACE_MAX_S (INT64_C(6) * 3600)
/* Snapshots in a row that wait for their storage. More would only add to its load. */
#define UNREADY_MAX 3

/* What the snapshots of the schedule come to. NULL: there is none. */
struct sum {
    const struct dc_ws_taken *ended, *whole; /* the latest */
    const struct dc_ws_taken *unready;       /* the oldest of those that hold up the next */
    size_t n_unready;
    int64_t busy_until_s; /* one is being taken; DC_SCHEDULE_NEVER: until it says otherwise */
};

static struct sum sum_up(const struct dc_ws_scheduled *o)
{
    struct sum s = {0};

    for (size_t i = 0; i < o->n_taken; i++) {
        const struct dc_ws_taken *t = &o->taken[i];

        if (t->whole && t->time_s <= o->now_s + SKEW_S)
            s.whole = t;
        if (t->succeeded)
            s.n_unready = 0;
        if (t->ended)
            s.ended = t;
        else if (t->time_s == 0)
            s.busy_until_s = DC_SCHEDULE_NEVER;
        else if (t->deadline_s > o->now_s && t->deadline_s <= o->now_s + o->deadline_s + SKEW_S)
            s.busy_until_s = DC_MAX(s.busy_until_s, t->deadline_s);
        else if (s.n_unready++ == 0)
            s.unready = t;
    }
    return s;
}

static bool is_ever_due(const struct dc_ws_scheduled *o)
{
    return !o->problem[0] && dc_schedule_next(&o->schedule, o->now_s) != DC_SCHEDULE_NEVER;
}

static int64_t find_overdue(const struct dc_ws_scheduled *o, int64_t success_s)
{
    const int64_t since_s = success_s > 0 ? success_s : o->created_s;

    if (!is_ever_due(o))
        return since_s;
    const int64_t due_s = dc_schedule_next(&o->schedule, since_s);
    const int64_t period_s = dc_schedule_next(&o->schedule, due_s) - due_s;
    return due_s + DC_MIN(period_s, GRACE_MAX_S) + o->deadline_s;
}

__attribute__((format(printf, 4, 5))) static void say(struct dc_ws_schedule_plan *p, bool is,
                                                      const char *reason, const char *fmt, ...)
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
        say(p, false, "InvalidSchedule", "%s", o->problem);
    else if (!is_ever_due(o))
        say(p, false, "InvalidSchedule",
            "spec.schedule names no time that ever comes; expected a date that exists");
    else if (o->refusal[0])
        say(p, false, "Refused", "%s", o->refusal);
    else if (o->suspended)
        say(p, false, "Suspended", "spec.suspend is true");
    else if (s->n_unready >= UNREADY_MAX)
        say(p, false, "Stalled",
            "%zu snapshots are taken and cannot be read, so no other one is started: look at "
            "%s, and delete it if its storage will never complete it",
            s->n_unready, s->unready->name);
    else if (s->ended && !s->ended->succeeded)
        say(p, false, "LastFailed", "the latest snapshot failed: look at %s", s->ended->name);
    else if (s->ended && s->ended->missing)
        say(p, false, "Incomplete", "the latest snapshot lacks claim %s: look at %s",
            s->ended->missing, s->ended->name);
    else if (s->ended && !s->ended->whole)
        say(p, false, "Incomplete", "the latest snapshot cannot be restored: look at %s",
            s->ended->name);
    else if (o->now_s >= p->overdue_s)
        say(p, false, "Overdue", "no snapshot was completed in time; %s%s",
            s->whole ? "the latest is " : "there is none", s->whole ? s->whole->name : "");
    else if (s->ended)
        say(p, true, "OnSchedule", "the latest snapshot is %s", s->ended->name);
    else if (o->n_taken > 0)
        say(p, true, "OnSchedule", "the first snapshot is not complete yet");
    else
        say(p, true, "OnSchedule", "no snapshot was due yet");
}

static void describe_spared(const struct dc_ws_scheduled *o, const struct dc_ws_taken *spared,
                            struct dc_ws_schedule_plan *p)
{
    const size_t len = strlen(p->message);

    (void)snprintf(p->message + len, sizeof p->message - len,
                   "; %s is the last copy of claim %s, and stays until you delete it",
                   spared->name,
                   dc_ws_find_last_copy(o->taken, o->n_taken, (size_t)(spared - o->taken)));
}

/* Of several that were missed, one is taken. */
static void plan_time(const struct dc_ws_scheduled *o, const struct sum *s,
                      struct dc_ws_schedule_plan *p)
{
    const int64_t next_s =
        o->last_s > o->now_s + SKEW_S ? o->now_s : dc_schedule_next(&o->schedule, o->last_s);

    p->wake_s = next_s > o->now_s ? next_s : s->busy_until_s;
    if (p->wake_s <= o->now_s && s->n_unready >= UNREADY_MAX)
        p->wake_s = DC_SCHEDULE_NEVER;
    if (p->wake_s > o->now_s)
        return;
    p->action = DC_WS_SCHEDULE_TAKE;
    p->due_s = dc_schedule_next(&o->schedule, next_s) > o->now_s ? next_s : o->now_s;
}

void dc_ws_plan_schedule(const struct dc_ws_scheduled *o, struct dc_ws_schedule_plan *ret)
{
    const struct dc_ws_taken *spared;
    const struct dc_ws_taken *victim =
        dc_ws_find_victim(o->taken, o->n_taken, o->keep, &spared);
    const struct sum s = sum_up(o);

    *ret = (struct dc_ws_schedule_plan){.wake_s = DC_SCHEDULE_NEVER,
                                        .success_s = s.whole ? s.whole->time_s : 0};
    ret->overdue_s = find_overdue(o, ret->success_s);
    describe_health(o, &s, ret);
    if (spared)
        describe_spared(o, spared, ret);
    /* One that is on its way is completed even if the schedule was suspended meanwhile: it may exist already. */
    ret->is_starting =
        o->starting == DC_WS_STARTING_UNMARKED ||
        (o->starting == DC_WS_STARTING_ABSENT && !(o->suspended && o->refusal[0]));
    if (ret->is_starting)
        ret->action =
            o->starting == DC_WS_STARTING_ABSENT ? DC_WS_SCHEDULE_CREATE : DC_WS_SCHEDULE_MARK;
    else if (is_ever_due(o) && !o->suspended)
        plan_time(o, &s, ret);
    if (ret->overdue_s > o->now_s)
        ret->wake_s = DC_MIN(ret->wake_s, ret->overdue_s);
    /* A quota may refuse the next one until another is deleted. */
    if (victim && (ret->action == DC_WS_SCHEDULE_REST || o->refusal[0])) {
        ret->action = DC_WS_SCHEDULE_REMOVE;
        ret->victim = victim;
    }
}
