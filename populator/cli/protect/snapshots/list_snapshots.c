// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/snapshots/list_snapshots.c - decant snapshots: lists workload snapshots, and
 * whether they can be restored.
 *
 * The fields are defined in deploy/crds/workloadsnapshots.yaml.
 */
#include "cli/commands.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "chain/manifests_header.h"
#include "cli/common/backup_names.h"
#include "cli/common/cluster_session.h"
#include "cli/common/text_output.h"
#include "cli/common/wait.h"
#include "runtime/schedule/schedule.h"
#include "schedules/backup_coverage.h"
#include "schedules/live_backup.h"
#include "schedules/snapshot_losses.h"
#include "shared/volumes/upgrade_exception.h"

#define NOTE_MAX (1u << 20)

/*
 * One row of the output. Strings are borrowed from the WorkloadSnapshot, and are "" if absent.
 */
struct snapshot {
    const char *ns, *name, *phase, *reason, *message;
    /* Age of the snapshot, or of a schedule's last successful snapshot; -1 if there is none. */
    int64_t age_s;
    size_t ready, volumes;
    unsigned losses;
    bool is_ready, is_schedule, is_held;
    bool is_manual; /* The schedule runs only on request. */
};

/* Return the seconds since the timestamp at `path`, or -1 if there is none. */
static int64_t find_age(const json_t *object, const char *path, int64_t now_ms)
{
    int64_t ms;

    return dc_clock_parse(dc_json_text_or_empty(object, path), &ms)
               ? DC_MAX(now_ms - ms, 0) / 1000
               : -1;
}

/* Return the age of the data in an export's last complete backup, or -1 if there is none. */
static int64_t find_data_age(const json_t *export, int64_t now_ms)
{
    const int64_t time_s =
        dc_get_last_capture_time(export, dc_json_at(export, "status.snapshots"));

    return time_s > 0 ? DC_MAX(now_ms / 1000 - time_s, 0) : -1;
}

static json_t *make_age(int64_t age_s)
{
    return age_s < 0 ? json_null() : json_integer(age_s);
}

static struct snapshot read_snapshot(const json_t *object, int64_t now_ms)
{
    const json_t *status = json_object_get(object, "status"), *volume;
    const bool is_schedule = dc_json_str(object, "spec.schedule") != NULL;
    const json_t *condition =
        dc_json_status_condition(status, is_schedule ? "Scheduled" : "Ready");
    const json_t *volumes = json_object_get(status, "volumes");
    const char *phase = dc_json_text_or_empty(status, "phase");
    struct snapshot s = {
        .ns = dc_json_text_or_empty(object, "metadata.namespace"),
        .name = dc_json_text_or_empty(object, "metadata.name"),
        .phase = phase[0] ? phase : "Pending",
        .reason = dc_json_text_or_empty(condition, "reason"),
        .message = condition ? dc_json_text_or_empty(condition, "message")
                             : "no controller has reported on it yet",
        .age_s = find_age(status, is_schedule ? "lastSuccessfulTime" : "creationTime", now_ms),
        .losses =
            dc_snapshot_losses(object) | dc_losses_from_json(json_object_get(status, "losses")),
        .is_schedule = is_schedule,
        .is_manual = dc_json_text_is(object, "spec.schedule", DC_SCHEDULE_MANUAL),
        .is_held = dc_json_bool(object, "spec.hold"),
        .volumes = json_array_size(volumes),
        .is_ready = dc_json_bool(status, "readyToUse"),
    };
    size_t i;

    json_array_foreach (volumes, i, volume)
        s.ready += dc_json_bool(volume, "readyToUse");
    return s;
}

/*
 * Append the snapshot's source in kubectl's form, such as "statefulset/db", or say how its PVCs
 * were selected.
 */
static void write_source(const json_t *object, struct dc_buf *ret)
{
    const char *kind = dc_json_text_or_empty(object, "spec.source.kind");
    const char *name = dc_json_str(object, "spec.source.name");

    for (; name && *kind; kind++)
        (void)dc_buf_addf(ret, "%c", tolower((unsigned char)*kind));
    if (name)
        (void)dc_buf_addf(ret, "/%s", name);
    else
        (void)dc_buf_adds(ret, dc_json_at(object, "spec.source.names") ? "PVCs by name"
                                                                       : "PVCs by label");
}

/* --- Schedules and their backups --- */

static bool is_backup_of(const json_t *export, const struct snapshot *s)
{
    return dc_json_text_is(export, "metadata.namespace", s->ns) &&
           cli_is_export_of_schedule(export, s->name);
}

