// SPDX-License-Identifier: Apache-2.0
/* csi/store/store.c - opens the data directory and stores volumes in it. */
#include "csi/store/store.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "base/system/files.h"
#include "base/system/required_memory.h"
#include "csi/system/loop_device.h"
#include "decant/log.h"

struct dc_csi_store {
    struct dc_object_dir volumes, snapshots, groups;
    int lock;
    char boot[DC_BOOT_ID];
};

const struct dc_object_dir *dc_store_volumes(const struct dc_csi_store *store)
{
    return &store->volumes;
}

const struct dc_object_dir *dc_store_snapshots(const struct dc_csi_store *store)
{
    return &store->snapshots;
}

const struct dc_object_dir *dc_store_groups(const struct dc_csi_store *store)
{
    return &store->groups;
}

int dc_store_check_present(const struct dc_csi_store *store, struct dc_err *err)
{
    return dc_object_dir_check_present(&store->volumes, err);
}

int dc_store_free_bytes(const struct dc_csi_store *store, uint64_t *ret, struct dc_err *err)
{
    struct statvfs vfs;

    if (fstatvfs(store->volumes.dir, &vfs) != 0)
        return dc_fail(err, DC_DEVICE, errno, "free space of %s", store->volumes.path);
    *ret = (uint64_t)vfs.f_bavail * vfs.f_frsize;
    return 0;
}

int dc_store_load(const struct dc_csi_store *store, const char *id, struct dc_volume *ret,
                  struct dc_err *err)
{
    dc_autofree char *text = NULL;

    if (dc_object_dir_read_meta(&store->volumes, id, &text, err) != 0)
        return -1;
    if (dc_volume_decode(text, ret, err) != 0)
        return dc_wrap(err, "volume %s", id);
    return 0;
}

int dc_store_save(const struct dc_csi_store *store, const struct dc_volume *v,
                  struct dc_err *err)
{
    dc_autofree char *text = dc_volume_encode(v);

    if (!text)
        return dc_record_fail_encoding("volume", v->id, err);
    return dc_object_dir_set_meta(&store->volumes, v->id, text, err);
}

int dc_store_open_image(const struct dc_csi_store *store, const char *id, int *ret_fd,
                        struct dc_err *err)
{
    return dc_object_dir_open_image(&store->volumes, id, O_RDWR, ret_fd, err);
}

/* --- Creating and removing --- */

static int make_image(int dir, uint64_t size, struct dc_err *err)
{
    dc_autoclose int fd = -1;

    if (dc_object_dir_make_image(dir, &fd, err) != 0)
        return -1;
    if (ftruncate(fd, (off_t)size) != 0 || fsync(fd) != 0)
        return dc_fail(err, dc_file_error_kind(errno), errno, "create an image of %llu bytes",
                       (unsigned long long)size);
    return 0;
}

int dc_store_commit(const struct dc_csi_store *store, const struct dc_volume *v,
                    struct dc_err *err)
{
    dc_autofree char *meta = dc_volume_encode(v);

    if (!meta)
        return dc_record_fail_encoding("volume", v->id, err);
    return dc_object_dir_commit(&store->volumes, v->id, meta, err);
}

int dc_store_create(const struct dc_csi_store *store, const struct dc_volume *v,
                    struct dc_err *err)
{
    struct dc_err ignored = {0};
    dc_autoclose int dir = -1;

    if (dc_object_dir_begin(&store->volumes, v->id, &dir, err) == 0 &&
        make_image(dir, v->size, err) == 0 && dc_store_commit(store, v, err) == 0)
        return 0;
    /* Report the original error. */
    (void)dc_object_dir_abandon(&store->volumes, v->id, &ignored);
    return dc_wrap(err, "create volume %s", v->id);
}

int dc_store_remove(const struct dc_csi_store *store, const char *id, struct dc_err *err)
{
    return dc_object_dir_remove(&store->volumes, id, err);
}

