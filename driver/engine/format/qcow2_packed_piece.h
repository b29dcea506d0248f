// SPDX-License-Identifier: Apache-2.0
/*
 * format/qcow2_packed_piece.h - a compressed cluster of a streamed image.
 *
 * A table tells in which sector the cluster ends, and there the next one may begin. So bytes are
 * gathered to the end of that sector, and those behind the cluster stay for what comes next.
 */
#pragma once
#include "format/image_map.h"

struct dc_block_decoder;

struct qcow2_packed {
    struct dc_block_decoder *decoder; /* NULL: there was no such cluster yet */
    uint8_t *in, *out;
    size_t have;       /* bytes of the file at in                            */
    uint64_t guest;    /* of the clusters at out, which are neighbours       */
    size_t len, given; /* bytes there, and that have been handed out         */
};

/* Whether the cluster at guest can go behind those at out: a sink likes large pieces. */
bool qcow2_packed_joins(const struct qcow2_packed *p, const struct dc_image_head *h,
                        uint64_t guest);

void qcow2_packed_done(struct qcow2_packed *p);
/* The next bytes of the file, until so many are there. END: the file ends before. */
enum dc_pull qcow2_packed_gather(struct qcow2_packed *p, const struct dc_image_head *h,
                                 struct dc_stage *up, size_t len, struct dc_err *err);
/* The first bytes are the cluster of run, which joins those at out; false: they are not. */
bool qcow2_packed_unpack(struct qcow2_packed *p, const struct dc_image_head *h,
                         const struct dc_image_run *run);
/* The first n bytes are not needed any more. */
void qcow2_packed_drop(struct qcow2_packed *p, size_t n);
/* What was unpacked, in whole blocks. False: all has been handed out. */
bool qcow2_packed_give(struct qcow2_packed *p, uint32_t block, struct dc_span *span);
