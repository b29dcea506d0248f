// SPDX-License-Identifier: Apache-2.0
/* exports/reader/validity.c - judges the objects and jobs through which a volume is read. */
#include "exports/reader/validity.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "runtime/process/runtime.h"
#include "runtime/storage/claim_data.h"
#include "runtime/storage/views.h"
#include "shared/volumes/clone_source_pvc.h"
#include "shared/volumes/device_clone.h"
#include "shared/volumes/new_pv_binding.h"
#include "shared/volumes/unreachable_volumes.h"

/* --- The PVC --- */

static bool requests_copy(const struct dc_ex_volume *volume)
{
    return dc_json_text_is(volume->claim, "spec.dataSourceRef.kind", "Clone") &&
           dc_json_text_is(volume->claim, "spec.dataSourceRef.name", volume->id);
}

bool dc_ex_is_filled_copy(const struct dc_ex_volume *volume)
{
    return requests_copy(volume) &&
           dc_judge_claim_data(volume->claim, volume->volume) == DC_DATA_PRESENT;
}

/*
 * Whether the PV mounts a snapshot whose source volume may be gone. That includes the read-only
 * temporary PVCs of Decant 0.4, which did not record their source.
 */
static bool is_broken_view(struct dc_view *v, const struct dc_ex_volume *volume)
{
    if (dc_is_view(volume->volume))
        return dc_is_broken_view(v, volume->volume);
    return volume->observed.has_own_copy && dc_is_read_only(volume->claim) &&
           !dc_json_annotation(volume->volume, DC_ANNOTATION_VIEW_OF);
}

void dc_ex_judge_claim(const struct dc_ex_export *x, struct dc_ex_volume *volume)
{
    struct dc_ex_observed *o = &volume->observed;

    o->exists = volume->claim && !dc_json_is_deleting(volume->claim);
    /* The PV's claimRef must point back to this PVC. */
    o->bound = o->exists && dc_json_text_is(volume->claim, "status.phase", "Bound") &&
               dc_json_text_is(volume->volume, "spec.claimRef.uid", dc_uid(volume->claim));
    /* A PVC that has a PV may be deleted only if that contains the snapshot's data. */
    const bool has_no_other_data =
        o->bound ? dc_ex_is_filled_copy(volume)
                 : o->exists && !dc_json_str(volume->claim, "spec.volumeName") &&
                       requests_copy(volume);

    o->has_own_copy = !dc_ex_has_pvc_source(x->object) && has_no_other_data &&
                      dc_is_owned_by(volume->claim, x->object) &&
                      dc_json_label(volume->claim, DC_LABEL_TEMPORARY);
    o->is_broken_view = o->bound && is_broken_view(x->view, volume);
}

/* --- Workers --- */

/*
 * Returns true if the pod's certificate may expire soon. It is no older than the worker's PVC,
 * and is deleted with it.
 */
static bool is_certificate_expiring(const struct dc_view *v, const json_t *claim)
{
    return dc_ex_now(v) - dc_time_s(claim, "metadata.creationTimestamp") >
           (int64_t)(v->config->lifetimes.leaf_s * 3 / 4);
}

static bool is_clone_lost(struct dc_view *v, const json_t *claim)
{
    return dc_volume_is_lost_with_node(v,
                                       dc_new_volume_find(v, dc_device_clone_find(v, claim)));
}

bool dc_ex_is_worker_stale(struct dc_view *v, const struct dc_ex_volume *volume)
{
    const json_t *claim = volume->worker.claim, *second = volume->worker.volume;
    const char *of = dc_json_annotation(second, DC_ANNOTATION_DUPLICATE_PV_OF);
    const char *origin = dc_placeholder_get_origin(claim);

    if (origin && strcmp(origin, dc_uid(volume->volume)) != 0)
        return true;
    if (second &&
        (dc_json_is_deleting(second) || dc_json_text_is(second, "status.phase", "Released") ||
         !dc_json_text_is(volume->volume, "metadata.name", of ? of : "")))
        return true;
    if (!claim)
        return volume->worker.pod || volume->observed.node[0];
    /* A PVC whose duplicate PV is deleted before it is Bound never becomes Lost. */
    if (!second && !origin)
        return true;
    return dc_json_is_deleting(claim) || dc_json_text_is(claim, "status.phase", "Lost") ||
           is_certificate_expiring(v, claim) || is_clone_lost(v, claim);
}

const char *dc_ex_get_export_uid(const struct dc_runtime_config *config, const json_t *object)
{
    const char *ns = dc_json_str(object, "metadata.namespace");

    if (!ns)
        ns = dc_json_str(object, "spec.claimRef.namespace");
    return !ns || strcmp(ns, config->volumes_ns) == 0
               ? dc_json_label(object, DC_LABEL_EXPORT_UID)
               : NULL;
}

/* --- Jobs --- */

const json_t *dc_ex_find_live_export(struct dc_view *v, const char *id)
{
    char uid[DC_UID_SIZE];

    (void)snprintf(uid, sizeof uid, "%.*s", (int)strcspn(id, "."), id);
    const json_t *export = dc_view_by_uid(v, DC_KUBE_VOLUMEEXPORT, uid);
    return dc_json_is_deleting(export) ? NULL : export;
}

bool dc_ex_is_job_wanted(struct dc_view *v, const char *node, const char *id)
{
    const size_t len = strcspn(id, ".");
    const json_t *export = dc_ex_find_live_export(v, id);
    const json_t *server = dc_ex_get_server_status(
        export, id[len] ? (unsigned)strtoul(id + len + 1, NULL, 10) : 0);

    return dc_json_text_is(server, "node", node) && !dc_json_str(server, "worker");
}
