// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_snapshots.c - the WorkloadSnapshot controller: what it accepts and refuses, groups,
 * and thawing in every case.
 */
#include <string.h>

#include "sim/neighbours/guests.h"
#include "sim/snapshots.h"
#include "snapshots/controller.h"

#define OF_ALL     "kind: PersistentVolumeClaim, selector: {}"
#define OF_SET     "apiGroup: apps, kind: StatefulSet, name: db"
#define OF_MACHINE "apiGroup: kubevirt.io, kind: VirtualMachine, name: vm"
#define LIMIT_MS   (60 * SIM_SECOND) /* the default of freezeTimeoutSeconds */

/* --- Workloads --- */

static void create_claims(void)
{
    (void)sim_create_filled_claim(NS, "a", "of-a");
    (void)sim_create_filled_claim(NS, "b", "of-b");
}

static void allow_hooks(void)
{
    (void)sim_create("{kind: RoleBinding, metadata: {namespace: " NS ", name: hooks}, "
                     "roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "
                     "decant-hooks}, "
                     "subjects: [{kind: ServiceAccount, namespace: decant-system, name: "
                     "decant-controller}]}");
}

/* Also creates a PVC with the same name. */
static struct sim_guest *create_pod(const char *name)
{
    const json_t *claim = sim_create_filled_claim(NS, name, "");
    const json_t *pod =
        sim_create("{kind: Pod, metadata: {namespace: " NS
                   ", name: %s, annotations: {pre.hook.backup.velero.io/command: freeze, "
                   "post.hook.backup.velero.io/command: thaw}}, spec: {containers: [{name: c, "
                   "image: none}], "
                   "volumes: [{name: v, persistentVolumeClaim: {claimName: %s}}]}}",
                   name, name);

    sim_await(dc_json_text_is(sim_latest(pod), "status.phase", "Running"));
    return sim_add_guest(name, claim);
}

/* Returns the second pod's guest. */
static struct sim_guest *create_pods(bool grouped)
{
    if (!grouped)
        remove_group_class();
    allow_hooks();
    (void)create_pod("a");
    return create_pod("b");
}

/* --- Expected results --- */

static bool has_ended(const json_t *snapshot)
{
    return is_in_phase(snapshot, "Succeeded") || is_in_phase(snapshot, "Failed");
}

/* A freeze whose response is lost fails the snapshot. */
static void await_success(const json_t *snapshot)
{
    sim_await(has_ended(snapshot));
    sim_require(is_in_phase(snapshot, "Succeeded") ||
                    (!sim_is_calm() && sim_guest_at(0) && has_reason(snapshot, "HookFailed")),
                "%s has failed", sim_name(snapshot));
}

static bool has_group_label(void)
{
    sim_each (claim, DC_KUBE_PVC, NS)
        if (strstr(sim_dump(dc_json_at(claim, "metadata.labels")),
                   "protection.decant.dev/group-"))
            return true;
    return false;
}

/*
 * I5. Nothing is frozen, and no freeze lasted longer than limit_ms plus the time to replace a
 * controller.
 */
static void await_release(const json_t *snapshot, uint64_t limit_ms)
{
    sim_await(
        !sim_latest(snapshot) ||
        (has_ended(snapshot) && !sim_has_finalizer(sim_latest(snapshot), THAW_FINALIZER)));
    sim_settle();
    assert_false(has_group_label());
    for (size_t i = 0; sim_guest_at(i); i++) {
        const struct sim_guest *g = sim_guest_at(i);

        sim_require(!g->frozen && !g->freezing, "%s is left frozen", g->name);
        assert_in_range(g->longest_ms, 0,
                        limit_ms + (sim_is_calm() ? SIM_SECOND : 2 * SIM_MINUTE));
    }
}

static const char *get_volume_text(const json_t *snapshot, size_t i, const char *path)
{
    return dc_json_text_or_empty(
        json_array_get(dc_json_at(sim_latest(snapshot), "status.volumes"), i), path);
}

static size_t count_volumes(const json_t *snapshot)
{
    return json_array_size(dc_json_at(sim_latest(snapshot), "status.volumes"));
}

static bool is_group_field(const json_t *snapshot, const char *field, const char *value)
{
    return dc_json_text_is(dc_json_at(sim_latest(snapshot), "status.volumeGroupSnapshot"),
                           field, value);
}

/* --- Without hooks --- */

