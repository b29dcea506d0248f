// SPDX-License-Identifier: Apache-2.0
/*
 * exports/backups/schedule.c - the reconciler for scheduled backups. Field names are defined in
 * deploy/crds/volumeexports.yaml.
 */
#include "exports/backups/schedule.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "exports/backups/ambiguity.h"
#include "exports/backups/backup_list.h"
#include "exports/backups/backup_readers.h"
#include "exports/backups/bucket_status.h"
#include "exports/backups/child_waits.h"
#include "exports/backups/exceptions.h"
#include "exports/backups/lock_renewal.h"
#include "exports/backups/retention_wait.h"
#include "exports/backups/sync_request.h"
#include "exports/bucket_layout.h"
#include "exports/drills/drill.h"
#include "exports/drills/drill_record.h"
#include "exports/manifests/related_objects.h"
#include "exports/reader/volume.h"
#include "exports/transfer/bucket_calls.h"
#include "exports/transfer/copy_quota.h"
#include "exports/transfer/object_lock.h"
#include "exports/transfer/read_reports.h"
#include "kube/response_status.h"
#include "runtime/names.h"
#include "runtime/progress_tracker.h"
#include "schedules/live_backup.h"
#include "schedules/push_waits.h"
#include "schedules/scheduled_snapshot.h"
#include "schedules/snapshot_losses.h"

/*
 * If a status field is still missing CRD_MS after it was written, an outdated CRD has pruned
 * it. The write is then retried every CRD_RETRY_MS.
 */
#define CRD_MS       5000u
#define CRD_RETRY_MS 60000u

#define TEXT_SIZE 640

struct scheduled_export_state {
    struct dc_ex_bucket bucket;
    struct dc_ex_failure failure;
    /* The schedule's latest snapshot when `failure` was last retried ahead of time. */
    char retried_for[DC_SCHEDULED_NAME_SIZE];
    struct dc_ex_sync sync;

    enum dc_ex_url url;
    /*
     * The UIDs of the export whose owner marker we are about to replace, and of the one that we
     * replaced.
     */
    char rival[DC_UID_SIZE], replaced[DC_UID_SIZE];

    struct dc_ex_renewal renewal;
    struct dc_ex_destination_test destination_test;

    /* Before the first backup, dry runs check the permissions that a backup needs. */
    enum { CHECKS_CHILD, CHECKS_CLONE, ROLE_CHECKED } role_check;
    struct dc_ex_failure role;

    /* The UID of the last child VolumeExport, its progress, and when it last made any. */
    char child[DC_UID_SIZE];
    struct dc_progress_tracker progress;
    int64_t progress_s;

    struct dc_ex_child_waits waits;

    struct dc_ex_drill_memory drill;
};

/* --- Observing --- */

/* Returns the scheduled WorkloadSnapshot, or NULL. `text` is the buffer for o->problem_text. */
static const json_t *observe_schedule(struct dc_view *v, const json_t *export,
                                      char text[DC_EX_SCHEDULE_TEXT], struct dc_ex_scheduled *o)
{
    const char *name = dc_ex_source_name(export);
    const json_t *schedule =
        dc_view_get(v, DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(export), name);
    const json_t *is = dc_json_condition(schedule, "Scheduled");

    o->problem = "";
    o->problem_text = text;
    o->is_dormant =
        dc_json_bool(schedule, "spec.suspend") && !dc_json_at(export, "spec.adoptFrom");
    if (!dc_json_str(schedule, "spec.schedule")) {
        o->problem = "SourceNotFound";
        (void)snprintf(text, DC_EX_SCHEDULE_TEXT, "waiting for WorkloadSnapshot %.253s: %s",
                       name,
                       schedule ? "it has no spec.schedule; create it again with one"
                                : "it does not exist; create it again, or delete this export");
        return NULL;
    }
    if (dc_json_text_is(is, "status", "False")) {
        o->problem = dc_json_text_is(is, "reason", "Degraded") ? "Degraded" : "SourceNotReady";
        (void)snprintf(text, DC_EX_SCHEDULE_TEXT,
                       "WorkloadSnapshot %.253s takes no complete snapshots (%.60s): %.500s",
                       name, dc_json_text_or_empty(is, "reason"),
                       dc_json_text_or_empty(is, "message"));
    }
    return schedule;
}

