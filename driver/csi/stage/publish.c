// SPDX-License-Identifier: Apache-2.0
/* csi/stage/publish.c - publishes and unpublishes volumes for the node service. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/system/required_memory.h"
#include "csi/stage/emulated_quirks.h"
#include "csi/stage/stage.h"
#include "csi/stage/volume_session.h"
#include "csi/system/loop_device.h"
#include "decant/log.h"

static int check_staging(const struct dc_session *session, const char *staging,
                         const struct dc_cap *cap, struct dc_err *err)
{
    const struct dc_csi_location *staged = &session->locations.staged;

    if (staging[0] == '\0')
        return dc_fail(
            err, DC_PRECONDITION, 0,
            "staging_target_path is missing, and the driver has STAGE_UNSTAGE_VOLUME");
    if (!staged->path || strcmp(staged->path, staging) != 0)
        return dc_fail(err, DC_PRECONDITION, 0, "volume %s is not staged at %s", session->v.id,
                       staging);
    if (staged->block != cap->block)
        return dc_fail(err, DC_PRECONDITION, 0, "volume %s is staged as a %s volume",
                       session->v.id, staged->block ? "block" : "mounted");
    return 0;
}

/* Applies the CSI spec's rules for a second NodePublishVolume on the same node. */
static int check_targets(const struct dc_session *session, const struct dc_csi_location *want,
                         struct dc_err *err)
{
    for (size_t i = 0; i < session->locations.n; i++) {
        const struct dc_csi_location *p = &session->locations.published[i];
        bool same = strcmp(p->cap, want->cap) == 0;

        if (strcmp(p->path, want->path) == 0) {
            if (!same || p->readonly != want->readonly)
                return dc_fail(err, DC_EXISTS, 0,
                               "volume %s is published at %s with other arguments",
                               session->v.id, p->path);
        } else if (!same || !p->many_targets) {
            return dc_fail(err, DC_PRECONDITION, 0, "volume %s is published at %s, and %s",
                           session->v.id, p->path,
                           same ? "its access mode allows one target"
                                : "with another capability");
        }
    }
    return 0;
}

/*
 * Gets the source of the bind mount: the staging directory or a loop device. Read-only Block
 * targets use a separate read-only device.
 */
static int find_source(struct dc_session *session, const struct dc_csi_location *want,
                       char *ret, size_t size, dev_t *ret_dev, struct dc_err *err)
{
    struct dc_path_info info;
    struct dc_loop_device lo;

    if (dc_loop_device_attach(session->image, session->v.id, want->block && want->readonly, &lo,
                              err) != 0)
        return -1;
    if (!want->block) {
        if (dc_path_inspect(session->locations.staged.path, &info, err) != 0)
            return -1;
        if (!info.mounted || info.dev != lo.rdev)
            return dc_fail(err, DC_PRECONDITION, 0,
                           "volume %s is not mounted at %s: stage it again", session->v.id,
                           session->locations.staged.path);
    }
    (void)snprintf(ret, size, "%s", want->block ? lo.path : session->locations.staged.path);
    *ret_dev = lo.rdev;
    return 0;
}

