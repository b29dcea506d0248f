// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/read_only_users.c - decides for each PVC whether read-only pods may stay.
 *
 * A stop relies on the unmount to flush what a writer has left in the page cache. A reader on
 * the same node keeps a disk mounted, so it may stay only if nothing was written lately. A file
 * share is flushed when its files are closed, and a directory is copied through the same cache.
 */
#include "workloads/read_only_users.h"

#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "runtime/frame/cached_pod.h"
#include "runtime/frame/reconciler.h"
#include "runtime/names.h"
#include "runtime/storage/storage_class.h"
#include "workloads/workload.h"

/* The values of "keepsReaders". */
#define ALWAYS       "Always"
#define IF_UNWRITTEN "IfUnwritten"

/* By default, Linux writes a dirty page within 35 seconds. */
#define WRITEBACK_S 60

/* --- The storage --- */

static bool has_mode(const json_t *volume, const char *mode)
{
    return dc_json_strings_contain(dc_json_at(volume, "claim.spec.accessModes"), mode);
}

/* Any other `local` PV may be a device, which cannot be mounted again with other options. */
static bool is_directory(const json_t *pv)
{
    return dc_json_at(pv, "spec.hostPath") || dc_json_at(pv, "spec.nfs") ||
           dc_annotation_equals(pv, DC_ANNOTATION_PROVISIONED_BY, "rancher.io/local-path");
}

/*
 * Where duplicate PVs are harmful, the copy may need the read lock, which waits for all pods.
 */
static bool can_copy_in_use(const json_t *volume, const json_t *pv,
                            const struct dc_storage_traits *traits)
{
    return traits->safe_duplicates != DC_TRAIT_NO && !has_mode(volume, "ReadWriteOncePod") &&
           (is_directory(pv) || has_mode(volume, "ReadWriteMany") ||
            has_mode(volume, "ReadOnlyMany"));
}

static bool is_file_share(const json_t *volume)
{
    return has_mode(volume, "ReadWriteMany") &&
           !dc_json_text_is(volume, "claim.spec.volumeMode", "Block");
}

/* --- The pods --- */

static const char *get_claim_name(const json_t *volume)
{
    return dc_json_text_or_empty(volume, "claimName");
}

static bool only_reads(const json_t *pod, const json_t *volume)
{
    return dc_json_strings_contain(dc_json_at(pod, "spec.readOnlyClaims"),
                                   get_claim_name(volume));
}

static bool has_run_lately(const json_t *pod, int64_t now_s)
{
    const json_t *container;
    size_t i;

    json_array_foreach (dc_json_at(pod, "status.containerStatuses"), i, container)
        if (dc_time_s(container, "state.terminated.finishedAt") + WRITEBACK_S > now_s)
            return true;
    return !dc_workload_pod_has_finished(pod);
}

static bool is_written(const json_t *volume, const json_t *pods, int64_t now_s)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (pods, i, pod)
        if (dc_workload_pod_holds_pvc(pod, get_claim_name(volume)) &&
            !only_reads(pod, volume) && has_run_lately(pod, now_s))
            return true;
    return false;
}

void dc_stop_record_readers(json_t *volume, const json_t *pv,
                            const struct dc_storage_traits *traits, const json_t *pods,
                            int64_t now_s)
{
    if (json_object_get(volume, "copyName") && !can_copy_in_use(volume, pv, traits))
        return;
    if (is_directory(pv) || is_file_share(volume))
        (void)dc_json_put(volume, "keepsReaders", json_string(ALWAYS));
    else if (!is_written(volume, pods, now_s))
        (void)dc_json_put(volume, "keepsReaders", json_string(IF_UNWRITTEN));
}

bool dc_stop_has_unexpected_writer(const json_t *status, const json_t *pods, int64_t now_s)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        if (dc_json_text_is(volume, "keepsReaders", IF_UNWRITTEN) &&
            is_written(volume, pods, now_s))
            return true;
    return false;
}

bool dc_stop_awaits_writeback(const json_t *status, const json_t *pods, int64_t now_s)
{
    const json_t *volume, *pod;
    size_t i, j;

    if (now_s >= dc_time_s(status, "startTime") + WRITEBACK_S)
        return false;
    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        json_array_foreach (pods, j, pod)
            if (dc_json_text_is(volume, "keepsReaders", IF_UNWRITTEN) &&
                dc_workload_pod_uses_pvc(pod, get_claim_name(volume)))
                return true;
    return false;
}

bool dc_stop_tolerates_pod(const json_t *volume, const json_t *pod)
{
    return json_object_get(volume, "keepsReaders") && only_reads(pod, volume);
}

bool dc_stop_is_blocked_by(const json_t *volume, const json_t *pod)
{
    return dc_workload_pod_uses_pvc(pod, get_claim_name(volume)) &&
           !dc_stop_tolerates_pod(volume, pod);
}

/*
 * Returns as much of a listed pod as only_reads() needs. Ephemeral volumes need a pod's name.
 */
static json_t *describe_pod(const json_t *template)
{
    dc_autojson json_t *pod =
        json_pack("{s{ss} sO*}", "metadata", "name", "", "spec", dc_json_at(template, "spec"));
    dc_autofree char *text = dc_json_text(pod);

    return json_pack("{s{so}}", "spec", "readOnlyClaims",
                     dc_list_read_only_claims((struct dc_json_span){text, strlen(text)}));
}

void dc_stop_remove_tolerated_claims(const json_t *volumes, const json_t *user, json_t *names)
{
    const json_t *template = dc_json_at(user, "spec.template");
    dc_autojson json_t *described = template ? describe_pod(template) : NULL;

    for (size_t i = json_array_size(names); i-- > 0;)
        if (dc_stop_tolerates_pod(
                dc_json_find(volumes, "claimName", json_string_value(json_array_get(names, i))),
                described ? described : user))
            (void)json_array_remove(names, i);
}
