// SPDX-License-Identifier: Apache-2.0
/* web/metrics.c - counters, gauges and histograms in the Prometheus text format. */
#include "web/metrics.h"

#include <assert.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/text/text.h"
#include "base/text/text_list.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "web/prometheus_text.h"

#define SERIES_MAX      64u
#define SERIES_PER_SLOT 16u

#define S  DC_NS_PER_S
#define MS DC_NS_PER_MS

/* The range covers everything from a blank volume to a terabyte from a slow server. */
const uint64_t dc_long_bounds[DC_LONG_BOUNDS] = {
    S / 2,   S,       5 * S / 2, 5 * S,    10 * S,   30 * S,   60 * S,
    120 * S, 300 * S, 600 * S,   1800 * S, 3600 * S, 7200 * S, 21600 * S};

const uint64_t dc_short_bounds[DC_SHORT_BOUNDS] = {
    MS,       5 * MS / 2, 5 * MS, 10 * MS,   25 * MS, 50 * MS, 100 * MS,
    250 * MS, 500 * MS,   S,      5 * S / 2, 5 * S,   10 * S,  30 * S};

/*
 * The labels that anybody may see. Add one only if all its values come from a fixed list in the
 * source code.
 */
static const char *const open_labels[] = {
    "action", "code",    "door",   "engine",   "how",    "kind",  "method", "part", "peer",
    "phase",  "problem", "reason", "resource", "result", "state", "status", "verb", "version"};

/* Sanitised label values, each followed by a NUL. */
struct label_values {
    char text[DC_METRIC_LABELS_MAX * (DC_TEXT_VALUE_MAX + 1)];
    size_t len;
    uint64_t hash;
};

struct dc_series {
    struct dc_series *next, *next_in_slot;
    const struct dc_metric *metric;
    const char *values; /* A copy of struct label_values' text, stored after `counts`. */
    size_t values_len;
    _Atomic uint64_t n;        /* The value or, for a histogram, the sum of observations. */
    _Atomic uint64_t counts[]; /* A histogram's bucket counts, not cumulative. */
};

struct dc_family {
    struct dc_family *next;
    struct dc_metrics *owner;
    const struct dc_metric *metric;
    unsigned n_labels;
    bool is_named;

    /* Protected by `owner->lock`. */
    struct dc_series *series; /* In creation order. */
    struct dc_series *other;  /* Preallocated overflow series, linked on first use. */
    unsigned n_series;
    bool overflowed;
    struct dc_series *last;
    size_t n_slots;
    struct dc_series *slots[]; /* A hash table of the series. */
};

struct dc_metrics {
    pthread_mutex_t lock; /* Protects the lists. The values are atomic. */
    struct dc_family *families;
};

int dc_metrics_new(struct dc_metrics **ret, struct dc_err *err)
{
    struct dc_metrics *m = calloc(1, sizeof *m);

    if (!m)
        return dc_fail(err, DC_NO_MEMORY, 0, "metrics");
    pthread_mutex_init(&m->lock, NULL);
    *ret = m;
    return 0;
}

/* Empties the list and frees every series except `other`. */
static void free_series(struct dc_family *f)
{
    while (f->series) {
        struct dc_series *s = f->series;

        f->series = s->next;
        s->next = NULL;
        if (s != f->other)
            free(s);
    }
    memset(f->slots, 0, f->n_slots * sizeof(struct dc_series *));
}

static void family_free(struct dc_family *f)
{
    free_series(f);
    free(f->other);
    free(f);
}

static void family_free_at(struct dc_family **f)
{
    if (*f)
        family_free(*f);
}

void dc_metrics_free(struct dc_metrics *m)
{
    if (!m)
        return;
    while (m->families) {
        struct dc_family *f = m->families;

        m->families = f->next;
        family_free(f);
    }
    pthread_mutex_destroy(&m->lock);
    free(m);
}

/* --- Families --- */

static int check_name(const struct dc_metric *what, struct dc_err *err)
{
    bool counts = what->kind == DC_METRIC_COUNTER;

    if (!dc_text_metric_ok(what->name))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "'%s' is not a valid metric name: letters, digits, '_' and ':', no digit first",
            what->name);
    if (counts != dc_ends_with(what->name, "_total"))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "metric %s: counters, and only counters, must end in _total",
                       what->name);
    if (dc_ends_with(what->name, "_bucket") || dc_ends_with(what->name, "_sum") ||
        dc_ends_with(what->name, "_count"))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "metric %s: _bucket, _sum and _count are reserved for histograms",
                       what->name);
    if (what->decimals > DC_TEXT_DECIMALS_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0, "metric %s: at most %d decimals", what->name,
                       DC_TEXT_DECIMALS_MAX);
    return 0;
}

