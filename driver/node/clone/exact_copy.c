// SPDX-License-Identifier: Apache-2.0
/* node/clone/exact_copy.c - gathers the facts for the checks of an exact copy. */
#include "node/clone/exact_copy.h"

#include <errno.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "decant/cleanup.h"
#include "node/clone/exact_verdict.h"
#include "node/clone/tree_scan.h"

/* How often to report progress and check for cancellation. */
#define POLL_MS 200u

static void report_progress(const struct fill_run *r, const struct dc_tree_scan *scan)
{
    struct dc_job_status status;

    dc_job_get_status(r->agent->table, r->job, &status);
    status.progress.verified = dc_tree_scan_get_bytes_read(scan);
    dc_job_set_progress(r->agent->table, r->job, &status.progress);
    dc_job_set_listed_files(r->agent->table, r->job, dc_tree_scan_count_listed_files(scan));
}

/* The controller chooses the size of the next volume by this number. */
static void report_needed_space(const struct fill_run *r, uint64_t bytes)
{
    struct dc_job_status status;

    dc_job_get_status(r->agent->table, r->job, &status);
    status.progress.image = bytes;
    dc_job_set_progress(r->agent->table, r->job, &status.progress);
}

static int await_scan(const struct fill_run *r, struct dc_tree_scan *scan,
                      struct dc_tree_summary *ret, struct dc_err *err)
{
    while (!dc_tree_scan_wait(scan, POLL_MS)) {
        if (dc_job_cancelled(r->agent->table, r->job))
            return dc_fail(err, DC_CANCELLED, 0, "comparing the volumes was cancelled");
        report_progress(r, scan);
    }
    return dc_tree_scan_get_result(scan, ret, err);
}

/*
 * Starts scanning the source's files. `*ret` stays NULL if the source is on another node, whose
 * agent does the work.
 */
static int start_source_scan(const struct fill_run *r, bool reads_data,
                             struct dc_tree_scan **ret, struct dc_err *err)
{
    return r->remote ? dc_remote_source_start_scan(r->remote, reads_data, err)
                     : dc_tree_scan_start(r->tree, reads_data, ret, err);
}

static int await_source_scan(const struct fill_run *r, struct dc_tree_scan *scan,
                             struct dc_tree_summary *ret, struct dc_err *err)
{
    const int rc = r->remote ? dc_remote_source_await_scan(r->remote, ret, err)
                             : await_scan(r, scan, ret, err);

    dc_job_set_listed_files(r->agent->table, r->job, 0);
    return rc;
}

int dc_exact_copy_check_space(struct fill_run *r, struct dc_tree_summary *ret_before,
                              struct dc_err *err)
{
    DC_AUTO(dc_tree_scan_free_at) struct dc_tree_scan *scan = NULL;
    struct statvfs fs;

    if (start_source_scan(r, false, &scan, err) != 0 ||
        await_source_scan(r, scan, ret_before, err) != 0)
        return -1;
    if (fstatvfs(r->work.volume, &fs) != 0)
        return dc_fail(err, DC_DEVICE, errno, "read the free space of the volume");
    const struct dc_copy_space space = {
        .needed = ret_before->bytes,
        .disk_holes = ret_before->disk_holes,
        .requested = r->capacity,
        .shrinks = r->shrinks,
        .total = (uint64_t)fs.f_blocks * fs.f_frsize,
        .free = (uint64_t)(geteuid() == 0 ? fs.f_bfree : fs.f_bavail) * fs.f_frsize,
        .available = (uint64_t)fs.f_bavail * fs.f_frsize};

    r->min_available_bytes = dc_get_min_available_bytes(&space);
    if (dc_judge_copy_space(&space, err) == 0)
        return 0;
    report_needed_space(r, space.needed + (r->shrinks ? space.disk_holes : 0));
    return -1;
}

int dc_exact_copy_verify(struct fill_run *r, const struct dc_tree_summary *before,
                         struct dc_err *err)
{
    DC_AUTO(dc_tree_scan_free_at) struct dc_tree_scan *source_scan = NULL;
    DC_AUTO(dc_tree_scan_free_at) struct dc_tree_scan *copy_scan = NULL;
    struct dc_tree_summary source = {0};
    struct dc_tree_summary copy = {0};
    struct dc_job_status status;

    if (dc_tree_scan_start(r->work.path, true, &copy_scan, err) != 0 ||
        start_source_scan(r, true, &source_scan, err) != 0 ||
        await_scan(r, copy_scan, &copy, err) != 0 ||
        await_source_scan(r, source_scan, &source, err) != 0)
        return -1;
    dc_job_get_status(r->agent->table, r->job, &status);
    if (dc_judge_exact_copy(before, &source, &copy, status.progress.note, err) != 0)
        return -1;
    dc_tree_summary_write_content_sum(&copy, status.progress.content_sum);
    status.progress.verified = dc_tree_scan_get_bytes_read(copy_scan);
    dc_job_set_progress(r->agent->table, r->job, &status.progress);
    return 0;
}
