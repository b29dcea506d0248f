// SPDX-License-Identifier: Apache-2.0
/*
 * exports/drills/drill_plan.c - schedules restore tests (drills), decides each backup's
 * result, and reports it. Field names are defined in deploy/crds/volumeexports.yaml.
 */
#include "exports/drills/drill.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "exports/backups/bucket_status.h"
#include "exports/bucket_layout.h"
#include "exports/drills/drill_record.h"

#define CONDITION "Proven"

/*
 * A failed drill is retried after this delay, which doubles each time, or at its next scheduled
 * time if that is sooner.
 */
#define RETRY_S         INT64_C(3600)
#define RETRY_DOUBLINGS 10
/* The least time between two drills that nobody has scheduled or requested. */
#define UNASKED_S   (24 * 3600)
#define GRACE_MIN_S 120
/* Without spec.drill.timeoutSeconds, a drill fails after this long without progress. */
#define STALL_HOURS 6
#define STALL_S     (STALL_HOURS * INT64_C(3600))
/* After an outage of the controller, the Population needs a moment to show the progress. */
#define STALL_CONFIRM_MS 300000
/* The status is large, so progress is recorded in it at most this often. */
#define PROGRESS_STEP_S 600
/* Kept short, because each of over a thousand status entries may have such a message. */
#define DAMAGE_SIZE  300
#define MESSAGE_SIZE 1200

void dc_ex_drill_memory_done(struct dc_ex_drill_memory *m)
{
    json_decref(m->volumes);
    *m = (struct dc_ex_drill_memory){0};
}

void dc_ex_drill_done(struct dc_ex_drill *d)
{
    json_decref(d->status);
}

static json_t *get_running_drill(const struct dc_ex_drill *d)
{
    return json_object_get(d->status, "running");
}

static const char *get_backup(const struct dc_ex_drill *d)
{
    return dc_json_text_or_empty(d->status, "running.backup");
}

const json_t *dc_ex_drill_get_volume(const struct dc_ex_drill *d)
{
    return json_array_get(d->memory->volumes, (size_t)dc_json_int(d->status, "running.volume"));
}

static bool has_user_timeout(const struct dc_ex_drill *d)
{
    return dc_json_at(d->export, "spec.drill.timeoutSeconds") != NULL;
}

static int64_t get_timeout(const struct dc_ex_drill *d)
{
    return has_user_timeout(d) ? dc_json_int(d->export, "spec.drill.timeoutSeconds") : STALL_S;
}

/* Returns the time from which the timeout counts. */
static int64_t get_timeout_start(const struct dc_ex_drill *d)
{
    const bool counts_from_progress =
        !has_user_timeout(d) && dc_json_str(d->status, "running.progressTime");

    return dc_time_s(d->status,
                     counts_from_progress ? "running.progressTime" : "running.startTime");
}

static int64_t get_timeout_end(const struct dc_ex_drill *d)
{
    return get_timeout_start(d) + get_timeout(d);
}

/* Takes ownership of `value`. */
static void put_field(struct dc_ex_drill *d, json_t *object, const char *key, json_t *value)
{
    d->incomplete |= !dc_json_put(object, key, value);
}

/* --- From one backup to the next --- */

/*
 * The ID is based on the time, so it is new even after spec.drill was removed and added again.
 * It increases even if the clock goes back.
 */
static void begin_backup(struct dc_ex_drill *d, const char *name, int64_t older)
{
    const int64_t now_s = dc_ex_now(d->view);

    put_field(d, d->status, "id",
              json_integer(DC_MAX(now_s, dc_json_int(d->status, "id") + 1)));
    put_field(d, d->status, "running",
              json_pack("{ss so si sI}", "backup", name, "startTime", dc_time_to_json(now_s),
                        "volume", 0, "older", (json_int_t)older));
}

/* Ends the drill. `failure` is NULL if every tested backup got a result. */
static void end_drill(struct dc_ex_drill *d, const char *failure)
{
    const int64_t now_s = dc_ex_now(d->view),
                  failures = dc_json_int(d->status, "failure.count");

    (void)json_object_del(d->status, "running");
    if (!failure) {
        (void)json_object_del(d->status, "failure");
        put_field(d, d->status, "completionTime", dc_time_to_json(now_s));
        return;
    }
    put_field(
        d, d->status, "failure",
        json_pack("{ss sI so}", "message", failure, "count", (json_int_t)failures + 1,
                  "retryTime",
                  dc_time_to_json(now_s + (RETRY_S << DC_MIN(failures, RETRY_DOUBLINGS)))));
}

