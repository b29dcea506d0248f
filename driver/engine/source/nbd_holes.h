// SPDX-License-Identifier: Apache-2.0
/* source/nbd_holes.h - the holes of an export, as far as the server has reported them. Pure. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { NBD_HOLES = 1024 }; /* for more, the server is asked again later */

struct nbd_holes {
    struct nbd_hole {
        uint64_t off, end;
    } hole[NBD_HOLES]; /* in rising order */
    size_t n;
    uint64_t known; /* holes before this offset are known */
};

/* Add the next extent, of len bytes. size: of the export. False: there is no room for more. */
bool nbd_holes_add(struct nbd_holes *h, uint64_t len, bool zero, uint64_t size);
/* Is pos in a hole? *ret_end: where that hole ends, or the data. */
bool nbd_holes_at(const struct nbd_holes *h, uint64_t pos, uint64_t *ret_end);
/* Forget the holes before pos. */
void nbd_holes_forget(struct nbd_holes *h, uint64_t pos);
