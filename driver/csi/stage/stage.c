// SPDX-License-Identifier: Apache-2.0
/* csi/stage/stage.c - stages and unstages volumes for the node service. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "csi/stage/emulated_quirks.h"
#include "csi/stage/prepare_fs.h"
#include "csi/stage/stage.h"
#include "csi/stage/volume_session.h"
#include "csi/system/filesystem.h"
#include "csi/system/loop_device.h"

/*
 * Rejects staging at a second path or with another capability. A recorded path that has
 * disappeared is stale and ignored.
 */
static int check_staged(const struct dc_session *session, const char *path,
                        const struct dc_cap *cap, struct dc_err *err)
{
    const struct dc_csi_location *staged = &session->locations.staged;
    struct dc_path_info info;

    if (!staged->path)
        return 0;
    if (strcmp(staged->path, path) == 0) {
        if (strcmp(staged->cap, cap->digest) != 0)
            return dc_fail(
                err, DC_EXISTS, 0,
                "volume %s is staged at %s with another capability: unstage it first",
                session->v.id, path);
        return 0;
    }
    if (dc_path_inspect(staged->path, &info, err) != 0)
        return -1;
    if (info.exists)
        return dc_fail(err, DC_PRECONDITION, 0, "volume %s is staged at %s: unstage it first",
                       session->v.id, staged->path);
    return 0;
}

/* Rejects an unformatted volume, which cannot be formatted while it is attached read-only. */
static int check_formatted(const struct dc_session *session, struct dc_err *err)
{
    enum dc_content content = DC_CONTENT_OTHER;

    if (dc_content_probe(session->image, &content, err) != 0)
        return -1;
    if (content == DC_CONTENT_EMPTY || session->v.formatting[0] != '\0')
        return dc_fail(err, DC_PRECONDITION, 0,
                       "volume %s has no file system and is attached read-only: attach it for "
                       "writing once, or use it as a block volume",
                       session->v.id);
    return 0;
}

static int add_option(struct dc_mount_opts *opts, const char *option, struct dc_err *err)
{
    size_t used = strlen(opts->data), left = sizeof opts->data - used;

    if ((size_t)snprintf(opts->data + used, left, "%s%s", used > 0 ? "," : "", option) < left)
        return 0;
    return dc_fail(err, DC_BAD_INPUT, 0, "mount flags are longer than %zu bytes",
                   sizeof opts->data - strlen(option) - 2);
}

/*
 * Removes the file metadata that an emulated lossy restore drops, unless that has been done.
 * Uses a temporary read-write mount, because the volume may be staged read-only.
 */
static int apply_pending_loss(struct dc_session *session, const char *device, const char *path,
                              struct dc_err *err)
{
    struct dc_mount_opts opts = {0};

    if (!dc_has_pending_loss(&session->v))
        return 0;
    if ((strcmp(session->v.fs, "xfs") == 0 && add_option(&opts, "nouuid", err) != 0) ||
        dc_mount_fs(device, path, session->v.fs, &opts, err) != 0 ||
        dc_simulate_lossy_restore(session->store, &session->v, path, err) != 0)
        return -1;
    return dc_unmount_path(path, err);
}

static int stage_mount(struct dc_session *session, const struct dc_stage_request *want,
                       struct dc_mount_opts *opts, const struct dc_loop_device *lo,
                       struct dc_err *err)
{
    bool writable = (opts->flags & MS_RDONLY) == 0;
    struct dc_path_info info;

    if (dc_format_volume(session->store, &session->v, session->image, lo->path, want->cap->fs,
                         want->default_fs, err) != 0 ||
        dc_path_inspect(want->path, &info, err) != 0)
        return -1;
    if (info.mounted && info.dev != lo->rdev)
        return dc_fail(err, DC_PRECONDITION, 0, "%s is a mount point of something else",
                       want->path);
    if (!info.mounted) {
        if (apply_pending_loss(session, lo->path, want->path, err) != 0)
            return -1;
        /* XFS needs nouuid, because a clone has the same UUID as its source. */
        if ((writable && dc_grow_restored_device(session->store, &session->v, session->image,
                                                 lo->path, err) != 0) ||
            (strcmp(session->v.fs, "xfs") == 0 && add_option(opts, "nouuid", err) != 0) ||
            (want->no_recovery && add_option(opts, "norecovery", err) != 0) ||
            dc_mount_fs(lo->path, want->path, session->v.fs, opts, err) != 0)
            return -1;
    }
    return writable ? dc_grow_restored_mounted(session->store, &session->v, want->path, err)
                    : 0;
}

