// SPDX-License-Identifier: Apache-2.0
/*
 * source/backup/readers.h - sources that concatenate the stored bytes of a chain's runs. They
 * verify nothing. `access` must outlive them.
 */
#pragma once
#include "base/num.h"
#include "source/backup/runs.h"

/*
 * While the format is being detected, a reader requests only this much in advance, because a
 * resumed fill continues elsewhere.
 */
#define CHAIN_HEAD_READ_AHEAD (256 * DC_KIB)

static inline bool chain_is_reading_head(const struct chain_access *access,
                                         const struct dc_source *reader)
{
    return !access->owner->reads_forward && reader->pulled < 8 * CHAIN_HEAD_READ_AHEAD;
}

/*
 * Reads one run after the other. This suits local files, and a full backup: its single run is
 * an ordinary download, with parallel ranges where they help.
 */
int chain_serial_reader_open(const struct chain_access *access, struct chain_cursor from,
                             struct dc_source **ret, struct dc_err *err);
/* Downloads scattered runs in parallel, and delivers them in order. */
int chain_scattered_reader_open(const struct chain_access *access, struct chain_cursor from,
                                struct dc_source **ret, struct dc_err *err);
