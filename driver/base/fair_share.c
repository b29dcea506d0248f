// SPDX-License-Identifier: Apache-2.0
/*
 * base/fair_share.c - shares a limited resource between namespaces so that none can starve the
 * others.
 *
 * The algorithm is from A. K. Choudhury and E. L. Hahne, "Dynamic queue length thresholds for
 * shared-memory packet switches", 1998, with alpha = 1.
 */
#include "base/fair_share.h"

#include <string.h>

#define RESERVE_SHARE 8

bool dc_same_namespace(const char *claim, const char *other)
{
    size_t len = strcspn(claim, "/");

    return strcspn(other, "/") == len && strncmp(claim, other, len) == 0;
}

bool dc_fair_share_allows(unsigned own, unsigned all, unsigned max)
{
    return all < max && own < max - all;
}

bool dc_reserve_allows(unsigned own, unsigned all, unsigned max)
{
    const unsigned reserve = (max + RESERVE_SHARE - 1) / RESERVE_SHARE;

    return all + reserve < max || dc_fair_share_allows(own, all, max);
}
