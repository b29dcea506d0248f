// SPDX-License-Identifier: Apache-2.0
/* node/clone/tree_scan.c - summarises a directory tree in a background thread. */
#include "node/clone/tree_scan.h"

#include <stdlib.h>

#include "base/system/thread.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"

struct dc_tree_scan {
    struct dc_tree_sum_spec spec;
    struct dc_threads thread;
    _Atomic uint64_t bytes_read, listed_files;
    atomic_bool is_cancelled;
    struct dc_monitor monitor;
    /* Protected by `monitor`. Until it is set, only the scan thread may access the results. */
    bool has_ended;
    struct dc_tree_summary summary;
    struct dc_err err;
};

static bool count_bytes(void *arg, uint64_t bytes)
{
    struct dc_tree_scan *scan = arg;

    scan->bytes_read += bytes;
    scan->listed_files += bytes == 0;
    return !scan->is_cancelled;
}

static void run_scan(void *arg, unsigned index)
{
    struct dc_tree_scan *scan = arg;

    (void)index;
    (void)dc_tree_summarise(&scan->spec, &scan->summary, &scan->err);
    dc_monitor_lock(&scan->monitor);
    scan->has_ended = true;
    dc_monitor_wake_all(&scan->monitor);
    dc_monitor_unlock(&scan->monitor);
}

int dc_tree_scan_start(const char *directory, bool reads_data, struct dc_tree_scan **ret,
                       struct dc_err *err)
{
    DC_AUTO(dc_tree_scan_free_at) struct dc_tree_scan *scan = calloc(1, sizeof *scan);

    if (!scan)
        return dc_fail(err, DC_NO_MEMORY, 0, "scan the volume");
    dc_monitor_init(&scan->monitor);
    scan->spec = (struct dc_tree_sum_spec){.directory = directory,
                                           .disk_sum = "",
                                           .reads_data = reads_data,
                                           .reads_attributes = reads_data,
                                           .should_continue = count_bytes,
                                           .arg = scan};
    scan->thread = (struct dc_threads){.run = run_scan, .arg = scan};
    const int sys = dc_threads_start(&scan->thread, 1);
    if (sys != 0)
        return dc_fail(err, DC_NO_MEMORY, sys, "start a thread to scan the volume");
    *ret = dc_steal(scan);
    return 0;
}

bool dc_tree_scan_wait(struct dc_tree_scan *scan, unsigned timeout_ms)
{
    const uint64_t until_ns = dc_clock_ns() + timeout_ms * DC_NS_PER_MS;

    dc_monitor_lock(&scan->monitor);
    while (!scan->has_ended && dc_monitor_wait_until(&scan->monitor, until_ns))
        continue;
    const bool has_ended = scan->has_ended;
    dc_monitor_unlock(&scan->monitor);
    return has_ended;
}

uint64_t dc_tree_scan_get_bytes_read(const struct dc_tree_scan *scan)
{
    return scan->bytes_read;
}

uint64_t dc_tree_scan_count_listed_files(const struct dc_tree_scan *scan)
{
    return scan->listed_files;
}

int dc_tree_scan_get_result(const struct dc_tree_scan *scan, struct dc_tree_summary *ret,
                            struct dc_err *err)
{
    *ret = scan->summary;
    *err = scan->err;
    return err->kind == DC_OK ? 0 : -1;
}

void dc_tree_scan_free_at(struct dc_tree_scan **scan)
{
    if (!*scan)
        return;
    (*scan)->is_cancelled = true;
    dc_threads_join(&(*scan)->thread);
    dc_monitor_done(&(*scan)->monitor);
    free(dc_steal(*scan));
}