static void test_next_older_backup(struct dc_ex_drill *d)
{
    const int64_t older = dc_json_int(d->status, "running.older");
    const char *next =
        dc_ex_next_backup_to_test(d->export, d->list, dc_time_s(d->status, "startTime"));

    if (next && older < dc_json_int(d->export, "spec.drill.olderBackups"))
        begin_backup(d, next, older + 1);
    else
        end_drill(d, NULL);
}

static void record_drill_result(struct dc_ex_drill *d, enum dc_ex_drill_outcome outcome,
                                const char *why)
{
    d->incomplete |=
        !dc_ex_record_drill_outcome(d->list, get_backup(d), outcome, why, dc_ex_now(d->view));
}

static void record_backup_passed(struct dc_ex_drill *d, struct dc_outcome *out)
{
    dc_add_event(out, DC_KUBE_NORMAL, "BackupRestored",
                 "a drill has restored backup %s, and all its volumes match their checksums",
                 get_backup(d));
    if (dc_json_int(d->status, "running.older") == 0)
        d->restored_s = dc_ex_now(d->view);
    record_drill_result(d, DC_EX_RESTORED, NULL);
    test_next_older_backup(d);
}

/* Differences that are the backup's fault fail the restore, so these are not damage. */
static void record_volume_restored(struct dc_ex_drill *d, const char *differences,
                                   struct dc_outcome *out)
{
    const int64_t next = dc_json_int(d->status, "running.volume") + 1;
    char message[MESSAGE_SIZE];

    if (d->volume.why[0]) {
        (void)snprintf(message, sizeof message, "backup %.253s, %.900s", get_backup(d),
                       differences);
        dc_add_event(out, DC_KUBE_WARNING, "RestoreDiffers", "%s", message);
        if (!json_object_get(d->status, "differences"))
            put_field(d, d->status, "differences", json_string(message));
    }
    if ((size_t)next == json_array_size(d->memory->volumes))
        record_backup_passed(d, out);
    else
        put_field(d, get_running_drill(d), "volume", json_integer(next));
}

static void record_backup_failed(struct dc_ex_drill *d, const char *why, struct dc_outcome *out)
{
    char damage[DAMAGE_SIZE];

    (void)dc_escape_unprintable(why, damage, sizeof damage);
    dc_add_event(out, DC_KUBE_WARNING, "BackupDamaged", "backup %s cannot be restored: %s",
                 get_backup(d), why);
    record_drill_result(d, DC_EX_DAMAGED, damage);
    test_next_older_backup(d);
}

static void abandon_drill(struct dc_ex_drill *d, const char *why, struct dc_outcome *out)
{
    char message[MESSAGE_SIZE];

    (void)snprintf(message, sizeof message, "the drill of backup %.253s has no result: %.900s",
                   get_backup(d), why);
    dc_add_event(out, DC_KUBE_WARNING, "DrillFailed", "%s", message);
    record_drill_result(d, DC_EX_UNDECIDED, NULL);
    end_drill(d, message);
}

/* Returns true if the backup in progress has this reason in its Ready condition. */
static bool has_waiting_backup(const struct dc_ex_drill *d, const char *reason)
{
    return dc_json_text_is(dc_json_condition(d->child, "Ready"), "reason", reason);
}

static bool is_backup_stuck(const struct dc_ex_drill *d)
{
    return d->demand == DC_EX_LACKS_QUOTA || has_waiting_backup(d, "CopyFailed") ||
           has_waiting_backup(d, "CopyStalled");
}

/*
 * Returns true if the drill should yield to a backup, which may need the quota or space that
 * the drill's PVC uses. A PVC that has received data is given up only for a backup that is
 * stuck.
 */
static bool should_yield_to_backup(const struct dc_ex_drill *d)
{
    if (d->volume.state == DC_EX_DRILL_FILLING || d->volume.progress_s > 0)
        return is_backup_stuck(d);
    return is_backup_stuck(d) || d->demand == DC_EX_TAKES_QUOTA ||
           has_waiting_backup(d, "Copying");
}

/* Returns what is blocking the drill, or "". */
static const char *find_blocker(const struct dc_ex_drill *d)
{
    if (d->leftovers.why[0])
        return d->leftovers.why;
    if (d->memory->failure.reason[0])
        return d->memory->failure.text;
    if (get_running_drill(d) && is_backup_stuck(d))
        return "it was stopped to free storage for a backup that could not copy its volumes";
    return d->volume.state == DC_EX_DRILL_HINDERED ? d->volume.why : "";
}

