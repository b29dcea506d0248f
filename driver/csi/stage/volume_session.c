// SPDX-License-Identifier: Apache-2.0
/* csi/stage/volume_session.c - a volume's records and open image during one node operation. */
#include "csi/stage/volume_session.h"

#include <errno.h>
#include <string.h>

#include "csi/system/loop_device.h"

void dc_session_done(struct dc_session *session)
{
    dc_locations_free(&session->locations);
    if (session->image >= 0)
        (void)close(session->image);
}

int dc_session_init(struct dc_session *session, struct dc_csi_store *store, const char *id,
                    struct dc_err *err)
{
    session->store = store;
    if (dc_store_load(store, id, &session->v, err) != 0 ||
        dc_store_open_image(store, id, &session->image, err) != 0)
        return -1;
    return dc_store_load_locations(store, id, &session->locations, err);
}

int dc_session_init_damaged(struct dc_session *session, struct dc_csi_store *store,
                            const char *id, struct dc_err *err)
{
    struct dc_err lost = {0};

    session->store = store;
    if (dc_store_load(store, id, &session->v, err) != 0)
        return -1;
    if (dc_store_open_image(store, id, &session->image, &lost) != 0 && lost.sys != ENOENT) {
        *err = lost;
        return -1;
    }
    return dc_store_load_locations(store, id, &session->locations, err);
}

/* Removes places.json. Unlike writing an empty record, this works on a full disk. */
static int erase_record(struct dc_session *session, struct dc_err *err)
{
    dc_autoclose int dir = -1;

    if (dc_object_dir_find(dc_store_volumes(session->store), session->v.id, &dir, err) != 0)
        return -1;
    if (unlinkat(dir, "places.json", 0) == 0 || errno == ENOENT)
        return 0;
    return dc_fail(err, DC_DEVICE, errno, "remove places.json");
}

int dc_session_save(struct dc_session *session, struct dc_err *err)
{
    if (!session->locations.staged.path && session->locations.n == 0)
        return erase_record(session, err);
    return dc_store_save_locations(session->store, session->v.id, &session->locations, err);
}

int dc_session_owns_mount(struct dc_session *session, const char *path,
                          const struct dc_path_info *info, bool *ret, struct dc_err *err)
{
    dev_t dev = info->is_block ? info->rdev : info->dev;
    struct dc_loop_device rw, ro;
    bool have_rw, have_ro;

    if (!info->mounted) {
        *ret = false;
        return 0;
    }
    if (session->image < 0) {
        const char *staged = session->locations.staged.path;

        *ret = dc_is_loop_device(dev) && (dc_locations_at(&session->locations, path) ||
                                          (staged && strcmp(staged, path) == 0));
        return 0;
    }
    if (dc_loop_device_find(session->image, false, &rw, &have_rw, err) != 0 ||
        dc_loop_device_find(session->image, true, &ro, &have_ro, err) != 0)
        return -1;
    /*
     * Trust the record for shared directories and for device nodes. A bind-mounted node remains
     * even after its loop device is detached.
     */
    const bool trusts_record = session->v.parameters.directory[0] ||
                               session->v.parameters.view_of[0] ||
                               (info->is_block && dc_is_loop_device(dev));

    *ret = (have_rw && dev == rw.rdev) || (have_ro && dev == ro.rdev) ||
           (trusts_record && dc_locations_at(&session->locations, path));
    return 0;
}

int dc_session_check_path(struct dc_session *session, const char *path, struct dc_err *err)
{
    struct dc_path_info info;
    bool ours;

    if (dc_path_inspect(path, &info, err) != 0)
        return -1;
    if (!info.mounted)
        return 0;
    if (dc_session_owns_mount(session, path, &info, &ours, err) != 0)
        return -1;
    if (!ours)
        return dc_fail(err, DC_PRECONDITION, 0, "%s is a mount point of something else", path);
    return 0;
}

int dc_session_unmount(struct dc_session *session, const char *path, struct dc_err *err)
{
    if (dc_session_check_path(session, path, err) != 0)
        return -1;
    return dc_unmount_path(path, err);
}

int dc_session_drop_stale_targets(struct dc_session *session, struct dc_err *err)
{
    for (size_t i = session->locations.n; i-- > 0;) {
        const char *path = session->locations.published[i].path;
        struct dc_path_info info;
        bool ours;

        if (dc_path_inspect(path, &info, err) != 0 ||
            dc_session_owns_mount(session, path, &info, &ours, err) != 0)
            return -1;
        if (!ours)
            dc_locations_drop(&session->locations, path);
    }
    return 0;
}

static int take_down_devices(struct dc_session *session, struct dc_err *err)
{
    if (session->image < 0) {
        dc_loop_device_sweep_deleted(dc_store_volumes(session->store)->path);
        return 0;
    }
    if (fsync(session->image) != 0)
        return dc_fail(err, DC_DEVICE, errno, "flush the image of volume %s", session->v.id);
    if (dc_loop_device_detach(session->image, true, err) != 0)
        return -1;
    return dc_loop_device_detach(session->image, false, err);
}

int dc_session_unstage(struct dc_session *session, struct dc_err *err)
{
    if (session->locations.staged.path && !session->locations.staged.block &&
        dc_session_unmount(session, session->locations.staged.path, err) != 0)
        return -1;
    if (take_down_devices(session, err) != 0)
        return -1;
    dc_locations_stage(&session->locations, NULL);
    return dc_session_save(session, err);
}
