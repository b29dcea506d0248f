// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/disk_file_backup.h - lets contentType archive restore the backup of a directory
 * that contained only disk.img. Such a backup is stored as a disk, so the fill continues as if
 * the request had specified the values that the backup's table records.
 */
#pragma once
#include "node/fill/run_engine.h"

/* The parts of a `fill_run.exact` that is not from the request. Initialise it to zero. */
struct dc_disk_file_backup {
    Decant__V1alpha1__Exact exact;
    Decant__V1alpha1__DiskFile disk_file;
    Decant__V1alpha1__FileStat file, directory;
};

/*
 * Probes the source if it may be such a backup. If it is, makes `r` a fill of disk.img that
 * borrows `b`. Fails only if a retry may succeed, and leaves other errors to the fill.
 */
int dc_disk_file_backup_detect(struct dc_disk_file_backup *b, struct fill_run *r,
                               struct dc_err *err);
/* Takes the metadata from the engine's result, if the source is such a backup. */
int dc_disk_file_backup_complete(const struct fill_run *r, struct dc_err *err);

/* Initialises `to`, and returns it. */
Decant__V1alpha1__FileStat *dc_describe_file_stat(const struct dc_file_stat *from,
                                                  Decant__V1alpha1__FileStat *to);