static void create_set(void)
{
    (void)sim_create("{kind: StatefulSet, metadata: {namespace: " NS
                     ", name: db}, spec: {serviceName: db, replicas: 2, "
                     "selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: "
                     "db}}, spec: {containers: [{name: c, image: none}]}}, "
                     "volumeClaimTemplates: [{metadata: {name: data}, spec: {storageClassName: "
                     "fast, accessModes: [ReadWriteOnce], "
                     "resources: {requests: {storage: 1Gi}}}}]}}");
    sim_await(dc_json_text_is(sim_get(DC_KUBE_POD, NS, "db-1"), "status.phase", "Running"));
    remove_group_class();
}

static void snapshots_a_stateful_set(void)
{
    create_set();
    const json_t *s = take_snapshot("s", OF_SET, "");
    sim_within(10 * SIM_SECOND, has_reason(s, "Ready"));
    assert_string_equal(dc_json_str(sim_latest(s), "status.workload.spec.serviceName"), "db");
    assert_string_equal(get_volume_text(s, 1, "claimName"), "data-db-1");
    assert_string_equal(get_volume_text(s, 1, "claim.spec.storageClassName"), "fast");
    assert_true(has_indication(s, "Online") &&
                is_group_field(s, "reason", "NoGroupSnapshotClass"));
    sim_settle();
    assert_int_equal(sim_count(DC_KUBE_SNAPSHOT, NS), 2);
    if (sim_is_calm()) {
        assert_true(sim_events(s, "SnapshotInProgress") == 1 &&
                    sim_events(s, "SnapshotReady") == 1);
        assert_non_null(strstr(
            sim_metrics(), "\ndecant_controller_snapshots_total{result=\"succeeded\"} 1\n"));
    }
    sim_delete(s);
    sim_await(sim_count(DC_KUBE_SNAPSHOT, NS) == 0);
}

static void snapshots_other_kinds_of_workload(void)
{
    create_set();
    (void)sim_create("{kind: Deployment, metadata: {namespace: " NS
                     ", name: web}, spec: {replicas: 0, selector: {matchLabels: {app: web}}, "
                     "template: {metadata: {labels: {app: web}}, spec: {containers: [{name: c, "
                     "image: none}], volumes: ["
                     "{name: v, persistentVolumeClaim: {claimName: data-db-0}}, {name: h, "
                     "hostPath: {path: /h}}]}}}}");
    (void)sim_create_filled_claim(NS, "other", "");
    const json_t *web = take_snapshot("web", "apiGroup: apps, kind: Deployment, name: web", "");
    const json_t *pod = take_snapshot("pod", "kind: Pod, name: db-1", "");
    const json_t *labels = take_snapshot(
        "labels", "kind: PersistentVolumeClaim, selector: {matchLabels: {app: db}}", "");
    const json_t *one =
        take_snapshot("one", "kind: PersistentVolumeClaim, name: data-db-1", "");

    sim_await(has_reason(web, "Ready") && has_reason(pod, "Ready") &&
              has_reason(labels, "Ready") && has_reason(one, "Ready"));
    assert_true(count_volumes(web) == 1 && count_volumes(pod) == 1 &&
                count_volumes(labels) == 2 && count_volumes(one) == 1);
    assert_int_equal(sim_count(DC_KUBE_SNAPSHOT, NS), 5);
    assert_non_null(dc_json_find(dc_json_at(sim_latest(web), "status.excludedVolumes"),
                                 "reason", "NotAClaim"));
    assert_string_equal(get_volume_text(pod, 0, "claimName"), "data-db-1");
    assert_string_equal(get_volume_text(one, 0, "claimName"), "data-db-1");
    assert_true(is_group_field(one, "reason", "OneVolume"));
}

/* I29. */
static void refuses_to_omit_a_volume_with_data(void)
{
    (void)sim_create_filled_claim(NS, "data", "");
    (void)sim_create(
        "{kind: Pod, metadata: {namespace: " NS ", name: web}, spec: {containers: [{name: c, "
        "image: none, volumeMounts: [{name: uploads, mountPath: /u}, {name: logs, mountPath: "
        "/l}]}], volumes: [{name: v, persistentVolumeClaim: {claimName: data}}, {name: logs, "
        "hostPath: {path: /var/log}}, {name: uploads, hostPath: {path: /srv}}]}}");
    const json_t *refused = take_snapshot("refused", "kind: Pod, name: web", "");
    const json_t *accepted =
        take_snapshot("accepted", "kind: Pod, name: web", "acceptedLosses: [VolumesOmitted]");

    sim_await(has_ended(refused) && has_reason(accepted, "Ready"));
    assert_true(has_reason(refused, "LossNotAccepted") &&
                has_message(refused, "contains: uploads.") &&
                has_message(refused, "snapshot pod/web --accept-loss VolumesOmitted -n " NS));
    assert_null(dc_json_at(sim_latest(accepted), "status.losses"));
}

