// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/virt_webhook.c - admits the controller's changes to a VM as KubeVirt 1.9 does.
 * The rules are from vm-mutator.go and vms-admitter.go in pkg/virt-api, pkg/storage/admitters, and
 * pkg/instancetype/webhooks/vm.
 */
#include "sim/neighbours/kubevirt.h"

#define VOLUMES "spec.template.spec.volumes"

static const char *check_spec(const json_t *vm)
{
    const json_t *volumes = dc_json_at(vm, VOLUMES), *item;
    size_t i;

    if (!dc_json_at(vm, "spec.running") == !dc_json_at(vm, "spec.runStrategy"))
        return "expected either running or runStrategy";
    json_array_foreach (dc_json_at(vm, "spec.dataVolumeTemplates"), i, item) {
        if (!dc_json_find(volumes, "dataVolume.name", sim_name(item)) &&
            !dc_json_find(volumes, "persistentVolumeClaim.claimName", sim_name(item)))
            return "no volume uses a DataVolume template";
        if (sim_namespace(item) && !sim_equal(item, vm, "metadata.namespace"))
            return "a DataVolume template has another namespace";
        if (!dc_json_at(item, "spec.pvc") == !dc_json_at(item, "spec.storage"))
            return "expected either pvc or storage in a DataVolume template";
    }
    return NULL;
}

static bool keeps_outdated_revision(const json_t *old, const json_t *vm, const char *matcher)
{
    const char *revision = sim_text("spec.%s.revisionName", matcher);

    return dc_json_at(vm, revision) && sim_equal(old, vm, revision) &&
           !sim_equal(old, vm, sim_text("spec.%s.name", matcher));
}

static const char *check_update(const json_t *old, const json_t *vm)
{
    const bool keeps_run_state =
        sim_equal(old, vm, "spec.running") && sim_equal(old, vm, "spec.runStrategy");

    if (dc_json_at(old, "status.restoreInProgress") && !keeps_run_state)
        return "a restore is in progress";
    if (dc_json_at(old, "status.snapshotInProgress") &&
        (!keeps_run_state || !sim_equal(old, vm, VOLUMES)))
        return "a snapshot is in progress";
    if (keeps_outdated_revision(old, vm, "instancetype") ||
        keeps_outdated_revision(old, vm, "preference"))
        return "the revision belongs to the previous instance type or preference";
    return NULL;
}

/* vm-mutator.go, setFirmwareDefaultsIfEmpty. It applies only to a new VM. */
static json_t *add_firmware_defaults(const json_t *vm)
{
    static const char *const fields[] = {"spec.template.spec.domain.firmware.uuid",
                                         "spec.template.spec.domain.firmware.serial"};
    json_t *copy = sim_keep(json_deep_copy(vm));

    for (size_t i = 0; i < 2; i++)
        if (!dc_json_str(copy, fields[i]))
            sim_put(copy, fields[i],
                    json_sprintf("%08x-0000-4000-8000-%012llx", sim_random(UINT32_MAX),
                                 (unsigned long long)sim_now()));
    return copy;
}

const json_t *sim_create_vm(const json_t *vm)
{
    return sim_create_json(add_firmware_defaults(vm));
}

static struct sim_reply create_with_defaults(const struct sim_request *request)
{
    struct sim_request mutated = *request;

    mutated.body = add_firmware_defaults(request->body);
    return sim_send(&mutated);
}

bool sim_admit_vm(const struct sim_request *request, struct sim_reply *ret)
{
    struct sim_request trial = *request;

    if (request->kind != DC_KUBE_VIRTUALMACHINE || !request->body ||
        request->verb == DC_KUBE_DELETE)
        return false;
    trial.dry_run = true;
    const struct sim_reply result = sim_send(&trial);
    if (result.status >= 300)
        return false;
    const char *problem = check_spec(result.body);
    if (!problem)
        problem = check_update(sim_get(request->kind, request->ns, request->name), result.body);
    if (problem)
        *ret = sim_refusal(422, "Invalid",
                           "KubeVirt's admission webhook denied the request: %s", problem);
    else if (request->verb == DC_KUBE_CREATE)
        *ret = create_with_defaults(request);
    return problem || request->verb == DC_KUBE_CREATE;
}
