// SPDX-License-Identifier: Apache-2.0
/* format/image_read.h - what the ways of reading share: the stage's struct and its buffers. */
#pragma once
#include "format/image_format.h"
#include "format/image_partial_blocks.h"
#include "format/image_read_order.h"
#include "format/image_unpack_threads.h"
#include "net/wakeup.h"

/* A buffer of the puller's. */
struct image_buffer {
    void *buf;
    size_t cap;
};

/* Something that the stage above was lent and will fill. */
struct image_lend {
    enum {
        LEND_GAP,
        LEND_DATA,
        LEND_PACKED, /* the next bytes of a task's in: not the puller's buffer  */
        LEND_MARK,   /* nothing to fill: a task that is full once those before are */
        LEND_IDLE,   /* only lent to get another back                            */
    } kind;
    void *at;                  /* what was lent, and len bytes of it           */
    size_t len;                /*                                              */
    struct image_buffer whole; /* GAP, DATA, IDLE: where at comes from         */
    uint64_t guest;            /* DATA                                         */
    struct image_task *task;   /* PACKED, MARK                                 */
    bool last;                 /* of the task                                  */
};

/* One pull of the puller's. */
struct image_turn {
    struct dc_span *span;
    bool used; /* its buffer is the stage's now */
};

struct image_read {
    struct dc_stage st;
    const struct dc_image_map *map;
    struct dc_image_part part;
    struct dc_image_read_ways ways;
    struct dc_bell bell;
    bool bell_open;
    struct image_pool *pool; /* made when the first compressed cluster comes */
    unsigned tasks;          /* of it; 0: there are no compressed clusters   */
    enum { READ_ZEROS, READ_RUNS, READ_MIXED } phase;
    size_t zero; /* next run of ZEROS */
    struct image_mixed *mixed;

    struct image_route route;
    struct image_limits limits; /* known from the first pull on: data 0 until then */
    size_t cap;                 /* of the puller's buffers                         */
    bool window;                /* open: up stands in it                           */
    bool lending;               /* in this window, up keeps                        */
    bool breaking;              /* this window ends here; the rest of it is the next one */
    bool ended;                 /* whole: up has answered END                      */

    struct image_task *filling;       /* batch that is being read                 */
    struct image_piece batch;         /* its piece                                */
    size_t filled;                    /* bytes of it that are read or lent for it */
    uint8_t tail[IMAGE_SHARED_BYTES]; /* last bytes of the compressed clusters so far */
    struct image_task *giving;        /* unpacked, handed out in pieces           */
    size_t given;

    uint8_t *carry; /* plain: a begun block: the puller's buffer was only lent */
    size_t carried;

    struct image_lend *lends;              /* ring, the oldest at first */
    unsigned first, lent, lends_max, real; /* real: neither IDLE nor MARK */
    struct image_buffer *spare;            /* the puller's, idle; room for st.keeps and one */
    unsigned spares;
    bool up_waits; /* in this turn: its waker will run */
};

/*
 * Both ways of reading (format/image_read_buffers.c). Answers of a step besides those of a pull: END
 * is "go on, the window may be through".
 */

/* WAIT for the puller; rings the bell where nothing else would wake it. */
enum dc_pull image_wait(struct image_read *f, struct image_turn *t, bool ring);
/* A buffer of the puller's; false: it must lend one more. */
bool image_buffer_take(struct image_read *f, struct image_turn *t, struct image_buffer *ret);
void image_buffer_back(struct image_read *f, struct image_turn *t, struct image_buffer b);
/* Answer SPAN with a buffer that was kept before. */
enum dc_pull image_give(struct image_read *f, struct image_turn *t, const struct dc_span *s);

/* A task for the batch of piece p. WAIT: none is free, or no buffer. SPAN: f->filling is set. */
enum dc_pull image_batch_begin(struct image_read *f, struct image_turn *t,
                               const struct image_piece *p, struct dc_err *err);
/* All bytes of a task are there: to the threads with it. */
void image_batch_end(struct image_read *f, struct image_task *task);
/* DC_CORRUPT: up has ended before the file does. */
enum dc_pull image_cut_off(const struct image_read *f, struct dc_err *err);

/* One step with kept buffers (format/image_read_direct.c). */
enum dc_pull image_direct_step(struct image_read *f, struct image_turn *t, struct dc_err *err);
