// SPDX-License-Identifier: Apache-2.0
/* sim/test_idle.c - the API requests of all controllers while there is nothing to do. */
#include "cache/controller.h"
#include "claims/controller.h"
#include "datasources/datasources.h"
#include "datavolumes/controller.h"
#include "exports/controller.h"
#include "importcrons/controller.h"
#include "profiles/profiles.h"
#include "restores/restores.h"
#include "sim/claims_world.h"
#include "snapshots/controller.h"
#include "uploadtargets/uploadtargets.h"
#include "vmexports/controller.h"

/*
 * Longer than the resync period of 10 minutes, and shorter than the hourly check for missing
 * CRDs.
 */
#define IDLE_MINUTES 45u

/* Watches are not counted. */
static void expect_silence(void)
{
    static size_t before[DC_KUBE_DELETE + 1][DC_KUBE_KINDS];

    sim_run_for(5 * SIM_MINUTE);
    for (unsigned verb = 0; verb <= DC_KUBE_DELETE; verb++)
        for (int kind = 0; kind < DC_KUBE_KINDS; kind++)
            before[verb][kind] = sim_requests(verb, kind);
    sim_run_for(IDLE_MINUTES * SIM_MINUTE);
    for (unsigned verb = 0; verb <= DC_KUBE_DELETE; verb++) {
        for (int kind = 0; kind < DC_KUBE_KINDS; kind++) {
            size_t sent = sim_requests(verb, kind) - before[verb][kind];

            sim_require(kind == DC_KUBE_LEASE || sent == 0, "%zu requests for %s", sent,
                        dc_kube_resource(kind)->plural);
        }
    }
}

/* Leaves a bound PVC, a cached volume and a spare. */
static void leave_work_behind(void)
{
    const json_t *import =
        sim_create("{kind: Import, metadata: {namespace: app, name: image}, spec: "
                   "{http: {url: '" URL "'}, cache: {spares: 1}}}");

    await_filled(create_claim("disk", import, ""), URL);
    sim_await(sim_copies(URL) == 3);
}

static void stay_idle_with_all_crds(void)
{
    leave_work_behind();
    expect_silence();
}

static void stay_idle_without_optional_crds(void)
{
    static const int optional[] = {
        DC_KUBE_DATAVOLUME,         DC_KUBE_DATASOURCE,     DC_KUBE_IMPORTCRON,
        DC_KUBE_STORAGEPROFILE,     DC_KUBE_CDICONFIG,      DC_KUBE_CDI,
        DC_KUBE_VMEXPORT,           DC_KUBE_REFERENCEGRANT, DC_KUBE_SNAPSHOT,
        DC_KUBE_SNAPSHOTCONTENT,    DC_KUBE_SNAPSHOTCLASS,  DC_KUBE_GROUPSNAPSHOT,
        DC_KUBE_GROUPSNAPSHOTCLASS, DC_KUBE_VIRTUALMACHINE, DC_KUBE_MACHINEINSTANCE,
        DC_KUBE_IMPORTSOURCE,       DC_KUBE_UPLOADSOURCE,   DC_KUBE_CLONESOURCE};

    sim_stop_controller();
    for (size_t i = 0; i < DC_LEN(optional); i++)
        sim_install_kind(optional[i], false);
    sim_start_controller(NULL);
    leave_work_behind();
    expect_silence();
}

static void stay_idle_with_supplied_certificates(void)
{
    expect_silence();
    sim_delete(sim_get(DC_KUBE_SECRET, "decant-system", "decant-node-tls"));
    sim_within(10 * SIM_SECOND, sim_get(DC_KUBE_SECRET, "decant-system", "decant-node-tls"));
}

static struct dc_claims_settings claims = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600};
static struct dc_cache_limits cache = {.cluster_bytes = 4 * DC_GIB,
                                       .namespace_bytes = 4 * DC_GIB};
/* The same controllers as in decant-controller. */
static const struct dc_controller_entry controllers[] = {
    {&dc_claims_controller, &claims},     {&dc_datavolumes_controller, NULL},
    {&dc_kept_claims_controller, NULL},   {&dc_datasources_controller, NULL},
    {&dc_profiles_controller, NULL},      {&dc_uploadtargets_controller, NULL},
    {&dc_volumesources_controller, NULL}, {&dc_importcrons_controller, NULL},
    {&dc_snapshots_controller, NULL},     {&dc_exports_controller, &claims.agents},
    {&dc_restores_controller, NULL},      {&dc_vmexports_controller, NULL},
    {&dc_cache_controller, &cache},       {0},
};
static const struct sim_neighbour *const neighbours[] = {SIM_STORAGE, &sim_scheduler,
                                                         &sim_agent, NULL};

#define SCENARIO(function)                                                                    \
    .name = #function, .run = function, .controllers = controllers, .neighbours = neighbours, \
    .max_runs = 1

static const struct sim_scenario scenarios[] = {
    {SCENARIO(stay_idle_with_all_crds)},
    {SCENARIO(stay_idle_without_optional_crds)},
    {SCENARIO(stay_idle_with_supplied_certificates), .certificates = true},
};

SIM_MAIN(scenarios)
