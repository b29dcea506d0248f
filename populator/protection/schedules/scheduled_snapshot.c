// SPDX-License-Identifier: Apache-2.0
/*
 * schedules/scheduled_snapshot.c - names, membership and order of a schedule's
 * snapshots. The fields are defined in deploy/crds/workloadsnapshots.yaml.
 */
#include "schedules/scheduled_snapshot.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/time/retention.h"
#include "runtime/names.h"
#include "runtime/schedule/schedule.h"
#include "schedules/pvc_outcome.h"

#define TIME_FORMAT "%Y%m%d-%H%M%S"

const char *dc_scheduled_name(const char *schedule, int64_t due_s,
                              char ret[DC_SCHEDULED_NAME_SIZE])
{
    const time_t due = (time_t)due_s;
    char text[32] = "";
    struct tm tm;

    if (gmtime_r(&due, &tm))
        (void)strftime(text, sizeof text, TIME_FORMAT, &tm);
    (void)snprintf(ret, DC_SCHEDULED_NAME_SIZE, "%.200s-%s", schedule, text);
    return ret;
}

const char *dc_advise_on_removed_schedule(const char *name)
{
    return dc_retention_parse_name_time(name) > 0
               ? ". If it is a backup of a removed schedule, first set that schedule up again "
                 "with the same name and bucket"
               : "";
}

/* Return the time in a name from dc_scheduled_name(), or 0 for any other name. */
static int64_t parse_name(const char *schedule, const char *name)
{
    char expected[DC_SCHEDULED_NAME_SIZE];
    const int64_t due_s = dc_retention_parse_name_time(name);

    return strcmp(dc_scheduled_name(schedule, due_s, expected), name) == 0 ? due_s : 0;
}

/*
 * Whether the snapshot has the namespace, source and label of this schedule's snapshots. That
 * alone does not show membership.
 */
static bool looks_like_scheduled_snapshot(const json_t *schedule, const json_t *snapshot)
{
    const char *of = dc_json_label(snapshot, DC_LABEL_SCHEDULE);
    char label[DC_LABEL_SIZE];

    (void)dc_label_value(dc_json_text_or_empty(schedule, "metadata.name"), label);
    return of && strcmp(of, label) == 0 && !dc_json_str(snapshot, "spec.schedule") &&
           dc_json_text_is(snapshot, "metadata.namespace",
                           dc_json_text_or_empty(schedule, "metadata.namespace")) &&
           json_equal(dc_json_at(snapshot, "spec.source"), dc_json_at(schedule, "spec.source"));
}

/*
 * Whether a snapshot from an older release belongs to the schedule. A schedule without a status
 * has taken none; one without adoptedUntil has only run under the older release.
 */
static bool is_adopted(const json_t *schedule, const json_t *snapshot)
{
    const int64_t since_s = dc_time_s(schedule, "metadata.creationTimestamp");
    const int64_t until_s = dc_time_s(schedule, "status.adoptedUntil");
    const int64_t created_s = dc_time_s(snapshot, "metadata.creationTimestamp");

    return dc_json_str(schedule, "status.phase") && created_s >= since_s &&
           (until_s == 0 || created_s <= until_s) &&
           parse_name(dc_json_text_or_empty(schedule, "metadata.name"),
                      dc_json_text_or_empty(snapshot, "metadata.name")) > since_s;
}

bool dc_scheduled_is_member(const json_t *schedule, const json_t *snapshot)
{
    const char *uid = dc_json_str(snapshot, "status.schedule.uid");

    if (!dc_json_str(schedule, "spec.schedule") ||
        !looks_like_scheduled_snapshot(schedule, snapshot))
        return false;
    return uid ? dc_json_text_is(schedule, "metadata.uid", uid)
               : is_adopted(schedule, snapshot);
}

bool dc_scheduled_lacks_membership(const json_t *schedule, const json_t *snapshot,
                                   bool is_requested)
{
    /*
     * A snapshot requested in the second that the schedule was created looks like an adopted
     * member, but still needs status.schedule.
     */
    return looks_like_scheduled_snapshot(schedule, snapshot) &&
           !dc_json_at(snapshot, "status.schedule") &&
           (is_requested || !dc_scheduled_is_member(schedule, snapshot));
}

int64_t dc_scheduled_find_adopted_until(const json_t *schedule, const json_t *members)
{
    int64_t until_s = dc_time_s(schedule, "status.adoptedUntil");
    const json_t *member;
    size_t i;

    if (until_s == 0)
        until_s = dc_time_s(schedule, "metadata.creationTimestamp");
    json_array_foreach (members, i, member)
        if (dc_json_int(member, "status.schedule.number") == 0)
            until_s = DC_MAX(until_s, dc_time_s(member, "metadata.creationTimestamp"));
    return until_s;
}