/* I6. */
static void refuses_invalid_snapshots_immediately(void)
{
    (void)sim_create("{kind: Pod, metadata: {namespace: " NS
                     ", name: bare}, spec: {containers: [{name: c, image: none}]}}");
    const json_t *nobody = take_snapshot("nobody", OF_SET, "");
    const json_t *bare = take_snapshot("bare", "kind: Pod, name: bare", "");

    sim_within(2 * SIM_SECOND, is_in_phase(nobody, "Failed") && is_in_phase(bare, "Failed"));
    assert_true(has_reason(nobody, "SourceNotFound") &&
                has_message(nobody, "StatefulSet db does not exist"));
    assert_true(has_reason(bare, "NoVolumes") && has_message(bare, "has no PVCs"));
    sim_within(2 * SIM_SECOND, !sim_is_calm() || sim_events(nobody, "SourceNotFound") == 1);
    assert_int_equal(sim_requests(DC_KUBE_CREATE, DC_KUBE_SNAPSHOT), 0);
}

static void delete_pvc_before_capture(const struct sim_neighbour *capturer,
                                      enum dc_kube_kind kind)
{
    sim_pause(capturer, true);
    const json_t *s = take_snapshot("s", OF_ALL, "deadlineSeconds: 3000");

    sim_await(sim_count(kind, NS) > 0);
    sim_delete(sim_get(DC_KUBE_PVC, NS, "a"));
    sim_await(!sim_get(DC_KUBE_PVC, NS, "a"));
    sim_pause(capturer, false);
    sim_await(has_reason(s, "Ready"));
    assert_int_equal(count_volumes(s), 1);
    assert_string_equal(get_volume_text(s, 0, "claimName"), "b");
    assert_true(has_indication(s, "PartialSnapshot"));
    sim_settle();
    sim_require_if_calm(sim_count(DC_KUBE_SNAPSHOT, NS) == 1);
}

static void continues_without_a_vanished_pvc(void)
{
    create_claims();
    remove_group_class();
    delete_pvc_before_capture(&sim_snapshot_controller, DC_KUBE_SNAPSHOT);
}

static void a_group_continues_without_a_vanished_pvc(void)
{
    create_claims();
    delete_pvc_before_capture(&sim_group_snapshotter, DC_KUBE_GROUPSNAPSHOT);
}

static bool is_volume_read(const struct sim_request *r)
{
    return r->verb == DC_KUBE_GET && r->kind == DC_KUBE_PV;
}

/* I16: with an unreadable source, and with a driver that is down. */
static void fails_at_its_deadline(void)
{
    create_claims();
    remove_group_class();
    snapshot_world.refuses = is_volume_read;
    const json_t *unread = take_snapshot("unread", OF_ALL, "deadlineSeconds: 1");
    sim_within(5 * SIM_SECOND, has_reason(unread, "DeadlineExceeded"));
    assert_true(!sim_is_calm() || has_message(unread, "exceeded quota"));
    snapshot_world.refuses = NULL;

    sim_pause(&sim_snapshotter, true);
    const json_t *late = take_snapshot("late", OF_ALL, "");
    sim_within(302 * SIM_SECOND, is_in_phase(late, "Failed"));
    assert_true(has_reason(late, "DeadlineExceeded") &&
                has_message(late, "0 of 2 volume snapshots were taken within 300 s"));
    sim_pause(&sim_snapshotter, false);
    sim_await(sim_count(DC_KUBE_SNAPSHOT, NS) == 0);
    assert_true(sim_copies("of-a") == 1 && sim_copies("of-b") == 1);
}

static void warns_when_its_volume_is_deleted(void)
{
    const json_t *claim = sim_create_filled_claim(NS, "data", "v1");
    const json_t *snapshot = take_snapshot("s", "kind: PersistentVolumeClaim, name: data", "");
    const json_t *class =
        sim_patch(sim_get(DC_KUBE_STORAGECLASS, NULL, "fast"),
                  "{metadata: {annotations: {" SIM_SNAPSHOTS_OUTLIVE ": null}}}");

    sim_await(has_message(snapshot, "is complete"));
    sim_delete(claim);
    sim_await(has_message(snapshot, "the volume of PVC data was deleted"));
    (void)sim_patch(class, "{metadata: {annotations: {" SIM_SNAPSHOTS_OUTLIVE ": 'true'}}}");
    sim_await(has_message(snapshot, "is complete"));
    sim_require_if_calm(sim_events(snapshot, "SourceVolumeDeleted") == 1);
}