/* --- Staging and target paths --- */

int dc_store_load_locations(const struct dc_csi_store *store, const char *id,
                            struct dc_locations *ret, struct dc_err *err)
{
    dc_autofree char *text = NULL;
    dc_autoclose int dir = -1;

    if (dc_object_dir_find(&store->volumes, id, &dir, err) != 0)
        return -1;
    if (dc_file_read(dir, "places.json", DC_RECORD_MAX, &text, err) != 0)
        return dc_wrap(err, "volume %s", id);
    if (!text || !text[0]) { /* The file can be empty after a power loss. */
        *ret = (struct dc_locations){0};
        return 0;
    }
    if (dc_locations_decode(text, store->boot, ret, err) != 0)
        return dc_wrap(err, "volume %s", id);
    return 0;
}

int dc_store_save_locations(const struct dc_csi_store *store, const char *id,
                            const struct dc_locations *p, struct dc_err *err)
{
    dc_autofree char *text = dc_locations_encode(p, store->boot);
    dc_autoclose int dir = -1;

    if (!text)
        return dc_record_fail_encoding("the mount points of volume", id, err);
    if (strlen(text) > DC_RECORD_MAX)
        return dc_fail(err, DC_EXHAUSTED, 0,
                       "the paths of volume %s take more than %u bytes: unpublish some", id,
                       DC_RECORD_MAX);
    if (dc_object_dir_find(&store->volumes, id, &dir, err) != 0)
        return -1;
    /* No fsync, because a reboot invalidates this record. */
    return dc_file_write_unsynced(dir, "places.json", text, err);
}

int dc_store_list(const struct dc_csi_store *store, struct dc_ids *ret, struct dc_err *err)
{
    return dc_object_dir_list(&store->volumes, ret, err);
}

/* --- Opening and crash cleanup --- */

/* Detaches the loop devices of a volume that is neither staged nor published. */
static int sweep_volume(void *arg, const char *id, struct dc_err *err)
{
    const struct dc_csi_store *store = arg;
    dc_autolocations struct dc_locations p = {0};

    if (dc_store_load_locations(store, id, &p, err) != 0)
        return -1;
    return p.staged.path || p.n > 0 ? 0 : dc_object_dir_detach(&store->volumes, id, err);
}

/* Removes a snapshot left over from the interrupted creation or deletion of its group. */
static int sweep_snapshot(void *arg, const char *id, struct dc_err *err)
{
    const struct dc_csi_store *store = arg;
    dc_autofree char *text = NULL;
    dc_autoclose int group = -1;
    struct dc_err absent = {0};
    struct dc_snapshot s;

    if (dc_object_dir_read_meta(&store->snapshots, id, &text, err) != 0 ||
        dc_snapshot_decode(text, &s, err) != 0)
        return -1;
    if (s.group[0] == '\0' || dc_object_dir_find(&store->groups, s.group, &group, &absent) == 0)
        return 0;
    if (absent.kind == DC_NOT_FOUND)
        return dc_object_dir_remove(&store->snapshots, id, err);
    *err = absent;
    return -1;
}

static int sweep_group(void *arg, const char *id, struct dc_err *err)
{
    (void)arg;
    (void)id;
    (void)err;
    return 0; /* Groups are always complete: their record is created last and deleted first. */
}

static int sweep_leftovers(struct dc_csi_store *store, struct dc_err *err)
{
    if (dc_object_dir_sweep(&store->groups, sweep_group, store, err) != 0 ||
        dc_object_dir_sweep(&store->snapshots, sweep_snapshot, store, err) != 0 ||
        dc_object_dir_sweep(&store->volumes, sweep_volume, store, err) != 0)
        return -1;
    dc_loop_device_sweep_deleted(store->volumes.path);
    return 0;
}

