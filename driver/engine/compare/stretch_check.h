// SPDX-License-Identifier: Apache-2.0
/*
 * compare/stretch_check.h - compares a reduced archive (compare/stretch_plan.h) with its table,
 * and adds what matches to the plan's cache.
 *
 * Success means that dc_archive_check_run() would accept the whole archive. DC_CORRUPT may only
 * mean that the table's offsets are wrong, which is no damage. Unless the error is that of a
 * stored block, the caller then has to compare the whole archive.
 */
#pragma once
#include "compare/stretch_plan.h"
#include "decode/decode.h"

struct unpack_input;

/*
 * Opens the stage that decompresses the plan's wanted blocks, and verifies that each consists
 * of whole frames and has its planned length. `up` supplies only those blocks. The stage's
 * thread reads the plan until the stage is closed, which happens after `up` is closed.
 */
int dc_stretch_decoder_open(struct dc_stage *up, const struct dc_stretch_plan *plan,
                            struct dc_decode_options options, struct dc_stage **ret,
                            struct dc_err *err);

/* `input` supplies the output of that stage. It is read up to the archive's end marker. */
int dc_stretch_check_run(struct dc_stretch_plan *plan, const struct dc_table_copy *table,
                         const struct unpack_input *input, struct dc_err *err);
