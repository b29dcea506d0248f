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

bool confine_job_has_directory(const struct confine_job *job)
{
    return job->kind == CONFINE_FILL && job->spec.target == DC_TARGET_DIRECTORY;
}

bool confine_job_has_ring(const struct confine_job *job)
{
    return job->kind == CONFINE_FILL && !confine_job_has_directory(job) &&
           job->spec.engine != DC_ENGINE_THREADS;
}

bool confine_job_reads_files(const struct confine_job *job)
{
    return job->kind == CONFINE_READ_TREE || job->reads_directory;
}

bool confine_job_opens_files(const struct confine_job *job)
{
    return confine_job_has_directory(job) || confine_job_reads_files(job);
}

int confine_job_pack(const struct confine_job *job, char **ret, size_t *ret_len,
                     struct dc_err *err)
{
    dc_autobuf struct dc_buf b = DC_BUF(DC_PACKED_MAX);
    struct confine_job bare = *job;

    bare.version = DC_VERSION_NUMBER;
    bare.spec = (struct dc_fill_spec){0};
    (void)dc_buf_add(&b, &bare, sizeof bare);
    dc_fields_pack(dc_fill_fields, DC_FIELDS_ALL, &job->spec, &b);
    if (b.failed)
        return dc_fail(err, DC_NO_MEMORY, 0, "the job of a confined process");
    *ret_len = b.len;
    *ret = dc_buf_steal(&b);
    return 0;
}

int confine_job_unpack(char *bytes, size_t len, struct confine_job *ret, struct dc_err *err)
{
    if (len < sizeof *ret ||
        memcmp(bytes, &(uint32_t){DC_VERSION_NUMBER}, sizeof ret->version) != 0) {
        free(bytes);
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "this program is of version " DC_VERSION_TEXT
                       ", and its parent of another one");
    }
    memcpy(ret, bytes, sizeof *ret);
    ret->packed = (struct dc_packed){.bytes = bytes, .len = len};
    return dc_fields_unpack(dc_fill_fields, &ret->packed, sizeof *ret, &ret->spec, err);
}

void confine_job_done(struct confine_job *job)
{
    dc_packed_done(&job->packed);
    *job = (struct confine_job){0};
}