static int compare_numbers(int64_t a, int64_t b)
{
    return (a > b) - (a < b);
}

/*
 * Compare sequence numbers first, since clocks may be wrong. Snapshots from older releases have
 * none, and sort first.
 */
int dc_scheduled_compare(const json_t *a, const json_t *b)
{
    int order = compare_numbers(dc_json_int(a, "status.schedule.number"),
                                dc_json_int(b, "status.schedule.number"));

    if (order == 0)
        order = dc_json_compare_creation(a, b);
    return order != 0 ? order
                      : strcmp(dc_json_text_or_empty(a, "metadata.name"),
                               dc_json_text_or_empty(b, "metadata.name"));
}

static int compare_members(const void *a, const void *b)
{
    return dc_scheduled_compare(*(json_t *const *)a, *(json_t *const *)b);
}

json_t *dc_scheduled_select(const json_t *snapshots,
                            bool (*belongs)(const json_t *to, const json_t *snapshot),
                            const json_t *to)
{
    dc_autofree json_t **found = dc_xcalloc(json_array_size(snapshots), sizeof(json_t *));
    json_t *sorted = json_array();
    json_t *snapshot;
    size_t i, n = 0;

    json_array_foreach (snapshots, i, snapshot)
        if (belongs(to, snapshot) && !dc_json_is_deleting(snapshot))
            found[n++] = snapshot;
    qsort(found, n, sizeof(json_t *), compare_members);
    for (i = 0; i < n; i++)
        (void)json_array_append(sorted, found[i]);
    return sorted;
}

const json_t *dc_scheduled_members(struct dc_view *v, const json_t *schedule)
{
    char label[DC_LABEL_SIZE];
    const json_t *alike =
        dc_view_labelled(v, DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(schedule), DC_LABEL_SCHEDULE,
                         dc_label_value(dc_name(schedule), label));

    return dc_view_hold(v, dc_scheduled_select(alike, dc_scheduled_is_member, schedule));
}

/*
 * Whether the snapshot is later than `place`, a {uid, number} as in status.schedule, or is from
 * another schedule.
 */
static bool comes_after(const json_t *snapshot, const json_t *place)
{
    return !dc_json_text_is(snapshot, "status.schedule.uid",
                            dc_json_text_or_empty(place, "uid")) ||
           dc_json_int(snapshot, "status.schedule.number") > dc_json_int(place, "number");
}

bool dc_scheduled_is_newer_than_backups(const json_t *snapshot, const json_t *backups)
{
    const json_t *entry;
    size_t i;

    json_array_foreach (backups, i, entry)
        if (dc_json_text_is(entry, "name", dc_name(snapshot)) ||
            !comes_after(snapshot, json_object_get(entry, "schedule")))
            return false;
    return true;
}

bool dc_scheduled_is_awaited(const json_t *export, const json_t *snapshot)
{
    const char *of = dc_json_label(snapshot, DC_LABEL_SCHEDULE);
    const json_t *list = dc_json_at(export, "status.snapshots");
    char label[DC_LABEL_SIZE];

    return of && dc_json_str(snapshot, "status.schedule.request") &&
           dc_json_at(export, "spec.destination") && !dc_json_is_deleting(export) &&
           dc_json_text_is(export, "spec.source.kind", "WorkloadSnapshot") &&
           strcmp(of, dc_label_value(dc_json_text_or_empty(export, "spec.source.name"),
                                     label)) == 0 &&
           dc_json_compare_creation(snapshot, export) >= 0 &&
           comes_after(snapshot, dc_json_at(export, "status.givenUp")) &&
           dc_scheduled_is_newer_than_backups(snapshot, list);
}

bool dc_snapshot_excludes_claim(const json_t *excluded)
{
    return dc_get_recorded_outcome(excluded) == DC_PVC_MISSING;
}

const char *dc_snapshot_missing_claim(const json_t *snapshot)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(snapshot, "status.excludedVolumes"), i, volume)
        if (dc_snapshot_excludes_claim(volume))
            return dc_json_text_or_empty(volume, "name");
    return NULL;
}

bool dc_snapshot_is_complete(const json_t *snapshot)
{
    return dc_json_text_is(snapshot, "status.phase", "Succeeded") &&
           dc_json_bool(snapshot, "status.readyToUse") && !dc_json_is_deleting(snapshot) &&
           !dc_snapshot_missing_claim(snapshot);
}
