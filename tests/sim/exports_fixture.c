// SPDX-License-Identifier: Apache-2.0
/*
 * sim/exports_fixture.c - creates exports and their sources, and compares their status with the
 * bucket.
 */
#include "sim/exports_fixture.h"

#include "base/num.h"
#include "base/time/clock.h"
#include "chain/lineage.h"
#include "runtime/names.h"
#include "schedules/retention_change.h"
#include "schedules/scheduled_snapshot.h"

static struct {
    int numbers; /* The counter for scheduled snapshots. */
    /* Maps the UID of a schedule's export to when its last complete backup was listed. */
    json_t *stored;
    size_t complete; /* The number of recoverable backups before a deletion. */
    bool had_logs;
} world;

/* --- Exports --- */

void grant_role(const char *ns)
{
    sim_create("{kind: RoleBinding, metadata: {namespace: %s, name: decant-exports}, "
               "roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "
               "decant-exports}, "
               "subjects: [{kind: ServiceAccount, namespace: decant-system, name: "
               "decant-controller}]}",
               ns);
}

void give_login(const char *ns)
{
    sim_create("{kind: Secret, metadata: {namespace: %s, name: login}, data: {accessKeyId: "
               "aWQ=, secretKey: a2V5}}",
               ns);
}

const json_t *create_export(const char *ns, const char *name, const char *kind,
                            const char *source, const char *more)
{
    return sim_create("{kind: VolumeExport, metadata: {namespace: %s, name: %s}, spec: "
                      "{source: {kind: %s, name: %s}, %s}}",
                      ns, name, kind, source, more);
}

const char *to_bucket(const char *key)
{
    return sim_text("destination: {s3: {url: '" BUCKET "/%s', secretRef: login}}", key);
}

const json_t *get_ready(const json_t *export)
{
    return dc_json_find(dc_json_at(sim_latest(export), "status.conditions"), "type", "Ready");
}

bool export_is(const json_t *export, const char *phase, const char *reason)
{
    return dc_json_text_is(sim_latest(export), "status.phase", phase) &&
           dc_json_text_is(get_ready(export), "reason", reason);
}

bool export_says(const json_t *export, const char *text)
{
    return strstr(dc_json_text_or_empty(get_ready(export), "message"), text) != NULL;
}

bool has_backup(const json_t *export, const char *name)
{
    return dc_json_find(dc_json_at(sim_latest(export), "status.snapshots"), "name", name) !=
           NULL;
}

void confirm_deletion(const json_t *export)
{
    sim_await(dc_json_at(sim_latest(export), "status.pendingDeletion"));
    sim_patch(export, "{metadata: {annotations: {" DC_ANNOTATION_CONFIRM_DELETION ": '%s'}}}",
              dc_json_str(sim_latest(export), "status.pendingDeletion.confirmation"));
}

size_t count_backups(const json_t *export)
{
    return json_array_size(dc_json_at(sim_latest(export), "status.snapshots"));
}

void delete_and_await(const json_t *object)
{
    sim_delete(object);
    sim_await(!sim_latest(object));
}

void prepare_backups(const char *ns)
{
    grant_role(ns);
    give_login(ns);
}

const json_t *back_up(const char *ns, const char *snapshot, const char *key)
{
    take_snapshot((struct snapshot){.ns = ns, .name = snapshot});
    return create_export(ns, snapshot, WORKLOAD, snapshot, to_bucket(key));
}

/* --- Snapshots --- */

#define SOURCE "source: {apiGroup: apps, kind: Deployment, name: db}"

const char *content_of(const char *ns, const char *snapshot, const char *volume)
{
    return sim_text("%s-%s-%s", ns, snapshot, volume);
}

static const char *describe_volume(const struct snapshot *s, const char *name)
{
    return sim_text(
        "{claimName: %s, volumeSnapshotName: %s, claim: {%s spec: {storageClassName: "
        "fast, volumeMode: Block, "
        "accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}",
        name, content_of(s->ns, s->name, name),
        s->lineage ? sim_text("metadata: {annotations: {" DC_ANNOTATION_LINEAGE ": '%s'}},",
                              s->lineage)
                   : "");
}

const json_t *take_snapshot(struct snapshot s)
{
    const char *labels =
        s.schedule ? sim_text(DC_LABEL_SCHEDULE ": %s", sim_name(s.schedule)) : "";
    const json_t *snapshot = sim_create("{kind: WorkloadSnapshot, metadata: {namespace: %s, "
                                        "name: %s, labels: {%s}}, spec: {" SOURCE "}}",
                                        s.ns, s.name, s.labels ? s.labels : labels);

    return sim_patch_status(
        snapshot,
        "{phase: Succeeded, readyToUse: true, volumes: [%s, %s], excludedVolumes: [%s], "
        "sourceIndications: %s, schedule: %s}",
        describe_volume(&s, "data"),
        s.lacks_logs || s.dropped_logs ? "" : describe_volume(&s, "logs"),
        s.lacks_logs ? "{name: logs, reason: NoSnapshotClass, message: none}" : "",
        s.is_lossy ? "[{indication: MetadataNotPreserved, message: lost}]" : "null",
        s.schedule ? sim_text("{uid: %s, number: %d}", sim_uid(s.schedule), ++world.numbers)
                   : "null");
}

