// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_snapshot_storage.c - clones, backups, restores and caches on storage whose snapshots
 * are not exact, independent copies (I23).
 *
 * A scenario is generated for each STORAGE.WRITER.OPERATION.INCIDENT. Its result must be exact
 * where the storage allows that, and must otherwise be accepted and state its loss. Nothing may be left behind.
 */
#include <stdio.h>

#include "base/num.h"
#include "cache/controller.h"
#include "claims/controller.h"
#include "exports/controller.h"
#include "restores/restores.h"
#include "runtime/cdi_names.h"
#include "runtime/storage/kept_volume.h"
#include "runtime/storage/traits.h"
#include "runtime/storage/views.h"
#include "sim/claims_world.h"
#include "sim/core/generated.h"
#include "sim/exports_fixture.h"
#include "snapshots/controller.h"

#define NS        "app"
#define DATA      "monday"
#define OWN       "storageClassName: own, volumeMode: Filesystem"
#define READ_ONLY OWN ", accessModes: [ReadOnlyMany]"
#define EXACT     DC_ANNOTATION_EXACT_RESTORES
#define OUTLIVE   SIM_SNAPSHOTS_OUTLIVE ": 'true', "

/* Which snapshots can be read exactly. A PVC always can. */
enum { SNAPSHOTS = 1, ORPHANED_SNAPSHOTS = 2 };

static const struct storage {
    const char *name, *annotations, *parameters;
    unsigned exact;
    const char *indication; /* The loss of a WorkloadSnapshot, or NULL. */
} storages[] = {
    {"disk", OUTLIVE EXACT ": 'true'", "", SNAPSHOTS | ORPHANED_SNAPSHOTS, NULL},
    {"cephfs", OUTLIVE EXACT ": read-only", "restores: lossy, readOnlyRestores: view",
     SNAPSHOTS, NULL},
    {"nfs",
     OUTLIVE EXACT ": 'false', " DC_ANNOTATION_READ_ONLY_VIEWS
                   ": 'false', " DC_ANNOTATION_EXACT_CLONES ": 'true'",
     "restores: archive, snapshotSize: used", 0, "MetadataNotPreserved"},
    {"unlisted", "", "restores: archive", 0, "UntestedStorage"},
    {"thick", EXACT ": 'true', " DC_ANNOTATION_SNAPSHOTS_RESTORABLE ": 'false'",
     "restores: refused", 0, "NotRestorable"},
};

/* What happens to the source volume. */
enum incident { KEPT, DELETED_BEFORE, DELETED_DURING, FORCED_AWAY, INCIDENTS };
static const char *const incident_names[] = {"kept", "deleted-before", "deleted-during",
                                             "forced-away"};

static struct {
    const struct storage *storage;
    enum incident incident;
    void (*run)(void);
} current;

/* --- Setup --- */

static const json_t *get_volume(const json_t *claim)
{
    return sim_get(DC_KUBE_PV, NULL, dc_json_str(sim_latest(claim), "spec.volumeName"));
}

static const json_t *get_source(void)
{
    return sim_get(DC_KUBE_PVC, NS, "data");
}

static void create_source(void)
{
    sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: " NS
               ", name: data}, spec: {" OWN
               ", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}");
    sim_await(is_bound(get_source()));
    sim_set_content(get_source(), DATA);
}

static const json_t *create_snapshot(const char *name, const char *accepted)
{
    return sim_create(
        "{kind: WorkloadSnapshot, metadata: {namespace: " NS ", name: %s}, spec: "
        "{source: {kind: PersistentVolumeClaim, name: data}, acceptedLosses: [%s]}}",
        name, accepted);
}

/* Returns the WorkloadSnapshot "monday" of a new source, which accepts the storage's loss. */
static const json_t *snapshot_source(void)
{
    create_source();
    const json_t *volume = get_volume(get_source());
    const json_t *snapshot = create_snapshot(
        "monday", current.storage->indication ? current.storage->indication : "");

    sim_await(dc_json_has_condition(sim_latest(snapshot), "Ready"));
    if (current.incident == DELETED_BEFORE) {
        sim_delete(get_source());
        sim_await(!sim_latest(volume));
    }
    sim_settle();
    sim_allow_faults(true);
    return sim_latest(snapshot);
}

static const char *get_volume_snapshot_name(void)
{
    return sim_name(sim_next(DC_KUBE_SNAPSHOT, NS, NULL));
}

