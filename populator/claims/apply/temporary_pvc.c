// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply/temporary_pvc.c - builds the temporary PVC, its VolumeAttachment, and patches
 * for PVCs and PVs.
 */
#include "claims/apply/temporary_pvc.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "kube/patch.h"
#include "observe/clone.h"
#include "observe/clone_exactness.h"
#include "observe/route_record.h"
#include "observe/writer.h"
#include "runtime/move_names.h"
#include "runtime/names.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/views.h"
#include "shared/agent_client/error_json.h"
#include "shared/source_spec/backup_source.h"
#include "shared/volumes/cache_pvc.h"
#include "shared/volumes/new_pv_binding.h"
#include "shared/volumes/quantity.h"
#include "shared/volumes/upgrade_exception.h"

static json_t *serialise_json(json_t *stolen)
{
    dc_autojson json_t *j = stolen;
    dc_autofree char *text = j ? dc_json_text(j) : NULL;

    return text ? json_string(text) : NULL;
}

static json_t *make_source_annotation(const struct dc_temporary_pvc_spec *spec)
{
    const json_t *s = spec->source;
    dc_autojson json_t *note = json_pack(
        "{ss ss ss sI ss}", "kind", dc_json_text_or_empty(s, "kind"), "name", dc_name(s), "uid",
        dc_uid(s), "generation", (json_int_t)dc_json_int(s, "metadata.generation"), "validator",
        spec->validator);

    dc_copy_member(note, s, "spec");
    if (spec->used_spec)
        dc_json_put(note, "spec", json_deep_copy(spec->used_spec));
    if (spec->labels)
        json_object_set(note, "labels", spec->labels);
    const struct dc_temporary_pvc_clone *c = spec->clone;
    const char *prefix =
        spec->route.writer == DC_WRITER_WORKER_WITH_READER ? DC_READER_VOLUME : "";

    if (c &&
        !dc_json_put(
            note, "clone",
            json_pack("{ss ss ss+ ss so* so* so*}", "way", dc_strategy_name(c->strategy), "why",
                      c->why, "volume", prefix, c->volume, "origin", c->origin, "replays",
                      c->replays ? json_true() : NULL, "expands",
                      c->expands ? json_true() : NULL, "bytes",
                      c->source_bytes > 0 ? json_integer((json_int_t)c->source_bytes) : NULL)))
        return NULL;
    return serialise_json(dc_steal(note));
}

static json_t *make_labels(const struct dc_temporary_pvc_spec *spec)
{
    const json_t *claim = spec->claim;
    char name[DC_LABEL_SIZE];

    dc_label_value(dc_name(claim), name);
    dc_autojson json_t *l =
        json_pack("{ss ss ss ss ss ss*}", DC_LABEL_MANAGED_BY, DC_CONTROLLER, DC_LABEL_CLAIM_NS,
                  dc_source_namespace(claim, spec->volumes_ns), DC_LABEL_CLAIM_NAME, name,
                  DC_LABEL_CLAIM_UID, dc_uid(claim), DC_LABEL_NO_BACKUP, "true",
                  DC_LABEL_CACHED_IN, spec->cached);

    if (spec->spare && !dc_json_put(l, DC_LABEL_SPARE,
                                    json_string(dc_json_str(spec->spare, "spec.claimRef.uid"))))
        return NULL;
    return dc_steal(l);
}

/* If the node is known, record the first fill at creation, which saves a write. */
static void annotate_node(json_t *annotations, const char *node, const char *from)
{
    if (!node[0])
        return;
    if (from && from[0])
        dc_json_put(annotations, DC_ANNOTATION_FROM, json_string(from));
    dc_json_put(annotations, DC_ANNOTATION_SELECTED_NODE, json_string(node));
    dc_json_put(annotations, DC_ANNOTATION_NODE, json_string(node));
    dc_json_put(annotations, DC_ANNOTATION_GENERATION, json_string("1"));
}

