// SPDX-License-Identifier: Apache-2.0
/* node/fill/run_files.c - mark the volume -> run the engine, once or for each folder -> give the top directory away. */
#include "node/fill/run_files.h"

#include <unistd.h>

#include "files/file_options.h"
#include "files/files_fill.h"
#include "node/volume.h"

/* The engine replaces nothing, so what a try has moved to its place is removed here. */
static int fill_whole(const struct dc_files_engine *engine, const struct dc_fill_spec *spec,
                      int lock, struct dc_err *err)
{
    const bool resumes = faccessat(lock, DC_FILES_STAGING "/" DC_FILES_JOURNAL, F_OK, 0) == 0;

    if (!resumes && dc_volume_unpack_begin(lock, err) != 0)
        return -1;
    if (engine->run(engine->arg, spec, err) == 0)
        return 0;
    if (err->kind != DC_EXISTS)
        return -1;
    dc_err_clear(err);
    return dc_volume_unpack_begin(lock, err) == 0 ? engine->run(engine->arg, spec, err) : -1;
}

static bool is_cancelled(void *job)
{
    return ((const struct dc_job *)job)->cancel;
}

static int fill_folders(const struct dc_files_run *r, const struct dc_fill_spec *spec, int lock,
                        struct dc_err *err)
{
    struct dc_probe_run probe = {.is_stopped = is_cancelled, .arg = r->job};
    struct dc_fill_progress all = {.state = DC_FILL_ENDED};

    *r->folders = (struct dc_folders){.logins = &r->job->login[1]};
    dc_folders_probe(r->folders, r->agent, r->files, &probe);
    *err = probe.err;
    if (err->kind == DC_OK && dc_folders_fill(r->folders, spec, lock, &r->engine, err) == 0) {
        dc_folders_take_progress(r->folders, &all);
        dc_job_progress(r->agent->table, r->job, &all);
    }
    dc_folders_done(r->folders);
    return err->kind == DC_OK ? 0 : -1;
}

int dc_run_files(const struct dc_files_run *r, struct dc_fill_spec spec, int lock,
                 struct dc_err *err)
{
    struct dc_job_status v;

    spec.target = DC_TARGET_DIRECTORY;
    spec.target_path = r->job->record.paths.target;
    spec.journal_path = NULL;
    spec.preallocate = false;
    spec.owner = r->files->owner[0] ? r->files->owner : NULL;
    spec.file_mode = r->files->file_mode;
    spec.directory_mode = r->files->directory_mode;
    if ((dc_has_folders(r->files) ? fill_folders(r, &spec, lock, err)
                                  : fill_whole(&r->engine, &spec, lock, err)) != 0)
        return -1;
    dc_job_get_status(r->agent->table, r->job, &v);
    v.progress.note[0] = '\0'; /* nothing was left out, whatever the engine has noted */
    dc_job_progress(r->agent->table, r->job, &v.progress);
    /* Whoever owns the files can add to them. */
    if (dc_files_give_directory(&spec, lock, err) != 0)
        return dc_wrap(err, "the top directory of the volume");
    return dc_volume_unpack_end(lock, err);
}