static bool has_views(void)
{
    return strstr(current.storage->parameters, "view") != NULL;
}

/* Deletes the source while its snapshot is being read. The deletion itself must not wait. */
static void cause_incident(void)
{
    if (current.incident != DELETED_DURING && current.incident != FORCED_AWAY)
        return;
    const json_t *volume = get_volume(get_source());

    if (has_views())
        sim_await(sim_running_fills() + sim_attached_exports() > 0);
    else
        sim_run_for(sim_random(500));
    if (current.incident == FORCED_AWAY) {
        sim_stop_controller();
        sim_set_finalizer(get_source(), DC_VIEW_SOURCE_FINALIZER, false);
    }
    sim_delete(get_source());
    sim_within(SIM_SECOND, !get_source());
    if (current.incident == FORCED_AWAY) {
        sim_await(!sim_latest(volume));
        sim_start_controller(NULL);
    }
}

/* --- Results --- */

static bool is_snapshot_exact(void)
{
    const bool is_orphaned =
        current.incident == DELETED_BEFORE || current.incident == FORCED_AWAY;

    return current.storage->exact & (is_orphaned ? ORPHANED_SNAPSHOTS : SNAPSHOTS);
}

static void check_result(const char *content, const json_t *report, bool is_exact)
{
    const bool states_loss = strstr(sim_dump(sim_latest(report)), "not preserve ") != NULL;

    assert_non_null(content);
    assert_string_equal(content, is_exact ? DATA : sim_strip_metadata(DATA));
    sim_require(states_loss != is_exact, "I23: %s reports the wrong exactness",
                sim_name(report));
}

static void await_clone(const json_t *claim, bool is_exact)
{
    sim_within(SIM_MINUTE, is_bound(claim));
    sim_settle();
    check_result(sim_content(claim), sim_is_calm() ? population_of(claim) : get_volume(claim),
                 is_exact);
}

/* --- Operations --- */

static void take_a_snapshot(void)
{
    const char *loss = current.storage->indication;

    create_source();
    sim_allow_faults(true);
    const json_t *snapshot = create_snapshot("monday", "");

    sim_await(
        dc_json_text_is(sim_latest(snapshot), "status.phase", loss ? "Failed" : "Succeeded"));
    sim_settle();
    const json_t *losses = dc_json_at(sim_latest(snapshot), "status.losses");
    assert_true(loss ? sim_contains(losses, loss) : !losses);
    assert_int_equal(sim_requests(DC_KUBE_CREATE, DC_KUBE_SNAPSHOT) > 0, !loss);
}

static bool is_untested(void)
{
    return strcmp(current.storage->name, "unlisted") == 0;
}

static const json_t *create_pvc_clone(const char *name, const char *options)
{
    sim_settle();
    sim_allow_faults(true);
    return create_claim(
        name,
        create_clone(
            name, sim_text("source: {kind: PersistentVolumeClaim, name: data}, %s", options)),
        READ_ONLY);
}

static void clone_idle_pvc(void)
{
    create_source();
    await_clone(create_pvc_clone("copy", ""), true);
}

/* The driver of "nfs" clones the volume itself, and that of "cephfs" offers a view. */
static void clone_used_pvc(void)
{
    create_source();
    const json_t *writer = create_user("writer", get_source(), NULL);
    const json_t *claim = create_pvc_clone("copy", "");

    if (is_untested()) {
        sim_await(is_waiting_for(claim, "CloneSourceInUse"));
        await_clone(create_pvc_clone("live", "acceptedLosses: [UntestedStorage]"), false);
        sim_delete(writer);
    }
    await_clone(claim, true);
}

static void accept_loss(const json_t *claim, const json_t *clone)
{
    sim_await(is_waiting_for(claim, "CloneRefused"));
    sim_patch(clone, "{spec: {acceptedLosses: [%s]}}",
              is_untested() ? "UntestedStorage" : "MetadataNotPreserved");
}

static void clone_pvc_by_driver(void)
{
    const bool is_exact = !is_untested() && !has_views();

    create_source();
    const json_t *claim = create_pvc_clone("copy", "strategy: csi");

    if (!is_exact)
        accept_loss(claim, sim_get(DC_KUBE_CLONE, NS, "copy"));
    await_clone(claim, is_exact);
}