static int make_target(const struct dc_csi_location *want, struct dc_err *err)
{
    if (!want->block) {
        if (mkdir(want->path, 0750) != 0 && errno != EEXIST)
            return dc_fail(err, errno == ENOENT ? DC_PRECONDITION : DC_DEVICE, errno,
                           "create the target directory %s", want->path);
        return 0;
    }
    dc_autoclose int fd =
        open(want->path, O_RDONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
    if (fd < 0)
        return dc_fail(err, errno == ENOENT ? DC_PRECONDITION : DC_DEVICE, errno,
                       "create the target file %s", want->path);
    return 0;
}

static int bind_target(struct dc_session *session, const struct dc_csi_location *want,
                       struct dc_err *err)
{
    struct dc_path_info info;
    char source[PATH_MAX];
    dev_t dev;

    if (find_source(session, want, source, sizeof source, &dev, err) != 0 ||
        dc_path_inspect(want->path, &info, err) != 0)
        return -1;
    const bool is_shared =
        !want->block && dc_shows_shared_directory(session->store, &session->v);
    if (is_shared &&
        dc_shared_directory(session->store, &session->v, source, sizeof source, err) != 0)
        return -1;
    if (info.mounted && (is_shared || (info.is_block ? info.rdev : info.dev) == dev))
        return 0;
    if (info.mounted)
        return dc_fail(err, DC_PRECONDITION, 0, "%s is a mount point of something else",
                       want->path);
    if (make_target(want, err) != 0)
        return -1;
    return dc_mount_bind(source, want->path, want->readonly, err);
}

/* Removes the target path, but only if it is an empty directory or file. */
static int remove_target(const char *path, struct dc_err *err)
{
    struct stat st;

    if (lstat(path, &st) != 0) {
        if (errno == ENOENT || errno == ENOTDIR)
            return 0;
        return dc_fail(err, DC_DEVICE, errno, "inspect %s", path);
    }
    if (S_ISREG(st.st_mode) && st.st_size > 0)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "%s is a non-empty file, so it cannot be the target", path);
    int rc = S_ISREG(st.st_mode) ? unlink(path) : rmdir(path);
    if (rc != 0 && errno != ENOENT)
        return dc_fail(err, errno == ENOTEMPTY ? DC_PRECONDITION : DC_DEVICE, errno,
                       "remove %s", path);
    return 0;
}

/* Detaches the read-only loop device once no read-only target uses it. */
static int drop_readonly_device(struct dc_session *session, struct dc_err *err)
{
    for (size_t i = 0; i < session->locations.n; i++)
        if (session->locations.published[i].block && session->locations.published[i].readonly)
            return 0;
    return session->image < 0 ? 0 : dc_loop_device_detach(session->image, true, err);
}

/*
 * Removes the target from the record. A full disk is tolerated, because stale entries are
 * dropped later.
 */
static int forget_target(struct dc_session *session, const char *target, struct dc_err *err)
{
    struct dc_err own = {0};

    dc_locations_drop(&session->locations, target);
    if (dc_session_save(session, &own) == 0)
        return 0;
    if (own.kind != DC_EXHAUSTED) {
        *err = own;
        return -1;
    }
    dc_log_err(DC_LOG_WARN, "csi",
               "ignoring: cannot remove a missing target from the volume's record", &own,
               (const struct dc_field[]){{"volume", session->v.id}, {NULL, NULL}});
    return 0;
}

static int unpublish_target(struct dc_session *session, const char *target, struct dc_err *err)
{
    if (dc_session_unmount(session, target, err) != 0 || remove_target(target, err) != 0)
        return -1;
    struct dc_csi_location *place = dc_locations_at(&session->locations, target);
    if (place)
        place->readonly = false; /* Lets drop_readonly_device() ignore this target. */
    if (drop_readonly_device(session, err) != 0)
        return -1;
    return place ? forget_target(session, target, err) : 0;
}

int dc_publish_volume(struct dc_csi_store *store, const char *id, const char *staging,
                      const char *target, const struct dc_cap *cap, bool readonly,
                      struct dc_err *err)
{
    dc_autosession struct dc_session session = {.image = -1};
    /* dc_locations_add() copies the path. */
    struct dc_csi_location want = {.path = (char *)(uintptr_t)target,
                                   .block = cap->block,
                                   .readonly = readonly || cap->reader_only,
                                   .many_targets = cap->many_targets};
    struct dc_err ignored = {0};

    memcpy(want.cap, cap->digest, sizeof want.cap);
    if (dc_session_init(&session, store, id, err) != 0 ||
        check_staging(&session, staging, cap, err) != 0)
        return -1;
    want.readonly = want.readonly || session.locations.staged.readonly;
    if (dc_session_drop_stale_targets(&session, err) != 0 ||
        check_targets(&session, &want, err) != 0)
        return -1;
    bool is_new = !dc_locations_at(&session.locations, target);
    if (want.block && dc_session_check_path(&session, target, err) != 0)
        return -1;
    if (is_new && (dc_locations_add(&session.locations, &want, err) != 0 ||
                   dc_session_save(&session, err) != 0))
        return -1;