static void fail_with_timeout(struct dc_ex_drill *d, struct dc_outcome *out)
{
    const char *why = find_blocker(d);
    const json_t *told = dc_json_condition(d->export, CONDITION);
    char text[MESSAGE_SIZE];

    /*
     * Fall back to the stored condition, since a restart or a failed status update clears the
     * in-memory reason.
     */
    if (!why[0] && dc_json_text_is(told, "reason", "DrillWaiting"))
        why = dc_json_text_or_empty(told, "message");
    if (!why[0] && d->leftovers.remain)
        why = "the PVC of an earlier drill has not been deleted; a pod may be using it";
    if (has_user_timeout(d))
        (void)snprintf(text, sizeof text, "spec.drill.timeoutSeconds has elapsed: %s",
                       why[0] ? why
                              : "raise it if the volumes need longer, or remove it to let a "
                                "drill continue while it makes progress");
    else
        (void)snprintf(text, sizeof text, "there was no progress for %d hours: %s", STALL_HOURS,
                       why[0] ? why : d->volume.why);
    abandon_drill(d, text, out);
}

static bool has_timed_out(const struct dc_ex_drill *d, struct dc_outcome *out)
{
    return dc_ex_now(d->view) > get_timeout_end(d) &&
           (has_user_timeout(d) || dc_is_overdue(out, d->view, "drill", STALL_CONFIRM_MS));
}

static void record_progress(struct dc_ex_drill *d)
{
    const int64_t progress_s =
        d->volume.state == DC_EX_DRILL_FILLED ? dc_ex_now(d->view) : d->volume.progress_s;

    if (!has_user_timeout(d) && progress_s >= get_timeout_start(d) + PROGRESS_STEP_S)
        put_field(d, get_running_drill(d), "progressTime", dc_time_to_json(progress_s));
}

/*
 * Observes the backup under test. The in-memory state is reset if it belongs to a different
 * backup or ID than the status.
 */
static void observe_backup(struct dc_ex_drill *d)
{
    struct dc_ex_drill_memory *m = d->memory;
    const int64_t id = dc_json_int(d->status, "id");

    d->name[0] = '\0';
    d->volume = (struct dc_ex_drill_volume){0};
    if (m->id != id || strcmp(m->backup, get_backup(d)) != 0) {
        dc_ex_drill_memory_done(m);
        m->id = id;
        (void)snprintf(m->backup, sizeof m->backup, "%s", get_backup(d));
    }
    if (get_running_drill(d))
        dc_ex_drill_name(d->export, id, dc_json_int(d->status, "running.volume"), d->name);
    if (dc_ex_drill_get_volume(d))
        dc_ex_drill_observe_volume(d->view, d->export, d->name, dc_ex_drill_get_volume(d),
                                   &d->volume);
    dc_ex_drill_find_leftovers(d->view, d->export, d->name, &d->leftovers);
}

static void follow_backup(struct dc_ex_drill *d, struct dc_outcome *out)
{
    char why[MESSAGE_SIZE];

    observe_backup(d);
    record_progress(d);
    (void)snprintf(why, sizeof why, "volume %.253s: %s",
                   dc_json_text_or_empty(dc_ex_drill_get_volume(d), "name"), d->volume.why);
    if (!dc_json_find(d->list, "name", get_backup(d)))
        test_next_older_backup(d); /* Without retention, old backups drop off the list. */
    else if (d->memory->obstacle[0])
        (d->memory->is_damage ? record_backup_failed : abandon_drill)(d, d->memory->obstacle,
                                                                      out);
    else if (d->volume.state == DC_EX_DRILL_DAMAGED)
        record_backup_failed(d, why, out);
    else if (d->volume.state == DC_EX_DRILL_FAILED)
        abandon_drill(d, why, out);
    else if (d->volume.state == DC_EX_DRILL_FILLED)
        record_volume_restored(d, why, out);
    else if (has_timed_out(d, out))
        fail_with_timeout(d, out);
    else if ((d->volume.state == DC_EX_DRILL_FILLING ||
              d->volume.state == DC_EX_DRILL_HINDERED) &&
             should_yield_to_backup(d))
        /* Changing the ID turns the drill's PVC into a leftover, which gets deleted. */
        put_field(d, d->status, "id", json_integer(dc_json_int(d->status, "id") + 1));
}

/* --- The schedule --- */

static bool has_new_request(const struct dc_ex_drill *d)
{
    const char *request = dc_json_str(d->export, "spec.drill.request");

    return request && !dc_json_text_is(d->status, "request", request);
}

