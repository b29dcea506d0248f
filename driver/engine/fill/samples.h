// SPDX-License-Identifier: Apache-2.0
/*
 * fill/samples.h - hashes of sectors that a fill has written, by which it knows its target.
 *
 * Device numbers and inodes change, and are used again. So a journal is believed only if the
 * target still has these sectors. They hold data, not zeros, and are spread over all of it.
 */
#pragma once
#include "fill/written_map.h"
#include "sink/target.h"

#define SAMPLES_MAX  32
#define SAMPLES_TEXT (SAMPLES_MAX * 26 + 1) /* "OFFSET:HASH ", hexadecimal */

/* Begins as zeros. */
struct samples {
    struct sample {
        uint64_t off;
        uint32_t hash;
    } item[SAMPLES_MAX];
    unsigned n;
    unsigned halvings; /* of the list: one span in 2^halvings keeps its sample */
    uint64_t spans;
};

/* These bytes of the image are being written at off, a multiple of 512. */
void samples_take(struct samples *s, uint64_t off, const void *data, size_t len);
/* Take over those of another fill of the same image that `written` has. */
void samples_adopt(struct samples *s, const struct samples *other,
                   const struct written_map *written);
/* Whether the target has all of them. Blocks for the reads. DC_DEVICE, DC_NO_MEMORY. */
int samples_compare(const struct samples *s, const struct dc_target *target, bool *ret_same,
                    struct dc_err *err);

void samples_print(const struct samples *s, char ret[SAMPLES_TEXT]);
/* False: samples_print() has not written this. */
bool samples_parse(const char *text, struct samples *ret);
