// SPDX-License-Identifier: Apache-2.0
/*
 * files/page_drop.h - takes what a fill has written out of the page cache. For one thread.
 *
 * Else a fill pushes the data of other programs out of memory, and a virtual machine has to get each new page from its host. Pages
 * that are not written yet would stay, so it keeps a distance: as a rule, a checkpoint has written them by then.
 */
#pragma once
#include <stdint.h>

#define PAGE_DROP_FILES 16

/* Complete files that still have pages, the oldest first. Begins as zeros. */
struct page_drop {
    struct {
        int fd;
        uint64_t bytes;
    } files[PAGE_DROP_FILES];
    unsigned n;
    uint64_t bytes;
};

/* Of a file that is being written, and is not needed before `used`. *dropped: up to where that is done; begins as 0. */
void page_drop_behind(int fd, uint64_t used, uint64_t *dropped);
/* The file is complete, and has so many bytes in the cache. They go once later files have come; it keeps a copy of fd until then. */
void page_drop_add(struct page_drop *d, int fd, uint64_t bytes);
/* Closes its descriptors; their pages stay. Then it is as new. */
void page_drop_done(struct page_drop *d);
