// SPDX-License-Identifier: Apache-2.0
/* format/image_index.c - see image_index.h. */
#include "format/image_index.h"

#include <stdlib.h>

#include "base/num.h"
#include "format/image_run.h"

enum { STRETCHES_MOST = 16384 }; /* 384 KiB: two tables of the usual size each in 10 TiB */

struct image_index *image_index_new(const struct dc_image_head *h, uint32_t block)
{
    uint64_t size = h->virtual_bytes, bytes = DC_MAX(h->table_covers, (uint64_t)block);

    while (size / bytes >= STRETCHES_MOST)
        bytes *= 2;
    size_t n = (size_t)(size / bytes) + 1;
    struct image_index *x = calloc(1, sizeof *x + n * sizeof *x->stretch);
    if (!x)
        return NULL;
    x->bytes = bytes;
    x->n = n;
    for (size_t i = 0; i < n; i++)
        x->stretch[i].host_from = UINT64_MAX;
    return x;
}

void image_index_add(struct image_index *x, const struct dc_image_run *run)
{
    struct image_stretch *s = &x->stretch[run->guest / x->bytes];

    if (image_run_class(run) == IMAGE_CLASS_MIXED)
        s->mixed = true;
    if (image_run_class(run) != IMAGE_CLASS_DATA)
        return;
    s->host_from = DC_MIN(s->host_from, run->host);
    s->host_to = DC_MAX(s->host_to, run->host);
}

/* Runs of a class in order of guest. */
static bool guest_needs(const struct image_index *x, size_t i, enum image_class class,
                        const struct dc_image_run *from, const struct dc_image_run *to)
{
    uint64_t begin = i * x->bytes, end = begin + x->bytes;
    int after = from ? (int)class - (int)image_run_class(from) : 1;
    int before = to ? (int)image_run_class(to) - (int)class : 1;

    return (after > 0 || (after == 0 && from->guest < end)) &&
           (before > 0 || (before == 0 && to->guest > begin));
}

static bool data_needs(const struct image_stretch *s, const struct dc_image_run *from,
                       const struct dc_image_run *to)
{
    int after = from ? IMAGE_CLASS_DATA - (int)image_run_class(from) : 1;
    int before = to ? (int)image_run_class(to) - IMAGE_CLASS_DATA : 1;

    if (s->known && s->host_from > s->host_to)
        return false;
    return (after > 0 || (after == 0 && (!s->known || from->host <= s->host_to))) &&
           (before > 0 || (before == 0 && (!s->known || to->host >= s->host_from)));
}

bool image_index_needs(const struct image_index *x, size_t i, const struct dc_image_run *from,
                       const struct dc_image_run *to)
{
    const struct image_stretch *s = &x->stretch[i];

    return guest_needs(x, i, IMAGE_CLASS_ZEROS, from, to) || data_needs(s, from, to) ||
           ((s->mixed || !s->known) && guest_needs(x, i, IMAGE_CLASS_MIXED, from, to));
}
