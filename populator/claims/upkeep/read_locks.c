// SPDX-License-Identifier: Apache-2.0
/* claims/upkeep/read_locks.c - attaches a locked PV when no pod can use it, and detaches it. */
#include "claims/upkeep/read_locks.h"

#include <stdio.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "claims/apply/temporary_pvc.h"
#include "claims/context.h"
#include "runtime/frame/listed_pods.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/traits.h"
#include "shared/agent_client/job_calls.h"
#include "shared/agent_client/pod_lookup.h"
#include "shared/volumes/node_selection.h"
#include "shared/volumes/read_lock.h"

/* The time for every API server to see the lock, and to store the pods that it has admitted. */
#define SETTLE_MS 3000u
/* How often to check whether a missing admission policy has been installed. */
#define FENCE_CHECK_MS 120000u
#define NAME_SIZE      (DC_UID_SIZE + 16)

enum { STEP_NONE, STEP_CHECK_FENCE, STEP_CHECK_DETACHED };

/* --- The admission policy --- */

static void read_fence(struct dc_outcome *out)
{
    dc_read(out, DC_KUBE_ADMISSIONBINDING, NULL, DC_READ_FENCE_POLICY);
    out->step = STEP_CHECK_FENCE;
}

/* Handles the response to read_fence(). Returns whether the policy is known to be in force. */
static bool record_fence(const struct dc_view *view)
{
    struct dc_claims *c = view->context;
    const bool denies = dc_json_strings_contain(
        dc_json_at(view->answers->body, "spec.validationActions"), "Deny");

    if (view->answers->answer != DC_KUBE_UNKNOWN && c->observer.lacks_read_fence == denies) {
        c->observer.lacks_read_fence = dc_work_runtime(c->work)->lacks_read_fence = !denies;
        dc_wake_topic(c->work, DC_READ_FENCE_POLICY);
    }
    return denies;
}

static bool may_need_fence(struct dc_view *view)
{
    const json_t *classes = dc_view_all(view, DC_KUBE_STORAGECLASS);
    const json_t *drivers = dc_view_all(view, DC_KUBE_CSIDRIVER), *object;
    size_t i;

    json_array_foreach (classes, i, object)
        if (dc_class_traits(object, drivers).safe_duplicates == DC_TRAIT_NO)
            return true;
    json_array_foreach (drivers, i, object)
        if (dc_former_volume_traits(dc_name(object), false, NULL, drivers).safe_duplicates ==
            DC_TRAIT_NO)
            return true;
    return false;
}

static void reconcile_fence(struct dc_view *view, const json_t *object, void *state,
                            struct dc_outcome *out)
{
    const struct dc_claims *c = view->context;

    (void)object;
    (void)state;
    dc_view_subscribe(view, DC_READ_FENCE_POLICY);
    if (!may_need_fence(view) && !c->observer.lacks_read_fence)
        out->finished = true;
    else if (view->step == STEP_NONE || view->answers->answer == DC_KUBE_UNKNOWN)
        read_fence(out);
    else if (!record_fence(view))
        dc_wake_in(out, FENCE_CHECK_MS);
}

const struct dc_reconciler dc_read_fence_reconciler = {.single = true,
                                                       .reconcile = reconcile_fence};

/* --- Attaching --- */

static const char *format_attachment_name(const json_t *volume, char ret[NAME_SIZE])
{
    (void)snprintf(ret, NAME_SIZE, "decant-read-%s", dc_uid(volume));
    return ret;
}

static json_t *make_attachment(const json_t *volume, const char *node)
{
    char name[NAME_SIZE];
    json_t *labels =
        json_pack("{ss ss ss}", DC_LABEL_MANAGED_BY, DC_CONTROLLER, DC_LABEL_READS_VOLUME,
                  dc_uid(volume), DC_LABEL_NO_BACKUP, "true");
    json_t *metadata =
        json_pack("{ss so}", "name", format_attachment_name(volume, name), "labels", labels);
    json_t *spec =
        json_pack("{ss ss s{ss}}", "attacher", dc_json_text_or_empty(volume, "spec.csi.driver"),
                  "nodeName", node, "source", "persistentVolumeName", dc_name(volume));

    return dc_assemble_object(DC_KUBE_VOLUMEATTACHMENT, metadata, spec);
}

static void add_original_key(const json_t *volume, struct dc_keys *ret)
{
    dc_keys_add(ret, NULL, dc_json_annotation(volume, DC_ANNOTATION_DUPLICATE_PV_OF));
}

/* A duplicate PV from an earlier release counts too, if a worker pod has it or may get it. */
static bool is_in_use(struct dc_view *view, const json_t *volume)
{
    static const struct dc_index by_original = {DC_KUBE_PV, add_original_key};
    const json_t *duplicates = dc_view_find(view, &by_original, NULL, dc_name(volume)),
                 *duplicate;
    const char *ns = dc_json_text_or_empty(volume, "spec.claimRef.namespace");
    const char *claim = dc_json_str(volume, "spec.claimRef.name");
    size_t i;

    json_array_foreach (duplicates, i, duplicate)
        if (dc_find_attached_node(view, dc_name(duplicate)) ||
            (!dc_is_kept_duplicate(duplicate) && !dc_json_is_deleting(duplicate)))
            return true;
    return dc_find_attached_node(view, dc_name(volume)) ||
           dc_find_pod_mounting_claim(view, ns, claim) ||
           dc_find_unscheduled_pod(view, ns, claim);
}

