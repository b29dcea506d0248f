// SPDX-License-Identifier: Apache-2.0
/* exports/backups/schedule_plan.c - decides when backups are stored, and may be deleted. */
#include "exports/backups/schedule.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "exports/backups/backup_list.h"
#include "exports/bucket_layout.h"
#include "exports/transfer/bucket_calls.h"

/*
 * How long a backup may go without progress before it is abandoned for a later snapshot:
 * SILENT_S, unless it reports an error. Then it gets as long as the work has taken that would
 * be lost, between FAILING_S and SILENT_S.
 */
#define FAILING_S 3600
#define SILENT_S  (24 * 3600)

enum dc_ex_child dc_ex_classify_child(const json_t *export, const json_t *child,
                                      bool source_exists)
{
    const json_t *ready = dc_json_condition(child, "Ready");

    if (!child)
        return DC_EX_CHILD_NONE;
    if (dc_ex_has_stored(child))
        return DC_EX_CHILD_DONE;
    if (!dc_json_text_is(child, "status.phase", "Pending") ||
        dc_json_text_is(ready, "reason", "Starting"))
        return DC_EX_CHILD_WORKS;
    /* The prefix may contain this export's own backup, which an earlier listing had missed. */
    if (dc_json_text_is(ready, "reason", DC_EX_PREFIX_TAKEN))
        return dc_json_find(dc_json_at(export, "status.snapshots"), "name",
                            dc_ex_source_name(child))
                   ? DC_EX_CHILD_DONE
                   : DC_EX_CHILD_REFUSED;
    if (!source_exists)
        return DC_EX_CHILD_ORPHANED;
    return dc_json_text_is(ready, "reason", "Copying") ? DC_EX_CHILD_WORKS : DC_EX_CHILD_FAILS;
}

bool dc_ex_has_owned_url(const json_t *export)
{
    const char *uid = dc_json_str(export, "status.urlOwner");

    if (uid)
        return dc_json_text_is(export, "metadata.uid", uid);
    /* Releases up to 0.6.0 did not record it. */
    return dc_json_str(export, "status.replacedOwner") ||
           json_array_size(dc_json_at(export, "status.snapshots")) > 0;
}

bool dc_ex_may_replace_owner(const json_t *export, const char *uid, const json_t *owner)
{
    return uid[0] && (!owner || dc_json_is_deleting(owner)) && !dc_ex_has_owned_url(export);
}

bool dc_ex_may_delete_backups(const struct dc_ex_scheduled *o, bool is_recovering)
{
    return o->url != DC_EX_URL_UNKNOWN && o->child == DC_EX_CHILD_NONE && !o->storing[0] &&
           !is_recovering;
}

/* --- The plan --- */

static void describe_lateness(const struct dc_ex_scheduled *o, struct dc_ex_schedule_plan *p)
{
    char deadline[DC_RFC3339_SIZE];

    dc_clock_rfc3339(o->deadline_s * 1000, false, deadline);
    if (o->child == DC_EX_CHILD_NONE)
        dc_plan_condition(
            &p->condition, false, "Overdue",
            "a complete backup was due by %s, and the schedule has taken no snapshot for "
            "it: check the schedule with kubectl describe workloadsnapshots",
            deadline);
    else if (o->child_waits)
        dc_plan_condition(&p->condition, false, "Overdue",
                          "a complete backup was due by %s, and snapshot %s is waiting: %s",
                          deadline, o->storing, o->message);
    else
        dc_plan_condition(
            &p->condition, false, "Overdue",
            "a complete backup was due by %s, and snapshot %s is still being stored: "
            "kubectl get volumeexports shows the progress",
            deadline, o->storing);
}

static void describe_lock(const struct dc_ex_scheduled *o, struct dc_ex_schedule_plan *p)
{
    const size_t len = strlen(p->condition.message);
    char until[DC_RFC3339_SIZE];

    dc_clock_rfc3339(o->locked_until_s * 1000, false, until);
    if (strcmp(p->condition.reason, DC_EX_ON_SCHEDULE) == 0)
        (void)snprintf(p->condition.message + len, sizeof p->condition.message - len,
                       "; %s is deleted when its lock expires at %s", o->locked, until);
}