static int check_image(const struct dc_session *session, struct dc_err *err)
{
    struct stat st;

    if (fstat(session->image, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "stat of the image of volume %s", session->v.id);
    if ((uint64_t)st.st_size < session->v.size)
        return dc_fail(
            err, DC_CORRUPT, 0,
            "the image of volume %s has %lld bytes instead of %llu: it was cut short "
            "by another program, restore it",
            session->v.id, (long long)st.st_size, (unsigned long long)session->v.size);
    return 0;
}

/* Runs the checks that are possible before the record is changed. */
static int check_stage(struct dc_session *session, const struct dc_stage_request *want,
                       struct dc_err *err)
{
    struct dc_path_info info;

    if (dc_path_inspect(want->path, &info, err) != 0)
        return -1;
    if (!info.is_dir)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "staging_target_path %s is not a directory; the caller must create it",
                       want->path);
    if (check_staged(session, want->path, want->cap, err) != 0 ||
        check_image(session, err) != 0)
        return -1;
    return want->readonly && !want->cap->block ? check_formatted(session, err) : 0;
}

int dc_stage_volume(struct dc_csi_store *store, const char *id,
                    const struct dc_stage_request *want, struct dc_err *err)
{
    dc_autosession struct dc_session session = {.image = -1};
    const struct dc_cap *cap = want->cap;
    /* dc_locations_stage() copies the path. */
    struct dc_csi_location place = {.path = (char *)(uintptr_t)want->path,
                                    .block = cap->block,
                                    .many_targets = cap->many_targets};
    struct dc_mount_opts opts = {0};
    struct dc_err ignored = {0};
    struct dc_loop_device lo;

    if (dc_mount_opts_parse(cap->flags, cap->n_flags, &opts, err) != 0)
        return -1;
    if (want->readonly || want->no_recovery)
        opts.flags |= MS_RDONLY;
    place.readonly = want->readonly || (opts.flags & MS_RDONLY) != 0;
    memcpy(place.cap, cap->digest, sizeof place.cap);
    if (dc_session_init(&session, store, id, err) != 0 || check_stage(&session, want, err) != 0)
        return -1;
    dc_locations_stage(&session.locations, &place);
    if (dc_session_save(&session, err) != 0)
        return -1;

    int rc = dc_loop_device_attach(session.image, id, false, &lo, err);
    if (rc == 0 && !cap->block)
        rc = stage_mount(&session, want, &opts, &lo, err);
    /* If cleanup fails, the record lets NodeUnstageVolume finish it. */
    if (rc != 0 && session.locations.n == 0 && err->kind != DC_BUSY)
        (void)dc_session_unstage(&session, &ignored);
    return rc;
}

int dc_unstage_volume(struct dc_csi_store *store, const char *id, const char *path,
                      struct dc_err *err)
{
    dc_autosession struct dc_session session = {.image = -1};

    if (dc_session_init_damaged(&session, store, id, err) != 0)
        return -1;
    if (session.locations.staged.path && strcmp(session.locations.staged.path, path) != 0)
        return 0; /* The volume is not staged at this path. */
    if (dc_session_drop_stale_targets(&session, err) != 0)
        return -1;
    if (session.locations.n > 0)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "volume %s is published at %s: unpublish it first", id,
                       session.locations.published[0].path);
    return dc_session_unstage(&session, err);
}

int dc_check_unused(struct dc_csi_store *store, const char *id, struct dc_err *err)
{
    dc_autosession struct dc_session session = {.image = -1};
    struct dc_path_info info = {0};

    if (dc_session_init_damaged(&session, store, id, err) != 0 ||
        dc_session_drop_stale_targets(&session, err) != 0)
        return -1;
    if (session.locations.n > 0)
        return dc_fail(err, DC_PRECONDITION, 0, "volume %s is in use: published at %s", id,
                       session.locations.published[0].path);
    if (session.locations.staged.path &&
        dc_path_inspect(session.locations.staged.path, &info, err) != 0)
        return -1;
    if (info.exists)
        return dc_fail(err, DC_PRECONDITION, 0, "volume %s is in use: staged at %s", id,
                       session.locations.staged.path);
    return 0;
}
