// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/device_clone.c - has the CSI driver clone a Block volume for a worker pod, and
 * tracks the progress.
 */
#include "shared/volumes/device_clone.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "runtime/storage/new_claim.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/storage_class.h"
#include "runtime/storage/traits.h"
#include "shared/agent_client/pod_lookup.h"
#include "shared/volumes/clone_source_pvc.h"
#include "shared/volumes/new_pv_binding.h"
#include "shared/volumes/node_selection.h"
#include "shared/volumes/scratch_class.h"
#include "shared/volumes/temporary_snapshot.h"

/* The suffix of the snapshot, and of the PVC that is restored from it. */
#define SNAPSHOT_SUFFIX "-snapshot"
/*
 * csi-snapshotter finishes deleting a content only if it has this annotation, which
 * snapshot-controller cannot add once the VolumeSnapshot is gone. It has no other effect.
 */
#define MAY_BE_DELETED "snapshot.storage.kubernetes.io/volumesnapshot-being-deleted"

static const char *get_name(const json_t *claim, const char *suffix,
                            char ret[DC_DEVICE_CLONE_NAME_SIZE])
{
    (void)snprintf(ret, DC_DEVICE_CLONE_NAME_SIZE, DC_DEVICE_CLONE_PREFIX "%.*s%s",
                   DC_UID_SIZE - 1, dc_uid(claim), suffix);
    return ret;
}

bool dc_is_device_clone(const json_t *claim)
{
    return strncmp(dc_name(claim), DC_DEVICE_CLONE_PREFIX, strlen(DC_DEVICE_CLONE_PREFIX)) == 0;
}

static const json_t *find_object(struct dc_view *view, enum dc_kube_kind kind,
                                 const json_t *claim, const char *suffix)
{
    char name[DC_DEVICE_CLONE_NAME_SIZE];

    return claim ? dc_view_get(view, kind, dc_namespace(claim), get_name(claim, suffix, name))
                 : NULL;
}

const json_t *dc_device_clone_find(struct dc_view *view, const json_t *claim)
{
    const json_t *restored = find_object(view, DC_KUBE_PVC, claim, SNAPSHOT_SUFFIX);

    return restored ? restored : find_object(view, DC_KUBE_PVC, claim, "");
}

const json_t *dc_device_snapshot_find(struct dc_view *view, const json_t *claim)
{
    return find_object(view, DC_KUBE_SNAPSHOT, claim, SNAPSHOT_SUFFIX);
}

static const char *get_driver(const struct dc_device_clone_spec *spec)
{
    return dc_json_text_or_empty(spec->volume, "spec.csi.driver");
}

static const char *choose_scratch_class(const struct dc_device_clone_spec *spec)
{
    const struct dc_scratch_source source = {
        .driver = get_driver(spec), .volume = spec->volume, .target_class = ""};

    return dc_name(json_array_get(dc_scratch_classes(spec->view, &source), 0));
}

/* Returns the user's PVC if the clone has to be provisioned in its namespace, or NULL. */
static const json_t *find_user_pvc(const struct dc_device_clone_spec *spec)
{
    const json_t *class = dc_class_of(spec->view, spec->volume);
    const enum dc_tenancy tenancy = dc_lookup_class_traits(spec->view, class).tenancy;
    char ignored[64];

    if (tenancy != DC_TENANCY_KEYS ||
        !dc_json_text_is(class, "provisioner", get_driver(spec)) ||
        !dc_class_has_keys_of(spec->view, class, spec->volume) ||
        dc_class_has_per_pvc_secret(class, tenancy, ignored, sizeof ignored) ||
        dc_class_shares_storage(class, ignored, sizeof ignored) ||
        choose_scratch_class(spec)[0])
        return NULL;
    return dc_view_by_uid(spec->view, DC_KUBE_PVC,
                          dc_json_str(spec->volume, "spec.claimRef.uid"));
}

static const char *choose_class(const struct dc_device_clone_spec *spec)
{
    return find_user_pvc(spec) ? dc_name(dc_class_of(spec->view, spec->volume))
                               : choose_scratch_class(spec);
}

/*
 * With Retain, each read would leave a snapshot behind. For a placeholder, Decant creates the
 * content itself: it then chooses the policy, but cannot expand the name of a Secret.
 */
static bool is_usable_snapshot_class(const struct dc_device_clone_spec *spec,
                                     const json_t *class)
{
    return !spec->claim || dc_placeholder_get_origin(spec->claim)
               ? !dc_class_has_secret_template(class)
               : dc_json_text_is(class, "deletionPolicy", "Delete");
}