/*
 * Even with Immediate binding, a node may be selected: to be near the source, or to avoid a
 * node that has failed.
 */
static void annotate_immediate(json_t *annotations, const struct dc_temporary_pvc_spec *spec)
{
    const struct dc_temporary_pvc_clone *c = spec->clone;

    if (spec->node[0])
        return;
    if (!c && spec->suggested_node)
        dc_json_put(annotations, DC_ANNOTATION_SELECTED_NODE,
                    json_string(spec->suggested_node));
    if (c && c->node[0])
        dc_json_put(annotations, DC_ANNOTATION_SELECTED_NODE, json_string(c->node));
    if (c && c->strategy == DC_STRATEGY_CSI)
        dc_json_put(annotations, DC_ANNOTATION_GENERATION, json_string("0"));
}

static void annotate_supply(json_t *annotations, const struct dc_temporary_pvc_spec *spec)
{
    if (spec->route.supply == DC_SUPPLY_STATIC)
        dc_json_put(annotations, DC_ANNOTATION_STATIC,
                    json_string(spec->reuses_volume ? "reused" : "true"));
    else if (spec->route.supply != DC_SUPPLY_PROVISIONED)
        dc_annotate_for_new_volume(annotations, NULL);
    else if (spec->may_bind_existing_volume)
        dc_annotate_for_new_volume(annotations, spec->provisioner);
    else if (spec->provisioner)
        dc_annotate_provisioner(annotations, spec->provisioner);
}

/* Records the spare's PV, and copies its completion marker. */
static bool annotate_spare(json_t *annotations, const json_t *volume)
{
    if (!volume)
        return true;
    dc_json_put(annotations, DC_ANNOTATION_SPARE_VOLUME, json_string(dc_name(volume)));
    return dc_json_put(annotations, DC_ANNOTATION_POPULATED,
                       json_string(dc_json_annotation(volume, DC_ANNOTATION_POPULATED)));
}

static bool annotate_clone(json_t *annotations, const struct dc_temporary_pvc_clone *clone)
{
    return !clone ||
           json_object_update_new(
               annotations, json_pack("{ss* ss* ss*}", DC_ANNOTATION_VIEW_OF, clone->view_of,
                                      DC_ANNOTATION_NOT_PRESERVED, clone->not_preserved,
                                      DC_ANNOTATION_KEPT_ROUTE, clone->kept_route)) == 0;
}

static json_t *make_annotations(const struct dc_temporary_pvc_spec *spec)
{
    dc_autojson json_t *annotations = json_object();
    const char *retry = dc_json_annotation(spec->claim, DC_ANNOTATION_RETRY);
    const char *backup_loss = dc_json_str(spec->used_spec, "notPreserved");

    dc_json_put(annotations, DC_ANNOTATION_CLAIM,
                json_sprintf("%s/%s", dc_namespace(spec->claim), dc_name(spec->claim)));
    if (!dc_json_put(annotations, DC_ANNOTATION_SOURCE, make_source_annotation(spec)) ||
        !annotate_clone(annotations, spec->clone) || !annotate_spare(annotations, spec->spare))
        return NULL;
    dc_json_put(annotations, DC_ANNOTATION_ATTEMPT, json_sprintf("%u", spec->attempt));
    annotate_node(annotations, spec->node, spec->source_node);
    annotate_immediate(annotations, spec);
    dc_route_write(annotations, spec->route, spec->source_node);
    annotate_supply(annotations, spec);
    if (spec->clone && spec->clone->awaits_source)
        dc_json_put(annotations, DC_ANNOTATION_GENERATION, json_string("0"));
    if (spec->bundle)
        dc_json_put(annotations, DC_ANNOTATION_BUNDLE, json_string(spec->bundle));
    if (backup_loss)
        dc_json_put(annotations, DC_ANNOTATION_NOT_PRESERVED, json_string(backup_loss));
    if (dc_json_bool(spec->used_spec, "exactBackup"))
        dc_json_put(annotations, DC_ANNOTATION_EXACT_BACKUP, json_string("true"));
    if (spec->growth.count > 0 ||
        spec->growth.bytes > dc_json_quantity(spec->claim, "spec.resources.requests.storage"))
        dc_json_put(annotations, DC_ANNOTATION_ENLARGED,
                    json_sprintf("%u", spec->growth.count));
    if (retry)
        dc_json_put(annotations, DC_ANNOTATION_RETRY, json_string(retry));
    return dc_steal(annotations);
}