static int check_labels(const struct dc_metric *what, unsigned *ret, struct dc_err *err)
{
    unsigned n = 0;

    for (; n <= DC_METRIC_LABELS_MAX && what->labels[n]; n++) {
        if (!dc_text_label_ok(what->labels[n]))
            return dc_fail(err, DC_BAD_INPUT, 0, "metric %s: '%s' is not a valid label name",
                           what->name, what->labels[n]);
        for (unsigned i = 0; i < n; i++)
            if (strcmp(what->labels[i], what->labels[n]) == 0)
                return dc_fail(err, DC_BAD_INPUT, 0, "metric %s: duplicate label %s",
                               what->name, what->labels[n]);
    }
    if (n > DC_METRIC_LABELS_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0, "metric %s: at most %d labels", what->name,
                       DC_METRIC_LABELS_MAX);
    *ret = n;
    return 0;
}

static int check_bounds(const struct dc_metric *what, struct dc_err *err)
{
    bool histogram = what->kind == DC_METRIC_HISTOGRAM;

    if (histogram != (what->n_bounds > 0) || what->n_bounds > DC_METRIC_BOUNDS_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0, "metric %s: histograms have 1 to %d bounds",
                       what->name, DC_METRIC_BOUNDS_MAX);
    for (unsigned i = 1; i < what->n_bounds; i++)
        if (what->bounds[i] <= what->bounds[i - 1])
            return dc_fail(err, DC_BAD_INPUT, 0, "metric %s: bounds must be increasing",
                           what->name);
    return 0;
}

static bool has_only_open_labels(const struct dc_metric *what)
{
    for (const char *const *label = what->labels; *label; label++)
        if (!dc_strings_contain(open_labels, DC_LEN(open_labels), *label))
            return false;
    return true;
}

static void add_label_value(struct label_values *v, const char *value)
{
    char *sanitised = v->text + v->len;

    dc_text_sanitize_label_value(value, sanitised);
    v->hash = dc_hash_add_field(v->hash, sanitised);
    v->len += strlen(sanitised) + 1;
}

static struct dc_series *series_new(const struct dc_metric *what, const struct label_values *v)
{
    /* The extra bucket is +Inf. */
    const size_t size = sizeof(struct dc_series) + (what->n_bounds + 1) * sizeof(uint64_t);
    struct dc_series *s = calloc(1, size + v->len);

    if (!s)
        return NULL;
    s->metric = what;
    s->values = memcpy((char *)s + size, v->text, v->len);
    s->values_len = v->len;
    return s;
}

static bool has_values(const struct dc_series *s, const struct label_values *v)
{
    return s->values_len == v->len && memcmp(s->values, v->text, v->len) == 0;
}

/* Appends a family, or returns false if its name is taken. The caller holds `m->lock`. */
static bool insert_family(struct dc_metrics *m, struct dc_family *fresh)
{
    struct dc_family **at = &m->families;

    for (; *at; at = &(*at)->next)
        if (strcmp((*at)->metric->name, fresh->metric->name) == 0)
            return false;
    *at = fresh;
    return true;
}

int dc_metrics_add(struct dc_metrics *m, const struct dc_metric *what, struct dc_family **ret,
                   struct dc_err *err)
{
    unsigned n_labels;

    if (check_name(what, err) != 0 || check_labels(what, &n_labels, err) != 0 ||
        check_bounds(what, err) != 0)
        return -1;
    const size_t n_slots = 1 + what->series_max / SERIES_PER_SLOT;
    DC_AUTO(family_free_at)
    struct dc_family *f = calloc(1, sizeof *f + n_slots * sizeof(struct dc_series *));
    if (!f)
        return dc_fail(err, DC_NO_MEMORY, 0, "metric %s", what->name);
    *f = (struct dc_family){.owner = m,
                            .metric = what,
                            .n_labels = n_labels,
                            .is_named = !has_only_open_labels(what),
                            .n_slots = n_slots};
    struct label_values other = {0};
    for (unsigned i = 0; i < n_labels; i++)
        add_label_value(&other, "other");
    f->other = series_new(what, &other);
    if (!f->other)
        return dc_fail(err, DC_NO_MEMORY, 0, "metric %s", what->name);
    /* A family without labels uses `other` as its only series. */
    f->overflowed = n_labels == 0;
    f->series = f->last = f->overflowed ? f->other : NULL;