/* Chooses a VolumeSnapshotClass of the driver, preferring the default. */
static const json_t *choose_snapshot_class(const struct dc_device_clone_spec *spec)
{
    const json_t *classes = dc_view_all(spec->view, DC_KUBE_SNAPSHOTCLASS), *class,
                 *best = NULL;
    size_t i;

    json_array_foreach (classes, i, class)
        if (dc_json_text_is(class, "driver", get_driver(spec)) &&
            is_usable_snapshot_class(spec, class) &&
            (!best || dc_annotation_equals(
                          class, "snapshot.storage.kubernetes.io/is-default-class", "true")))
            best = class;
    return best;
}

const char *dc_device_clone_explain_no_snapshot(struct dc_view *view, const json_t *volume)
{
    const struct dc_device_clone_spec spec = {.view = view, .volume = volume};
    const struct dc_storage_traits traits =
        dc_lookup_volume_traits(view, volume, dc_class_of(view, volume));

    if (!choose_snapshot_class(&spec))
        return "it has no usable VolumeSnapshotClass";
    if (traits.snapshots_restorable == DC_TRAIT_NO)
        return "its snapshots cannot be restored";
    if (traits.exact_restores != DC_EXACT)
        return "its snapshots are not known to be exact";
    return choose_scratch_class(&spec)[0] ? NULL
                                          : "it has no StorageClass for temporary volumes";
}

static const json_t *find_content(const struct dc_device_clone_spec *spec)
{
    const json_t *snapshot = dc_device_snapshot_find(spec->view, spec->claim);
    char name[DC_CONTENT_NAME_SIZE];

    return snapshot ? dc_view_get(spec->view, DC_KUBE_SNAPSHOTCONTENT, NULL,
                                  dc_shared_snapshot_content_name("", dc_uid(snapshot), name))
                    : NULL;
}

/* --- Choosing the next step --- */

static bool is_overdue(const struct dc_device_clone_spec *spec)
{
    int64_t created_ms;

    return dc_clock_parse(dc_json_text_or_empty(spec->claim, "metadata.creationTimestamp"),
                          &created_ms) &&
           spec->view->wall_ms - created_ms > DC_DEVICE_CLONE_TIMEOUT_MS;
}

/* Returns the next step for a clone PVC that already has a volumeName. */
static enum dc_device_clone_step check_bound(const struct dc_device_clone_spec *spec,
                                             const json_t *clone)
{
    const json_t *volume = dc_view_get(spec->view, DC_KUBE_PV, NULL,
                                       dc_json_text_or_empty(clone, "spec.volumeName"));

    if (dc_volume_is_foreign(volume, clone))
        return DC_DEVICE_CLONE_REFUSED;
    if (volume && dc_json_text_is(clone, "status.phase", "Bound"))
        return DC_DEVICE_CLONE_READY;
    return is_overdue(spec) ? DC_DEVICE_CLONE_REFUSED : DC_DEVICE_CLONE_WAIT;
}

static bool is_within_fallback_delay(const struct dc_view *view, const json_t *object)
{
    return view->wall_ms / 1000 - dc_time_s(object, "metadata.creationTimestamp") <
           DC_DEVICE_CLONE_FALLBACK_S;
}

static enum dc_device_clone_step check_pending(const struct dc_device_clone_spec *spec,
                                               const json_t *clone)
{
    const unsigned failures = dc_count_failure_events(spec->view, clone, "ProvisioningFailed");
    const json_t *snapshot = dc_device_snapshot_find(spec->view, spec->claim);

    if (dc_json_text_is(clone, "spec.dataSource.kind", "VolumeSnapshot") ||
        !choose_snapshot_class(spec))
        return failures >= DC_DEVICE_CLONE_FAILURES ? DC_DEVICE_CLONE_REFUSED
                                                    : DC_DEVICE_CLONE_WAIT;
    if (!snapshot)
        return failures >= (is_within_fallback_delay(spec->view, clone)
                                ? DC_DEVICE_CLONE_FAILURES
                                : 1)
                   ? DC_DEVICE_CLONE_CREATE
                   : DC_DEVICE_CLONE_WAIT;
    if (dc_json_bool(snapshot, "status.readyToUse"))
        return DC_DEVICE_CLONE_CREATE;
    return dc_json_at(snapshot, "status.error") &&
                   !is_within_fallback_delay(spec->view, snapshot)
               ? DC_DEVICE_CLONE_REFUSED
               : DC_DEVICE_CLONE_WAIT;
}

/* Returns the next step for a placeholder that has no clone PVC yet. */
static enum dc_device_clone_step check_snapshot(const struct dc_device_clone_spec *spec)
{
    const json_t *content = find_content(spec);

