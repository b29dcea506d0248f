// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/prefix_hash.c - compares two downloads by XXH64, at 10 GB/s and without
 * buffering.
 */
#include "source/http/prefix_hash.h"

#include <stdlib.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

struct source_prefix {
    XXH64_state_t before, again;
};

struct source_prefix *source_prefix_new(void)
{
    struct source_prefix *p = calloc(1, sizeof *p);

    if (p)
        source_prefix_reset(p);
    return p;
}

void source_prefix_free(struct source_prefix *p)
{
    free(p);
}

void source_prefix_reset(struct source_prefix *p)
{
    (void)XXH64_reset(&p->before, 0);
}

void source_prefix_add(struct source_prefix *p, const void *data, size_t len)
{
    (void)XXH64_update(&p->before, data, len);
}

void source_prefix_restart(struct source_prefix *p)
{
    (void)XXH64_reset(&p->again, 0);
}

void source_prefix_compare(struct source_prefix *p, const void *data, size_t len)
{
    (void)XXH64_update(&p->again, data, len);
}

bool source_prefix_same(const struct source_prefix *p)
{
    return XXH64_digest(&p->before) == XXH64_digest(&p->again);
}
