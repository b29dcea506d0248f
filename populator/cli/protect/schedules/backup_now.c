// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/schedules/backup_now.c - decant backup: sets spec.backupRequest of a scheduled
 * WorkloadSnapshot, and waits until the new snapshot is stored. With --to, it sets up that
 * schedule first.
 */
#include "cli/protect/schedules/backup_now.h"
#include "cli/protect/schedules/backup_reads.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "catalogue/catalogue.h"
#include "chain/manifests_header.h"
#include "cli/commands.h"
#include "cli/common/backup_names.h"
#include "cli/common/object_name.h"
#include "cli/protect/operation.h"
#include "cli/protect/schedules/change_schedule.h"
#include "cli/protect/schedules/schedule.h"
#include "cli/protect/schedules/schedule_options.h"
#include "kube/object.h"
#include "schedules/live_backup.h"
#include "schedules/push_waits.h"
#include "schedules/pvc_outcome.h"
#include "schedules/scheduled_snapshot.h"
#include "schedules/snapshot_losses.h"

#define MAX_TRIES 5 /* Maximum attempts when the update conflicts with another writer. */

/* --- Progress of the backup --- */

static const char *get_condition_message(const json_t *object, const char *type)
{
    return dc_json_text_or_empty(dc_json_condition(object, type), "message");
}

static bool has_selected_nothing(const json_t *snapshot)
{
    return dc_json_text_is(dc_json_condition(snapshot, "Ready"), "reason", "NoVolumes") &&
           !dc_json_str(snapshot, "spec.source.name") &&
           json_array_size(dc_json_at(snapshot, "status.excludedVolumes")) == 0;
}

static enum cli_progress get_snapshot_progress(const json_t *schedule, const char *name,
                                               const json_t *snapshot, struct dc_buf *text)
{
    if (!dc_json_at(snapshot, "status.schedule")) {
        const bool is_starting = dc_json_text_is(schedule, "status.startingSnapshot", name);

        (void)dc_buf_addf(text, "snapshot %s %s%s", name,
                          is_starting ? "is being created; the schedule reports: "
                                      : "was deleted",
                          is_starting ? get_condition_message(schedule, "Scheduled") : "");
        return is_starting ? CLI_WAITS : CLI_FAILED;
    }
    if (has_selected_nothing(snapshot)) {
        (void)dc_buf_addf(text,
                          "there is nothing to back up yet, because schedule %s selects no "
                          "PVC. Run the command again once it does",
                          dc_name(schedule));
        return CLI_FAILED;
    }
    /* The exports take over from here. */
    if (dc_json_bool(snapshot, "status.readyToUse") ||
        (dc_snapshot_is_live(snapshot) &&
         dc_json_text_is(snapshot, "status.phase", "Succeeded")))
        return CLI_DONE;
    (void)dc_buf_addf(text, "snapshot %s: %s", name, get_condition_message(snapshot, "Ready"));
    return dc_json_text_is(snapshot, "status.phase", "Failed") ||
                   dc_json_text_is(snapshot, "status.phase", "Succeeded")
               ? CLI_FAILED
               : CLI_WAITS;
}

/* Whether the controller has run the checks that precede the snapshot. */
static bool has_passed_first_checks(const json_t *snapshot)
{
    return dc_json_at(snapshot, "status.phase") &&
           !dc_json_text_is(snapshot, "status.copy.phase", "Checking");
}

static bool is_active_export(const json_t *export, const json_t *schedule)
{
    return cli_is_export_of_schedule(export, dc_name(schedule)) && !dc_json_is_deleting(export);
}

/*
 * Whether the export reports a permanent problem with its destination. Waiting does not help,
 * because the destination is immutable.
 */
static bool has_unusable_destination(const json_t *export, const char *snapshot)
{
    const json_t *ready = dc_json_condition(export, "Ready");
    const char *storing = dc_json_str(export, "status.storing.name");
    /* If the prefix of an earlier snapshot is taken, the export skips only that snapshot. */
    const bool is_about_another = storing && strcmp(storing, snapshot) != 0;

    return (dc_json_text_is(ready, "reason", "FolderTaken") && !is_about_another) ||
           dc_json_text_is(ready, "reason", "InvalidDestination");
}

/*
 * Whether the export has failed to write since the snapshot began. It tries again for each new
 * snapshot, and reports the earlier error until then. Snapshot names sort by time.
 */