    pthread_mutex_lock(&m->lock);
    bool fits = insert_family(m, f);
    pthread_mutex_unlock(&m->lock);
    if (!fits)
        return dc_fail(err, DC_BAD_INPUT, 0, "metric %s already exists", what->name);
    *ret = dc_steal(f);
    return 0;
}

int dc_metrics_add_all(struct dc_metrics *m, const struct dc_metric *what, size_t n,
                       struct dc_family **ret, struct dc_err *err)
{
    for (size_t i = 0; i < n; i++)
        if (dc_metrics_add(m, &what[i], &ret[i], err) != 0)
            return -1;
    return 0;
}

/* --- Series --- */

static struct dc_series *series_link(struct dc_family *f, struct dc_series *s)
{
    *(f->series ? &f->last->next : &f->series) = s;
    f->last = s;
    return s;
}

static struct dc_series *get_overflow_series(struct dc_family *f)
{
    if (!f->overflowed)
        series_link(f, f->other);
    f->overflowed = true;
    return f->other;
}

/* Returns the series with these label values, or NULL. Requires the registry's lock. */
static struct dc_series *find_series(const struct dc_family *f,
                                     const struct label_values *wanted)
{
    for (struct dc_series *s = f->slots[wanted->hash % f->n_slots]; s; s = s->next_in_slot)
        if (has_values(s, wanted))
            return s;
    return f->overflowed && has_values(f->other, wanted) ? f->other : NULL;
}

/*
 * Finds or creates the series with the label values of `wanted`. Requires the registry's lock.
 */
static struct dc_series *find_or_add_series(struct dc_family *f,
                                            const struct label_values *wanted)
{
    unsigned max = f->metric->series_max ? f->metric->series_max : SERIES_MAX;
    struct dc_series **slot = &f->slots[wanted->hash % f->n_slots];
    struct dc_series *found = find_series(f, wanted);

    if (found)
        return found;
    struct dc_series *fresh = f->n_series < max ? series_new(f->metric, wanted) : NULL;
    if (!fresh)
        return get_overflow_series(f);
    fresh->next_in_slot = *slot;
    *slot = fresh;
    f->n_series++;
    return series_link(f, fresh);
}

struct dc_series *dc_series_get(struct dc_family *f, const char *const *values)
{
    struct label_values wanted = {0};

    for (unsigned i = 0; i < f->n_labels; i++)
        add_label_value(&wanted, values[i]);
    pthread_mutex_lock(&f->owner->lock);
    struct dc_series *s = find_or_add_series(f, &wanted);
    pthread_mutex_unlock(&f->owner->lock);
    return s;
}

void dc_family_clear(struct dc_family *f)
{
    assert(f->n_labels > 0 && f->metric->kind == DC_METRIC_GAUGE);
    pthread_mutex_lock(&f->owner->lock);
    free_series(f);
    f->n_series = 0;
    f->overflowed = false;
    pthread_mutex_unlock(&f->owner->lock);
}

bool dc_metrics_has_overflowed(struct dc_metrics *m)
{
    bool cut = false;

    pthread_mutex_lock(&m->lock);
    for (const struct dc_family *f = m->families; f; f = f->next)
        cut = cut || (f->overflowed && f->n_labels > 0);
    pthread_mutex_unlock(&m->lock);
    return cut;
}

void dc_series_add(struct dc_series *s, uint64_t n)
{
    assert(s->metric->kind != DC_METRIC_HISTOGRAM);
    atomic_fetch_add_explicit(&s->n, n, memory_order_relaxed);
}

void dc_series_set(struct dc_series *s, uint64_t n)
{
    assert(s->metric->kind == DC_METRIC_GAUGE);
    atomic_store_explicit(&s->n, n, memory_order_relaxed);
}

void dc_series_observe(struct dc_series *s, uint64_t n)
{
    unsigned i = 0;

    assert(s->metric->kind == DC_METRIC_HISTOGRAM);
    while (i < s->metric->n_bounds && n > s->metric->bounds[i])
        i++;
    atomic_fetch_add_explicit(&s->counts[i], 1, memory_order_relaxed);
    atomic_fetch_add_explicit(&s->n, n, memory_order_relaxed);
}

/* --- Counting series --- */

static uint64_t load_value(const _Atomic uint64_t *n)
{
    return atomic_load_explicit(n, memory_order_relaxed);
}

static const struct dc_family *find_family(const struct dc_metrics *m, const char *name)
{
    const struct dc_family *f = m->families;

    while (f && strcmp(f->metric->name, name) != 0)
        f = f->next;
    return f;
}

