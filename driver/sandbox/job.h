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

enum sandbox_job_kind {
    SANDBOX_FILL,
    SANDBOX_PROBE,
    SANDBOX_CHECK,     /* Only report which sandbox features are missing. */
    SANDBOX_READ_TREE, /* Read `spec.target_path`. See export/tree_reader.h. */
    /* Run the task named `spec.id` on volume `spec.target_path`. See sandbox/task.h. */
    SANDBOX_TASK,
};

struct sandbox_job {
    uint32_t version; /* DC_VERSION_NUMBER. Must be the first member in every version. */
    enum sandbox_job_kind kind;
    struct dc_fill_spec spec; /* A probe uses only `spec.source`. */
    unsigned required;    /* Read no input if a sandbox feature in this mask is unavailable. */
    bool has_credentials; /* The first command will be a struct sandbox_credentials. */
    /* Ask the parent before large allocations. See base/system/memory.h. */
    bool asks_for_memory;
    /* The probe also reports the source's version, and reads one byte of a file source. */
    bool asks_version;
    bool shares_download; /* More fills with the same source may be added to the child. */
    bool keeps_user;      /* Do not switch from root to nobody. */
    /* Switch users, but keep the file system UID, which file servers check. */
    bool keeps_fsuid;
    bool reads_directory; /* The task's volume is a directory. */
    bool has_channel;     /* The task reads its volume from a socket. */
    bool debug;
    pid_t parent;

    /* After unpacking, holds the memory that `spec` points to. */
    struct dc_packed packed;
};
/* Returns true if the job is a fill whose target is a directory. */
bool sandbox_job_has_directory(const struct sandbox_job *job);
/* Returns true if the job may write its target with io_uring. */
bool sandbox_job_has_ring(const struct sandbox_job *job);
/* Returns true if the job reads files from a directory. */
bool sandbox_job_reads_files(const struct sandbox_job *job);

/* Returns true if the child opens files itself, because it writes or reads a directory. */
bool sandbox_job_opens_files(const struct sandbox_job *job);
/*
 * Serialises the job. The caller frees `*ret`, which contains the source's secrets but no
 * pointers.
 */
int sandbox_job_pack(const struct sandbox_job *job, char **ret, size_t *ret_len,
                     struct dc_err *err);
/*
 * Deserialises the output of sandbox_job_pack(), and takes ownership of `bytes`. Call
 * sandbox_job_done() afterwards, even on failure.
 */
int sandbox_job_unpack(char *bytes, size_t len, struct sandbox_job *ret, struct dc_err *err);
void sandbox_job_done(struct sandbox_job *job); /* Accepts a zeroed job. */