/* I23. */
static void is_lost_with_its_volume(void)
{
    (void)sim_patch(sim_get(DC_KUBE_STORAGECLASS, NULL, "fast"),
                    "{metadata: {annotations: {" SIM_SNAPSHOTS_OUTLIVE ": 'false'}}}");
    create_claims();
    remove_group_class();
    const json_t *s = take_snapshot("s", OF_ALL, "");

    sim_await(has_message(s, "lasts only as long as PVC a"));
    sim_delete(sim_get(DC_KUBE_PVC, NS, "b"));
    sim_await(has_reason(s, "SourceVolumeDeleted") && has_message(s, "PVC b"));
    const json_t *volumes = dc_json_at(sim_latest(s), "status.volumes");

    assert_false(dc_json_bool(sim_latest(s), "status.readyToUse"));
    assert_true(dc_json_bool(json_array_get(volumes, 0), "readyToUse") &&
                dc_json_bool(json_array_get(volumes, 1), "deletedWithVolume"));
}

/* I11: a VolumeSnapshot that is recreated with the same name and labels has later data. */
static void reports_a_deleted_volume_snapshot(void)
{
    create_claims();
    remove_group_class();
    const json_t *s = take_snapshot("s", OF_ALL, "");
    await_success(s);
    const json_t *volume = find_volume_snapshot(s, 0);

    snapshot_world.tampered = true;
    sim_delete(volume);
    sim_within(2 * SIM_SECOND, has_reason(s, "VolumeSnapshotMissing"));
    assert_true(is_in_phase(s, "Succeeded") && has_message(s, "was deleted"));
    sim_settle();
    const json_t *again = sim_create(
        "{kind: VolumeSnapshot, metadata: {namespace: " NS ", name: %s, labels: %s}, spec: %s}",
        sim_name(volume), sim_dump(dc_json_at(volume, "metadata.labels")),
        sim_dump(dc_json_at(volume, "spec")));
    sim_settle();
    assert_true(dc_json_bool(sim_latest(again), "status.readyToUse"));
    assert_false(dc_json_bool(sim_latest(s), "status.readyToUse"));
}

/* --- Groups --- */

static void takes_a_group_snapshot(void)
{
    (void)create_pods(true);
    const json_t *s = take_snapshot("s", OF_ALL, "");

    await_success(s);
    await_release(s, LIMIT_MS);
    /* If the group's response is lost, single VolumeSnapshots are used. */
    if (!sim_is_calm())
        return;
    assert_true(dc_json_bool(sim_latest(s), "status.volumeGroupSnapshot.used"));
    assert_string_equal(get_volume_text(s, 0, "creationTime"),
                        get_volume_text(s, 1, "creationTime"));
    assert_string_equal(get_volume_text(s, 1, "restoreSize"), "1Gi");
    assert_int_equal(sim_requests(DC_KUBE_CREATE, DC_KUBE_SNAPSHOT), 0);
    sim_delete(sim_next(DC_KUBE_GROUPSNAPSHOT, NS, NULL));
    sim_within(2 * SIM_SECOND, has_message(s, "a VolumeGroupSnapshot was deleted"));
}

static bool is_group_create(const struct sim_request *r)
{
    return r->verb == DC_KUBE_CREATE && r->kind == DC_KUBE_GROUPSNAPSHOT;
}

static void falls_back_from_a_group_to_volume_snapshots(void)
{
    (void)create_pods(true);
    snapshot_world.refuses = is_group_create;
    const json_t *s = take_snapshot("s", OF_ALL, "");

    await_success(s);
    await_release(s, LIMIT_MS);
    assert_true(is_in_phase(s, "Failed") || is_group_field(s, "reason", "GroupSnapshotFailed"));
    assert_true(!sim_is_calm() || sim_events(s, "GroupSnapshotFailed") == 1);
}

