// SPDX-License-Identifier: Apache-2.0
/* restores/repeats.c - records the sources of a PVC's data, and refuses a repeated one. */
#include "restores/repeats.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "base/text/text.h"
#include "base/text/text_list.h"
#include "base/time/retention.h"
#include "runtime/names.h"
#include "shared/volumes/node_selection.h"

#define SOURCE_SIZE 254
/* The longest list. The status has one for each volume, so the oldest sources are dropped. */
#define SOURCES_SIZE 1024

/* The prefixes of a move's source. The second is for a PVC that was at the destination. */
#define MOVE        "move-"
#define MOVE_AGAIN  "move-again-"
#define HASH_DIGITS 16

/* --- Sources --- */

/* A move has no source, so its name and destination identify it. */
static uint64_t hash_move(const json_t *restore)
{
    static const char *const paths[] = {"metadata.name", "spec.storageClassName",
                                        "spec.move.size", "spec.move.nodeName"};
    const json_t *mode;
    uint64_t hash = dc_hash_text("");
    size_t i;

    for (i = 0; i < DC_LEN(paths); i++)
        hash = dc_hash_add_field(hash, dc_json_text_or_empty(restore, paths[i]));
    json_array_foreach (dc_json_at(restore, "spec.move.accessModes"), i, mode)
        hash = dc_hash_add_field(hash, json_string_value(mode));
    return hash;
}

static const char *identify_move(const json_t *restore, const char *prefix,
                                 char ret[SOURCE_SIZE])
{
    (void)snprintf(ret, SOURCE_SIZE, "%s%0*" PRIx64, prefix, HASH_DIGITS, hash_move(restore));
    return ret;
}

/*
 * A backup has the name of its snapshot, which ends with a time. Other names can be used again
 * for other data, so the UID identifies such a snapshot.
 */
static const char *identify_source(const json_t *restore, const json_t *snapshot,
                                   char ret[SOURCE_SIZE])
{
    const char *backup = dc_json_str(restore, "spec.backup.name");

    if (backup)
        return backup;
    if (dc_json_at(restore, "spec.move"))
        return identify_move(restore, MOVE, ret);
    const char *name = dc_json_text_or_empty(restore, "spec.snapshotName");

    return dc_retention_parse_name_time(name) != 0 ? name : dc_uid(snapshot);
}

/* Returns the length of the next source in a list, and advances *list to it. */
static size_t find_next_source(const char **list)
{
    *list += strspn(*list, ",");
    return strcspn(*list, ",");
}

static bool is_source(const char *text, size_t len, const char *source)
{
    return strlen(source) == len && memcmp(text, source, len) == 0;
}

static const char *get_sources(const json_t *pv)
{
    return dc_json_annotation_or_empty(pv, DC_WR_ANNOTATION_RESTORED_FROM);
}

static bool has_source(const json_t *pv, const char *source)
{
    return dc_comma_list_contains(get_sources(pv), source);
}

static bool begins_with_move(const char *list, const char *prefix)
{
    return dc_starts_with(list, prefix) && strcspn(list, ",") == strlen(prefix) + HASH_DIGITS;
}

/* --- How far a move has come --- */

enum move_state {
    NOT_MOVED,
    MOVED_BY_OTHER,
    /* A move with the same name and destination has moved it, or has copied it again. */
    MOVED_BY_SAME,
    COPIED_AGAIN_BY_SAME,
    MOVE_STATES
};

static bool matches_destination(const json_t *spec, const json_t *claim)
{
    const json_t *class = json_object_get(spec, "storageClassName");
    const json_t *modes = dc_json_at(spec, "move.accessModes");
    const char *node = dc_json_annotation(claim, DC_ANNOTATION_SELECTED_NODE);

    return (!class || json_equal(class, dc_json_at(claim, "spec.storageClassName"))) &&
           (!modes || json_equal(modes, dc_json_at(claim, "spec.accessModes"))) &&
           (!dc_json_at(spec, "move.size") ||
            dc_json_quantity(spec, "move.size") ==
                dc_json_quantity(claim, "spec.resources.requests.storage")) &&
           (!dc_json_at(spec, "move.nodeName") ||
            dc_json_text_is(spec, "move.nodeName", node ? node : ""));
}

/* Users can edit the annotation with the node, so the PV has to agree (I11). */
static bool fits_chosen_node(const json_t *restore, const json_t *pv,
                             const struct dc_wr_findings *f)
{
    const json_t *node = dc_json_find(f->nodes, "metadata.name",
                                      dc_json_text_or_empty(restore, "spec.move.nodeName"));

    return !node || dc_volume_fits_node(pv, node);
}

