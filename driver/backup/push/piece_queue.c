// SPDX-License-Identifier: Apache-2.0
/*
 * push/piece_queue.c - reads and compresses the pieces of a disk on several threads.
 *
 * The threads read a disk themselves, which keeps several requests in flight on network
 * storage. A file tree is read by the queue's owner, because it is much cheaper to read in
 * order.
 */
#include "push/piece_queue.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/work_pool.h"
#include "decant/cleanup.h"

#define WORD_BITS 64

struct dc_compressors {
    const struct dc_exported_disk *disk;
    const struct dc_packing *packing;
    struct dc_work_pool pool;
    unsigned n_threads;
    struct dc_piece zeros;
    struct compressor {
        char *output; /* Exchanged for the piece's buffer after each compression. */
        struct dc_digest *digest;
    } threads[DC_THREADS_MAX];
};

/* One piece, or all the pieces of a hole. */
struct dc_piece_slot {
    struct dc_pool_work work;
    const struct dc_piece_queue *queue;
    struct dc_piece piece;
    uint64_t next, end; /* The slot's pieces that have not been taken yet. */
    struct dc_err err;
};

/* --- The threads --- */

static int compress_piece(const struct dc_compressors *c, struct compressor *thread,
                          struct dc_piece *p, struct dc_err *err)
{
    char *input = p->data;

    if (!thread->output)
        thread->output = malloc(DC_PACKING_MAX);
    if (!thread->output)
        return dc_fail(err, DC_NO_MEMORY, 0, "export");
    if (c->packing->pack(input, p->len, thread->output, &p->len, err) != 0)
        return -1;
    p->data = thread->output;
    thread->output = input;
    p->is_compressed = true;
    return 0;
}

static int hash_piece(struct compressor *thread, struct dc_piece *p, struct dc_err *err)
{
    if ((!thread->digest && dc_digest_new("sha256", &thread->digest, err) != 0) ||
        dc_digest_add(thread->digest, p->data, p->len, err) != 0)
        return -1;
    p->has_sha256 = true;
    return dc_sha256_finish_and_reset(thread->digest, p->sha256, err);
}

static int read_piece(const struct dc_exported_disk *disk, struct dc_piece *p,
                      struct dc_err *err)
{
    const uint64_t at = dc_exported_piece_start(disk, p->number);

    p->len = (size_t)(dc_exported_piece_start(disk, p->number + 1) - at);
    return dc_export_disk_read(&disk->disk, at, p->data, p->len, err);
}

static void process_piece(struct dc_pool_work *work, unsigned thread)
{
    struct dc_piece_slot *s = dc_container_of(work, struct dc_piece_slot, work);
    const struct dc_piece_queue *q = s->queue;
    struct dc_compressors *c = q->compressors;
    struct dc_piece *p = &s->piece;
    bool compresses = true;

    if (!c->disk->disk.tree && read_piece(c->disk, p, &s->err) != 0)
        return;
    p->is_zero = p->len == DC_PACKING_PIECE && dc_all_zero(p->data, p->len);
    if (p->is_zero || (q->inspect && q->inspect(q->arg, p, &compresses, &s->err) != 0))
        return;
    if (compresses && compress_piece(c, &c->threads[thread], p, &s->err) == 0 &&
        q->wants_sha256)
        (void)hash_piece(&c->threads[thread], p, &s->err);
}

int dc_compressors_new(const struct dc_exported_disk *disk, enum dc_export_format format,
                       unsigned threads, struct dc_compressors **ret, struct dc_err *err)
{
    struct dc_compressors *c = calloc(1, sizeof *c);

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "export");
    c->disk = disk;
    c->packing = disk->packed[format].packing;
    c->n_threads = threads;
    c->zeros = (struct dc_piece){
        .data = calloc(1, DC_PACKING_MAX), .len = DC_PACKING_PIECE, .is_zero = true};
    if (!c->zeros.data)
        (void)dc_fail(err, DC_NO_MEMORY, 0, "export");
    else if (compress_piece(c, &c->threads[0], &c->zeros, err) == 0)
        (void)dc_work_pool_init(&c->pool, threads, err);
    if (err->kind != DC_OK) {
        dc_compressors_free(c);
        return -1;
    }
    *ret = c;
    return 0;
}

void dc_compressors_free(struct dc_compressors *c)
{
    if (!c)
        return;
    dc_work_pool_done(&c->pool);
    for (size_t i = 0; i < DC_LEN(c->threads); i++) {
        free(c->threads[i].output);
        dc_digest_free(c->threads[i].digest);
    }
    free(c->zeros.data);
    free(c);
}

unsigned dc_compressors_count_slots(const struct dc_compressors *c)
{
    return 2 * c->n_threads + 2;
}

const struct dc_piece *dc_compressors_get_zeros(const struct dc_compressors *c)
{
    return &c->zeros;
}

/* --- Sets of pieces --- */

int dc_piece_set_init(struct dc_piece_set *s, uint64_t pieces, struct dc_err *err)
{
    s->words = calloc(pieces / WORD_BITS + 1, sizeof *s->words);
    return s->words ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "blocks of a chain");
}

