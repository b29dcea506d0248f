// SPDX-License-Identifier: Apache-2.0
/* push/source_opener.c - runs dc_disk_file_open() on a thread. */
#include "push/source_opener.h"

#include "base/time/clock.h"

#define WAIT_NS (50 * DC_NS_PER_MS)

static bool is_cancelled(void *arg, struct dc_err *err)
{
    (void)err;
    return ((const struct dc_source_opener *)arg)->is_cancelled;
}

static void count_files(void *arg, uint64_t files)
{
    ((struct dc_source_opener *)arg)->listed_files = files;
}

static void open_source(void *arg, unsigned index)
{
    struct dc_source_opener *o = arg;
    const struct dc_push_spec *s = o->spec;
    const struct dc_export_cancel_hook watch = {
        .stopped = is_cancelled, .on_listed = count_files, .arg = o};
    const struct dc_tree_opener opener = {
        .spill_dir = s->spill_dir, .hints = o->hints, .remote = s->remote};

    (void)index;
    (void)dc_disk_file_open(s->path, &opener, s->format, s->content, &watch, o->file, &o->err);
    dc_monitor_lock(&o->monitor);
    o->has_ended = true;
    dc_monitor_wake_all(&o->monitor);
    dc_monitor_unlock(&o->monitor);
}

int dc_source_opener_start(struct dc_source_opener *o, struct dc_err *err)
{
    dc_monitor_init(&o->monitor);
    o->thread = (struct dc_threads){.run = open_source, .arg = o};
    const int sys = dc_threads_start(&o->thread, 1);

    return sys == 0 ? 0 : dc_fail(err, DC_NO_MEMORY, sys, "start a thread to open the volume");
}

bool dc_source_opener_wait(struct dc_source_opener *o)
{
    const uint64_t until_ns = dc_clock_ns() + WAIT_NS;

    dc_monitor_lock(&o->monitor);
    while (!o->has_ended && dc_monitor_wait_until(&o->monitor, until_ns))
        continue;
    const bool has_ended = o->has_ended;
    dc_monitor_unlock(&o->monitor);
    return has_ended;
}

int dc_source_opener_end(struct dc_source_opener *o, struct dc_err *err)
{
    o->is_cancelled = true;
    dc_threads_join(&o->thread);
    dc_monitor_done(&o->monitor);
    if (err->kind == DC_OK)
        *err = o->err;
    return err->kind == DC_OK ? 0 : -1;
}
