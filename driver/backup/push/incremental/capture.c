// SPDX-License-Identifier: Apache-2.0
/* push/incremental/capture.c - compares the origin of a backup with that of its base. */
#include "push/incremental/capture.h"

#include <stdlib.h>
#include <string.h>

#include "export/compression.h"

#define DAY_S 86400

uint64_t dc_capture_hash_id(const char *text)
{
    char hex[DC_SHA256_HEX] = "";

    if (text[0])
        (void)dc_sha256_hex(text, strlen(text), hex, &(struct dc_err){0});
    hex[2 * sizeof(uint64_t)] = '\0';
    return strtoull(hex, NULL, 16);
}

static const char *judge_source(const struct dc_capture *now, const struct dc_capture *base)
{
    if (now->source == 0)
        return "the volume's origin is unknown";
    if (base->source == 0)
        return "the base backup was live, or does not record its source";
    return base->source == now->source
               ? NULL
               : "the base backup has another source, as after a restore or a move";
}

const char *dc_capture_judge_files(const struct dc_capture *now, const struct dc_capture *base)
{
    const char *reason = judge_source(now, base);

    if (reason)
        return reason;
    if (base->time == 0)
        return "the base backup does not record when it was captured";
    if (base->time > now->time)
        return "the base backup was captured later than this one";
    if (base->reader != now->reader)
        return "the base backup was read with other permissions or another version of "
               "libarchive";
    return NULL;
}

static bool covers_device(const struct dc_changed_units *c)
{
    return c->unit_bytes >= DC_PACKING_PIECE && c->unit_bytes % DC_PACKING_PIECE == 0 &&
           (c->capacity - 1) / c->unit_bytes / 8 < c->len;
}

const char *dc_capture_judge_disk(const struct dc_capture *now,
                                  const struct dc_table_head *base,
                                  const struct dc_changed_units *changes, uint64_t device_bytes)
{
    const char *reason = judge_source(now, &base->capture);

    if (reason)
        return reason;
    if (base->capture.snapshot != changes->base_snapshot)
        return "the changed blocks refer to another snapshot than the base backup's";
    if (base->record.size != device_bytes)
        return "the volume's size has changed";
    if (changes->capacity != device_bytes || !covers_device(changes))
        return "the changed blocks do not match the device's size";
    return NULL;
}

bool dc_capture_is_settled(const struct dc_capture *base, const struct dc_table_entry *e)
{
    return e->fingerprint != 0 && e->ctime_s < base->time - DC_CAPTURE_MARGIN_S;
}

uint32_t dc_capture_choose_turn(const struct dc_capture *now, const struct dc_capture *base,
                                bool is_base_full)
{
    const uint64_t turn = is_base_full ? (uint64_t)now->time / DAY_S : (uint64_t)base->turn + 1;

    return (uint32_t)(turn % DC_CAPTURE_TURNS);
}