static bool has_current_write_error(const json_t *export, const char *snapshot)
{
    return strcmp(dc_json_text_or_empty(export, "status.writeError.snapshotName"), snapshot) >=
           0;
}

/* An outage may end by itself, so it is worth waiting for. */
static bool has_lasting_write_error(const json_t *export, const char *snapshot)
{
    return has_current_write_error(export, snapshot) &&
           dc_json_has_condition(export, "Stalled") &&
           !dc_json_text_is(dc_json_condition(export, "Ready"), "reason",
                            "DestinationUnreachable");
}

static bool has_any_write_error(const json_t *export, const char *snapshot)
{
    (void)snapshot;
    return dc_json_at(export, "status.writeError") != NULL;
}

/* Return an export of the schedule that lacks the backup and has such an error, or NULL. */
static const json_t *find_failing_export(const json_t *exports, const json_t *schedule,
                                         const char *name,
                                         bool (*has_error)(const json_t *, const char *))
{
    const json_t *export;
    size_t i;

    json_array_foreach (exports, i, export)
        if (is_active_export(export, schedule) && has_error(export, name) &&
            !dc_json_find(dc_json_at(export, "status.snapshots"), "name", name))
            return export;
    return NULL;
}

static void describe_write_error(const json_t *export, const char *name, struct dc_buf *text)
{
    (void)dc_buf_addf(text, "VolumeExport %s cannot store %s: %s", dc_name(export), name,
                      dc_json_text_or_empty(export, "status.writeError.message"));
}

/* Unless a snapshot was taken on request, an export skips it once a later one is stored. */
static bool will_store(const json_t *export, const json_t *snapshot)
{
    return dc_json_str(snapshot, "status.schedule.request")
               ? dc_scheduled_is_awaited(export, snapshot)
               : dc_scheduled_is_newer_than_backups(snapshot,
                                                    dc_json_at(export, "status.snapshots"));
}

/* Return the child of `export` that stores the snapshot, or NULL. */
static const json_t *find_upload(const json_t *exports, const json_t *export,
                                 const char *snapshot)
{
    const json_t *upload;
    size_t i;

    json_array_foreach (exports, i, upload)
        if (dc_json_text_is(upload, "spec.source.name", snapshot) &&
            dc_is_owned_by(upload, export))
            return upload;
    return NULL;
}

static bool is_blocked_by_policy_or_quota(const json_t *upload)
{
    const json_t *ready = dc_json_condition(upload, "Ready");

    return dc_json_text_is(ready, "reason", "ReaderBlocked") ||
           dc_json_text_is(ready, "reason", "ReaderDenied") ||
           dc_json_text_is(ready, "reason", dc_err_reason(DC_NETWORK_DENIED));
}

/* An upload reads temporary PVCs, so it continues when its snapshot is deleted. */
static bool outlives_snapshot(const json_t *upload, const json_t *snapshot)
{
    return (!snapshot || dc_json_is_deleting(snapshot)) &&
           (dc_json_text_is(upload, "status.phase", "Running") ||
            dc_json_text_is(upload, "status.phase", "Succeeded"));
}

static json_t *list_missing_pvcs(const json_t *snapshot)
{
    json_t *names = json_array(), *volume;
    size_t i;

    json_array_foreach (dc_json_at(snapshot, "status.excludedVolumes"), i, volume)
        if (dc_snapshot_excludes_claim(volume))
            (void)json_array_append(names, json_object_get(volume, "name"));
    return names;
}

/*
 * Appends the PVCs that a result lacks, and returns false if there are none. `entry` is a
 * partial backup from an export's status.snapshots, or NULL to describe the snapshot.
 */
static bool describe_missing_pvcs(const json_t *schedule, const json_t *snapshot,
                                  const json_t *entry, struct dc_buf *text)
{
    dc_autojson json_t *names =
        entry ? json_incref(dc_json_at(entry, "missingVolumes")) : list_missing_pvcs(snapshot);
    const char *first = json_string_value(json_array_get(names, 0));
    const json_t *name;
    size_t i;

    if (!first)
        return false;
    (void)dc_buf_addf(text, ". It is partial, and lacks PVC%s",
                      json_array_size(names) > 1 ? "s" : "");
    json_array_foreach (names, i, name)
        (void)dc_buf_addf(text, "%s %s", i > 0 ? "," : "", json_string_value(name));
    if (dc_json_str(entry, "volumeError"))
        (void)dc_buf_addf(text, ". PVC %s could not be read: %s", first,
                          dc_json_str(entry, "volumeError"));
    if (dc_snapshot_missing_claim(snapshot))
        (void)dc_buf_adds(text, "; see status.excludedVolumes of the WorkloadSnapshot");
    /* The label has no effect on a PVC that the schedule lists by name. */
    if (dc_get_pvc_request(dc_json_at(schedule, "spec.source"), first) != DC_PVC_BY_NAME)
        (void)dc_buf_adds(text, ". To exclude a PVC from backups, label it " DC_LABEL_EXCLUDE
                                "=true");
    return true;
}

