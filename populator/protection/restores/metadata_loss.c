// SPDX-License-Identifier: Apache-2.0
/* restores/metadata_loss.c - refuses a loss of file metadata that the user does not expect. */
#include "restores/metadata_loss.h"

#include <string.h>

#include "base/text/text_list.h"
#include "chain/manifests_header.h"
#include "restores/moved_fields.h"
#include "runtime/process/runtime.h"
#include "shared/volumes/snapshot_losses.h"

#define ADVISE_ACCEPTING \
    "To accept that, add --accept-loss " DC_INDICATION_LOSSY " (spec.acceptedLosses)"

static bool accepts_loss(const json_t *object)
{
    return dc_losses_from_json(dc_json_at(object, "spec.acceptedLosses")) & DC_LOSS_METADATA;
}

/*
 * --- Moves by worker pods ---
 *
 * Without CAP_SYS_ADMIN, listxattr(2) omits trusted.* and reports no error, so a worker pod
 * cannot tell whether files have such attributes. Setting them takes the same capability.
 */

static bool are_files_moved_by_worker(const struct dc_wr_observation *s,
                                      const struct dc_wr_objects *x)
{
    char name[DC_TEMPORARY_PVC_NAME_SIZE];

    return s->observed.is_move && x->copy &&
           !dc_json_text_is(x->copy, "spec.volumeMode", "Block") &&
           dc_json_annotation(dc_view_get(s->view, DC_KUBE_PVC, s->view->config->volumes_ns,
                                          dc_temporary_pvc_name(dc_uid(x->copy), name)),
                              DC_ANNOTATION_MODE);
}

static bool has_sys_admin(const json_t *container)
{
    const json_t *added = dc_json_at(container, "securityContext.capabilities.add");

    return dc_json_bool(container, "securityContext.privileged") ||
           dc_json_strings_contain(added, "SYS_ADMIN") ||
           dc_json_strings_contain(added, "CAP_SYS_ADMIN") ||
           dc_json_strings_contain(added, "ALL");
}

static bool writes_to_claim(const json_t *workload, const json_t *container, const char *claim)
{
    const json_t *volumes = dc_json_at(workload, "spec.template.spec.volumes"), *mount;
    const char *template = dc_name(dc_wr_find_claim_template(workload, claim));
    size_t i;

    json_array_foreach (json_object_get(container, "volumeMounts"), i, mount) {
        const char *name = dc_json_text_or_empty(mount, "name");

        if (!dc_json_bool(mount, "readOnly") &&
            (strcmp(name, template) == 0 ||
             dc_json_text_is(dc_json_find(volumes, "name", name),
                             "persistentVolumeClaim.claimName", claim)))
            return true;
    }
    return false;
}

/*
 * Returns a container that can set trusted.* attributes on the PVC, or NULL. An init container
 * counts only as a sidecar, because many are privileged just to set owners or sysctls.
 */
static const json_t *find_privileged_writer(const json_t *workload, const char *claim)
{
    const json_t *pod_spec = dc_json_at(workload, "spec.template.spec"), *container;
    size_t i;

    json_array_foreach (json_object_get(pod_spec, "containers"), i, container)
        if (has_sys_admin(container) && writes_to_claim(workload, container, claim))
            return container;
    json_array_foreach (json_object_get(pod_spec, "initContainers"), i, container)
        if (dc_json_text_is(container, "restartPolicy", "Always") && has_sys_admin(container) &&
            writes_to_claim(workload, container, claim))
            return container;
    return NULL;
}

static void check_moved_claim(struct dc_wr_observation *s, const char *claim)
{
    const json_t *container = find_privileged_writer(s->workload, claim);

    for (size_t i = 0; !container && i < json_array_size(s->related->workloads); i++)
        container = find_privileged_writer(json_array_get(s->related->workloads, i), claim);
    if (container)
        (void)dc_wr_refuse(&s->observed.objection, DC_LOSS_REFUSED,
                           "the privileged container %s can store trusted.* extended "
                           "attributes on PVC %s, as container layers need them, and worker "
                           "pods cannot copy those. " ADVISE_ACCEPTING,
                           dc_json_text_or_empty(container, "name"), claim);
}

bool dc_wr_warn_of_hidden_attributes(json_t *status, const struct dc_wr_observation *s,
                                     const struct dc_wr_objects *x)
{
    if (dc_json_at(status, "warning") || accepts_loss(s->restore) ||
        !are_files_moved_by_worker(s, x))
        return true;
    return dc_json_put(status, "warning", json_string(DC_WR_HIDDEN_ATTRIBUTES));
}

/* --- Snapshots --- */

/* A snapshot that reported the loss when it was taken stays restorable. */
static bool has_announced_loss(const json_t *snapshot)
{
    const json_t *indications = dc_json_at(snapshot, "status.sourceIndications");

    return accepts_loss(snapshot) ||
           dc_json_find(indications, "indication", DC_INDICATION_LOSSY) ||
           dc_json_find(indications, "indication", DC_INDICATION_UNTESTED);
}

void dc_wr_check_metadata_loss(struct dc_wr_observation *s)
{
    const json_t *snapshot = s->related->snapshot;

    if (accepts_loss(s->restore))
        return;
    if (s->observed.not_preserved && snapshot && !has_announced_loss(snapshot))
        (void)dc_wr_refuse(&s->observed.objection, DC_LOSS_REFUSED, "%s. " ADVISE_ACCEPTING,
                           s->observed.not_preserved);
    for (size_t i = 0; i < s->observed.n_volumes; i++)
        if (are_files_moved_by_worker(s, &s->objects[i]))
            check_moved_claim(s, s->volumes[i].name);
}
