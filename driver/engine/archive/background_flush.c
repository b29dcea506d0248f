// SPDX-License-Identifier: Apache-2.0
/* archive/background_flush.c - calls syncfs(2) in a short-lived thread. */
#include "archive/background_flush.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "archive/safe_paths.h"
#include "base/system/file_system.h"
#include "decant/cleanup.h"

/* Even an empty file has an inode and a name to write. */
#define FILE_OVERHEAD (4 * DC_KIB)

static void run_flush(void *arg, unsigned index)
{
    struct background_flush *f = arg;

    (void)index;
    if (syncfs(f->fd) != 0)
        f->error = errno;
    dc_close_at(&f->fd);
    f->is_running = false;
}

static void start_flush(struct background_flush *f, int root)
{
    f->fd = openat(root, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (f->fd < 0)
        return;
    f->thread.run = run_flush;
    f->thread.arg = f;
    f->is_running = true;
    /* If this fails, `is_running` stays set, and the final flush does all the work. */
    if (dc_threads_start(&f->thread, 1) != 0)
        dc_close_at(&f->fd);
}

int background_flush_add(struct background_flush *f, int root, uint64_t bytes,
                         struct dc_err *err)
{
    f->bytes += bytes + FILE_OVERHEAD;
    if (f->is_running)
        return 0;
    if (background_flush_wait(f, err) != 0)
        return -1;
    if (f->bytes < BACKGROUND_FLUSH_BYTES)
        return 0;
    f->bytes = 0;
    /* A file server gets each file when it is closed. */
    if (dc_fs_has_trait(root, DC_FS_LOCAL))
        start_flush(f, root);
    return 0;
}

int background_flush_wait(struct background_flush *f, struct dc_err *err)
{
    dc_threads_join(&f->thread);
    if (f->error == 0)
        return 0;
    return dc_fail(err, tree_target_error_kind(f->error), f->error, "flush the unpacked files");
}

void background_flush_done(struct background_flush *f)
{
    dc_threads_join(&f->thread);
}