enum cli_progress cli_backup_progress(const json_t *schedule, const char *name,
                                      const json_t *snapshot, const json_t *exports,
                                      size_t *n_exports, struct dc_buf *text)
{
    const json_t *export, *partial = NULL;
    const char *left_out = NULL;
    size_t i, stored = 0, found = 0;

    json_array_foreach (exports, i, export)
        found += is_active_export(export, schedule);
    if (found < *n_exports) {
        (void)dc_buf_addf(text,
                          "backup %s is not confirmed as stored, because its VolumeExport was "
                          "deleted",
                          name);
        return CLI_FAILED;
    }
    *n_exports = found;
    export = find_failing_export(exports, schedule, name, has_lasting_write_error);
    /* A snapshot that stops its workload checks the exports itself, and reports the result. */
    if (export && has_passed_first_checks(snapshot) &&
        !dc_json_text_is(snapshot, "status.phase", "Failed")) {
        describe_write_error(export, name, text);
        return CLI_FAILED;
    }
    json_array_foreach (exports, i, export) {
        const json_t *entry =
            dc_json_find(dc_json_at(export, "status.snapshots"), "name", name);

        if (!is_active_export(export, schedule))
            continue;
        if (entry) {
            if (json_array_size(json_object_get(entry, "missingVolumes")) > 0)
                partial = entry;
            left_out = left_out ? left_out : dc_json_str(entry, "leftOut");
            stored++;
            continue;
        }
        const json_t *upload = find_upload(exports, export, name);
        const bool continues = outlives_snapshot(upload, snapshot);
        const enum cli_progress taken =
            continues || dc_get_live_phase(snapshot) != DC_LIVE_NONE
                ? CLI_DONE
                : get_snapshot_progress(schedule, name, snapshot, text);
        if (taken != CLI_DONE)
            return taken;
        const json_t *reporter = is_blocked_by_policy_or_quota(upload) ? upload : export;
        const bool is_blocked = reporter == upload || has_unusable_destination(export, name);
        const bool is_awaited = continues || will_store(export, snapshot);
        (void)dc_buf_addf(text, "VolumeExport %s %s %s: %s",
                          dc_json_text_or_empty(export, "metadata.name"),
                          is_blocked   ? "cannot store"
                          : is_awaited ? "has not yet stored"
                                       : "has skipped",
                          name, get_condition_message(reporter, "Ready"));
        return is_awaited && !is_blocked ? CLI_WAITS : CLI_FAILED;
    }
    const enum cli_progress all =
        stored > 0 ? CLI_DONE : get_snapshot_progress(schedule, name, snapshot, text);
    if (all == CLI_DONE)
        (void)dc_buf_addf(text,
                          stored > 0
                              ? "backup %s is stored"
                              : "snapshot %s is ready; no VolumeExport stores it in a bucket",
                          name);
    if (all == CLI_DONE && dc_json_find(dc_json_at(snapshot, "status.sourceIndications"),
                                        "indication", DC_INDICATION_ROLLING))
        (void)dc_buf_adds(text, "; " DC_ROLLING_TEXT);
    if (all == CLI_DONE && dc_snapshot_is_live(snapshot))
        (void)dc_buf_adds(text, "; " DC_LIVE_TEXT);
    if (left_out)
        (void)dc_buf_addf(text, ". Left out of %s", left_out);
    if (all == CLI_DONE && describe_missing_pvcs(schedule, snapshot, partial, text))
        return CLI_FAILED;
    cli_describe_backup_reads(exports, name, text);
    return all;
}

/* --- The command --- */

struct request {
    struct cli_session *session;
    const struct cli_settings *settings;
    const char *ns;
    char schedule[DC_SCHEDULED_NAME_SIZE];
    /* The value of status.lastRequest.name before this request. */
    char previous_request[DC_SCHEDULED_NAME_SIZE];
    /* Name of the new snapshot, or "" until it is known. */
    char snapshot[DC_SCHEDULED_NAME_SIZE];
    size_t n_exports; /* How many VolumeExports are known to store the schedule. */
    bool has_printed_warning;
    struct cli_stop_notices notices;
};

