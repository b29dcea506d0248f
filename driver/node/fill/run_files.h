// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/run_files.h - fills a volume with the files of one source, or of several. Their
 * journals are in the volume.
 */
#pragma once
#include "node/fill/multiple_sources.h"
#include "node/fill/work_directory.h"
#include "node/jobs/table.h"

struct dc_files_run {
    struct dc_agent *agent;
    struct dc_job *job;
    const Decant__V1alpha1__Files *files;
    /*
     * Initially zeroed. Pass it to dc_directories_aggregate_progress() while the engine runs.
     */
    struct dc_directories *directories;
    struct dc_files_engine engine;
};

/*
 * Imports the files. `spec` must have its source and validator set. `work` must be open,
 * without dc_work_directory_begin() having been called.
 */
int dc_run_files(const struct dc_files_run *r, struct dc_fill_spec spec,
                 struct dc_work_directory *work, struct dc_err *err);
