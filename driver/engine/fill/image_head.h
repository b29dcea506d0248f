// SPDX-License-Identifier: Apache-2.0
/* fill/image_head.h - reads what a format needs besides the first bytes, such as VHDX metadata. */
#pragma once
#include "fill/pipeline.h"

/* Whether the source can seek back to what was read. */
bool image_head_can_go_back(const struct pipeline *p);
/*
 * Read the range p->head.more, as often as the format asks for one. SPAN: p->head is complete, and p->top delivers the
 * image from its start again. Call it again after WAIT.
 */
enum dc_pull image_head_complete(struct pipeline *p, uint64_t file_bytes, struct dc_err *err);
/* Free the buffer of an incomplete head. */
void image_head_drop(struct pipeline *p);
