// SPDX-License-Identifier: Apache-2.0
/* exports/backups/retention_wait.c - decides when stricter retention rules take effect. */
#include "exports/backups/retention_wait.h"

#include "exports/bucket_layout.h"
#include "exports/controller.h"
#include "runtime/condition.h"
#include "schedules/retention_change.h"

#define WAIT_S (24 * 3600)

/*
 * Releases up to 0.6.0 did not record their rules. They have applied those of the spec, unless
 * it has changed since.
 */
static const json_t *find_applied_rules(const json_t *export, const json_t *stored_rules)
{
    const json_t *applied = dc_json_at(export, "status.appliedRetention");
    const bool is_observed = dc_describes_generation(json_object_get(export, "status"), export);

    if (applied)
        return applied;
    return is_observed || json_array_size(dc_json_at(export, "status.snapshots")) == 0
               ? stored_rules
               : NULL;
}

static void announce_deletion(const struct dc_view *v, const json_t *export,
                              const json_t *rules, json_t *names, struct dc_outcome *out)
{
    const size_t n = json_array_size(names);
    char confirmation[DC_CONFIRMATION_SIZE] = "", time[DC_RFC3339_SIZE];

    dc_clock_rfc3339((dc_ex_now(v) + WAIT_S) * 1000, false, time);
    out->incomplete |= !dc_make_confirmation(export, rules, confirmation);
    (void)dc_json_put(
        out->status, "pendingDeletion",
        json_pack("{ss sO ss}", "time", time, "backups", names, "confirmation", confirmation));
    dc_add_event(
        out, DC_KUBE_WARNING, "DeletionPending",
        "retention will delete %zu %s after %s, back to %s (see status.pendingDeletion). "
        "To keep them, raise the retention rules. To delete them now, run: kubectl annotate "
        "volumeexport %s -n %s --overwrite " DC_ANNOTATION_CONFIRM_DELETION "=%s",
        n, n == 1 ? "backup" : "backups", time, json_string_value(json_array_get(names, 0)),
        dc_name(export), dc_namespace(export), confirmation);
}

/*
 * Returns whether the stricter `rules` still have to wait, and reports what they would delete.
 */
static bool must_wait(const struct dc_view *v, const json_t *export, const json_t *rules,
                      bool is_listed, struct dc_outcome *out)
{
    json_t *pending = dc_json_at(export, "status.pendingDeletion");
    const int64_t end_s = dc_time_s(pending, "time");
    dc_autojson json_t *names = dc_list_expiring_backups(rules, out->status);

    if (dc_is_confirmation(export, rules,
                           dc_json_annotation(export, DC_ANNOTATION_CONFIRM_DELETION)))
        return false;
    if (dc_is_confirmation(export, rules, dc_json_str(pending, "confirmation"))) {
        if (dc_ex_now(v) >= end_s)
            return false;
        (void)dc_json_put(out->status, "pendingDeletion",
                          json_pack("{sO sO sO}", "time", json_object_get(pending, "time"),
                                    "backups", names, "confirmation",
                                    json_object_get(pending, "confirmation")));
        dc_ex_wake_at(out, v, end_s);
        return true;
    }
    if (is_listed && json_array_size(names) > 0)
        announce_deletion(v, export, rules, names, out);
    return !is_listed || json_array_size(names) > 0;
}

/* Sets status.appliedRetention, whose generation changes only with the rules. */
static void record_rules(const json_t *export, const json_t *rules, struct dc_outcome *out)
{
    const json_t *stored = dc_json_at(export, "status.appliedRetention");
    json_t *spec = json_object_get(rules, "spec");
    const json_int_t generation = json_equal(spec, json_object_get(stored, "spec"))
                                      ? dc_json_int(stored, "generation")
                                      : dc_json_int(export, "metadata.generation");

    (void)dc_json_put(out->status, "appliedRetention",
                      spec ? json_pack("{sI sO}", "generation", generation, "spec", spec)
                           : json_pack("{si s{}}", "generation", 0, "spec"));
}

bool dc_ex_follow_retention(const struct dc_view *v, const json_t *export, bool is_listed,
                            struct dc_outcome *out)
{
    const json_t *spec = json_object_get(export, "spec");
    dc_autojson json_t *rules = dc_describe_retention(spec, out->status),
                       *stored_rules =
                           dc_describe_retention(spec, json_object_get(export, "status"));
    const json_t *applied = find_applied_rules(export, stored_rules);
    const bool waits = dc_is_retention_tightened(applied, rules) &&
                       must_wait(v, export, rules, is_listed, out);

    record_rules(export, waits ? applied : rules, out);
    return !dc_is_retention_tightened(dc_json_at(export, "status.appliedRetention"), rules);
}