static void clone_snapshot(void)
{
    snapshot_source();
    const json_t *clone =
        create_clone("copy", sim_text("source: {kind: VolumeSnapshot, name: %s}",
                                      get_volume_snapshot_name()));
    const json_t *claim = create_claim("copy", clone, READ_ONLY);

    cause_incident();
    if (!is_snapshot_exact())
        accept_loss(claim, clone);
    await_clone(claim, is_snapshot_exact());
}

/* Returns a PVC and a Clone of the snapshot, like those that a DataVolume creates. */
static const json_t *create_datavolume_clone(int number, const char *content_type)
{
    const char *name = sim_text("datavolume-0f8fad5b-d9cb-469f-a165-7086772895%02d", number);
    const json_t *clone = create_clone(
        name, sim_text("source: {kind: VolumeSnapshot, name: %s}", get_volume_snapshot_name()));

    return create_claim_with(
        name, clone, sim_text("annotations: {" DC_ANNOTATION_CDI_CONTENT ": %s}", content_type),
        READ_ONLY);
}

static void clone_snapshot_for_datavolumes(void)
{
    snapshot_source();
    await_clone(create_datavolume_clone(1, "kubevirt"), is_snapshot_exact());
    const json_t *claim = create_datavolume_clone(2, "archive");

    if (!is_snapshot_exact())
        accept_loss(claim, sim_get(DC_KUBE_CLONE, NS, sim_name(claim)));
    await_clone(claim, is_snapshot_exact());
}

static void cache_snapshot(void)
{
    snapshot_source();
    const json_t *clone = create_clone(
        "copy", sim_text("source: {kind: VolumeSnapshot, name: %s}, cache: {spares: 1}",
                         get_volume_snapshot_name()));
    const json_t *claim = create_claim("cloned", clone, READ_ONLY);

    if (!is_snapshot_exact())
        accept_loss(claim, clone);
    await_clone(claim, is_snapshot_exact());
    await_clone(create_claim("spare", clone, READ_ONLY), is_snapshot_exact());
}

static void back_up_snapshot(void)
{
    prepare_backups(NS);
    snapshot_source();
    const json_t *export = create_export(NS, "backup", WORKLOAD, "monday", to_bucket("db"));

    cause_incident();
    sim_await(export_is(export, "Succeeded", "Pushed"));
    check_result(sim_bucket_recover(BUCKET "/db", "data"), export, is_snapshot_exact());
    /* The snapshot has accepted every loss that was known when it was taken. */
    assert_int_equal(dc_json_at(sim_latest(export), "status.push.losses") != NULL,
                     !is_snapshot_exact() && !current.storage->indication);
}

static void restore_in_place(const char *name)
{
    const json_t *restore = sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS
                                       ", name: %s}, spec: {snapshotName: monday, target: "
                                       "{kind: PersistentVolumeClaim, name: data}, "
                                       "replaceClaimUIDs: [%s], acceptedLosses: [%s]}}",
                                       name, get_source() ? sim_uid(get_source()) : "",
                                       is_snapshot_exact() ? "" : "MetadataNotPreserved");

    sim_await(dc_json_text_is(sim_latest(restore), "status.phase", "Succeeded"));
    sim_settle();
    check_result(sim_content(get_source()), restore, is_snapshot_exact());
}

static void allow_restores(void)
{
    sim_create("{kind: RoleBinding, metadata: {namespace: " NS
               ", name: restores}, roleRef: {apiGroup: rbac.authorization.k8s.io, kind: "
               "ClusterRole, name: decant-restores}, subjects: [{kind: ServiceAccount, "
               "namespace: decant-system, name: decant-controller}]}");
}

/* The second restore reads a snapshot whose volume the first one has replaced. */
static void restore_twice(void)
{
    allow_restores();
    snapshot_source();
    restore_in_place("first");
    sim_run_for(2 * SIM_DAY); /* An undo snapshot expires after a day. */
    sim_set_content(get_source(), "wednesday");
    restore_in_place("second");
    sim_delete(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, "monday"));
    sim_run_for(2 * SIM_DAY);
    sim_require(is_snapshot_exact() || sim_copies("wednesday") > 0,
                "I23: a lossy restore has deleted the old volume");
    sim_each (snapshot, DC_KUBE_WORKLOADSNAPSHOT, NS)
        sim_delete(snapshot);
}

