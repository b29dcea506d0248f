// SPDX-License-Identifier: Apache-2.0
/*
 * csi/store/object_dir.c - object directories that are created and deleted atomically by
 * rename.
 */
#include "csi/store/object_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/system/files.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "csi/system/loop_device.h"
#include "decant/log.h"

#define NEW ".new"
#define DEL ".del"

/* Room for an ID with a ".new" or ".del" suffix. */
#define NAME_SIZE (DC_VOLUME_ID + 8)

static bool id_ok(const struct dc_object_dir *objects, const char *id)
{
    return dc_id_ok(objects->prefix, id);
}

int dc_object_dir_open(struct dc_object_dir *objects, int top, const char *dir,
                       const char *name, const char *what, const char *prefix,
                       struct dc_err *err)
{
    dc_autofree char *path = dc_xasprintf("%s/%s", dir, name);

    if (mkdirat(top, name, 0700) != 0 && errno != EEXIST)
        return dc_fail(err, dc_file_error_kind(errno), errno, "make %s", path);
    int fd = openat(top, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return dc_fail(err, DC_DEVICE, errno, "open %s", path);
    *objects = (struct dc_object_dir){
        .what = what, .prefix = prefix, .path = dc_steal(path), .dir = fd};
    return 0;
}

void dc_object_dir_close(struct dc_object_dir *objects)
{
    if (!objects->path)
        return;
    (void)close(objects->dir);
    free(objects->path);
    *objects = (struct dc_object_dir){0};
}

int dc_object_dir_check_present(const struct dc_object_dir *objects, struct dc_err *err)
{
    struct stat now, then;

    if (stat(objects->path, &now) == 0 && fstat(objects->dir, &then) == 0 &&
        now.st_dev == then.st_dev && now.st_ino == then.st_ino)
        return 0;
    return dc_fail(err, DC_UNAVAILABLE, 0,
                   "the data directory %s is gone or was replaced: mount its disk again, then "
                   "restart the driver",
                   objects->path);
}

int dc_object_dir_find(const struct dc_object_dir *objects, const char *id, int *ret_dir,
                       struct dc_err *err)
{
    int fd = -1;

    if (dc_object_dir_check_present(objects, err) != 0)
        return -1;
    if (id_ok(objects, id))
        fd = openat(objects->dir, id, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0 && id_ok(objects, id) && errno != ENOENT)
        return dc_fail(err, DC_DEVICE, errno, "open %s/%s", objects->path, id);
    if (fd < 0)
        return dc_fail(err, DC_NOT_FOUND, 0, "%s %.*s is not on this node", objects->what,
                       DC_CSI_TEXT_MAX, id);
    *ret_dir = fd;
    return 0;
}

int dc_object_dir_read_meta(const struct dc_object_dir *objects, const char *id, char **ret,
                            struct dc_err *err)
{
    dc_autofree char *text = NULL;
    dc_autoclose int dir = -1;

    if (dc_object_dir_find(objects, id, &dir, err) != 0)
        return -1;
    if (dc_file_read(dir, "meta.json", DC_RECORD_MAX, &text, err) != 0)
        return dc_wrap(err, "%s %s", objects->what, id);
    if (!text)
        return dc_fail(err, DC_CORRUPT, 0, "%s %s has no meta.json in %s", objects->what, id,
                       objects->path);
    *ret = dc_steal(text);
    return 0;
}

int dc_object_dir_set_meta(const struct dc_object_dir *objects, const char *id,
                           const char *meta, struct dc_err *err)
{
    dc_autoclose int dir = -1;

    if (dc_object_dir_find(objects, id, &dir, err) != 0)
        return -1;
    return dc_file_write(dir, "meta.json", meta, err);
}

int dc_object_dir_open_image(const struct dc_object_dir *objects, const char *id, int flags,
                             int *ret_fd, struct dc_err *err)
{
    dc_autoclose int dir = -1;

    if (dc_object_dir_find(objects, id, &dir, err) != 0)
        return -1;
    int fd = openat(dir, "image", flags | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0)
        return dc_fail(err, errno == ENOENT ? DC_CORRUPT : DC_DEVICE, errno,
                       "open the image of %s %s in %s", objects->what, id, objects->path);
    *ret_fd = fd;
    return 0;
}

/* --- Creating and removing --- */

int dc_object_dir_begin(const struct dc_object_dir *objects, const char *id, int *ret_dir,
                        struct dc_err *err)
{
    char name[NAME_SIZE];

