// SPDX-License-Identifier: Apache-2.0
/*
 * restores/final_pvc.c - builds the PVC that a restore, move or undo leaves behind. It is the
 * PVC that it replaces, with another volume (I26).
 *
 * Its manifest is "claim" in the restore's entry of status.volumes, so it survives a crash
 * after the old PVC is deleted. It follows that PVC until then: the status is stored before
 * every step, and the deletion requires the resourceVersion that was read. Besides "metadata"
 * and "spec", the manifest can have:
 *
 *   fieldManagers  The old PVC's managedFields. The client would strip a field of that name.
 *   standalone     True for a copy that belongs to no workload.
 */
#include "restores/restores.h"

#include <string.h>

#include "base/num.h"
#include "chain/lineage.h"
#include "restores/objects.h"
#include "runtime/names.h"
#include "runtime/storage/claim_selector.h"
#include "shared/volumes/node_selection.h"
#include "workloads/field_managers.h"

#define REQUEST "spec.resources.requests.storage"
/* The bytes that all volumes may use for fieldManagers. etcd limits an object to 1.5 MiB. */
#define MANAGERS_MAX 393216

static json_t *edit_annotations(json_t *claim)
{
    return dc_json_object_at(dc_json_object_at(claim, "metadata"), "annotations");
}

static bool copy_storage_request(json_t *claim, const json_t *from)
{
    return json_object_set(dc_json_at(claim, "spec.resources.requests"), "storage",
                           dc_json_at(from, REQUEST)) == 0;
}

static bool has_same_mode(const json_t *claim, const json_t *old)
{
    return json_equal(dc_json_at(claim, "spec.volumeMode"), dc_json_at(old, "spec.volumeMode"));
}

/* --- When the restore begins --- */

/* Replaces the value of `key` if the key exists. A NULL value removes the key. */
static void replace_existing_value(json_t *map, const char *key, const char *value)
{
    if (!value)
        (void)json_object_del(map, key); /* May be absent. */
    else if (json_object_get(map, key))
        (void)dc_json_put(map, key, json_string(value));
}

/* Separates a renamed PVC from the DataVolume, VM, operator or GitOps tool of the original. */
static void detach_from_original_owners(json_t *claim, const char *name, const json_t *target)
{
    const char *vm = dc_workload_is_vm(target) ? dc_json_str(target, "name") : NULL;

    dc_wr_strip_tracking_metadata(claim);
    (void)json_object_del(json_object_get(claim, "spec"), "dataSourceRef"); /* May be absent. */
    dc_remove_own_selector(claim);
    replace_existing_value(dc_json_at(claim, "metadata.annotations"),
                           DC_ANNOTATION_CDI_POPULATED_FOR, vm ? name : NULL);
    replace_existing_value(dc_json_at(claim, "metadata.labels"), DC_WORKLOAD_LABEL_STATE_OF,
                           vm);
    if (dc_json_text_is(target, "kind", "PersistentVolumeClaim"))
        (void)dc_json_put(claim, "standalone", json_true());
}

/* Keeps annotations added since the snapshot, such as helm.sh/resource-policy: keep. */
static void keep_annotations(json_t *claim, json_t *present)
{
    json_t *annotations = dc_json_at(present, "metadata.annotations");

    (void)json_object_del(annotations, DC_ANNOTATION_LINEAGE); /* May be absent. */
    if (json_object_size(annotations) > 0)
        (void)json_object_update_missing(edit_annotations(claim), annotations);
}

/* Decant's selector comes with the source, and the user's manifest may contain both. */
static void keep_data_source(json_t *claim, const json_t *present)
{
    json_t *spec = json_object_get(claim, "spec");
    json_t *source = dc_json_at(present, "spec.dataSourceRef");

    (void)json_object_del(spec, "dataSourceRef"); /* May be absent. */
    dc_remove_own_selector(claim);
    if (source)
        (void)json_object_set(spec, "dataSourceRef", source);
    if (dc_has_own_selector(present))
        (void)json_object_set(spec, "selector", dc_json_at(present, "spec.selector"));
}