    if (!content ||
        dc_json_bool(dc_device_snapshot_find(spec->view, spec->claim), "status.readyToUse"))
        return DC_DEVICE_CLONE_CREATE;
    return is_overdue(spec) || (dc_json_at(content, "status.error") &&
                                !is_within_fallback_delay(spec->view, content))
               ? DC_DEVICE_CLONE_REFUSED
               : DC_DEVICE_CLONE_WAIT;
}

/* Local PVs need no clone, because the kubelet identifies them by PV name. */
enum dc_device_clone_step dc_device_clone_next(const struct dc_device_clone_spec *spec)
{
    const bool is_placeholder = dc_placeholder_get_origin(spec->claim) != NULL;

    if (!is_placeholder && (!spec->claim || dc_json_at(spec->volume, "spec.local") ||
                            !dc_json_text_is(spec->volume, "spec.volumeMode", "Block")))
        return DC_DEVICE_CLONE_NONE;
    const json_t *clone = dc_device_clone_find(spec->view, spec->claim);

    if (dc_json_is_deleting(clone) || dc_json_annotation(clone, DC_ANNOTATION_CLONE_REFUSED))
        return DC_DEVICE_CLONE_REFUSED;
    if (clone && !dc_new_volume_is_awaited(clone))
        return check_bound(spec, clone);
    if (clone && dc_new_volume_find(spec->view, clone))
        return DC_DEVICE_CLONE_BIND;
    if (is_placeholder && !clone)
        return check_snapshot(spec);
    if (is_overdue(spec))
        return DC_DEVICE_CLONE_REFUSED;
    if (clone)
        return check_pending(spec, clone);
    if (!choose_class(spec)[0])
        return DC_DEVICE_CLONE_REFUSED;
    return dc_json_text_is(spec->claim, "status.phase", "Bound") ? DC_DEVICE_CLONE_CREATE
                                                                 : DC_DEVICE_CLONE_WAIT;
}

const char *dc_device_clone_problem(const struct dc_device_clone_spec *spec)
{
    const json_t *clone = dc_device_clone_find(spec->view, spec->claim);
    const char *refusal = dc_json_annotation(clone, DC_ANNOTATION_CLONE_REFUSED);
    const char *problem = refusal ? refusal : dc_latest_failure_message(spec->view, clone);

    if (!clone)
        problem = dc_json_text_or_empty(find_content(spec), "status.error.message");
    if (!choose_class(spec)[0])
        return "it has no StorageClass for temporary volumes";
    return problem[0] ? problem : "no result was reported before the timeout";
}

const char *dc_device_clone_choose(const struct dc_device_clone_spec *spec,
                                   char name[DC_DEVICE_CLONE_NAME_SIZE])
{
    if (dc_device_clone_next(spec) != DC_DEVICE_CLONE_READY)
        return dc_name(spec->claim);
    (void)snprintf(name, DC_DEVICE_CLONE_NAME_SIZE, "%s",
                   dc_name(dc_device_clone_find(spec->view, spec->claim)));
    return name;
}

/* --- Creating the clone --- */

/*
 * Chooses a node that can reach the source volume, or returns NULL. A WaitForFirstConsumer
 * StorageClass provisions nothing without a node.
 */
static const char *choose_node(const struct dc_device_clone_spec *spec, const char *class)
{
    const struct dc_node_requirements needs = {
        .driver = get_driver(spec),
        .volume = spec->volume,
        .class = dc_view_get(spec->view, DC_KUBE_STORAGECLASS, NULL, class),
        .agentless = true,
        .after = "",
        .spread = dc_json_text_or_empty(spec->claim, "metadata.uid")};
    const char *node = dc_choose_node(spec->view, &needs);

    return node[0] ? node : NULL;
}

static json_t *make_metadata(const struct dc_device_clone_spec *spec, const char *name,
                             const char *node)
{
    const json_t *claim = spec->claim;
    json_t *labels = json_pack("{ss ss* so}", DC_LABEL_NO_BACKUP, "true", DC_LABEL_EXPORT_UID,
                               dc_json_label(claim, DC_LABEL_EXPORT_UID), DC_LABEL_GENERATION,
                               json_sprintf("%" PRId64, spec->generation));
    json_t *annotations = json_pack("{ss*}", DC_ANNOTATION_SELECTED_NODE, node);

    return json_pack("{ss ss so so s[o]}", "name", name, "namespace", dc_namespace(claim),
                     "labels", labels, "annotations", annotations, "ownerReferences",
                     dc_plain_owner_ref(DC_KUBE_PVC, claim));
}

