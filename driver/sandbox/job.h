// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/job.h - the description of a child's job, and its serialisation. Parent and child
 * must have the same version.
 */
#pragma once
#include <sys/types.h>

#include "base/text/buf.h"
#include "decant/fill.h"
#include "location/struct_fields.h"

enum confine_job_kind {
    CONFINE_FILL,
    CONFINE_PROBE,
    CONFINE_CHECK,     /* Only report which sandbox features are missing. */
    CONFINE_READ_TREE, /* Read `spec.target_path`. See export/tree_reader.h. */
    /* Run the task named `spec.id` on volume `spec.target_path`. See sandbox/task.h. */
    CONFINE_TASK,
};

struct confine_job {
    uint32_t version; /* DC_VERSION_NUMBER. Must be the first member in every version. */
    enum confine_job_kind kind;
    struct dc_fill_spec spec; /* A probe uses only `spec.source`. */
    bool required;            /* Read no input unless all sandbox features are available. */
    bool has_login;           /* The first command will be a struct confine_login. */
    /* Ask the parent before large allocations. See base/system/memory.h. */
    bool asks_for_memory;
    /* The probe also reports the source's version, and reads one byte of a file source. */
    bool asks_version;
    bool shares;     /* More fills with the same source may be added to the child. */
    bool keeps_user; /* Do not switch from root to nobody. */
    /* Switch users, but keep the file system UID, which file servers check. */
    bool keeps_file_user;
    bool reads_directory; /* The task's volume is a directory. */
    bool debug;
    pid_t parent;

    /* After unpacking, holds the memory that `spec` points to. */
    struct dc_packed packed;
};
/* Returns true if the job is a fill whose target is a directory. */
bool confine_job_has_directory(const struct confine_job *job);
/* Returns true if the job may write its target with io_uring. */
bool confine_job_has_ring(const struct confine_job *job);
/* Returns true if the job reads files from a directory. */
bool confine_job_reads_files(const struct confine_job *job);

/* Returns true if the child opens files itself, because it writes or reads a directory. */
bool confine_job_opens_files(const struct confine_job *job);
/*
 * Serialises the job. The caller frees `*ret`, which contains the source's secrets but no
 * pointers.
 */
int confine_job_pack(const struct confine_job *job, char **ret, size_t *ret_len,
                     struct dc_err *err);
/*
 * Deserialises the output of confine_job_pack(), and takes ownership of `bytes`. Call
 * confine_job_done() afterwards, even on failure.
 */
int confine_job_unpack(char *bytes, size_t len, struct confine_job *ret, struct dc_err *err);
void confine_job_done(struct confine_job *job); /* Accepts a zeroed job. */
