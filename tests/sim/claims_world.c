// SPDX-License-Identifier: Apache-2.0
/*
 * sim/claims_world.c - creates the objects of the volume populator's scenarios, and checks
 * their invariants.
 */
#include "sim/claims_world.h"

#include <string.h>

#define ATTACHER_FINALIZER "external-attacher/csi-example-org"

const json_t *create_import(const char *name, const char *url)
{
    return sim_create(
        "{kind: Import, metadata: {namespace: app, name: %s}, spec: {http: {url: '%s'}}}", name,
        url);
}

const json_t *create_clone(const char *name, const char *spec)
{
    return sim_create("{kind: Clone, metadata: {namespace: app, name: %s}, spec: {%s}}", name,
                      spec);
}

const json_t *create_upload(const char *name)
{
    return sim_create("{kind: Upload, metadata: {namespace: app, name: %s}, spec: {}}", name);
}

const json_t *create_claim_with(const char *name, const json_t *source, const char *metadata,
                                const char *more)
{
    json_t *claim = sim_yaml(
        "{kind: PersistentVolumeClaim, metadata: {namespace: %s, name: %s, %s}, spec: "
        "{storageClassName: fast, "
        "accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, "
        "dataSourceRef: {apiGroup: " DC_KUBE_GROUP ", kind: %s, name: %s}}}",
        sim_namespace(source), name, metadata, dc_json_str(source, "kind"), sim_name(source));

    assert_int_equal(json_object_update(json_object_get(claim, "spec"), sim_yaml("{%s}", more)),
                     0);
    return sim_create_json(claim);
}

const json_t *create_claim(const char *name, const json_t *source, const char *more)
{
    return create_claim_with(name, source, "", more);
}

const json_t *create_user(const char *name, const json_t *claim, const char *node)
{
    return sim_create("{kind: Pod, metadata: {namespace: %s, name: %s}, spec: {%s "
                      "containers: [{name: main, image: app, volumeMounts: [{name: data, "
                      "mountPath: /data}]}], "
                      "volumes: [{name: data, persistentVolumeClaim: {claimName: %s}}]}}",
                      sim_namespace(claim), name,
                      node ? sim_text("nodeSelector: {kubernetes.io/hostname: %s},", node) : "",
                      sim_name(claim));
}

void allow_worker_pods(void)
{
    sim_create_file("deploy/worker/podtemplate.yaml");
}

/* attachRequired cannot be changed. */
void require_attachments(void)
{
    sim_delete(sim_get(DC_KUBE_CSIDRIVER, NULL, SIM_DRIVER));
    sim_create("{kind: CSIDriver, metadata: {name: " SIM_DRIVER ", " SIM_DRIVER_TRAITS
               "}, spec: {attachRequired: true}}");
    sim_settle();
}

/* --- The progress of a PVC --- */

const json_t *hidden_claim_of(const json_t *claim)
{
    return sim_get(DC_KUBE_PVC, HIDDEN, sim_text("prime-%s", sim_uid(claim)));
}

const json_t *population_of(const json_t *claim)
{
    return sim_get(DC_KUBE_POPULATION, sim_namespace(claim), sim_name(claim));
}

const char *reason_of(const json_t *object)
{
    return dc_json_text_or_empty(json_array_get(dc_json_at(object, "status.conditions"), 0),
                                 "reason");
}

bool is_waiting_for(const json_t *claim, const char *reason)
{
    return strcmp(reason_of(population_of(claim)), reason) == 0;
}

bool is_filling(const json_t *claim)
{
    const json_t *volume =
        sim_get(DC_KUBE_PV, NULL, dc_json_str(hidden_claim_of(claim), "spec.volumeName"));

    return sim_is_being_written(dc_json_str(volume, "spec.csi.volumeHandle"));
}

bool is_bound(const json_t *claim)
{
    return dc_json_text_is(sim_latest(claim), "status.phase", "Bound");
}

void await_filled(const json_t *claim, const char *content)
{
    sim_await(is_bound(claim));
    assert_string_equal(sim_content(claim), content);
    sim_await(!sim_has_finalizer(sim_latest(claim), DC_CLAIM_FINALIZER) &&
              !hidden_claim_of(claim));
    /*
     * The Population is only informational, so the finalizer waits at most two seconds for it.
     */
    if (sim_is_calm())
        sim_within(2 * SIM_SECOND,
                   dc_json_text_is(population_of(claim), "status.phase", "Succeeded"));
}

