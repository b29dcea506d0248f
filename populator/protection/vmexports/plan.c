// SPDX-License-Identifier: Apache-2.0
/* vmexports/plan.c - see plan.h. Field names: deploy/vmexport/virtualmachineexports.yaml. */
#include "vmexports/plan.h"

#include <stdio.h>

#include "base/num.h"
#include "kube/resource.h"
#include "runtime/condition.h"

#define FOREIGN                                                                       \
    "somebody else has created a VolumeExport with the name that this export needs, " \
    "vmexport- and its UID; delete that one"

const char *dc_vx_export_name(const char *uid, char ret[DC_VX_NAME_SIZE])
{
    (void)snprintf(ret, DC_VX_NAME_SIZE, "vmexport-%.39s", uid);
    return ret;
}

static json_t *make_export(const json_t *vmexport)
{
    const struct dc_kube_resource *own = dc_kube_resource(DC_KUBE_VOLUMEEXPORT);
    const struct dc_kube_resource *owner = dc_kube_resource(DC_KUBE_VMEXPORT);
    const char *uid = dc_json_text_or_empty(vmexport, "metadata.uid");
    char name[DC_VX_NAME_SIZE];

    return json_pack(
        "{ss ss s{ss ss s{ss ss ss} s[{ss ss ss ss sb}]} sO}", "apiVersion", own->api_version,
        "kind", own->kind, "metadata", "name", dc_vx_export_name(uid, name), "namespace",
        dc_json_text_or_empty(vmexport, "metadata.namespace"), "labels",
        "app.kubernetes.io/managed-by", DC_CONTROLLER, DC_LABEL_NO_BACKUP, "true",
        DC_VX_LABEL_UID, uid, "ownerReferences", "apiVersion", owner->api_version, "kind",
        owner->kind, "name", dc_json_text_or_empty(vmexport, "metadata.name"), "uid", uid,
        "controller", true, "spec", json_object_get(vmexport, "spec"));
}

/* The two kinds have these fields in common. */
static json_t *repeat_status(const json_t *export)
{
    const json_t *status = json_object_get(export, "status");

    return json_pack("{ss sO* sO* sO* sO*}", "phase",
                     dc_json_text_is(status, "phase", "Ready") ? "Ready" : "Pending", "links",
                     json_object_get(status, "links"), "tokenSecretRef",
                     json_object_get(status, "tokenSecretRef"), "ttlExpirationTime",
                     json_object_get(status, "ttlExpirationTime"), "conditions",
                     json_object_get(status, "conditions"));
}

/* Anybody can give a VolumeExport that name and label. Its spec cannot be edited. */
static bool is_foreign(const struct dc_vx_observed *o)
{
    static const char *const fields[] = {"spec.source.kind", "spec.source.name",
                                         "spec.tokenSecretRef"};

    for (size_t i = 0; i < DC_LEN(fields); i++)
        if (!dc_json_text_is(o->export, fields[i],
                             dc_json_text_or_empty(o->vmexport, fields[i])))
            return true;
    return dc_json_at(o->export, "spec.destination") != NULL;
}

static json_t *make_refused_status(const struct dc_vx_observed *o, const char *why,
                                   const char *now)
{
    return json_pack("{ss s[o]}", "phase", "Pending", "conditions",
                     dc_condition_make("Ready", false, "Refused", why,
                                       dc_json_at(o->vmexport, "status.conditions"), now));
}

/* Takes status. */
static struct dc_vx_plan report_if_new(const json_t *vmexport, json_t *status)
{
    if (!json_equal(status, json_object_get(vmexport, "status")))
        return (struct dc_vx_plan){DC_VX_REPORT, status};
    json_decref(status);
    return (struct dc_vx_plan){DC_VX_REST, NULL};
}

/* A VolumeExport that somebody has deleted is not made again: its time would begin anew. */
static bool is_over(const struct dc_vx_observed *o)
{
    if (o->export)
        return dc_json_text_is(o->export, "status.phase", "Terminated");
    return dc_json_str(o->vmexport, "status.ttlExpirationTime") != NULL;
}

struct dc_vx_plan dc_vx_plan_next(const struct dc_vx_observed *o, const char *now)
{
    struct dc_vx_plan plan = {DC_VX_REST, NULL};

    if (dc_json_is_deleting(o->vmexport))
        return plan; /* Kubernetes deletes what it owns */
    if (o->export && is_foreign(o))
        return report_if_new(o->vmexport, make_refused_status(o, FOREIGN, now));
    if (is_over(o))
        return (struct dc_vx_plan){DC_VX_DELETE, NULL};
    if (o->export)
        return report_if_new(o->vmexport, repeat_status(o->export));
    if (o->refusal[0])
        plan = report_if_new(o->vmexport, make_refused_status(o, o->refusal, now));
    return plan.action == DC_VX_REST
               ? (struct dc_vx_plan){DC_VX_CREATE, make_export(o->vmexport)}
               : plan;
}
