// SPDX-License-Identifier: Apache-2.0
/*
 * store/directory/paths.c - maps object names to directories, and file metadata to object
 * metadata.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "base/system/files.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"
#include "decant/err.h"
#include "store/directory/directory.h"
#include "store/object.h"
#include "store/store.h"

int directory_fail(const struct dc_store_call *c, const char *doing, struct dc_err *err)
{
    const int sys = errno;
    /* DC_DEVICE would wrongly blame the disk being backed up. */
    enum dc_err_kind kind = DC_REMOTE;

    if (sys == ENOENT || sys == ENOTDIR)
        kind = DC_NOT_FOUND;
    else if (sys == EACCES || sys == EPERM || sys == EROFS)
        kind = DC_DENIED;
    else if (sys == ENOSPC || sys == EDQUOT || sys == EFBIG)
        kind = DC_NO_SPACE;
    return dc_fail(err, kind, sys, "cannot %s %s", doing, dc_store_show(c));
}

/*
 * Opens a directory, creating it and its parents durably if needed. path must end with a slash,
 * and is modified temporarily.
 */
static int make_directory(char *path)
{
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    char *slash = memrchr(path, '/', strlen(path) - 1);

    if (fd >= 0 || errno != ENOENT || !slash)
        return fd;
    const char first = slash[1];
    slash[1] = '\0';
    dc_autoclose int above = make_directory(path);
    slash[1] = first;
    if (above < 0 || (mkdir(path, 0700) != 0 && errno != EEXIST) ||
        dc_dir_sync(above, &(struct dc_err){0}) != 0)
        return -1;
    return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

int directory_open_directory(const struct dc_store_call *c, bool creates, const char **ret_name)
{
    dc_autobuf struct dc_buf path = DC_BUF(PATH_MAX);
    const char *slash = strrchr(c->name, '/');

    *ret_name = slash ? slash + 1 : c->name;
    if (!dc_store_add_directory(c, &path) ||
        !dc_buf_add(&path, c->name, (size_t)(*ret_name - c->name))) {
        errno = path.failed ? ENAMETOOLONG : ENOENT;
        return -1;
    }
    return creates ? make_directory(path.data)
                   : open(path.data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

void directory_describe(const struct stat *st, struct dc_object *ret)
{
    ret->size = (uint64_t)st->st_size;
    ret->modified_ms = st->st_mtim.tv_sec * 1000 + st->st_mtim.tv_nsec / 1000000;
    (void)snprintf(ret->etag, sizeof ret->etag, "%" PRIx64 ".%" PRIx64 ".%" PRIx64,
                   (uint64_t)st->st_ino, ret->size, (uint64_t)ret->modified_ms);
}
