// SPDX-License-Identifier: Apache-2.0
/* snapshots/tracking_bases.c - finds the export that needs a snapshot, or else deletes it. */
#include "snapshots/tracking_bases.h"

#include <string.h>

#include "runtime/names.h"
#include "runtime/storage/destroy.h"
#include "schedules/change_tracking.h"
#include "snapshots/expiry.h"

static const json_t *find_schedule(struct dc_view *v, const json_t *snapshot)
{
    const json_t *schedule = dc_view_by_uid(
        v, DC_KUBE_WORKLOADSNAPSHOT, dc_json_text_or_empty(snapshot, "status.schedule.uid"));

    return dc_json_is_deleting(schedule) ? NULL : schedule;
}

/* An extra snapshot may be the reason why a quota or the storage rejects new ones. */
static bool can_afford_base(const json_t *schedule)
{
    const json_t *health = dc_json_condition(schedule, "Scheduled");

    return schedule && !dc_json_bool(schedule, "spec.suspend") &&
           !dc_json_text_is(health, "reason", "Refused") &&
           !dc_json_text_is(health, "reason", "LastFailed");
}

static bool has_tracked_volume(struct dc_view *v, const json_t *snapshot)
{
    const json_t *item;
    size_t i;

    json_array_foreach (dc_json_at(snapshot, "status.volumes"), i, item)
        if (dc_judge_tracking(v, dc_namespace(snapshot), item) == DC_TRACKING_USABLE)
            return true;
    return false;
}

/* The snapshot that is being stored counts too, because it is about to be the last backup. */
static bool is_base_of(const json_t *snapshot, const json_t *export)
{
    const json_t *backups = dc_json_at(export, "status.snapshots");
    const json_t *last = json_array_get(backups, json_array_size(backups) - 1);

    return !dc_json_is_deleting(export) && dc_json_int(export, "spec.fullEvery") != 1 &&
           (dc_json_text_is(last, "name", dc_name(snapshot)) ||
            dc_json_text_is(export, "status.storing.name", dc_name(snapshot)));
}

/* Returns the name of an export that needs the snapshot, or NULL. */
static const char *find_dependent_export(struct dc_view *v, const json_t *snapshot)
{
    const json_t *schedule = find_schedule(v, snapshot), *export;
    size_t i;

    if (!can_afford_base(schedule) || !has_tracked_volume(v, snapshot))
        return NULL;
    const json_t *exports = dc_ws_list_exports_of(v, dc_namespace(snapshot), dc_name(schedule));

    json_array_foreach (exports, i, export)
        if (is_base_of(snapshot, export))
            return dc_name(export);
    return NULL;
}

void dc_ws_keep_tracking_bases(struct dc_view *v, struct dc_ws_member *taken, size_t n,
                               const struct dc_retention *keep)
{
    const struct dc_ws_member *victim, *spared;

    while ((victim = dc_ws_find_snapshot_to_delete(taken, n, keep, &spared))) {
        const char *export = find_dependent_export(v, victim->object);

        if (!export)
            return;
        taken[victim - taken].kept_for_export = export;
    }
}

bool dc_ws_record_tracking_bases(const struct dc_ws_member *taken, size_t n,
                                 struct dc_outcome *out)
{
    for (const struct dc_ws_member *t = taken; t < taken + n; t++) {
        const struct dc_kube_request request = {
            .verb = DC_KUBE_MERGE_PATCH,
            .ref = {DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(t->object), t->name, "status"}};
        const char *export = t->kept_for_export;

        if (strcmp(export ? export : "",
                   dc_json_text_or_empty(t->object, "status.keptForExport")) == 0)
            continue;
        dc_add_request(out, &request,
                       json_pack("{s{ss} s{ss?}}", "metadata", "uid", dc_uid(t->object),
                                 "status", "keptForExport", export));
        return true;
    }
    return false;
}

static bool has_ttl_passed(const struct dc_view *v, const json_t *snapshot)
{
    const int64_t ttl_s = dc_json_int(snapshot, "spec.ttlSeconds");

    return ttl_s != 0 &&
           v->wall_ms / 1000 - dc_time_s(snapshot, "metadata.creationTimestamp") >= ttl_s;
}

/* Users remove the schedule's label from a snapshot to keep it. */
static bool is_left_behind(struct dc_view *v, const json_t *snapshot)
{
    return dc_json_str(snapshot, "status.keptForExport") &&
           dc_json_label(snapshot, DC_LABEL_SCHEDULE) && !find_schedule(v, snapshot);
}

void dc_ws_expire_snapshot(struct dc_view *v, const json_t *snapshot, struct dc_outcome *out)
{
    const char *export =
        has_ttl_passed(v, snapshot) ? find_dependent_export(v, snapshot) : NULL;

    if (export)
        dc_add_event(out, DC_KUBE_NORMAL, "KeptForExport",
                     "spec.ttlSeconds has passed, but VolumeExport %s needs this snapshot to "
                     "find the changed blocks for its next backup",
                     export);
    else if (is_left_behind(v, snapshot) && !dc_ws_is_exempt_from_ttl(v, snapshot))
        dc_destroy_unchanged(out, DC_KUBE_WORKLOADSNAPSHOT, snapshot,
                             dc_user_order(snapshot, dc_uid(snapshot)));
    else
        dc_ws_delete_if_expired(v, snapshot, out);
}
