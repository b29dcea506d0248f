// SPDX-License-Identifier: Apache-2.0
/*
 * export/compression.h - compresses each piece of a disk as a separate gzip member or zstd
 * frame.
 *
 * Concatenated pieces form a valid file (RFC 1952, section 2.2; RFC 8878, section 3), and each
 * can be regenerated on its own. The output is deterministic for a given library version.
 */
#pragma once
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

/* Uncompressed size of every piece but the last. */
#define DC_PACKING_PIECE ((size_t)512 * 1024)
/* Maximum compressed size of a piece. Incompressible data is stored with a small overhead. */
#define DC_PACKING_MAX (DC_PACKING_PIECE + 4096)

struct dc_packing {
    const char *name;
    const char *library; /* The library version. Another version may produce different bytes. */
    /*
     * Compresses up to DC_PACKING_PIECE bytes into `to`, which must hold DC_PACKING_MAX.
     * Thread-safe.
     */
    int (*pack)(const void *from, size_t len, void *to, size_t *ret, struct dc_err *err);
};
extern const struct dc_packing dc_packing_gzip, dc_packing_zstd;

/*
 * Maps offsets in a compressed file to pieces. Add all pieces in order before searching. Takes
 * 8 MiB for a 1 TiB disk.
 */
struct dc_packed_map {
    uint64_t pieces, added;
    uint64_t end;      /* Total compressed size of the pieces added so far. */
    uint32_t *lengths; /* Compressed size of each piece. */
    uint64_t *starts;  /* Offset of every 64th piece. */
};

/* Can fail with DC_NO_MEMORY. */
int dc_packed_map_init(struct dc_packed_map *m, uint64_t pieces, struct dc_err *err);
void dc_packed_map_done(struct dc_packed_map *m); /* Accepts a zeroed struct. */

/* Records the compressed size of the next piece. Call this at most `pieces` times. */
void dc_packed_map_add(struct dc_packed_map *m, size_t len);
/*
 * Returns the piece that contains off, which must be less than m->end, and sets *ret_start to
 * its offset.
 */
uint64_t dc_packed_map_find(const struct dc_packed_map *m, uint64_t off, uint64_t *ret_start);