/* Summarise the export's restore tests (drills). Returns NULL if it has none. */
static json_t *describe_drills(const json_t *export, int64_t now_ms)
{
    const json_t *proven = dc_json_condition(export, "Proven");

    return proven ? json_pack("{so sb ss}", "age_seconds",
                              make_age(find_age(export, "status.lastRestoreTime", now_ms)),
                              "proven", dc_json_text_is(proven, "status", "True"), "message",
                              dc_json_text_or_empty(proven, "message"))
                  : NULL;
}

/* Return the problem that the export has found with the backups in its bucket, or NULL. */
static const char *find_backup_problem(const json_t *export)
{
    const json_t *intact = dc_json_condition(export, "Intact");

    return dc_json_text_is(intact, "status", "False") ? dc_json_str(intact, "message") : NULL;
}

/* Return the messages about the upgrade exceptions that a schedule needs, or NULL if none. */
static json_t *list_exceptions(const json_t *schedule)
{
    static const char *const types[] = {DC_EXCEPTION_CONDITIONS};
    dc_autojson json_t *messages = json_array();

    for (size_t i = 0; i < DC_LEN(types); i++)
        (void)json_array_append(/* Fails for a condition that is absent. */
                                messages, json_object_get(dc_json_condition(schedule, types[i]),
                                                          "message"));
    return json_array_size(messages) > 0 ? dc_steal(messages) : NULL;
}

static void write_exceptions(const json_t *messages, struct dc_buf *ret)
{
    for (size_t i = 0; i < json_array_size(messages); i++)
        (void)dc_buf_addf(ret, " (warning: %s)",
                          json_string_value(json_array_get(messages, i)));
}

/* Return the names of the export's backups that have a hold, or NULL if there are none. */
static json_t *list_held_backups(const json_t *export)
{
    dc_autojson json_t *names = json_array();
    const json_t *entry;
    size_t i;

    json_array_foreach (dc_json_at(export, "status.snapshots"), i, entry)
        if (dc_json_str(entry, "hold"))
            (void)json_array_append(names, json_object_get(entry, "name"));
    return json_array_size(names) > 0 ? dc_steal(names) : NULL;
}

/* Summarise each VolumeExport that stores the schedule's snapshots in a bucket. */
static json_t *find_backups(const json_t *exports, const struct snapshot *s, int64_t now_ms)
{
    json_t *backups = json_array();
    const json_t *export;
    size_t i;

    json_array_foreach (exports, i, export) {
        const json_t *ready = dc_json_condition(export, "Ready");

        if (is_backup_of(export, s))
            (void)json_array_append_new(
                backups,
                json_pack("{ss so so sb ss so* so* ss* so*}", "name",
                          dc_json_text_or_empty(export, "metadata.name"), "age_seconds",
                          make_age(find_age(export, "status.lastBackupTime", now_ms)),
                          "data_age_seconds", make_age(find_data_age(export, now_ms)), "ready",
                          dc_json_text_is(ready, "status", "True"), "message",
                          dc_json_text_or_empty(ready, "message"), "drill",
                          describe_drills(export, now_ms), "held", list_held_backups(export),
                          "problem", find_backup_problem(export), "upgrade_exceptions",
                          list_exceptions(export)));
    }
    return backups;
}

/*
 * Append the age of a backup or restore test, and its message unless the boolean field named by
 * `good` is true.
 */
static void write_age(const json_t *item, const char *field, const char *good,
                      const char *never, struct dc_buf *ret)
{
    const json_t *age_s = json_object_get(item, field);
    char age[CLI_AGE_TEXT];

    if (json_is_integer(age_s))
        (void)dc_buf_addf(ret, "%s ago", cli_age_text(json_integer_value(age_s), age));
    else
        (void)dc_buf_adds(ret, never);
    if (!dc_json_bool(item, good) && !dc_json_text_is(item, "message", ""))
        (void)dc_buf_addf(ret, " (%s)", dc_json_text_or_empty(item, "message"));
}

