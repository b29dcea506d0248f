// SPDX-License-Identifier: Apache-2.0
/*
 * csi/stage/emulated_quirks.c - emulates other drivers' leftover data, shared directories and
 * lossy clones.
 */
#include "csi/stage/emulated_quirks.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include "base/system/files.h"
#include "decant/cleanup.h"

int dc_simulate_old_data(const struct dc_store *store, const struct dc_volume *v, uint64_t from,
                         struct dc_err *err)
{
    static const char old[] = "data of a volume that was deleted";
    dc_autoclose int image = -1;

    if (dc_store_open_image(store, v->id, &image, err) != 0)
        return -1;
    if (dc_file_write_at(image, old, sizeof old, (from + v->size) / 2) != sizeof old ||
        dc_file_write_at(image, old, sizeof old, v->size - sizeof old) != sizeof old)
        return dc_fail(err, dc_file_error_kind(errno), errno, "write old data to volume %s",
                       v->id);
    return 0;
}

int dc_shared_directory(const struct dc_store *store, const struct dc_volume *v, char *ret,
                        size_t size, struct dc_err *err)
{
    (void)snprintf(ret, size, "%s/../shared-%s", dc_store_volumes(store)->path,
                   v->parameters.directory);
    if ((mkdir(ret, 0777) != 0 && errno != EEXIST) || chmod(ret, 0777) != 0)
        return dc_fail(err, dc_file_error_kind(errno), errno, "create %s", ret);
    return 0;
}

static int remove_attributes(const char *path, const struct stat *st, int type, struct FTW *at)
{
    char names[4096];
    const ssize_t len = llistxattr(path, names, sizeof names);

    (void)st, (void)type, (void)at;
    for (ssize_t i = 0; i < len; i += (ssize_t)strlen(names + i) + 1)
        (void)lremovexattr(path, names + i); /* Security labels cannot be removed. */
    return 0;
}

int dc_simulate_lossy_restore(const struct dc_store *store, struct dc_volume *v,
                              const char *path, struct dc_err *err)
{
    if (!v->parameters.lossy || !v->source[0])
        return 0;
    if (nftw(path, remove_attributes, 16, FTW_PHYS | FTW_MOUNT) != 0)
        return dc_fail(err, DC_DEVICE, errno, "walk volume %s", v->id);
    v->parameters.lossy = false;
    return dc_store_save(store, v, err);
}
