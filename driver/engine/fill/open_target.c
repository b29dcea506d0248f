// SPDX-License-Identifier: Apache-2.0
/*
 * fill/open_target.c - opens a fill's target and sink, checks the size and applies the journal.
 */

#include <inttypes.h>
#include <string.h>
#include <sys/epoll.h>

#include "archive/untar_sink.h"
#include "base/num.h"
#include "base/system/sandbox_broker.h"
#include "base/time/clock.h"
#include "files/files_fill.h"
#include "files/unzip.h"
#include "fill/state.h"
#include "sink/target.h"

/*
 * How long to wait for a busy target. A killed process holds it until its outstanding I/O
 * completes.
 */
#define RELEASE_NS (3 * DC_NS_PER_S)
/* For a directory, that may be the flush of a whole file system. */
#define DIRECTORY_RELEASE_NS (20 * DC_NS_PER_S)

int fill_fail_too_small(struct dc_fill *f, uint64_t need, const char *at_least)
{
    char need_text[DC_SIZE_TEXT], have_text[DC_SIZE_TEXT];

    return dc_fail(&f->err, DC_NO_SPACE, 0,
                   "the image needs %s%" PRIu64 " bytes (%s) and the volume has %" PRIu64
                   " (%s); use a volume of that size or more",
                   at_least, need, dc_size_text(need, need_text), f->out.limit,
                   dc_size_text(f->out.limit, have_text));
}

static int open_here_or_by_parent(struct dc_fill *f, bool keep)
{
    const struct dc_fill_spec *spec = &f->request.spec;

    return dc_broker()
               ? dc_broker()->open_target(spec->target_path, keep, &f->out.target, &f->err)
               : dc_fill_guard_open_target(&f->guard, keep, &f->out.target, &f->err);
}

static int open_target(struct dc_fill *f, bool keep)
{
    const struct dc_fill_spec *spec = &f->request.spec;

    if (spec->target == DC_TARGET_DIRECTORY) {
        f->out.limit = INT64_MAX;
        return 0;
    }

    if (spec->target == DC_TARGET_DEVICE) {
        if (open_here_or_by_parent(f, keep) != 0)
            return -1;
        f->out.limit = f->out.target.size;
        f->out.target.reads_zero = spec->reads_as_zeros && !keep && !spec->preallocate;
        /* A restarted fill must not assume that the device is still blank. */
        f->request.spec.reads_as_zeros = false;
        f->out.tail_end = spec->keep_tail ? 0 : f->out.target.size;
        if (spec->zero_limit > 0 && !spec->preallocate) {
            f->out.tail_end = DC_MIN(f->out.tail_end, spec->zero_limit);
            f->out.target.zeroes_blindly = true;
        }
    } else {
        f->out.limit = spec->max_bytes > 0 ? spec->max_bytes : INT64_MAX;
    }
    if (f->source.info.virtual_bytes > f->out.limit)
        return fill_fail_too_small(f, f->source.info.virtual_bytes, "");
    return spec->target == DC_TARGET_FILE ? open_here_or_by_parent(f, keep) : 0;
}

/*
 * Preallocates the target if requested. If the file system cannot do that, zeros are written
 * instead.
 */
static int preallocate_target(struct dc_fill *f)
{
    uint64_t bytes = DC_MAX(f->request.spec.file_bytes, f->image.bytes);
    bool done = false;

    if (!f->request.spec.preallocate)
        return 0;
    if (dc_target_preallocate(&f->out.target, bytes, &done, &f->err) != 0)
        return -1;
    if (!done)
        f->out.tail_end = DC_MIN(bytes, f->out.target.size);
    return 0;
}

int fill_sink_watch(struct dc_fill *f)
{
    f->out.watch.fd = f->out.sink->fd;
    f->out.watch.events = EPOLLIN;
    return f->out.sink->fd >= 0 ? dc_loop_fd_add(f->loop, &f->out.watch, &f->err) : 0;
}

/* Opens the sink. For a directory target, sizes are checked as the archive is unpacked. */
static int open_sink(struct dc_fill *f)
{
    struct dc_archive_options options;

    if (f->request.spec.target != DC_TARGET_DIRECTORY) {
        /*
         * Use the block size of files, which is larger than that of most devices, so that files
         * and devices can share a download and compare checksums.
         */
        if ((f->request.spec.group || f->request.spec.sums_content) &&
            !f->request.spec.keep_tail)
            f->out.options.min_block = FILL_BLOCK_MIN;
        return dc_sink_open(&f->out.target, &f->out.options, &f->out.sink, &f->err);
    }
    dc_archive_options_default(&options);
    options.slots = f->out.options.slots;
    options.slot_bytes = f->out.options.slot_bytes;
    options.max_bytes = f->request.spec.max_bytes;
    options.room_bytes = f->request.spec.volume_bytes;
    if (S_ISREG(f->guard.source.st_mode)) {
        options.source_dev = f->guard.source.st_dev;
        options.source_ino = f->guard.source.st_ino;
    }
    options.device_nodes = f->request.spec.device_nodes;
    options.verify = f->request.verifies_files;
    options.checker = table_check_get_checker(f->verify.table);
    if (strcmp(f->source.info.format, "zip") == 0 || strcmp(f->source.info.inner, "zip") == 0)
        options.unpack = dc_unzip_run;
    options.decoder_bytes =
        DC_MAX(f->source.unpack_bytes, f->source.readers[0].pipe.history_bytes);
    options.memory = f->request.spec.source.memory;
    if (dc_files_set_overrides(&f->request.spec, &options, &f->err) != 0)
        return -1;
    return fill_directory_open_sink(f, &options);
}

int fill_sink_open(struct dc_fill *f)
{
    if (open_sink(f) == 0)
        return fill_sink_watch(f);
    f->checkpoint.resumed = 0; /* An archive sink may have rejected the journal. */
    return -1;
}

/*
 * Opens the target, keeping an earlier run's data if the journal matches the source and the
 * target.
 */
static int open_with_journal(struct dc_fill *f)
{
    struct journal j = {0};
    bool found = false;
    int rc = -1;

    if (f->request.spec.journal_path && checkpoint_load(f, &j, &found, &f->err) != 0)
        return -1;
    bool covered = f->request.spec.journal_path || f->request.spec.verify ||
                   f->request.spec.sums_content || f->request.spec.group;
    const bool is_archive = f->request.spec.target == DC_TARGET_DIRECTORY;
    if (open_target(f, found) == 0 &&
        (!covered || (is_archive && f->request.spec.journal_path
                          ? checkpoint_resume_archive
                          : checkpoint_resume)(f, found ? &j : NULL, &f->err) == 0))
        rc = 0;
    journal_done(&j);
    return rc;
}

int fill_target_open(struct dc_fill *f)
{
    if (f->guard.err.kind != DC_OK) {
        f->err = f->guard.err;
        return -1;
    }
    if (open_with_journal(f) != 0)
        return -1;
    return f->request.spec.target == DC_TARGET_DIRECTORY ? fill_directory_open(f)
                                                         : preallocate_target(f);
}

bool fill_should_retry_target(struct dc_fill *f)
{
    uint64_t now = dc_clock_ns();

    if (f->err.kind != DC_BUSY)
        return false;
    if (f->out.busy_ns == 0)
        f->out.busy_ns = now;
    if (now - f->out.busy_ns >=
        (f->request.spec.target == DC_TARGET_DIRECTORY ? DIRECTORY_RELEASE_NS : RELEASE_NS))
        return false;
    dc_err_clear(&f->err);
    return true; /* The next tick retries. */
}