static void write_backup(const json_t *backup, struct dc_buf *ret)
{
    const json_t *drill = json_object_get(backup, "drill"), *held;
    size_t i;

    (void)dc_buf_addf(
        ret, "; last backup by VolumeExport %s: ", dc_json_text_or_empty(backup, "name"));
    write_age(backup, "data_age_seconds", "ready", "none", ret);
    if (dc_json_str(backup, "problem"))
        (void)dc_buf_addf(ret, " (%s)", dc_json_str(backup, "problem"));
    write_exceptions(json_object_get(backup, "upgrade_exceptions"), ret);
    json_array_foreach (json_object_get(backup, "held"), i, held)
        (void)dc_buf_addf(ret, "%s%s", i == 0 ? ", held in the bucket: " : ", ",
                          json_string_value(held));
    if (!drill)
        return;
    (void)dc_buf_adds(ret, ", last restored: ");
    write_age(drill, "age_seconds", "proven", "never", ret);
}

static json_t *describe_schedule(const json_t *object, const json_t *exports,
                                 const struct snapshot *s, int64_t now_ms)
{
    dc_autojson json_t *backups = find_backups(exports, s, now_ms);
    dc_autojson json_t *exceptions = list_exceptions(object);
    dc_autobuf struct dc_buf note = DC_BUF(NOTE_MAX);
    const json_t *backup;
    size_t i;

    (void)dc_buf_adds(&note, s->message);
    write_exceptions(exceptions, &note);
    json_array_foreach (backups, i, backup)
        write_backup(backup, &note);
    return json_string(note.data ? note.data : "");
}

/* --- Single snapshots --- */

static bool is_rolling(const json_t *snapshot)
{
    return dc_json_find(dc_json_at(snapshot, "status.sourceIndications"), "indication",
                        DC_INDICATION_ROLLING);
}

/*
 * Return the message of a warning in status.sourceIndications, or else that of the first entry.
 */
static const char *find_indication(const json_t *object)
{
    static const char *const warnings[] = {
        "PartialSnapshot", "NotRestorable", "MetadataNotPreserved", "QuiesceTimeout",
        "HooksNotAllowed", "PreHookFailed", "PostHookFailed"};
    const json_t *all = dc_json_at(object, "status.sourceIndications"), *found = NULL;

    for (size_t i = 0; i < DC_LEN(warnings) && !found; i++)
        found = dc_json_find(all, "indication", warnings[i]);
    if (!found && !is_rolling(object))
        found = json_array_get(all, 0);
    return dc_json_text_or_empty(found, "message");
}

/* Return the text below a snapshot's row: its error, or else any caveat about its data. */
static json_t *describe_snapshot(const json_t *object, const struct snapshot *s)
{
    const json_t *group = dc_json_at(object, "status.volumeGroupSnapshot");
    const json_t *thaw = json_array_get(dc_json_at(object, "status.pendingThaws"), 0);
    const char *text = find_indication(object);

    if (thaw)
        return json_sprintf("%s; %s may be frozen: %s", s->message,
                            dc_json_text_or_empty(thaw, "name"),
                            dc_json_text_or_empty(thaw, "message"));
    if (!s->is_ready || dc_json_at(object, "status.losses"))
        text = s->message;
    if (is_rolling(object) && dc_json_text_is(object, "status.phase", "Succeeded"))
        return json_sprintf("%s%s" DC_ROLLING_TEXT, text, text[0] ? "; " : "");
    if (text == s->message)
        return json_string(text);
    if (text[0] && dc_json_bool(group, "used"))
        return json_sprintf("%s; all volumes were captured at the same time", text);
    if (text[0] && dc_json_text_is(group, "reason", "GroupSnapshotFailed"))
        return json_sprintf("%s; %s", text, dc_json_text_or_empty(group, "message"));
    return json_string(text);
}

/* --- Table and JSON output --- */

static const char *get_state_name(const struct snapshot *s)
{
    if (s->is_manual && strcmp(s->reason, "OnSchedule") == 0)
        return dc_coverage_name(DC_COVERAGE_UNSCHEDULED);
    if (s->is_schedule && s->reason[0])
        return s->reason;
    if (!s->is_ready)
        return s->phase;
    if (s->losses)
        return s->is_held ? "Degraded,Held" : "Degraded";
    return s->is_held ? "Ready,Held" : "Ready";
}