static int lock_dir(int top, const char *dir, int *ret, struct dc_err *err)
{
    dc_autoclose int lock = openat(top, "lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    if (lock < 0)
        return dc_fail(err, dc_file_error_kind(errno), errno, "open %s/lock", dir);
    if (flock(lock, LOCK_EX | LOCK_NB) != 0)
        return dc_fail(err, DC_BUSY, 0,
                       "another driver uses the data directory %s; give each driver its own",
                       dir);
    *ret = dc_steal_fd(&lock);
    return 0;
}

static int open_object_dirs(struct dc_csi_store *store, int top, const char *dir,
                            struct dc_err *err)
{
    if (dc_object_dir_open(&store->volumes, top, dir, "volumes", "volume", DC_VOLUME_PREFIX,
                           err) != 0)
        return -1;
    if (dc_object_dir_open(&store->snapshots, top, dir, "snapshots", "snapshot",
                           DC_SNAPSHOT_PREFIX, err) != 0)
        return -1;
    return dc_object_dir_open(&store->groups, top, dir, "groups", "group snapshot",
                              DC_GROUP_PREFIX, err);
}

static int read_boot_id(char ret[DC_BOOT_ID], struct dc_err *err)
{
    dc_autoclose int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
    ssize_t n = fd < 0 ? -1 : read(fd, ret, DC_BOOT_ID - 1);

    if (n <= 0)
        return dc_fail(err, DC_INTERNAL, errno, "read the kernel's boot id");
    ret[n] = '\0';
    ret[strcspn(ret, "\n")] = '\0';
    return 0;
}

static void close_at(struct dc_csi_store **store)
{
    dc_store_close(*store);
}

int dc_store_open(const char *dir, struct dc_csi_store **ret, struct dc_err *err)
{
    if (mkdir(dir, 0700) != 0 && errno != EEXIST)
        return dc_fail(err, dc_file_error_kind(errno), errno, "create the data directory %s",
                       dir);

    DC_AUTO(close_at) struct dc_csi_store *store = dc_xcalloc(1, sizeof *store);
    dc_autofree char *real = realpath(dir, NULL);
    dc_autoclose int top = real ? open(real, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    store->lock = -1;
    if (top < 0)
        return dc_fail(err, DC_DEVICE, errno, "open the data directory %s", dir);
    if (read_boot_id(store->boot, err) != 0 || lock_dir(top, real, &store->lock, err) != 0 ||
        open_object_dirs(store, top, real, err) != 0 || sweep_leftovers(store, err) != 0)
        return -1;
    *ret = dc_steal(store);
    return 0;
}

void dc_store_close(struct dc_csi_store *store)
{
    if (!store)
        return;
    dc_object_dir_close(&store->volumes);
    dc_object_dir_close(&store->snapshots);
    dc_object_dir_close(&store->groups);
    if (store->lock >= 0)
        (void)close(store->lock);
    free(store);
}

/* --- Disk space --- */

int dc_disk_space_check(const struct dc_csi_store *store, uint64_t need, struct dc_err *err)
{
    uint64_t free_bytes, all;

    if (dc_store_free_bytes(store, &free_bytes, err) != 0)
        return -1;
    if (dc_add(need, DC_CSI_RESERVE_BYTES, &all) && all <= free_bytes)
        return 0;
    return dc_fail(
        err, DC_EXHAUSTED, 0,
        "the data directory's disk is full: %llu bytes are needed, %llu are free, of which "
        "%llu are reserved; delete volumes or snapshots, or enlarge the disk",
        (unsigned long long)need, (unsigned long long)free_bytes, DC_CSI_RESERVE_BYTES);
}

int dc_disk_space_wrap(const struct dc_csi_store *store, struct dc_err *err)
{
    struct dc_err ignored = {0}; /* On failure, the message is left unchanged. */
    uint64_t free_bytes;

    if (dc_store_free_bytes(store, &free_bytes, &ignored) != 0)
        return -1;
    return dc_wrap(err, "%llu bytes are free on the data directory's disk",
                   (unsigned long long)free_bytes);
}
