// SPDX-License-Identifier: Apache-2.0
/* copy/progress.h - computes and displays the progress of a copy. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/json.h"
#include "copy/options.h"
#include "decant/fill.h"
#include "net/loop.h"

/* --- Calculation and formatting. The caller supplies the time. --- */

/* Samples in the moving average of the transfer rate: enough to be steady, yet responsive. */
#define COPY_RATE_SAMPLES 16
struct copy_rate {
    struct {
        /* `volume` counts bytes written or verified, and `source` bytes read. */
        uint64_t ns, volume, source;
    } sample[COPY_RATE_SAMPLES];
    unsigned n;     /* Total samples taken. The newest is at (n - 1) % COPY_RATE_SAMPLES. */
    bool verifying; /* The samples count verified rather than written bytes. */
};

/*
 * Adds a sample, replacing the last one if samples are under 250 ms apart. Resumed data does
 * not count. The average restarts when verification begins.
 */
void copy_rate_add(struct copy_rate *r, uint64_t now_ns, const struct dc_fill_progress *p);
/* Gets the write or verification rate. Returns false if there are too few samples. */
bool copy_rate_get(const struct copy_rate *r, double *ret_bytes_per_s);

/*
 * Returns the percentage done, based on the image size or else the source size, or -1 if
 * neither is known. Returns 100 only if `ended` reports success.
 */
int copy_percent(const struct dc_fill_progress *p, bool ended);
/* Estimates the remaining seconds. Returns false if that is unknown or above 100 hours. */
bool copy_eta(const struct dc_fill_progress *p, const struct copy_rate *r, uint64_t *ret_s);

#define COPY_TIME_TEXT 24
/* Formats a duration as "0:07" or "1:02:03". Returns ret. */
const char *copy_time_text(uint64_t seconds, char ret[COPY_TIME_TEXT]);

#define COPY_LINE 512
/* Formats a line such as "listing files: 1200000 so far". Returns ret. */
const char *copy_listing_text(uint64_t files, char ret[COPY_LINE]);
/* Formats the progress bar for a terminal of the given width, without a newline. */
void copy_bar_text(const struct dc_fill_progress *p, const struct copy_rate *r, bool ended,
                   unsigned columns, char ret[COPY_LINE]);
/*
 * Returns the progress as a JSON object, with null for unknown values, or NULL if out of
 * memory.
 */
json_t *copy_progress_json(const struct dc_fill_progress *p, const struct copy_rate *r,
                           bool ended);

/* --- Progress on standard error: a bar, JSON lines, or nothing --- */

struct copy_display {
    enum copy_progress mode; /* copy_display_open() resolves COPY_PROGRESS_AUTO. */
    struct dc_loop *loop;
    struct dc_loop_timer tick;
    struct dc_fill_progress last;
    struct copy_rate rate;
    uint64_t listed_files, drawn_ns;
    bool drawn; /* The current terminal line shows a bar. */
};

void copy_display_open(struct copy_display *d, struct dc_loop *loop, enum copy_progress mode);
/* Stores the progress for the next redraw. */
void copy_display_update(struct copy_display *d, const struct dc_fill_progress *p);
/*
 * Shows how many files of a tree have been listed, until the transfer begins. It redraws by
 * itself, because a listing may keep the loop from running.
 */
void copy_display_show_listing(struct copy_display *d, uint64_t files);
/* Shows the final state and ends the line. `ended` means success. */
void copy_display_close(struct copy_display *d, bool ended);