static bool can_be_stored(const json_t *snapshot)
{
    const enum dc_live_phase phase = dc_get_live_phase(snapshot);

    return phase == DC_LIVE_PREPARING || phase == DC_LIVE_READING ||
           (dc_json_text_is(snapshot, "status.phase", "Succeeded") &&
            dc_json_bool(snapshot, "status.readyToUse"));
}

/* A live snapshot that has ended leaves nothing to store. */
static bool has_source(struct dc_view *v, const json_t *child)
{
    const json_t *snapshot =
        dc_view_get(v, DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(child), dc_ex_source_name(child));

    return dc_snapshot_is_live(snapshot) ? dc_get_live_phase(snapshot) != DC_LIVE_NONE
                                         : snapshot != NULL;
}

/*
 * Returns the oldest ready snapshot that was requested and that `export` has yet to store, or
 * else the latest ready one, or NULL. `export` may be NULL.
 */
static const json_t *find_next_snapshot(struct dc_view *v, const json_t *schedule,
                                        const json_t *export)
{
    const json_t *members = schedule ? dc_scheduled_members(v, schedule) : NULL;
    const json_t *next = NULL;

    for (size_t i = json_array_size(members); i-- > 0;) {
        const json_t *snapshot = json_array_get(members, i);

        if (can_be_stored(snapshot) && (!next || dc_scheduled_is_awaited(export, snapshot)))
            next = snapshot;
    }
    return next;
}

static void record_child_progress(struct scheduled_export_state *s, const json_t *child,
                                  int64_t now_s)
{
    const int64_t progress =
        dc_json_int(child, "status.push.listedFiles") +
        dc_json_int(child, "status.push.storedBytes") +
        dc_json_int(child, "status.push.verifiedBytes") +
        strtol(dc_json_text_or_empty(child, "status.push.progress"), NULL, 10);
    const bool is_new = strcmp(s->child, dc_uid(child)) != 0;

    s->progress_s += dc_ex_take_excused_time(&s->waits, child, now_s);
    if (is_new) {
        (void)snprintf(s->child, sizeof s->child, "%s", dc_uid(child));
        s->progress = (struct dc_progress_tracker){0};
        dc_ex_forget_failure(&s->failure);
        if (s->url == DC_EX_URL_FRESH)
            s->url = DC_EX_URL_STALE;
    }
    if (dc_track_progress(&s->progress, (uint64_t)progress) || is_new)
        s->progress_s = now_s;
}

static void observe_child(struct dc_view *v, const json_t *export, const json_t *child,
                          struct dc_ex_scheduled *o)
{
    const json_t *ready = dc_json_condition(child, "Ready");

    o->storing =
        child ? dc_ex_source_name(child) : dc_json_text_or_empty(export, "status.storing.name");
    o->child = dc_ex_classify_child(export, child, child && has_source(v, child));
    o->message = dc_json_text_or_empty(ready, "message");
    o->child_waits = dc_get_push_wait(child) != NULL;
    o->began_s = dc_time_s(child, "metadata.creationTimestamp");
    o->progress_s = DC_MAX(o->progress_s, dc_ex_get_copy_progress_time(v, child));
}

static bool lacks_bucket_or_secret(const json_t *child)
{
    const json_t *conditions = dc_json_at(child, "status.conditions");

    return dc_json_find(conditions, "reason", "DestinationNotFound") ||
           dc_json_find(conditions, "reason", "SecretNotFound");
}

static void observe_backup_list(const json_t *export, const json_t *list, const json_t *newest,
                                const struct scheduled_export_state *s,
                                struct dc_ex_scheduled *o)
{
    const json_t *last = json_array_get(list, json_array_size(list) - 1);
    const char *missing =
        json_string_value(json_array_get(dc_json_at(last, "missingVolumes"), 0));

