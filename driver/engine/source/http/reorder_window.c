// SPDX-License-Identifier: Apache-2.0
/* source/http/reorder_window.c - a ring of pages that are allocated on demand. */
#include "source/http/reorder_window.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "base/num.h"
#include "decant/cleanup.h"

enum { PAGE_BYTES = 64 * 1024 };

union window_page {
    union window_page *next_unused;
    char data[PAGE_BYTES];
};

bool reorder_window_init(struct reorder_window *w, uint64_t start, uint64_t bytes)
{
    /* Add two pages, because neither end has to be page-aligned. */
    *w = (struct reorder_window){.count = (size_t)(bytes / PAGE_BYTES + 2),
                                 .first = start / PAGE_BYTES};
    void *memory = mmap(NULL, w->count * PAGE_BYTES, PROT_READ | PROT_WRITE,
                        MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED)
        return false;
    /* Without huge pages, page faults would cost more than copying the data. */
    (void)madvise(memory, w->count * PAGE_BYTES, MADV_HUGEPAGE);
    w->memory = memory;
    w->pages = calloc(w->count, sizeof(void *));
    if (!w->pages)
        reorder_window_done(w);
    return w->pages != NULL;
}

void reorder_window_done(struct reorder_window *w)
{
    (void)munmap(w->memory, w->count * PAGE_BYTES);
    free(w->pages);
    *w = (struct reorder_window){0};
}

static union window_page **find_page(const struct reorder_window *w, uint64_t off)
{
    assert(off / PAGE_BYTES - w->first < w->count);
    return &w->pages[off / PAGE_BYTES % w->count];
}

static union window_page *take_page(struct reorder_window *w)
{
    union window_page *page = w->unused;

    if (!page)
        return &w->memory[w->touched++];
    w->unused = page->next_unused;
    return page;
}

char *reorder_window_find_place(struct reorder_window *w, uint64_t off, size_t *len)
{
    union window_page **page = find_page(w, off);

    if (!*page)
        *page = take_page(w);
    *len = DC_MIN(*len, (size_t)(PAGE_BYTES - off % PAGE_BYTES));
    return (*page)->data + off % PAGE_BYTES;
}

void reorder_window_write(struct reorder_window *w, uint64_t off, const char *data, size_t len)
{
    for (size_t n; (n = len) > 0; off += n, data += n, len -= n) {
        char *place = reorder_window_find_place(w, off, &n);

        if (place != data)
            memcpy(place, data, n);
    }
}

const char *reorder_window_read(const struct reorder_window *w, uint64_t off, size_t *len)
{
    *len = DC_MIN(*len, (size_t)(PAGE_BYTES - off % PAGE_BYTES));
    return (*find_page(w, off))->data + off % PAGE_BYTES;
}

void reorder_window_copy(const struct reorder_window *w, uint64_t off, char *to, size_t len)
{
    for (size_t n; (n = len) > 0; off += n, to += n, len -= n) {
        const char *data = reorder_window_read(w, off, &n);

        memcpy(to, data, n);
    }
}

void reorder_window_advance(struct reorder_window *w, uint64_t start)
{
    for (; w->first < start / PAGE_BYTES; w->first++) {
        union window_page *page = dc_steal(w->pages[w->first % w->count]);

        if (!page)
            continue;
        page->next_unused = w->unused;
        w->unused = page;
    }
}
