// SPDX-License-Identifier: Apache-2.0
/* source/http/overlap.c - compares a few bytes that two responses both deliver. */
#include "source/http/overlap.h"

#include <string.h>

#include "base/num.h"

void overlap_record(struct overlap *o, uint64_t off, const char *data, size_t len)
{
    const uint64_t next = o->at + o->len;

    if (off > next || off + len <= next)
        return;
    const size_t n = DC_MIN((size_t)(off + len - next), sizeof o->data - o->len);
    memcpy(o->data + o->len, data + (next - off), n);
    o->len += n;
}

bool overlap_differs(const struct overlap *a, const struct overlap *b)
{
    return memcmp(a->data, b->data, DC_MIN(a->len, b->len)) != 0;
}