    o->next = dc_ex_is_newer_than_backups(list, newest)
                  ? dc_json_text_or_empty(newest, "metadata.name")
                  : "";
    o->last = dc_json_text_or_empty(last, "name");
    o->missing = missing ? missing : "";
    o->volume_error = dc_json_str(last, "volumeError");
    o->locked = s->sync.locked;
    o->locked_until_s = s->sync.locked_until_s;
    o->has_backup = last && dc_ex_last_backup(export, list) > 0;
}

__attribute__((format(printf, 4, 5))) static void set_problem(struct dc_ex_scheduled *o,
                                                              char text[DC_EX_SCHEDULE_TEXT],
                                                              const char *reason,
                                                              const char *fmt, ...)
{
    va_list args;

    o->problem = reason;
    va_start(args, fmt);
    (void)vsnprintf(text, DC_EX_SCHEDULE_TEXT, fmt, args);
    va_end(args);
}

/*
 * Call after observe_schedule(). The first three problems here take precedence over the
 * schedule's.
 */
static void observe_bucket(struct dc_view *v, const json_t *export, const json_t *status,
                           const struct scheduled_export_state *s,
                           char text[DC_EX_SCHEDULE_TEXT], struct dc_ex_scheduled *o)
{
    const json_t *last = dc_json_find(json_object_get(status, "snapshots"), "name", o->last);
    const char *living = dc_ex_find_living_owner(v, export), *lost = "";
    const unsigned last_losses = dc_losses_from_json(dc_json_at(last, "losses"));
    const char *left_out =
        last_losses & DC_LOSS_FILES_OMITTED ? dc_json_str(last, "leftOut") : NULL;
    char losses[DC_LOSSES_TEXT];

    (void)dc_losses_format(last_losses, losses);
    (void)dc_ex_count_backups_with_problem(export, status, DC_EX_HARM_LOSS, &lost);
    if (s->renewal.problem[0])
        set_problem(o, text, "LockNotExtended", "%s", s->renewal.problem);
    else if (living)
        set_problem(o, text, "OwnerExists",
                    "spec.adoptFrom lists the VolumeExport %.64s, which still exists in this "
                    "cluster; delete that one, or remove it from the list",
                    living);
    else if (s->sync.failure.reason[0] && dc_ex_needs_sync(export))
        set_problem(o, text, s->sync.failure.reason, "%s", s->sync.failure.text);
    else if (o->problem[0])
        return;
    else if (s->role.reason[0] && !o->last[0] && !o->storing[0])
        set_problem(o, text, s->role.reason, "%s", s->role.text);
    else if (strcmp(lost, o->last) > 0)
        set_problem(o, text, "BackupLost", "the latest backup, %s, is missing from the bucket",
                    lost);
    else if (dc_json_str(last, "damage"))
        set_problem(o, text, "Damaged",
                    "the latest backup is damaged; the next one is a full backup");
    else if (dc_json_text_is(last, "access", "Newer"))
        set_problem(o, text, "NewerFormat",
                    "the latest backup is in a newer format; the next one is a full backup");
    else if (losses[0] && !o->missing[0])
        set_problem(o, text, "Degraded",
                    "the latest backup, %s, is degraded (%s), and replaces no complete backup. "
                    "%s%.300s" DC_ACCEPT_ADVICE
                    "kubectl decant schedule %s --accept-loss %s -n %s",
                    o->last, losses, left_out ? "Left out of " : "",
                    left_out ? left_out : "Its WorkloadSnapshot reports the cause",
                    dc_ex_source_name(export), losses, dc_namespace(export));
}

/* Pauses new backups while `claim`, which may be NULL, waits to get its own data back. */
static void observe_recovery(const json_t *claim, char text[DC_EX_SCHEDULE_TEXT],
                             struct dc_ex_scheduled *o)
{
    if (claim && o->next[0] && !o->storing[0]) {
        set_problem(
            o, text, "Recovering",
            "nothing is stored or deleted while PVC %s waits for a backup of this schedule",
            dc_name(claim));
        o->next = "";
    }
}

