// SPDX-License-Identifier: Apache-2.0
/* restores/volume_roles.c - matches the volumes of two versions of a workload. */
#include "restores/definition.h"

#include <string.h>

#include "base/text/text_list.h"
#include "workloads/vm_checks.h"

#define VOLUMES "spec.template.spec.volumes"

json_t *dc_wr_find_same_role(const json_t *workload, const json_t *volume)
{
    const char *role = dc_json_str(volume, "name");

    return role ? dc_json_find(dc_json_at(workload, VOLUMES), "name", role) : NULL;
}

/* The destination of an interrupted volume migration is only partly copied. */
json_t *dc_wr_copy_with_valid_claims(const json_t *workload)
{
    return dc_vm_needs_recovery(workload) ? dc_vm_revert_migration(workload)
                                          : json_deep_copy(workload);
}

/* --- Backups --- */

struct matching {
    const json_t *restore, *recorded, *workload;
    json_t *pairs;
    struct dc_ws_refusal *refusal;
};

static const char *get_stored_name(const json_t *pair)
{
    return dc_json_text_or_empty(json_object_get(pair, "stored"), "claimName");
}

/*
 * If two volumes belong in the same PVC, the user selects one by its name in the backup. The
 * name of a volume that has lost its role selects the other one.
 */
static bool add_pair(struct matching *m, const char *claim, json_t *stored, bool has_role)
{
    const json_t *chosen = dc_json_at(m->restore, "spec.claimNames");
    const char *name = dc_json_text_or_empty(stored, "claimName");
    json_t *rival = dc_json_find(m->pairs, "claimName", claim);

    if (!rival) {
        (void)json_array_append_new(m->pairs,
                                    json_pack("{ss sO}", "claimName", claim, "stored", stored));
        return true;
    }
    if (json_object_get(rival, "stored") == stored || (chosen && !has_role))
        return true;
    const bool is_chosen = dc_json_strings_contain(chosen, name);

    if (is_chosen != dc_json_strings_contain(chosen, get_stored_name(rival))) {
        if (is_chosen)
            (void)json_object_set(rival, "stored", stored);
        return true;
    }
    if (chosen && !is_chosen && !dc_json_strings_contain(chosen, claim))
        return true;
    return dc_ws_refuse(m->refusal, "VolumesChanged",
                        "PVC %.150s has taken the place of both %.150s and %.150s in the "
                        "backup. Select one of these two with --pvc (spec.claimNames)",
                        claim, get_stored_name(rival), name);
}

/* Returns the PVC that has the role in which `volume` used the stored PVC, or NULL. */
static const char *find_successor(const struct matching *m, const json_t *volume,
                                  const json_t *stored)
{
    const char *was = dc_workload_get_claim_name(volume);

    return was && dc_json_text_is(stored, "claimName", was)
               ? dc_workload_get_claim_name(dc_wr_find_same_role(m->workload, volume))
               : NULL;
}

static bool add_successors(struct matching *m, json_t *stored, json_t *without_role)
{
    const json_t *volume;
    bool has_role = false;
    size_t i;

    json_array_foreach (dc_json_at(m->recorded, VOLUMES), i, volume) {
        const char *claim = find_successor(m, volume, stored);

        if (claim && !add_pair(m, claim, stored, true))
            return false;
        has_role |= claim != NULL;
    }
    if (!has_role)
        (void)json_array_append(without_role, stored);
    return true;
}

/* The names of a StatefulSet's own PVCs contain their roles, so they never change. */
json_t *dc_wr_match_roles(const json_t *restore, const json_t *volumes, const json_t *recorded,
                          const json_t *workload, struct dc_ws_refusal *r)
{
    dc_autojson json_t *present = recorded ? dc_wr_copy_with_valid_claims(workload) : NULL;
    dc_autojson json_t *pairs = json_array(), *without_role = json_array();
    struct matching m = {restore, recorded, present, pairs, r};
    json_t *stored;
    size_t i;

    json_array_foreach (volumes, i, stored)
        if (!add_successors(&m, stored, without_role))
            return NULL;
    json_array_foreach (without_role, i, stored)
        if (!add_pair(&m, dc_json_text_or_empty(stored, "claimName"), stored, false))
            return NULL;
    return dc_steal(pairs);
}

/* --- Selected PVCs of a snapshot --- */

static void copy_data_volume_template(json_t *wanted, const json_t *workload, const char *name)
{
    const json_t *present =
        dc_json_find(dc_json_at(workload, "spec.dataVolumeTemplates"), "metadata.name", name);

    dc_vm_remove_data_volume_template(wanted, name);
    if (present)
        (void)dc_json_append(json_object_get(wanted, "spec"), "dataVolumeTemplates",
                             json_deep_copy(present));
}

static bool is_left_out(const json_t *status, const char *claim)
{
    return claim && !dc_json_find(json_object_get(status, "volumes"), "claimName", claim);
}

/* Returns the workload's volume of the same role if it is to replace `volume`, or else NULL. */
static const json_t *find_replacement(const json_t *volume, const json_t *status,
                                      const json_t *workload)
{
    const json_t *present = dc_wr_find_same_role(workload, volume);
    const char *old = dc_workload_get_claim_name(volume),
               *new = dc_workload_get_claim_name(present);

    return is_left_out(status, old) && is_left_out(status, new) && strcmp(old, new) != 0
               ? present
               : NULL;
}

void dc_wr_keep_other_roles(json_t *wanted, const json_t *status, const json_t *workload)
{
    json_t *volumes = dc_json_at(wanted, VOLUMES), *volume;
    size_t i;

    /*
     * KubeVirt rejects a dataVolumeTemplate that no volume references. Remove these first,
     * because the old PVC of one volume may be the present PVC of another.
     */
    json_array_foreach (volumes, i, volume)
        if (find_replacement(volume, status, workload))
            dc_vm_remove_data_volume_template(wanted, dc_workload_get_claim_name(volume));
    json_array_foreach (volumes, i, volume) {
        const json_t *present = find_replacement(volume, status, workload);

        if (present) {
            copy_data_volume_template(wanted, workload, dc_workload_get_claim_name(present));
            (void)json_array_set_new(volumes, i, json_deep_copy(present));
        }
    }
}
