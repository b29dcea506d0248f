// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/run_state.c - stops and starts workloads. The fields of VMs are from
 * kubevirt.io/api v1.6, core/v1/types.go.
 */
#include "workloads/run_state.h"

#include <string.h>

#include "base/num.h"

bool dc_workload_is_vm(const json_t *workload)
{
    return dc_json_text_is(workload, "kind", dc_kube_resource(DC_KUBE_VIRTUALMACHINE)->kind);
}

static const char *get_run_strategy(const json_t *vm)
{
    const char *strategy = dc_json_str(vm, "spec.runStrategy");

    if (strategy)
        return strategy;
    return dc_json_bool(vm, "spec.running") ? "Always" : DC_VM_HALTED;
}

static bool is_vm_running(const json_t *vm)
{
    const char *strategy = get_run_strategy(vm);

    return strcmp(strategy, DC_VM_HALTED) != 0 &&
           (strcmp(strategy, "Always") == 0 || dc_json_bool(vm, "status.created"));
}

int64_t dc_workload_count_replicas(const json_t *workload)
{
    if (dc_workload_is_vm(workload))
        return strcmp(get_run_strategy(workload), DC_VM_HALTED) != 0;
    return dc_json_int(workload, "spec.replicas");
}

bool dc_workload_is_running(const json_t *workload)
{
    return dc_workload_is_vm(workload) ? is_vm_running(workload)
                                       : dc_workload_count_replicas(workload) > 0;
}

void dc_workload_record_run_state(json_t *record, const json_t *workload)
{
    (void)dc_json_put(record, "replicas", json_integer(dc_workload_count_replicas(workload)));
    if (dc_workload_is_vm(workload))
        (void)dc_json_put(record, "runStrategy", json_string(get_run_strategy(workload)));
}

void dc_workload_record_when_scaled(json_t *record, const json_t *workload)
{
    if (dc_json_text_is(workload, DC_WHEN_SCALED, "Delete"))
        (void)dc_json_put(record, "whenScaled", json_string("Delete"));
}

bool dc_workload_revert_stop(json_t *manifest, const json_t *record)
{
    if (dc_json_int(record, "replicas") == 0 || dc_workload_count_replicas(manifest) > 0)
        return true;
    /* Other objects may share the spec. */
    json_t *spec = json_deep_copy(json_object_get(manifest, "spec"));

    (void)dc_json_put(manifest, "spec", spec);
    if (json_object_get(spec, "running"))
        return dc_json_put(spec, "running", json_true());
    if (dc_workload_is_vm(manifest))
        return json_object_set(spec, "runStrategy", json_object_get(record, "runStrategy")) ==
               0;
    (void)json_object_set(spec, "replicas", json_object_get(record, "replicas"));
    if (dc_json_str(record, "whenScaled"))
        (void)dc_json_put(dc_json_object_at(spec, "persistentVolumeClaimRetentionPolicy"),
                          "whenScaled", json_string("Delete"));
    return true;
}

static void set_run_strategy(struct dc_outcome *out, const json_t *vm, const char *strategy)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();

    if (dc_json_at(vm, "spec.running"))
        dc_kube_patch_replace(&p, json_boolean(strcmp(strategy, DC_VM_HALTED) != 0), "spec",
                              "running");
    else
        dc_kube_patch_add(&p, json_string(strategy), "spec", "runStrategy");
    dc_patch(out, DC_KUBE_VIRTUALMACHINE, vm, &p);
}

static json_t *build_scale_patch(const json_t *workload, int64_t replicas,
                                 const char *when_scaled)
{
    dc_autojson json_t *spec = json_pack("{sI}", "replicas", (json_int_t)replicas);

    if (when_scaled)
        (void)dc_json_put(spec, "persistentVolumeClaimRetentionPolicy",
                          json_pack("{ss}", "whenScaled", when_scaled));
    return json_pack("{s{ss} sO}", "metadata", "resourceVersion",
                     dc_json_text_or_empty(workload, "metadata.resourceVersion"), "spec", spec);
}

/*
 * Scales this resourceVersion of the workload. With `when_scaled`, the patch goes to the
 * StatefulSet itself, so that both fields change atomically.
 */
static void scale_workload(struct dc_outcome *out, enum dc_kube_kind kind,
                           const json_t *workload, int64_t replicas, const char *when_scaled)
{
    struct dc_kube_request request = {.verb = DC_KUBE_MERGE_PATCH,
                                      .ref = dc_ref_of(kind, workload)};

    request.ref.subresource = when_scaled ? NULL : "scale";
    dc_add_request(out, &request, build_scale_patch(workload, replicas, when_scaled));
}

void dc_workload_stop(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *workload)
{
    if (kind == DC_KUBE_VIRTUALMACHINE)
        set_run_strategy(out, workload, DC_VM_HALTED);
    else
        scale_workload(out, kind, workload, 0,
                       dc_json_text_is(workload, DC_WHEN_SCALED, "Delete") ? "Retain" : NULL);
}

void dc_workload_start(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *workload,
                       const json_t *record, int64_t replicas)
{
    if (kind == DC_KUBE_VIRTUALMACHINE)
        set_run_strategy(out, workload, dc_json_text_or_empty(record, "runStrategy"));
    else
        scale_workload(out, kind, workload,
                       DC_MAX(dc_workload_count_replicas(workload), replicas),
                       dc_json_str(record, "whenScaled"));
}