/* --- The status --- */

/* Builds status.storing, or returns NULL if `name` is empty. */
static json_t *build_storing_status(const json_t *export, const json_t *newest,
                                    const char *name)
{
    if (!name[0])
        return NULL;
    if (dc_json_text_is(export, "status.storing.name", name))
        return json_incref(dc_json_at(export, "status.storing"));
    const json_t *snapshot = dc_json_text_is(newest, "metadata.name", name) ? newest : NULL;
    json_t *uid = dc_json_at(snapshot, "status.schedule.uid");
    return json_pack(
        "{ss sO* so*}", "name", name, "captureTime", dc_json_at(snapshot, "status.startTime"),
        "schedule",
        uid ? json_pack("{sO sI}", "uid", uid, "number",
                        (json_int_t)dc_json_int(snapshot, "status.schedule.number"))
            : NULL);
}

/*
 * Returns the time zone, or NULL for UTC. It is kept in the status because backups outlive
 * their schedule.
 */
static const char *find_time_zone(const json_t *export, const json_t *schedule)
{
    return schedule ? dc_json_str(schedule, "spec.timeZone")
                    : dc_json_str(export, "status.timeZone");
}

/*
 * Builds the basic status from the last bucket listing and any backup that the child has stored
 * since.
 */
static json_t *begin_status(const json_t *export, const json_t *schedule, const json_t *child,
                            const struct scheduled_export_state *s)
{
    dc_autojson json_t *list = dc_ex_build_backup_list(export, &s->sync);

    dc_ex_add_stored_backup(export, child, list);
    json_t *status = json_pack(
        "{ss sO so* so ss* ss* ss*}", "phase", "Scheduled", "snapshots", list, "lastBackupTime",
        dc_time_to_json(dc_ex_last_backup(export, list)), "backupDeadline",
        dc_time_to_json(dc_ex_deadline(export, list, schedule)), "timeZone",
        find_time_zone(export, schedule), "urlOwner",
        s->url != DC_EX_URL_UNKNOWN || dc_ex_has_owned_url(export) ? dc_uid(export) : NULL,
        "replacedOwner",
        s->replaced[0] ? s->replaced : dc_json_str(export, "status.replacedOwner"));
    dc_ex_add_bucket_status(export, &s->sync, status);
    return status;
}

static void report_plan(const struct dc_view *v, const json_t *export, const json_t *newest,
                        bool gives_up, const struct dc_ex_schedule_plan *plan,
                        struct dc_outcome *out)
{
    const bool usual = strcmp(plan->condition.reason, DC_EX_ON_SCHEDULE) == 0;

    (void)json_object_update_new(
        out->status,
        json_pack("{so* sO*}", "storing", build_storing_status(export, newest, plan->storing),
                  "givenUp",
                  dc_json_at(export, gives_up ? "status.storing.schedule" : "status.givenUp")));
    dc_ex_set_ready(out, v, export, plan->condition.is,
                    usual ? DC_KUBE_NORMAL : DC_KUBE_WARNING, plan->condition.reason,
                    plan->condition.message);
}

/*
 * Returns true until status.backupDeadline has been stored. An outdated CRD prunes it along
 * with other fields that scheduled backups need, so nothing may be done before then.
 */
static bool waits_for_crd(const struct dc_view *v, const json_t *export,
                          struct dc_ex_schedule_plan *plan, struct dc_outcome *out)
{
    if (dc_json_str(export, "status.backupDeadline"))
        return false;
    if (dc_is_overdue(out, v, "its status", CRD_MS) && !v->last_error) {
        dc_plan_condition(
            &plan->condition, false, "Unsupported",
            "the CRD of VolumeExports is older than the controller, so nothing is "
            "stored. An administrator has to apply deploy/crds");
        dc_wake_in(out, CRD_RETRY_MS);
    }
    return true;
}

/* --- Ownership of the URL --- */

