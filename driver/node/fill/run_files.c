// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/run_files.c - imports files into the work directory, moves them to the volume's
 * root, and records completion.
 */
#include "node/fill/run_files.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/system/files.h"
#include "files/files_fill.h"
#include "node/fill/completion_record.h"

static bool is_cancelled(void *job)
{
    return ((const struct dc_job *)job)->cancel;
}

static int probe_directories(const struct dc_files_run *r, const char *validator,
                             struct dc_err *err)
{
    struct dc_probe_run probe = {
        .is_part_of_fill = true, .is_stopped = is_cancelled, .arg = r->job};

    *r->directories = (struct dc_directories){.credentials = &r->job->credentials[1]};
    dc_directories_probe(r->directories, r->agent, r->files, &probe);
    *err = probe.err;
    if (err->kind == DC_OK && validator &&
        strcmp(validator, r->directories->info.validator) != 0)
        return dc_fail(
            err, DC_CHANGED, 0,
            "the source of an entry in spec.folders has changed since it was first listed");
    return err->kind == DC_OK ? 0 : -1;
}

static int write_files(const struct dc_files_run *r, const struct dc_fill_spec *spec,
                       const char *content, struct dc_work_directory *work,
                       struct dc_fill_progress *ret, struct dc_err *err)
{
    struct dc_job_status v = {.progress.state = DC_FILL_ENDED};
    const char *old[DC_DIRECTORIES_MAX + 2];

    dc_directories_list_legacy_names(r->directories, content, work->volume, old);
    if (dc_work_directory_adopt(work, old, err) != 0 ||
        dc_work_directory_begin(work, false, err) != 0)
        return -1;

    if (dc_has_directories(r->files)) {
        if (dc_directories_fill(r->directories, spec, content, work->fd, &r->engine, err) != 0)
            return -1;
        dc_directories_aggregate_progress(r->directories, &v.progress);
    } else {
        if (dc_files_engine_run(&r->engine, spec, work->fd, err) != 0)
            return -1;
        dc_job_get_status(r->agent->table, r->job, &v);
    }
    *ret = v.progress;
    /*
     * The status would report the engine's warning as omitted content, but nothing was omitted.
     */
    ret->note[0] = '\0';
    return dc_work_directory_end(work, err);
}

/*
 * Gives the volume's root directory to the files' owner, so that the owner can add files. A
 * non-root pod does not own that directory, so EPERM only produces a warning.
 */
static int set_root_ownership(const struct dc_fill_spec *spec, int lock,
                              struct dc_fill_progress *p, struct dc_err *err)
{
    if (dc_files_set_directory_meta(spec, lock, err) == 0)
        return 0;
    if (err->sys != EPERM)
        return dc_wrap(err, "the root directory of the volume");
    dc_err_clear(err);
    (void)snprintf(p->note, sizeof p->note,
                   "the root directory of the volume keeps its owner and permissions: user %u "
                   "may not change them",
                   (unsigned)geteuid());
    return 0;
}

static int fill_unless_filled(const struct dc_files_run *r, const struct dc_fill_spec *spec,
                              struct dc_work_directory *work, struct dc_err *err)
{
    char content[DC_SHA256_HEX];
    const struct dc_filled_record record = {r->agent->state_dir, r->job->record.fill_id,
                                            content, work->volume};
    struct dc_fill_progress progress;

    if ((dc_has_directories(r->files) && probe_directories(r, spec->validator, err) != 0) ||
        dc_directories_hash_inputs(r->directories, spec, content, err) != 0)
        return -1;
    if ((dc_work_directory_exists(work) || !dc_filled_record_load(&record, &progress)) &&
        write_files(r, spec, content, work, &progress, err) != 0)
        return -1;
    if (set_root_ownership(spec, work->volume, &progress, err) != 0 ||
        dc_dir_sync(work->volume, err) != 0)
        return -1;
    dc_filled_record_save(&record, &progress);
    dc_job_set_progress(r->agent->table, r->job, &progress);
    return 0;
}

int dc_run_files(const struct dc_files_run *r, struct dc_fill_spec spec,
                 struct dc_work_directory *work, struct dc_err *err)
{
    spec.target = DC_TARGET_DIRECTORY;
    spec.target_path = work->path;
    spec.journal_path = NULL;
    spec.preallocate = false;
    spec.owner = r->files->owner[0] ? r->files->owner : NULL;
    spec.file_mode = r->files->file_mode;
    spec.directory_mode = r->files->directory_mode;
    const int rc = fill_unless_filled(r, &spec, work, err);
    dc_directories_done(r->directories);
    return rc;
}