    if (bind_target(&session, &want, err) != 0) {
        /* If cleanup fails, the record lets NodeUnpublishVolume finish it. */
        (void)unpublish_target(&session, target, &ignored);
        return -1;
    }
    if (is_new && want.readonly && !want.block && session.v.parameters.fails_read_only)
        return dc_fail(
            err, DC_DEVICE, EROFS,
            "readOnlyMount is second-try: volume %s is mounted, and the next call succeeds",
            id);
    return 0;
}

int dc_unpublish_volume(struct dc_csi_store *store, const char *id, const char *target,
                        struct dc_err *err)
{
    dc_autosession struct dc_session session = {.image = -1};

    if (dc_session_init_damaged(&session, store, id, err) != 0)
        return -1;
    return unpublish_target(&session, target, err);
}

/* --- Publishing without NodeStageVolume, through an internal staging path --- */

/* Builds the volume's internal staging path, which the caller frees. */
static char *get_internal_staging_path(const char *private, const char *id)
{
    return dc_xasprintf("%s/%s", private, id);
}

/* The state of a volume relative to its internal staging path. */
struct staging_state {
    bool staged;             /* Staged at the internal path. */
    bool readonly;           /* Staged read-only. */
    char cap[DC_SHA256_HEX]; /* Digest of the capability used for staging. */
    size_t n;                /* Number of published targets. */
};

static int read_staging(struct dc_csi_store *store, const char *id, const char *path,
                        struct staging_state *ret, struct dc_err *err)
{
    dc_autosession struct dc_session session = {.image = -1};

    if (dc_session_init_damaged(&session, store, id, err) != 0 ||
        dc_session_drop_stale_targets(&session, err) != 0)
        return -1;
    ret->staged =
        session.locations.staged.path && strcmp(session.locations.staged.path, path) == 0;
    memcpy(ret->cap, session.locations.staged.cap, sizeof ret->cap);
    ret->readonly = session.locations.staged.readonly;
    ret->n = session.locations.n;
    return 0;
}

/* Unstages the volume from its internal path if it has no targets left. */
static int unstage_unused(struct dc_csi_store *store, const char *id, const char *path,
                          struct dc_err *err)
{
    struct staging_state now;

    if (read_staging(store, id, path, &now, err) != 0)
        return -1;
    if (now.n > 0)
        return 0;
    if (now.staged && dc_unstage_volume(store, id, path, err) != 0)
        return -1;
    if (rmdir(path) != 0 && errno != ENOENT)
        return dc_fail(err, DC_DEVICE, errno, "remove %s", path);
    return 0;
}

int dc_publish_unstaged(struct dc_csi_store *store, const char *private, const char *id,
                        const char *target, const struct dc_stage_request *want, bool readonly,
                        struct dc_err *err)
{
    dc_autofree char *path = get_internal_staging_path(private, id);
    struct dc_stage_request own = *want;
    struct dc_err ignored = {0};
    struct staging_state now;

    if (read_staging(store, id, path, &now, err) != 0)
        return -1;
    if (now.n == 0 && now.staged && strcmp(now.cap, want->cap->digest) != 0 &&
        unstage_unused(store, id, path, err) != 0)
        return -1;
    /* A device cannot be mounted read-write and with norecovery at the same time. */
    if (now.n > 0 && want->no_recovery && !now.readonly)
        return dc_fail(err, DC_PRECONDITION, 0, "volume %s is mounted for writing", id);
    if (mkdir(path, 0700) != 0 && errno != EEXIST)
        return dc_fail(err, DC_DEVICE, errno, "make %s", path);
    own.path = path;
    int rc = now.n == 0 ? dc_stage_volume(store, id, &own, err) : 0;
    if (rc == 0)
        rc = dc_publish_volume(store, id, path, target, want->cap, readonly, err);
    /* If this fails, the next start cleans up. */
    if (rc != 0 && err->kind != DC_BUSY)
        (void)unstage_unused(store, id, path, &ignored);
    return rc;
}

int dc_unpublish_unstaged(struct dc_csi_store *store, const char *private, const char *id,
                          const char *target, struct dc_err *err)
{
    dc_autofree char *path = get_internal_staging_path(private, id);
    struct staging_state now;

    if (dc_unpublish_volume(store, id, target, err) != 0 ||
        read_staging(store, id, path, &now, err) != 0)
        return -1;
    return now.staged ? unstage_unused(store, id, path, err) : 0;
}
