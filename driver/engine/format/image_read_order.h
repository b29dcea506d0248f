// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_read_order.h - in which order one connection reads its share of the file: windows, and
 * in them pieces. Only numbers.
 */
#pragma once
#include "format/image_map.h"

/* Nearer than this the next cluster is read on to, whatever a seek costs. */
#define IMAGE_GAP_LEAST (16 * 1024)
/* A compressed cluster's length is told in sectors: the next may begin in its last one. */
#define IMAGE_SHARED_BYTES 512

enum image_piece_kind { IMAGE_PIECE_GAP, IMAGE_PIECE_DATA, IMAGE_PIECE_PACKED };

struct image_piece {
    enum image_piece_kind kind;
    uint64_t off;                   /* of the file                                           */
    uint64_t len;                   /* bytes to read; PACKED: may be 0                       */
    uint64_t guest;                 /* DATA: of the first byte; PACKED: of the lowest cluster */
    const struct dc_image_run *run; /* PACKED: the first of `runs` that go together           */
    size_t runs;
    size_t shared;      /* PACKED: bytes before off that it needs, of the piece before */
    uint64_t guest_len; /* DATA, PACKED: bytes of the guest                             */
};

struct image_route {
    const struct dc_image_map *map;
    struct dc_image_part part;
    bool whole;
    size_t at, end;        /* runs: the next one, and behind the last of this window */
    uint64_t in_run;       /* bytes of run `at` that are passed                     */
    uint64_t pos, pos_end; /* of the file: the next byte of the window, and its end */
};

void image_route_init(struct image_route *r, const struct dc_image_map *map,
                      const struct dc_image_part *part, bool whole);
/* The next window: pos to pos_end; false: there is none. Whole: all of the file, once. */
bool image_route_window(struct image_route *r);
/* What to limit pieces to. */
struct image_limits {
    uint64_t data;    /* bytes of a DATA or GAP piece           */
    uint64_t out, in; /* of what PACKED clusters unpack to, are */
};
/* The next piece of the window; false: the window is through. Does not move on. */
bool image_route_piece(const struct image_route *r, const struct image_limits *limits,
                       struct image_piece *ret);
/* Move on behind a piece, or for GAP and DATA behind its first len bytes. */
void image_route_take(struct image_route *r, const struct image_piece *piece, uint64_t len);
/* Whether one look at the file, from its begin to its end, is enough for all of the map. */
bool image_route_straight(const struct dc_image_map *map);
