// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/pvc_protection.c - keeps users' PVCs when the DataVolume CRD is deleted.
 *
 * Deleting the CRD deletes all DataVolumes, and with them the PVCs that they own. So the
 * DataVolume controller adds a finalizer, which this controller removes. If the CRD is being
 * deleted, it first removes the PVC's owner reference. It reads the CRD and the PVC from the
 * API server, since a cache may lag.
 *
 * This is a separate controller because it needs only the roles in deploy/rbac. Those in
 * deploy/cdi are removed with the CRD, or by a chart value.
 *
 * After --release-claims nothing could remove the finalizer, so it is replaced with the garbage
 * collector's "orphan". That applies to deletions without a propagation policy, as for a CRD's
 * objects (apiextensions-apiserver, pkg/controller/finalizer). It is unsuitable in normal
 * operation, because it would also keep the PVC of a deleted VM.
 */
#include "base/num.h"
#include "datavolumes/controller.h"
#include "datavolumes/objects.h"
#include "runtime/process/runtime.h"

enum { READ_CRD = 1, READ_CLAIM };

static bool has_our_finalizer(const json_t *dv)
{
    return dc_kube_has_finalizer(dv, DC_DATAVOLUME_FINALIZER);
}

static bool is_to_be_released(const struct dc_runtime_config *config, const json_t *dv)
{
    return has_our_finalizer(dv) && (dc_json_is_deleting(dv) || config->release);
}

static void release_datavolume(struct dc_view *v, const json_t *dv, void *state,
                               struct dc_outcome *out)
{
    static const struct dc_kube_request read_crd = {
        .verb = DC_KUBE_GET,
        .ref = {DC_KUBE_CRD, NULL, "datavolumes.cdi.kubevirt.io", NULL},
        .metadata_only = true};
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();
    const struct dc_answer *a = v->step ? &v->answers[0] : NULL;
    const json_t *found = a && a->answer == DC_KUBE_DONE ? a->body : NULL;

    (void)state;
    if (!dc_json_is_deleting(dv)) {
        dc_merge(out, DC_KUBE_DATAVOLUME, dv, dc_dv_make_orphan_patch(dv));
    } else if (!a || (!found && a->answer != DC_KUBE_NOT_FOUND)) {
        out->step = READ_CRD;
        dc_add_request(out, &read_crd, NULL);
    } else if (v->step == READ_CRD && (!found || dc_json_is_deleting(found))) {
        out->step = READ_CLAIM;
        dc_read(out, DC_KUBE_PVC, dc_namespace(dv), dc_name(dv));
    } else {
        if (v->step == READ_CLAIM && dc_dv_release_claim(&patch, found, dc_uid(dv)))
            dc_patch(out, DC_KUBE_PVC, found, &patch);
        out->finalizer = DC_FINALIZER_REMOVE;
    }
}

/* --- For --release-claims, which exits when no DataVolume has our finalizer --- */

struct pvc_protection_context {
    struct dc_runtime *runtime;
};

static void add_finalizer_key(const json_t *dv, struct dc_keys *ret)
{
    dc_keys_add(ret, NULL, has_our_finalizer(dv) ? "held" : NULL);
}

static void count_finalizers(struct dc_view *v, const json_t *none, void *state,
                             struct dc_outcome *out)
{
    static const struct dc_index held = {DC_KUBE_DATAVOLUME, add_finalizer_key};
    const struct pvc_protection_context *c = v->context;

    (void)none, (void)state;
    c->runtime->unreleased = v->config->release && dc_view_count(v, &held, NULL, "held") > 0;
    out->finished = true;
}

static int open_context(void *context, struct dc_work *work, const void *settings,
                        struct dc_err *err)
{
    struct pvc_protection_context *c = context;

    (void)settings, (void)err;
    c->runtime = dc_work_runtime(work);
    /* Assume that finalizers remain until they have been counted. */
    c->runtime->unreleased = true;
    return 0;
}

/* --- The controller's definition --- */

static const struct dc_reconciler datavolumes = {
    .kind = DC_KUBE_DATAVOLUME,
    .selects = is_to_be_released,
    .finalizer = DC_DATAVOLUME_FINALIZER,
    .log_key = "datavolume",
    .reconcile = release_datavolume,
};
static const struct dc_reconciler count = {.single = true, .reconcile = count_finalizers};

static const struct dc_reconciler *const reconcilers[] = {&datavolumes, &count};
static const enum dc_kube_kind kinds[] = {DC_KUBE_DATAVOLUME};

const struct dc_controller dc_kept_claims_controller = {
    .name = "keptclaims",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_DATAVOLUME,
    .releases = true,
    .reconcilers = reconcilers,
    .n_reconcilers = DC_LEN(reconcilers),
    .context_size = sizeof(struct pvc_protection_context),
    .open = open_context,
};
