// SPDX-License-Identifier: Apache-2.0
/* fill/archive_disk.c - see archive_disk.h. */
#include "fill/archive_disk.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "filter/filter.h"
#include "wrapper/file_sum.h"

uint64_t pipeline_file_bytes(const struct pipeline *p)
{
    const struct dc_wrapped *disk = p->disk;

    if (!disk)
        return p->unpacks == 0 ? DC_MAX(p->source->info.served_bytes, p->served) : 0;
    if (p->unpacks == p->disk_unpacks)
        return disk->deflated || disk->codec ? 0 : disk->bytes;
    return (disk->deflated || disk->codec) && p->unpacks == p->disk_unpacks + 1 ? disk->unpacked
                                                                                : 0;
}

static struct dc_wrapper_ways wrapper_ways(const struct pipeline *p, const char *format,
                                           uint64_t by_range)
{
    return (struct dc_wrapper_ways){.format = format,
                                    .disk = p->wanted,
                                    .by_range = by_range,
                                    .any_file = p->want == PIPELINE_RAW,
                                    .whole = p->digest != NULL,
                                    .memory_bytes = p->unpack_bytes,
                                    .loop = p->loop,
                                    .waker = p->waker};
}

bool archive_has_disk(const struct pipeline *p, const char *format)
{
    bool wants = p->want == PIPELINE_IMAGE || p->want == PIPELINE_NAMED ||
                 (p->want == PIPELINE_RAW && p->wanted && p->wanted[0]);

    return wants && !p->wrapper && dc_wrapper_knows(format);
}

int archive_begin(struct pipeline *p, const char *format, struct dc_err *err)
{
    const struct dc_source_info *info = &p->source->info;
    bool ranges = p->unpacks == 0 && !p->forward && info->seekable && dc_stage_can_seek(p->top);
    const struct dc_wrapper_ways ways =
        wrapper_ways(p, format, ranges ? info->served_bytes : 0);

    if (dc_wrapper_open(p->top, &ways, &p->wrapper, err) != 0)
        return -1;
    p->top = p->wrapper;
    p->wrapper_seeks = ranges;
    p->disk_unpacks = p->unpacks;
    return 0;
}

bool archive_is_searched(const struct pipeline *p)
{
    return p->wrapper && !p->disk;
}

const char *archive_find_codec(const struct pipeline *p)
{
    return p->disk && p->unpacks == p->disk_unpacks ? p->disk->codec : NULL;
}

int archive_add_sum(struct pipeline *p, struct dc_err *err)
{
    if (!p->disk || p->sum || archive_find_codec(p) || !dc_file_sum_is_needed(p->disk))
        return 0;
    if (dc_file_sum_open(p->top, p->disk, p->loop, p->waker, &p->sum, err) != 0)
        return -1;
    p->top = p->sum;
    return 0;
}

/* A download is not made twice where one pass serves: for a raw image, or the VMDK of an OVA, which is made for that. */
static bool can_compare_in_passing(const struct pipeline *p)
{
    return !p->local && !p->sum_first && (!p->head.format || p->head.packed_loosely);
}

enum dc_pull archive_compare_sum(struct pipeline *p, struct dc_err *err)
{
    if (p->sum_state == SUM_UNDECIDED) {
        p->sum_state = SUM_SETTLED;
        if (!p->sum || p->look || p->forward || !p->wrapper_seeks || !dc_stage_can_seek(p->top))
            return DC_PULL_SPAN;
        p->sum_state = can_compare_in_passing(p) ? SUM_IN_PASSING : SUM_READING;
        if (p->sum_state == SUM_READING && dc_stage_seek(p->top, 0, UINT64_MAX, err) != 0)
            return DC_PULL_FAIL;
    }
    if (p->sum_state != SUM_READING)
        return DC_PULL_SPAN;
    enum dc_pull got = dc_file_sum_read_all(p->sum, err);
    if (got != DC_PULL_END)
        return got;
    p->sum_state = SUM_SETTLED;
    return dc_stage_seek(p->top, 0, UINT64_MAX, err) == 0 ? DC_PULL_SPAN : DC_PULL_FAIL;
}

enum dc_pull archive_find_disk(struct pipeline *p, struct dc_err *err)
{
    struct dc_source_info *info = &p->source->info;
    struct dc_wrapped *disk = NULL;

    if (!archive_is_searched(p))
        return DC_PULL_SPAN;
    enum dc_pull got = dc_wrapper_find(p->wrapper, &disk, err);
    if (got != DC_PULL_SPAN)
        return got;
    p->disk = dc_wrapped_ref(disk);
    (void)snprintf(info->disk, sizeof info->disk, "%.255s", disk->name);
    if (archive_add_sum(p, err) != 0 ||
        dc_filter_peek_open(p->top, DC_IMAGE_HEAD_BYTES, &p->peek, err) != 0)
        return DC_PULL_FAIL;
    p->top = p->peek;
    return DC_PULL_SPAN;
}

int archive_enter_disk(struct pipeline *p, struct dc_wrapped *disk, uint64_t served,
                       struct dc_err *err)
{
    const struct dc_wrapper_ways ways = wrapper_ways(p, "tar", served);

    if (!disk)
        return 0;
    if (dc_wrapper_open_known(p->top, &ways, disk, &p->wrapper, err) != 0)
        return -1;
    p->top = p->wrapper;
    p->disk = dc_wrapped_ref(disk);
    return 0;
}
