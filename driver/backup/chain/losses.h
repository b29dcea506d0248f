// SPDX-License-Identifier: Apache-2.0
/*
 * chain/losses.h - what a snapshot or backup lacks, compared with what was asked for (I29).
 *
 * A copy with a loss that its user has not accepted is *degraded*. It can be restored, but it
 * neither counts as protection nor replaces a good copy.
 */
#pragma once
#include <stdbool.h>

/* A set of losses is an unsigned with these bits. Users know each loss by its name. */
enum dc_loss {
    DC_LOSS_HOOKS_NOT_ALLOWED = 1 << 0,
    DC_LOSS_PRE_HOOK_FAILED = 1 << 1,
    DC_LOSS_QUIESCE_TIMEOUT = 1 << 2,
    DC_LOSS_SEPARATE_SNAPSHOTS = 1 << 3,
    DC_LOSS_LIVE_FILES = 1 << 4,
    DC_LOSS_METADATA = 1 << 5,
    DC_LOSS_UNTESTED_STORAGE = 1 << 6,
    DC_LOSS_NOT_RESTORABLE = 1 << 7,
    DC_LOSS_OBJECTS_MISSING = 1 << 8,
    DC_LOSS_FILES_OMITTED = 1 << 9,
};

/* Buffer size for the names of any set of losses. */
#define DC_LOSSES_TEXT 200

/* Returns the losses in a comma-separated list, ignoring case, spaces and other words. */
unsigned dc_losses_parse(const char *names);
/* Writes the names of the losses, separated by commas, and returns ret. */
const char *dc_losses_format(unsigned losses, char ret[DC_LOSSES_TEXT]);

/*
 * Returns the losses that degrade a stored backup, given the text of its manifests and the
 * indications in its ownership marker.
 */
unsigned dc_losses_of_backup(const char *manifests, const char *indications);
