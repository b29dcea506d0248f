// SPDX-License-Identifier: Apache-2.0
/*
 * exports/backups/lock_renewal.h - renews the S3 Object Locks of the backups that a schedule
 * keeps.
 *
 * Time is divided into quarters of objectLock.duration. In each quarter, an agent extends every
 * retained backup's lock to the end of the next quarter, and lockedUntil in status.snapshots is
 * updated. So a lock always has a quarter left, and renewal delays the deletion of an outdated
 * backup by at most half the duration.
 *
 * A base is renewed before the backups that depend on it, so lockedUntil covers everything that
 * a recovery reads.
 */
#pragma once
#include "exports/transfer/bucket_calls.h"
#include "schedules/scheduled_snapshot.h"

struct dc_ex_locked_backup {
    char name[DC_SCHEDULED_NAME_SIZE];
    int64_t until_s;
};

struct dc_ex_renewal {
    /* The next backup to renew. Its name is "" if there is none. */
    struct dc_ex_locked_backup due;
    /* The last attempt. If it failed, other backups go first. */
    struct dc_ex_locked_backup asked;
    struct dc_ex_locked_backup done; /* The last success, which may not be in the status yet. */
    struct dc_ex_failure failure;
    char problem[1000]; /* The error to report until all renewals succeed, or "". */
};

/*
 * Call these three functions in order. This one handles a response, and returns false if it
 * does not belong to a renewal.
 */
bool dc_ex_renewal_handle_response(struct dc_view *v, const json_t *export,
                                   struct dc_ex_renewal *r, struct dc_ex_bucket *bucket);
/* Updates lockedUntil in `list`, the new status.snapshots, and picks the next backup. */
void dc_ex_renewal_advance(const struct dc_view *v, const json_t *export,
                           struct dc_ex_renewal *r, json_t *list);
/* Adds the next request unless `out` already has one, so storing and deleting take priority. */
void dc_ex_renewal_act(struct dc_view *v, const json_t *export, struct dc_ex_renewal *r,
                       struct dc_ex_bucket *bucket, struct dc_outcome *out);

/*
 * Returns the end of the nth renewal period after the current one. A period is a quarter of the
 * lock duration, counted from the export's creation so that exports renew at different times.
 */
int64_t dc_ex_find_quarter_end(const struct dc_view *v, const json_t *export, int64_t n);
/*
 * Returns the next retained backup whose lock must be extended to `until_s`, or "". An
 * incremental backup waits until its base is locked. The search starts behind the backup named
 * `after` and wraps around.
 */
const char *dc_ex_next_to_lock(const json_t *list, int64_t until_s, const char *after);