/* The group becomes ready long after the deadline, and its VolumeSnapshots a little later. */
static void waits_for_a_slow_group(void)
{
    create_claims();
    const json_t *s = take_snapshot("s", OF_ALL, "");

    sim_allow_faults(false); /* After a fault, the snapshot might not use a group. */
    sim_pause(&sim_snapshot_uploader, true);
    sim_await(dc_json_str(sim_next(DC_KUBE_GROUPSNAPSHOT, NS, NULL), "status.creationTime"));
    sim_pause(&sim_group_snapshotter, true);
    sim_run_for(SIM_HOUR);
    assert_true(has_reason(s, "NotReadyYet"));
    sim_pause(&sim_group_snapshotter, false);
    sim_run_for(10 * SIM_SECOND);
    sim_pause(&sim_snapshot_uploader, false);
    await_success(s);
}

/* --- Hooks --- */

static void freezes_and_thaws(void)
{
    (void)create_pods(false);
    const json_t *s = take_snapshot("s", OF_ALL, "");

    await_success(s);
    await_release(s, 5 * SIM_SECOND);
    assert_true(has_indication(s, "Hooks") &&
                dc_json_at(sim_latest(s), "status.frozenSeconds"));
    assert_true(!sim_is_calm() || !has_indication(s, "QuiesceTimeout"));
}

static void two_snapshots_take_turns(void)
{
    const struct sim_guest *b = create_pods(false);
    const json_t *all = take_snapshot("all", OF_ALL, ""),
                 *one = take_snapshot("one", "kind: Pod, name: b", "");

    await_success(all);
    await_success(one);
    await_release(all, LIMIT_MS);
    await_release(one, LIMIT_MS);
    assert_true(!sim_is_calm() || b->freezes == 2);
    assert_false(has_message(all, "it failed") ||
                 has_message(one, "it failed")); /* A second freeze would fail. */
}

static void is_deleted_while_frozen(void)
{
    const struct sim_guest *b = create_pods(true);
    const json_t *s = take_snapshot("s", OF_ALL, "");

    sim_pause(&sim_group_snapshotter, true);
    sim_await(b->frozen || has_ended(s));
    sim_delete(s);
    sim_await(!sim_latest(s));
    sim_pause(&sim_group_snapshotter, false);
    await_release(s, SIM_SECOND);
    assert_int_equal(sim_count(DC_KUBE_GROUPSNAPSHOT, NS), 0);
}

static void thaws_after_its_finalizer_is_removed(void)
{
    const struct sim_guest *b = create_pods(false);
    const json_t *s = take_snapshot("s", OF_ALL, "");

    sim_allow_faults(false); /* Only this controller process knows what is frozen. */
    sim_pause(&sim_snapshotter, true);
    sim_await(b->frozen);
    snapshot_world.finalizer_forced = true;
    sim_delete(s);
    sim_set_finalizer(s, THAW_FINALIZER, false);
    await_release(s, SIM_SECOND);
    sim_pause(&sim_snapshotter, false);
}

/* The other pod is thawed without waiting for the hook, and the hook's own pod afterwards. */
static void a_hook_ends_late(void)
{
    struct sim_guest *b = create_pods(false);

    b->freeze_ms = 140 * SIM_SECOND;
    (void)sim_patch(sim_get(DC_KUBE_POD, NS, "b"),
                    "{metadata: {annotations: {pre.hook.backup.velero.io/timeout: 100s}}}");
    const json_t *s = take_snapshot("s", OF_ALL, "");
    sim_await(is_in_phase(s, "Failed"));
    assert_true(!sim_is_calm() ||
                (has_message(s, "pod b: it did not finish within its timeout") &&
                 dc_json_find(dc_json_at(sim_latest(s), "status.pendingThaws"), "name", "b")));
    assert_int_equal(sim_requests(DC_KUBE_CREATE, DC_KUBE_SNAPSHOT), 0);
    sim_delete(s);
    await_release(s, LIMIT_MS);
}

/* The first thaw succeeds long before the hook freezes the guest. */
static const json_t *begin_slow_hook(void)
{
    struct sim_guest *b = create_pods(false);

    b->thaws_blindly = true;
    b->freeze_ms = 140 * SIM_SECOND;
    (void)sim_patch(sim_get(DC_KUBE_POD, NS, "b"),
                    "{metadata: {annotations: {pre.hook.backup.velero.io/timeout: 100s}}}");
    const json_t *s = take_snapshot("s", OF_ALL, "");
    sim_await(b->freezing > 0 || has_ended(s));
    return s;
}

static void a_hook_outlasts_its_thaw(void)
{
    const json_t *s = begin_slow_hook();

    sim_await(has_ended(s));
    await_release(s, LIMIT_MS);
}

static void a_hook_outlasts_its_controller(void)
{
    const json_t *s = begin_slow_hook();

    sim_stop_controller();
    sim_delete(s);
    sim_start_controller(NULL);
    await_release(s, LIMIT_MS);
}

