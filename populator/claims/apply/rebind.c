// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply/rebind.c - moves the PV to the user's PVC, after checking the live state on the
 * API server.
 *
 * The watch caches may be stale. The PVC must still exist, and be neither terminating nor bound
 * elsewhere. Our worker pod must be gone, and so must our VolumeAttachment unless a pod will
 * take it over. The source, the cloned object and its grant must be the ones that the plan saw.
 *
 * The PV need not be read, because the patch tests its version and claimRef. Other
 * VolumeAttachments are checked only in the cache, since nobody else attaches the PV of a
 * temporary PVC.
 */
#include <string.h>

#include "base/num.h"
#include "claims/apply/apply.h"
#include "claims/apply/live_objects.h"
#include "claims/apply/record_content.h"
#include "claims/apply/temporary_pvc.h"
#include "claims/apply/worker_sharing.h"
#include "claims/handovers/handovers.h"
#include "decant/log.h"
#include "runtime/cdi_names.h"
#include "runtime/storage/destroy.h"
#include "runtime/storage/restored_claim.h"
#include "runtime/storage/snapshot_trust.h"
#include "runtime/storage/volume_node.h"
#include "shared/source_spec/backup_source.h"
#include "shared/source_spec/source_spec.h"

#define CHECKS_MAX 5

struct rebind_checks {
    struct dc_rebind_check all[CHECKS_MAX];
    size_t n;
    char attachment[DC_ATTACHMENT_NAME_SIZE], pod[DC_TEMPORARY_PVC_NAME_SIZE];
};

static void list_checks(const struct dc_action_run *run, struct rebind_checks *c)
{
    const struct dc_observation *s = run->s;
    const struct dc_observed *o = &s->observed;
    const char *shared = dc_worker_share_pod(run->claims, run->entry);
    enum dc_kube_kind kind = DC_KUBE_UPLOAD;

    c->all[c->n++] =
        (struct dc_rebind_check){DC_EXPECT_FREE, dc_ref_of(DC_KUBE_PVC, s->claim), s->claim};
    /*
     * The caches are not synchronised, so a new leader may see the completion marker before it
     * sees the pod or the attachment.
     */
    if (dc_writer_is_pod(o->temporary_pvc.route.writer))
        c->all[c->n++] = (struct dc_rebind_check){
            DC_EXPECT_GONE,
            {DC_KUBE_POD, run->view->config->volumes_ns,
             shared[0] ? shared : dc_temporary_pvc_name(o->claim.uid, c->pod), NULL},
            NULL};
    else if (s->attachment)
        c->all[c->n++] = (struct dc_rebind_check){
            DC_EXPECT_UNCHANGED, dc_ref_of(DC_KUBE_VOLUMEATTACHMENT, s->attachment),
            s->attachment};
    else if (o->attachment.needed)
        c->all[c->n++] = (struct dc_rebind_check){
            DC_EXPECT_GONE,
            {DC_KUBE_VOLUMEATTACHMENT, NULL,
             dc_attachment_name(o->temporary_pvc.uid, o->temporary_pvc.node, c->attachment),
             NULL},
            NULL};
    (void)dc_source_kind(s->claim, &kind);
    if (!dc_has_implicit_source(s->claim) &&
        !dc_cache_is_published(s->claim, run->view->config->volumes_ns))
        c->all[c->n++] = (struct dc_rebind_check){
            DC_EXPECT_UNCHANGED, {kind, s->source_ns, o->claim.source_name, NULL}, s->source};
    if (!o->origin.clone)
        return;
    kind = o->origin.snapshot ? DC_KUBE_SNAPSHOT : DC_KUBE_PVC;
    c->all[c->n++] = (struct dc_rebind_check){
        DC_EXPECT_UNCHANGED, {kind, o->origin.ns, o->origin.name, NULL}, s->origin};
    kind = dc_json_text_is(s->grant, "kind", "DataVolume") ? DC_KUBE_DATAVOLUME
                                                           : DC_KUBE_REFERENCEGRANT;
    if (s->grant)
        c->all[c->n++] =
            (struct dc_rebind_check){DC_EXPECT_UNCHANGED, dc_ref_of(kind, s->grant), s->grant};
}

static bool verify_live_objects(struct dc_action_run *run)
{
    struct rebind_checks checks = {0};

    list_checks(run, &checks);
    return dc_verify_live_objects(run, checks.all, checks.n);
}

/*
 * Whether the volume is known to contain a disk.img file. For a snapshot of a Filesystem
 * volume, that is usually unknown.
 */