/*
 * Keeps the spec of the PVC that is replaced, so that it still matches the user's manifest. If
 * its StorageClass does not exist, it keeps only the request. The PV gets at least the size in
 * the snapshot.
 */
static bool keep_spec(json_t *volume, const json_t *present, const json_t *classes)
{
    json_t *claim = json_object_get(volume, "claim");
    const char *class = dc_json_text_or_empty(present, "spec.storageClassName");
    const uint64_t size =
        DC_MAX(dc_json_quantity(volume, "restoreSize"), dc_json_quantity(present, REQUEST));

    if (dc_json_quantity(claim, REQUEST) > size)
        (void)json_object_set(volume, "restoreSize", dc_json_at(claim, REQUEST));
    if (!dc_json_find(classes, "metadata.name", class))
        return copy_storage_request(claim, present);
    (void)json_object_set(claim, "spec", json_object_get(present, "spec"));
    return true;
}

/* An undo brings back the spec of the old PV's PVC, and other volume modes need their own. */
static bool follow_replaced_pvc(json_t *volume, const json_t *replaced,
                                const struct dc_wr_findings *f)
{
    dc_autojson json_t *present = dc_ws_record_claim(replaced, NULL);
    json_t *claim = json_object_get(volume, "claim");

    keep_annotations(claim, present);
    keep_data_source(claim, present);
    return dc_json_at(f->snapshot, "spec.undo") || !has_same_mode(claim, present) ||
           keep_spec(volume, present, f->classes);
}

bool dc_wr_add_manifest(json_t *volume, const json_t *restore, const json_t *taken,
                        const struct dc_wr_findings *f)
{
    const char *name = dc_json_text_or_empty(volume, "claimName");
    const char *class = dc_json_str(restore, "spec.storageClassName");
    const json_t *replaced = dc_json_find(f->claims, "metadata.name", name);
    const bool is_copy = !dc_json_text_is(taken, "claimName", name);
    json_t *claim = json_deep_copy(json_object_get(taken, "claim"));

    (void)dc_json_put(volume, "claim", claim);
    if (!json_is_object(json_object_get(claim, "spec")) ||
        (replaced && !follow_replaced_pvc(volume, replaced, f)))
        return false;
    /* A copy starts its own history, and an Import records that of a backup on the PV. */
    if (is_copy || dc_json_at(restore, "spec.backup"))
        (void)json_object_del(dc_json_at(claim, "metadata.annotations"), DC_ANNOTATION_LINEAGE);
    dc_wr_strip_controller_metadata(claim);
    if (is_copy)
        detach_from_original_owners(claim, name, dc_json_at(restore, "spec.target"));
    if (class)
        (void)dc_json_put(json_object_get(claim, "spec"), "storageClassName",
                          json_string(class));
    return true;
}

/* --- Until the PVC is created --- */

/*
 * StatefulSets and DataVolumes adopt their PVCs themselves. A pod, or a target that has been
 * deleted, would make Kubernetes delete the new PVC.
 */
static bool should_keep_owner(const struct dc_wr_observation *s, const json_t *owner)
{
    const json_t *target = dc_json_at(s->restore, "spec.target");

    if (dc_json_text_is(owner, "kind", "StatefulSet") ||
        dc_json_text_is(owner, "kind", "DataVolume") || dc_json_text_is(owner, "kind", "Pod"))
        return false;
    if (!dc_json_text_is(owner, "kind", dc_json_text_or_empty(target, "kind")) ||
        !dc_json_text_is(owner, "name", dc_json_text_or_empty(target, "name")))
        return true;
    return dc_json_text_is(owner, "uid", dc_uid(s->workload)) &&
           !dc_json_is_deleting(s->workload);
}

/* Operators find their PVCs by owner. `source` is the old PVC, the manifest itself, or NULL. */
static void record_owners(json_t *claim, const struct dc_wr_observation *s,
                          const json_t *source)
{
    dc_autojson json_t *owners = json_incref(dc_json_at(source, "metadata.ownerReferences"));
    const json_t *owner;
    size_t i;

    (void)json_object_del(json_object_get(claim, "metadata"), "ownerReferences");
    json_array_foreach (owners, i, owner) {
        if (!should_keep_owner(s, owner))
            continue;
        json_t *copy = json_deep_copy(owner);

        /* Setting this field can require a permission for the owner. */
        (void)json_object_del(copy, "blockOwnerDeletion");
        (void)dc_json_append(dc_json_object_at(claim, "metadata"), "ownerReferences", copy);
    }
}

