// SPDX-License-Identifier: Apache-2.0
/* node/fill/disk_file_backup.c - turns the fill of an archive into that of disk.img. */
#include "node/fill/disk_file_backup.h"

#include <string.h>

#include "base/err.h"
#include "base/system/files.h"
#include "chain/names.h"
#include "node/agent.h"
#include "node/fill/run_probe.h"

static bool is_cancelled(void *arg)
{
    const struct fill_run *r = arg;

    return r->job->cancel;
}

int dc_disk_file_backup_detect(struct dc_disk_file_backup *b, struct fill_run *r,
                               struct dc_err *err)
{
    const struct dc_source_spec *source = &r->spec.source;
    struct dc_probe_run p = {
        .spec = *source, .is_part_of_fill = true, .is_stopped = is_cancelled, .arg = r};

    if (!r->archive || r->files || source->compression || !source->url ||
        !dc_chain_is_index(source->url))
        return 0;
    dc_probe_run(r->agent, &p);
    if (p.cancelled)
        return dc_fail(err, DC_CANCELLED, 0, "the fill was cancelled");
    if (p.err.kind != DC_OK && dc_err_is_temporary(&p.err)) {
        *err = p.err;
        return -1;
    }
    if (p.err.kind != DC_OK || strcmp(p.info.disk, DC_IMAGE_NAME) != 0 ||
        strcmp(p.info.inner, "raw") != 0)
        return 0;
    decant__v1alpha1__exact__init(&b->exact);
    decant__v1alpha1__disk_file__init(&b->disk_file);
    b->exact.size = p.info.virtual_bytes;
    b->exact.disk_file = &b->disk_file;
    b->disk_file.file = &b->file;
    b->disk_file.directory = &b->directory;
    r->disk_file_backup = b;
    r->exact = &b->exact;
    r->archive = false;
    return 0;
}

Decant__V1alpha1__FileStat *dc_describe_file_stat(const struct dc_file_stat *from,
                                                  Decant__V1alpha1__FileStat *to)
{
    decant__v1alpha1__file_stat__init(to);
    to->uid = from->uid;
    to->gid = from->gid;
    to->mode = from->mode;
    to->mtime = from->mtime_s;
    to->mtime_nanoseconds = from->mtime_ns;
    return to;
}

int dc_disk_file_backup_complete(const struct fill_run *r, struct dc_err *err)
{
    struct dc_disk_file_backup *b = r->disk_file_backup;
    struct dc_job_status v;

    if (!b)
        return 0;
    dc_job_get_status(r->agent->table, r->job, &v);
    if (!v.progress.disk_file.is_recorded)
        return dc_fail(err, DC_CHANGED, 0, "the backup was replaced during the restore");
    (void)dc_describe_file_stat(&v.progress.disk_file.file, &b->file);
    (void)dc_describe_file_stat(&v.progress.disk_file.directory, &b->directory);
    return 0;
}