static bool has_disk_file(const struct dc_observation *s)
{
    const char *content = dc_json_annotation(s->origin, DC_ANNOTATION_CDI_CONTENT);
    const json_t *spec = dc_observation_source_spec(s);

    if (s->observed.volume.block)
        return false;
    if (!s->observed.origin.clone)
        return !dc_source_is_tree(spec) &&
               !(json_object_get(spec, "blank") && json_object_get(spec, DC_FROM_BACKUP));
    return (content && strcmp(content, "kubevirt") == 0) ||
           dc_json_text_is(s->origin, "spec.volumeMode", "Block") ||
           dc_json_text_is(s->origin_volume, "spec.sourceVolumeMode", "Block");
}

/*
 * Returns the content type annotation if the PVC needs it, or NULL. Without it, KubeVirt
 * exports a Filesystem PVC as a directory tree (pkg/storage/export/export,
 * isKubevirtContentType).
 */
static json_t *make_content_annotation(const struct dc_observation *s)
{
    return has_disk_file(s) && !dc_json_annotation(s->claim, DC_ANNOTATION_CDI_CONTENT)
               ? json_pack("{ss}", DC_ANNOTATION_CDI_CONTENT, "kubevirt")
               : NULL;
}

/* Returns the annotations that the PVC lacks, or NULL. */
static json_t *make_missing_annotations(const struct dc_observation *s)
{
    dc_autojson json_t *lineage = dc_backup_make_lineage(s->claim, s->temporary_pvc);
    const char *loss = dc_json_annotation(s->temporary_pvc, DC_ANNOTATION_NOT_PRESERVED);
    const char *const wanted[][2] = {
        {DC_ANNOTATION_LINEAGE, json_string_value(lineage)},
        {DC_ANNOTATION_ONLY_NODE, dc_find_only_node(s->claim, s->volume)},
        {DC_ANNOTATION_NOT_PRESERVED, loss ? loss : s->observed.volume.not_preserved}};
    json_t *annotations = make_content_annotation(s);

    for (size_t i = 0; i < DC_LEN(wanted); i++) {
        const char *key = wanted[i][0], *value = wanted[i][1];

        if (!value || strcmp(dc_json_annotation_or_empty(s->claim, key), value) == 0)
            continue;
        annotations = annotations ? annotations : json_object();
        (void)dc_json_put(annotations, key, json_string(value));
    }
    return annotations;
}

/*
 * Adds the source's labels and annotations to the PVC before it is bound. The user's own labels
 * take precedence. Returns false if nothing is missing.
 */
static bool add_labels(struct dc_action_run *run)
{
    json_t *missing = NULL, *annotations = make_missing_annotations(run->s), *value;
    const char *key;

    json_object_foreach (json_object_get(run->s->recorded_source, "labels"), key, value) {
        if (dc_json_label(run->s->claim, key))
            continue;
        if (!missing)
            missing = json_object();
        (void)json_object_set(missing, key, value);
    }
    if (!missing && !annotations)
        return false;
    dc_merge(
        run->out, DC_KUBE_PVC, run->s->claim,
        json_pack("{s{so* so*}}", "metadata", "labels", missing, "annotations", annotations));
    run->out->step = DC_STEP_LABELS;
    run->out->tolerates_4xx = true;
    return true;
}

/*
 * Checks the response to add_labels(). A rejection by an admission policy is only logged, since
 * the data is still usable.
 */
static bool check_label_response(struct dc_action_run *run)
{
    const struct dc_answer *a = &run->view->answers[0];

    if (a->answer == DC_KUBE_DENIED || a->answer == DC_KUBE_INVALID)
        dc_log_err(DC_LOG_WARN, "control",
                   "cannot add the labels and annotations that describe the image to the PVC; "
                   "continuing without them",
                   &a->err, NULL);
    else if (a->answer != DC_KUBE_DONE)
        run->out->failure = a->err;
    return run->out->failure.kind == DC_OK;
}

/*
 * Checks the live objects, adds labels and records the handover. Returns true when all three
 * are done.
 */
static bool prepare_rebind(struct dc_action_run *run)
{
    if (run->step == DC_STEP_HANDOVER)
        return dc_record_handover(run);
    if (run->step == DC_STEP_LABELS)
        return check_label_response(run) && dc_record_handover(run);
    return verify_live_objects(run) && !add_labels(run) && dc_record_handover(run);
}

void dc_run_rebind(struct dc_action_run *run)
{
    const struct dc_observation *s = run->s;
    struct dc_err *err = &run->out->failure;
    json_t *ops = NULL;

    if (dc_check_may_bind(s->volume, run->action->permit, err) != 0)
        return;
    if (!prepare_rebind(run) || dc_volume_rebind(s->volume, s->temporary_pvc, s->claim,
                                                 run->action->permit, &ops, err) != 0)
        return;
    dc_record_content_on_volume(run, ops);
    dc_add_patch(run->out, DC_KUBE_PV, s->volume, ops);
    dc_finish_handover(run);
}
