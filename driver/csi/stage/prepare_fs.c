// SPDX-License-Identifier: Apache-2.0
/*
 * csi/stage/prepare_fs.c - formats an empty volume, and grows the file system of a restored
 * one.
 */
#include "csi/stage/prepare_fs.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "csi/system/filesystem.h"

/*
 * Detects the file system of a volume that has none recorded. Leaves `v->fs` empty for a blank
 * volume.
 */
static int detect_content(struct dc_volume *v, int image, struct dc_err *err)
{
    enum dc_content content;

    if (dc_content_probe(image, &content, err) != 0)
        return -1;
    switch (content) {
    case DC_CONTENT_EMPTY:
        return 0;
    case DC_CONTENT_EXT:
        (void)snprintf(v->fs, sizeof v->fs, "ext4"); /* ext4 also mounts ext2 and ext3. */
        return 0;
    case DC_CONTENT_XFS:
        (void)snprintf(v->fs, sizeof v->fs, "xfs");
        return 0;
    case DC_CONTENT_OTHER:
        break;
    }
    return dc_fail(
        err, DC_PRECONDITION, 0,
        "volume %s holds data that is neither ext4 nor xfs: it cannot be mounted, and is not "
        "formatted over; use it as a block volume",
        v->id);
}

static int make_fs(struct dc_csi_store *store, struct dc_volume *v, int image,
                   const char *device, const char *fs, struct dc_err *err)
{
    if (strcmp(fs, "xfs") == 0 && v->size < DC_XFS_MIN_BYTES)
        return dc_fail(err, DC_NO_SPACE, 0, "volume %s has %llu bytes, xfs needs %llu", v->id,
                       (unsigned long long)v->size, DC_XFS_MIN_BYTES);

    (void)snprintf(v->formatting, sizeof v->formatting, "%s", fs);
    if (dc_store_save(store, v, err) != 0 || dc_make_fs(fs, device, image, err) != 0)
        return dc_wrap(err, "format volume %s", v->id);
    if (fsync(image) != 0)
        return dc_fail(err, DC_DEVICE, errno, "flush the image of volume %s", v->id);
    (void)snprintf(v->fs, sizeof v->fs, "%s", fs);
    v->formatting[0] = '\0';
    return 0;
}

int dc_format_volume(struct dc_csi_store *store, struct dc_volume *v, int image,
                     const char *device, const char *fs, const char *default_fs,
                     struct dc_err *err)
{
    struct dc_volume now = *v;

    if (now.fs[0] == '\0' && now.formatting[0] == '\0' && detect_content(&now, image, err) != 0)
        return -1;
    if (now.fs[0] == '\0' &&
        make_fs(store, &now, image, device, fs[0] ? fs : default_fs, err) != 0)
        return -1;
    if (fs[0] != '\0' && strcmp(fs, now.fs) != 0)
        return dc_fail(err, DC_PRECONDITION, 0, "volume %s contains %s, but %s was requested",
                       v->id, now.fs, fs);
    if (strcmp(v->fs, now.fs) != 0 && dc_store_save(store, &now, err) != 0)
        return -1;
    *v = now;
    return 0;
}

/* --- After a restore from a smaller volume --- */

/* Call after growing, so that a crash at worst repeats the resize. */
static int clear_grow_flag(struct dc_csi_store *store, struct dc_volume *v, struct dc_err *err)
{
    struct dc_volume now = *v;

    now.grow = false;
    if (dc_store_save(store, &now, err) != 0)
        return -1;
    *v = now;
    return 0;
}

int dc_grow_restored_device(struct dc_csi_store *store, struct dc_volume *v, int image,
                            const char *device, struct dc_err *err)
{
    if (!v->grow || strcmp(v->fs, "ext4") != 0)
        return 0;
    if (dc_enlarge_ext4(device, image, err) != 0)
        return dc_wrap(err, "volume %s", v->id);
    return clear_grow_flag(store, v, err);
}

int dc_grow_restored_mounted(struct dc_csi_store *store, struct dc_volume *v, const char *path,
                             struct dc_err *err)
{
    if (!v->grow || strcmp(v->fs, "xfs") != 0)
        return 0;
    if (dc_grow_fs(path, v->fs, v->size, err) != 0)
        return dc_wrap(err, "volume %s", v->id);
    return clear_grow_flag(store, v, err);
}