static const char *format_marker_name(const json_t *export, char ret[TEXT_SIZE])
{
    (void)snprintf(ret, TEXT_SIZE, DC_BACKUP_OWNER "-%.200s", dc_ex_source_name(export));
    return ret;
}

static void reserve_url(struct dc_view *v, const json_t *export,
                        struct scheduled_export_state *s, struct dc_outcome *out)
{
    Decant__V1alpha1__ReserveFolderRequest request =
        DECANT__V1ALPHA1__RESERVE_FOLDER_REQUEST__INIT;
    char mark[TEXT_SIZE];

    request.replaces = s->rival;
    dc_ex_reserve_prefix(v, export, &s->bucket, export, format_marker_name(export, mark),
                         &request, &s->failure, out);
}

static void refuse_url(const struct dc_view *v, const json_t *export,
                       struct scheduled_export_state *s, const char *owner_name)
{
    char mark[TEXT_SIZE], text[TEXT_SIZE];

    if (dc_ex_has_owned_url(export))
        (void)snprintf(text, sizeof text,
                       "another %.150s has taken over this url, so this export stores and "
                       "deletes nothing. If the workload "
                       "has moved there, delete this export. To take the url back, delete the "
                       "object %.220s there",
                       owner_name[0] ? owner_name : "writer", format_marker_name(export, mark));
    else
        (void)snprintf(
            text, sizeof text,
            "another %.150s stores snapshots with the same names at this url. Create a "
            "VolumeExport with another url; or stop the other one, and delete the object "
            "%.220s there",
            owner_name[0] ? owner_name : "writer", format_marker_name(export, mark));
    s->url = DC_EX_URL_UNKNOWN;
    dc_ex_record_failure(&s->failure, v, DC_EX_PREFIX_TAKEN, text);
}

/*
 * Reserving the URL is the first use of a destination. Its errors begin with the URL of our
 * marker, which means nothing to users, so point them to their own settings instead.
 */
static void explain_destination_error(const json_t *export, struct dc_ex_failure *failure)
{
    const char *secret = dc_json_str(export, "spec.destination.s3.secretRef");
    const bool blames_secret = secret && strcmp(failure->reason, "AccessDenied") == 0;
    char mark[TEXT_SIZE], text[sizeof failure->text];
    const char *cause = strstr(failure->text, format_marker_name(export, mark));

    if (!cause)
        return;
    (void)snprintf(text, sizeof text, "cannot write to %.200s%s%.100s%s",
                   dc_json_text_or_empty(export, "spec.destination.s3.url"),
                   blames_secret ? " with Secret " : "", blames_secret ? secret : "",
                   cause + strlen(mark));
    memcpy(failure->text, text, sizeof text);
}

static void handle_reservation_response(struct dc_view *v, const json_t *export,
                                        struct scheduled_export_state *s)
{
    const Decant__V1alpha1__ReserveFolderResponse *is =
        (const void *)dc_ex_get_agent_reply(v, &s->bucket, &s->failure);
    const bool is_own = is && strcmp(is->owner, dc_uid(export)) == 0;
    const bool was_replacing = s->rival[0] != '\0';

    if (is_own) {
        s->url = DC_EX_URL_FRESH;
        dc_ex_forget_failure(&s->failure);
    }
    if (!is) {
        if (strcmp(s->failure.reason, DC_EX_PREFIX_TAKEN) != 0)
            explain_destination_error(export, &s->failure);
        return;
    }
    if (is_own && was_replacing)
        memcpy(s->replaced, s->rival, sizeof s->replaced);
    s->rival[0] = '\0';
    if (is_own)
        return;
    const json_t *rival = dc_view_by_uid(v, DC_KUBE_VOLUMEEXPORT, is->owner);
    if (was_replacing || !dc_ex_may_replace_owner(export, is->owner, rival))
        refuse_url(v, export, s, is->owner_name);
    else
        (void)snprintf(s->rival, sizeof s->rival, "%s", is->owner);
}

/*
 * A new snapshot does not stop its workload while status.writeError is set. The cause may have
 * been fixed since the last attempt, so retry at once.
 */