/* A backup with spec.copy is exact on all storage, so its undo snapshot may expire. */
static void restore_stopped_backup(void)
{
    allow_restores();
    prepare_backups(NS);
    create_source();
    const json_t *export = create_export(NS, "db", WORKLOAD, "db", to_bucket("db"));
    const json_t *schedule = sim_create(
        "{kind: WorkloadSnapshot, metadata: {namespace: " NS
        ", name: db}, spec: {source: {kind: PersistentVolumeClaim, name: data}, schedule: "
        "'@manual', backupRequest: a, copy: {consistency: Stop}}}");

    sim_await(count_backups(export) == 1);
    sim_set_content(get_source(), "wednesday");
    sim_allow_faults(true);
    const json_t *restore =
        sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS
                   ", name: back}, spec: {backup: {name: %s, exportName: db}, target: "
                   "{kind: PersistentVolumeClaim, name: data}}}",
                   dc_json_str(sim_latest(schedule), "status.lastRequest.snapshotName"));

    sim_await(dc_json_text_is(sim_latest(restore), "status.phase", "Succeeded"));
    check_result(sim_content(get_source()), restore, true);
    sim_delete(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, dc_json_str(restore, "spec.backup.name")));
    sim_run_for(2 * SIM_DAY);
}

static void outlive_cache(const char *content_type, bool is_exact)
{
    const json_t *import = sim_create("{kind: Import, metadata: {namespace: " NS
                                      ", name: image}, spec: {http: {url: '" URL
                                      "'}, contentType: %s, cache: {spares: 1}}}",
                                      content_type);
    const json_t *claims[2];

    sim_source(URL)->content = DATA;
    for (size_t i = 0; i < DC_LEN(claims); i++) {
        claims[i] = create_claim(sim_text("model-%zu", i), import, READ_ONLY);
        await_clone(claims[i], is_exact);
    }
    assert_int_equal(sim_source(URL)->fills, 1);
    sim_allow_faults(true);
    sim_delete(import);
    sim_await(sim_count(DC_KUBE_PV, NULL) == DC_LEN(claims));
    for (size_t i = 0; i < DC_LEN(claims); i++)
        await_clone(claims[i], is_exact);
}

/* A disk image needs no file metadata, so an untested driver may clone it. */
static void cache_disk_image(void)
{
    outlive_cache("kubevirt", !is_untested());
}

static void cache_archive(void)
{
    outlive_cache("archive", true);
}

/* Version 0.4 bound views to users' PVCs, and did not record their source. */
static const json_t *create_released_view(void)
{
    snapshot_source();
    const json_t *claim = sim_create(
        "{kind: PersistentVolumeClaim, metadata: {namespace: " NS
        ", name: view}, spec: {" READ_ONLY
        ", resources: {requests: {storage: 1Gi}}, dataSourceRef: {apiGroup: " DC_SNAPSHOT_GROUP
        ", kind: VolumeSnapshot, name: %s}}}",
        get_volume_snapshot_name());

    sim_await(is_bound(claim));
    sim_patch(get_volume(claim),
              "{metadata: {annotations: {" DC_ANNOTATION_POPULATED ": none asked}}}");
    sim_settle();
    return claim;
}

static void keep_released_view(void)
{
    const json_t *claim = create_released_view(), *volume = get_volume(get_source());

    delete_and_await(get_source());
    sim_settle();
    assert_true(dc_is_kept_for_views(sim_latest(volume)));
    assert_string_equal(sim_content(claim), DATA);
    sim_delete(claim);
}

static void refuse_broken_view(void)
{
    create_released_view();
    prepare_backups(NS);
    const json_t *export =
        create_export(NS, "backup", "PersistentVolumeClaim", "view", to_bucket("view"));
    const json_t *claim = create_claim(
        "copy", create_clone("copy", "source: {kind: PersistentVolumeClaim, name: view}"), OWN);

    sim_await(export_is(export, "Pending", "Unsupported"));
    sim_await(is_waiting_for(claim, "CloneRefused"));
}

#define ONLY(incident) (1u << (incident))
#define ALL            (ONLY(INCIDENTS) - 1)

