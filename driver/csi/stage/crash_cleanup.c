// SPDX-License-Identifier: Apache-2.0
/* csi/stage/crash_cleanup.c - cleans up interrupted operations when the driver starts. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "base/system/files.h"
#include "csi/stage/stage.h"
#include "csi/stage/volume_session.h"
#include "csi/system/loop_device.h"
#include "decant/log.h"

/*
 * Reverts an expansion that grew the image but not its record, unless a loop device may expose
 * the new space.
 */
static int undo_expansion(const struct dc_session *session, struct dc_err *err)
{
    struct dc_loop_device lo;
    struct stat st;
    bool rw, ro;

    if (fstat(session->image, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "stat of an image");
    if ((uint64_t)st.st_size <= session->v.size)
        return 0;
    if (dc_loop_device_find(session->image, false, &lo, &rw, err) != 0 ||
        dc_loop_device_find(session->image, true, &lo, &ro, err) != 0)
        return -1;
    return rw || ro ? 0 : dc_expand_undo(session->image, session->v.size, err);
}

static int sweep_volume(struct dc_csi_store *store, const char *private, const char *id,
                        struct dc_err *err)
{
    dc_autosession struct dc_session session = {.image = -1};
    size_t len = strlen(private);

    if (dc_session_init(&session, store, id, err) != 0 || undo_expansion(&session, err) != 0 ||
        dc_session_drop_stale_targets(&session, err) != 0)
        return -1;
    /* Unstage an internally staged volume that has no targets. */
    if (session.locations.n == 0 && session.locations.staged.path &&
        strncmp(session.locations.staged.path, private, len) == 0 &&
        session.locations.staged.path[len] == '/')
        return dc_session_unstage(&session, err);
    return 0;
}

/* Removes an internal staging directory. This fails harmlessly if it is still mounted. */
static int remove_unmounted_staging(void *arg, const char *name, struct dc_err *err)
{
    const int *dir = arg;

    (void)err;
    (void)unlinkat(*dir, name, AT_REMOVEDIR);
    return 0;
}

int dc_clean_after_crash(struct dc_csi_store *store, const char *private, struct dc_err *err)
{
    dc_autoids struct dc_ids ids = {0};

    if (dc_store_list(store, &ids, err) != 0)
        return -1;
    for (size_t i = 0; i < ids.n; i++) {
        struct dc_err own = {0};

        if (sweep_volume(store, private, ids.id[i], &own) != 0)
            dc_log_err(DC_LOG_WARN, "csi", "ignoring: cannot clean up a volume's stale mounts",
                       &own, (const struct dc_field[]){{"volume", ids.id[i]}, {NULL, NULL}});
    }
    dc_autoclose int dir = open(private, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return dir < 0 ? 0 : dc_dir_each(dir, remove_unmounted_staging, &dir, err);
}