/* A user of `decant move` may be unable to read PVs, so the PVC serves for its own checks. */
static enum move_state get_move_state(const json_t *restore, const json_t *volume,
                                      const struct dc_wr_findings *f)
{
    const char *name = dc_json_text_or_empty(volume, "claimName");
    const json_t *claim = dc_json_find(f->claims, "metadata.name", name);
    const json_t *pv = dc_wr_find_volume_of(f, name);
    char source[SOURCE_SIZE];

    if (has_source(pv, identify_move(restore, MOVE_AGAIN, source)))
        return COPIED_AGAIN_BY_SAME;
    if (has_source(pv, identify_move(restore, MOVE, source)))
        return MOVED_BY_SAME;
    if (!matches_destination(json_object_get(restore, "spec"), claim) ||
        !dc_json_text_is(claim, "status.phase", "Bound"))
        return NOT_MOVED;
    if (!pv)
        return dc_wr_was_swapped(claim) ? MOVED_BY_OTHER : NOT_MOVED;
    return (begins_with_move(get_sources(pv), MOVE) ||
            begins_with_move(get_sources(pv), MOVE_AGAIN)) &&
                   fits_chosen_node(restore, pv, f)
               ? MOVED_BY_OTHER
               : NOT_MOVED;
}

/*
 * Returns the state of the PVCs that are left to move, or MOVE_STATES if the move continues no
 * other. A move that had only PVCs older than the remaining ones was complete: the workload has
 * grown since, and the same manifest must not run again.
 */
static enum move_state find_remaining_state(const json_t *restore, const json_t *volumes,
                                            const struct dc_wr_findings *f)
{
    const char *oldest[MOVE_STATES] = {0}, *last_own = NULL;
    const json_t *volume;
    size_t i;

    json_array_foreach (volumes, i, volume) {
        const enum move_state state = get_move_state(restore, volume, f);
        const char *created =
            dc_json_text_or_empty(dc_json_find(f->claims, "metadata.name",
                                               dc_json_text_or_empty(volume, "claimName")),
                                  "metadata.creationTimestamp");

        if (!oldest[state] || strcmp(created, oldest[state]) < 0)
            oldest[state] = created;
        if (state >= MOVED_BY_SAME && (!last_own || strcmp(created, last_own) > 0))
            last_own = created;
    }
    const enum move_state remaining =
        oldest[NOT_MOVED] || !oldest[COPIED_AGAIN_BY_SAME] ? NOT_MOVED : MOVED_BY_OTHER;

    return oldest[remaining] && (!last_own || strcmp(oldest[remaining], last_own) <= 0)
               ? remaining
               : MOVE_STATES;
}

void dc_wr_omit_moved_claims(json_t *status, const json_t *restore,
                             const struct dc_wr_findings *f)
{
    json_t *volumes = json_object_get(status, "volumes");
    const enum move_state remaining = dc_json_at(restore, "spec.move")
                                          ? find_remaining_state(restore, volumes, f)
                                          : MOVE_STATES;

    for (size_t i = 0; remaining != MOVE_STATES && i < json_array_size(volumes);) {
        const json_t *volume = json_array_get(volumes, i);

        if (get_move_state(restore, volume, f) == remaining) {
            i++;
            continue;
        }
        (void)dc_json_append(status, "alreadyMoved",
                             json_incref(json_object_get(volume, "claimName")));
        (void)json_array_remove(volumes, i);
    }
}

/* --- Recording the sources --- */

bool dc_wr_is_copied_again(const json_t *volume)
{
    return begins_with_move(dc_json_text_or_empty(volume, "restoredFrom"), MOVE_AGAIN);
}

bool dc_wr_record_sources(json_t *volume, const json_t *restore, const json_t *taken,
                          const struct dc_wr_findings *f)
{
    /* The copy of an undo snapshot's PV continues the list of that PV. */
    const char *old = dc_json_str(taken, "volumeName");
    const char *list =
        get_sources(old ? json_object_get(f->volumes, old)
                        : dc_wr_find_volume_of(f, dc_json_text_or_empty(volume, "claimName")));
    char buffer[SOURCE_SIZE], text[SOURCES_SIZE];
    const char *source =
        dc_json_at(restore, "spec.move") && get_move_state(restore, volume, f) == MOVED_BY_OTHER
            ? identify_move(restore, MOVE_AGAIN, buffer)
            : identify_source(restore, f->snapshot, buffer);
    size_t used = (size_t)snprintf(text, sizeof text, "%s", source);

    if (dc_json_bool(volume, "reused"))
        return true;
    for (size_t len; (len = find_next_source(&list)) > 0 && used + len + 1 < sizeof text;
         list += len)
        if (!is_source(list, len, source))
            used += (size_t)snprintf(text + used, sizeof text - used, ",%.*s", (int)len, list);
    return dc_json_put(volume, "restoredFrom", json_string(text));
}

/* --- The check --- */