/* Returns the metadata of the PVC with its managedFields, or NULL if that was not read. */
static const json_t *find_metadata(const struct dc_wr_observation *s, const json_t *claim)
{
    const json_t *object = json_object_get(s->related->claim_metadata, dc_name(claim));

    return dc_json_text_is(object, "metadata.uid", dc_uid(claim)) ? object : NULL;
}

/*
 * The time is left out, so that a busy manager does not keep changing the status. A manager of
 * a data source that the PVC lacks would suggest that the API server had dropped that source.
 */
static json_t *copy_manager(const json_t *entry, const json_t *claim)
{
    json_t *copy = json_deep_copy(entry);
    json_t *spec = json_object_get(json_object_get(copy, "fieldsV1"), "f:spec");

    (void)json_object_del(copy, "time");
    if (!dc_json_at(claim, "spec.dataSourceRef")) {
        (void)json_object_del(spec, "f:dataSource"); /* May be absent. */
        (void)json_object_del(spec, "f:dataSourceRef");
    }
    return copy;
}

/* If the entries are too large, the fields get no manager, which causes no conflict either. */
static void record_managers(json_t *claim, const struct dc_wr_observation *s, const json_t *old)
{
    const json_t *entries = dc_json_at(find_metadata(s, old), "metadata.managedFields"), *entry;
    size_t i;

    if (!entries)
        return;
    dc_autojson json_t *kept = json_array();

    json_array_foreach (entries, i, entry)
        if (!dc_json_str(entry, "subresource") &&
            !dc_json_text_is(entry, "manager", DC_CONTROLLER))
            (void)json_array_append_new(kept, copy_manager(entry, claim));
    dc_autofree char *text = dc_json_text(kept);

    (void)json_object_del(claim, "fieldManagers"); /* May be absent. */
    if (strlen(text) * s->observed.n_volumes <= MANAGERS_MAX)
        (void)json_object_set(claim, "fieldManagers", kept);
}

/*
 * Follows a request that has been raised, if the new PV is large enough. Otherwise the user's
 * next apply raises it again, and Kubernetes expands the volume.
 */
static bool record_request(json_t *claim, const struct dc_wr_observation *s,
                           const struct dc_wr_objects *x)
{
    const uint64_t request = dc_json_quantity(x->claim, REQUEST);
    /* Both a move with a size and the undo of a move set the request on purpose. */
    const bool is_chosen = dc_json_text_is(s->restore, "status.operation", DC_WR_MOVE) &&
                           (!s->observed.is_move || dc_json_at(s->restore, "spec.move.size"));

    return is_chosen || request <= dc_json_quantity(claim, REQUEST) ||
           request > dc_json_quantity(x->pv, "spec.capacity.storage") ||
           copy_storage_request(claim, x->claim);
}

/* Returns the preferred node if it can reach the PV, or else the only one that can, or NULL. */
static const char *find_node(const json_t *nodes, const json_t *pv, const char *preferred)
{
    const char *only = NULL;
    const json_t *node;
    size_t i, n = 0;

    json_array_foreach (nodes, i, node) {
        if (!dc_volume_fits_node(pv, node))
            continue;
        if (preferred && dc_json_text_is(node, "metadata.name", preferred))
            return preferred;
        only = dc_name(node);
        n++;
    }
    return n == 1 ? only : NULL;
}

static void set_annotation(json_t *claim, const char *key, const char *value)
{
    if (value)
        (void)dc_json_put(edit_annotations(claim), key, json_string(value));
}

/*
 * Kubernetes sets these annotations only on a PVC for which it provisions a volume. TopoLVM
 * finds the PVCs of a deleted node by them.
 */