static enum dc_kube_answer read_snapshot(struct request *r, const char *name, json_t **ret,
                                         struct dc_err *err)
{
    const struct dc_kube_request get = {.verb = DC_KUBE_GET,
                                        .ref = {DC_KUBE_WORKLOADSNAPSHOT, r->ns, name, NULL}};

    return cli_send_request(r->session, &get, ret, err);
}

/* Whether the snapshot of the schedule's latest request is still on its way to the buckets. */
static int is_request_unfinished(struct request *r, const json_t *schedule, bool *ret,
                                 struct dc_err *err)
{
    const char *name = dc_json_str(schedule, "status.lastRequest.snapshotName");
    dc_autobuf struct dc_buf text = DC_BUF(CLI_OUTPUT_MAX);
    dc_autojson json_t *snapshot = NULL, *exports = NULL;

    *ret = false;
    if (!name)
        return 0;
    if (cli_get_optional(r->session, DC_KUBE_WORKLOADSNAPSHOT, name, &snapshot, err) != 0 ||
        cli_find_schedule_exports(r->session, r->schedule, &exports, err) != 0)
        return -1;
    /* The snapshot would ignore what has changed since. */
    if (dc_losses_from_json(dc_json_at(snapshot, "spec.acceptedLosses")) !=
            dc_losses_from_json(dc_json_at(schedule, "spec.acceptedLosses")) ||
        dc_snapshot_stops_pods(snapshot) != dc_snapshot_stops_pods(schedule) ||
        dc_snapshot_is_live(snapshot) != dc_snapshot_is_live(schedule) ||
        dc_json_bool(snapshot, "spec.copy.rolling") !=
            dc_json_bool(schedule, "spec.copy.rolling"))
        return 0;
    const enum cli_progress progress =
        cli_backup_progress(schedule, name, snapshot, exports, &(size_t){0}, &text);

    /*
     * After a write error, the snapshot may be old, and only a new one makes the export retry.
     */
    *ret = (progress == CLI_WAITS &&
            !find_failing_export(exports, schedule, name, has_any_write_error)) ||
           (progress == CLI_DONE && dc_json_bool(snapshot, "status.stopped"));
    return 0;
}

/* Adopts an earlier request that is unfinished. Sets *ret if there is one. */
static int join_request(struct request *r, const json_t *schedule, bool *ret,
                        struct dc_err *err)
{
    const char *request = dc_json_str(schedule, "spec.backupRequest");

    /* A suspended schedule ignores a request with which it was created. */
    *ret =
        request && dc_json_at(schedule, "status") && strcmp(request, r->previous_request) != 0;
    if (*ret) {
        cli_notify(r->session, "joining a requested backup that has not begun yet");
        return 0;
    }
    if (r->settings->again)
        return 0;
    if (is_request_unfinished(r, schedule, ret, err) != 0)
        return -1;
    if (!*ret)
        return 0;
    (void)snprintf(r->snapshot, sizeof r->snapshot, "%s",
                   dc_json_str(schedule, "status.lastRequest.snapshotName"));
    cli_notify(r->session,
               "joining the unfinished backup %s, which may lack the latest changes. For a new "
               "one, add --again",
               r->snapshot);
    return 0;
}

/*
 * A pod that requests a snapshot has usually just written its data, and most drivers' snapshots
 * lack what is still in the page cache. sync() also covers the volumes of its other containers.
 */
static void flush_writes_in_pod(void)
{
    if (getenv("KUBERNETES_SERVICE_HOST"))
        sync();
}

/*
 * Set spec.backupRequest to the current time. Another user may overwrite it, which is harmless:
 * the snapshot for that request is also taken after this call.
 */
