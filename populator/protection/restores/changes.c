// SPDX-License-Identifier: Apache-2.0
/* restores/changes.c - hashes the cached objects that a restore may be waiting for. */
#include "restores/restores.h"

#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "restores/backup.h"
#include "runtime/frame/cached_pod.h"
#include "shared/volumes/node_selection.h"
#include "workloads/turns.h"

uint64_t dc_wr_hash_version(uint64_t hash, const json_t *object)
{
    return dc_hash_add_field(dc_hash_add_field(hash, dc_uid(object)),
                             dc_json_text_or_empty(object, "metadata.resourceVersion"));
}

/*
 * Hashes a Population's state, ignoring progress messages. They change constantly and do not
 * appear in the restore's status.
 */
static uint64_t hash_population(uint64_t hash, const json_t *population)
{
    const json_t *condition = dc_json_condition(population, "Populated");
    const char *phase = dc_json_text_or_empty(population, "status.phase");
    const char *message = dc_json_text_or_empty(condition, "message");
    const char *error = dc_json_text_or_empty(population, "status.lastError");
    const bool progresses = strcmp(phase, "Filling") == 0 && strcmp(message, error) != 0;

    return dc_hash_add_field(dc_hash_add_field(dc_hash_add_field(hash, phase), error),
                             progresses ? "" : message);
}

static uint64_t hash_volume(uint64_t hash, struct dc_view *v, const char *ns,
                            const json_t *volume)
{
    const char *copy = dc_json_str(volume, "copyName"),
               *claim = dc_json_str(volume, "claimName");
    const char *const pvs[] = {
        dc_json_str(volume, "volumeName"),
        dc_json_str(dc_view_get(v, DC_KUBE_PVC, ns, copy), "spec.volumeName"),
        dc_json_str(dc_view_get(v, DC_KUBE_PVC, ns, claim), "spec.volumeName")};

    for (size_t i = 0; i < DC_LEN(pvs); i++)
        hash = dc_wr_hash_version(hash, dc_view_get(v, DC_KUBE_PV, NULL, pvs[i]));
    hash = dc_wr_hash_version(hash, dc_view_get(v, DC_KUBE_CLONE, ns, copy));
    hash = dc_wr_hash_version(hash, dc_view_get(v, DC_KUBE_IMPORT, ns, copy));
    hash = dc_wr_hash_version(hash, dc_view_get(v, DC_KUBE_DATAVOLUME, ns, claim));
    return hash_population(hash, dc_view_get(v, DC_KUBE_POPULATION, ns, copy));
}

static uint64_t hash_pods(uint64_t hash, struct dc_view *v, const char *ns, const char *claim)
{
    const json_t *pods = dc_view_find(v, &dc_pods_by_claim, ns, claim), *pod;
    size_t i;

    json_array_foreach (pods, i, pod)
        hash = dc_hash_add_field(dc_hash_add_field(dc_hash_add_field(hash, dc_uid(pod)),
                                                   dc_json_text_or_empty(pod, "status.phase")),
                                 dc_json_text_or_empty(pod, "spec.nodeName"));
    return hash;
}

const json_t *dc_wr_get_cached_listing(struct dc_view *v, const json_t *restore)
{
    char name[DC_WR_LISTING_NAME_SIZE];

    return dc_json_at(restore, "status.phase")
               ? NULL
               : dc_view_get(v, DC_KUBE_IMPORT, dc_namespace(restore),
                             dc_wr_format_listing_name(restore, name));
}

uint64_t dc_wr_hash_caches(struct dc_view *v, const json_t *restore)
{
    const char *ns = dc_namespace(restore);
    const json_t *restores = dc_view_in_namespace(v, DC_KUBE_WORKLOADRESTORE, ns);
    const json_t *claims = dc_view_in_namespace(v, DC_KUBE_PVC, ns);
    const json_t *each;
    uint64_t hash =
        dc_wr_hash_version(0, dc_view_get(v, DC_KUBE_WORKLOADSNAPSHOT, ns,
                                          dc_json_str(restore, "spec.snapshotName")));
    size_t i;

    hash =
        dc_wr_hash_version(hash, dc_view_get(v, DC_KUBE_WORKLOADSNAPSHOT, ns,
                                             dc_json_str(restore, "status.undo.snapshotName")));
    hash = dc_wr_hash_version(
        hash, dc_lock_find_cached_conflict(v, restore, DC_KUBE_WORKLOADSNAPSHOT));
    hash = dc_wr_hash_version(hash, dc_wr_get_cached_listing(v, restore));
    json_array_foreach (restores, i, each)
        hash = dc_wr_hash_version(hash, each);
    json_array_foreach (claims, i, each)
        hash = hash_pods(dc_wr_hash_version(hash, each), v, ns, dc_name(each));
    json_array_foreach (dc_json_at(restore, "status.sourceNodes"), i, each)
        hash += dc_node_is_down(dc_view_get(v, DC_KUBE_NODE, NULL, json_string_value(each)));
    hash += dc_turn_must_wait(v, restore);
    hash = hash_pods(hash, v, ns, DC_ANY_CLAIM);
    json_array_foreach (dc_json_at(restore, "status.volumes"), i, each)
        hash = hash_volume(hash, v, ns, each);
    return hash;
}
