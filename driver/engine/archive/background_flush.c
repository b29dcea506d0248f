// SPDX-License-Identifier: Apache-2.0
/* archive/background_flush.c - calls syncfs(2) in a short-lived thread. */
#include "archive/background_flush.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/system/file_system.h"
#include "decant/cleanup.h"

/* Even an empty file has an inode and a name to write. */
#define FILE_OVERHEAD (4 * DC_KIB)

static void run_flush(void *arg, unsigned index)
{
    struct background_flush *f = arg;

    (void)index;
    (void)syncfs(f->fd);
    dc_close_at(&f->fd);
    f->is_running = false;
}

void background_flush_add(struct background_flush *f, int root, uint64_t bytes)
{
    f->bytes += bytes + FILE_OVERHEAD;
    if (f->bytes < BACKGROUND_FLUSH_BYTES || f->is_running)
        return;
    f->bytes = 0;
    /* A file server gets each file when it is closed. */
    if (!dc_fs_has_trait(root, DC_FS_LOCAL))
        return;
    dc_threads_join(&f->thread);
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

void background_flush_done(struct background_flush *f)
{
    dc_threads_join(&f->thread);
}