static json_t *make_snapshot(const struct dc_device_clone_spec *spec)
{
    char name[DC_DEVICE_CLONE_NAME_SIZE];
    json_t *metadata = make_metadata(spec, get_name(spec->claim, SNAPSHOT_SUFFIX, name), NULL);
    json_t *snapshot_spec =
        json_pack("{ss s{ss}}", "volumeSnapshotClassName", dc_name(choose_snapshot_class(spec)),
                  "source", "persistentVolumeClaimName", dc_name(spec->claim));

    return dc_assemble_object(DC_KUBE_SNAPSHOT, metadata, snapshot_spec);
}

/*
 * Builds the clone PVC, restored from `snapshot` if that is not NULL. It is annotated so that
 * it cannot bind to an existing PV (see new_pv_binding.h).
 */
static json_t *make_claim(const struct dc_device_clone_spec *spec, const json_t *snapshot)
{
    const char *class = choose_class(spec);
    const json_t *tenant = snapshot ? NULL : find_user_pvc(spec);
    char name[DC_DEVICE_CLONE_NAME_SIZE];
    json_t *source = snapshot ? dc_build_data_source(DC_KUBE_SNAPSHOT, dc_name(snapshot))
                              : json_pack("{ss ss}", "kind", "PersistentVolumeClaim", "name",
                                          dc_name(tenant ? tenant : spec->claim));
    json_t *metadata =
        make_metadata(spec, get_name(spec->claim, snapshot ? SNAPSHOT_SUFFIX : "", name),
                      choose_node(spec, class));
    json_t *claim_spec = json_pack(
        "{s[s] ss ss sO* so}", "accessModes", "ReadWriteOnce", "storageClassName", class,
        "volumeMode",
        dc_json_text_is(spec->volume, "spec.volumeMode", "Block") ? "Block" : "Filesystem",
        "resources", dc_json_at(spec->claim, "spec.resources"), "dataSource", source);
    json_t *clone = dc_assemble_object(DC_KUBE_PVC, metadata, claim_spec);
    json_t *annotations = dc_json_at(clone, "metadata.annotations");

    if (tenant)
        dc_json_put(annotations, DC_ANNOTATION_MADE_IN, json_string(dc_namespace(tenant)));
    dc_annotate_for_new_volume(annotations, tenant ? NULL : get_driver(spec));
    return clone;
}

/* Creates a placeholder's VolumeSnapshot or, once that exists, its content. */
static void snapshot_source_volume(const struct dc_device_clone_spec *spec,
                                   const json_t *snapshot, struct dc_outcome *out)
{
    char name[DC_DEVICE_CLONE_NAME_SIZE];
    const char *node = dc_json_at(spec->volume, "spec.nodeAffinity.required")
                           ? choose_node(spec, choose_class(spec))
                           : NULL;
    const struct dc_shared_snapshot_spec request = {
        .volumes_ns = dc_namespace(spec->claim),
        .name = get_name(spec->claim, SNAPSHOT_SUFFIX, name),
        .members = "",
        .origin = spec->claim,
        .origin_volume = spec->volume,
        .class = choose_snapshot_class(spec),
        .node = node ? node : "",
        .is_owned = true};

    if (!snapshot) {
        dc_create(out, DC_KUBE_SNAPSHOT, dc_shared_snapshot_make(&request));
        return;
    }
    json_t *content = dc_shared_snapshot_make_content(&request, dc_uid(snapshot));

    dc_json_put(dc_json_at(content, "metadata.annotations"), MAY_BE_DELETED,
                json_string("yes"));
    dc_create(out, DC_KUBE_SNAPSHOTCONTENT, content);
}

void dc_device_clone_advance(const struct dc_device_clone_spec *spec, struct dc_outcome *out)
{
    const json_t *clone = dc_device_clone_find(spec->view, spec->claim);
    const json_t *volume = dc_new_volume_find(spec->view, clone);
    const json_t *snapshot = dc_device_snapshot_find(spec->view, spec->claim);
    const json_t *tenant = find_user_pvc(spec);

    if (volume)
        dc_new_volume_bind(clone, volume, out);
    else if (dc_placeholder_get_origin(spec->claim) && !find_content(spec))
        snapshot_source_volume(spec, snapshot, out);
    else if (clone && !snapshot)
        dc_create(out, DC_KUBE_SNAPSHOT, make_snapshot(spec));
    else
        dc_create_scratch_claim(spec->view, tenant ? tenant : spec->claim,
                                make_claim(spec, snapshot), out);
}
