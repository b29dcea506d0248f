// SPDX-License-Identifier: Apache-2.0
/*
 * archive/sorter.c - an external merge sort.
 *
 * In memory and in the spool, a record is preceded by its total size as a uint64_t, and padded
 * to a multiple of 8 bytes.
 */
#include "archive/sorter.h"

#include <stdlib.h>
#include <string.h>

#include "decant/cleanup.h"

#define PREFIX           sizeof(uint64_t)
#define READ_AHEAD_BYTES (8 * DC_KIB)

static size_t get_stored_size(const char *stored)
{
    uint64_t size;

    memcpy(&size, stored, sizeof size);
    return (size_t)size;
}

static int fail_no_memory(struct dc_err *err)
{
    return dc_fail(err, DC_NO_MEMORY, 0, "sort a list of files");
}

/* --- The records in memory --- */

static int compare_offsets(const void *a, const void *b, void *arg)
{
    const struct sorter *s = arg;
    const char *first = s->records.data + PREFIX;

    return s->compare(first + *(const uint32_t *)a, first + *(const uint32_t *)b);
}

static int drain_memory(struct sorter *s,
                        int (*visit)(void *arg, const void *record, struct dc_err *err),
                        void *arg, struct dc_err *err)
{
    uint32_t *offsets = (void *)s->offsets.data;
    const size_t n = s->offsets.len / sizeof *offsets;

    if (n > 0)
        qsort_r(offsets, n, sizeof *offsets, compare_offsets, s);
    for (size_t i = 0; i < n; i++) {
        if (visit(arg, s->records.data + offsets[i] + PREFIX, err) != 0)
            return -1;
    }
    dc_buf_reset(&s->records);
    dc_buf_reset(&s->offsets);
    return 0;
}

static int append_to_run(void *runs, const void *record, struct dc_err *err)
{
    const char *stored = (const char *)record - PREFIX;

    return spool_append(runs, stored, get_stored_size(stored), err);
}

static int write_run(struct sorter *s, struct dc_err *err)
{
    if (drain_memory(s, append_to_run, &s->runs, err) != 0)
        return -1;
    s->run_ends[s->n_runs++] = spool_length(&s->runs);
    return 0;
}

int sorter_add(struct sorter *s, const void *record, size_t len, struct dc_err *err)
{
    const uint64_t zeros = 0, padding = -len % PREFIX, size = PREFIX + len + padding;

    if (s->records.len > 0 && s->records.len + s->offsets.len + size >= s->memory_bytes) {
        if (s->n_runs == SORTER_RUNS_MAX)
            return dc_fail(err, DC_UNSUPPORTED, 0, "%s", s->too_many);
        if (write_run(s, err) != 0)
            return -1;
    }
    const uint32_t offset = (uint32_t)s->records.len;
    s->records.max = s->offsets.max = UINT32_MAX;
    return dc_buf_add(&s->records, &size, sizeof size) &&
                   dc_buf_add(&s->records, record, len) &&
                   dc_buf_add(&s->records, &zeros, (size_t)padding) &&
                   dc_buf_add(&s->offsets, &offset, sizeof offset)
               ? 0
               : fail_no_memory(err);
}

/* --- Merging the runs --- */

struct cursor {
    const void *record; /* The run's smallest remaining record. */
    uint64_t next, end;
    struct spool_window window;
    char *buf;
    size_t cap;
};

/* A binary heap of the runs that have records left, with the smallest record first. */
struct merge {
    struct cursor *heap;
    size_t n;
};

static void merge_done(struct merge *m)
{
    for (size_t i = 0; i < m->n; i++)
        free(m->heap[i].buf);
    free(m->heap);
}

static const char *load_bytes(const struct spool *runs, struct cursor *c, size_t len,
                              struct dc_err *err)
{
    if (c->cap < len) {
        free(c->buf);
        c->cap = DC_MAX(len, READ_AHEAD_BYTES);
        c->buf = malloc(c->cap);
        c->window = (struct spool_window){0};
    }
    if (c->buf)
        return spool_load(runs, &c->window, c->buf, c->cap, c->next, len, err);
    (void)fail_no_memory(err);
    return NULL;
}

static int advance_cursor(const struct spool *runs, struct cursor *c, struct dc_err *err)
{
    const char *prefix = load_bytes(runs, c, PREFIX, err);
    const char *stored = prefix ? load_bytes(runs, c, get_stored_size(prefix), err) : NULL;

    if (!stored)
        return -1;
    c->record = stored + PREFIX;
    c->next += get_stored_size(stored);
    return 0;
}

static void sift_down(const struct sorter *s, struct merge *m, size_t i)
{
    const struct cursor moved = m->heap[i];

    for (size_t child; (child = 2 * i + 1) < m->n; i = child) {
        if (child + 1 < m->n &&
            s->compare(m->heap[child + 1].record, m->heap[child].record) < 0)
            child++;
        if (s->compare(moved.record, m->heap[child].record) <= 0)
            break;
        m->heap[i] = m->heap[child];
    }
    m->heap[i] = moved;
}

static int merge_runs(const struct sorter *s,
                      int (*visit)(void *arg, const void *record, struct dc_err *err),
                      void *arg, struct dc_err *err)
{
    DC_AUTO(merge_done) struct merge m = {.heap = calloc(s->n_runs, sizeof *m.heap)};

    if (!m.heap)
        return fail_no_memory(err);
    m.n = s->n_runs;
    for (size_t i = m.n; i-- > 0;) {
        m.heap[i].next = i > 0 ? s->run_ends[i - 1] : 0;
        m.heap[i].end = s->run_ends[i];
        if (advance_cursor(&s->runs, &m.heap[i], err) != 0)
            return -1;
        sift_down(s, &m, i);
    }
    while (m.n > 0) {
        struct cursor *first = m.heap;

        if (visit(arg, first->record, err) != 0)
            return -1;
        if (first->next == first->end) {
            free(first->buf);
            *first = m.heap[--m.n];
        } else if (advance_cursor(&s->runs, first, err) != 0) {
            return -1;
        }
        sift_down(s, &m, 0);
    }
    return 0;
}

int sorter_drain(struct sorter *s,
                 int (*visit)(void *arg, const void *record, struct dc_err *err), void *arg,
                 struct dc_err *err)
{
    if (s->n_runs == 0)
        return drain_memory(s, visit, arg, err);
    if (write_run(s, err) != 0 || spool_finish(&s->runs, err) != 0)
        return -1;
    dc_buf_free(&s->records);
    dc_buf_free(&s->offsets);
    if (merge_runs(s, visit, arg, err) != 0)
        return -1;
    spool_reset(&s->runs);
    s->n_runs = 0;
    return 0;
}

void sorter_done(struct sorter *s)
{
    dc_buf_free(&s->records);
    dc_buf_free(&s->offsets);
    spool_done(&s->runs);
    s->n_runs = 0;
}