static json_t *make_metadata(const struct dc_temporary_pvc_spec *spec)
{
    char name[DC_TEMPORARY_PVC_NAME_SIZE];

    dc_temporary_pvc_name(dc_uid(spec->claim), name);
    return json_pack("{ss ss s[s] so so}", "name", name, "namespace", spec->volumes_ns,
                     "finalizers", DC_TEMPORARY_PVC_FINALIZER, "labels", make_labels(spec),
                     "annotations", make_annotations(spec));
}

/*
 * A read-only volume must be written once, so it is provisioned as ReadWriteOnce. It cannot
 * also be ReadOnlyMany, because attachers reject that combination.
 */
static json_t *choose_access_modes(const json_t *claim,
                                   const struct dc_temporary_pvc_clone *clone)
{
    if (dc_is_read_only(claim) && !(clone && clone->view_of))
        return json_pack("[s]", "ReadWriteOnce");
    return json_deep_copy(dc_json_at(claim, "spec.accessModes"));
}

static json_t *make_data_source(const struct dc_temporary_pvc_clone *clone)
{
    if (clone->claim)
        return json_pack("{ss ss}", "kind", "PersistentVolumeClaim", "name", clone->claim);
    return json_pack("{ss ss ss}", "apiGroup", DC_SNAPSHOT_GROUP, "kind", "VolumeSnapshot",
                     "name", clone->snapshot);
}

static json_t *make_spec(const struct dc_temporary_pvc_spec *spec)
{
    static const char *const copied[] = {"resources", "storageClassName", "volumeMode",
                                         "volumeAttributesClassName"};
    const struct dc_temporary_pvc_clone *clone = spec->clone;
    const json_t *from = json_object_get(spec->claim, "spec");
    dc_autojson json_t *to = json_object();

    if (!dc_json_put(to, "accessModes", choose_access_modes(spec->claim, clone)))
        return NULL;
    for (size_t i = 0; i < sizeof copied / sizeof *copied; i++)
        dc_copy_member(to, from, copied[i]);
    if (json_object_update_new(to, json_pack("{ss* ss*}", "storageClassName", spec->class,
                                             "volumeName", spec->static_volume)) != 0)
        return NULL;
    if (spec->bytes > 0 && !dc_json_put(dc_json_at(to, "resources.requests"), "storage",
                                        dc_format_quantity(spec->bytes)))
        return NULL;
    if (clone && clone->strategy == DC_STRATEGY_CSI &&
        !dc_json_put(to, "dataSource", make_data_source(clone)))
        return NULL;
    return dc_steal(to);
}

int dc_temporary_pvc_make(const struct dc_temporary_pvc_spec *spec, json_t **ret,
                          struct dc_err *err)
{
    json_t *made = dc_assemble_object(DC_KUBE_PVC, make_metadata(spec), make_spec(spec));

    if (!made)
        return dc_fail(err, DC_INTERNAL, 0,
                       "cannot build the temporary PVC: a value is missing or not valid UTF-8");
    *ret = made;
    return 0;
}

/* Adds an annotation. The object must already have `metadata.annotations`. */
static void set_annotation(struct dc_kube_patch *patch, const char *key, json_t *value)
{
    dc_kube_patch_add(patch, value, "metadata", "annotations", key);
}

