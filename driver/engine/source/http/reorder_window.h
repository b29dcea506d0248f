// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/reorder_window.h - a reorder buffer for out-of-order data, indexed by file
 * offset.
 *
 * Pages are touched only when data arrives and are then reused, so memory use follows the peak
 * amount buffered. The caller tracks which bytes are valid.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct reorder_window {
    union window_page **pages; /* Ring of pages. Entries without data are NULL. */
    union window_page *unused; /* Free list. */
    union window_page *memory; /* The mapping that backs all pages. */
    size_t count, touched;
    uint64_t first; /* File offset of the oldest page, in pages. */
};

/* Creates a window of `bytes` bytes at file offset `start`. Returns false if out of memory. */
bool reorder_window_init(struct reorder_window *w, uint64_t start, uint64_t bytes);
void reorder_window_done(struct reorder_window *w);

/*
 * Returns the memory for file offset `off`, which must lie within the window, and reduces
 * `*len` to the length that is contiguous.
 */
char *reorder_window_find_place(struct reorder_window *w, uint64_t off, size_t *len);
/* Stores data at file offset `off`, unless it was received into its place. */
void reorder_window_write(struct reorder_window *w, uint64_t off, const char *data, size_t len);
/*
 * Returns the data stored at `off`, and reduces `*len` to the length that is contiguous in
 * memory.
 */
const char *reorder_window_read(const struct reorder_window *w, uint64_t off, size_t *len);
/* Copies the `len` bytes stored at `off` to `to`. */
void reorder_window_copy(const struct reorder_window *w, uint64_t off, char *to, size_t len);
/* Moves the window forward and discards the data before `start`. */
void reorder_window_advance(struct reorder_window *w, uint64_t start);