const json_t *create_schedule(const char *ns, const char *name, const char *cron)
{
    const json_t *schedule = sim_create(
        "{kind: WorkloadSnapshot, metadata: {namespace: %s, name: %s}, spec: {" SOURCE
        ", schedule: '%s'}}",
        ns, name, cron);

    return sim_patch_status(schedule, "{phase: Scheduled, adoptedUntil: '%s'}",
                            sim_timestamp());
}

const char *take_scheduled(const json_t *schedule, struct snapshot s)
{
    char name[DC_SCHEDULED_NAME_SIZE];
    int64_t now_ms = 0;

    assert_true(dc_clock_parse(sim_timestamp(), &now_ms));
    s.ns = sim_namespace(schedule);
    s.name = sim_text("%s", dc_scheduled_name(sim_name(schedule), now_ms / 1000, name));
    s.schedule = schedule;
    const json_t *last = NULL;
    sim_each (other, DC_KUBE_WORKLOADSNAPSHOT, s.ns) {
        if (!dc_json_text_is(other, "status.schedule.uid", sim_uid(schedule)))
            continue;
        if (last)
            sim_delete(last);
        last = other;
    }
    take_snapshot(s);
    return s.name;
}

/* --- Copies --- */

/* Returns NULL if the snapshot is gone. */
static const char *read_snapshot(const char *ns, const char *name)
{
    const json_t *snapshot = sim_get(DC_KUBE_SNAPSHOT, ns, name);

    if (snapshot)
        return sim_content(snapshot);
    sim_each (workload, DC_KUBE_WORKLOADSNAPSHOT, ns)
        if (dc_json_find(dc_json_at(workload, "status.volumes"), "volumeSnapshotName", name))
            return name;
    return NULL;
}

static void fill_copies(void)
{
    sim_each (claim, DC_KUBE_PVC, NULL) {
        const char *ns = sim_namespace(claim), *volume = sim_text("copy-%s", sim_uid(claim));

        if (!dc_json_text_is(claim, "spec.dataSourceRef.kind", "Clone") ||
            dc_json_str(claim, "spec.volumeName") || sim_get(DC_KUBE_PV, NULL, volume))
            continue;
        const json_t *clone =
            sim_get(DC_KUBE_CLONE, ns, dc_json_str(claim, "spec.dataSourceRef.name"));
        const char *content =
            clone ? read_snapshot(ns, dc_json_str(clone, "spec.source.name")) : NULL;
        if (!content)
            continue;
        sim_set_content_at(volume, content);
        sim_create("{kind: PersistentVolume, metadata: {name: %s, annotations: "
                   "{" DC_ANNOTATION_POPULATED_FROM ": Clone/%s, "
                   "pv.kubernetes.io/provisioned-by: " SIM_DRIVER
                   "}}, spec: {csi: {driver: " SIM_DRIVER ", volumeHandle: %s}, "
                   "claimRef: {namespace: %s, name: %s, uid: %s}, storageClassName: fast, "
                   "volumeMode: %s, "
                   "accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, "
                   "persistentVolumeReclaimPolicy: Delete}}",
                   volume, sim_name(clone), volume, ns, sim_name(claim), sim_uid(claim),
                   dc_json_str(claim, "spec.volumeMode"));
    }
}

/* --- Invariants --- */

static const char *url_of(const json_t *export)
{
    const char *image = dc_json_str(export, "spec.destination.registry.url");

    return image ? image : dc_json_str(export, "spec.destination.s3.url");
}

static bool can_recover(const json_t *export, const char *folder, const char *snapshot,
                        const char *volume)
{
    const char *content = sim_bucket_recover(folder, volume);

    return content && strcmp(content, content_of(sim_namespace(export), snapshot, volume)) == 0;
}

static bool has_volume(const json_t *export, const json_t *backup, const char *volume)
{
    const char *name = dc_json_str(backup, "name");

    return can_recover(export, sim_text("%s/%s", url_of(export), name), name, volume);
}

static void check_success(const json_t *export)
{
    const char *source = dc_json_str(export, "spec.source.name");
    const json_t *volume;
    size_t i;

    if (!dc_json_text_is(export, "spec.source.kind", "WorkloadSnapshot")) {
        const char *stored = sim_bucket_read(url_of(export));

        sim_require(stored && strcmp(stored, "torn") != 0,
                    "I13: %s has Succeeded, and the bucket has: %s", sim_name(export),
                    stored ? stored : "nothing");
        return;
    }
    sim_require(json_array_size(dc_json_at(export, "status.push.volumes")) > 0,
                "I13: a backup has no volumes");
    json_array_foreach (dc_json_at(export, "status.push.volumes"), i, volume)
        sim_require(can_recover(export, url_of(export), source, dc_json_str(volume, "name")) !=
                        sim_contains(dc_json_at(export, "status.push.missingVolumes"),
                                     dc_json_str(volume, "name")),
                    "I14: %s has Succeeded, and is wrong about whether %s comes back",
                    sim_name(export), dc_json_str(volume, "name"));
}