/* Makes the patch fail if the temporary PVC was replaced, or has another generation by now. */
static void require_same_attempt(struct dc_kube_patch *patch, const json_t *temporary_pvc)
{
    const char *generation = dc_json_annotation(temporary_pvc, DC_ANNOTATION_GENERATION);

    dc_kube_patch_test_identity(patch, temporary_pvc, !generation);
    if (generation)
        dc_kube_patch_test(patch, json_string(generation), "metadata", "annotations",
                           DC_ANNOTATION_GENERATION);
}

int dc_temporary_pvc_record_fill(const json_t *temporary_pvc, const struct dc_action *a,
                                 const char *bundle, bool starts_over, json_t **ret,
                                 struct dc_err *err)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    require_same_attempt(&patch, temporary_pvc);
    set_annotation(&patch, DC_ANNOTATION_NODE, json_string(a->node));
    if (a->source_node[0] || dc_json_annotation(temporary_pvc, DC_ANNOTATION_FROM))
        set_annotation(&patch, DC_ANNOTATION_FROM, json_string(a->source_node));
    if (bundle[0] || dc_json_annotation(temporary_pvc, DC_ANNOTATION_BUNDLE))
        set_annotation(&patch, DC_ANNOTATION_BUNDLE, json_string(bundle));
    if (starts_over && dc_json_annotation(temporary_pvc, DC_ANNOTATION_CHECKPOINT))
        set_annotation(&patch, DC_ANNOTATION_CHECKPOINT, json_string(""));
    if (a->writer_stopped)
        set_annotation(&patch, DC_ANNOTATION_WRITER_NODE, json_string(""));
    if (a->upload_in_progress)
        set_annotation(&patch, DC_ANNOTATION_SENDS, json_sprintf("%" PRId64, a->generation));
    set_annotation(&patch, DC_ANNOTATION_GENERATION, json_sprintf("%" PRId64, a->generation));
    return dc_kube_patch_take(&patch, ret, err);
}

int dc_temporary_pvc_record_writer(const json_t *temporary_pvc, const char *node, json_t **ret,
                                   struct dc_err *err)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    require_same_attempt(&patch, temporary_pvc);
    set_annotation(&patch, DC_ANNOTATION_WRITER_NODE, json_string(node));
    return dc_kube_patch_take(&patch, ret, err);
}

int dc_temporary_pvc_expand(const json_t *temporary_pvc, const json_t *claim, json_t **ret,
                            struct dc_err *err)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test_identity(&patch, temporary_pvc, false);
    dc_kube_patch_replace(&patch,
                          json_deep_copy(dc_json_at(claim, "spec.resources.requests.storage")),
                          "spec", "resources", "requests", "storage");
    return dc_kube_patch_take(&patch, ret, err);
}

int dc_temporary_pvc_record_checkpoint(const json_t *temporary_pvc, const char *text,
                                       json_t **ret, struct dc_err *err)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    require_same_attempt(&patch, temporary_pvc);
    set_annotation(&patch, DC_ANNOTATION_CHECKPOINT, json_string(text));
    return dc_kube_patch_take(&patch, ret, err);
}

/*
 * Adds the image's labels to the "source" annotation, unless the probe has already provided
 * them.
 */
static void record_image_labels(struct dc_kube_patch *patch, const json_t *temporary_pvc,
                                json_t *labels)
{
    const char *text = dc_json_annotation(temporary_pvc, DC_ANNOTATION_SOURCE);
    dc_autojson json_t *annotation = text && labels ? json_loads(text, 0, NULL) : NULL;

    if (annotation && !json_object_get(annotation, "labels") &&
        json_object_set(annotation, "labels", labels) == 0)
        set_annotation(patch, DC_ANNOTATION_SOURCE, serialise_json(dc_steal(annotation)));
}

