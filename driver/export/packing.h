// SPDX-License-Identifier: Apache-2.0
/*
 * export/packing.h - a piece of a disk as a gzip member or a zstd frame.
 *
 * A file of such pieces, one behind the other, is a file of that format (RFC 1952, section 2.2; RFC 8878, section 3), and
 * each piece can be made again alone. The same library makes the same bytes of the same piece.
 */
#pragma once
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

#define DC_PACKING_PIECE ((size_t)512 * 1024) /* of the disk in each, but for the last */
/* What a piece has at most: what cannot be packed is stored. */
#define DC_PACKING_MAX (DC_PACKING_PIECE + 4096)

struct dc_packing {
    const char *name;
    const char *library; /* and its version: another one makes other bytes */
    /* len: DC_PACKING_PIECE at most. to has DC_PACKING_MAX bytes. Any thread. */
    int (*pack)(const void *from, size_t len, void *to, size_t *ret, struct dc_err *err);
};
extern const struct dc_packing dc_packing_gzip, dc_packing_zstd;

/*
 * Where in a packed file each piece of the disk begins.
 *
 *     init -> add, piece by piece -> find
 */

/* 8 MiB for 1 TiB, in pieces of DC_PACKING_PIECE. */
struct dc_packed_map {
    uint64_t pieces, added;
    uint64_t end;      /* bytes of those that were added */
    uint32_t *lengths; /* of each piece                  */
    uint64_t *starts;  /* of the first piece of each row */
};

/* DC_NO_MEMORY. */
int dc_packed_map_init(struct dc_packed_map *m, uint64_t pieces, struct dc_err *err);
void dc_packed_map_done(struct dc_packed_map *m); /* one that is zeroed is allowed */

/* The next piece has so many bytes. There are no more than was said. */
void dc_packed_map_add(struct dc_packed_map *m, size_t len);
/* The piece that has this byte, below m->end, and where it begins. */
uint64_t dc_packed_map_find(const struct dc_packed_map *m, uint64_t off, uint64_t *ret_start);
