// SPDX-License-Identifier: Apache-2.0
/* files/single_file_tar.c - reads the first headers of a tar. */
#include "files/single_file_tar.h"

#include <stdio.h>
#include <string.h>

#include "archive/entry_path.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "decode/tar_reader.h"

/*
 * Replaces `path` with `name`, or returns false if `name` is not under it. An invalid name is
 * kept as it is, for the file list to reject.
 */
static bool extend_common_path(const char *name, char path[PATH_MAX])
{
    const size_t len = strlen(path);
    struct dc_err ignored = {0};
    char clean[PATH_MAX];

    if (entry_path_clean(name + strspn(name, "/"), clean, &ignored) != 0)
        (void)snprintf(clean, sizeof clean, "%s", name);
    if (len > 0 && (strncmp(clean, path, len) != 0 || clean[len] != '/'))
        return false;
    memcpy(path, clean, sizeof clean);
    return true;
}

bool single_file_find(const char *start, size_t len, uint64_t layer_bytes,
                      struct single_file *ret)
{
    DC_AUTO(dc_tar_done) struct dc_tar tar = {.type = DC_TAR_DIRECTORY};
    struct dc_err ignored = {0};
    size_t at = 0, used = 0;

    len = DC_MIN(len, (size_t)DC_MIN(layer_bytes, (uint64_t)SINGLE_HEAD_MAX));
    ret->path[0] = '\0';
    while (tar.type == DC_TAR_DIRECTORY) {
        if (dc_tar_read(&tar, start + at, len - at, &used, &ignored) != DC_TAR_ENTRY ||
            !extend_common_path(tar.path, ret->path))
            return false;
        /* A list of files cannot carry the mode of a directory. */
        if (tar.type == DC_TAR_DIRECTORY && ret->path[0] && (tar.mode & 05) != 05)
            return false;
        at += used;
    }
    if (tar.type != DC_TAR_FILE || !ret->path[0] || tar.left > layer_bytes - at ||
        layer_bytes - at - tar.left > SINGLE_TAIL_MAX)
        return false;
    ret->size = tar.left;
    ret->frame = (struct file_frame){.head_len = at,
                                     .tail_len = (size_t)(layer_bytes - at - tar.left),
                                     .mode = tar.mode,
                                     .has_root_group = tar.has_root_group};
    return true;
}
