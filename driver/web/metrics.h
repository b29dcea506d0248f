// SPDX-License-Identifier: Apache-2.0
/*
 * web/metrics.h - counters, gauges and histograms, and their page in Prometheus' text format.
 *
 *     dc_metrics_add(m, &fills, &family, err);                  at start
 *     struct dc_series *s = dc_series_of(family, "failed");     when the labels are known
 *     dc_series_add(s, 1);                                      from any thread
 *
 * Values are whole numbers of a family's smallest unit; with `decimals` 9, nanoseconds become
 * seconds on the page. Nothing is rounded on the way.
 *
 * Adding, setting and observing take no lock. All functions may be called from any thread.
 * Families and series live as long as the registry, but for dc_family_clear().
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

/* Upper bounds of what takes from half a second to a night, such as a fill, in nanoseconds. */
#define DC_LONG_BOUNDS 14
extern const uint64_t dc_long_bounds[DC_LONG_BOUNDS];

/* The same for what takes up to half a minute, such as a request: from a millisecond on. */
#define DC_SHORT_BOUNDS 14
extern const uint64_t dc_short_bounds[DC_SHORT_BOUNDS];

/* A histogram of times: observed in nanoseconds, shown in seconds. */
#define DC_METRIC_SECONDS(bounds_) \
    .kind = DC_METRIC_HISTOGRAM, .bounds = (bounds_), .n_bounds = DC_LEN(bounds_), .decimals = 9

/* What a family is. Borrowed: static const where it is used. */
struct dc_metric {
    const char *name; /* counters end in "_total"                                      */
    const char *help; /* one sentence                                                  */
    enum dc_metric_kind kind;
    const char *labels[DC_METRIC_LABELS_MAX + 1]; /* names; NULL ends them             */
    const uint64_t *bounds; /* HISTOGRAM: rising upper bounds, inclusive; +Inf is implied */
    unsigned n_bounds;
    unsigned decimals;   /* 0 to 9: n is shown as n / 10^decimals                      */
    unsigned series_max; /* combinations of label values; 0: 64. Beyond: all "other"   */
};

struct dc_metrics;
struct dc_family;
struct dc_series;

int dc_metrics_new(struct dc_metrics **ret, struct dc_err *err);
void dc_metrics_free(struct dc_metrics *m); /* NULL is allowed */

/*
 * Make a family. One without labels has its series at once. DC_BAD_INPUT when a name is none or
 * is taken, or the bounds do not rise.
 */
int dc_metrics_add(struct dc_metrics *m, const struct dc_metric *what, struct dc_family **ret,
                   struct dc_err *err);
/* The same for a table; ret has a place for each, in its order. */
int dc_metrics_add_all(struct dc_metrics *m, const struct dc_metric *what, size_t n,
                       struct dc_family **ret, struct dc_err *err);

/*
 * The series with these label values, one a label, in the labels' order; made when it is new.
 * Values may be foreign: see dc_text_value(). Never NULL: where memory or series_max end, it is
 * the family's series whose values are all "other".
 */
#define dc_series_of(family, ...) \
    dc_series_get((family), (const char *const[]){__VA_ARGS__ __VA_OPT__(, ) NULL})
struct dc_series *dc_series_get(struct dc_family *family, const char *const *values);
/*
 * Free all series of a family that has labels: for gauges of objects that come and go, which are set
 * again for each page. Nobody may keep such a series.
 */
void dc_family_clear(struct dc_family *family);
/* Whether any family has come to "other". */
bool dc_metrics_cut(struct dc_metrics *m);

void dc_series_add(struct dc_series *s, uint64_t n);     /* COUNTER   */
void dc_series_set(struct dc_series *s, uint64_t n);     /* GAUGE     */
void dc_series_observe(struct dc_series *s, uint64_t n); /* HISTOGRAM */

#define DC_METRICS_TYPE "text/plain; version=0.0.4; charset=utf-8"
/* Append the whole page. Families without a series are left out. */
void dc_metrics_write(struct dc_metrics *m, struct dc_buf *out);
