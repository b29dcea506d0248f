// SPDX-License-Identifier: Apache-2.0
/* restores/mixed_ages.c - finds a PVC in use that a restore would leave with newer data. */
#include "restores/mixed_ages.h"

#include <string.h>

#include "base/text/text_list.h"
#include "restores/definition.h"
#include "restores/empty_claims.h"
#include "restores/objects.h"
#include "restores/unchanged_claims.h"

/* A user who selects PVCs knows that the others stay as they are. */
static bool allows_mixed_ages(const json_t *restore)
{
    const json_t *spec = json_object_get(restore, "spec");

    if (dc_json_text_is(spec, "target.kind", "PersistentVolumeClaim") &&
        dc_json_at(spec, "target.name"))
        return true;
    return dc_json_at(spec, "allowMixed") ? dc_json_bool(spec, "allowMixed")
                                          : dc_json_at(spec, "claimNames") != NULL;
}

/* Whether the restore neither replaces the PVC, nor leaves it alone on purpose. */
static bool is_left_out(const struct dc_wr_observation *s, const char *claim)
{
    const json_t *status = json_object_get(s->restore, "status");

    return !dc_json_find(json_object_get(status, "volumes"), "claimName", claim) &&
           !dc_wr_is_unchanged(status, claim) && !dc_wr_is_without_data(status, claim);
}

static const char *find_missing_claim(const struct dc_wr_observation *s)
{
    const json_t *each;
    size_t i;

    json_array_foreach (dc_json_at(s->related->snapshot, "status.excludedVolumes"), i, each)
        if (dc_get_recorded_outcome(each) == DC_PVC_MISSING &&
            is_left_out(s, dc_json_text_or_empty(each, "name")))
            return dc_json_text_or_empty(each, "name");
    return NULL;
}

/* --- The snapshot or backup of a workload --- */

/* An undo, and a snapshot of PVCs whose target is only stopped, cover part of a workload. */
static bool covers_workload(const struct dc_wr_observation *s)
{
    return dc_json_at(s->restore, "status.workload") &&
           !dc_json_at(s->related->snapshot, "spec.undo") &&
           (!dc_json_at(s->restore, "status.operation") ||
            dc_json_at(s->restore, "spec.backup"));
}

/* Lists the PVCs of the workload as it will start. An existing one keeps its replicas. */
static bool list_future_claims(const struct dc_wr_observation *s,
                               struct dc_workload_volumes *ret)
{
    const json_t *wanted = dc_json_at(s->restore, "status.workload"), *volume;
    dc_autojson json_t *workload = json_deep_copy(s->workload ? s->workload : wanted);
    dc_autojson json_t *claims = json_copy(s->related->claims);
    size_t i;

    json_array_foreach (dc_json_at(s->restore, "status.volumes"), i, volume)
        if (json_array_append_new(claims, dc_wr_build_final_pvc(s->restore, volume)) != 0)
            return false;
    if (!workload || (s->observed.workload == DC_WR_DIFFERENT &&
                      json_object_set(json_object_get(workload, "spec"), "template",
                                      dc_json_at(wanted, "spec.template")) != 0))
        return false;
    dc_workload_find_volumes(dc_json_at(s->restore, "spec.target"), workload, claims, ret);
    return true;
}

static const char *find_unrestored_claim(const struct dc_wr_observation *s, const json_t *names)
{
    const json_t *each;
    size_t i;

    json_array_foreach (names, i, each) {
        const char *name = json_string_value(each);

        if (is_left_out(s, name) &&
            !dc_wr_is_outdated_state_pvc(s->restore,
                                         dc_wr_find_by_name(s->related->claims, name)))
            return name;
    }
    return NULL;
}

static const char *find_unused_claim(const struct dc_wr_observation *s, const json_t *used)
{
    for (size_t i = 0; i < s->observed.n_volumes; i++)
        if (!dc_json_strings_contain(used, s->volumes[i].name))
            return s->volumes[i].name;
    return NULL;
}

/* The data would probably go beside the PVC that the workload reads it from. */
static bool refuse_unused_claim(struct dc_wr_observation *s, const json_t *used)
{
    const char *left_out = find_unrestored_claim(s, used);
    const char *unused = left_out ? find_unused_claim(s, used) : NULL;

    if (!unused || dc_json_at(s->restore, "spec.claimNames"))
        return false;
    return !dc_ws_refuse(&s->observed.objection, "VolumesChanged",
                         "the workload would not use the restored PVC %.200s, and would keep "
                         "the newer data of PVC %.200s. Select the PVCs to restore with --pvc "
                         "(spec.claimNames)",
                         unused, left_out);
}

