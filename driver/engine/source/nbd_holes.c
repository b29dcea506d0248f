// SPDX-License-Identifier: Apache-2.0
/* source/nbd_holes.c - large holes in whole blocks; small ones cost more requests than they save bytes. */
#include "source/nbd_holes.h"

#include <string.h>

#include "base/num.h"
#include "source/extents.h"

enum { GRAIN = 4096 };

bool nbd_holes_add(struct nbd_holes *h, uint64_t len, bool zero, uint64_t size)
{
    uint64_t off = h->known, end = off + DC_MIN(len, size - off);
    struct nbd_hole *last = h->n > 0 ? &h->hole[h->n - 1] : NULL;

    if (zero && h->n == NBD_HOLES)
        return false;
    h->known = end;
    if (!zero)
        return true;
    end = end == size ? end : dc_align_down(end, GRAIN);
    if (last && last->end == off) { /* servers tell of some kinds of zeros */
        last->end = end;
        return true;
    }
    off = dc_align_up(off, GRAIN);
    if (end > off && end - off >= SOURCE_HOLE_MIN)
        h->hole[h->n++] = (struct nbd_hole){off, end};
    return true;
}

bool nbd_holes_at(const struct nbd_holes *h, uint64_t pos, uint64_t *ret_end)
{
    size_t i = 0;

    while (i < h->n && h->hole[i].end <= pos)
        i++;
    bool inside = i < h->n && h->hole[i].off <= pos;
    *ret_end = i == h->n ? h->known : inside ? h->hole[i].end : h->hole[i].off;
    return inside;
}

void nbd_holes_forget(struct nbd_holes *h, uint64_t pos)
{
    size_t gone = 0;

    while (gone < h->n && h->hole[gone].end <= pos)
        gone++;
    memmove(h->hole, h->hole + gone, (h->n - gone) * sizeof h->hole[0]);
    h->n -= gone;
}
