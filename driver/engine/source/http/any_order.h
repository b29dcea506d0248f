// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/any_order.h - lets a distant HTTP source return its spans out of order, so that
 * the download's speed does not depend on a reorder window. Implemented in http.c.
 */
#pragma once
#include "source/source.h"

/* Data that is returned out of order begins and ends at multiples of this file offset. */
#define ANY_ORDER_GRAIN (UINT64_C(256) << 10)

/*
 * Returns true for an HTTP source whose server is distant, and whose recovery from errors does
 * not depend on the order of the data.
 */
bool dc_source_prefers_any_order(const struct dc_source *src);
/*
 * Until the next seek, lets such a source return the bytes of [from, to) in any order, each
 * exactly once. Earlier bytes are all returned before them, and later bytes after them.
 *
 * The caller's buffers must hold `span_bytes`, which divides ANY_ORDER_GRAIN. A span then fills
 * its buffer, unless it ends at a multiple of the grain or at the end of the data.
 */
int dc_source_allow_any_order(struct dc_source *src, uint64_t from, uint64_t to,
                              size_t span_bytes, struct dc_err *err);
