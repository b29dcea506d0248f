// SPDX-License-Identifier: Apache-2.0
/*
 * csi/stage/emulated_quirks.c - emulates other drivers' leftover data, shared directories and
 * defective snapshots.
 */
#include "csi/stage/emulated_quirks.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/system/files.h"
#include "decant/cleanup.h"

int dc_simulate_old_data(const struct dc_csi_store *store, const struct dc_volume *v,
                         uint64_t from, struct dc_err *err)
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

bool dc_shows_shared_directory(const struct dc_csi_store *store, const struct dc_volume *v)
{
    struct dc_err absent = {0};
    struct dc_volume origin;

    if (v->parameters.view_of[0])
        (void)dc_store_load(store, v->parameters.view_of, &origin, &absent);
    return v->parameters.directory[0] || absent.kind == DC_NOT_FOUND;
}

int dc_shared_directory(const struct dc_csi_store *store, const struct dc_volume *v, char *ret,
                        size_t size, struct dc_err *err)
{
    (void)snprintf(ret, size, "%s/../shared-%s", dc_store_volumes(store)->path,
                   v->parameters.directory);
    if ((mkdir(ret, 0777) != 0 && errno != EEXIST) || chmod(ret, 0777) != 0)
        return dc_fail(err, dc_file_error_kind(errno), errno, "create %s", ret);
    if (v->parameters.directory[0])
        return 0;
    /*
     * The volume is a view of a snapshot whose source was deleted. Imitate the root of CephFS,
     * which ceph-csi then shows, but without exposing any real volume.
     */
    dc_autoclose int root = open(ret, O_DIRECTORY | O_CLOEXEC);

    if (root < 0 || (mkdirat(root, "volumes", 0755) != 0 && errno != EEXIST))
        return dc_fail(err, dc_file_error_kind(errno), errno, "create %s/volumes", ret);
    return 0;
}

int64_t dc_simulate_snapshot_size(const struct dc_csi_store *store, const struct dc_volume *v)
{
    dc_autoclose int image = -1;
    struct stat st;

    if (!v->parameters.reports_used_size ||
        dc_store_open_image(store, v->id, &image, &(struct dc_err){0}) != 0 ||
        fstat(image, &st) != 0)
        return 0;
    const int64_t used = DC_MAX((int64_t)st.st_blocks, (int64_t)1) * S_BLKSIZE;

    return DC_MIN(used, (int64_t)v->capacity);
}

/* --- Restores --- */

int dc_choose_restore_quirks(const struct dc_csi_store *store, struct dc_volume *v,
                             bool read_only, struct dc_err *err)
{
    struct dc_parameters *p = &v->parameters;
    const bool is_clone = dc_volume_id_ok(v->source);
    struct dc_snapshot snapshot;

    if (p->restores == DC_RESTORES_LOSSY ? read_only : is_clone)
        p->restores = DC_RESTORES_EXACT;
    if (p->restores == DC_RESTORES_REFUSED)
        return dc_fail(err, DC_UNSUPPORTED, 0, "the StorageClass has restores: refused");
    if (!p->creates_views || !read_only || is_clone)
        return 0;
    if (dc_snapshot_load(store, v->source, &snapshot, err) != 0)
        return -1;
    (void)snprintf(p->view_of, sizeof p->view_of, "%s", snapshot.volume);
    return 0;
}

bool dc_has_pending_loss(const struct dc_volume *v)
{
    return v->source[0] && v->parameters.restores != DC_RESTORES_EXACT;
}

/* Replaces the hard link at `path` with an independent copy of the file. */
static int break_hard_link(const char *path, const struct stat *st)
{
    const struct timespec times[] = {st->st_atim, st->st_mtim};
    dc_autoclose int from = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);

    if (from < 0 || unlink(path) != 0)
        return -1;
    dc_autoclose int to = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    if (to < 0)
        return -1;
    for (off_t done = 0; done < st->st_size;)
        if (sendfile(to, from, &done, (size_t)(st->st_size - done)) <= 0)
            return -1;
    if (fchown(to, st->st_uid, st->st_gid) != 0 || fchmod(to, st->st_mode & ALLPERMS) != 0)
        return -1;
    return futimens(to, times);
}

static int drop_attributes_and_links(const char *path, const struct stat *st, int type,
                                     struct FTW *at)
{
    char names[4096];
    const ssize_t len = llistxattr(path, names, sizeof names);

    (void)type, (void)at;
    for (ssize_t i = 0; i < len; i += (ssize_t)strlen(names + i) + 1)
        (void)lremovexattr(path, names + i); /* Security labels cannot be removed. */
    return S_ISREG(st->st_mode) && st->st_nlink > 1 ? break_hard_link(path, st) : 0;
}

static int drop_owners_and_modes(const char *path, const struct stat *st, int type,
                                 struct FTW *at)
{
    (void)type, (void)at;
    if (lchown(path, 0, 0) != 0)
        return -1;
    if (S_ISLNK(st->st_mode))
        return 0;
    return chmod(path, S_ISDIR(st->st_mode) ? 0755 : st->st_mode & 0755);
}

int dc_simulate_lossy_restore(const struct dc_csi_store *store, struct dc_volume *v,
                              const char *path, struct dc_err *err)
{
    if (nftw(path, drop_attributes_and_links, 16, FTW_PHYS | FTW_MOUNT) != 0 ||
        (v->parameters.restores == DC_RESTORES_ARCHIVE &&
         nftw(path, drop_owners_and_modes, 16, FTW_PHYS | FTW_MOUNT) != 0))
        return dc_fail(err, DC_DEVICE, errno, "walk volume %s", v->id);
    v->parameters.restores = DC_RESTORES_EXACT;
    return dc_store_save(store, v, err);
}