static void retry_for_new_snapshot(struct dc_view *v, const json_t *schedule,
                                   struct scheduled_export_state *s)
{
    const json_t *taken = schedule ? dc_scheduled_members(v, schedule) : NULL;
    const char *latest = dc_json_text_or_empty(
        json_array_get(taken, json_array_size(taken) - 1), "metadata.name");

    if (strcmp(latest, s->retried_for) == 0)
        return;
    (void)snprintf(s->retried_for, sizeof s->retried_for, "%s", latest);
    s->failure.retry_s = 0;
}

/* Keeps the previous error while an attempt is pending, as after a restart. */
static void report_write_error(const json_t *export, const struct scheduled_export_state *s,
                               struct dc_outcome *out)
{
    json_t *previous = dc_json_at(export, "status.writeError");

    if (s->failure.reason[0] && s->failure.retry_s > 0)
        out->incomplete |= !dc_json_put(
            out->status, "writeError",
            json_pack("{ss ss}", "message", s->failure.text, "snapshotName", s->retried_for));
    else if (previous)
        (void)dc_json_put(out->status, "writeError", json_incref(previous));
}

/* --- The RoleBinding --- */

/*
 * Builds an object for a dry run. Both kinds are tested, because an optional role may grant
 * just one of them cluster-wide.
 */
static json_t *build_dry_run_object(const struct dc_view *v, const json_t *export,
                                    enum dc_kube_kind kind)
{
    char name[DC_SCHEDULED_NAME_SIZE], id[DC_EX_ID_SIZE];

    (void)dc_scheduled_name(dc_ex_source_name(export), dc_ex_now(v), name);
    if (kind == DC_KUBE_VOLUMEEXPORT)
        return dc_ex_build_child_export(export, name);
    json_t *metadata = dc_ex_owned_metadata(export, dc_ex_id(export, id), NULL);
    json_t *spec = json_pack("{s{ss ss}}", "source", "kind", "VolumeSnapshot", "name", name);

    return dc_assemble_object(DC_KUBE_CLONE, metadata, spec);
}

static void check_role(const struct dc_view *v, const json_t *export,
                       const struct scheduled_export_state *s, struct dc_outcome *out)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_CREATE,
        .ref = {s->role_check == CHECKS_CHILD ? DC_KUBE_VOLUMEEXPORT : DC_KUBE_CLONE,
                dc_namespace(export), NULL, NULL},
        .dry_run = true};

    if (s->role_check == ROLE_CHECKED || out->n_requests > 0 || out->job)
        return;
    if (dc_ex_now(v) < s->role.retry_s) {
        dc_ex_wake_at(out, v, s->role.retry_s);
        return;
    }
    out->step = DC_EX_STEP_CHECK_ROLE;
    out->tolerates_4xx = true;
    dc_add_request(out, &request, build_dry_run_object(v, export, request.ref.kind));
}

/*
 * Only a missing permission is reported. Other rejections may be specific to the dry-run
 * object.
 */
static void handle_permission_response(struct dc_view *v, struct scheduled_export_state *s)
{
    if (v->answers->answer == DC_KUBE_DENIED &&
        dc_kube_status_is_rbac_denial(v->answers->body)) {
        dc_ex_record_rejection(&s->role, v, "the temporary objects of a backup");
    } else if (v->answers->answer != DC_KUBE_UNKNOWN) {
        dc_ex_forget_failure(&s->role);
        s->role_check++;
    }
}

/* --- The reconciler --- */

static void handle_response(struct dc_view *v, const json_t *export,
                            struct scheduled_export_state *s, struct dc_outcome *out)
{
    if (dc_ex_sync_handle_response(v, export, &s->sync, &s->bucket, out) ||
        dc_ex_drill_handle_response(v, export, &s->drill, &s->bucket) ||
        dc_ex_renewal_handle_response(v, export, &s->renewal, &s->bucket) ||
        dc_ex_handle_destination_test(v, export, &s->destination_test, &s->bucket))
        return;
    if (v->step == DC_EX_STEP_CREDENTIALS)
        dc_ex_handle_credentials_response(v, export, &s->bucket, &s->failure);
    else if (v->step == DC_EX_STEP_RESERVE)
        handle_reservation_response(v, export, s);
    else if (v->step == DC_EX_STEP_CHECK_ROLE)
        handle_permission_response(v, s);
    else if (v->answers->answer == DC_KUBE_EXISTS)
        dc_ex_record_failure(&s->failure, v, "AlreadyExists", v->answers->err.msg);
    else
        dc_ex_record_rejection(&s->failure, v, "VolumeExports");
}