    if (dc_object_dir_abandon(objects, id, err) != 0)
        return -1;
    (void)snprintf(name, sizeof name, "%s" NEW, id);
    if (mkdirat(objects->dir, name, 0700) != 0)
        return dc_fail(err, dc_file_error_kind(errno), errno, "make %s/%s", objects->path,
                       name);
    int dir = openat(objects->dir, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir < 0)
        return dc_fail(err, DC_DEVICE, errno, "open %s/%s", objects->path, name);
    *ret_dir = dir;
    return 0;
}

int dc_object_dir_make_image(int dir, int *ret_fd, struct dc_err *err)
{
    int fd = openat(dir, "image", O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    if (fd < 0)
        return dc_fail(err, dc_file_error_kind(errno), errno, "create the image");
    *ret_fd = fd;
    return 0;
}

int dc_object_dir_commit(const struct dc_object_dir *objects, const char *id, const char *meta,
                         struct dc_err *err)
{
    char name[NAME_SIZE];

    if (dc_object_dir_check_present(objects, err) != 0)
        return -1;
    (void)snprintf(name, sizeof name, "%s" NEW, id);
    dc_autoclose int dir = openat(objects->dir, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir < 0)
        return dc_fail(err, DC_DEVICE, errno, "open %s/%s", objects->path, name);
    if (dc_file_write(dir, "meta.json", meta, err) != 0)
        return -1;
    if (renameat(objects->dir, name, objects->dir, id) != 0)
        return dc_fail(err, dc_file_error_kind(errno), errno, "rename %s/%s", objects->path,
                       name);
    return dc_dir_sync(objects->dir, err);
}

/* Detaches the loop devices of the image in directory `name`, if there is one. */
static int detach_loop_devices(const struct dc_object_dir *objects, const char *name,
                               struct dc_err *err)
{
    char path[NAME_SIZE + sizeof "/image"];

    (void)snprintf(path, sizeof path, "%s/image", name);
    dc_autoclose int fd = openat(objects->dir, path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0 && (errno == ENOENT || errno == ENOTDIR))
        return 0;
    if (fd < 0)
        return dc_fail(err, DC_DEVICE, errno, "open %s/%s", objects->path, path);
    if (dc_loop_device_detach(fd, true, err) != 0 || dc_loop_device_detach(fd, false, err) != 0)
        return dc_wrap(err, "%s/%s", objects->path, name);
    return 0;
}

int dc_object_dir_detach(const struct dc_object_dir *objects, const char *id,
                         struct dc_err *err)
{
    return id_ok(objects, id) ? detach_loop_devices(objects, id, err) : 0;
}

static int erase_object(const struct dc_object_dir *objects, const char *name,
                        struct dc_err *err)
{
    if (detach_loop_devices(objects, name, err) != 0)
        return -1;
    return dc_dir_erase(objects->dir, name, err);
}

int dc_object_dir_abandon(const struct dc_object_dir *objects, const char *id,
                          struct dc_err *err)
{
    char name[NAME_SIZE];

    if (dc_object_dir_check_present(objects, err) != 0)
        return -1;
    (void)snprintf(name, sizeof name, "%s" NEW, id);
    return dc_dir_erase(objects->dir, name, err);
}

int dc_object_dir_remove(const struct dc_object_dir *objects, const char *id,
                         struct dc_err *err)
{
    char del[NAME_SIZE];

    if (dc_object_dir_check_present(objects, err) != 0)
        return -1;
    if (!id_ok(objects, id))
        return 0;
    (void)snprintf(del, sizeof del, "%s" DEL, id);
    if (erase_object(objects, del, err) != 0 || detach_loop_devices(objects, id, err) != 0)
        return -1;
    if (renameat(objects->dir, id, objects->dir, del) != 0) {
        if (errno == ENOENT)
            return 0;
        return dc_fail(err, dc_file_error_kind(errno), errno, "rename %s/%s", objects->path,
                       id);
    }
    if (dc_dir_sync(objects->dir, err) != 0)
        return -1;
    return erase_object(objects, del, err);
}

/* --- Listing and crash cleanup --- */

struct listing {
    const struct dc_object_dir *objects;
    struct dc_ids ids;
};

static int add_id(void *arg, const char *name, struct dc_err *err)
{
    struct listing *l = arg;

    (void)err;
    if (!id_ok(l->objects, name))
        return 0;
    l->ids.id = dc_xreallocarray(l->ids.id, l->ids.n + 1, sizeof *l->ids.id);
    (void)snprintf(l->ids.id[l->ids.n++], DC_VOLUME_ID, "%s", name);
    return 0;
}

static int compare_ids(const void *a, const void *b)
{
    return strcmp(a, b);
}

int dc_object_dir_list(const struct dc_object_dir *objects, struct dc_ids *ret,
                       struct dc_err *err)
{
    struct listing l = {.objects = objects};

    if (dc_object_dir_check_present(objects, err) != 0)
        return -1;
    if (dc_dir_each(objects->dir, add_id, &l, err) != 0) {
        dc_ids_free(&l.ids);
        return -1;
    }
    if (l.ids.n > 0)
        qsort(l.ids.id, l.ids.n, sizeof *l.ids.id, compare_ids);
    *ret = l.ids;
    return 0;
}

void dc_ids_free(struct dc_ids *ids)
{
    free(ids->id);
    *ids = (struct dc_ids){0};
}

struct object_sweep {
    const struct dc_object_dir *objects;
    int (*each)(void *arg, const char *id, struct dc_err *err);
    void *arg;
};

static int sweep_object(void *arg, const char *name, struct dc_err *err)
{
    const struct object_sweep *s = arg;
    struct dc_err own = {0};
    int rc = 0;

    (void)err;
    if (dc_ends_with(name, NEW) || dc_ends_with(name, DEL))
        rc = erase_object(s->objects, name, &own);
    else if (id_ok(s->objects, name))
        rc = s->each(s->arg, name, &own);
    if (rc != 0)
        dc_log_err(DC_LOG_WARN, "csi",
                   "ignoring: cannot remove leftovers from the data directory", &own,
                   (const struct dc_field[]){{"name", name}, {NULL, NULL}});
    return 0;
}

int dc_object_dir_sweep(const struct dc_object_dir *objects,
                        int (*each)(void *arg, const char *id, struct dc_err *err), void *arg,
                        struct dc_err *err)
{
    struct object_sweep s = {objects, each, arg};

    if (dc_dir_each(objects->dir, sweep_object, &s, err) != 0)
        return dc_wrap(err, "sweep %s", objects->path);
    return 0;
}