static void a_hook_fails(void)
{
    create_pods(false)->cannot_freeze = true;
    const json_t *s = take_snapshot("s", OF_ALL, "");

    await_release(s, SIM_SECOND);
    assert_true(has_reason(s, "HookFailed"));
    assert_true(!sim_is_calm() || has_message(s, "pod b: exit code 1: it failed"));
    assert_int_equal(sim_requests(DC_KUBE_CREATE, DC_KUBE_SNAPSHOT), 0);
}

static bool reports_freeze(const json_t *snapshot)
{
    const json_t *condition = dc_json_condition(sim_latest(snapshot), "WorkloadReady");

    return dc_json_text_is(condition, "status", "False") &&
           strstr(dc_json_text_or_empty(condition, "message"), "thawed: pod b");
}

static void a_thaw_fails(void)
{
    create_pods(false)->jammed_until_ms = sim_now() + 90 * SIM_SECOND;
    const json_t *s = take_snapshot("s", OF_ALL, "");

    sim_within(20 * SIM_SECOND, has_ended(s));
    sim_require_if_calm(reports_freeze(s));
    await_release(s, 110 * SIM_SECOND);
    sim_require_if_calm(!dc_json_condition(sim_latest(s), "WorkloadReady"));
    assert_true(!sim_is_calm() ||
                (has_reason(s, "Ready") && has_indication(s, "PostHookFailed") &&
                 sim_events(s, "PostHookFailed") == 1));
}

/* I25. The pod is thawed by hand, which makes `fsfreeze --unfreeze` fail from then on. */
static const json_t *give_up_thaw(void)
{
    struct sim_guest *b = create_pods(false);

    sim_allow_faults(false);
    b->jammed_until_ms = UINT64_MAX;
    const json_t *s = take_snapshot("s", OF_ALL, "");

    sim_await(has_reason(s, "Ready"));
    b->frozen = false;
    sim_run_for(SIM_HOUR);
    sim_stop_controller();
    sim_start_controller(NULL);
    sim_run_for(SIM_MINUTE);
    assert_true(reports_freeze(s) && !sim_has_finalizer(sim_latest(s), THAW_FINALIZER));
    b->jammed_until_ms = 0;
    return s;
}

static void a_later_snapshot_ends_the_report_of_a_freeze(void)
{
    const json_t *s = give_up_thaw();

    await_release(take_snapshot("other", "kind: Pod, name: a", ""), LIMIT_MS);
    assert_true(reports_freeze(s));
    (void)take_snapshot("next", OF_ALL, "");
    sim_await(!dc_json_condition(sim_latest(s), "WorkloadReady"));
}

static void deleting_the_pods_ends_the_report_of_a_freeze(void)
{
    const json_t *s = give_up_thaw();

    sim_delete(sim_get(DC_KUBE_POD, NS, "a"));
    sim_delete(sim_get(DC_KUBE_POD, NS, "b"));
    sim_await(!dc_json_condition(sim_latest(s), "WorkloadReady"));
}

static void hooks_are_not_allowed(void)
{
    const struct sim_guest *a = create_pod("a");
    const json_t *refused = take_snapshot("refused", OF_ALL, "");

    await_release(refused, 0);
    assert_true(is_in_phase(refused, "Failed"));
    assert_true(!sim_is_calm() ||
                (has_message(refused, "rolebinding decant-hooks -n " NS) &&
                 has_message(refused, "--accept-loss HooksNotAllowed -n " NS)));
    assert_int_equal(sim_requests(DC_KUBE_CREATE, DC_KUBE_SNAPSHOT), 0);

    const json_t *s = take_snapshot("s", OF_ALL, "acceptedLosses: [HooksNotAllowed]");

    await_success(s);
    await_release(s, 0);
    assert_true(is_in_phase(s, "Failed") ||
                (has_indication(s, "HooksNotAllowed") &&
                 !dc_json_at(sim_latest(s), "status.losses") &&
                 strstr(sim_dump(sim_latest(s)),
                        sim_text("rolebinding decant-hooks -n %s ", dc_namespace(s))) &&
                 !dc_json_at(sim_latest(s), "status.frozenSeconds")));
    assert_int_equal(a->freezes, 0);
}

