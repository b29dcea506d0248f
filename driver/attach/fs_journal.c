// SPDX-License-Identifier: Apache-2.0
/*
 * attach/fs_journal.c - detects mounts that skip journal replay, and remounts them to replay
 * it.
 */
#include "attach/fs_journal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"

/*
 * The line format, from proc_pid_mountinfo(5), is "36 35 98:0 ROOT POINT OPTIONS FIELDS... -
 * TYPE SOURCE SUPER-OPTIONS".
 */
bool dc_csi_mount_skips_journal(const char *line)
{
    /*
     * In order: ext4, XFS and F2FS; old ext3; F2FS; Btrfs, whose rescue options are separated
     * by colons.
     */
    static const char *const words[] = {"norecovery", "noload", "disable_roll_forward",
                                        "nologreplay"};
    const char *at = strstr(line, " - ") ? strrchr(line, ' ') : "";

    while (*at) {
        size_t len = strcspn(++at, ",=:\n");

        for (size_t i = 0; i < DC_LEN(words); i++)
            if (len == strlen(words[i]) && strncmp(at, words[i], len) == 0)
                return true;
        at += len;
    }
    return false;
}

static void close_file_at(FILE **file)
{
    if (*file)
        (void)fclose(*file);
}

/*
 * Finds the first line that begins with `start`. The caller frees `*ret`, which is NULL if
 * there is none.
 */
static int find_line(const char *path, const char *start, char **ret, struct dc_err *err)
{
    DC_AUTO(close_file_at) FILE *file = fopen(path, "re");
    dc_autofree char *line = NULL;
    size_t room = 0;

    if (!file)
        return dc_fail(err, DC_INTERNAL, errno, "open %s", path);
    while (getline(&line, &room, file) >= 0) {
        if (strncmp(line, start, strlen(start)) != 0)
            continue;
        *ret = dc_steal(line);
        return 0;
    }
    if (!feof(file))
        return dc_fail(err, DC_INTERNAL, errno, "read %s", path);
    *ret = NULL;
    return 0;
}

/*
 * Finds the mountinfo line for `dir` by mount ID, because device numbers do not match on Btrfs.
 * `*ret` is NULL if a sandboxed runtime does not report the ID.
 */
static int find_mount(const char *dir, char **ret, struct dc_err *err)
{
    static const char key[] = "mnt_id:";
    dc_autoclose int fd = open(dir, O_PATH | O_CLOEXEC);
    dc_autofree char *id = NULL;
    char text[48];

    if (fd < 0)
        return dc_fail(err, DC_DEVICE, errno, "open the volume at %s", dir);
    (void)snprintf(text, sizeof text, "/proc/self/fdinfo/%d", fd);
    if (find_line(text, key, &id, err) != 0)
        return -1;
    (void)snprintf(text, sizeof text, "%ld ", id ? strtol(id + strlen(key), NULL, 10) : -1);
    return find_line("/proc/self/mountinfo", text, ret, err);
}

static bool is_never_written(const struct dc_csi_volume *volume)
{
    for (unsigned i = 0; i < volume->n_mount_flags; i++)
        if (strcmp(volume->mount_flags[i], "ro") == 0)
            return true;
    return volume->access_mode && strcmp(volume->access_mode, "ReadOnlyMany") == 0;
}

int dc_csi_check_journal(const struct dc_csi_volume *volume, const char *path,
                         struct dc_err *err)
{
    dc_autofree char *line = NULL;

    if (volume->block || is_never_written(volume))
        return 0;
    if (find_mount(path, &line, err) != 0)
        return -1;
    if (!line || !dc_csi_mount_skips_journal(line))
        return 0;
    return dc_fail(err, DC_NOT_REPLAYED, 0,
                   "volume %s is mounted without its journal (norecovery), so files may be "
                   "missing; mount it read-write, without that option",
                   volume->pv_name);
}

static int attach_checked(struct dc_csi_node *node, const struct dc_csi_volume *volume,
                          const struct dc_csi_paths *paths,
                          struct dc_csi_attach_state *attach_state, int *ret_fd,
                          struct dc_err *err)
{
    if (dc_csi_attach(node, volume, paths, attach_state, ret_fd, err) != 0)
        return -1;
    return dc_csi_check_journal(volume, paths->target, err);
}

int dc_csi_attach_source(struct dc_csi_node *node, const struct dc_csi_volume *volume,
                         const struct dc_csi_paths *paths,
                         struct dc_csi_attach_state *attach_state, bool *replayed, int *ret_fd,
                         struct dc_err *err)
{
    struct dc_csi_volume writable = *volume;

    if (*replayed)
        return dc_csi_attach(node, volume, paths, attach_state, ret_fd, err);
    if (attach_checked(node, volume, paths, attach_state, ret_fd, err) == 0)
        return 0;
    if (err->kind != DC_NOT_REPLAYED || !volume->read_only)
        return -1;
    dc_err_clear(err);
    writable.read_only = false;
    if (dc_csi_detach(node, volume->volume_id, paths, attach_state, err) != 0 ||
        attach_checked(node, &writable, paths, attach_state, ret_fd, err) != 0 ||
        dc_csi_detach(node, volume->volume_id, paths, attach_state, err) != 0)
        return dc_wrap(err, "replay its journal");
    *replayed = true;
    return dc_csi_attach(node, volume, paths, attach_state, ret_fd, err);
}