/* `unless` is the family of filter->unless_metric, or NULL. */
static bool matches_filter(const struct dc_series *s, const struct dc_series_filter *filter,
                           const struct dc_family *unless)
{
    struct label_values labels = {0};
    const char *last = "";

    if (load_value(&s->n) < filter->least || load_value(&s->n) > filter->most)
        return false;
    for (size_t at = 0; at < s->values_len; at += strlen(last) + 1) {
        last = s->values + at;
        add_label_value(&labels, last);
    }
    if (filter->unless_last_label && strcmp(last, filter->unless_last_label) == 0)
        return false;
    const struct dc_series *exception = unless ? find_series(unless, &labels) : NULL;
    return !exception || load_value(&exception->n) == 0;
}

uint64_t dc_metrics_count_series(struct dc_metrics *m, const struct dc_series_filter *filter)
{
    uint64_t n = 0;

    pthread_mutex_lock(&m->lock);
    const struct dc_family *f = find_family(m, filter->metric);
    const struct dc_family *unless =
        filter->unless_metric ? find_family(m, filter->unless_metric) : NULL;
    for (const struct dc_series *s = f ? f->series : NULL; s; s = s->next)
        n += matches_filter(s, filter, unless);
    pthread_mutex_unlock(&m->lock);
    return n;
}

/* --- Text output --- */

#define NO_BOUND UINT_MAX

/*
 * Writes name{label="value",le="bound"}. `bound` is a bucket index, `n_bounds` for +Inf, or
 * NO_BOUND to omit "le".
 */
static void write_name(struct dc_buf *out, const struct dc_series *s, const char *suffix,
                       unsigned bound)
{
    const struct dc_metric *what = s->metric;
    const char *between = "{", *value = s->values;

    dc_buf_addf(out, "%s%s", what->name, suffix);
    for (unsigned i = 0; what->labels[i]; i++, between = ",") {
        dc_buf_addf(out, "%s%s=\"", between, what->labels[i]);
        dc_text_escape(out, value, true);
        value += strlen(value) + 1;
        dc_buf_adds(out, "\"");
    }
    if (bound != NO_BOUND) {
        dc_buf_addf(out, "%sle=\"", between);
        if (bound < what->n_bounds)
            dc_text_number(out, what->bounds[bound], what->decimals);
        else
            dc_buf_adds(out, "+Inf");
        dc_buf_adds(out, "\"");
    }
    dc_buf_adds(out, bound != NO_BOUND || what->labels[0] ? "} " : " ");
}

static void write_number(struct dc_buf *out, uint64_t n, unsigned decimals)
{
    dc_text_number(out, n, decimals);
    dc_buf_adds(out, "\n");
}

/*
 * Derives _count from the buckets, so that it equals the +Inf bucket despite concurrent
 * updates.
 */
static void write_histogram(struct dc_buf *out, const struct dc_series *s)
{
    const struct dc_metric *what = s->metric;
    uint64_t count = 0;

    for (unsigned i = 0; i <= what->n_bounds; i++) {
        count += load_value(&s->counts[i]);
        write_name(out, s, "_bucket", i);
        write_number(out, count, 0);
    }
    write_name(out, s, "_sum", NO_BOUND);
    write_number(out, load_value(&s->n), what->decimals);
    write_name(out, s, "_count", NO_BOUND);
    write_number(out, count, 0);
}

static void write_family(struct dc_buf *out, const struct dc_family *f)
{
    static const char *const types[] = {"counter", "gauge", "histogram"};

    if (!f->series)
        return;
    dc_buf_addf(out, "# HELP %s ", f->metric->name);
    dc_text_escape(out, f->metric->help, false);
    dc_buf_addf(out, "\n# TYPE %s %s\n", f->metric->name, types[f->metric->kind]);
    for (const struct dc_series *s = f->series; s; s = s->next) {
        if (f->metric->kind == DC_METRIC_HISTOGRAM) {
            write_histogram(out, s);
            continue;
        }
        write_name(out, s, "", NO_BOUND);
        write_number(out, load_value(&s->n), f->metric->decimals);
    }
}

static void write_families(struct dc_metrics *m, bool named, struct dc_buf *out)
{
    pthread_mutex_lock(&m->lock);
    for (const struct dc_family *f = m->families; f; f = f->next)
        if (f->is_named == named)
            write_family(out, f);
    pthread_mutex_unlock(&m->lock);
}

void dc_metrics_write(struct dc_metrics *m, struct dc_buf *out)
{
    write_families(m, false, out);
}

void dc_metrics_write_named(struct dc_metrics *m, struct dc_buf *out)
{
    write_families(m, true, out);
}
