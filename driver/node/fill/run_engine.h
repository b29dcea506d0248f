// SPDX-License-Identifier: Apache-2.0
/* node/fill/run_engine.h - runs the engine on a loop while the job's thread waits. */
#pragma once
#include "decant/fill.h"
#include "node/agent.h"
#include "node/clone/clone.h"
#include "node/fill/fill.h"
#include "node/fill/run_files.h"

/* The engine's journal truncates target names after 255 bytes. */
#define TARGET_NAME_SIZE 256

struct fill_run {
    struct dc_agent *agent;
    struct dc_job *job;
    struct dc_loop_task task;
    struct dc_fill_spec spec;
    uint64_t capacity;             /* The PVC's requested size in bytes. */
    struct dc_work_directory work; /* Open during an attempt on a Filesystem volume. */
    uint64_t disk_bytes; /* Requested size of disk.img, or 0 to use the available space. */
    bool stays_empty;
    bool block, archive, preallocate;
    /* Metadata recorded when the source was exported, or NULL. */
    const Decant__V1alpha1__Exact *exact;
    struct dc_disk_file_backup *disk_file_backup; /* If set, `exact` points into it. */
    const Decant__V1alpha1__Files *files;         /* Options for importing files, or NULL. */
    struct dc_directories directories;            /* Empty unless there are several sources. */
    const char *tree;                /* Mount point of the file system to clone, or NULL. */
    struct dc_remote_source *remote; /* The clone source on another node, or NULL. */
    bool remote_tree;         /* `remote` delivers a directory tree rather than a disk. */
    bool compares_trees;      /* The copied files are compared with their source. */
    bool shrinks;             /* The volume is smaller than its source. */
    struct dc_upload *upload; /* NULL unless the source is an upload. */
    struct dc_shared_download *download; /* The group of fills that may share this download. */
    struct dc_bandwidth_share bandwidth;
    char target[TARGET_NAME_SIZE];
    /* Unless this is 0, the run fails when the file system has less space available. */
    uint64_t min_available_bytes;

    /* Accessed only on the loop's thread. */
    struct dc_sandboxed *fill;
    struct dc_loop_timer bandwidth_timer; /* Periodically updates the bandwidth limit. */
    bool resume_logged, shares_download;

    /* Owned by the loop's thread while the engine runs, otherwise by the job's thread. */
    bool has_bandwidth_share; /* dc_bandwidth_join() is in effect. */

    uint64_t check_ns; /* When the job's thread next checks the upload or the free space. */

    struct dc_err err; /* Result of the run, valid once `task` is done. */
};

/* Runs `r->spec` on `r->task.loop` and blocks until it ends. Reports progress to the job. */
int dc_run_engine(struct fill_run *r, struct dc_err *err);