void dc_piece_set_done(struct dc_piece_set *s)
{
    free((void *)dc_steal(s->words));
}

void dc_piece_set_add(struct dc_piece_set *s, uint64_t first, uint64_t end)
{
    for (uint64_t piece = first; piece < end; piece++)
        s->words[piece / WORD_BITS] |= UINT64_C(1) << piece % WORD_BITS;
}

/* Returns the first piece of the set from `piece` on, or `end` if there is none before that. */
static uint64_t find_member(const struct dc_piece_set *s, uint64_t piece, uint64_t end)
{
    while (piece < end) {
        const uint64_t rest = s->words[piece / WORD_BITS] >> piece % WORD_BITS;

        if (rest != 0)
            return DC_MIN(piece + (uint64_t)__builtin_ctzll(rest), end);
        piece += WORD_BITS - piece % WORD_BITS;
    }
    return end;
}

/* --- Queues --- */

/* Returns how many of the next pieces lie in a hole, and so need not be read. */
static uint64_t count_hole_pieces(const struct dc_piece_queue *q)
{
    const struct dc_export_disk *disk = &q->compressors->disk->disk;

    if (disk->tree)
        return 0;
    const uint64_t hole = dc_export_disk_hole_length(disk, q->next * DC_PACKING_PIECE);
    const uint64_t end = DC_MIN(q->next + hole / DC_PACKING_PIECE, q->end);
    uint64_t piece = q->only ? q->next : end;

    while (piece < end && find_member(q->only, piece, piece + 1) == piece)
        piece++;
    return piece - q->next;
}

static void submit_slot(struct dc_piece_queue *q, struct dc_piece_slot *s)
{
    struct dc_compressors *c = q->compressors;
    const uint64_t hole = count_hole_pieces(q);
    struct dc_piece *p = &s->piece;

    s->work.run = process_piece;
    s->queue = q;
    s->next = q->next;
    s->end = q->next += DC_MAX(hole, (uint64_t)1);
    dc_err_clear(&s->err);
    *p = (struct dc_piece){.number = s->next, .data = p->data, .is_zero = hole > 0};
    if (p->is_zero)
        return;
    if (!p->data)
        p->data = malloc(DC_PACKING_MAX);
    if (!p->data)
        (void)dc_fail(&s->err, DC_NO_MEMORY, 0, "export");
    else if (!c->disk->disk.tree || read_piece(c->disk, p, &s->err) == 0)
        dc_work_submit(&c->pool, &s->work);
}

/* Waits for the oldest slot that has pieces left. *ret is NULL at the end. */
static int await_slot(struct dc_piece_queue *q, struct dc_piece_slot **ret, struct dc_err *err)
{
    if (!q->slots)
        q->slots = calloc(q->n_slots, sizeof *q->slots);
    if (!q->slots)
        return dc_fail(err, DC_NO_MEMORY, 0, "export");
    struct dc_piece_slot *s = &q->slots[q->released % q->n_slots];
    if (q->released < q->submitted && s->next == s->end)
        s = &q->slots[++q->released % q->n_slots];
    while (q->submitted - q->released < q->n_slots) {
        if (q->only)
            q->next = find_member(q->only, q->next, q->end);
        if (q->next == q->end)
            break;
        submit_slot(q, &q->slots[q->submitted++ % q->n_slots]);
    }
    *ret = q->released < q->submitted ? s : NULL;
    if (!*ret)
        return 0;
    dc_work_wait(&q->compressors->pool, &s->work);
    if (s->err.kind == DC_OK)
        return 0;
    *err = s->err;
    return -1;
}

void dc_piece_queue_start(struct dc_piece_queue *q, uint64_t first, uint64_t end)
{
    while (q->released < q->submitted)
        dc_work_wait(&q->compressors->pool, &q->slots[q->released++ % q->n_slots].work);
    q->released = q->submitted = 0; /* Short runs then allocate only the first buffers. */
    q->next = first;
    q->end = end;
}

int dc_piece_queue_take(struct dc_piece_queue *q, const struct dc_piece **ret,
                        struct dc_err *err)
{
    struct dc_piece_slot *s = NULL;

    *ret = NULL;
    if (await_slot(q, &s, err) != 0)
        return -1;
    if (!s)
        return 0;
    q->zeros = q->compressors->zeros;
    q->zeros.number = s->next++;
    *ret = s->piece.is_zero ? &q->zeros : &s->piece;
    return 0;
}

int dc_piece_queue_take_zeros(struct dc_piece_queue *q, uint64_t limit, uint64_t *end,
                              struct dc_err *err)
{
    struct dc_piece_slot *s = NULL;

    while (await_slot(q, &s, err) == 0) {
        if (!s || !s->piece.is_zero || s->next >= limit)
            return 0;
        *end = s->next = DC_MIN(s->end, limit);
    }
    return -1;
}

void dc_piece_queue_done(struct dc_piece_queue *q)
{
    dc_piece_queue_start(q, 0, 0);
    for (unsigned i = 0; q->slots && i < q->n_slots; i++)
        free(q->slots[i].piece.data);
    free(q->slots);
    *q = (struct dc_piece_queue){0};
}
