// SPDX-License-Identifier: Apache-2.0
/*
 * format/raw_end.h - looks at the end of a raw image as it passes: removes the footer of a fixed VHD, and refuses
 * what format/trailer.h knows.
 */
#pragma once
#include "format/vhd.h"

enum dc_raw_footer {
    DC_FOOTER_NONE, /* the size of the disk is settled: a footer is refused */
    DC_FOOTER_POSSIBLE,
    DC_FOOTER_REQUIRED, /* DC_BAD_INPUT without one */
};

/* On a raw image. total: bytes of it, 0: not known. */
int dc_raw_end_open(struct dc_stage *up, uint64_t total, enum dc_raw_footer footer,
                    struct dc_stage **ret, struct dc_err *err);
/* Whether there was a footer; known once st has ended. */
bool dc_raw_end_has_footer(const struct dc_stage *st);
