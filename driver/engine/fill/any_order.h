// SPDX-License-Identifier: Apache-2.0
/*
 * fill/any_order.h - lets a distant source deliver an image in any order, if no stage and not
 * the target depends on the order. See source/http/any_order.h.
 */
#pragma once
#include "fill/readers.h"

/* Call after choosing the range of a raw image that the reader reads next. */
int any_order_begin_range(struct dc_fill *f, struct reader *c, struct dc_err *err);
/* Returns true if the reader should read the current cluster map in any order. */
bool any_order_suits_map(const struct dc_fill *f, const struct reader *c);
/* Appends the stages that do so. */
int any_order_build_image(struct dc_fill *f, struct reader *c, struct dc_err *err);
/* Returns true if the reader's offsets are those of its source. */
bool reader_reads_source_directly(const struct reader *c);
