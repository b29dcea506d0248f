// SPDX-License-Identifier: Apache-2.0
/*
 * cli/status/status_protection.c - the snapshots, schedules, backups and restores in decant
 * status.
 */
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "cli/common/pvc_status.h"
#include "cli/common/wait.h"
#include "kube/object.h"
#include "runtime/condition.h"
#include "runtime/schedule/schedule.h"
#include "schedules/backup_coverage.h"

const enum dc_kube_kind cli_protection_kinds[] = {
    DC_KUBE_WORKLOADSNAPSHOT, DC_KUBE_VOLUMEEXPORT, DC_KUBE_WORKLOADRESTORE};

static const char *get_type(enum dc_kube_kind kind, const json_t *object)
{
    if (kind == DC_KUBE_WORKLOADSNAPSHOT)
        return dc_json_str(object, "spec.schedule") ? "schedule" : "snapshot";
    if (kind == DC_KUBE_WORKLOADRESTORE)
        return "restore";
    return dc_json_at(object, "spec.destination") &&
                   dc_json_text_is(object, "spec.source.kind", "WorkloadSnapshot")
               ? "backup"
               : "export";
}

/* The controller sets Stalled or Reconciling on every object that is not healthy. */
static const char *get_health(const json_t *object, const json_t **ret_condition)
{
    static const char *const states[][2] = {{"Stalled", "Failing"},
                                            {"Reconciling", "InProgress"},
                                            {"Scheduled", "OK"},
                                            {"Ready", "OK"},
                                            {"Complete", "OK"}};

    *ret_condition = dc_readiness_find_unmet(object);
    if (*ret_condition && !dc_json_condition(object, "Stalled"))
        return "InProgress";
    for (size_t i = 0; i < DC_LEN(states); i++) {
        *ret_condition = dc_json_condition(object, states[i][0]);
        if (*ret_condition)
            return states[i][1];
    }
    return "InProgress";
}

/*
 * Conditions are not updated while no controller runs, so compare the deadline with the clock.
 * Returns a new condition if it has passed, and otherwise NULL.
 */
static json_t *make_overdue_condition(enum dc_kube_kind kind, const json_t *object)
{
    const bool is_backup = kind == DC_KUBE_VOLUMEEXPORT;
    const char *path = is_backup ? "status.backupDeadline" : "status.overdueTime";
    const int64_t deadline_s = dc_time_s(object, path);

    if (deadline_s == 0 || dc_clock_wall_ms() / 1000 <= deadline_s ||
        dc_json_bool(object, "spec.suspend"))
        return NULL;
    return json_pack("{ss so}", "reason", "Overdue", "message",
                     json_sprintf("a %s has been overdue since %s",
                                  is_backup ? "backup" : "snapshot",
                                  dc_json_str(object, path)));
}

/* Whether the object is a schedule that runs only on request, or the export of one. */
static bool track_manual_schedule(json_t *manual_schedules, const json_t *object)
{
    const bool is_manual = dc_json_text_is(object, "spec.schedule", DC_SCHEDULE_MANUAL);

    if (!is_manual && !dc_json_text_is(object, "spec.source.kind", "WorkloadSnapshot"))
        return false;
    dc_autofree char *key = dc_xasprintf(
        "%s/%s", dc_namespace(object),
        is_manual ? dc_name(object) : dc_json_text_or_empty(object, "spec.source.name"));

    if (is_manual)
        (void)json_object_set_new(manual_schedules, key, json_true());
    return json_object_get(manual_schedules, key) != NULL;
}

