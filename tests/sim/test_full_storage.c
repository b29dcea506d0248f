// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_full_storage.c - restores a backup into a new PVC while no volume can be
 * provisioned. The restore must report the cause (I6), and must not wait forever (I16).
 *
 * A scenario is generated for each PROVISIONER.WRITER.
 */
#include <stdio.h>

#include "base/num.h"
#include "claims/controller.h"
#include "exports/controller.h"
#include "restores/restores.h"
#include "sim/claims_world.h"
#include "sim/core/generated.h"
#include "sim/exports_fixture.h"
#include "snapshots/controller.h"

#define NS            "app"
#define SELECTED_NODE "volume.kubernetes.io/selected-node"
#define NO_CAPACITY   "the pool has no capacity left"

static const struct outage {
    const char *name, *class;
    bool is_silent;
    const char *cause; /* A part of the restore's message. */
} outages[] = {
    {"fails", "fast", false, NO_CAPACITY},
    {"rejects-nodes", "late", false, NO_CAPACITY},
    {"silent", "fast", true, "waiting for " SIM_DRIVER " to provision a volume"},
    {"silent-on-node", "late", true, "waiting for " SIM_DRIVER " to provision a volume"},
};

static const struct outage *outage;
static bool is_full;

/*
 * sig-storage-lib-external-provisioner, provisionVolumeErrorHandling: RESOURCE_EXHAUSTED is
 * recorded in an Event, and the PVC loses its selected node.
 */
static void refuse_claims(void)
{
    sim_each (claim, DC_KUBE_PVC, HIDDEN) {
        if (!is_full || dc_json_str(claim, "spec.volumeName"))
            continue;
        if (!sim_get(DC_KUBE_EVENT, HIDDEN, sim_uid(claim)))
            sim_create("{kind: Event, metadata: {namespace: " HIDDEN ", name: '%s'}, "
                       "type: Warning, reason: ProvisioningFailed, count: 1, message: 'rpc "
                       "error: code = ResourceExhausted desc = " NO_CAPACITY "', "
                       "involvedObject: {kind: PersistentVolumeClaim, namespace: " HIDDEN
                       ", name: %s, uid: '%s'}}",
                       sim_uid(claim), sim_name(claim), sim_uid(claim));
        else if (dc_json_annotation(claim, SELECTED_NODE))
            sim_patch(claim, "{metadata: {annotations: {" SELECTED_NODE ": null}}}");
    }
}

static const struct sim_neighbour full_provisioner = {.name = "full provisioner",
                                                      .act = refuse_claims};

/* Returns the name of the backup. */
static const char *back_up_claim(void)
{
    sim_create("{kind: RoleBinding, metadata: {namespace: " NS
               ", name: restores}, roleRef: {apiGroup: rbac.authorization.k8s.io, kind: "
               "ClusterRole, name: decant-restores}, subjects: [{kind: ServiceAccount, "
               "namespace: decant-system, name: decant-controller}]}");
    prepare_backups(NS);
    sim_create_filled_claim(NS, "data", "monday");
    const json_t *export = create_export(NS, "db", WORKLOAD, "db", to_bucket("db"));
    const json_t *schedule =
        sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " NS
                   ", name: db}, spec: {source: {kind: PersistentVolumeClaim, name: data}, "
                   "schedule: '@manual', backupRequest: a}}");

    sim_await(count_backups(export) == 1);
    sim_settle();
    return dc_json_str(sim_latest(schedule), "status.lastRequest.snapshotName");
}

static const char *get_message(const json_t *restore)
{
    return dc_json_text_or_empty(dc_json_condition(sim_latest(restore), "Complete"), "message");
}

static bool has_failed(const json_t *restore)
{
    return dc_json_text_is(sim_latest(restore), "status.phase", "Failed");
}

static void restore_without_capacity(void)
{
    is_full = false;
    sim_allow_faults(false);
    allow_worker_pods();
    const char *backup = back_up_claim();

    sim_pause(&sim_provisioner, true);
    is_full = !outage->is_silent;
    sim_allow_faults(true);
    const json_t *restore =
        sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS
                   ", name: back}, spec: {backup: {name: %s, exportName: db}, "
                   "storageClassName: %s, target: {kind: PersistentVolumeClaim, name: new}}}",
                   backup, outage->class);

    sim_within(10 * SIM_SECOND, strstr(get_message(restore), outage->cause));
    /* Only the start of another attempt may briefly replace the cause. */
    for (unsigned second = 0; second < 240 && sim_is_calm(); second++) {
        sim_within(3 * SIM_SECOND, strstr(get_message(restore), outage->cause));
        sim_run_for(SIM_SECOND);
    }
    sim_within(outage->is_silent ? 12 * SIM_MINUTE : 2 * SIM_MINUTE, has_failed(restore));
    sim_require(!sim_is_calm() || strstr(get_message(restore), outage->cause),
                "the restore has failed with: %s", get_message(restore));
    assert_null(sim_get(DC_KUBE_PVC, NS, "new"));
    is_full = false;
    sim_pause(&sim_provisioner, false);
    sim_settle();
}

static struct dc_claims_settings claims = {.agents.direct_drivers.item = {SIM_DRIVER},
                                           .token_s = 3600};
static const struct dc_controller_entry controllers[] = {
    {&dc_claims_controller, &claims},
    {&dc_exports_controller, &claims.agents},
    {&dc_snapshots_controller, NULL},
    {&dc_restores_controller, NULL},
    {0}};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, SIM_PODS, &sim_agent, &sim_bucket, &full_provisioner, NULL};

static bool generate_scenario(size_t number, char name[SIM_NAME_SIZE])
{
    const bool by_worker = number % 2;

    outage = &outages[number / 2];
    claims.agents.direct_drivers.n = !by_worker;
    (void)snprintf(name, SIM_NAME_SIZE, "%s.%s", outage->name, by_worker ? "worker" : "agent");
    return true;
}

int main(int argc, char **argv)
{
    const struct sim_scenario template = {.run = restore_without_capacity,
                                          .controllers = controllers,
                                          .neighbours = neighbours,
                                          .max_runs = 3,
                                          .certificates = true};

    return sim_main_generated(template, generate_scenario, 2 * DC_LEN(outages), argc, argv);
}