static const struct operation {
    const char *name;
    void (*run)(void);
    unsigned incidents;
    enum { NEEDS_NOTHING, NEEDS_RESTORES, NEEDS_VIEWS } needs;
} operations[] = {
    {"snapshot", take_a_snapshot, ONLY(KEPT), NEEDS_NOTHING},
    {"clone-idle", clone_idle_pvc, ONLY(KEPT), NEEDS_NOTHING},
    {"clone-used", clone_used_pvc, ONLY(KEPT), NEEDS_RESTORES},
    {"clone-by-driver", clone_pvc_by_driver, ONLY(KEPT), NEEDS_RESTORES},
    {"clone-snapshot", clone_snapshot, ALL, NEEDS_RESTORES},
    {"datavolume", clone_snapshot_for_datavolumes, ONLY(KEPT), NEEDS_RESTORES},
    {"backup", back_up_snapshot, ALL, NEEDS_RESTORES},
    {"restore", restore_twice, ONLY(KEPT) | ONLY(DELETED_BEFORE), NEEDS_RESTORES},
    {"stopped-backup", restore_stopped_backup, ONLY(KEPT), NEEDS_NOTHING},
    {"cache", cache_disk_image, ONLY(KEPT), NEEDS_NOTHING},
    {"cache-archive", cache_archive, ONLY(KEPT), NEEDS_NOTHING},
    {"cache-snapshot", cache_snapshot, ONLY(KEPT), NEEDS_RESTORES},
    {"released-view", keep_released_view, ONLY(KEPT), NEEDS_VIEWS},
    {"released-view", refuse_broken_view, ONLY(DELETED_BEFORE), NEEDS_VIEWS},
};

/* --- Generating the scenarios --- */

static void run_scenario(void)
{
    sim_allow_faults(false);
    allow_worker_pods();
    sim_create("{kind: StorageClass, provisioner: " SIM_DRIVER
               ", metadata: {name: own, annotations: {%s}}, parameters: {%s}}",
               current.storage->annotations, current.storage->parameters);
    current.run();
    if (!sim_is_calm()) /* A failed list of snapshots delays freeing an old PV by a minute. */
        sim_run_for(5 * SIM_MINUTE);
    sim_settle();
    sim_each (claim, DC_KUBE_PVC, NULL)
        assert_false(sim_has_finalizer(claim, DC_VIEW_SOURCE_FINALIZER));
    sim_each (volume, DC_KUBE_PV, NULL)
        sim_require(dc_json_text_is(volume, "status.phase", "Bound") &&
                        !dc_volume_is_retained(volume),
                    "I5: PV %s is left behind", sim_name(volume));
}

static struct dc_claims_settings claims = {.agents.direct_drivers.item = {SIM_DRIVER},
                                           .token_s = 3600};
static struct dc_cache_limits limits = {.cluster_bytes = 100 * DC_GIB,
                                        .namespace_bytes = 100 * DC_GIB};
static const struct dc_controller_entry controllers[] = {
    {&dc_claims_controller, &claims},         {&dc_cache_controller, &limits},
    {&dc_exports_controller, &claims.agents}, {&dc_snapshots_controller, NULL},
    {&dc_restores_controller, NULL},          {0}};
static const struct sim_neighbour *const neighbours[] = {SIM_STORAGE, SIM_SNAPSHOTS, SIM_PODS,
                                                         &sim_agent,  &sim_bucket,   NULL};

static bool generate_scenario(size_t number, char name[SIM_NAME_SIZE])
{
    const struct operation *operation =
        &operations[number / INCIDENTS / 2 % DC_LEN(operations)];
    const bool by_worker = number / INCIDENTS % 2;

    current.storage = &storages[number / INCIDENTS / 2 / DC_LEN(operations)];
    current.incident = number % INCIDENTS;
    current.run = operation->run;
    claims.agents.direct_drivers.n = !by_worker;
    (void)snprintf(name, SIM_NAME_SIZE, "%s.%s.%s.%s", current.storage->name,
                   by_worker ? "worker" : "agent", operation->name,
                   incident_names[current.incident]);
    /* Without views, the writer and the finalizer make no difference. */
    if (!has_views() &&
        (by_worker || current.incident == FORCED_AWAY || operation->needs == NEEDS_VIEWS))
        return false;
    if (operation->needs == NEEDS_RESTORES && strstr(current.storage->parameters, "refused"))
        return false;
    return operation->incidents & ONLY(current.incident);
}

int main(int argc, char **argv)
{
    const struct sim_scenario template = {.run = run_scenario,
                                          .controllers = controllers,
                                          .neighbours = neighbours,
                                          .max_runs = 3,
                                          .certificates = true};

    return sim_main_generated(template, generate_scenario,
                              DC_LEN(storages) * DC_LEN(operations) * 2 * INCIDENTS, argc,
                              argv);
}