static bool has_no_pod_using_pvc(const json_t *pods, const json_t *volume)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (pods, i, pod)
        if (!dc_json_text_is(pod, "status.phase", "Succeeded") &&
            !dc_json_text_is(pod, "status.phase", "Failed") &&
            dc_json_find(dc_json_at(pod, "spec.volumes"), "persistentVolumeClaim.claimName",
                         dc_json_text_or_empty(volume, "spec.claimRef.name")))
            return false;
    return pods != NULL;
}

/* The cache may lack a pod that was admitted just before the lock, so the pods are listed. */
static void attach_when_unused(struct dc_view *view, const json_t *volume, const char *node,
                               struct dc_outcome *out)
{
    if (is_in_use(view, volume))
        return;
    if (view->step == STEP_CHECK_FENCE) {
        if (record_fence(view) &&
            has_no_pod_using_pvc(dc_get_listed_pods(&view->answers[1]), volume))
            dc_create(out, DC_KUBE_VOLUMEATTACHMENT, make_attachment(volume, node));
        else
            dc_wake_in(out, SETTLE_MS);
    } else if (dc_is_overdue(out, view, "fence", SETTLE_MS)) {
        read_fence(out);
        dc_list_pods(out, dc_json_str(volume, "spec.claimRef.namespace"), &dc_pods_with_claims);
    }
}

/* --- Detaching --- */

/* If a pod has got past the policy and shares our node, the volume stays attached for it. */
static void detach_volume(struct dc_view *view, const json_t *ours, struct dc_outcome *out)
{
    const json_t *successor =
        dc_json_find(dc_foreign_attachments(
                         view, dc_json_text_or_empty(ours, "spec.source.persistentVolumeName")),
                     "spec.nodeName", dc_json_text_or_empty(ours, "spec.nodeName"));

    if (dc_json_is_deleting(ours))
        return;
    if (successor && !dc_json_is_deleting(successor))
        dc_attachment_hand_over(ours, out);
    else
        dc_delete(out, DC_KUBE_VOLUMEATTACHMENT, ours);
}

/* After a lost response, the cache may lack our attachment, so the API server is asked. */
static void unlock_when_detached(const struct dc_view *view, const json_t *volume,
                                 struct dc_outcome *out)
{
    char name[NAME_SIZE];

    if (view->step != STEP_CHECK_DETACHED || view->answers->answer != DC_KUBE_NOT_FOUND) {
        dc_read(out, DC_KUBE_VOLUMEATTACHMENT, NULL, format_attachment_name(volume, name));
        out->step = STEP_CHECK_DETACHED;
        return;
    }
    json_t *removed_labels = json_pack("{sn}", DC_LABEL_READ_BY);
    json_t *removed_annotations =
        json_pack("{sn sn sn}", DC_ANNOTATION_READ_ON, DC_ANNOTATION_READ_GENERATION,
                  DC_ANNOTATION_READ_FOR);

    dc_merge(out, DC_KUBE_PV, volume,
             json_pack("{s{sO so so}}", "metadata", "resourceVersion",
                       dc_json_at(volume, "metadata.resourceVersion"), "labels", removed_labels,
                       "annotations", removed_annotations));
}

/* --- The reconciler --- */

/* Returns the node on which the PV is wanted, or NULL. An uninstall ends all exports. */
static const char *get_wanted_node(const struct dc_view *view, const json_t *volume)
{
    const char *reader = dc_json_label(volume, DC_LABEL_READ_BY);

    if (!reader || (view->config->release && dc_get_export_of_job(reader)))
        return NULL;
    return dc_json_annotation(volume, DC_ANNOTATION_READ_ON);
}

static void reconcile_lock(struct dc_view *view, const json_t *volume, void *state,
                           struct dc_outcome *out)
{
    const json_t *ours = dc_read_lock_find_attachment(view, view->key);
    const char *node = get_wanted_node(view, volume);

    (void)state;
    if (ours) {
        if (!node || !dc_json_text_is(ours, "spec.nodeName", node))
            detach_volume(view, ours, out);
    } else if (node) {
        attach_when_unused(view, volume, node, out);
    } else if (dc_json_label(volume, DC_LABEL_READ_BY)) {
        unlock_when_detached(view, volume, out);
    } else {
        out->forget = true;
    }
}

static bool is_locked(const struct dc_runtime_config *config, const json_t *volume)
{
    (void)config;
    return dc_json_label(volume, DC_LABEL_READ_BY) != NULL;
}

static void add_volume_uid(const struct dc_runtime_config *config, const json_t *attachment,
                           struct dc_keys *ret)
{
    (void)config;
    dc_keys_add(ret, NULL, dc_json_label(attachment, DC_LABEL_READS_VOLUME));
}

static const struct dc_owned owned[] = {{DC_KUBE_VOLUMEATTACHMENT, add_volume_uid}};

const struct dc_reconciler dc_read_lock_reconciler = {
    .kind = DC_KUBE_PV,
    .selects = is_locked,
    .outlives = true,
    .owned = owned,
    .n_owned = DC_LEN(owned),
    .log_key = "volume",
    .reconcile = reconcile_lock,
};
