// SPDX-License-Identifier: Apache-2.0
/*
 * fill/target_samples.c - keeps sector hashes for the first write, the latest write and an
 * evenly spaced selection in between.
 */
#include "fill/target_samples.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/num.h"
#include "decant/cleanup.h"

enum { SECTOR = 512, ALIGN = 4096 };

static uint32_t hash_sector(const char *data)
{
    struct dc_sum sum = {0};

    dc_sum_add(&sum, 0, data, SECTOR, SECTOR);
    return (uint32_t)sum.lo;
}

static void add_sample(struct samples *s, struct sample sample)
{
    if (s->n > 1 && s->spans % (UINT64_C(1) << s->halvings) != 0)
        s->n--; /* Drop the previous sample, which was kept only because it was the latest. */
    if (s->n == SAMPLES_MAX) {
        s->n /= 2;
        s->halvings++;
        for (unsigned i = 1; i < s->n; i++)
            s->item[i] = s->item[2 * i];
    }
    s->item[s->n++] = sample;
    s->spans++;
}

void samples_take(struct samples *s, uint64_t off, const void *data, size_t len)
{
    for (size_t at = 0; at + SECTOR <= len; at += SECTOR) {
        const char *sector = (const char *)data + at;

        if (!dc_all_zero(sector, SECTOR)) {
            add_sample(s, (struct sample){off + at, hash_sector(sector)});
            return;
        }
    }
}

void samples_adopt(struct samples *s, const struct samples *other,
                   const struct written_map *written)
{
    struct samples here = {0};

    for (unsigned i = 0; i < other->n; i++) {
        if (written_has(written, other->item[i].off, SECTOR))
            here.item[here.n++] = other->item[i];
    }
    if (here.n > 0)
        *s = here;
}

int samples_compare(const struct samples *s, const struct dc_target *target, bool *ret_same,
                    struct dc_err *err)
{
    dc_autofree char *block = aligned_alloc(ALIGN, (size_t)dc_align_up(target->block, ALIGN));
    bool same = true;

    if (!block)
        return dc_fail(err, DC_NO_MEMORY, 0, "compare the target with its journal");
    for (unsigned i = 0; same && i < s->n; i++) {
        const size_t within = (size_t)(s->item[i].off % target->block);
        const ssize_t got =
            dc_target_read(target, block, target->block, s->item[i].off - within);

        if (got < 0)
            return dc_fail(err, DC_DEVICE, errno,
                           "cannot read the target to compare it with its journal");
        same = (size_t)got >= within + SECTOR && hash_sector(block + within) == s->item[i].hash;
    }
    *ret_same = same;
    return 0;
}

void samples_print(const struct samples *s, char ret[SAMPLES_TEXT])
{
    size_t len = 0;

    ret[0] = '\0';
    for (unsigned i = 0; i < s->n; i++)
        len += (size_t)snprintf(ret + len, SAMPLES_TEXT - len, "%" PRIx64 ":%" PRIx32 " ",
                                s->item[i].off, s->item[i].hash);
}

bool samples_parse(const char *text, struct samples *ret)
{
    struct samples s = {0};

    for (char *end = NULL; *text; text = end + 1) {
        const uint64_t off = strtoull(text, &end, 16);

        if (*end != ':' || s.n == SAMPLES_MAX)
            return false;
        s.item[s.n++] = (struct sample){off, (uint32_t)strtoul(end + 1, &end, 16)};
        if (*end != ' ')
            return false;
    }
    *ret = s;
    return true;
}
