// SPDX-License-Identifier: Apache-2.0
/*
 * vmexports/controller.c - creates a VolumeExport for each VirtualMachineExport. Field names
 * are defined in deploy/vmexport/virtualmachineexports.yaml.
 */
#include "vmexports/controller.h"

#include <stdio.h>

#include "base/num.h"
#include "runtime/frame/restored_objects.h"
#include "runtime/names.h"

/* The label on the VolumeExport that holds the VirtualMachineExport's UID. */
#define LABEL_UID "protection.decant.dev/vmexport-uid"

enum { STEP_CREATE = 1 };

struct vmexport_state {
    /* The error from the last attempt to create the VolumeExport, or "". */
    char refusal[512];
};

static json_t *make_export(const json_t *vmexport, const char *name)
{
    json_t *export =
        dc_object_new(DC_KUBE_VOLUMEEXPORT, dc_namespace(vmexport), name,
                      json_pack("{sO}", "spec", json_object_get(vmexport, "spec")));
    json_t *metadata = json_object_get(export, "metadata");

    (void)dc_json_put(metadata, "labels",
                      json_pack("{ss ss}", "app.kubernetes.io/managed-by", DC_CONTROLLER,
                                LABEL_UID, dc_uid(vmexport)));
    (void)dc_json_append(metadata, "ownerReferences",
                         dc_owner_ref(DC_KUBE_VMEXPORT, vmexport, false));
    return export;
}

/* Copies the status fields that both kinds have. */
static json_t *copy_status(const json_t *export)
{
    const json_t *status = json_object_get(export, "status");

    return json_pack("{ss sO* sO* sO* sO*}", "phase",
                     dc_json_text_is(status, "phase", "Ready") ? "Ready" : "Pending", "links",
                     json_object_get(status, "links"), "tokenSecretRef",
                     json_object_get(status, "tokenSecretRef"), "ttlExpirationTime",
                     json_object_get(status, "ttlExpirationTime"), "conditions",
                     json_object_get(status, "conditions"));
}

/*
 * Compares the immutable spec, because anybody can create a VolumeExport with the expected name
 * and label.
 */
static bool is_foreign(const json_t *vmexport, const json_t *export)
{
    static const char *const fields[] = {"spec.source.kind", "spec.source.name",
                                         "spec.tokenSecretRef"};

    for (size_t i = 0; i < DC_LEN(fields); i++)
        if (!dc_json_text_is(export, fields[i], dc_json_text_or_empty(vmexport, fields[i])))
            return true;
    return dc_json_at(export, "spec.destination") != NULL;
}

/* A deleted VolumeExport is not recreated, because that would restart its TTL. */
static bool has_expired(const json_t *vmexport, const json_t *export)
{
    return export ? dc_json_text_is(export, "status.phase", "Terminated")
                  : dc_json_str(vmexport, "status.ttlExpirationTime") != NULL;
}

static void report_refusal(const struct dc_view *v, const json_t *vmexport, const char *why,
                           struct dc_outcome *out)
{
    dc_set_status(out, json_pack("{ss}", "phase", "Pending"));
    dc_set_condition(out, v, vmexport, "Ready", false, "Refused", why);
}

static void reconcile_vmexport(struct dc_view *v, const json_t *vmexport, void *state,
                               struct dc_outcome *out)
{
    struct vmexport_state *s = state;
    char name[sizeof "vmexport-" + DC_UID_SIZE];

    if (dc_json_is_deleting(vmexport))
        return; /* Garbage collection deletes the VolumeExport. */
    if (v->step == STEP_CREATE) {
        const struct dc_answer *a = v->answers;

        (void)snprintf(s->refusal, sizeof s->refusal, "%.511s",
                       dc_is_refusal(v, a) ? a->err.msg : "");
    }
    (void)snprintf(name, sizeof name, "vmexport-%.39s", dc_uid(vmexport));
    const json_t *export = dc_view_get(v, DC_KUBE_VOLUMEEXPORT, dc_namespace(vmexport), name);

    if (export && is_foreign(vmexport, export)) {
        report_refusal(v, vmexport,
                       "an unrelated VolumeExport has the name that this export needs "
                       "(vmexport- followed by its UID). Delete that VolumeExport",
                       out);
    } else if (has_expired(vmexport, export)) {
        dc_delete(out, DC_KUBE_VMEXPORT, vmexport);
    } else if (export) {
        dc_set_status(out, copy_status(export));
    } else {
        if (s->refusal[0])
            report_refusal(v, vmexport, s->refusal, out);
        out->step = STEP_CREATE;
        dc_create(out, DC_KUBE_VOLUMEEXPORT, make_export(vmexport, name));
    }
}

static const struct dc_reconciler reconciler = {
    .kind = DC_KUBE_VMEXPORT,
    .log_key = "vmexport",
    .state_size = sizeof(struct vmexport_state),
    .reconcile = reconcile_vmexport,
};

static const enum dc_kube_kind kinds[] = {DC_KUBE_VMEXPORT, DC_KUBE_VOLUMEEXPORT};
static const struct dc_reconciler *const reconcilers[] = {&reconciler, &dc_vmexport_guard};
static const struct dc_watch watches[] = {{.kind = DC_KUBE_VOLUMEEXPORT}};

const struct dc_controller dc_vmexports_controller = {
    .name = "vmexports",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_VMEXPORT,
    .reconcilers = reconcilers,
    .n_reconcilers = DC_LEN(reconcilers),
    .watches = watches,
    .n_watches = DC_LEN(watches),
};