static void apply_action(struct dc_view *v, const json_t *export, const json_t *child,
                         struct scheduled_export_state *s,
                         const struct dc_ex_schedule_plan *plan, struct dc_outcome *out)
{
    switch (plan->action) {
    case DC_EX_SCHEDULE_CREDENTIALS:
        dc_ex_read_credentials(v, export, &s->bucket, &s->failure, out);
        break;
    case DC_EX_SCHEDULE_RESERVE:
        reserve_url(v, export, s, out);
        break;
    case DC_EX_SCHEDULE_STORE:
        /*
         * Wait for status.storing to be stored. The incremental base is chosen from the stored
         * status, which then reflects the latest bucket listing.
         */
        if (!dc_json_text_is(export, "status.storing.name", plan->storing))
            break;
        out->step = DC_EX_STEP_CHILD;
        dc_create(out, DC_KUBE_VOLUMEEXPORT, dc_ex_build_child_export(export, plan->storing));
        break;
    case DC_EX_SCHEDULE_END:
        dc_delete(out, DC_KUBE_VOLUMEEXPORT, child);
        break;
    case DC_EX_SCHEDULE_NO_ACTION:
        dc_ex_wake_at(out, v, plan->wake_s);
        break;
    }
}

static void report_stored_backups(struct dc_view *v, const json_t *export, const json_t *child,
                                  struct scheduled_export_state *s, struct dc_outcome *out)
{
    dc_ex_set_bucket_conditions(v, export, &s->sync, out);
    dc_ex_report_ambiguity(v, export, s->sync.answered ? s->sync.ambiguity : NULL, out);
    dc_ex_report_application(export, child, out);
    dc_ex_report_child_reads(export, child, out);
    dc_ex_report_exceptions(v, export, child, &s->destination_test, out);
}

static void follow_schedule(struct dc_view *v, const json_t *export,
                            struct scheduled_export_state *s, struct dc_outcome *out)
{
    const json_t *child = dc_ex_find_child(v, export);
    const struct dc_ex_backup_readers readers = dc_ex_find_backup_readers(v, export);
    char problem[DC_EX_SCHEDULE_TEXT] = "", mark[TEXT_SIZE];
    struct dc_ex_schedule_plan plan;

    if (child)
        record_child_progress(s, child, dc_ex_now(v));
    struct dc_ex_scheduled o = {.now_s = dc_ex_now(v),
                                .progress_s = s->progress_s,
                                .has_credentials = s->bucket.has_credentials,
                                .url = s->url,
                                .failure = s->failure.reason,
                                .failure_text = s->failure.text};
    const json_t *schedule = observe_schedule(v, export, problem, &o);
    const json_t *newest = find_next_snapshot(v, schedule, child ? NULL : export);

    retry_for_new_snapshot(v, schedule, s);
    o.retry_s = s->failure.retry_s;
    dc_set_status(out, begin_status(export, schedule, child, s));
    json_t *list = json_object_get(out->status, "snapshots");
    DC_AUTO(dc_ex_drill_done)
    struct dc_ex_drill drill = {.view = v,
                                .export = export,
                                .memory = &s->drill,
                                .bucket = &s->bucket,
                                .marker = format_marker_name(export, mark),
                                .list = list,
                                .child = child,
                                .demand = dc_ex_find_quota_demand(v, dc_namespace(export))};