static void record_provisioning(json_t *claim, const struct dc_wr_observation *s,
                                const struct dc_wr_objects *x)
{
    const char *provisioner = dc_json_annotation(x->pv, DC_ANNOTATION_PROVISIONED_BY);
    const json_t *class = dc_json_find(s->related->classes, "metadata.name",
                                       dc_json_text_or_empty(x->pv, "spec.storageClassName"));
    const char *node = dc_json_str(x->volume, "nodeName");

    if (!node && dc_json_text_is(class, "volumeBindingMode", "WaitForFirstConsumer"))
        node = find_node(s->related->nodes, x->pv,
                         dc_json_annotation(x->claim, DC_ANNOTATION_SELECTED_NODE));
    set_annotation(claim, DC_ANNOTATION_PROVISIONER, provisioner);
    set_annotation(claim, DC_ANNOTATION_BETA_PROVISIONER, provisioner);
    set_annotation(claim, DC_ANNOTATION_SELECTED_NODE, node);
}

bool dc_wr_update_manifest(json_t *volume, const struct dc_wr_observation *s, size_t i)
{
    const struct dc_wr_objects *x = &s->objects[i];
    const struct dc_wr_volume *v = &s->volumes[i];
    json_t *claim = json_object_get(volume, "claim");

    if (s->observed.phase != DC_WR_IN_PROGRESS || v->claim.is == DC_WR_NEW_CLAIM ||
        v->turn == DC_GROUP_DONE)
        return true;
    record_provisioning(claim, s, x);
    if (v->claim.is != DC_WR_OLD) {
        record_owners(claim, s, s->observed.replacing ? claim : NULL);
        return true;
    }
    /* If the PVC is deleted before the swap, the cause may be that its owners are gone. */
    const bool keeps_owners =
        !v->claim.deleting ||
        (s->observed.replacing && dc_json_at(claim, "metadata.ownerReferences"));

    record_owners(claim, s, keeps_owners ? x->claim : NULL);
    record_managers(claim, s, x->claim);
    return record_request(claim, s, x);
}

/* --- The PVC --- */

/* ECK and Strimzi delete a PVC that has their labels and that they do not expect. */
json_t *dc_wr_build_final_pvc(const json_t *restore, const json_t *volume)
{
    const json_t *claim = json_object_get(volume, "claim");
    const json_t *recorded =
        dc_json_bool(claim, "standalone") ? NULL : dc_json_at(claim, "metadata.labels");
    dc_autojson json_t *labels = recorded ? json_deep_copy(recorded) : json_object();
    dc_autojson json_t *spec = json_deep_copy(json_object_get(claim, "spec"));
    const char *pv = dc_json_str(volume, "volumeName");

    /* The first dry run has no PV yet, but policies treat a PVC without one differently. */
    if (!pv)
        pv = dc_json_text_or_empty(volume, "copyName");
    (void)dc_json_put(labels, DC_WR_LABEL_UID, json_string(dc_uid(restore)));
    (void)dc_json_put(spec, "volumeName", json_string(pv));
    json_t *metadata =
        json_pack("{ss ss sO sO* sO*}", "name", dc_json_text_or_empty(volume, "claimName"),
                  "namespace", dc_namespace(restore), "labels", labels, "annotations",
                  dc_json_at(claim, "metadata.annotations"), "ownerReferences",
                  dc_json_at(claim, "metadata.ownerReferences"));

    return dc_assemble_object(DC_KUBE_PVC, metadata, dc_steal(spec));
}

void dc_wr_release_fields(struct dc_outcome *out, const struct dc_wr_observation *s,
                          const struct dc_wr_plan *plan)
{
    const struct dc_wr_observed *o = &s->observed;
    const bool succeeds = plan->phase == DC_WR_SUCCEEDED && o->phase == DC_WR_IN_PROGRESS;

    if (o->namespace_deleting ||
        !(succeeds || plan->advances_group || (o->stopped && !plan->stopped)))
        return;
    dc_stop_release_fields(&s->stop, out);
    for (size_t i = 0; i < o->n_volumes; i++)
        if (s->volumes[i].claim.is == DC_WR_NEW_CLAIM)
            dc_release_fields(out, DC_KUBE_PVC, find_metadata(s, s->objects[i].claim),
                              dc_json_at(s->objects[i].volume, "claim.fieldManagers"));
}