static void check_new_backups(const json_t *before, const json_t *export)
{
    const json_t *backup;
    size_t i;

    json_array_foreach (dc_json_at(export, "status.snapshots"), i, backup) {
        const char *name = dc_json_str(backup, "name");

        if (dc_json_find(dc_json_at(before, "status.snapshots"), "name", name))
            continue;
        sim_require(has_volume(export, backup, "data") || dc_json_at(backup, "damage") ||
                        dc_json_at(backup, "access"),
                    "I13: %s lists %s, which it cannot recover", sim_name(export), name);
        if (!dc_json_at(backup, "missingVolumes"))
            assert_true(dc_json_put(world.stored, sim_uid(export),
                                    json_integer((json_int_t)sim_now())));
    }
}

void check_exports(const struct sim_change *change)
{
    const json_t *export = change->after;

    if (change->kind != DC_KUBE_VOLUMEEXPORT || !dc_json_at(export, "status.phase") ||
        strcmp(change->by, "controller") != 0)
        return;
    const json_t *ready =
        dc_json_find(dc_json_at(export, "status.conditions"), "type", "Ready");

    sim_require(dc_json_text_or_empty(ready, "message")[0],
                "I16: %s does not say what it waits for", sim_name(export));
    if (dc_json_text_is(export, "status.phase", "Succeeded") &&
        !dc_json_text_is(change->before, "status.phase", "Succeeded"))
        check_success(export);
    if (!dc_json_text_is(export, "status.phase", "Scheduled"))
        return;
    check_new_backups(change->before, export);
    sim_require(!dc_json_text_is(ready, "status", "True") ||
                    dc_json_str(export, "status.lastBackupTime"),
                "I16: %s is Ready without a backup", sim_name(export));
}

void check_health(const json_t *export, uint64_t period_ms)
{
    const uint64_t stored_ms =
        (uint64_t)json_integer_value(json_object_get(world.stored, sim_uid(export)));

    sim_require(!dc_json_text_is(get_ready(export), "status", "True") ||
                    sim_now() - stored_ms <
                        period_ms + DC_MIN(period_ms, 6 * SIM_HOUR) + SIM_HOUR,
                "I16: %s is Ready, and its last complete backup is %d hours old",
                sim_name(export), (int)((sim_now() - stored_ms) / SIM_HOUR));
}

/*
 * I15: after a deletion, a schedule's other backups are readable, enough are complete, and each
 * volume has a copy.
 */
static void check_removal(const char *folder, bool done)
{
    sim_each (export, DC_KUBE_VOLUMEEXPORT, NULL) {
        const json_t *list = dc_json_at(export, "status.snapshots"), *backup;
        const char *name = strrchr(folder, '/') + 1;
        size_t i, complete = 0;
        bool has_logs = false;

        if (!dc_json_find(list, "name", name) ||
            strcmp(folder, sim_text("%s/%s", url_of(export), name)) != 0)
            continue;
        json_array_foreach (list, i, backup) {
            const bool has_data = has_volume(export, backup, "data");

            /*
             * One call can delete several backups, and the status lists them until it returns.
             */
            const bool is_deleted =
                sim_bucket_count(sim_text("%s/%s/manifests", url_of(export),
                                          dc_json_str(backup, "name"))) == 0;

            sim_require(has_data || is_deleted, "I15: %s is deleted, and %s is lost", name,
                        dc_json_str(backup, "name"));
            complete += has_data && !dc_json_at(backup, "missingVolumes");
            has_logs = has_logs || has_volume(export, backup, "logs");
        }
        sim_require(!done ||
                        complete >= DC_MIN(world.complete,
                                           (size_t)dc_json_int(export, "spec.snapshotsToKeep")),
                    "I15: %s is deleted, and %zu complete backups stay", name, complete);
        sim_require(!done || has_logs || !world.had_logs ||
                        dc_json_at(export, "spec.volumesToForget"),
                    "I15: %s is deleted, which had the last copy of a volume", name);
        sim_require(dc_json_at(export, "spec.snapshotsToKeep"),
                    "I15: %s is deleted, though all are to be kept", name);
        world.complete = complete;
        world.had_logs = has_logs;
    }
}

static void begin_run(void)
{
    memset(&world, 0, sizeof world);
    world.stored = sim_keep(json_object());
    sim_bucket_is.removing = check_removal;
}

/* List this after sim_bucket. */
const struct sim_neighbour copier = {.name = "copier", .act = fill_copies, .begin = begin_run};
