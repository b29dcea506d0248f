// SPDX-License-Identifier: Apache-2.0
/*
 * push/part_size.h - chooses the size of an upload's parts, so that the store accepts them all.
 */
#pragma once

#include "push/store_prefix.h"

/* Some stores, such as Scaleway, allow only this many parts. */
#define DC_PARTS_EVERYWHERE 1000u

/*
 * Sets *ret to the size of each part but the last, for an object of at most `max_bytes`. If
 * that may take more than DC_PARTS_EVERYWHERE parts, tests the store with an upload that is
 * aborted. The result is the same each time, so that a push can resume.
 */
int dc_choose_part_size(const struct dc_store_prefix *f, const char *name, uint64_t max_bytes,
                        uint64_t *ret, struct dc_err *err);
