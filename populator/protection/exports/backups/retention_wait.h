// SPDX-License-Identifier: Apache-2.0
/*
 * exports/backups/retention_wait.h - pauses deletion after retention has become stricter.
 *
 * status.appliedRetention has the rules in force. If the spec's rules are stricter and let
 * backups expire, status.pendingDeletion reports these. The rules then take effect after a day,
 * or once a user has confirmed them (schedules/retention_change.h).
 */
#pragma once
#include "runtime/frame/reconciler.h"

/*
 * Adds both fields to out->status, which must have the backups and `adoptedFrom` already.
 * `is_listed` tells whether these reflect the bucket. Returns whether backups may be deleted,
 * which requires that the stored status has accepted the rules.
 */
bool dc_ex_follow_retention(const struct dc_view *v, const json_t *export, bool is_listed,
                            struct dc_outcome *out);
