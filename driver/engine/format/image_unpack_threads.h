// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_unpack_threads.h - threads that unpack compressed clusters.
 *
 * A task goes round: taken by the owner, filled, put; unpacked by a thread; taken back when done,
 * and released. All but the unpacking is the owner's thread.
 */
#pragma once
#include "base/thread.h"
#include "format/image_map.h"

struct dc_bell;
struct image_pool;

struct image_task {
    struct image_task *next;        /* while it is idle */
    struct dc_link link;            /* on its way to a thread, and back */
    const struct dc_image_run *run; /* so many runs that lie together, in any order     */
    size_t runs;                    /* of the guest                                     */
    uint64_t guest;                 /* of the lowest of them                            */
    size_t out_len;                 /* bytes of the guest, once unpacked                */
    uint8_t *in;                    /* the file from run->host on; the pool's           */
    size_t shared, len;             /* the owner's: bytes at in, of the task before and
                                       behind them                                      */
    void *out;                      /* whole clusters                                   */
    size_t cap;                     /* the owner's: of the buffer at out                */
    void *own;                      /* the pool's: where out goes if nothing is lent    */
    struct dc_err err;              /* why it could not be unpacked                     */
};

struct image_pool_spec {
    const struct dc_image_head *head;
    unsigned threads;
    unsigned tasks;
    size_t in_bytes;
    size_t out_bytes;     /* of own; 0: none */
    struct dc_bell *bell; /* rung for each task that is done */
};

/* At most 4 threads, at least 1; asked: 0 for one per processor. */
unsigned image_pool_threads(unsigned asked);
int image_pool_new(const struct image_pool_spec *spec, struct image_pool **ret,
                   struct dc_err *err);
bool image_pool_idle(const struct image_pool *p); /* whether there is a task to take */
struct image_task *image_pool_take(struct image_pool *p, struct dc_err *err); /* NULL: failed */
void image_pool_untake(struct image_pool *p, struct image_task *t);           /* not put */
void image_pool_put(struct image_pool *p, struct image_task *t);
struct image_task *image_pool_done(struct image_pool *p); /* NULL: none */
void image_pool_release(struct image_pool *p, struct image_task *t);
bool image_pool_busy(const struct image_pool *p); /* tasks that are put and not released */
/* Waits for the clusters that are being unpacked. NULL is allowed. */
void image_pool_free(struct image_pool *p);

/* One run from in (its bytes) to out (a whole cluster); shared with those who have no threads. */
struct dc_block_decoder;
int image_unpack(struct dc_block_decoder *d, const struct dc_image_head *h,
                 const struct dc_image_run *run, const void *in, void *out, struct dc_err *err);
int image_decoder_new(const struct dc_image_head *h, struct dc_block_decoder **ret,
                      struct dc_err *err);
