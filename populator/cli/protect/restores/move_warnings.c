// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/restores/move_warnings.c - warns about what delays a move, and about what it
 * affects.
 */
#include "cli/protect/restores/move_warnings.h"

#include "base/text/text_list.h"
#include "cli/common/wait.h"
#include "cli/protect/operation.h"
#include "kube/object.h"
#include "runtime/storage/storage_class.h"
#include "runtime/storage/traits.h"
#include "shared/volumes/node_selection.h"
#include "workloads/groups.h"
#include "workloads/workload.h"

#define CLASS "claim.spec.storageClassName"

/* --- Pods --- */

static void warn_about_pods(const struct cli_session *s, const json_t *move,
                            const json_t *status, const struct dc_wr_findings *f)
{
    struct dc_stop_verdict verdict;

    dc_wr_check_pods_of_move(status, move, f, &verdict);
    if (verdict.result == DC_STOP_WAIT)
        cli_notify(s, "warning: the move cannot begin yet: %s", verdict.message);
}

static bool uses_group(const json_t *pod, const json_t *status, int64_t group)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        if (dc_json_int(volume, "group") == group &&
            dc_workload_pod_uses_pvc(pod, dc_json_text_or_empty(volume, "claimName")))
            return true;
    return false;
}

/* Lists the pods in the order in which they stop. Those of Jobs are awaited instead. */
static void print_stopping_pods(const struct cli_session *s, const json_t *status,
                                const json_t *pods)
{
    dc_autobuf struct dc_buf names = DC_BUF(1500);
    const json_t *pod;
    size_t i;

    for (int64_t group = 0; group < dc_group_count(status); group++) {
        const char *separator = names.len > 0 ? ", then " : "";

        json_array_foreach (pods, i, pod) {
            if (!dc_workload_find_replacing_controller(pod) || !uses_group(pod, status, group))
                continue;
            (void)dc_buf_addf(&names, "%s%s", separator, dc_name(pod));
            separator = " and ";
        }
    }
    if (names.len > 0)
        cli_notify(s, "these pods will stop: %s%s", names.data,
                   names.failed ? ", and more" : "");
}

static void print_omitted_claims(const struct cli_session *s, const json_t *status)
{
    const json_t *name;
    size_t i;

    json_array_foreach (json_object_get(status, "alreadyMoved"), i, name)
        cli_notify(s, "PVC %s has already been moved there", json_string_value(name));
}

/* --- Schedules --- */

/* `snapshot_classes` is NULL if the user may not list them. */
static bool lacks_snapshots(const json_t *class, const json_t *csi_drivers,
                            const json_t *snapshot_classes)
{
    if (dc_class_lacks_csi(class) || dc_get_real_class_name(class) ||
        dc_class_traits(class, csi_drivers).snapshots_restorable == DC_TRAIT_NO)
        return true;
    return class && snapshot_classes &&
           !dc_json_find(snapshot_classes, "driver",
                         dc_json_text_or_empty(class, "provisioner"));
}

/* Returns the moved volumes that get a StorageClass without usable snapshots. */
static json_t *list_volumes_without_snapshots(struct cli_session *s, const json_t *status,
                                              const struct dc_wr_findings *f)
{
    dc_autojson json_t *snapshot_classes = cli_try_list(s, DC_KUBE_SNAPSHOTCLASS);
    json_t *volumes = json_array(), *volume;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume) {
        const char *class = dc_json_text_or_empty(volume, CLASS);

        if (lacks_snapshots(dc_json_find(f->classes, "metadata.name", class), f->csi_drivers,
                            snapshot_classes))
            (void)json_array_append(volumes, volume);
    }
    return volumes;
}

