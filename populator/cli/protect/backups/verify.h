// SPDX-License-Identifier: Apache-2.0
/* cli/protect/backups/verify.h - verifies one backup, for decant backups verify and prune. */
#pragma once
#include "cli/protect/backups/store.h"

/*
 * Read all of a backup, adding the number of bytes to *bytes. Damage is a result, which goes to
 * `damage`; -1 means that the check could not be completed. The result is recorded in
 * b->drill and, if the credentials allow it, in the bucket.
 */
int backups_verify_backup(struct backups_store *store, struct dc_backup *b, uint64_t *bytes,
                          struct dc_err *damage, struct dc_err *err);
/*
 * Whether the damage in b->drill was recorded by backups_verify_backup(), rather than by a
 * drill.
 */
bool backups_has_failed_verify(const struct dc_backup *b);
