// SPDX-License-Identifier: Apache-2.0
/* exports/schedule_plan.c - see schedule_plan.h. */
#include "exports/schedule_plan.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/num.h"
#include "exports/plan.h"

/* How often the snapshots of the schedule are looked at: schedules have minutes. */
#define LIST_S 30
/* Without progress for so long, a snapshot is given up for a later one: if it fails, and if it says nothing. */
#define FAILING_S 3600
#define SILENT_S  (24 * 3600)

__attribute__((format(printf, 4, 5))) static void report(struct dc_ex_schedule_plan *p, bool is,
                                                         const char *reason, const char *fmt,
                                                         ...)
{
    va_list args;

    p->is_good = is;
    p->reason = reason;
    va_start(args, fmt);
    (void)vsnprintf(p->message, sizeof p->message, fmt, args);
    va_end(args);
}

static void describe_lateness(const struct dc_ex_scheduled *o, struct dc_ex_schedule_plan *p)
{
    char deadline[DC_RFC3339_SIZE];

    dc_clock_rfc3339(o->deadline_s * 1000, false, deadline);
    if (o->child == DC_EX_CHILD_NONE)
        report(p, false, "Overdue",
               "a complete backup was due by %s, and the schedule has taken no snapshot for "
               "it: kubectl describe wsnap says why",
               deadline);
    else
        report(
            p, false, "Overdue",
            "a complete backup was due by %s, and snapshot %s is still being stored: kubectl "
            "get vex shows how far it is",
            deadline, o->storing);
}

static void describe(const struct dc_ex_scheduled *o, bool failed,
                     struct dc_ex_schedule_plan *p)
{
    if (failed)
        report(p, false, o->failure, "%s", o->failure_text);
    else if (o->child == DC_EX_CHILD_REFUSED)
        report(p, false, DC_EX_FOLDER_TAKEN,
               "snapshot %s is left out, and the next one is tried: %s", o->storing,
               o->message);
    else if (o->child == DC_EX_CHILD_FAILS || o->child == DC_EX_CHILD_ORPHANED)
        report(p, false, "Waiting", "snapshot %s is not stored yet: %s", o->storing,
               o->message);
    else if (o->missing[0] && !o->problem[0])
        report(p, false, "Incomplete",
               "the latest backup, %s, lacks claim %s: status.excludedVolumes of that "
               "WorkloadSnapshot says what to do. Earlier backups with the claim stay",
               o->last, o->missing);
    else if (o->problem[0])
        report(p, false, o->problem, "%s", o->problem_text);
    else if (o->now_s > o->deadline_s)
        describe_lateness(o, p);
    else if (o->child == DC_EX_CHILD_WORKS)
        report(p, o->has_backup, DC_EX_ON_SCHEDULE, "snapshot %s is being stored", o->storing);
    else if (o->last[0])
        report(p, o->has_backup, DC_EX_ON_SCHEDULE, "the latest snapshot in the bucket is %s",
               o->last);
    else
        report(p, false, DC_EX_ON_SCHEDULE, "no snapshot is in the bucket yet");
}

static bool is_hopeless(const struct dc_ex_scheduled *o)
{
    return o->child == DC_EX_CHILD_REFUSED || o->child == DC_EX_CHILD_ORPHANED ||
           o->now_s - o->progress_s > (o->child == DC_EX_CHILD_FAILS ? FAILING_S : SILENT_S);
}

static enum dc_ex_schedule_action follow_child(const struct dc_ex_scheduled *o)
{
    bool has_later = o->next[0] && strcmp(o->next, o->storing) != 0;

    return o->child == DC_EX_CHILD_DONE || (has_later && is_hopeless(o)) ? DC_EX_SCHEDULE_END
                                                                         : DC_EX_SCHEDULE_REST;
}

/* What cannot be deleted does not keep others from being stored. */
static enum dc_ex_schedule_action choose_action(const struct dc_ex_scheduled *o)
{
    if (o->url == DC_EX_URL_UNKNOWN || (o->url == DC_EX_URL_STALE && o->next[0]))
        return o->has_login ? DC_EX_SCHEDULE_RESERVE : DC_EX_SCHEDULE_LOGIN;
    if (o->victim[0] && !(o->next[0] && o->failure[0]))
        return o->has_login ? DC_EX_SCHEDULE_REMOVE : DC_EX_SCHEDULE_LOGIN;
    return o->next[0] ? DC_EX_SCHEDULE_STORE : DC_EX_SCHEDULE_REST;
}

void dc_ex_plan_schedule(const struct dc_ex_scheduled *o, struct dc_ex_schedule_plan *ret)
{
    const bool has_child = o->child != DC_EX_CHILD_NONE;
    enum dc_ex_schedule_action wanted = has_child ? follow_child(o) : choose_action(o);
    bool failed = wanted != DC_EX_SCHEDULE_REST && o->failure[0];

    *ret = (struct dc_ex_schedule_plan){.wake_s = o->now_s + LIST_S, .storing = ""};
    /* A child that was just created may not be seen yet. */
    if (has_child || strcmp(o->storing, o->next) == 0)
        ret->storing = o->storing;
    else if (wanted == DC_EX_SCHEDULE_STORE)
        ret->storing = o->next;
    describe(o, failed, ret);
    if (!o->listed)
        ret->action = DC_EX_SCHEDULE_LIST;
    else if (failed && o->now_s < o->retry_s)
        ret->wake_s = DC_MIN(ret->wake_s, o->retry_s);
    else
        ret->action = wanted;
}
