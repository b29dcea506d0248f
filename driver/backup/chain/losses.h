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
    DC_LOSS_VOLUMES_OMITTED = 1 << 10,
    DC_LOSS_AMBIGUOUS_DISK = 1 << 11,
    DC_LOSS_UNKNOWN = 1 << 12, /* A later release has recorded a loss with another name. */
};

/*
 * What a snapshot or backup may accept. One that cannot be restored must never replace one that
 * can, and only an export of a single object can be ambiguous.
 */
#define DC_LOSSES_ACCEPTABLE \
    (~(unsigned)(DC_LOSS_NOT_RESTORABLE | DC_LOSS_AMBIGUOUS_DISK | DC_LOSS_UNKNOWN))

/* Buffer size for the names of any set of losses. */
#define DC_LOSSES_TEXT 200

/* Returns the losses in a comma-separated list, ignoring case, spaces and other words. */
unsigned dc_losses_parse(const char *names);
/* Writes the names of the losses, separated by commas, and returns ret. */
const char *dc_losses_format(unsigned losses, char ret[DC_LOSSES_TEXT]);

/* What is known about a snapshot, backup or export. Strings may be NULL. */
struct dc_copy_facts {
    const char *indications; /* Those of the snapshot, separated by commas. */
    const char *manifests;   /* Only the header is read. See chain/manifests_header.h. */
    const char *left_out;    /* For an export without manifests, what it omits of its volume. */
    unsigned accepted;       /* The losses that the user has accepted by name. */
};

/* Returns the losses that degrade a copy, or 0 if it is good. */
unsigned dc_losses_judge(const struct dc_copy_facts *facts);

/*
 * Returns the losses that a stored backup's manifests record. Releases up to 0.6.0 recorded
 * none, so theirs are derived. `indications` are from the ownership marker, and `manifests` is
 * NULL if they cannot be read.
 */
unsigned dc_losses_of_backup(const char *manifests, const char *indications);

/*
 * Returns true if "OBJECT: WHY" describes an object that the user asked for, and false if it is
 * omitted by choice or by design.
 */
bool dc_omission_is_loss(const char *omission);
