// SPDX-License-Identifier: Apache-2.0
/*
 * fill/target_samples.h - identifies a fill's target by the hashes of some written sectors.
 *
 * Device and inode numbers change and are reused, so a journal is trusted only if the target
 * still contains these sectors. The samples are nonzero sectors, spread over all the written
 * data.
 */
#pragma once
#include "fill/written_map.h"
#include "sink/target.h"

#define SAMPLES_MAX  32
#define SAMPLES_TEXT (SAMPLES_MAX * 26 + 1) /* Each sample is "OFFSET:HASH " in hexadecimal. */

/* Initialize to zero. */
struct samples {
    struct sample {
        uint64_t off;
        uint32_t hash;
    } item[SAMPLES_MAX];
    unsigned n;
    /* How often the list has been thinned. One span in 2^halvings keeps its sample. */
    unsigned halvings;
    uint64_t spans;
};

/* Samples the first nonzero sector of data being written at `off`, a multiple of 512. */
void samples_take(struct samples *s, uint64_t off, const void *data, size_t len);
/* Copies the samples of another fill of the same image, keeping those within `written`. */
void samples_adopt(struct samples *s, const struct samples *other,
                   const struct written_map *written);
/*
 * Sets `*ret_same` if the target matches all samples. Uses blocking reads. Fails with DC_DEVICE
 * or DC_NO_MEMORY.
 */
int samples_compare(const struct samples *s, const struct dc_target *target, bool *ret_same,
                    struct dc_err *err);

void samples_print(const struct samples *s, char ret[SAMPLES_TEXT]);
/* Parses the output of samples_print(). Returns false if it is malformed. */
bool samples_parse(const char *text, struct samples *ret);
