// SPDX-License-Identifier: Apache-2.0
/*
 * push/piece_queue.h - reads and compresses the pieces of a disk on several threads, and
 * returns them in order.
 *
 * All queues of a push share one set of compressors. Each queue is used by one thread.
 */
#pragma once
#include "base/crypto/digest.h"
#include "export/exported_file.h"
#include "push/bit_set.h"

struct dc_piece {
    uint64_t number;
    char *data;
    size_t len;
    bool is_compressed;
    bool is_zero; /* DC_PACKING_PIECE zero bytes. Always compressed, and never inspected. */
    uint8_t checksum[DC_SHA256_BYTES]; /* For the queue's inspect() to set. */
    bool has_sha256;
    uint8_t sha256[DC_SHA256_BYTES]; /* Of the compressed data. */
};

/* --- The threads --- */

struct dc_compressors;

/* `disk` is borrowed, and `format` must be a compressed one. */
int dc_compressors_new(const struct dc_exported_disk *disk, enum dc_export_format format,
                       unsigned threads, struct dc_compressors **ret, struct dc_err *err);
/* All queues must be done. Accepts NULL. */
void dc_compressors_free(struct dc_compressors *c);
/* Returns the number of slots that a queue needs to keep all threads busy. */
unsigned dc_compressors_count_slots(const struct dc_compressors *c);
/* Returns a piece of zeros. Its number is meaningless. */
const struct dc_piece *dc_compressors_get_zeros(const struct dc_compressors *c);
/* Lets all queues take these pieces for zeros without reading them. `zeros` is borrowed. */
void dc_compressors_set_zeros(struct dc_compressors *c, const struct dc_bit_set *zeros);

/* --- Queues --- */

/* Set the public fields, zero the rest, and call dc_piece_queue_start(). */
struct dc_piece_queue {
    struct dc_compressors *compressors;
    /*
     * Each slot holds a piece in progress or the one last taken, or several small ones, and
     * needs DC_PACKING_MAX bytes.
     */
    unsigned n_slots;
    const struct dc_bit_set *only; /* If not NULL, other pieces are skipped. */
    /*
     * Optional. Called on any thread with an uncompressed piece, which is returned as it is if
     * this sets *compresses to false.
     */
    int (*inspect)(const void *arg, struct dc_piece *p, bool *compresses, struct dc_err *err);
    const void *arg;
    bool wants_sha256;

    /* --- Private --- */
    struct dc_piece_slot *slots;
    uint64_t submitted, released; /* Running totals, used modulo n_slots as indexes. */
    uint64_t next, end;           /* The pieces that have not been submitted yet. */
    struct dc_piece zeros;
};

/* Discards the pieces in progress, and continues with the pieces from `first` up to `end`. */
void dc_piece_queue_start(struct dc_piece_queue *q, uint64_t first, uint64_t end);
/* Waits for the next piece, which is valid until the next call. *ret is NULL at the end. */
int dc_piece_queue_take(struct dc_piece_queue *q, const struct dc_piece **ret,
                        struct dc_err *err);
/*
 * Takes pieces of zeros up to number `limit`. If there are any, sets *end to the number after
 * the last one.
 */
int dc_piece_queue_take_zeros(struct dc_piece_queue *q, uint64_t limit, uint64_t *end,
                              struct dc_err *err);
void dc_piece_queue_done(struct dc_piece_queue *q); /* Accepts a zeroed struct. */