int dc_temporary_pvc_record_done(const json_t *temporary_pvc,
                                 const struct dc_fill_result *result, bool releases,
                                 json_t **ret, struct dc_err *err)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    require_same_attempt(&patch, temporary_pvc);
    /* The completion marker must not be empty, even if no checksum was requested. */
    set_annotation(&patch, DC_ANNOTATION_POPULATED,
                   json_string(result->digest[0] ? result->digest : "none asked"));
    if (result->content_sum[0])
        set_annotation(&patch, DC_ANNOTATION_CONTENT_SUM, json_string(result->content_sum));
    if (result->left_out[0])
        set_annotation(&patch, DC_ANNOTATION_LEFT_OUT, json_string(result->left_out));
    record_image_labels(&patch, temporary_pvc, result->labels);
    if (releases)
        (void)dc_kube_patch_finalizer_remove(&patch, temporary_pvc, DC_TEMPORARY_PVC_FINALIZER);
    return dc_kube_patch_take(&patch, ret, err);
}

int dc_temporary_pvc_record_failed(const json_t *temporary_pvc, const struct dc_report *report,
                                   json_t **ret, struct dc_err *err)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    require_same_attempt(&patch, temporary_pvc);
    set_annotation(&patch, DC_ANNOTATION_FAILED, serialise_json(dc_failure_make(report)));
    return dc_kube_patch_take(&patch, ret, err);
}

static void remove_finalizers(struct dc_kube_patch *patch, const json_t *claim,
                              const char *ours, bool unused)
{
    if (unused)
        (void)dc_kube_patch_finalizer_remove(patch, claim, ours, DC_PROTECTION_FINALIZER);
    else
        (void)dc_kube_patch_finalizer_remove(patch, claim, ours);
}

int dc_temporary_pvc_release(const json_t *temporary_pvc, bool unused, json_t **ret,
                             struct dc_err *err)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    require_same_attempt(&patch, temporary_pvc);
    remove_finalizers(&patch, temporary_pvc, DC_TEMPORARY_PVC_FINALIZER, unused);
    return dc_kube_patch_take(&patch, ret, err);
}

int dc_claim_release(const json_t *claim, bool unused, json_t **ret, struct dc_err *err)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    remove_finalizers(&patch, claim, DC_CLAIM_FINALIZER, unused);
    return dc_kube_patch_take(&patch, ret, err);
}

int dc_claim_add_finalizer(const json_t *claim, json_t **ret, struct dc_err *err)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    /*
     * Do not test the resourceVersion, because Kubernetes is updating the PVC at the same time.
     * A late request from a former leader may thus add the finalizer to a finished PVC; the
     * plan removes it again.
     */
    (void)dc_kube_patch_finalizer_add(&patch, claim, DC_CLAIM_FINALIZER);
    return dc_kube_patch_take(&patch, ret, err);
}

static void require_claim_ref_uid(struct dc_kube_patch *patch, const json_t *temporary_pvc)
{
    const char *spare = dc_json_label(temporary_pvc, DC_LABEL_SPARE);

    dc_kube_patch_test(patch, json_string(spare ? spare : dc_uid(temporary_pvc)), "spec",
                       "claimRef", "uid");
}

bool dc_temporary_pvc_inherits_digest(const json_t *temporary_pvc)
{
    const char *digest = dc_json_annotation(temporary_pvc, DC_ANNOTATION_POPULATED);

    return digest && strchr(digest, ':') && dc_json_label(temporary_pvc, DC_LABEL_CACHED_IN);
}

static void copy_result_annotations(struct dc_kube_patch *patch, const json_t *temporary_pvc)
{
    const char *sum = dc_json_annotation(temporary_pvc, DC_ANNOTATION_CONTENT_SUM);
    const char *left_out = dc_json_annotation(temporary_pvc, DC_ANNOTATION_LEFT_OUT);

    if (left_out)
        set_annotation(patch, DC_ANNOTATION_LEFT_OUT, json_string(left_out));
    if (sum)
        set_annotation(patch, DC_ANNOTATION_CONTENT_SUM, json_string(sum));
    if (dc_temporary_pvc_inherits_digest(temporary_pvc))
        set_annotation(patch, DC_ANNOTATION_INHERITED, json_string("true"));
}

