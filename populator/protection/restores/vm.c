// SPDX-License-Identifier: Apache-2.0
/*
 * restores/vm.c - redefines a VM. The fields are from kubevirt.io/api
 * v1.6, core/v1/types.go and schema.go.
 */
#include "restores/objects.h"

#include "kube/patch.h"
#include "kube/resource.h"

/* --- Patches --- */

static json_t *finish_patch(struct dc_kube_patch *p)
{
    struct dc_err ignored = {0};
    json_t *body = NULL;

    (void)dc_kube_patch_take(p, &body, &ignored);
    return body;
}

/* Returns a copy of the spec of `wanted` with the current run state of `vm`. */
static json_t *make_spec(const json_t *vm, const json_t *wanted)
{
    static const char *const members[] = {"running", "runStrategy"};
    const json_t *now = json_object_get(vm, "spec");
    json_t *spec = json_deep_copy(json_object_get(wanted, "spec"));

    for (size_t i = 0; i < 2; i++) {
        json_t *value = json_object_get(now, members[i]);

        (void)json_object_del(spec, members[i]); /* May be absent. */
        if (value)
            (void)json_object_set(spec, members[i], value);
    }
    return spec;
}

json_t *dc_wr_build_vm_spec_patch(const json_t *vm, const json_t *wanted)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();

    /* Test the resourceVersion too, in case the VM was started in the meantime. */
    dc_kube_patch_test_identity(&p, vm, true);
    dc_kube_patch_replace(&p, make_spec(vm, wanted), "spec");
    return finish_patch(&p);
}

bool dc_wr_vm_has_spec(const json_t *vm, const json_t *wanted)
{
    dc_autojson json_t *spec = make_spec(vm, wanted);

    return json_equal(spec, json_object_get(vm, "spec"));
}

json_t *dc_wr_build_vm_owner_patch(const json_t *vm, const json_t *object)
{
    const struct dc_kube_resource *r = dc_kube_resource(DC_KUBE_VIRTUALMACHINE);
    json_t *owner = json_pack("{ss ss sO sO sb}", "apiVersion", r->api_version, "kind", r->kind,
                              "name", dc_json_at(vm, "metadata.name"), "uid",
                              dc_json_at(vm, "metadata.uid"), "controller", true);
    json_t *metadata =
        json_pack("{ss* s[o]}", "resourceVersion",
                  dc_json_str(object, "metadata.resourceVersion"), "ownerReferences", owner);

    return json_pack("{so}", "metadata", metadata);
}

/* --- Definitions --- */

bool dc_wr_halt_vm_manifest(json_t *vm)
{
    json_t *spec = json_object_get(vm, "spec");

    if (json_object_get(spec, "running"))
        return dc_json_put(spec, "running", json_false());
    return dc_json_put(spec, "runStrategy", json_string(DC_VM_HALTED));
}

/*
 * MAC addresses, UUIDs and serial numbers must be unique. KubeVirt generates the missing ones.
 */
void dc_wr_clear_vm_identity(json_t *vm)
{
    json_t *domain = dc_json_at(vm, "spec.template.spec.domain"), *interface;
    json_t *volumes = dc_json_at(vm, "spec.template.spec.volumes");
    json_t *firmware = json_object_get(domain, "firmware");
    size_t i;

    json_array_foreach (dc_json_at(domain, "devices.interfaces"), i, interface)
        (void)json_object_del(interface, "macAddress"); /* May be absent. */
    (void)json_object_del(firmware, "uuid");
    (void)json_object_del(firmware, "serial");
    /*
     * A memory dump belongs to the original VM. KubeVirt adds such a volume again on request.
     */
    for (i = json_array_size(volumes); i > 0; i--)
        if (json_object_get(json_array_get(volumes, i - 1), "memoryDump"))
            (void)json_array_remove(volumes, i - 1);
}