static void describe_health(const struct dc_ex_scheduled *o, bool failed,
                            struct dc_ex_schedule_plan *p)
{
    if (failed)
        dc_plan_condition(&p->condition, false, o->failure, "%s", o->failure_text);
    else if (o->child == DC_EX_CHILD_REFUSED)
        dc_plan_condition(
            &p->condition, false, DC_EX_PREFIX_TAKEN,
            "snapshot %s is skipped, and the next one is tried. This concerns only "
            "the prefix with that snapshot's name: %s",
            o->storing, o->message);
    else if (o->child == DC_EX_CHILD_FAILS || o->child == DC_EX_CHILD_ORPHANED)
        dc_plan_condition(&p->condition, false, "Waiting", "snapshot %s is not stored yet: %s",
                          o->storing, o->message);
    else if (o->volume_error && !o->problem[0])
        dc_plan_condition(&p->condition, false, "Incomplete",
                          "the latest backup, %s, lacks PVC %s, which could not be read: %s",
                          o->last, o->missing, o->volume_error);
    else if (o->missing[0] && !o->problem[0])
        dc_plan_condition(
            &p->condition, false, "Incomplete",
            "the latest backup, %s, lacks PVC %s: see status.excludedVolumes of that "
            "WorkloadSnapshot. Earlier backups with the PVC are kept",
            o->last, o->missing);
    else if (o->problem[0])
        dc_plan_condition(&p->condition, false, o->problem, "%s", o->problem_text);
    else if (o->now_s > o->deadline_s)
        describe_lateness(o, p);
    else if (o->child_waits)
        dc_plan_condition(&p->condition, o->has_backup, DC_EX_ON_SCHEDULE,
                          "snapshot %s is waiting: %s", o->storing, o->message);
    else if (o->child == DC_EX_CHILD_WORKS)
        dc_plan_condition(&p->condition, o->has_backup, DC_EX_ON_SCHEDULE,
                          "snapshot %s is being stored", o->storing);
    else if (o->last[0])
        dc_plan_condition(&p->condition, o->has_backup, DC_EX_ON_SCHEDULE,
                          "the latest snapshot in the bucket is %s", o->last);
    else
        dc_plan_condition(&p->condition, false, DC_EX_ON_SCHEDULE,
                          "no snapshot is in the bucket yet");
}

/* Returns the time at which a child without progress may be abandoned. */
static int64_t get_abandon_time(const struct dc_ex_scheduled *o)
{
    const int64_t failing_s = DC_MIN(DC_MAX(o->progress_s - o->began_s, FAILING_S), SILENT_S);

    return o->progress_s + (o->child == DC_EX_CHILD_FAILS ? failing_s : SILENT_S) + 1;
}

static bool should_abandon_child(const struct dc_ex_scheduled *o)
{
    return o->child == DC_EX_CHILD_REFUSED || o->child == DC_EX_CHILD_ORPHANED ||
           o->now_s >= get_abandon_time(o);
}

static enum dc_ex_schedule_action follow_child(const struct dc_ex_scheduled *o)
{
    bool has_later = o->next[0] && strcmp(o->next, o->storing) != 0;

    return o->child == DC_EX_CHILD_DONE || (has_later && should_abandon_child(o))
               ? DC_EX_SCHEDULE_END
               : DC_EX_SCHEDULE_NO_ACTION;
}

static enum dc_ex_schedule_action choose_action(const struct dc_ex_scheduled *o)
{
    if (o->is_dormant && !o->last[0] && !o->next[0])
        return DC_EX_SCHEDULE_NO_ACTION;
    if (o->url == DC_EX_URL_UNKNOWN || (o->url == DC_EX_URL_STALE && o->next[0]))
        return o->has_credentials ? DC_EX_SCHEDULE_RESERVE : DC_EX_SCHEDULE_CREDENTIALS;
    return o->next[0] && !o->awaits_sync ? DC_EX_SCHEDULE_STORE : DC_EX_SCHEDULE_NO_ACTION;
}

void dc_ex_plan_schedule(const struct dc_ex_scheduled *o, struct dc_ex_schedule_plan *ret)
{
    const bool has_child = o->child != DC_EX_CHILD_NONE;
    const enum dc_ex_schedule_action wanted = has_child ? follow_child(o) : choose_action(o);
    const bool failed = wanted != DC_EX_SCHEDULE_NO_ACTION && o->failure[0];

    *ret = (struct dc_ex_schedule_plan){.wake_s = DC_EX_NEVER, .storing = ""};
    if (o->child == DC_EX_CHILD_UNKNOWN) {
        ret->storing = o->storing;
        dc_plan_condition(&ret->condition, false, "Waiting",
                          "the state of the current backup is not known yet");
        return;
    }
    /* Keep status.storing, because a newly created child may not be in the cache yet. */
    if (has_child || strcmp(o->storing, o->next) == 0)
        ret->storing = o->storing;
    else if (wanted == DC_EX_SCHEDULE_STORE)
        ret->storing = o->next;
    ret->needs_url = wanted == DC_EX_SCHEDULE_CREDENTIALS || wanted == DC_EX_SCHEDULE_RESERVE;
    describe_health(o, failed, ret);
    if (o->now_s <= o->deadline_s)
        ret->wake_s = o->deadline_s + 1;
    if (o->locked && o->locked[0])
        describe_lock(o, ret);
    if (has_child && o->now_s < get_abandon_time(o))
        ret->wake_s = DC_MIN(ret->wake_s, get_abandon_time(o));
    if (failed && o->now_s < o->retry_s)
        ret->wake_s = DC_MIN(ret->wake_s, o->retry_s);
    else
        ret->action = wanted;
}