static int request_backup(struct request *r, struct dc_err *err)
{
    enum dc_kube_answer answer = DC_KUBE_CONFLICT;
    char now[DC_RFC3339_SIZE];

    flush_writes_in_pod();
    for (int i = 0; i < MAX_TRIES && answer == DC_KUBE_CONFLICT; i++) {
        dc_autojson json_t *schedule = NULL;
        bool has_joined;

        dc_err_clear(err);
        if (cli_get_optional(r->session, DC_KUBE_WORKLOADSNAPSHOT, r->schedule, &schedule,
                             err) != 0)
            return -1;
        if (!schedule)
            return dc_fail(err, DC_NOT_FOUND, 0,
                           "there is no schedule named %s. To list schedules and their "
                           "backups, run: kubectl decant snapshots %s",
                           r->schedule, r->session->kubectl_options);
        if (!dc_json_str(schedule, "spec.schedule"))
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "WorkloadSnapshot %s has no schedule. To list schedules, run: "
                           "kubectl decant snapshots %s",
                           r->schedule, r->session->kubectl_options);
        if (i == 0 && dc_snapshot_stops_pods(schedule) && !r->settings->stop)
            cli_notify(
                r->session, "schedule %s stops its workload for the backup%s", r->schedule,
                dc_json_bool(schedule, "spec.copy.rolling") ? ", one replica at a time" : "");
        (void)snprintf(r->previous_request, sizeof r->previous_request, "%s",
                       dc_json_text_or_empty(schedule, "status.lastRequest.name"));
        if (join_request(r, schedule, &has_joined, err) != 0)
            return -1;
        if (has_joined)
            return 0;
        dc_clock_rfc3339(dc_clock_wall_ms(), true, now);
        answer = cli_set_spec(r->session, DC_KUBE_WORKLOADSNAPSHOT, schedule, "backupRequest",
                              json_string(now), err);
    }
    return answer == DC_KUBE_DONE ? 0 : -1;
}

/*
 * Estimate the backup's compressed size from its progress. Returns 0 until every volume has
 * begun.
 */
static uint64_t estimate_stored_size(const json_t *upload)
{
    const json_t *volume;
    uint64_t total = 0;
    size_t i;

    json_array_foreach (dc_json_at(upload, "status.push.volumes"), i, volume) {
        const uint64_t percent = strtoull(dc_json_text_or_empty(volume, "progress"), NULL, 10);

        if (percent == 0)
            return 0;
        total += (uint64_t)dc_json_int(volume, "storedBytes") * 100 / percent;
    }
    return total;
}

/* Replaces `state` with a short progress message, unless something fails or has to wait. */
static void describe_routine_wait(struct request *r, const json_t *schedule,
                                  const json_t *snapshot, const json_t *exports,
                                  struct dc_buf *state)
{
    const json_t *upload = dc_json_find(exports, "spec.source.name", r->snapshot), *export;
    const json_t *health = dc_json_condition(schedule, "Scheduled");
    const bool is_taken =
        dc_json_bool(snapshot, "status.readyToUse") || outlives_snapshot(upload, snapshot);
    const char *step = get_condition_message(snapshot, "Ready");
    size_t i;

    if (dc_json_text_is(health, "reason", "Refused") ||
        dc_json_text_is(health, "reason", "Stalled") || dc_get_push_wait(upload))
        return;
    json_array_foreach (exports, i, export)
        if (is_taken && is_active_export(export, schedule) &&
            !dc_json_text_is(dc_json_condition(export, "Ready"), "reason", "OnSchedule") &&
            !dc_json_text_is(dc_json_condition(export, "Ready"), "reason", "SourceNotReady"))
            return;
    dc_buf_free(state);
    const uint64_t stored = (uint64_t)dc_json_int(upload, "status.push.storedBytes");
    const uint64_t listed = (uint64_t)dc_json_int(upload, "status.push.listedFiles");

    if (stored >= DC_MIB)
        cli_describe_transfer(r->session, stored, estimate_stored_size(upload), state);
    else if (listed > 0 && dc_json_text_is(upload, "status.push.progress", "0%"))
        cli_describe_listing(listed, state);
    else
        cli_describe_step(state, is_taken ? "storing the backup"
                                 : step[0]
                                     ? step
                                     : "waiting for the controller to start the snapshot");
}

/* Combines the result of a backup, which `text` describes, with the start of its workload. */
static enum cli_progress follow_workload(const json_t *snapshot, enum cli_progress result,
                                         struct dc_buf *text)
{
    const char *message;
    const enum cli_progress progress = cli_get_restart_progress(snapshot, &message);

    if (progress == CLI_DONE)
        return result;
    (void)dc_buf_addf(text, "; %s", message);
    return progress;
}

