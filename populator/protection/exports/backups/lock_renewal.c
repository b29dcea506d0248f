// SPDX-License-Identifier: Apache-2.0
/*
 * exports/backups/lock_renewal.c - extends the object locks of the backups that a schedule
 * keeps. Field names are defined in deploy/crds/volumeexports.yaml.
 */
#include "exports/backups/lock_renewal.h"

#include <stdio.h>

#include "chain/backup_names.h"
#include "exports/bucket_layout.h"
#include "exports/transfer/object_lock.h"
#include "runtime/schedule/schedule.h"

static void describe_failure(struct dc_ex_renewal *r)
{
    (void)snprintf(r->problem, sizeof r->problem,
                   "the lock of backup %s cannot be extended, so it expires at the lockedUntil "
                   "time in status.snapshots: %s",
                   r->due.name, r->failure.text);
}

bool dc_ex_renewal_handle_response(struct dc_view *v, const json_t *export,
                                   struct dc_ex_renewal *r, struct dc_ex_bucket *bucket)
{
    const unsigned failures = r->failure.count;

    if (v->step == DC_EX_STEP_LOCK_CREDENTIALS)
        dc_ex_handle_credentials_response(v, export, bucket, &r->failure);
    else if (v->step != DC_EX_STEP_LOCK)
        return false;
    else if (dc_ex_get_agent_reply(v, bucket, &r->failure))
        r->done = r->asked;
    if (r->failure.count > failures)
        describe_failure(r);
    return true;
}

static void ask_to_extend(struct dc_view *v, const json_t *export, struct dc_ex_renewal *r,
                          struct dc_ex_bucket *bucket, struct dc_outcome *out)
{
    Decant__V1alpha1__ExtendLocksRequest request = DECANT__V1ALPHA1__EXTEND_LOCKS_REQUEST__INIT;
    char mark[sizeof r->asked.name + sizeof "/" DC_BACKUP_OWNER];
    const struct dc_ex_object_call call = {DC_EX_STEP_LOCK, "ExtendLocks", &request.base,
                                           &request.mark, mark};

    r->asked = r->due;
    (void)snprintf(mark, sizeof mark, "%s/" DC_BACKUP_OWNER, r->asked.name);
    request.owner = dc_ex_cast_away_const(dc_uid(export));
    request.until = r->asked.until_s;
    dc_ex_call_any_agent(v, export, bucket, &call, &r->failure, out);
}

void dc_ex_renewal_act(struct dc_view *v, const json_t *export, struct dc_ex_renewal *r,
                       struct dc_ex_bucket *bucket, struct dc_outcome *out)
{
    const unsigned failures = r->failure.count;

    if (dc_ex_lock_duration(export) == 0)
        return;
    dc_ex_wake_at(out, v, dc_ex_find_quarter_end(v, export, 0));
    if (!r->due.name[0] || out->n_requests > 0 || out->job)
        return;
    if (dc_ex_now(v) < r->failure.retry_s) {
        dc_ex_wake_at(out, v, r->failure.retry_s);
        return;
    }
    if (bucket->has_credentials)
        ask_to_extend(v, export, r, bucket, out);
    else
        dc_ex_read_credentials(v, export, bucket, &r->failure, out);
    if (out->step == DC_EX_STEP_CREDENTIALS)
        out->step = DC_EX_STEP_LOCK_CREDENTIALS;
    if (r->failure.count > failures)
        describe_failure(r);
}