/* --- The attacher: external-attacher 4, pkg/controller/csi_handler.go --- */

struct attacher_state attacher_state;

static void attach_volume(const json_t *attachment)
{
    const char *name = dc_json_str(attachment, "spec.source.persistentVolumeName");
    const json_t *volume = sim_get(DC_KUBE_PV, NULL, name);

    if (attacher_state.refuses_all ||
        (attacher_state.refuses_read_only &&
         sim_contains(dc_json_at(volume, "spec.accessModes"), "ReadOnlyMany"))) {
        if (!dc_json_at(attachment, "status.attachError"))
            sim_patch_status(attachment, "{attachError: {message: 'rpc error: code = "
                                         "InvalidArgument desc = unsupported'}}");
        return;
    }
    sim_attach_storage(sim_get_handle(volume));
    sim_patch_status(attachment, "{attached: true}");
}

static void attach_all(void)
{
    sim_each (attachment, DC_KUBE_VOLUMEATTACHMENT, NULL) {
        const bool is_held = sim_has_finalizer(attachment, ATTACHER_FINALIZER);

        if (dc_json_is_deleting(attachment)) {
            attacher_state.detaches += is_held;
            sim_set_finalizer(attachment, ATTACHER_FINALIZER, false);
        } else if (dc_json_bool(attachment, "status.attached")) {
            continue;
        } else if (is_held) {
            attach_volume(attachment);
        } else {
            sim_set_finalizer(attachment, ATTACHER_FINALIZER, true);
        }
    }
}

static void reset_attacher(void)
{
    attacher_state = (struct attacher_state){0};
}

const struct sim_neighbour attacher = {
    .name = "attacher", .act = attach_all, .begin = reset_attacher};

/* --- Invariants --- */

static bool is_awaited_by_pod(const json_t *volume)
{
    sim_each (pod, DC_KUBE_POD, dc_json_str(volume, "spec.claimRef.namespace"))
        if (dc_json_find(dc_json_at(pod, "spec.volumes"), "persistentVolumeClaim.claimName",
                         dc_json_str(volume, "spec.claimRef.name")))
            return true;
    return false;
}

static void check_rebind(const json_t *before, const json_t *volume)
{
    const char *content = sim_content(volume),
               *hidden = dc_json_str(before, "spec.claimRef.name");

    sim_require(content && content[0] && strcmp(content, SIM_PARTIAL) != 0,
                "I1: %s is given away unfilled", sim_name(volume));
    sim_require(!sim_is_being_written(dc_json_str(volume, "spec.csi.volumeHandle")),
                "I2: %s is given away while it is written", sim_name(volume));
    sim_each (attachment, DC_KUBE_VOLUMEATTACHMENT, NULL)
        sim_require(!dc_json_text_is(attachment, "spec.source.persistentVolumeName",
                                     sim_name(volume)) ||
                        (is_awaited_by_pod(volume) && !dc_json_is_deleting(attachment)),
                    "I4: %s is still attached", sim_name(volume));
    sim_each (pod, DC_KUBE_POD, HIDDEN)
        sim_require(!dc_json_find(dc_json_at(pod, "spec.volumes"),
                                  "persistentVolumeClaim.claimName", hidden),
                    "I4: pod %s still has %s", sim_name(pod), sim_name(volume));
}

void check_invariants(const struct sim_change *change)
{
    const json_t *before = change->before, *after = change->after;

    if (strcmp(change->by, "controller") != 0 || !before)
        return;
    if (change->kind == DC_KUBE_PVC && !dc_json_is_deleting(before) &&
        (!after || dc_json_is_deleting(after)))
        sim_require(strcmp(sim_namespace(before), HIDDEN) == 0 ||
                        dc_json_label(before, DC_LABEL_TEMPORARY),
                    "I15: claim %s is deleted", sim_name(before));
    if (change->kind != DC_KUBE_PV || !after)
        return;
    if (!dc_json_annotation(before, DC_ANNOTATION_PROVISIONED_BY))
        sim_require(sim_equal(before, after, "spec.persistentVolumeReclaimPolicy"),
                    "I3: %s has another reclaim policy", sim_name(after));
    if (dc_json_text_is(before, "spec.claimRef.namespace", HIDDEN) &&
        dc_json_at(after, "spec.claimRef") &&
        !dc_json_text_is(after, "spec.claimRef.namespace", HIDDEN))
        check_rebind(before, after);
}