static void new_schedule_needs_its_hooks(void)
{
    const struct sim_guest *a = create_pod("a");
    const json_t *schedule = take_snapshot("db", OF_ALL, "schedule: '@yearly'");

    sim_await(has_reason(schedule, "CannotSnapshot") &&
              has_message(schedule, "rolebinding decant-hooks -n " NS) &&
              has_message(schedule, "schedule db --accept-loss HooksNotAllowed -n " NS));
    allow_hooks();
    sim_await(has_reason(schedule, "OnSchedule"));
    assert_int_equal(a->freezes, 0);
}

static bool is_status_write(const struct sim_request *r)
{
    return r->kind == DC_KUBE_WORKLOADSNAPSHOT && r->subresource;
}

/* The storage is slow, and no status can be written. */
static void thaws_at_its_limit(void)
{
    const struct sim_guest *b = create_pods(false);
    const json_t *s = take_snapshot("s", OF_ALL, "");

    sim_pause(&sim_snapshotter, true);
    sim_await(sim_count(DC_KUBE_SNAPSHOT, NS) == 2 || has_ended(s));
    snapshot_world.refuses = is_status_write;
    sim_within(LIMIT_MS + SIM_SECOND, !b->frozen);
    sim_run_for(5 * SIM_SECOND);
    sim_pause(&sim_snapshotter, false);
    sim_run_for(5 * SIM_SECOND);
    snapshot_world.refuses = NULL;
    await_success(s);
    await_release(s, LIMIT_MS);
    assert_true(is_in_phase(s, "Failed") || has_indication(s, "QuiesceTimeout"));
}

/* --- Virtual machines --- */

static struct sim_guest *create_machine(void)
{
    const json_t *claim = sim_create_filled_claim(NS, "disk", "");

    (void)sim_create("{kind: VirtualMachine, metadata: {namespace: " NS
                     ", name: vm}, spec: {runStrategy: Always, template: {spec: "
                     "{domain: {devices: {}}, volumes: [{name: root, persistentVolumeClaim: "
                     "{claimName: disk}}]}}}}");
    const json_t *instance =
        sim_create("{kind: VirtualMachineInstance, metadata: {namespace: " NS
                   ", name: vm}, spec: {domain: {devices: {}}}}");
    (void)sim_patch_status(
        instance, "{phase: Running, conditions: [{type: AgentConnected, status: 'True'}]}");
    return sim_add_guest("vm", claim);
}

/* KubeVirt's timer is gone after the first thaw, which fails. */
static void freezes_a_vm(void)
{
    create_machine()->jammed_until_ms = sim_now() + 2 * SIM_SECOND;
    const json_t *s = take_snapshot("s", OF_MACHINE, "");

    await_success(s);
    await_release(s, 5 * SIM_SECOND);
    assert_true(has_indication(s, "GuestAgent"));
}

/*
 * KubeVirt thaws the VM before the volume's snapshot is taken. The next controller has to
 * report that.
 */
static void thaw_without_us(int64_t clock_shift_ms)
{
    const struct sim_guest *vm = create_machine();
    const json_t *s = take_snapshot("s", OF_MACHINE, "");

    sim_allow_faults(false);
    sim_pause(&sim_snapshotter, true);
    sim_await(sim_count(DC_KUBE_SNAPSHOT, NS) == 1);
    sim_stop_controller();
    sim_allow_faults(true);
    sim_within(LIMIT_MS, !vm->frozen);
    sim_run_for(5 * SIM_SECOND);
    sim_pause(&sim_snapshotter, false);
    sim_settle();
    sim_shift_wall_clock(clock_shift_ms);
    sim_start_controller(NULL);
    await_success(s);
    await_release(s, LIMIT_MS);
    assert_true(has_indication(s, "QuiesceTimeout"));
}

static void a_vm_thaws_by_itself(void)
{
    thaw_without_us(0);
}

/*
 * By the next controller's clock, the freeze has not timed out. Only the snapshot's time shows
 * that it has.
 */
static void a_vm_thaws_unnoticed(void)
{
    thaw_without_us(-2 * (int64_t)SIM_MINUTE);
}

static const struct dc_controller_entry controllers[] = {{&dc_snapshots_controller, NULL}, {0}};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE, SIM_SNAPSHOTS,     SIM_PODS, &sim_group_snapshotter,
    &sim_guests, &snapshot_trouble, NULL};

#define SCENARIO(function, ...)                                                  \
    {                                                                            \
        .name = #function, .controllers = controllers, .neighbours = neighbours, \
        .run = function, .check = check_snapshots, __VA_ARGS__                   \
    }

/*
 * By default, one freeze gets every fault at every write, and the rest is sampled. SIM_SEEDS
 * selects all.
 */
