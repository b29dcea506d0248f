// SPDX-License-Identifier: Apache-2.0
/*
 * csi/service/cloud_disk_emulation.c - emulates the behaviour of cloud disks and Longhorn, for
 * testing clients.
 *
 * Data is always copied immediately. A slow snapshot or background restore is simulated by a
 * timestamp before which the object cannot be used.
 */
#include <string.h>

#include "base/time/clock.h"
#include "csi/service/service.h"

int64_t dc_csi_delay_end(const struct dc_volume *v, enum dc_delay delay)
{
    const uint64_t ms = v->parameters.delay_ms[delay];

    return ms > 0 ? dc_clock_wall_ms() + (int64_t)ms : 0;
}

int dc_csi_check_access_modes(const struct dc_volume *v, size_t n,
                              Csi__V1__VolumeCapability *const *caps, struct dc_err *err)
{
    for (size_t i = 0; v->parameters.single_node && i < n; i++) {
        struct dc_cap cap;

        if (dc_cap_parse("volume_capability", caps[i], &cap, err) != 0)
            return -1;
        if (cap.many_nodes)
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "volume capability not supported: the StorageClass has accessModes: "
                           "single-node");
    }
    return 0;
}

static int check_usable(const struct dc_volume *v, const char *zone, struct dc_err *err)
{
    if (v->zone[0] && strcmp(v->zone, zone) != 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "volume %s is in zone %s, and cannot be used in zone '%s'", v->id,
                       v->zone, zone);
    if (v->lost_source)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "volume %s is incomplete: %s was deleted during the restore", v->id,
                       v->source);
    if (v->restored_ms > dc_clock_wall_ms())
        return dc_fail(err, DC_BUSY, 0, "volume %s is still being restored", v->id);
    return 0;
}

int dc_csi_check_attachable(const struct dc_csi_driver *d, const struct dc_volume *v,
                            const char *node, struct dc_err *err)
{
    const struct dc_csi_served_node *served = dc_csi_find_node(d, node);

    return check_usable(v, served ? served->zone : d->nodes[0].zone, err);
}

int dc_csi_begin_restore(struct dc_csi_driver *d, struct dc_volume *v, struct dc_err *err)
{
    struct dc_snapshot snapshot;
    struct dc_volume source;

    v->restored_ms = dc_csi_delay_end(v, DC_DELAY_RESTORE);
    if (v->restored_ms > 0)
        d->has_background_restores = true;
    if (dc_volume_id_ok(v->source))
        return dc_store_load(d->store, v->source, &source, err) == 0
                   ? check_usable(&source, v->zone, err)
                   : -1;
    if (dc_snapshot_load(d->store, v->source, &snapshot, err) != 0)
        return -1;
    if (snapshot.ready_ms > dc_clock_wall_ms())
        return dc_fail(err, DC_PRECONDITION, 0, "snapshot %s is not ready to use", v->source);
    return 0;
}

static int fail_unfinished_restores(const struct dc_csi_driver *d, const char *source,
                                    struct dc_err *err)
{
    dc_autoids struct dc_ids ids = {0};
    struct dc_volume v;

    if (!d->has_background_restores)
        return 0;
    if (dc_store_list(d->store, &ids, err) != 0)
        return -1;
    for (size_t i = 0; i < ids.n; i++) {
        if (dc_store_load(d->store, ids.id[i], &v, &(struct dc_err){0}) != 0 ||
            strcmp(v.source, source) != 0 || v.restored_ms <= dc_clock_wall_ms())
            continue;
        v.lost_source = true;
        if (dc_store_save(d->store, &v, err) != 0)
            return -1;
    }
    return 0;
}

static int remove_snapshots(const struct dc_csi_driver *d, const char *volume,
                            struct dc_err *err)
{
    dc_autoids struct dc_ids ids = {0};
    struct dc_snapshot s;

    if (dc_snapshot_list(d->store, &ids, err) != 0)
        return -1;
    for (size_t i = 0; i < ids.n; i++) {
        if (dc_snapshot_load(d->store, ids.id[i], &s, &(struct dc_err){0}) != 0 ||
            strcmp(s.volume, volume) != 0 || s.group[0])
            continue;
        if (fail_unfinished_restores(d, s.id, err) != 0 ||
            dc_snapshot_remove(d->store, s.id, err) != 0)
            return -1;
    }
    return 0;
}

int dc_csi_drop_dependents(const struct dc_csi_driver *d, const char *id, struct dc_err *err)
{
    struct dc_volume v;

    if (dc_store_load(d->store, id, &v, &(struct dc_err){0}) == 0 &&
        v.parameters.owns_snapshots && remove_snapshots(d, id, err) != 0)
        return -1;
    return fail_unfinished_restores(d, id, err);
}
