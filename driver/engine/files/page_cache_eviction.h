// SPDX-License-Identifier: Apache-2.0
/*
 * files/page_cache_eviction.h - evicts written data from the page cache. Not thread-safe.
 *
 * Otherwise a fill pushes other programs' data out of memory, and a VM has to get every new
 * page from its host. Dirty pages cannot be dropped, but the attempt starts their writeback,
 * which also keeps the disk busy between checkpoints. Each page is therefore tried again later.
 */
#pragma once
#include <stdint.h>

#define PAGE_DROP_FILES 8

/* Completed files that are still cached, oldest first. Initialize to zero. */
struct page_drop {
    struct {
        int fd;
        uint64_t bytes;
    } files[PAGE_DROP_FILES];
    unsigned n;
    uint64_t bytes;
};

/*
 * Evicts old pages of a file that is being written. Data before `used` is not needed again.
 * `*dropped` tracks the progress and starts at 0.
 */
void page_drop_behind(int fd, uint64_t used, uint64_t *dropped);
/*
 * Queues a completed file of `bytes` bytes for eviction once later files are written. Holds
 * a duplicate of `fd` until then.
 */
void page_drop_add(struct page_drop *d, int fd, uint64_t bytes);
/* Closes the queued descriptors without evicting their pages, and resets the queue. */
void page_drop_done(struct page_drop *d);
