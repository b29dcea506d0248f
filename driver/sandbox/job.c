// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/job.c - serialises a job as the struct with a zeroed spec, followed by the spec's
 * fields.
 */
#include "sandbox/job.h"

#include <stddef.h>
#include <string.h>

#include "base/num.h"
#include "decant/decant.h"
#include "location/spec_fields.h"

bool sandbox_job_has_directory(const struct sandbox_job *job)
{
    return job->kind == SANDBOX_FILL && job->spec.target == DC_TARGET_DIRECTORY;
}

bool sandbox_job_has_ring(const struct sandbox_job *job)
{
    return job->kind == SANDBOX_FILL && !sandbox_job_has_directory(job) &&
           job->spec.engine != DC_ENGINE_THREADS;
}

bool sandbox_job_reads_files(const struct sandbox_job *job)
{
    return job->kind == SANDBOX_READ_TREE || job->reads_directory;
}

bool sandbox_job_opens_files(const struct sandbox_job *job)
{
    return sandbox_job_has_directory(job) || sandbox_job_reads_files(job);
}

int sandbox_job_pack(const struct sandbox_job *job, char **ret, size_t *ret_len,
                     struct dc_err *err)
{
    dc_autobuf struct dc_buf b = DC_BUF(DC_PACKED_MAX);
    struct sandbox_job bare = *job;

    bare.version = DC_VERSION_NUMBER;
    bare.spec = (struct dc_fill_spec){0};
    (void)dc_buf_add(&b, &bare, sizeof bare);
    dc_fields_pack(dc_fill_fields, DC_FIELDS_ALL, &job->spec, &b);
    if (b.failed)
        return dc_fail(err, DC_NO_MEMORY, 0, "the job of a sandboxed process");
    *ret_len = b.len;
    *ret = dc_buf_steal(&b);
    return 0;
}

int sandbox_job_unpack(char *bytes, size_t len, struct sandbox_job *ret, struct dc_err *err)
{
    if (len < sizeof *ret ||
        memcmp(bytes, &(uint32_t){DC_VERSION_NUMBER}, sizeof ret->version) != 0) {
        free(bytes);
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "this program is version " DC_VERSION_TEXT
                       ", but its parent process is a different version");
    }
    memcpy(ret, bytes, sizeof *ret);
    ret->packed = (struct dc_packed){.bytes = bytes, .len = len};
    return dc_fields_unpack(dc_fill_fields, &ret->packed, sizeof *ret, &ret->spec, err);
}

void sandbox_job_done(struct sandbox_job *job)
{
    dc_packed_done(&job->packed);
    *job = (struct sandbox_job){0};
}