static void copy_clone_annotations(struct dc_kube_patch *patch, const json_t *temporary_pvc,
                                   const json_t *claim)
{
    const char *loss = dc_json_annotation(temporary_pvc, DC_ANNOTATION_NOT_PRESERVED);
    const char *view_of = dc_json_annotation(temporary_pvc, DC_ANNOTATION_VIEW_OF);
    const char *kept_route = dc_json_annotation(temporary_pvc, DC_ANNOTATION_KEPT_ROUTE);
    const char *mode = dc_json_annotation(temporary_pvc, DC_ANNOTATION_MODE);

    if (kept_route)
        set_annotation(patch, DC_ANNOTATION_KEPT_ROUTE, json_string(kept_route));
    /* A move has to know whether a pod has copied the files; see restores/metadata_loss.c. */
    if (mode && dc_find_owner(claim, "WorkloadRestore"))
        set_annotation(patch, DC_ANNOTATION_MODE, json_string(mode));
    if (loss)
        set_annotation(patch, DC_ANNOTATION_NOT_PRESERVED, json_string(loss));
    if (dc_json_annotation(temporary_pvc, DC_ANNOTATION_EXACT_BACKUP))
        set_annotation(patch, DC_ANNOTATION_EXACT_BACKUP, json_string("true"));
    if (view_of || (dc_is_read_only(claim) && dc_belongs_to_export(claim)))
        set_annotation(patch, DC_ANNOTATION_VIEW_OF, json_string(dc_text(view_of)));
}

/* Whether a drill (a restore test of a backup) created this PVC. */
static bool belongs_to_drill(const json_t *claim)
{
    const char *name = dc_json_text_or_empty(claim, "metadata.name");
    const json_t *owner = dc_find_owner(claim, "Import");

    return strncmp(name, DC_DRILL_PREFIX, strlen(DC_DRILL_PREFIX)) == 0 &&
           dc_json_label(claim, DC_LABEL_DRILL_OF) && dc_json_text_is(owner, "name", name);
}

bool dc_is_scratch_claim(const json_t *claim)
{
    return dc_belongs_to_export(claim) || belongs_to_drill(claim);
}

static bool belongs_to_snapshot(const json_t *claim)
{
    const char *name = dc_json_text_or_empty(claim, "metadata.name");
    const char *uid = dc_json_str(dc_find_owner(claim, "WorkloadSnapshot"), "uid");

    return uid && dc_starts_with(name, DC_WS_COPY_PREFIX) &&
           dc_starts_with(name + strlen(DC_WS_COPY_PREFIX), uid);
}

/*
 * Passes an unfinished expansion on to the user's PVC. A volume grows on the node when a pod
 * first mounts it, but only if the PVC's status.capacity is too small. kube-controller-manager
 * takes that value from this annotation (pv_controller.go, updateClaimStatus). csi-resizer
 * writes the annotation only with the feature gate AnnotateFsResize.
 */
static void transfer_pending_expansion(struct dc_kube_patch *patch, const json_t *volume,
                                       const json_t *temporary_pvc)
{
    uint64_t usable = dc_json_quantity(temporary_pvc, "status.capacity.storage");

    if (usable > 0 && usable < dc_json_quantity(volume, "spec.capacity.storage"))
        set_annotation(patch, "volume.alpha.kubernetes.io/pre-resize-capacity",
                       json_deep_copy(dc_json_at(temporary_pvc, "status.capacity.storage")));
}

/*
 * Removes the fillable label from a static PV, since it permits only one fill. Also removes
 * bound-by-controller, which dc_volume_is_filled() would take as a sign of an older fill.
 */
static void remove_fillable_label(struct dc_kube_patch *patch, const json_t *volume,
                                  const json_t *temporary_pvc)
{
    if (!dc_json_annotation(temporary_pvc, DC_ANNOTATION_STATIC))
        return;
    dc_kube_patch_remove(patch, "metadata", "labels", DC_LABEL_FILLABLE);
    set_annotation(patch, DC_ANNOTATION_LAST_ATTEMPT, json_string(dc_uid(temporary_pvc)));
    if (dc_json_annotation(volume, DC_ANNOTATION_BOUND_BY_CONTROLLER))
        dc_kube_patch_remove(patch, "metadata", "annotations",
                             DC_ANNOTATION_BOUND_BY_CONTROLLER);
}