void cli_snapshots_table(const struct cli_text *how, const json_t *snapshots,
                         const json_t *exports, int64_t now_ms, struct dc_buf *out)
{
    static const char *const head[] = {"NAMESPACE", "SNAPSHOT", "SOURCE",
                                       "AGE",       "VOLUMES",  "STATE"};
    dc_autojson json_t *rows = json_array();
    const json_t *object;
    size_t i;

    json_array_foreach (snapshots, i, object) {
        const struct snapshot s = read_snapshot(object, now_ms);
        dc_autobuf struct dc_buf source = DC_BUF(1024);
        char age[CLI_AGE_TEXT];

        write_source(object, &source);
        (void)json_array_append_new(
            rows, json_pack("[s s s s o o o]", s.ns, s.name, source.data ? source.data : "",
                            s.age_s < 0 ? "-" : cli_age_text(s.age_s, age),
                            s.is_schedule || dc_snapshot_is_live(object)
                                ? json_string("-")
                                : json_sprintf("%zu/%zu", s.ready, s.volumes),
                            json_string(get_state_name(&s)),
                            s.is_schedule ? describe_schedule(object, exports, &s, now_ms)
                                          : describe_snapshot(object, &s)));
    }
    cli_format_table(how, head, DC_LEN(head), rows, out);
}

json_t *cli_snapshots_json(const json_t *snapshots, const json_t *exports, int64_t now_ms)
{
    dc_autojson json_t *items = json_array();
    const json_t *object;
    size_t i;

    json_array_foreach (snapshots, i, object) {
        const struct snapshot s = read_snapshot(object, now_ms);
        json_t *item = json_pack(
            "{ss ss sO so ss sb sI sI ss ss ss* so* so* so* so* so*}", "namespace", s.ns,
            "name", s.name, "source", dc_json_at(object, "spec.source"), "age_seconds",
            make_age(s.age_s), "phase", s.phase, "ready", s.is_ready, "volumes",
            (json_int_t)s.volumes, "volumes_ready", (json_int_t)s.ready, "reason", s.reason,
            "message", s.message, "schedule", dc_json_str(object, "spec.schedule"), "backups",
            s.is_schedule ? find_backups(exports, &s, now_ms) : NULL, "held",
            s.is_held ? json_true() : NULL, "losses", dc_losses_to_json(s.losses),
            "upgrade_exceptions", list_exceptions(object), "rolling",
            is_rolling(object) ? json_true() : NULL);

        if (json_array_append_new(items, item) != 0)
            return NULL;
    }
    return json_pack("{sO}", "items", items);
}

/* --- The command --- */

static int print_text(const json_t *snapshots, const json_t *exports, const char *ns,
                      struct dc_err *err)
{
    dc_autobuf struct dc_buf page = DC_BUF(CLI_OUTPUT_MAX);
    struct cli_text how = {.namespaces = !ns};

    cli_get_terminal_size(&how.columns, &how.lines);
    if (json_array_size(snapshots) > 0)
        cli_snapshots_table(&how, snapshots, exports, dc_clock_wall_ms(), &page);
    else if (ns)
        (void)dc_buf_addf(&page, "namespace %s has no WorkloadSnapshot\n", ns);
    else
        (void)dc_buf_adds(&page, "there is no WorkloadSnapshot\n");
    return cli_print_page(&page, err);
}

/*
 * Return the VolumeExports, or NULL if they cannot be listed. The snapshots are shown either
 * way.
 */
static json_t *list_exports(struct cli_session *s, const char *ns)
{
    const struct dc_kube_request list = {.ref = {.kind = DC_KUBE_VOLUMEEXPORT, .ns = ns}};
    dc_autojson json_t *exports = NULL;
    struct dc_err err = {0};
    const enum dc_kube_answer answer = cli_list(s, &list, &exports, &err);

    if (answer != DC_KUBE_DONE && answer != DC_KUBE_NOT_FOUND)
        fprintf(stderr, "decant snapshots: backups are not shown: %s\n", err.msg);
    return answer == DC_KUBE_DONE ? dc_steal(exports) : NULL;
}

static int print_snapshots(struct cli_session *s, const char *ns, unsigned output,
                           struct dc_err *err)
{
    const struct dc_kube_request list = {.ref = {.kind = DC_KUBE_WORKLOADSNAPSHOT, .ns = ns}};
    dc_autojson json_t *snapshots = NULL;
    enum dc_kube_answer answer = cli_list(s, &list, &snapshots, err);

    if (answer != DC_KUBE_DONE)
        return -1;
    dc_autojson json_t *exports = list_exports(s, ns);
    return output == CLI_OUTPUT_JSON
               ? cli_print_json(cli_snapshots_json(snapshots, exports, dc_clock_wall_ms()), err)
               : print_text(snapshots, exports, ns, err);
}

enum copy_exit cli_snapshots(const struct cli_settings *settings)
{
    return cli_run_listing(settings, "snapshots", print_snapshots);
}
