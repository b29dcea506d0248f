// SPDX-License-Identifier: Apache-2.0
/*
 * format/qcow2_spill.h - what of a streamed image cannot be placed yet: a file without a name.
 *
 * Bytes stand in it where they stand in the image, with holes for all others.
 */
#pragma once
#include "decant/stage.h"

struct qcow2_spill;

/* At most max bytes of data in a file in dir; advice: what to do about more. Both are copied. */
int qcow2_spill_new(const char *dir, uint64_t max, const char *advice, struct qcow2_spill **ret,
                    struct dc_err *err);
/* DC_EXHAUSTED when it becomes too large. */
int qcow2_spill_add(struct qcow2_spill *s, uint64_t off, const void *data, size_t len,
                    struct dc_err *err);
/* What was added at off; zeros where nothing was, and where it cannot be read. */
void qcow2_spill_peek(const struct qcow2_spill *s, uint64_t off, void *buf, size_t len);
/* The image has so many bytes. Then: a stage that seeks in them, gone with the spill. */
int qcow2_spill_end(struct qcow2_spill *s, uint64_t bytes, struct dc_err *err);
struct dc_stage *qcow2_spill_stage(struct qcow2_spill *s);
void qcow2_spill_free(struct qcow2_spill *s); /* NULL is allowed */
