// SPDX-License-Identifier: Apache-2.0
/* push/bucket_push.c - what all steps of a push to an object store use. */
#include "push/bucket_push.h"

bool dc_push_is_stopped(void *arg, struct dc_err *err)
{
    const struct dc_bucket_push *p = arg;

    (void)err;
    return p->spec->stopped(p->spec->arg);
}

void dc_push_report_progress(struct dc_bucket_push *p)
{
    p->result.progress.wait_reason = p->store->wait_reason;
    /* Skipping unchanged blocks is progress even though no part is sent. */
    if (p->changes.file)
        p->result.progress.disk = dc_changed_blocks_progress(&p->changes);
    if (p->spec->progress)
        p->spec->progress(p->spec->arg, &p->result.progress);
}

int dc_push_reject_existing_object(struct dc_bucket_push *p, struct dc_err *err)
{
    p->must_start_again = true;
    dc_err_clear(err);
    return dc_fail(err, DC_CHANGED, 0, "the existing object is different");
}

bool dc_push_has_stream_digest(const struct dc_bucket_push *p)
{
    return !p->blocks || (!p->spec->to.key && p->index.n_objects == 1);
}
