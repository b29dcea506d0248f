// SPDX-License-Identifier: Apache-2.0
/* copy/progress.h - how far a copy is: in numbers and words, and on standard error. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/json.h"
#include "copy/options.h"
#include "decant/fill.h"
#include "net/loop.h"

/* --- How far a copy is, in numbers and words. Pure: time is handed in --- */

/* Bytes per second over the last seconds: enough samples to be steady, few enough to follow. */
#define COPY_RATE_SAMPLES 16
struct copy_rate {
    struct {
        uint64_t ns, volume, source; /* bytes: written, or read back; pulled */
    } sample[COPY_RATE_SAMPLES];
    unsigned n;     /* taken in all; the newest stands at (n - 1) % COPY_RATE_SAMPLES */
    bool verifying; /* what volume counts */
};

/*
 * So far at now_ns. Samples closer than a quarter of a second replace each other; what an
 * earlier run has left is no speed of this one; reading back counts from the start.
 */
void copy_rate_add(struct copy_rate *r, uint64_t now_ns, const struct dc_fill_progress *p);
/* Of the volume. False while nothing can be said. */
bool copy_rate_get(const struct copy_rate *r, double *ret_bytes_per_s);

/*
 * 0..100, and 100 only when `ended` well: of the image where its size is known, else of the
 * source. -1: neither is known.
 */
int copy_percent(const struct dc_fill_progress *p, bool ended);
/* Whole seconds until that percentage is 100; false: not known, or more than 100 hours. */
bool copy_eta(const struct dc_fill_progress *p, const struct copy_rate *r, uint64_t *ret_s);

#define COPY_TIME_TEXT 24
/* "0:07", "1:02:03" */
const char *copy_time_text(uint64_t seconds, char ret[COPY_TIME_TEXT]);

#define COPY_LINE 512
/* One line for a terminal of so many columns, without a line end. */
void copy_bar_text(const struct dc_fill_progress *p, const struct copy_rate *r, bool ended,
                   unsigned columns, char ret[COPY_LINE]);
/* The same as an object; null for what is not known. NULL: out of memory. */
json_t *copy_progress_json(const struct dc_fill_progress *p, const struct copy_rate *r,
                           bool ended);

/* --- Progress on standard error: a bar, JSON lines, or nothing --- */

struct copy_display {
    enum copy_progress mode; /* never AUTO once open */
    struct dc_loop *loop;
    struct dc_loop_timer tick;
    struct dc_fill_progress last;
    struct copy_rate rate;
    bool drawn; /* a bar stands on the line */
};

void copy_display_open(struct copy_display *d, struct dc_loop *loop, enum copy_progress mode);
/* Keep what is to be shown next. */
void copy_display_take(struct copy_display *d, const struct dc_fill_progress *p);
/* Show the last of it and leave the line. ended: well. */
void copy_display_close(struct copy_display *d, bool ended);
