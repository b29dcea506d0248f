// SPDX-License-Identifier: Apache-2.0
/* csi/stage/volume_health.c - reports a volume's usage and condition. */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>

#include "base/num.h"
#include "csi/stage/stage.h"
#include "csi/stage/volume_session.h"
#include "csi/system/loop_device.h"

__attribute__((format(printf, 2, 3))) static void set_abnormal(struct dc_condition *c,
                                                               const char *fmt, ...)
{
    va_list ap;

    c->abnormal = true;
    va_start(ap, fmt);
    (void)vsnprintf(c->text, sizeof c->text, fmt, ap);
    va_end(ap);
}

static void check_image(const struct dc_session *session, struct dc_condition *c)
{
    struct stat st;

    if (session->image < 0)
        set_abnormal(c, "the image of the volume is missing: restore it, or delete the volume");
    else if (fstat(session->image, &st) != 0)
        set_abnormal(c, "the image of the volume cannot be read: %s", strerror(errno));
    else if ((uint64_t)st.st_size < session->v.size)
        set_abnormal(
            c,
            "the image has %lld bytes instead of %llu, it was cut short by another program: "
            "restore "
            "it, or delete the volume",
            (long long)st.st_size, (unsigned long long)session->v.size);
}

/* Reads ext4's error counter. See Documentation/ABI/testing/sysfs-fs-ext4 in Linux. */
static bool has_errors(dev_t dev)
{
    char path[80], digits[24] = "";
    uint64_t n;

    (void)snprintf(path, sizeof path, "/sys/fs/ext4/loop%u/errors_count", minor(dev));
    dc_autoclose int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || read(fd, digits, sizeof digits - 1) <= 0)
        return false;
    digits[strcspn(digits, "\n")] = '\0';
    return dc_parse_u64(digits, &n) && n > 0;
}

/* Detects a failed file system, from I/O errors or from its superblock options. */
static int check_fs(const struct dc_csi_location *staged, dev_t dev, struct dc_condition *c,
                    struct dc_err *err)
{
    char options[DC_SUPER_MAX] = "";
    struct stat st;

    if (dc_get_superblock_options(dev, options, sizeof options, err) != 0)
        return -1;
    if (stat(staged->path, &st) != 0)
        set_abnormal(
            c, "the file system does not answer (%s): unpublish the volume, then check it",
            strerror(errno));
    else if (dc_has_mount_option(options, "shutdown") ||
             dc_has_mount_option(options, "emergency_ro") ||
             (dc_has_mount_option(options, "ro") && !staged->readonly))
        set_abnormal(
            c, "the file system was made read-only by an error: unpublish the volume, then "
               "check it");
    else if (has_errors(dev))
        set_abnormal(c, "the file system has errors: unpublish the volume, then check it");
    return 0;
}

static int check_mount(struct dc_session *session, const struct dc_loop_device *lo,
                       struct dc_condition *c, struct dc_err *err)
{
    const struct dc_csi_location *staged = &session->locations.staged;
    struct dc_err own = {0};
    struct dc_path_info info;

    if (dc_path_inspect(staged->path, &info, &own) != 0)
        set_abnormal(c, "%.*s", DC_CONDITION_TEXT - 1, own.msg);
    else if (!info.mounted || info.dev != lo->rdev)
        set_abnormal(c, "the volume is not mounted at %.200s any more: stage it again",
                     staged->path);
    else
        return check_fs(staged, lo->rdev, c, err);
    return 0;
}

static int check_staging(struct dc_session *session, struct dc_condition *c, struct dc_err *err)
{
    struct dc_loop_device lo;
    bool have = false;

    if (!session->locations.staged.path)
        return 0;
    if (dc_loop_device_find(session->image, false, &lo, &have, err) != 0)
        return -1;
    if (!have)
        set_abnormal(
            c, "the loop device of the volume is gone: unpublish and unstage it, then stage it "
               "again");
    else if (!session->locations.staged.block)
        return check_mount(session, &lo, c, err);
    return 0;
}

static int check_health(struct dc_session *session, struct dc_condition *ret,
                        struct dc_err *err)
{
    struct dc_condition c = {.text = "the volume is healthy"};

    check_image(session, &c);
    if (!c.abnormal && check_staging(session, &c, err) != 0)
        return -1;
    *ret = c;
    return 0;
}

int dc_volume_health(struct dc_csi_store *store, const char *id, struct dc_condition *ret,
                     struct dc_err *err)
{
    dc_autosession struct dc_session session = {.image = -1};

    return dc_session_init_damaged(&session, store, id, err) != 0
               ? -1
               : check_health(&session, ret, err);
}

static int get_fs_usage(const char *path, struct dc_usage *ret, struct dc_err *err)
{
    struct statvfs vfs;

    if (statvfs(path, &vfs) != 0)
        return dc_fail(err, DC_DEVICE, errno, "free space of %s", path);
    *ret = (struct dc_usage){
        .known = true,
        .total = (uint64_t)vfs.f_blocks * vfs.f_frsize,
        .available = (uint64_t)vfs.f_bavail * vfs.f_frsize,
        .used = (uint64_t)(vfs.f_blocks - vfs.f_bfree) * vfs.f_frsize,
        .inodes = vfs.f_files,
        .inodes_available = vfs.f_favail,
        .inodes_used = vfs.f_files - vfs.f_ffree,
    };
    return 0;
}

/*
 * Gets the usage at a recorded location. If nothing is mounted there and the volume is healthy,
 * the record is stale.
 */
static int get_usage_at(struct dc_session *session, const struct dc_csi_location *place,
                        const struct dc_condition *condition, struct dc_usage *ret,
                        struct dc_err *err)
{
    struct dc_path_info at = {0};
    struct dc_err own = {0};
    bool ours = false;

    if (dc_path_inspect(place->path, &at, &own) == 0 &&
        dc_session_owns_mount(session, place->path, &at, &ours, err) != 0)
        return -1;
    /* The volume condition reports the same failure. */
    if (ours && !place->block)
        (void)get_fs_usage(place->path, ret, &own);
    if (place->block && (ours || place == &session->locations.staged))
        *ret = (struct dc_usage){
            .known = session->image >= 0, .block = true, .total = session->v.size};
    if (ret->known || condition->abnormal)
        return 0;
    if (own.kind != DC_OK) {
        *err = own;
        return -1;
    }
    return dc_fail(err, DC_NOT_FOUND, 0, "volume %s is not at %s", session->v.id, place->path);
}

int dc_volume_usage(struct dc_csi_store *store, const char *id, const char *path,
                    struct dc_usage *ret, struct dc_condition *ret_condition,
                    struct dc_err *err)
{
    dc_autosession struct dc_session session = {.image = -1};
    struct dc_condition condition;
    struct dc_usage usage = {0};

    if (dc_session_init_damaged(&session, store, id, err) != 0)
        return -1;
    const struct dc_csi_location *staged = &session.locations.staged,
                                 *place = dc_locations_at(&session.locations, path);
    if (!place && staged->path && strcmp(staged->path, path) == 0)
        place = staged;
    if (!place)
        return dc_fail(err, DC_NOT_FOUND, 0, "volume %s is not at %s", id, path);
    if (check_health(&session, &condition, err) != 0 ||
        get_usage_at(&session, place, &condition, &usage, err) != 0)
        return -1;
    *ret = usage;
    *ret_condition = condition;
    return 0;
}
