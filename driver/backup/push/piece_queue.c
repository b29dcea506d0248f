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

/*
 * Small pieces share a slot. They are read into its first half, and compressed into the rest.
 */
#define SHARED_PIECES 64u
#define SHARED_BYTES  (DC_PACKING_PIECE / 2 - SHARED_PIECES * 128)
/* If fewer bytes than this follow each other, reading further ahead would be wasted. */
#define SEQUENTIAL_BYTES (4 * DC_MIB)

struct dc_compressors {
    const struct dc_exported_disk *disk;
    const struct dc_packing *packing;
    struct dc_work_pool pool;
    unsigned n_threads;
    struct dc_piece zeros;
    const struct dc_bit_set *known_zeros; /* May be NULL. */
    struct compressor {
        char *output;
        struct dc_digest *digest;
    } threads[DC_THREADS_MAX];
};

/* Adjacent pieces that are read together, or all the pieces of a hole. */
struct dc_piece_slot {
    struct dc_pool_work work;
    const struct dc_piece_queue *queue;
    uint64_t first, end;
    uint64_t next; /* The first piece that has not been taken yet. */
    bool is_zero, is_isolated;
    char *buffer;
    struct dc_piece pieces[SHARED_PIECES];
    struct dc_err err;
};

/* --- The threads --- */

/* Moves the piece's data to `to`, which may be where it is. */
static int compress_piece(const struct dc_compressors *c, struct compressor *thread,
                          struct dc_piece *p, char *to, struct dc_err *err)
{
    if (!thread->output)
        thread->output = malloc(DC_PACKING_MAX);
    if (!thread->output)
        return dc_fail(err, DC_NO_MEMORY, 0, "export");
    if (c->packing->pack(p->data, p->len, thread->output, &p->len, err) != 0)
        return -1;
    p->data = memcpy(to, thread->output, p->len);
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

static int read_pieces(const struct dc_exported_disk *disk, struct dc_piece_slot *s)
{
    const uint64_t start = dc_exported_piece_start(disk, s->first);
    size_t len = 0;

    for (uint64_t number = s->first; number < s->end; number++) {
        const size_t end = (size_t)(dc_exported_piece_start(disk, number + 1) - start);

        s->pieces[number - s->first] =
            (struct dc_piece){.number = number, .data = s->buffer + len, .len = end - len};
        len = end;
    }
    return (s->is_isolated ? dc_export_disk_read_isolated
                           : dc_export_disk_read)(&disk->disk, start, s->buffer, len, &s->err);
}

static void process_slot(struct dc_pool_work *work, unsigned thread)
{
    struct dc_piece_slot *s = dc_container_of(work, struct dc_piece_slot, work);
    const struct dc_piece_queue *q = s->queue;
    struct dc_compressors *c = q->compressors;
    const uint64_t count = s->end - s->first;
    char *to = s->buffer + (count > 1 ? SHARED_BYTES : 0);

    if (!c->disk->disk.tree && read_pieces(c->disk, s) != 0)
        return;
    s->is_zero =
        s->pieces[0].len == DC_PACKING_PIECE && dc_all_zero(s->buffer, DC_PACKING_PIECE);
    for (struct dc_piece *p = s->pieces; !s->is_zero && p < s->pieces + count; p++) {
        bool compresses = true;

        if (q->inspect && q->inspect(q->arg, p, &compresses, &s->err) != 0)
            return;
        if (!compresses)
            continue;
        if (compress_piece(c, &c->threads[thread], p, to, &s->err) != 0 ||
            (q->wants_sha256 && hash_piece(&c->threads[thread], p, &s->err) != 0))
            return;
        to += p->len;
    }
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
    else if (compress_piece(c, &c->threads[0], &c->zeros, c->zeros.data, err) == 0)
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

void dc_compressors_set_zeros(struct dc_compressors *c, const struct dc_bit_set *zeros)
{
    c->known_zeros = zeros;
}

/* --- Queues --- */

/* Returns the first piece from the next one on that is skipped, but at most `limit`. */
static uint64_t find_gap(const struct dc_piece_queue *q, uint64_t limit)
{
    const uint64_t end = DC_MIN(limit, q->end);

    return q->only ? dc_bit_set_find_gap(q->only, q->next, end) : end;
}

/* Returns the end of the next pieces that are known to be zeros, and so need not be read. */
static uint64_t find_end_of_hole(const struct dc_piece_queue *q)
{
    const struct dc_compressors *c = q->compressors;
    const struct dc_export_disk *disk = &c->disk->disk;

    if (disk->tree)
        return q->next;
    if (c->known_zeros && dc_bit_set_has(c->known_zeros, q->next))
        return find_gap(q, dc_bit_set_find_gap(c->known_zeros, q->next, q->end));
    const uint64_t hole = dc_export_disk_hole_length(disk, q->next * DC_PACKING_PIECE);
    return find_gap(q, q->next + hole / DC_PACKING_PIECE);
}

static uint64_t count_bytes(const struct dc_piece_queue *q, uint64_t end)
{
    const struct dc_exported_disk *disk = q->compressors->disk;

    return dc_exported_piece_start(disk, end) - dc_exported_piece_start(disk, q->next);
}

static uint64_t find_end_of_slot(const struct dc_piece_queue *q)
{
    const uint64_t limit = find_gap(q, q->next + SHARED_PIECES);
    uint64_t end = q->next + 1;

    while (end < limit && count_bytes(q, end + 1) <= SHARED_BYTES)
        end++;
    return end;
}

static bool is_next_isolated(const struct dc_piece_queue *q)
{
    const struct dc_bit_set *zeros = q->compressors->known_zeros;
    const uint64_t gap = find_gap(q, q->next + SEQUENTIAL_BYTES / DC_KIB);

    return q->only && count_bytes(q, zeros ? dc_bit_set_find(zeros, q->next, gap) : gap) <
                          SEQUENTIAL_BYTES;
}

static void submit_slot(struct dc_piece_queue *q, struct dc_piece_slot *s)
{
    struct dc_compressors *c = q->compressors;
    const uint64_t hole_end = find_end_of_hole(q);

    s->work.run = process_slot;
    s->queue = q;
    s->first = s->next = q->next;
    s->is_zero = hole_end > q->next;
    s->is_isolated = !s->is_zero && is_next_isolated(q);
    s->end = q->next = s->is_zero ? hole_end : find_end_of_slot(q);
    dc_err_clear(&s->err);
    if (s->is_zero)
        return;
    if (!s->buffer)
        s->buffer = malloc(DC_PACKING_MAX);
    if (!s->buffer)
        (void)dc_fail(&s->err, DC_NO_MEMORY, 0, "export");
    else if (!c->disk->disk.tree || read_pieces(c->disk, s) == 0)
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
            q->next = dc_bit_set_find(q->only, q->next, q->end);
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
    *ret = s->is_zero ? &q->zeros : &s->pieces[q->zeros.number - s->first];
    return 0;
}

int dc_piece_queue_take_zeros(struct dc_piece_queue *q, uint64_t limit, uint64_t *end,
                              struct dc_err *err)
{
    struct dc_piece_slot *s = NULL;

    while (await_slot(q, &s, err) == 0) {
        if (!s || !s->is_zero || s->next >= limit)
            return 0;
        *end = s->next = DC_MIN(s->end, limit);
    }
    return -1;
}

void dc_piece_queue_done(struct dc_piece_queue *q)
{
    dc_piece_queue_start(q, 0, 0);
    for (unsigned i = 0; q->slots && i < q->n_slots; i++)
        free(q->slots[i].buffer);
    free(q->slots);
    *q = (struct dc_piece_queue){0};
}