static bool refuse_repeat(const json_t *restore, const json_t *volume, struct dc_ws_refusal *r)
{
    const char *claim = dc_json_text_or_empty(volume, "claimName");
    const char *backup = dc_json_str(restore, "spec.backup.name");

    if (dc_json_at(restore, "spec.move"))
        return dc_ws_refuse(r, "AlreadyRestored",
                            "a move with this name and destination has already moved PVC %s. "
                            "To move it again, choose another name",
                            claim);
    return dc_ws_refuse(r, "AlreadyRestored",
                        "%s %.100s has already been restored to PVC %.100s. To restore it "
                        "again and discard what was written since, add --again, or list the "
                        "PVC's UID %s in spec.replaceClaimUIDs",
                        backup ? "backup" : "snapshot",
                        backup ? backup : dc_json_text_or_empty(restore, "spec.snapshotName"),
                        claim, dc_json_text_or_empty(volume, "replacedUID"));
}

static bool has_received_source(const json_t *restore, const json_t *volume,
                                const struct dc_wr_findings *f)
{
    char buffer[SOURCE_SIZE];

    if (dc_json_at(restore, "spec.move"))
        return get_move_state(restore, volume, f) >= MOVED_BY_SAME;
    return has_source(dc_wr_find_volume_of(f, dc_json_text_or_empty(volume, "claimName")),
                      identify_source(restore, f->snapshot, buffer));
}

bool dc_wr_check_repeat(const json_t *status, const json_t *restore,
                        const struct dc_wr_findings *f, struct dc_ws_refusal *r)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        if (has_received_source(restore, volume, f) &&
            !dc_json_strings_contain(dc_json_at(restore, "spec.replaceClaimUIDs"),
                                     dc_json_text_or_empty(volume, "replacedUID")))
            return refuse_repeat(restore, volume, r);
    return true;
}

/* --- Restores of earlier releases --- */

static bool is_unrecorded(const json_t *volume)
{
    return !dc_json_at(volume, "restoredFrom") && !dc_json_bool(volume, "reused");
}

static bool has_unrecorded_volume(const struct dc_runtime_config *config, const json_t *restore)
{
    const json_t *volume;
    size_t i;

    (void)config;
    json_array_foreach (dc_json_at(restore, "status.volumes"), i, volume)
        if (is_unrecorded(volume))
            return dc_json_text_is(restore, "status.phase", "Succeeded");
    return false;
}

/* Returns the restore's snapshot, but not a later one of the same name. */
static const json_t *find_restored_snapshot(struct dc_view *v, const json_t *restore)
{
    const json_t *snapshot = dc_view_get(v, DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(restore),
                                         dc_json_str(restore, "spec.snapshotName"));

    return strcmp(dc_json_text_or_empty(snapshot, "metadata.creationTimestamp"),
                  dc_json_text_or_empty(restore, "status.startTime")) <= 0
               ? snapshot
               : NULL;
}

/* These releases protected only moved PVCs from a forced apply. */
static void protect_claim_in_new_class(struct dc_view *v, const json_t *restore,
                                       const json_t *volume, struct dc_outcome *out)
{
    const json_t *claim =
        dc_view_get(v, DC_KUBE_PVC, dc_namespace(restore), dc_json_str(volume, "claimName"));

    if (dc_json_at(restore, "spec.storageClassName") && !dc_json_at(volume, "originalName") &&
        json_equal(dc_json_at(claim, "spec.volumeName"), dc_json_at(volume, "volumeName")) &&
        !dc_json_at(restore, "spec.move") && !dc_json_annotation(claim, DC_WR_ANNOTATION_MOVED))
        dc_merge(out, DC_KUBE_PVC, claim,
                 json_pack("{s{s{ss}}}", "metadata", "annotations", DC_WR_ANNOTATION_MOVED,
                           "spec.storageClassName"));
}

/* The PV's annotation also records that this has been done. */
static void annotate_volumes(struct dc_view *v, const json_t *restore, void *state,
                             struct dc_outcome *out)
{
    char buffer[SOURCE_SIZE];
    const char *source = identify_source(restore, find_restored_snapshot(v, restore), buffer);
    const json_t *volume;
    size_t i;

    (void)state;
    json_array_foreach (dc_json_at(restore, "status.volumes"), i, volume) {
        const json_t *pv = dc_view_get(v, DC_KUBE_PV, NULL, dc_json_str(volume, "volumeName"));

        if (!pv || !is_unrecorded(volume) ||
            dc_json_annotation(pv, DC_WR_ANNOTATION_RESTORED_FROM))
            continue;
        protect_claim_in_new_class(v, restore, volume, out);
        dc_merge(out, DC_KUBE_PV, pv,
                 json_pack("{s{s{ss}}}", "metadata", "annotations",
                           DC_WR_ANNOTATION_RESTORED_FROM, source));
    }
}

const struct dc_reconciler dc_wr_earlier_restore_reconciler = {
    .kind = DC_KUBE_WORKLOADRESTORE,
    .selects = has_unrecorded_volume,
    .log_key = "restore",
    .reconcile = annotate_volumes,
};