    dc_ex_drill_advance(&drill, out);
    dc_ex_renewal_advance(v, export, &s->renewal, list);
    observe_child(v, export, child, &o);
    observe_backup_list(export, list, newest, s, &o);
    observe_bucket(v, export, out->status, s, problem, &o);
    observe_recovery(readers.recovering, problem, &o);
    const struct dc_ex_syncing sync = {
        .view = v,
        .export = export,
        .memory = &s->sync,
        .bucket = &s->bucket,
        .marker = mark,
        .zone = dc_json_text_or_empty(out->status, "timeZone"),
        .drill = drill.status,
        .copied = readers.copied,
        .writing = dc_json_find(list, "name", o.storing) ? "" : o.storing,
        .is_refused = o.child == DC_EX_CHILD_REFUSED,
        .cannot_store = o.last[0] && (o.failure[0] || lacks_bucket_or_secret(child)),
        .owns_url = s->url != DC_EX_URL_UNKNOWN,
        .may_delete = dc_ex_may_delete_backups(&o, readers.recovering),
        .is_retention_applied =
            dc_ex_follow_retention(v, export, dc_ex_sync_is_current(export, &s->sync), out)};
    o.awaits_sync =
        !s->sync.failure.reason[0] &&
        (dc_ex_sync_is_due(&sync) || (o.storing[0] && strcmp(o.storing, o.next) != 0));
    o.deadline_s = dc_time_s(out->status, "backupDeadline");
    dc_ex_plan_schedule(&o, &plan);

    const bool waits = waits_for_crd(v, export, &plan, out);
    report_plan(v, export, newest,
                plan.action == DC_EX_SCHEDULE_END && o.child != DC_EX_CHILD_DONE, &plan, out);
    if (plan.needs_url)
        report_write_error(export, s, out);
    out->is_failing = dc_json_has_condition(schedule, "Stalled");
    dc_ex_report_child_wait(&s->waits, child, out);
    dc_ex_drill_report(&drill, out);
    report_stored_backups(v, export, child, s, out);
    if (o.child == DC_EX_CHILD_DONE || dc_ex_is_bucket_status_stored(export, out->status))
        dc_ex_sync_drop_answer(&s->sync);
    if (waits || dc_ex_test_destination(v, export, &s->destination_test, &s->bucket, out))
        return;
    apply_action(v, export, child, s, &plan, out);
    /*
     * Check permissions before reading the bucket, because clients treat the Intact condition
     * as the end of the setup.
     */
    if (!o.last[0] && !o.next[0] && !child && !o.is_dormant)
        check_role(v, export, s, out);
    dc_ex_sync_act(&sync, out);
    dc_ex_renewal_act(v, export, &s->renewal, &s->bucket, out);
    dc_ex_drill_act(&drill, out);
}

static void reconcile_schedule(struct dc_view *v, const json_t *export, void *state,
                               struct dc_outcome *out)
{
    struct scheduled_export_state *s = state;

    if (!dc_ex_follows_schedule(v, export))
        return;
    if (v->step != DC_EX_STEP_NONE)
        handle_response(v, export, s, out);
    dc_ex_expire_credentials(v, &s->bucket);
    follow_schedule(v, export, s, out);
}

/*
 * The reconciler in push.c also selects the export until its source is known to be a schedule.
 */
static bool may_follow_schedule(const struct dc_runtime_config *config, const json_t *export)
{
    (void)config;
    return dc_ex_stores_workload(export) && !dc_json_str(export, "status.sourceUID") &&
           !dc_json_is_deleting(export);
}

static void clear_state(void *context, void *state)
{
    (void)context;
    dc_credentials_done(&((struct scheduled_export_state *)state)->bucket.credentials);
    dc_ex_sync_done(&((struct scheduled_export_state *)state)->sync);
    dc_ex_drill_memory_done(&((struct scheduled_export_state *)state)->drill);
}

const struct dc_reconciler dc_ex_schedule_reconciler = {
    .kind = DC_KUBE_VOLUMEEXPORT,
    .selects = may_follow_schedule,
    .log_key = "export",
    .state_size = sizeof(struct scheduled_export_state),
    .clear = clear_state,
    .reconcile = reconcile_schedule,
};
