// SPDX-License-Identifier: Apache-2.0
/* csi/publish_unstaged.c - publish without a stage call before it: we stage where nobody else looks. */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "base/buf.h"
#include "csi/stage.h"
#include "csi/volume_session.h"

/* private/ID. */
static int own_path(const char *private, const char *id, char **ret, struct dc_err *err)
{
    char *path = dc_asprintf("%s/%s", private, id);

    if (!path)
        return dc_fail(err, DC_NO_MEMORY, 0, "staging path of volume %s", id);
    *ret = path;
    return 0;
}

/* What there is of a volume, seen from its staging path of our own. */
struct look {
    bool staged;             /* there              */
    bool readonly;           /* so */
    char cap[DC_SHA256_HEX]; /* with this          */
    size_t n;                /* targets, anywhere  */
};

static int read_staging(struct dc_store *store, const char *id, const char *path,
                        struct look *ret, struct dc_err *err)
{
    dc_autosession struct dc_session j = {.image = -1};

    if (dc_session_init_damaged(&j, store, id, err) != 0 || dc_session_drop_stale(&j, err) != 0)
        return -1;
    ret->staged = j.places.staged.path && strcmp(j.places.staged.path, path) == 0;
    memcpy(ret->cap, j.places.staged.cap, sizeof ret->cap);
    ret->readonly = j.places.staged.readonly;
    ret->n = j.places.n;
    return 0;
}

/* Without a target there is no reason to be staged at a path of our own. */
static int unstage_unused(struct dc_store *store, const char *id, const char *path,
                          struct dc_err *err)
{
    struct look now;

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

int dc_publish_unstaged(struct dc_store *store, const char *private, const char *id,
                        const char *target, const struct dc_stage_want *want, bool readonly,
                        struct dc_err *err)
{
    dc_autofree char *path = NULL;
    struct dc_stage_want own = *want;
    struct dc_err ignored = {0};
    struct look now;

    if (own_path(private, id, &path, err) != 0 || read_staging(store, id, path, &now, err) != 0)
        return -1;
    if (now.n == 0 && now.staged && strcmp(now.cap, want->cap->digest) != 0 &&
        unstage_unused(store, id, path, err) != 0)
        return -1;
    /* One device cannot be mounted in both ways. */
    if (now.n > 0 && want->no_recovery && !now.readonly)
        return dc_fail(err, DC_PRECONDITION, 0, "volume %s is mounted for writing", id);
    if (mkdir(path, 0700) != 0 && errno != EEXIST)
        return dc_fail(err, DC_DEVICE, errno, "make %s", path);
    own.path = path;
    int rc = now.n == 0 ? dc_stage_volume(store, id, &own, err) : 0;
    if (rc == 0)
        rc = dc_publish_volume(store, id, path, target, want->cap, readonly, err);
    if (rc != 0 && err->kind != DC_BUSY)
        (void)unstage_unused(store, id, path,
                             &ignored); /* the start-up sweep does what is left */
    return rc;
}

int dc_unpublish_unstaged(struct dc_store *store, const char *private, const char *id,
                          const char *target, struct dc_err *err)
{
    dc_autofree char *path = NULL;
    struct look now;

    if (dc_unpublish_volume(store, id, target, err) != 0 ||
        own_path(private, id, &path, err) != 0 || read_staging(store, id, path, &now, err) != 0)
        return -1;
    return now.staged ? unstage_unused(store, id, path, err) : 0;
}