static const struct sim_scenario scenarios[] = {
    SCENARIO(snapshots_a_stateful_set, .max_runs = 4),
    SCENARIO(snapshots_other_kinds_of_workload, .max_runs = 1),
    SCENARIO(refuses_to_omit_a_volume_with_data, .max_runs = 2),
    SCENARIO(refuses_invalid_snapshots_immediately, .max_runs = 2),
    SCENARIO(continues_without_a_vanished_pvc, .max_runs = 8),
    SCENARIO(a_group_continues_without_a_vanished_pvc, .max_runs = 4),
    SCENARIO(fails_at_its_deadline, .max_runs = 3),
    SCENARIO(is_lost_with_its_volume, .max_runs = 2),
    SCENARIO(warns_when_its_volume_is_deleted, .max_runs = 1),
    SCENARIO(reports_a_deleted_volume_snapshot, .max_runs = 1),
    SCENARIO(takes_a_group_snapshot, .max_runs = 12),
    SCENARIO(falls_back_from_a_group_to_volume_snapshots, .max_runs = 2),
    SCENARIO(waits_for_a_slow_group, .max_runs = 1),
    SCENARIO(freezes_and_thaws),
    SCENARIO(two_snapshots_take_turns, .max_runs = 8),
    SCENARIO(is_deleted_while_frozen, .max_runs = 12),
    SCENARIO(thaws_after_its_finalizer_is_removed, .max_runs = 1),
    SCENARIO(a_hook_ends_late, .max_runs = 12),
    SCENARIO(a_hook_outlasts_its_thaw, .max_runs = 2),
    SCENARIO(a_hook_outlasts_its_controller, .max_runs = 2),
    SCENARIO(a_hook_fails, .max_runs = 3),
    SCENARIO(a_thaw_fails, .max_runs = 4),
    SCENARIO(a_later_snapshot_ends_the_report_of_a_freeze, .max_runs = 1),
    SCENARIO(deleting_the_pods_ends_the_report_of_a_freeze, .max_runs = 1),
    SCENARIO(hooks_are_not_allowed, .max_runs = 6, .allows = SIM_FORBIDDEN),
    SCENARIO(thaws_at_its_limit, .max_runs = 2),
    SCENARIO(freezes_a_vm, .max_runs = 8),
    SCENARIO(a_vm_thaws_by_itself, .max_runs = 1),
    SCENARIO(a_vm_thaws_unnoticed, .max_runs = 1),
    SCENARIO(schedule_skips_a_pending_pvc, .max_runs = 1),
    SCENARIO(new_schedule_needs_its_hooks, .max_runs = 6, .allows = SIM_FORBIDDEN),
    SCENARIO(new_schedule_refuses_a_loss, .max_runs = 6),
    SCENARIO(existing_schedule_keeps_its_good_snapshot, .max_runs = 6),
    SCENARIO(schedule_is_checked_at_once, .max_runs = 3),
    SCENARIO(schedule_keeps_the_two_latest_snapshots, .max_runs = 12),
    SCENARIO(schedule_keeps_a_lost_volume, .max_runs = 1),
    SCENARIO(schedule_waits_for_a_clone, .max_runs = 1),
    SCENARIO(schedule_survives_weeks_of_failures, .max_runs = 1),
    SCENARIO(schedule_deletes_groups, .max_runs = 1),
    SCENARIO(schedule_recognises_its_own_snapshots, .max_runs = 1),
    SCENARIO(schedule_keeps_last_copies, .max_runs = 1),
    SCENARIO(schedule_keeps_snapshots_that_are_being_read, .max_runs = 1),
    SCENARIO(schedule_outlasts_hung_storage, .max_runs = 1),
    SCENARIO(schedule_deletes_a_snapshot_to_fit_a_quota, .max_runs = 1),
    SCENARIO(schedule_continues_when_a_deletion_is_denied, .max_runs = 1),
    SCENARIO(schedule_meets_the_drivers_limit, .max_runs = 4),
    SCENARIO(schedule_evicts_one_at_a_time, .max_runs = 4),
    SCENARIO(schedule_respects_a_declared_limit, .max_runs = 4),
    SCENARIO(schedule_for_a_nonexistent_date_is_reported, .max_runs = 1),
    SCENARIO(edited_schedule_reports_on_its_new_times, .max_runs = 1),
    SCENARIO(snapshots_expire_after_their_ttl, .max_runs = 1),
};

SIM_MAIN(scenarios)
