// SPDX-License-Identifier: Apache-2.0
/* copy/disk_file.c - checks the directory for disk.img, and applies the recorded metadata. */
#include "copy/disk_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/system/files.h"
#include "base/system/required_memory.h"
#include "decant/cleanup.h"

static int check_empty(const char *directory, const char *file, struct dc_err *err)
{
    dc_autofree char *part = dc_xcheck(dc_part_file_find(file));
    DC_AUTO(dc_dir_close_at) DIR *dir = opendir(directory);
    const struct dirent *e;

    if (!dir)
        return dc_fail(err, DC_DEVICE, errno, "read the directory %s", directory);
    while (errno = 0, (e = readdir(dir)) != NULL) {
        if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0 &&
            strcmp(e->d_name, "lost+found") != 0 &&
            strcmp(e->d_name, strrchr(part, '/') + 1) != 0)
            return dc_fail(err, DC_NOT_EMPTY, 0,
                           "%s is not empty: it contains %s. Restore the backup into an empty "
                           "directory",
                           directory, e->d_name);
    }
    return errno == 0 ? 0 : dc_fail(err, DC_DEVICE, errno, "read the directory %s", directory);
}

/* `owner` is NULL or a valid "UID:GID". */
static struct dc_file_stat override_stat(struct dc_file_stat s, const char *owner,
                                         uint32_t mode)
{
    char *colon;

    if (owner) {
        s.uid = (uint32_t)strtoul(owner, &colon, 10);
        s.gid = (uint32_t)strtoul(colon + 1, NULL, 10);
        s.mode &= ~(uint32_t)(S_ISUID | S_ISGID);
    }
    s.mode = mode ? mode : s.mode;
    return s;
}

int copy_disk_file_begin(struct copy_disk_file *d, const struct dc_disk_file_record *record,
                         const struct dc_fill_spec *spec, struct copy_target *target,
                         struct dc_err *err)
{
    dc_autofree char *file = dc_xasprintf("%s/" DC_IMAGE_NAME, target->path);

    if (check_empty(target->path, file, err) != 0)
        return -1;
    *d = (struct copy_disk_file){
        .directory = target->path,
        .file = override_stat(record->file, spec->owner, spec->file_mode),
        .root = override_stat(record->directory, spec->owner, spec->directory_mode)};
    target->kind = DC_TARGET_FILE;
    target->path = dc_steal(file);
    return 0;
}

/*
 * Sets the owner as far as that is permitted, and returns the mode for the resulting one. With
 * another group, the group and all others get only the access that both had.
 */
static mode_t set_owner(struct copy_disk_file *d, int fd, const struct dc_file_stat *s)
{
    const mode_t shared = s->mode & s->mode >> 3 & S_IRWXO;

    if (fchown(fd, s->uid, s->gid) == 0)
        return s->mode & 07777;
    d->lacks_owner = true;
    if (fchown(fd, (uid_t)-1, s->gid) == 0)
        return s->mode & 01777;
    return (s->mode & (S_ISVTX | S_IRWXU)) | shared << 3 | shared;
}

static int set_mode_and_time(int fd, mode_t mode, const struct dc_file_stat *s)
{
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, {s->mtime_s, s->mtime_ns}};

    return fchmod(fd, mode) == 0 && futimens(fd, times) == 0 ? fsync(fd) : -1;
}

int copy_disk_file_commit(struct copy_disk_file *d, struct dc_replacement *file,
                          struct dc_err *err)
{
    dc_autoclose int dir = open(d->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const int fd = file->part.fd;
    const mode_t mode = set_owner(d, fd, &d->file);

    /* The recorded mode would enable an ACL that the file has inherited from the directory. */
    (void)fremovexattr(fd, "system.posix_acl_access");
    /* The commit needs a writable file. */
    if (dir < 0 || set_mode_and_time(fd, mode | S_IWUSR, &d->file) != 0)
        return dc_fail(err, DC_DEVICE, errno, "set the permissions of " DC_IMAGE_NAME);
    if (dc_replacement_commit(file, NULL, err) != 0)
        return -1;
    if (set_mode_and_time(fd, mode, &d->file) != 0)
        return dc_fail(err, DC_DEVICE, errno, "set the permissions of " DC_IMAGE_NAME);
    /* The root of a share may belong to another user, and is then left unchanged. */
    if (set_mode_and_time(dir, set_owner(d, dir, &d->root), &d->root) != 0 && errno != EPERM)
        return dc_fail(err, DC_DEVICE, errno, "set the permissions of %s", d->directory);
    return 0;
}

void copy_disk_file_done(struct copy_disk_file *d)
{
    free(dc_steal(d->directory));
}
