// SPDX-License-Identifier: Apache-2.0
/* format/image_run.c - see image_run.h. */
#include "format/image_run.h"

#include "base/num.h"

uint32_t dc_image_guest_bytes(const struct dc_image_head *h, uint64_t guest)
{
    uint64_t left = h->virtual_bytes - guest;

    return (uint32_t)DC_MIN(left, (uint64_t)h->cluster_bytes);
}

uint64_t image_run_bytes(const struct dc_image_map *map, const struct dc_image_run *r)
{
    if (r->kind == DC_IMAGE_PACKED || r->kind == DC_IMAGE_MIXED_PACKED)
        return dc_image_guest_bytes(&map->head, r->guest);
    return r->bytes;
}

enum image_class image_run_class(const struct dc_image_run *r)
{
    if (r->kind == DC_IMAGE_ZEROS)
        return IMAGE_CLASS_ZEROS;
    return r->kind == DC_IMAGE_DATA || r->kind == DC_IMAGE_PACKED ? IMAGE_CLASS_DATA
                                                                  : IMAGE_CLASS_MIXED;
}

int image_run_compare(const void *a_at, const void *b_at)
{
    const struct dc_image_run *a = a_at, *b = b_at;
    enum image_class class_a = image_run_class(a), class_b = image_run_class(b);

    if (class_a != class_b)
        return class_a < class_b ? -1 : 1;
    if (class_a == IMAGE_CLASS_DATA && a->host != b->host)
        return a->host < b->host ? -1 : 1;
    if (a->guest != b->guest)
        return a->guest < b->guest ? -1 : 1;
    return 0;
}
