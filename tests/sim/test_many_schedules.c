// SPDX-License-Identifier: Apache-2.0
/* sim/test_many_schedules.c - the controller's work when many schedules of a namespace fire together. */
#include "exports/controller.h"
#include "runtime/frame/caches.h"
#include "sim/exports_fixture.h"
#include "snapshots/controller.h"

static struct work {
    size_t cached; /* Cache lookups, and the objects that they return. */
    size_t pod_lists;
} work;

SIM_WRAP(size_t, dc_caches_find, struct dc_caches *caches, const struct dc_lookup *lookup,
         json_t *ret, uint64_t *ret_mark)
{
    const size_t n = __real_dc_caches_find(caches, lookup, ret, ret_mark);

    work.cached += 1 + n;
    return n;
}

static void create_application(const char *ns, size_t i)
{
    const char *spec = sim_text("{containers: [{name: c, image: none}], volumes: [{name: v, "
                                "persistentVolumeClaim: {claimName: app%zu}}]}",
                                i);

    sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: %s, name: app%zu}, spec: "
               "{storageClassName: fast, accessModes: [ReadWriteOnce], resources: {requests: "
               "{storage: 1Gi}}}}",
               ns, i);
    sim_create("{kind: Pod, metadata: {namespace: %s, name: app%zu}, spec: %s}", ns, i, spec);
    sim_create("{kind: Deployment, metadata: {namespace: %s, name: app%zu}, spec: {selector: "
               "{matchLabels: {app: a%zu}}, template: {metadata: {labels: {app: a%zu}}, spec: "
               "%s}}}",
               ns, i, i, i, spec);
}

static void create_backup_schedule(const char *ns, size_t i, int hour)
{
    const char *name = sim_text("app%zu", i);

    sim_create("{kind: WorkloadSnapshot, metadata: {namespace: %s, name: %s}, spec: {source: "
               "{apiGroup: apps, kind: Deployment, name: %s}, schedule: '0 %d * * *'}}",
               ns, name, name, hour);
    create_export(ns, name, WORKLOAD, name, to_bucket(sim_text("%s-%s", ns, name)));
}

static bool has_all_backups(const char *ns, size_t n)
{
    size_t stored = 0;

    sim_each (export, DC_KUBE_VOLUMEEXPORT, ns)
        stored += count_backups(export);
    return stored == n;
}

/* Returns the work from shortly before that hour until all backups are stored. */
static struct work back_up_together(const char *ns, size_t n, int hour)
{
    prepare_backups(ns);
    for (size_t i = 0; i < n; i++)
        create_application(ns, i);
    sim_settle();
    for (size_t i = 0; i < n; i++)
        create_backup_schedule(ns, i, hour);
    sim_run_for((uint64_t)hour * SIM_HOUR - SIM_SECOND - sim_now());
    const size_t pod_lists = sim_requests(DC_KUBE_LIST, DC_KUBE_POD);
    work.cached = 0;
    for (int waits = 0; !has_all_backups(ns, n); waits++) {
        assert_true(waits < 100);
        sim_run_for(10 * SIM_SECOND);
    }
    work.pod_lists = sim_requests(DC_KUBE_LIST, DC_KUBE_POD) - pod_lists;
    return work;
}

static void ten_times_the_schedules_take_ten_times_the_work(void)
{
    sim_allow_faults(false);
    const struct work few = back_up_together("few", 3, 1);
    const struct work many = back_up_together("many", 30, 2);

    sim_require_if_calm(many.cached <= 12 * few.cached);
    sim_require_if_calm(many.pod_lists <= 30 / 3);
}

static struct dc_agent_settings direct = {.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}};
static const struct dc_controller_entry controllers[] = {
    {&dc_exports_controller, &direct}, {&dc_snapshots_controller, NULL}, {0}};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, &sim_scheduler, &sim_kubelet,
    &sim_agent,  &sim_bucket,   &copier,        NULL};

static const struct sim_scenario scenarios[] = {
    {.name = "ten_times_the_schedules_take_ten_times_the_work",
     .run = ten_times_the_schedules_take_ten_times_the_work,
     .controllers = controllers,
     .neighbours = neighbours,
     .allows = SIM_HOT_LOOP, /* All exports read the same Secret. */
     .max_runs = 1},
};

SIM_MAIN(scenarios)
