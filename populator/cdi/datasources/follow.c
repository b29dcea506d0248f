// SPDX-License-Identifier: Apache-2.0
/* datasources/follow.c - chooses the snapshot to publish, and switches the DataSource to it. */
#include "datasources/follow.h"

#include <string.h>

#include "base/system/required_memory.h"
#include "kube/patch.h"
#include "runtime/condition.h"
#include "runtime/names.h"
#include "runtime/planned_condition.h"
#include "runtime/storage/cache_annotations.h"
#include "runtime/storage/data_sources.h"
#include "schedules/scheduled_snapshot.h"
#include "schedules/snapshot_losses.h"

/* The DataSource switches after this time, even if the cache is not ready. */
#define PREPARE_MS 3600000
#define POLL_MS    250

/* --- Choosing the snapshot --- */

static char *make_stamp(const json_t *snapshot)
{
    return dc_xasprintf("%s %s", dc_json_text_or_empty(snapshot, "metadata.creationTimestamp"),
                        dc_name(snapshot));
}

static bool can_publish(const json_t *datasource, const json_t *snapshot)
{
    dc_autofree char *stamp = make_stamp(snapshot);

    return dc_json_at(snapshot, "status.schedule.request") &&
           dc_snapshot_is_complete(snapshot) && dc_snapshot_losses(snapshot) == 0 &&
           strcmp(stamp, dc_json_annotation_or_empty(datasource, DC_ANNOTATION_PUBLISHED)) > 0;
}

/*
 * Returns the latest snapshot to publish, or NULL. One that is being prepared comes first, or
 * frequent refreshes would never be published.
 */
static const json_t *choose_snapshot(struct dc_view *v, const json_t *datasource,
                                     const json_t *schedule)
{
    const json_t *members = dc_scheduled_members(v, schedule), *member, *latest = NULL;
    size_t i;

    json_array_foreach (members, i, member) {
        if (!can_publish(datasource, member))
            continue;
        if (dc_json_text_is(datasource, "status.next.workloadSnapshot", dc_name(member)))
            return member;
        latest = member;
    }
    return latest;
}

/* Returns the snapshot's only VolumeSnapshot or copy, or DC_DS_NOTHING. */
static struct dc_ds_ref find_version(const json_t *snapshot)
{
    const json_t *volumes = dc_json_at(snapshot, "status.volumes");
    const char *copy = dc_json_str(json_array_get(volumes, 0), "copyName");
    const char *name =
        copy ? copy : dc_json_str(json_array_get(volumes, 0), "volumeSnapshotName");

    if (json_array_size(volumes) != 1 || !name)
        return (struct dc_ds_ref){DC_DS_NOTHING, "", ""};
    return (struct dc_ds_ref){copy ? DC_DS_CLAIM : DC_DS_SNAPSHOT, dc_namespace(snapshot),
                              name};
}

/* --- Switching --- */

/* The patch fails if somebody has edited the DataSource since it was read. */
static void publish_version(const json_t *datasource, const json_t *snapshot,
                            const struct dc_ds_ref *version, struct dc_outcome *out)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();
    dc_autofree char *stamp = make_stamp(snapshot);

    dc_kube_patch_test_identity(&patch, datasource, true);
    if (!dc_json_at(datasource, "metadata.annotations"))
        dc_kube_patch_add(&patch, json_object(), "metadata", "annotations");
    dc_kube_patch_add(&patch, json_string(stamp), "metadata", "annotations",
                      DC_ANNOTATION_PUBLISHED);
    dc_kube_patch_add(&patch, dc_ds_make_source(version), "spec", "source");
    dc_patch(out, DC_KUBE_DATASOURCE, datasource, &patch);
}

static bool is_prepared(const struct dc_view *v, const json_t *datasource,
                        const json_t *prepared)
{
    return !prepared || !dc_asks_for_cache(datasource) ||
           json_equal(json_object_get(prepared, dc_uid(datasource)),
                      dc_json_at(datasource, "status.next.source")) ||
           v->wall_ms - dc_time_ms(datasource, "status.next.since") >= PREPARE_MS;
}

static void prepare_version(struct dc_view *v, const json_t *datasource, const json_t *snapshot,
                            const json_t *prepared, struct dc_outcome *out)
{
    const struct dc_ds_ref version = find_version(snapshot);
    const bool is_announced =
        dc_json_text_is(datasource, "status.next.workloadSnapshot", dc_name(snapshot));

    (void)dc_json_put(out->status, "next",
                      json_pack("{ss so ss}", "workloadSnapshot", dc_name(snapshot), "source",
                                dc_ds_make_source(&version), "since",
                                is_announced
                                    ? dc_json_text_or_empty(datasource, "status.next.since")
                                    : v->now));
    if (is_announced && is_prepared(v, datasource, prepared))
        publish_version(datasource, snapshot, &version, out);
    else
        dc_wake_in(out, POLL_MS);
}

/* --- Reporting --- */

static void report_idle(const json_t *datasource, const char *schedule,
                        struct dc_planned_condition *c, struct dc_outcome *out)
{
    const char *stamp = dc_json_annotation_or_empty(datasource, DC_ANNOTATION_PUBLISHED);
    const char *announced = dc_json_str(datasource, "status.next.workloadSnapshot");
    const char *published = strchr(stamp, ' ');

    if (!published) {
        dc_plan_condition(
            c, false, "NoSnapshot",
            "no snapshot has been published yet. To take one, run: kubectl decant "
            "backup %s -n %s",
            schedule, dc_namespace(datasource));
        return;
    }
    dc_plan_condition(c, true, "Published", "the latest published snapshot is %s",
                      published + 1);
    if (announced && strcmp(announced, published + 1) == 0)
        dc_add_event(out, DC_KUBE_NORMAL, "Published", "new PVCs get WorkloadSnapshot %s",
                     announced);
}

void dc_ds_follow_schedule(struct dc_view *v, const json_t *datasource, const json_t *prepared,
                           struct dc_outcome *out)
{
    const char *name = dc_json_label(datasource, DC_LABEL_SCHEDULE);
    struct dc_planned_condition c;

    if (!name)
        return;
    const json_t *schedule =
        dc_view_get(v, DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(datasource), name);
    const json_t *snapshot = schedule ? choose_snapshot(v, datasource, schedule) : NULL;

    if (!dc_json_str(schedule, "spec.schedule")) {
        dc_plan_condition(&c, false, "ScheduleNotFound",
                          "there is no WorkloadSnapshot %s with spec.schedule. Create it, or "
                          "remove the label " DC_LABEL_SCHEDULE,
                          name);
    } else if (!snapshot) {
        report_idle(datasource, name, &c, out);
    } else if (find_version(snapshot).kind == DC_DS_NOTHING) {
        dc_plan_condition(&c, false, "SeveralVolumes",
                          "WorkloadSnapshot %s does not keep exactly one volume. Follow a "
                          "schedule for a single PVC",
                          dc_name(snapshot));
    } else {
        dc_plan_condition(
            &c, false, "Preparing",
            "caching WorkloadSnapshot %s, which then replaces the current version",
            dc_name(snapshot));
        prepare_version(v, datasource, snapshot, prepared, out);
    }
    (void)json_array_append_new(json_object_get(out->status, "conditions"),
                                dc_condition_make("UpToDate", c.is, c.reason, c.message,
                                                  dc_json_at(datasource, "status.conditions"),
                                                  v->now));
}
