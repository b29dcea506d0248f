// SPDX-License-Identifier: Apache-2.0
/*
 * attach/paths.c - the paths at which we stage and publish volumes.
 *
 * They follow kubelet's layout and depth, because some drivers parse them.
 *
 *   block  KUBELET/plugins/kubernetes.io/csi/volumeDevices/staging/decant-PV
 *          KUBELET/plugins/kubernetes.io/csi/volumeDevices/publish/decant-PV/FILL
 *   mount  KUBELET/plugins/kubernetes.io/csi/DRIVER/decant-SHA256(volume id)/globalmount
 *          KUBELET/plugins/kubernetes.io/csi/DRIVER/decant-SHA256(volume id)/FILL/mount
 */
#include "attach/paths.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/crypto/digest.h"
#include "base/text/text.h"

#define CSI_DIR  "plugins/kubernetes.io/csi"
#define NAME_LEN 253 /* Maximum length of a Kubernetes object name. */

/* Checks that an object name is safe to use as a path component. */
static int check_name(const char *what, const char *name, struct dc_err *err)
{
    size_t len = name ? strlen(name) : 0;

    if (len > 0 && len <= NAME_LEN && name[0] != '.' && !strchr(name, '/'))
        return 0;
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "%s '%.64s' is not a valid name of a Kubernetes object", what,
                   name ? name : "");
}

static bool fits_buffer(int written, size_t size)
{
    return written >= 0 && (size_t)written < size;
}

int dc_csi_paths(const char *kubelet_dir, const struct dc_csi_volume *volume,
                 const char *fill_id, struct dc_csi_paths *ret, struct dc_err *err)
{
    struct dc_csi_paths p;
    char hex[DC_SHA256_HEX];
    bool ok;

    if (check_name("persistent volume", volume->pv_name, err) != 0 ||
        check_name("fill", fill_id, err) != 0 ||
        dc_sha256_hex(volume->volume_id, strlen(volume->volume_id), hex, err) != 0)
        return -1;
    if (!dc_csi_name_ok(volume->driver))
        return dc_fail(err, DC_BAD_INPUT, 0, "'%.64s' is not a valid name of a CSI driver",
                       volume->driver);
    if (kubelet_dir[0] != '/')
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "kubelet's directory '%.200s' is not an absolute path", kubelet_dir);

    if (volume->block)
        ok = fits_buffer(snprintf(p.staging, sizeof p.staging,
                                  "%s/" CSI_DIR "/volumeDevices/staging/" DC_CSI_PREFIX "%s",
                                  kubelet_dir, volume->pv_name),
                         sizeof p.staging) &&
             fits_buffer(snprintf(p.target, sizeof p.target,
                                  "%s/" CSI_DIR "/volumeDevices/publish/" DC_CSI_PREFIX "%s/%s",
                                  kubelet_dir, volume->pv_name, fill_id),
                         sizeof p.target);
    else
        ok = fits_buffer(snprintf(p.staging, sizeof p.staging,
                                  "%s/" CSI_DIR "/%s/" DC_CSI_PREFIX "%s/globalmount",
                                  kubelet_dir, volume->driver, hex),
                         sizeof p.staging) &&
             fits_buffer(snprintf(p.target, sizeof p.target,
                                  "%s/" CSI_DIR "/%s/" DC_CSI_PREFIX "%s/%s/mount", kubelet_dir,
                                  volume->driver, hex, fill_id),
                         sizeof p.target);
    if (!ok)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "kubelet's directory '%.200s' results in paths longer than %zu bytes",
                       kubelet_dir, sizeof p.target - 1);
    *ret = p;
    return 0;
}

static bool is_in_our_directory(const char *path)
{
    return path[0] == '/' && strstr(path, "/" DC_CSI_PREFIX);
}

bool dc_csi_paths_ok(const struct dc_csi_paths *paths)
{
    return is_in_our_directory(paths->staging) && is_in_our_directory(paths->target);
}

/* Creates every directory in the first `len` bytes of `path`. */
static int make_directories(const char *path, size_t len, struct dc_err *err)
{
    char part[sizeof((struct dc_csi_paths *)NULL)->target];

    if (len >= sizeof part)
        return dc_fail(err, DC_BAD_INPUT, 0, "path %s is too long", path);
    for (size_t i = 1; i <= len; i++) {
        if (i < len && path[i] != '/')
            continue;
        memcpy(part, path, i);
        part[i] = '\0';
        if (mkdir(part, 0750) != 0 && errno != EEXIST)
            return dc_fail(err, DC_DEVICE, errno, "create directory %s", part);
    }
    return 0;
}

int dc_paths_make(const char *path, struct dc_err *err)
{
    return make_directories(path, strlen(path), err);
}

int dc_paths_make_parent(const char *path, struct dc_err *err)
{
    return make_directories(path, (size_t)(strrchr(path, '/') - path), err);
}

/* Returns true if the last component of `path` has our prefix. */
static bool has_our_prefix(const char *path)
{
    const char *name = strrchr(path, '/') + 1;

    return strncmp(name, DC_CSI_PREFIX, strlen(DC_CSI_PREFIX)) == 0;
}

int dc_paths_remove(const char *path, struct dc_err *err)
{
    char part[sizeof((struct dc_csi_paths *)NULL)->target];
    struct stat st;

    if (!is_in_our_directory(path) ||
        (size_t)snprintf(part, sizeof part, "%s", path) >= sizeof part)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s is not a path that Decant manages", path);
    if (lstat(path, &st) == 0) {
        int rc = S_ISDIR(st.st_mode) ? rmdir(path) : unlink(path);
        if (rc != 0 && errno != ENOENT)
            return dc_fail(err, DC_DEVICE, errno, "remove %s", path);
    } else if (errno != ENOENT) {
        return dc_fail(err, DC_DEVICE, errno, "stat %s", path);
    }
    /* Remove empty parents. One that another fill still uses is not empty, and stays. */
    while (!has_our_prefix(part)) {
        *strrchr(part, '/') = '\0';
        if (rmdir(part) != 0 && errno != ENOENT)
            break;
    }
    return 0;
}

bool dc_paths_exists(const char *path)
{
    struct stat st;

    return lstat(path, &st) == 0;
}

bool dc_paths_is_mount(const char *path)
{
    struct statx x = {0};

    if (statx(AT_FDCWD, path, AT_NO_AUTOMOUNT, 0, &x) != 0)
        return false;
    return (x.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT) == 0 ||
           (x.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}