static const char *get_schedule(const struct dc_ex_drill *d)
{
    const char *schedule = dc_json_str(d->export, "spec.drill.schedule");

    return schedule ? schedule : DC_SCHEDULE_MANUAL;
}

/*
 * Unless drills run only on request, the first one is due as soon as a backup exists.
 * Otherwise, one also runs when the last verified backup has expired, which would stay forever
 * without it.
 */
static int64_t find_due_time(const struct dc_ex_drill *d)
{
    const int64_t now_s = dc_ex_now(d->view), last_s = dc_time_s(d->status, "startTime");
    const int64_t retry_s = dc_time_s(d->status, "failure.retryTime");

    if (d->invalid.kind != DC_OK || get_running_drill(d) || json_array_size(d->list) == 0)
        return DC_EX_NEVER;
    if (has_new_request(d))
        return now_s;
    const bool is_manual = strcmp(get_schedule(d), DC_SCHEDULE_MANUAL) == 0;
    const json_t *awaiting = is_manual ? dc_ex_find_backup_awaiting_drill(d->list) : NULL;
    if (awaiting && retry_s == 0)
        return DC_MAX(last_s, dc_time_s(awaiting, "restoreTime")) + UNASKED_S;
    if (last_s == 0)
        return is_manual ? DC_EX_NEVER : now_s;
    const int64_t due_s = dc_schedule_due(&d->cron, last_s, now_s);
    return retry_s > 0 ? DC_MIN(due_s, retry_s) : due_s;
}

static int64_t find_deadline(const struct dc_ex_drill *d)
{
    const int64_t since_s =
        DC_MAX(dc_time_s(d->status, "completionTime"), dc_time_s(d->status, "enabledTime"));
    const int64_t overdue_s = dc_schedule_overdue(&d->cron, since_s, GRACE_MIN_S);

    return (overdue_s == DC_SCHEDULE_NEVER ? since_s : overdue_s) + get_timeout(d);
}

static void follow_drills(struct dc_ex_drill *d, json_t *spec, struct dc_outcome *out)
{
    const int64_t now_s = dc_ex_now(d->view);
    const json_t *before = dc_json_at(d->export, "status.drill");
    /* dc_schedule_read() accepts @manual only from an object that has a source. */
    dc_autojson json_t *timed =
        json_pack("{s{s{} ss sO*}}", "spec", "source", "schedule", get_schedule(d), "timeZone",
                  dc_json_at(d->export, "status.timeZone"));

    d->status = before ? json_deep_copy(before)
                       : json_pack("{so}", "enabledTime", dc_time_to_json(now_s));
    (void)dc_schedule_read(timed, now_s, &d->cron, &d->invalid);
    d->cron.empty_until_s =
        dc_time_s(dc_view_get(d->view, DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(d->export),
                              dc_json_str(d->export, "spec.source.name")),
                  "status.emptyUntil");
    if (get_running_drill(d)) {
        follow_backup(d, out);
    } else if (find_due_time(d) <= now_s) {
        const json_t *latest = json_array_get(d->list, json_array_size(d->list) - 1);

        put_field(d, d->status, "startTime", dc_time_to_json(now_s));
        (void)json_object_del(d->status, "differences");
        if (has_new_request(d))
            put_field(d, d->status, "request", json_incref(json_object_get(spec, "request")));
        begin_backup(d, dc_json_text_or_empty(latest, "name"), 0);
    }
    d->due_s = find_due_time(d);
    put_field(d, d->status, "deadline", dc_time_to_json(find_deadline(d)));
}

enum dc_ex_drill_step dc_ex_drill_choose_step(const struct dc_ex_drill *d)
{
    if (d->leftovers.import)
        return DC_EX_DRILL_STEP_DELETE;
    if (get_running_drill(d) && !d->memory->volumes)
        return DC_EX_DRILL_STEP_LOAD;
    return dc_ex_drill_get_volume(d) && d->volume.state == DC_EX_DRILL_ABSENT &&
                   !d->leftovers.remain && !should_yield_to_backup(d)
               ? DC_EX_DRILL_STEP_CREATE
               : DC_EX_DRILL_STEP_NONE;
}

void dc_ex_drill_advance(struct dc_ex_drill *d, struct dc_outcome *out)
{
    json_t *spec = dc_json_at(d->export, "spec.drill");

    d->restored_s = dc_time_s(d->export, "status.lastRestoreTime");
    dc_ex_inherit_suspicion(d->list);
    if (json_object_get(spec, "schedule") || dc_ex_find_backup_awaiting_drill(d->list))
        follow_drills(d, spec, out);
    observe_backup(d);
    if (dc_ex_drill_choose_step(d) == DC_EX_DRILL_STEP_NONE)
        dc_ex_forget_failure(&d->memory->failure);
    out->incomplete |= d->incomplete;
}

