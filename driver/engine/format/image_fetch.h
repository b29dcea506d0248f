// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_fetch.h - pieces of the file, one after the other, from a stage that seeks.
 *
 * A request to a server takes as long as many bytes. So the range that is asked for may go on
 * behind a piece, and the next ones are read from it as long as they lie in their order.
 */
#pragma once
#include "decant/stage.h"

struct image_fetch {
    uint64_t off;     /* of the piece                                        */
    size_t len;       /* bytes wanted, > 0                                   */
    uint8_t *buf;     /* stays put until all are there                       */
    size_t room;      /* of buf, >= len                                      */
    const char *what; /* "the L1 table": for texts                          */
    size_t have;      /* bytes there                                         */
    bool sought;      /* it is in the range that is being read               */
    uint64_t range;   /* !sought: where the range may end; up to the end of the piece: there */
    uint64_t at, end; /* up stands at at, and brings what is before end; 0, 0: not known   */
};

/* The next piece; f is all zeros at first. If it is not `sought`, the caller may set its range. */
void image_fetch_begin(struct image_fetch *f, uint64_t off, uint64_t len, const char *what);
/* SPAN: all of it is there. END does not occur: a file that ends before is DC_CORRUPT. */
enum dc_pull image_fetch(struct image_fetch *f, struct dc_stage *up, struct dc_err *err);