/* Fails a backup that has been blocked for too long. `text` describes what it waits for. */
static enum cli_progress check_obstacles(struct request *r, const json_t *schedule,
                                         const json_t *exports, struct dc_buf *text)
{
    const json_t *health = dc_json_condition(schedule, "Scheduled");
    const json_t *failing =
        find_failing_export(exports, schedule, r->snapshot, has_current_write_error);
    const bool cannot_begin = dc_json_text_is(health, "reason", "Refused") ||
                              (!r->snapshot[0] && dc_json_text_is(health, "reason", "Stalled"));

    if (!cli_should_give_up(r->session, cannot_begin ? CLI_NEEDS_PERSON
                                        : failing    ? CLI_RETRIED_ERROR
                                                     : CLI_NO_OBSTACLE))
        return CLI_WAITS;
    if (failing) {
        dc_buf_free(text);
        describe_write_error(failing, r->snapshot, text);
    }
    fputs(r->session->interrupt_message, stderr);
    return CLI_FAILED;
}

/* Returns the losses of the stored backups, or of the snapshot if no export stores it. */
static unsigned find_losses(const json_t *schedule, const char *name, const json_t *snapshot,
                            const json_t *exports)
{
    const unsigned inherited = cli_get_snapshot_losses(snapshot);
    unsigned losses = 0, stored = 0;
    const json_t *export;
    size_t i;

    json_array_foreach (exports, i, export) {
        const json_t *entry =
            dc_json_find(dc_json_at(export, "status.snapshots"), "name", name);

        if (!is_active_export(export, schedule))
            continue;
        stored++;
        losses |= dc_losses_from_json(json_object_get(entry, "losses")) |
                  (inherited & ~dc_losses_from_json(dc_json_at(export, "spec.acceptedLosses")));
    }
    return stored > 0 ? losses : inherited;
}

/* A backup that has begun may outlive its schedule, of which only the name matters then. */
static int read_schedule(struct request *r, json_t **ret, struct dc_err *err)
{
    const enum dc_kube_answer answer = read_snapshot(r, r->schedule, ret, err);

    if (answer != DC_KUBE_NOT_FOUND || !r->snapshot[0])
        return answer == DC_KUBE_DONE ? 0 : -1;
    dc_err_clear(err);
    *ret = json_pack("{s{ss}}", "metadata", "name", r->schedule);
    return 0;
}

static int read_progress(struct request *r, enum cli_progress *ret, struct dc_buf *text,
                         struct dc_err *err)
{
    const struct dc_kube_request list = {.ref = {.kind = DC_KUBE_VOLUMEEXPORT, .ns = r->ns}};
    dc_autojson json_t *schedule = NULL, *snapshot = NULL, *exports = NULL;

    if (read_schedule(r, &schedule, err) != 0)
        return -1;
    if (!r->snapshot[0] &&
        !dc_json_text_is(schedule, "status.lastRequest.name", r->previous_request))
        (void)snprintf(r->snapshot, sizeof r->snapshot, "%s",
                       dc_json_text_or_empty(schedule, "status.lastRequest.snapshotName"));
    if (!r->snapshot[0]) {
        const bool is_withdrawn = !dc_json_str(schedule, "spec.backupRequest");

        (void)dc_buf_addf(text, "%s; the schedule reports: %s",
                          is_withdrawn ? "the request was removed"
                                       : "the snapshot has not begun",
                          get_condition_message(schedule, "Scheduled"));
        *ret = is_withdrawn ? CLI_FAILED : check_obstacles(r, schedule, NULL, text);
        if (*ret == CLI_WAITS)
            describe_routine_wait(r, schedule, NULL, NULL, text);
        return 0;
    }
    const enum dc_kube_answer answer = read_snapshot(r, r->snapshot, &snapshot, err);
    if (answer != DC_KUBE_DONE && answer != DC_KUBE_NOT_FOUND)
        return -1;
    dc_err_clear(err);
    if (cli_list(r->session, &list, &exports, err) != DC_KUBE_DONE)
        return -1;
    cli_announce_stop(r->session, snapshot, &r->notices);
    cli_warn_once(r->session, snapshot, "status.startWarning", &r->has_printed_warning);
    *ret = cli_backup_progress(schedule, r->snapshot, snapshot, exports, &r->n_exports, text);
    if (*ret == CLI_WAITS) {
        *ret = check_obstacles(r, schedule, exports, text);
        if (*ret == CLI_WAITS)
            describe_routine_wait(r, schedule, snapshot, exports, text);
        return 0;
    }
    const unsigned losses =
        *ret == CLI_DONE ? find_losses(schedule, r->snapshot, snapshot, exports) : 0;