/* Returns the first of the volumes that the schedule takes snapshots of, or NULL. */
static const json_t *find_scheduled_volume(struct cli_session *s, const json_t *schedule,
                                           const json_t *volumes, const json_t *claims)
{
    const json_t *source = dc_json_at(schedule, "spec.source"), *volume;
    const json_t *selector = json_object_get(source, "selector");
    DC_AUTO(dc_workload_volumes_done) struct dc_workload_volumes used = {0};
    dc_autojson json_t *workload = NULL;
    enum dc_kube_kind kind;
    size_t i;

    if (dc_workload_parse_source_kind(source, &kind) && kind != DC_KUBE_PVC &&
        cli_get(s, kind, dc_json_text_or_empty(source, "name"), &workload,
                &(struct dc_err){0}) != DC_KUBE_DONE)
        return NULL;
    dc_workload_find_volumes(source, workload, claims, &used);
    json_array_foreach (volumes, i, volume) {
        const char *name = dc_json_text_or_empty(volume, "claimName");

        if (dc_json_strings_contain(used.claims, name) &&
            (!selector ||
             dc_selector_matches(selector, dc_json_find(claims, "metadata.name", name))))
            return volume;
    }
    return NULL;
}

static void warn_about_schedules(struct cli_session *s, const json_t *snapshots,
                                 const json_t *volumes, const json_t *claims)
{
    const json_t *schedule;
    size_t i;

    json_array_foreach (json_array_size(volumes) > 0 ? snapshots : NULL, i, schedule) {
        if (!dc_json_at(schedule, "spec.schedule") || dc_json_at(schedule, "spec.copy"))
            continue;
        const json_t *volume = find_scheduled_volume(s, schedule, volumes, claims);

        if (volume)
            cli_notify(s,
                       "warning: StorageClass %s has no usable snapshots, so schedule %s needs "
                       "--stop to protect PVC %s. To stop the workload for each of its "
                       "snapshots, run: kubectl decant schedule %s --stop %s",
                       dc_json_text_or_empty(volume, CLASS), dc_name(schedule),
                       dc_json_text_or_empty(volume, "claimName"), dc_name(schedule),
                       s->kubectl_options);
    }
}

/* --- Snapshots --- */

/* Warns once for each StorageClass, and adds it to `warned`. */
static void warn_about_snapshot(struct cli_session *s, const json_t *snapshot,
                                const json_t *volumes, json_t *warned)
{
    const json_t *taken;
    size_t i;

    json_array_foreach (dc_json_at(snapshot, "status.volumes"), i, taken) {
        const char *class = dc_json_text_or_empty(taken, CLASS);
        const json_t *moved =
            dc_json_find(volumes, "claimName", dc_json_text_or_empty(taken, "claimName"));

        if (!moved || !class[0] || !dc_json_str(taken, "volumeSnapshotName") ||
            dc_json_text_is(moved, CLASS, class) || json_object_get(warned, class))
            continue;
        (void)dc_json_put(warned, class, json_true());
        cli_notify(s,
                   "warning: keep StorageClass %s for as long as you may restore snapshots "
                   "from before the move, such as %s",
                   class, dc_name(snapshot));
    }
}

void cli_warn_about_move(struct cli_session *s, const json_t *move, const json_t *status,
                         const struct dc_wr_findings *f)
{
    print_omitted_claims(s, status);
    print_stopping_pods(s, status, f->pods);
    warn_about_pods(s, move, status, f);
    if (!s->settings->storage_class)
        return;
    dc_autojson json_t *snapshots = cli_try_list(s, DC_KUBE_WORKLOADSNAPSHOT);
    dc_autojson json_t *unprotected = list_volumes_without_snapshots(s, status, f);
    dc_autojson json_t *warned = json_object();
    const json_t *snapshot;
    size_t i;

    warn_about_schedules(s, snapshots, unprotected, f->claims);
    json_array_foreach (snapshots, i, snapshot)
        if (dc_json_bool(snapshot, "status.readyToUse"))
            warn_about_snapshot(s, snapshot, json_object_get(status, "volumes"), warned);
}
