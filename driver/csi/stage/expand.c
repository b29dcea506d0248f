// SPDX-License-Identifier: Apache-2.0
/* csi/stage/expand.c - online volume expansion. */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "base/system/files.h"
#include "csi/request.h"
#include "csi/stage/stage.h"
#include "csi/stage/volume_session.h"
#include "csi/store/store.h"
#include "csi/system/filesystem.h"
#include "csi/system/loop_device.h"

static int get_image_size(int image, const char *id, uint64_t *ret, struct dc_err *err)
{
    struct stat st;

    if (fstat(image, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "stat of the image of volume %s", id);
    *ret = (uint64_t)st.st_size;
    return 0;
}

int dc_expand_undo(int image, uint64_t size, struct dc_err *err)
{
    if (lseek(image, (off_t)size, SEEK_DATA) >= 0)
        return dc_fail(err, DC_PRECONDITION, 0, "the image has data beyond its recorded size");
    if (errno != ENXIO)
        return dc_fail(err, DC_DEVICE, errno, "look for data past the end of a volume");
    if (ftruncate(image, (off_t)size) != 0 || fsync(image) != 0)
        return dc_fail(err, dc_file_error_kind(errno), errno, "truncate an image to %llu bytes",
                       (unsigned long long)size);
    return 0;
}

/*
 * Grows the image before updating the record, so that the recorded size never exceeds the real
 * one.
 */
static int grow_image(struct dc_csi_store *store, struct dc_volume *v, int image,
                      struct dc_capacity to, struct dc_err *err)
{
    struct dc_volume grown = *v;
    struct dc_err ignored = {0};
    uint64_t now;

    if (get_image_size(image, v->id, &now, err) != 0)
        return -1;
    if (now < v->size)
        return dc_fail(
            err, DC_CORRUPT, 0,
            "the image of volume %s has %llu bytes instead of %llu: it was cut short "
            "by another program, restore it",
            v->id, (unsigned long long)now, (unsigned long long)v->size);
    if (now < to.size && (ftruncate(image, (off_t)to.size) != 0 || fsync(image) != 0))
        return dc_fail(err, dc_file_error_kind(errno), errno, "grow volume %s to %llu bytes",
                       v->id, (unsigned long long)to.size);
    grown.size = to.size;
    grown.capacity = to.capacity;
    if (dc_store_save(store, &grown, err) != 0) {
        /* If this fails, the next start retries. */
        (void)dc_expand_undo(image, v->size, &ignored);
        return dc_wrap(err, "grow volume %s", v->id);
    }
    *v = grown;
    return 0;
}

int dc_expand_image(struct dc_csi_store *store, const char *id,
                    const Csi__V1__CapacityRange *range, uint64_t *ret_capacity,
                    struct dc_err *err)
{
    dc_autosession struct dc_session session = {.image = -1};
    struct dc_capacity to;

    if (dc_session_init(&session, store, id, err) != 0)
        return -1;
    const Csi__V1__CapacityRange rounded = dc_parameters_round(&session.v.parameters, range);
    if (dc_capacity_grow(&rounded, (struct dc_capacity){session.v.size, session.v.capacity},
                         &to, err) != 0)
        return -1;
    if (to.capacity > session.v.capacity &&
        (dc_disk_space_check(store, 0, err) != 0 ||
         grow_image(store, &session.v, session.image, to, err) != 0))
        return -1;
    *ret_capacity = session.v.capacity;
    return 0;
}

/*
 * Finds the staging or target location at `path`, or fails with DC_NOT_FOUND. Nothing is
 * mounted at a Block volume's staging path.
 */
static int find_location(struct dc_session *session, const char *path,
                         const struct dc_csi_location **ret, struct dc_err *err)
{
    const struct dc_csi_location *staged = &session->locations.staged;
    const struct dc_csi_location *place = dc_locations_at(&session->locations, path);
    struct dc_path_info info = {0};
    bool ours = false;

    if (!place && staged->path && strcmp(staged->path, path) == 0)
        place = staged;
    if (place && place == staged && staged->block)
        ours = true;
    else if (place && (dc_path_inspect(path, &info, err) != 0 ||
                       dc_session_owns_mount(session, path, &info, &ours, err) != 0))
        return -1;
    if (!ours)
        return dc_fail(err, DC_NOT_FOUND, 0, "volume %s is not at %s", session->v.id, path);
    *ret = place;
    return 0;
}

int dc_expand_at_path(struct dc_csi_store *store, const char *id, const char *path,
                      const Csi__V1__CapacityRange *range, uint64_t *ret_capacity,
                      struct dc_err *err)
{
    dc_autosession struct dc_session session = {.image = -1};
    const struct dc_csi_location *place;

    if (dc_session_init(&session, store, id, err) != 0 ||
        find_location(&session, path, &place, err) != 0)
        return -1;
    if (!dc_capacity_fits(range, session.v.capacity) &&
        (uint64_t)range->required_bytes > session.v.capacity)
        return dc_fail(err, DC_NO_SPACE, 0,
                       "volume %s has %llu bytes, but %lld were requested: call "
                       "ControllerExpandVolume first",
                       id, (unsigned long long)session.v.capacity,
                       (long long)range->required_bytes);
    if (!dc_capacity_fits(range, session.v.capacity))
        return dc_fail(err, DC_NO_SPACE, 0,
                       "volume %s has %llu bytes, and cannot shrink to %lld", id,
                       (unsigned long long)session.v.capacity, (long long)range->limit_bytes);
    if (dc_loop_device_refresh(session.image, false, err) != 0 ||
        dc_loop_device_refresh(session.image, true, err) != 0)
        return -1;
    /* Use the staging path, because a target may be a read-only bind mount. */
    if (!place->block &&
        dc_grow_fs(session.locations.staged.path ? session.locations.staged.path : path,
                   session.v.fs, session.v.size, err) != 0)
        return dc_wrap(err, "volume %s", id);
    *ret_capacity = session.v.capacity;
    return 0;
}
