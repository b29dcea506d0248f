// SPDX-License-Identifier: Apache-2.0
/*
 * web/metrics.h - counters, gauges and histograms in the Prometheus text format.
 *
 *     dc_metrics_add(m, &fills, &family, err);                  at startup
 *     struct dc_series *s = dc_series_of(family, "failed");     when the labels are known
 *     dc_series_add(s, 1);                                      from any thread
 *
 * Values are integers and are scaled only for output, without rounding. With `decimals` set to
 * 9, nanoseconds are shown as seconds.
 *
 * A family is *open* if each of its labels is one of the few in metrics.c that never identify a
 * user's object, such as "reason". Every other family is *named*, and dc_metrics_write() leaves
 * it out. A new label is therefore confidential by default.
 *
 * All functions are thread-safe, and updating a series takes no lock. Families and series live
 * as long as the registry, unless dc_family_clear() is called.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "decant/err.h"

enum dc_metric_kind { DC_METRIC_COUNTER, DC_METRIC_GAUGE, DC_METRIC_HISTOGRAM };

#define DC_METRIC_LABELS_MAX 4
#define DC_METRIC_BOUNDS_MAX 24

/* Histogram buckets in nanoseconds for long operations such as fills: 0.5 s to 6 h. */
#define DC_LONG_BOUNDS 14
extern const uint64_t dc_long_bounds[DC_LONG_BOUNDS];

/* Histogram buckets in nanoseconds for short operations such as requests: 1 ms to 30 s. */
#define DC_SHORT_BOUNDS 14
extern const uint64_t dc_short_bounds[DC_SHORT_BOUNDS];

/*
 * Initialisers for a duration histogram that is observed in nanoseconds and shown in seconds.
 */
#define DC_METRIC_SECONDS(bounds_) \
    .kind = DC_METRIC_HISTOGRAM, .bounds = (bounds_), .n_bounds = DC_LEN(bounds_), .decimals = 9

/*
 * The definition of a metric family. The registry keeps a pointer to it, so make it static
 * const.
 */
struct dc_metric {
    const char *name; /* Counter names must end in "_total". */
    const char *help; /* One sentence. */
    enum dc_metric_kind kind;
    const char *labels[DC_METRIC_LABELS_MAX + 1]; /* NULL-terminated label names. */
    /* A histogram's inclusive upper bounds, ascending. +Inf is implied. */
    const uint64_t *bounds;
    unsigned n_bounds;
    unsigned decimals; /* 0 to 9. A value n is shown as n / 10^decimals. */
    /*
     * Maximum number of series, or 0 for 64. Further ones are merged under the label value
     * "other".
     */
    unsigned series_max;
};

struct dc_metrics;
struct dc_family;
struct dc_series;

int dc_metrics_new(struct dc_metrics **ret, struct dc_err *err);
void dc_metrics_free(struct dc_metrics *m); /* Accepts NULL. */

/*
 * Registers a family. One without labels gets its series immediately. Fails with DC_BAD_INPUT
 * for an invalid or duplicate name, or unsorted bounds.
 */
int dc_metrics_add(struct dc_metrics *m, const struct dc_metric *what, struct dc_family **ret,
                   struct dc_err *err);
/* Registers `n` families, and stores them in `ret` in the same order. */
int dc_metrics_add_all(struct dc_metrics *m, const struct dc_metric *what, size_t n,
                       struct dc_family **ret, struct dc_err *err);

/*
 * Finds or creates the series with these label values, given in label order. The values may be
 * untrusted: see dc_text_sanitize_label_value(). Never returns NULL: beyond `series_max` or
 * without memory, it returns the "other" series.
 */
#define dc_series_of(family, ...) \
    dc_series_get((family), (const char *const[]){__VA_ARGS__ __VA_OPT__(, ) NULL})
struct dc_series *dc_series_get(struct dc_family *family, const char *const *values);
/*
 * Frees all series of a labelled gauge, which invalidates pointers to them. For per-object
 * gauges that are rebuilt on each scrape.
 */
void dc_family_clear(struct dc_family *family);
/* Returns true if any family has overflowed into its "other" series. */
bool dc_metrics_has_overflowed(struct dc_metrics *m);

void dc_series_add(struct dc_series *s, uint64_t n);     /* For counters and gauges. */
void dc_series_set(struct dc_series *s, uint64_t n);     /* For gauges. */
void dc_series_observe(struct dc_series *s, uint64_t n); /* For histograms. */

/* Selects series of a counter or gauge. */
struct dc_series_filter {
    const char *metric;
    uint64_t least, most; /* The inclusive range of values. */
    /* Optional. Skip a series if the one with the same labels in this metric is not 0. */
    const char *unless_metric;
    /* Optional. Skip the series whose last label has this value. */
    const char *unless_last_label;
};
/* Returns the number of matching series, which is 0 if the metric is not registered. */
uint64_t dc_metrics_count_series(struct dc_metrics *m, const struct dc_series_filter *filter);

#define DC_METRICS_TYPE "text/plain; version=0.0.4; charset=utf-8"
/* Appends the open metrics to `out`, omitting families without series. */
void dc_metrics_write(struct dc_metrics *m, struct dc_buf *out);
/* Appends the named metrics instead. Only an authorised client may get them. */
void dc_metrics_write_named(struct dc_metrics *m, struct dc_buf *out);