/* --- The condition --- */

/* Writes a message to `ret` and returns the condition reason, or NULL if nothing is wrong. */
static const char *describe_problem(const struct dc_ex_drill *d, const json_t *status,
                                    char ret[MESSAGE_SIZE])
{
    const char *damaged;
    const char *hindrance = find_blocker(d);
    const char *failure = dc_json_text_or_empty(d->status, "failure.message");

    if (dc_ex_count_backups_with_problem(d->export, status, DC_EX_HARM_DAMAGE, &damaged) > 0) {
        (void)snprintf(ret, MESSAGE_SIZE, DC_EX_DAMAGE_TEXT, damaged,
                       dc_json_text_or_empty(dc_json_find(d->list, "name", damaged), "damage"));
        return "Damaged";
    }
    if (d->invalid.kind != DC_OK) {
        (void)snprintf(ret, MESSAGE_SIZE, "spec.drill: %s", d->invalid.msg);
        return "InvalidSchedule";
    }
    if (dc_ex_now(d->view) > dc_time_s(d->status, "deadline")) {
        (void)snprintf(ret, MESSAGE_SIZE, "a complete drill was due by %.40s: %.1100s",
                       dc_json_text_or_empty(d->status, "deadline"),
                       hindrance[0]           ? hindrance
                       : failure[0]           ? failure
                       : get_running_drill(d) ? "it is still running"
                                              : "there is no backup");
        return "DrillOverdue";
    }
    if (hindrance[0]) {
        (void)snprintf(ret, MESSAGE_SIZE, "the drill is waiting: %s", hindrance);
        return "DrillWaiting";
    }
    (void)snprintf(ret, MESSAGE_SIZE, "%s", failure);
    return failure[0] ? "DrillFailed" : NULL;
}

static const char *describe_progress(const struct dc_ex_drill *d, char ret[MESSAGE_SIZE])
{
    char time[DC_RFC3339_SIZE];

    dc_clock_rfc3339(d->restored_s * 1000, false, time);
    if (get_running_drill(d)) {
        (void)snprintf(ret, MESSAGE_SIZE, "backup %.253s is being restored into PVC %s",
                       get_backup(d), d->name);
        return "Restoring";
    }
    if (d->restored_s == 0) {
        (void)snprintf(ret, MESSAGE_SIZE, "no drill has restored the latest backup yet");
        return "NotRestored";
    }
    (void)snprintf(ret, MESSAGE_SIZE, "a drill last restored the latest backup at %s", time);
    return "Restored";
}

static void set_condition(const struct dc_ex_drill *d, struct dc_outcome *out)
{
    const json_t *before = dc_json_condition(d->export, CONDITION);
    char message[MESSAGE_SIZE];
    const char *problem = describe_problem(d, out->status, message);
    const char *reason = problem ? problem : describe_progress(d, message);
    const bool waits = strcmp(reason, "DrillWaiting") == 0;

    dc_set_condition(out, d->view, d->export, CONDITION,
                     d->restored_s > 0 &&
                         (!problem || (waits && !json_object_get(d->status, "failure"))),
                     reason, message);
    /* Damage and failures already have an event for each backup. */
    if (problem && !dc_json_text_is(before, "reason", reason) &&
        strcmp(reason, "Damaged") != 0 && strcmp(reason, "DrillFailed") != 0)
        dc_add_event(out, DC_KUBE_WARNING, reason, "%s", message);
}

void dc_ex_drill_report(const struct dc_ex_drill *d, struct dc_outcome *out)
{
    if (d->restored_s > 0)
        (void)dc_json_put(out->status, "lastRestoreTime", dc_time_to_json(d->restored_s));
    if (!d->status)
        return;
    (void)json_object_set(out->status, "drill", d->status);
    set_condition(d, out);
}

void dc_ex_drill_set_timer(const struct dc_ex_drill *d, struct dc_outcome *out)
{
    const int64_t deadline_s = dc_time_s(d->status, "deadline");

    if (dc_ex_now(d->view) <= deadline_s)
        dc_ex_wake_at(out, d->view, deadline_s + 1);
    if (get_running_drill(d) && dc_ex_now(d->view) <= get_timeout_end(d))
        dc_ex_wake_at(out, d->view, get_timeout_end(d) + 1);
    else if (d->status)
        dc_ex_wake_at(out, d->view, d->due_s);
}