    if (losses != 0)
        (void)dc_buf_adds(text, ". It is Degraded");
    *ret = follow_workload(snapshot, losses != 0 ? CLI_FAILED : *ret, text);
    if (*ret != CLI_WAITS && losses != 0)
        cli_report_losses(r->session, r->snapshot, schedule, losses);
    return 0;
}

static enum cli_progress check_backup(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct request *r = arg;
    enum cli_progress progress = CLI_WAITS;

    if (read_progress(r, &progress, state, err) != 0 ||
        (progress != CLI_WAITS && cli_print_result(r->settings->output, r->snapshot,
                                                   state->data ? state->data : "", err) != 0))
        return CLI_FAILED;
    return progress;
}

static void set_interrupt_message(struct request *r)
{
    cli_set_interrupt_message(
        r->session,
        "The backup continues in the cluster. To check on it:\n  kubectl decant snapshots %s\n",
        r->session->kubectl_options);
}

static enum cli_progress await_backup(struct request *r, struct dc_err *err)
{
    set_interrupt_message(r);
    if (!r->settings->no_wait)
        return cli_wait(r->session, check_backup, r, 0, err);
    (void)cli_print_result(r->settings->output, r->snapshot[0] ? r->snapshot : NULL,
                           "a backup is requested", err);
    cli_notify(r->session,
               "it has not finished yet. To check on it, run: kubectl decant snapshots %s",
               r->session->kubectl_options);
    return CLI_WAITS;
}

/* Return one of the given options that have no effect on an existing schedule, or NULL. */
static const char *find_setup_option(const struct cli_settings *o)
{
    const struct {
        const char *name;
        bool is_given;
    } options[] = {
        {"--stop", o->stop},
        {"--live", o->live},
        {"--rolling", o->rolling != CLI_ROLLING_UNCHANGED},
        {"--stop-timeout", o->stop_timeout_s > 0},
        {"--storage-class", o->storage_class != NULL},
        {"--secret", o->secret != NULL},
        {"--key-secret", o->key_secret != NULL},
        {"--ca-config-map", o->ca_config_map != NULL},
        {"--include", o->include.n > 0},
        {"--exclude", o->exclude.n > 0},
        {"--keep", o->keep > 0},
        {"--name", o->name != NULL},
        {"--dry-run", o->dry_run != 0},
    };

    for (size_t i = 0; i < DC_LEN(options); i++)
        if (options[i].is_given)
            return options[i].name;
    return NULL;
}

/* Find the existing schedule that the argument refers to. */
static int find_schedule(struct request *r, enum copy_exit *ret_code, struct dc_err *err)
{
    const struct cli_settings *o = r->settings;
    dc_autojson json_t *matches = NULL;
    const char *option = find_setup_option(o);

    if (option) {
        *ret_code = COPY_EXIT_USAGE;
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "%s applies only together with --to URL. To repeat an earlier backup with "
            "the same settings, leave out %s. To change them, use kubectl decant schedule",
            option, option);
    }
    if (cli_session_open(r->session, o, err) != 0)
        return -1;
    if (!strchr(o->object, '/'))
        return 0;
    if (cli_resolve_backups(r->session, o->object, &matches, err) != 0 ||
        cli_require_one_match(matches, "schedule", "schedule", err) != 0)
        return -1;
    if (json_array_size(matches) == 0)
        return dc_fail(
            err, DC_NOT_FOUND, 0,
            "no schedule covers %s. To back it up once, add --to URL --secret SECRET",
            o->object);
    (void)snprintf(r->schedule, sizeof r->schedule, "%s",
                   dc_json_text_or_empty(json_array_get(matches, 0), "schedule"));
    return 0;
}

/* A backup has the settings of its schedule, so --accept-loss changes that. */
static int use_schedule(struct request *r, enum copy_exit *ret_code, struct dc_err *err)
{
    if (find_schedule(r, ret_code, err) != 0 ||
        cli_update_schedule(r->session, r->schedule, r->settings, ret_code, err) != 0)
        return -1;
    if (r->settings->accepted_losses.n > 0)
        cli_notify(r->session, "--accept-loss also applies to the later backups of schedule %s",
                   r->schedule);
    return 0;
}

enum copy_exit cli_backup_now(const struct cli_settings *settings)
{
    struct cli_session session = {.settings = settings};
    struct request r = {
        .session = &session, .settings = settings, .n_exports = settings->url != NULL};
    enum copy_exit code = COPY_EXIT_OK;
    struct dc_err err = {0};

