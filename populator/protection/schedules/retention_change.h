// SPDX-License-Identifier: Apache-2.0
/*
 * schedules/retention_change.h - tells whether a scheduled export's retention has become
 * stricter, which backups that costs, and whether a user has confirmed it. Does no I/O.
 *
 * *Rules* have the form of status.appliedRetention: {"generation": N, "spec": {...}}.
 */
#pragma once
#include "base/text/json.h"

#define DC_ANNOTATION_CONFIRM_DELETION "protection.decant.dev/confirm-deletion"
#define DC_CONFIRMATION_SIZE           48

/*
 * Returns the rules of an export with this spec and status. Adoption counts once it has
 * happened.
 */
json_t *dc_describe_retention(const json_t *spec, const json_t *status);
/* Returns whether `rules` may delete a backup that `before` keeps. NULL keeps everything. */
bool dc_is_retention_tightened(const json_t *before, const json_t *rules);
/*
 * Returns the names of the backups in the status that the rules do not keep. This includes the
 * bases of kept backups, because they go when their chain ends.
 */
json_t *dc_list_expiring_backups(const json_t *rules, const json_t *status);

/*
 * Writes the annotation value that confirms `rules` for this export. It confirms no other
 * rules, nor the same ones after a further change. Returns false if the rules cannot be hashed.
 */
bool dc_make_confirmation(const json_t *export, const json_t *rules,
                          char ret[DC_CONFIRMATION_SIZE]);
/* `value` may be NULL. */
bool dc_is_confirmation(const json_t *export, const json_t *rules, const char *value);
