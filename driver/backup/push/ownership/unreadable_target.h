// SPDX-License-Identifier: Apache-2.0
/*
 * push/ownership/unreadable_target.h - keeps a standalone push from overwriting a backup that
 * its credentials may not read.
 *
 * Without the permission to list, stores deny access to missing objects too, so a denial says
 * nothing. Such a push uploads its parts, which changes no object, and then creates the ETag
 * list with a conditional write before it writes anything else. Every backup since release
 * 0.2.0 has that list, and an upload that was interrupted has none.
 */
#pragma once

#include "push/store_prefix.h"

enum dc_target_access {
    DC_TARGET_VISIBLE,  /* An existing backup would be found. */
    DC_TARGET_READABLE, /* The same, but it took a probe object to find that out. */
    DC_TARGET_HIDDEN,   /* Only dc_claim_hidden_target() can find an existing backup. */
};

/*
 * Fails with DC_EXISTS if the target belongs to a backup that cannot be read, or if neither the
 * credentials nor the store would reveal that of a chain.
 */
int dc_check_target_access(const struct dc_store_prefix *f, enum dc_target_access *ret,
                           struct dc_err *err);

/* Creates the chain's ETag list with this text. Fails with DC_EXISTS if it has one. */
int dc_claim_hidden_target(const struct dc_store_prefix *f, const struct dc_buf *etags,
                           struct dc_err *err);