/*
 * A user's PV gets its original reclaim policy. Private PVs of the cache, exports, drills and
 * snapshots get Delete; otherwise each backup would leave a copy behind in a StorageClass with
 * Retain.
 */
static void set_final_policy(struct dc_kube_patch *patch, const json_t *volume,
                             const json_t *temporary_pvc, const json_t *claim,
                             struct dc_permit permit)
{
    if (dc_cache_role_of(claim, dc_namespace(temporary_pvc)) != DC_CACHE_USER &&
        permit.may_delete) {
        dc_save_reclaim_policy(patch, volume);
        (void)dc_allow_deletion(patch, volume, permit);
        return;
    }
    const bool is_scratch = dc_is_scratch_claim(claim) || belongs_to_snapshot(claim);

    if (is_scratch && !permit.may_delete &&
        (!permit.may_release || dc_volume_is_retained(volume))) {
        /* No user knows about this PV, so it must be reported when its PVC is gone. */
        dc_mark_volume_kept(patch, volume, permit.keep_reason,
                            dc_json_annotation_or_empty(temporary_pvc, DC_ANNOTATION_CLAIM));
        return;
    }
    dc_restore_reclaim_policy(patch, volume);
    if (is_scratch)
        (void)dc_allow_deletion(patch, volume, permit);
}

int dc_volume_rebind(const json_t *volume, const json_t *temporary_pvc, const json_t *claim,
                     struct dc_permit permit, json_t **ret, struct dc_err *err)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();
    const char *digest = dc_json_annotation(temporary_pvc, DC_ANNOTATION_POPULATED);

    dc_kube_patch_test_identity(&patch, volume, true);
    require_claim_ref_uid(&patch, temporary_pvc);
    /*
     * A Released PV may be deleted whatever its claimRef says, and the temporary PVC can
     * disappear as soon as the PV is populated.
     */
    dc_kube_patch_test(&patch, json_string("Bound"), "status", "phase");
    dc_kube_patch_replace(&patch, dc_make_claim_ref(claim), "spec", "claimRef");
    if (dc_is_read_only(claim))
        dc_kube_patch_replace(&patch, json_deep_copy(dc_json_at(claim, "spec.accessModes")),
                              "spec", "accessModes");
    if (!json_object_get(json_object_get(volume, "metadata"), "annotations"))
        dc_kube_patch_add(&patch, json_object(), "metadata", "annotations");
    transfer_pending_expansion(&patch, volume, temporary_pvc);
    remove_fillable_label(&patch, volume, temporary_pvc);
    set_final_policy(&patch, volume, temporary_pvc, claim, permit);
    copy_result_annotations(&patch, temporary_pvc);
    copy_clone_annotations(&patch, temporary_pvc, claim);
    const char *enlarged = dc_json_annotation(temporary_pvc, DC_ANNOTATION_ENLARGED);
    if (enlarged)
        set_annotation(&patch, DC_ANNOTATION_ENLARGED, json_string(enlarged));
    json_t *lineage = dc_backup_make_lineage(claim, temporary_pvc);
    if (lineage)
        set_annotation(&patch, DC_ANNOTATION_LINEAGE, lineage);
    if (permit.may_delete)
        set_annotation(&patch, DC_ANNOTATION_PRIVATE, json_string("true"));
    set_annotation(&patch, DC_ANNOTATION_POPULATED_FROM,
                   json_sprintf("%s/%s", dc_json_text_or_empty(claim, "metadata.namespace"),
                                dc_json_text_or_empty(claim, "spec.dataSourceRef.name")));
    set_annotation(&patch, DC_ANNOTATION_POPULATED, json_string(digest ? digest : ""));
    return dc_kube_patch_take(&patch, ret, err);
}