    (void)snprintf(r.schedule, sizeof r.schedule, "%s", cli_get_schedule_name(settings));
    const int rc = settings->url ? cli_set_up_schedule(r.session, settings, &code, &err)
                                 : use_schedule(&r, &code, &err);

    r.ns = session.ns;
    if (rc < 0 || settings->dry_run || request_backup(&r, &err) != 0)
        return cli_finish(r.session, code, &err);
    if (await_backup(&r, &err) == CLI_FAILED && err.kind == DC_OK)
        code = COPY_EXIT_WRONG;
    return cli_finish(r.session, code, &err);
}

/* --- A snapshot for another command --- */

/* Like check_backup(), but prints nothing on success, and reports a failure in `err`. */
static enum cli_progress check_requested_snapshot(void *arg, struct dc_buf *state,
                                                  struct dc_err *err)
{
    enum cli_progress progress = CLI_WAITS;

    if (read_progress(arg, &progress, state, err) != 0)
        return CLI_FAILED;
    if (progress == CLI_FAILED)
        (void)dc_fail(err, DC_PRECONDITION, 0, "%s", state->data ? state->data : "");
    return progress;
}

int cli_take_requested_snapshot(struct cli_session *s, const char *schedule,
                                char ret_name[DC_SCHEDULED_NAME_SIZE], struct dc_err *err)
{
    struct cli_settings settings = *s->settings;
    struct request r = {.session = s, .settings = &settings, .ns = s->ns};

    settings.again = true; /* A snapshot that has begun may lack the latest writes. */
    (void)snprintf(r.schedule, sizeof r.schedule, "%s", schedule);
    if (request_backup(&r, err) != 0 ||
        cli_wait(s, check_requested_snapshot, &r, 0, err) != CLI_DONE)
        return -1;
    memcpy(ret_name, r.snapshot, sizeof r.snapshot);
    return 0;
}

/* --- decant status backup/NAME --- */

/* Find the schedule that has taken the backup r->snapshot, or is taking it. */
static int find_schedule_of_backup(struct request *r, struct dc_err *err)
{
    const struct dc_kube_request list = {
        .ref = {.kind = DC_KUBE_WORKLOADSNAPSHOT, .ns = r->ns}};
    dc_autojson json_t *snapshots = NULL, *exports = NULL;
    const json_t *each, *schedule = NULL;
    size_t i;

    if (cli_list(r->session, &list, &snapshots, err) != DC_KUBE_DONE)
        return -1;
    json_array_foreach (snapshots, i, each)
        if (dc_json_str(each, "spec.schedule") &&
            dc_backup_is_of_schedule(r->snapshot, dc_name(each)))
            schedule = each;
    if (schedule &&
        cli_find_schedule_exports(r->session, dc_name(schedule), &exports, err) != 0)
        return -1;
    bool exists = dc_json_text_is(schedule, "status.lastRequest.snapshotName", r->snapshot) ||
                  dc_json_find(snapshots, "metadata.name", r->snapshot);

    json_array_foreach (exports, i, each) {
        r->n_exports += is_active_export(each, schedule);
        exists |=
            dc_json_find(dc_json_at(each, "status.snapshots"), "name", r->snapshot) != NULL;
    }
    if (!exists || r->n_exports == 0)
        return dc_fail(err, DC_NOT_FOUND, 0,
                       "no schedule in namespace %s stores a backup %s. To list schedules and "
                       "their backups, run: kubectl decant snapshots %s",
                       r->ns, r->snapshot, r->session->kubectl_options);
    (void)snprintf(r->schedule, sizeof r->schedule, "%s", dc_name(schedule));
    return 0;
}

enum copy_exit cli_backup_status(const struct cli_settings *settings)
{
    struct cli_session session = {0};
    struct request r = {.session = &session, .settings = settings};
    struct dc_err err = {0};

    (void)snprintf(r.snapshot, sizeof r.snapshot, "%s",
                   cli_strip_backup_prefix(settings->claim));
    if (cli_session_open(r.session, settings, &err) != 0)
        return cli_finish(r.session, COPY_EXIT_OK, &err);
    r.ns = session.ns;
    set_interrupt_message(&r);
    const bool failed =
        find_schedule_of_backup(&r, &err) == 0 &&
        cli_report_progress(r.session, check_backup, &r, r.snapshot, &err) == CLI_FAILED;

    return cli_finish(r.session, failed && err.kind == DC_OK ? COPY_EXIT_WRONG : COPY_EXIT_OK,
                      &err);
}