void cli_add_protection_item(json_t *items, json_t *manual_schedules, enum dc_kube_kind kind,
                             const json_t *object)
{
    const json_t *condition;
    const char *health = get_health(object, &condition);
    const struct dc_activity activity = dc_activity_of(object);
    const enum dc_state state = dc_state_at(&activity, dc_clock_wall_ms(), DC_STUCK_MS);
    const bool is_degraded =
        dc_json_at(object, "status.losses") || dc_json_at(object, "status.push.losses");
    dc_autojson json_t *overdue = make_overdue_condition(kind, object);
    const bool is_manual = track_manual_schedule(manual_schedules, object);

    if (is_degraded && strcmp(health, "OK") == 0)
        health = dc_coverage_name(DC_COVERAGE_DEGRADED);
    if (overdue && strcmp(health, "Failing") != 0) {
        health = "Failing";
        condition = overdue;
    }
    /* Hide finished scheduled snapshots, since their schedule has its own row. */
    if (dc_json_label(object, DC_LABEL_SCHEDULE) && !dc_readiness_find_unmet(object) &&
        (dc_json_bool(object, "status.readyToUse") ||
         dc_json_text_is(object, "status.copy.phase", "Stored")))
        return;
    (void)json_array_append_new(
        items,
        json_pack("{ss ss ss ss ss ss ss ss so*}", "namespace", dc_namespace(object), "name",
                  dc_name(object), "kind", dc_kube_resource(kind)->kind, "type",
                  get_type(kind, object), "health", health, "state", dc_state_name(state),
                  "reason", dc_json_text_or_empty(condition, "reason"), "message",
                  dc_json_text_or_empty(condition, "message"), "manual",
                  is_manual ? json_true() : NULL));
}

static void mark_schedules_unknown(json_t *items)
{
    json_t *item;
    size_t i;

    json_array_foreach (items, i, item)
        if (dc_json_text_is(item, "health", "OK") &&
            (dc_json_text_is(item, "type", "schedule") ||
             dc_json_text_is(item, "reason", "OnSchedule")))
            (void)json_object_update_new(item, json_pack("{ss ss ss}", "health", "Unknown",
                                                         "reason", "NoController", "message",
                                                         "no controller is running"));
}

int cli_list_protection(struct cli_session *s, const char *ns, json_t **ret, struct dc_err *err)
{
    const enum dc_kube_kind *kinds = cli_protection_kinds;
    dc_autojson json_t *items = json_array(), *manual_schedules = json_object();

    for (size_t k = 0; k < CLI_PROTECTION_KINDS; k++) {
        const struct dc_kube_request list = {.ref = {.kind = kinds[k], .ns = ns}};
        dc_autojson json_t *objects = NULL;
        const enum dc_kube_answer answer = cli_list(s, &list, &objects, err);

        if (err->kind == DC_CANCELLED)
            return -1;
        if (answer != DC_KUBE_DONE && answer != DC_KUBE_NOT_FOUND)
            cli_notify(s, "%ss are not shown: %s", dc_kube_resource(kinds[k])->kind, err->msg);
        dc_err_clear(err);
        for (size_t i = 0; i < json_array_size(objects); i++)
            cli_add_protection_item(items, manual_schedules, kinds[k],
                                    json_array_get(objects, i));
    }
    if (s->has_no_controller)
        mark_schedules_unknown(items);
    *ret = dc_steal(items);
    return 0;
}

static const char *describe_health(const json_t *item)
{
    if (dc_json_text_is(item, "state", "stuck"))
        return "Stuck";
    if (dc_json_text_is(item, "type", "restore") && dc_json_text_is(item, "state", "done") &&
        dc_json_text_is(item, "health", "Failing"))
        return "Rejected";
    if (dc_json_text_is(item, "state", "waiting") &&
        dc_json_text_is(item, "health", "InProgress"))
        return "Waiting";
    return dc_json_str(item, "health");
}

static const char *describe_reason(const json_t *item)
{
    return dc_json_bool(item, "manual") && dc_json_text_is(item, "reason", "OnSchedule")
               ? dc_coverage_name(DC_COVERAGE_UNSCHEDULED)
               : dc_json_str(item, "reason");
}

void cli_format_protection(const struct cli_text *how, const json_t *items, struct dc_buf *out)
{
    static const char *const head[] = {"NAMESPACE", "TYPE", "NAME", "HEALTH", "REASON"};
    dc_autojson json_t *rows = json_array();
    const json_t *item;
    size_t i;

    if (json_array_size(items) == 0)
        return;
    json_array_foreach (items, i, item)
        (void)json_array_append_new(
            rows,
            json_pack("[ssssss]", dc_json_str(item, "namespace"), dc_json_str(item, "type"),
                      dc_json_str(item, "name"), describe_health(item), describe_reason(item),
                      dc_json_text_is(item, "health", "OK") &&
                              !dc_json_text_is(item, "type", "backup")
                          ? ""
                          : dc_json_str(item, "message")));
    (void)dc_buf_adds(out, "\n");
    cli_format_table(how, head, DC_LEN(head), rows, out);
}
