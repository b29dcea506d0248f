// SPDX-License-Identifier: Apache-2.0
/*
 * source/backup/request_plan.h - groups the scattered runs of a backup chain into range
 * requests. No I/O.
 *
 * The runs that fit into the reorder window are queued as pieces. A request begins with the
 * first piece that is still missing, and takes along later ones that are nearby in the same
 * object, wherever they belong in the stream. It reads through small gaps, and a block that
 * repeats within the window is downloaded once.
 */
#pragma once
#include "source/backup/runs.h"

enum { PLAN_PIECES_MAX = 4096 };

/* A range of one object, and the pieces that it contains. */
struct planned_range {
    unsigned object;
    uint64_t from, to;
    struct planned_piece *pieces; /* Linked by `next`. */
};

struct planned_piece {
    uint64_t at;  /* Offset in the stream. */
    uint64_t off; /* Offset in the object. */
    uint32_t len;
    uint32_t received; /* Set by the caller. */
    unsigned object;
    bool is_requested;
    struct planned_piece *next;
};

/* Set `cursor` and `request_bytes`, and zero the rest. */
struct request_plan {
    struct chain_cursor cursor;
    uint64_t request_bytes; /* Maximum size of a request. May change at any time. */
    struct chain_run run;   /* `run.stored` is the part that has not been queued yet. */
    bool has_ended;         /* All runs have been queued. */
    uint64_t queued_bytes;
    /* Running numbers of the oldest piece, the first unrequested one, and the next one. */
    uint64_t first, unrequested, end;
    struct planned_piece pieces[PLAN_PIECES_MAX];
};

/*
 * Chooses the next request for a window of `window_bytes` at stream offset `at`. Returns false
 * if none is due yet.
 */
bool request_plan_take(struct request_plan *p, uint64_t at, uint64_t window_bytes,
                       struct planned_range *ret);
/* Returns the piece that contains stream offset `at`, or NULL. Drops all earlier ones. */
const struct planned_piece *request_plan_advance(struct request_plan *p, uint64_t at);