int dc_claim_clear_selected_node(const json_t *claim, const char *node, json_t **ret,
                                 struct dc_err *err)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test_identity(&patch, claim, false);
    dc_kube_patch_test(&patch, json_string(node), "metadata", "annotations",
                       DC_ANNOTATION_SELECTED_NODE);
    dc_kube_patch_remove(&patch, "metadata", "annotations", DC_ANNOTATION_SELECTED_NODE);
    return dc_kube_patch_take(&patch, ret, err);
}

/* --- Our VolumeAttachment: storage.k8s.io/v1, Kubernetes API reference v1.36 --- */

const char *dc_attachment_name(const char *temporary_pvc_uid, const char *node,
                               char ret[DC_ATTACHMENT_NAME_SIZE])
{
    dc_autofree char *of = dc_xasprintf("%s/%s", temporary_pvc_uid, node);
    char hex[DC_SHA256_HEX];
    struct dc_err ignored = {0};

    ret[0] = '\0';
    if (dc_sha256_hex(of, strlen(of), hex, &ignored) == 0)
        (void)snprintf(ret, DC_ATTACHMENT_NAME_SIZE, "decant-%s", hex);
    return ret;
}

int dc_attachment_make(const json_t *temporary_pvc, const json_t *volume, const char *node,
                       json_t **ret, struct dc_err *err)
{
    const char *driver = dc_json_str(volume, "spec.csi.driver");
    const char *pv = dc_json_text_or_empty(volume, "metadata.name");
    const char *claim = dc_json_annotation(temporary_pvc, DC_ANNOTATION_CLAIM);
    const char *of = dc_json_label(temporary_pvc, DC_LABEL_CLAIM_UID);
    char name[DC_ATTACHMENT_NAME_SIZE];

    dc_attachment_name(dc_json_text_or_empty(temporary_pvc, "metadata.uid"), node, name);
    if (!driver || !of)
        return dc_fail(err, DC_BAD_INPUT, 0, "PV %s cannot be attached: it is %s", pv,
                       driver ? "bound to a temporary PVC without Decant's labels"
                              : "not a CSI volume");
    json_t *labels = json_pack("{ss ss ss}", DC_LABEL_MANAGED_BY, DC_CONTROLLER,
                               DC_LABEL_CLAIM_UID, of, DC_LABEL_NO_BACKUP, "true");
    json_t *metadata = json_pack("{ss so s{ss}}", "name", name, "labels", labels, "annotations",
                                 DC_ANNOTATION_CLAIM, claim ? claim : "");
    json_t *spec = json_pack("{ss ss s{ss}}", "attacher", driver, "nodeName", node, "source",
                             "persistentVolumeName", pv);
    json_t *made = dc_assemble_object(DC_KUBE_VOLUMEATTACHMENT, metadata, spec);

    if (!made || !name[0]) {
        json_decref(made);
        return dc_fail(err, DC_INTERNAL, 0,
                       "cannot build the VolumeAttachment of %s: hashing failed, or the node's "
                       "name is not valid UTF-8",
                       pv);
    }
    *ret = made;
    return 0;
}

/* external-attacher 4 detaches only if the object has its finalizer (syncDetach). */
void dc_attachment_hand_over(const json_t *ours, struct dc_outcome *out)
{
    /* Holds no data: a VolumeAttachment. The version shows that it still has no finalizer. */
    const struct dc_kube_request deletion = {.verb = DC_KUBE_DELETE,
                                             .ref = dc_ref_of(DC_KUBE_VOLUMEATTACHMENT, ours),
                                             .uid = dc_uid(ours),
                                             .resource_version =
                                                 dc_json_str(ours, "metadata.resourceVersion")};

    if (json_array_size(dc_json_at(ours, "metadata.finalizers")) > 0)
        dc_merge(out, DC_KUBE_VOLUMEATTACHMENT, ours,
                 json_pack("{s{sn}}", "metadata", "finalizers"));
    else
        dc_add_request(out, &deletion, NULL);
}