/*
 * The PVCs of a backup were matched with the workload when the restore began. A volume
 * migration can begin, end or fail while they are being copied.
 */
static void check_roles(struct dc_wr_observation *s)
{
    const json_t *matched = dc_json_at(s->restore, "status.workload"), *volume;
    size_t i;

    if (!s->workload || !dc_json_at(s->restore, "spec.backup"))
        return;
    dc_autojson json_t *present = dc_wr_copy_with_valid_claims(s->workload);

    json_array_foreach (dc_json_at(matched, "spec.template.spec.volumes"), i, volume) {
        const char *was = dc_workload_get_claim_name(volume);
        const char *is = dc_workload_get_claim_name(dc_wr_find_same_role(present, volume));

        if (was && is && strcmp(was, is) != 0)
            (void)dc_ws_refuse(&s->observed.objection, "VolumesChanged",
                               "the workload has switched from PVC %.200s to %.200s since the "
                               "restore began",
                               was, is);
    }
}

/* --- Other sources --- */

/* Returns the length of a PVC's name without its ordinal, or 0 if it has none. */
static size_t measure_stem(const char *name)
{
    const char *dash = strrchr(name, '-');

    return dash && !dash[1 + strspn(dash + 1, "0123456789")] ? (size_t)(dash - name) : 0;
}

/* StatefulSets and most operators name the PVCs of their replicas STEM-ORDINAL. */
static bool has_restored_sibling(const json_t *status, const char *name)
{
    const size_t len = measure_stem(name);
    const json_t *volume;
    size_t i;

    json_array_foreach (len > 0 ? json_object_get(status, "volumes") : NULL, i, volume) {
        const char *restored = dc_json_text_or_empty(volume, "claimName");

        if (measure_stem(restored) == len && strncmp(restored, name, len) == 0)
            return true;
    }
    return false;
}

/*
 * Finds a replica that was added after the data was captured. A move that was continued has
 * recreated the other replicas' PVCs with their data.
 */
static const char *find_newer_replica(const struct dc_wr_observation *s)
{
    const char *captured = dc_json_str(s->restore, "status.dataTime");
    const bool undoes_move = dc_json_text_is(s->restore, "status.operation", DC_WR_MOVE);
    const json_t *claim;
    size_t i;

    json_array_foreach (captured ? s->related->claims : NULL, i, claim)
        if (is_left_out(s, dc_name(claim)) && !(undoes_move && dc_wr_was_swapped(claim)) &&
            has_restored_sibling(json_object_get(s->restore, "status"), dc_name(claim)) &&
            strcmp(dc_json_text_or_empty(claim, "metadata.creationTimestamp"), captured) > 0)
            return dc_name(claim);
    return NULL;
}

static bool refuse_mixed_ages(const json_t *restore, const char *claim, struct dc_ws_refusal *r)
{
    return dc_ws_refuse(r, "MixedAges",
                        "the %s lacks PVC %s, so the workload would start on data of "
                        "different ages. To allow that, add --allow-mixed (spec.allowMixed)",
                        dc_json_at(restore, "spec.backup") ? "backup" : "snapshot", claim);
}

bool dc_wr_check_late_replicas(const json_t *status, const json_t *restore,
                               const struct dc_wr_findings *f, struct dc_ws_refusal *r)
{
    const json_t *each;
    size_t i;

    if (allows_mixed_ages(restore))
        return true;
    json_array_foreach (dc_json_at(f->snapshot, "status.excludedVolumes"), i, each) {
        const char *name = dc_json_text_or_empty(each, "name");

        if (dc_get_recorded_outcome(each) == DC_PVC_NO_DATA &&
            dc_json_str(dc_wr_find_by_name(f->claims, name), "spec.volumeName") &&
            !dc_wr_is_unchanged(status, name) && has_restored_sibling(status, name))
            return refuse_mixed_ages(restore, name, r);
    }
    return true;
}

bool dc_wr_check_ages(struct dc_wr_observation *s)
{
    DC_AUTO(dc_workload_volumes_done) struct dc_workload_volumes used = {0};

    check_roles(s);
    if (covers_workload(s) && !list_future_claims(s, &used))
        return false;
    if (s->observed.objection.reason || refuse_unused_claim(s, used.claims) ||
        s->observed.is_move || allows_mixed_ages(s->restore))
        return true;
    const char *name = find_missing_claim(s);

    if (!name)
        name =
            covers_workload(s) ? find_unrestored_claim(s, used.claims) : find_newer_replica(s);
    if (name)
        (void)refuse_mixed_ages(s->restore, name, &s->observed.objection);
    return true;
}
