// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_read.h - internals of the image reading stage: read order, partial blocks and
 * decompression threads.
 */
#pragma once
#include "base/system/thread.h"
#include "format/image_map.h"

/* --- Read order. The file is read in windows (one seek each), divided into pieces. --- */

/* Gaps up to this size are always read through, however cheap a seek is. */
#define IMAGE_GAP_MIN (16 * 1024)
/*
 * A compressed cluster's size is rounded up to sectors, so the next cluster may start in its
 * last sector.
 */
#define IMAGE_SHARED_BYTES 512

enum image_piece_kind { IMAGE_PIECE_GAP, IMAGE_PIECE_DATA, IMAGE_PIECE_COMPRESSED };

struct image_piece {
    enum image_piece_kind kind;
    uint64_t off;   /* File offset. */
    uint64_t len;   /* Bytes to read. May be 0 for compressed clusters in a shared sector. */
    uint64_t guest; /* Lowest disk offset of the piece. */
    /* The first of `runs` compressed clusters that are processed together. */
    const struct dc_image_run *run;
    size_t runs;
    size_t shared; /* Compressed bytes before `off` that were read with the previous piece. */
    uint64_t guest_len; /* Disk bytes covered. Unused for gaps. */
};

struct read_order {
    const struct dc_image_map *map;
    bool whole;
    size_t at, end;        /* Range of map runs left in the current window. */
    uint64_t in_run;       /* Bytes of run `at` already consumed. */
    uint64_t pos, pos_end; /* File range left in the current window. */
};

void read_order_init(struct read_order *r, const struct dc_image_map *map, bool whole);
/*
 * Selects the next file range, [pos, pos_end), or returns false if none is left. With `whole`,
 * there is a single range for the entire file.
 */
bool read_order_next_window(struct read_order *r);
/* Size limits for the pieces that a file is read in. */
struct image_limits {
    uint64_t data;    /* Maximum size of a data or gap piece. */
    uint64_t out, in; /* Maximum decompressed and compressed size of a batch of clusters. */
};
/* Gets the next piece without consuming it. Returns false at the end of the window. */
bool read_order_peek_piece(const struct read_order *r, const struct image_limits *limits,
                           struct image_piece *ret);
/* Consumes `len` bytes of a piece. A compressed piece must be consumed whole. */
void read_order_advance(struct read_order *r, const struct image_piece *piece, uint64_t len);
/* Returns the map's run of zeros with the index `*next`, or false after the last one. */
bool read_order_take_zeros(const struct dc_image_map *map, size_t *next, struct dc_span *ret);
/*
 * Reports that the file ends at or before `off`: DC_CORRUPT if its size was unknown, otherwise
 * DC_CHANGED. Returns DC_PULL_FAIL.
 */
enum dc_pull read_order_fail_truncated(const struct read_order *r, uint64_t off,
                                       struct dc_err *err);
/* Returns true if one sequential pass over the file can read the whole map. */
bool read_order_is_sequential(const struct dc_image_map *map);

/* --- Assembling sink blocks from fragments --- */

struct partial_blocks;

/* Creates a reader for the map's partial blocks. `up` must be seekable. Both are borrowed. */
int partial_blocks_new(struct dc_stage *up, const struct dc_image_map *map,
                       struct partial_blocks **ret, struct dc_err *err);
/* Like dc_stage_pull(), but never keeps the buffer. */
enum dc_pull partial_blocks_pull(struct partial_blocks *m, struct dc_span *span,
                                 struct dc_err *err);
void partial_blocks_free(struct partial_blocks *m); /* Accepts NULL. */

/*
 * A pool of threads that decompress clusters.
 *
 * The caller takes an idle task, fills its input and queues it. After a thread has decompressed
 * it, the caller collects and releases it. Everything but decompression runs in the caller's
 * thread.
 */

struct dc_wakeup;
struct unpack_threads;

struct image_task {
    struct image_task *next; /* Link in the idle list. */
    struct dc_link link;     /* Link in the queues to and from the threads. */
    /* Clusters that together form one disk range, in any order. */
    const struct dc_image_run *run;
    size_t runs;    /* Number of clusters. */
    uint64_t guest; /* Lowest disk offset of the clusters. */
    size_t out_len; /* Disk bytes after decompression. */
    uint8_t *in;    /* Compressed data, starting at `run->host`. Owned by the pool. */
    /*
     * For the caller's use: bytes of `in` copied from the previous task, and bytes newly read.
     */
    size_t shared, len;
    void *out;         /* Output buffer, with room for whole clusters. */
    size_t cap;        /* For the caller's use: capacity of `out`. */
    void *own;         /* The pool's output buffer, used if none can be borrowed. */
    struct dc_err err; /* Decompression error, if any. */
};

struct unpack_threads_spec {
    const struct dc_image_head *head;
    unsigned threads;
    unsigned tasks;
    size_t in_bytes;
    size_t out_bytes;         /* Size of each task's own output buffer, or 0 for none. */
    struct dc_wakeup *wakeup; /* Signalled when a task completes. */
};

/*
 * Returns the number of decompression threads: `asked` or, if that is 0, one per available CPU.
 * The result is at most DC_IMAGE_THREADS_MAX.
 */
unsigned unpack_threads_choose_count(unsigned asked);
int unpack_threads_new(const struct unpack_threads_spec *spec, struct unpack_threads **ret,
                       struct dc_err *err);
/* Returns true if an idle task is available. */
bool unpack_threads_has_idle_task(const struct unpack_threads *p);
/* Takes an idle task. Returns NULL if out of memory. */
struct image_task *unpack_threads_take(struct unpack_threads *p, struct dc_err *err);
/* Returns a task that was never queued to the idle list. */
void unpack_threads_return_unused(struct unpack_threads *p, struct image_task *t);
void unpack_threads_put(struct unpack_threads *p, struct image_task *t);
/* Returns a completed task, or NULL. */
struct image_task *unpack_threads_poll_completed(struct unpack_threads *p);
void unpack_threads_release(struct unpack_threads *p, struct image_task *t);
/* Returns true if any queued task has not been released yet. */
bool unpack_threads_busy(const struct unpack_threads *p);
/* Waits for running tasks and frees the pool. Accepts NULL. */
void unpack_threads_free(struct unpack_threads *p);

/*
 * Decompresses one cluster from `in` to `out`, which must hold a whole cluster. Also usable
 * without the pool.
 */
struct dc_block_decoder;
int image_unpack(struct dc_block_decoder *d, const struct dc_image_head *h,
                 const struct dc_image_run *run, const void *in, void *out, struct dc_err *err);
int image_decoder_new(const struct dc_image_head *h, struct dc_block_decoder **ret,
                      struct dc_err *err);
