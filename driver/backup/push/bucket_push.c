// SPDX-License-Identifier: Apache-2.0
/* push/bucket_push.c - what all steps of a push to an object store use. */
#include "push/bucket_push.h"

#include "chain/backup_names.h"
#include "decant/cleanup.h"

bool dc_push_is_stopped(void *arg, struct dc_err *err)
{
    const struct dc_bucket_push *p = arg;

    (void)err;
    return p->spec->stopped(p->spec->arg);
}

void dc_push_report_progress(struct dc_bucket_push *p)
{
    const uint64_t read = DC_MAX(p->covered.taken, p->covered.examined);

    p->result.progress.wait_reason = p->store->wait_reason;
    p->result.progress.disk = DC_MAX(p->result.progress.disk, read - p->covered.in_flight);
    p->result.progress.disk_size =
        DC_MAX(p->result.progress.disk_size, p->result.progress.disk);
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
    return !p->blocks ||
           (!p->spec->to.key && p->index.n_objects == 1 && !p->live.has_unused_blocks);
}

/*
 * Refuses to overwrite a complete backup, whether the push comes from a user, another export,
 * or the agent of an abandoned export.
 */
static int refuse_overwriting_backup(const struct dc_store_prefix *f, const char *name,
                                     struct dc_err *err)
{
    const int len = (int)dc_chain_volume_length(name);
    dc_autofree char *index = dc_asprintf("%.*s" DC_CHAIN_ENDING, len, name);
    bool is_complete = false;

    if (!index)
        return dc_fail(err, DC_NO_MEMORY, 0, "url");
    if (len == 0)
        return 0;
    if (dc_prefix_has_object(f, DC_BACKUP_MANIFESTS, &is_complete, err) != 0 ||
        (!is_complete &&
         dc_prefix_has_object(f, DC_BACKUP_MANIFESTS_AGE, &is_complete, err) != 0) ||
        (is_complete && dc_prefix_has_object(f, index, &is_complete, err) != 0))
        return -1;
    if (!is_complete)
        return 0;
    return dc_fail(err, DC_EXISTS, 0,
                   "%s: this location already contains a complete backup of this volume, which "
                   "is never overwritten; use another url",
                   dc_prefix_object_path(f, name));
}

int dc_push_check_target(const struct dc_bucket_push *p, struct dc_err *err)
{
    bool has_index;

    if (refuse_overwriting_backup(&p->prefix, p->to.name, err) != 0)
        return -1;
    if (!p->spec->is_standalone)
        return 0;
    if (dc_standalone_check_target(&p->prefix, &has_index, err) != 0)
        return -1;
    if (p->blocks && dc_replacement_check_index(&p->prefix, &p->old, has_index, err) != 0)
        return -1;
    return dc_push_marker_check(&p->marker, err);
}
