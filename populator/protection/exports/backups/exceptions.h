// SPDX-License-Identifier: Apache-2.0
/*
 * exports/backups/exceptions.h - finds out whether a backup schedule still needs the exceptions
 * of shared/volumes/upgrade_exception.h.
 *
 * Only an agent knows what the bucket's host resolves to. So while a schedule has the exception
 * for its destination, it regularly requests an object to which that does not apply.
 */
#pragma once
#include "exports/transfer/bucket_calls.h"

struct dc_ex_destination_test {
    int64_t next_s;
    bool has_succeeded;
    char denied_peer[320], denial[512]; /* From the last test that was denied, or "". */
    struct dc_ex_failure failure;
};

/* Starts a test if one is due, and returns true if it did. */
bool dc_ex_test_destination(struct dc_view *v, const json_t *export,
                            struct dc_ex_destination_test *test, struct dc_ex_bucket *bucket,
                            struct dc_outcome *out);
/* Returns false if the response belongs to another step. */
bool dc_ex_handle_destination_test(struct dc_view *v, const json_t *export,
                                   struct dc_ex_destination_test *test,
                                   struct dc_ex_bucket *bucket);

/* Adds the exceptions to out->status. `child` may be NULL. */
void dc_ex_report_exceptions(struct dc_view *v, const json_t *export, const json_t *child,
                             const struct dc_ex_destination_test *test, struct dc_outcome *out);
