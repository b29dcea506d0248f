// SPDX-License-Identifier: Apache-2.0
/*
 * test_metrics.c - counters, gauges and histograms on their page, and from many threads. With
 * --page it prints a page with everything hostile in it, for metrics_page.py to read.
 */
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "lib/fault.h"
#include "lib/test.h"
#include "web/metrics.h"
#include "web/process_metrics.h"

static const uint64_t bounds[] = {500000000, 1000000000, 2500000000};

static const struct dc_metric calls = {
    .name = "test_calls_total",
    .help = "Calls, with a \\ and a\nline feed.",
    .kind = DC_METRIC_COUNTER,
    .labels = {"method", "code"},
    .series_max = 10,
};
static const struct dc_metric level = {
    .name = "test_level", .help = "A level.", .kind = DC_METRIC_GAUGE, .decimals = 3};
static const struct dc_metric seconds = {
    .name = "test_seconds",
    .help = "How long.",
    .kind = DC_METRIC_HISTOGRAM,
    .labels = {"kind"},
    .bounds = bounds,
    .n_bounds = DC_LEN(bounds),
    .decimals = 9,
};

static struct dc_metrics *registry(void)
{
    struct dc_metrics *m;
    struct dc_err err = {0};

    assert_int_equal(dc_metrics_new(&m, &err), 0);
    return m;
}

static struct dc_family *add(struct dc_metrics *m, const struct dc_metric *what)
{
    struct dc_family *f = NULL;
    struct dc_err err = {0};

    if (dc_metrics_add(m, what, &f, &err) != 0)
        fail_msg("%s", err.msg);
    return f;
}

static void expect_page(struct dc_metrics *m, const char *want)
{
    dc_autobuf struct dc_buf page = DC_BUF(1 << 20);

    dc_metrics_write(m, &page);
    assert_string_equal(page.data ? page.data : "", want);
}

TEST(page_shows_counters_gauges_and_histograms)
{
    struct dc_metrics *m = registry();
    struct dc_family *f = add(m, &calls), *g = add(m, &level), *h = add(m, &seconds);

    expect_page(m, "# HELP test_level A level.\n"
                   "# TYPE test_level gauge\n"
                   "test_level 0\n");
    struct dc_series *s = dc_series_of(f, "Get", "OK");
    dc_series_add(s, 3);
    dc_series_add(dc_series_of(f, "a\"b\\c\nd", "\xff"), 1);
    dc_series_add(dc_series_of(f, "Get", "OK"), 4);
    assert_ptr_equal(dc_series_of(f, "Get", "OK"), s);
    dc_series_set(dc_series_of(g), 1500);
    const uint64_t took[] = {500000000, 500000001, 2500000000, 2500000001};
    for (size_t i = 0; i < DC_LEN(took); i++)
        dc_series_observe(dc_series_of(h, "up"), took[i]);
    expect_page(m, "# HELP test_calls_total Calls, with a \\\\ and a\\nline feed.\n"
                   "# TYPE test_calls_total counter\n"
                   "test_calls_total{method=\"Get\",code=\"OK\"} 7\n"
                   "test_calls_total{method=\"a\\\"b\\\\c\\nd\",code=\"\xef\xbf\xbd\"} 1\n"
                   "# HELP test_level A level.\n"
                   "# TYPE test_level gauge\n"
                   "test_level 1.5\n"
                   "# HELP test_seconds How long.\n"
                   "# TYPE test_seconds histogram\n"
                   "test_seconds_bucket{kind=\"up\",le=\"0.5\"} 1\n"
                   "test_seconds_bucket{kind=\"up\",le=\"1\"} 2\n"
                   "test_seconds_bucket{kind=\"up\",le=\"2.5\"} 3\n"
                   "test_seconds_bucket{kind=\"up\",le=\"+Inf\"} 4\n"
                   "test_seconds_sum{kind=\"up\"} 6.000000002\n"
                   "test_seconds_count{kind=\"up\"} 4\n");
    dc_metrics_free(m);
}

TEST(invalid_metric_definitions_are_refused)
{
    static const uint64_t flat[] = {5, 5};
    static const struct dc_metric cases[] = {
        {.name = "9x_total", .kind = DC_METRIC_COUNTER},
        {.name = "calls", .kind = DC_METRIC_COUNTER},
        {.name = "calls_total", .kind = DC_METRIC_GAUGE},
        {.name = "x_count", .kind = DC_METRIC_GAUGE},
        {.name = "x_sum", .kind = DC_METRIC_GAUGE},
        {.name = "x_bucket", .kind = DC_METRIC_GAUGE},
        {.name = "x", .kind = DC_METRIC_GAUGE, .labels = {"le"}},
        {.name = "x", .kind = DC_METRIC_GAUGE, .labels = {"a", "a"}},
        {.name = "x", .kind = DC_METRIC_GAUGE, .labels = {"a", "b", "c", "d", "e"}},
        {.name = "x", .kind = DC_METRIC_GAUGE, .decimals = 10},
        {.name = "x", .kind = DC_METRIC_GAUGE, .bounds = bounds, .n_bounds = 3},
        {.name = "x", .kind = DC_METRIC_HISTOGRAM},
        {.name = "x", .kind = DC_METRIC_HISTOGRAM, .bounds = flat, .n_bounds = 2},
        {.name = "test_level", .kind = DC_METRIC_GAUGE}, /* taken */
    };
    struct dc_metrics *m = registry();

    add(m, &level);
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct dc_family *f = NULL;
        struct dc_err err = {0};

        assert_int_equal(dc_metrics_add(m, &cases[i], &f, &err), -1);
        assert_int_equal(err.kind, DC_BAD_INPUT);
        assert_null(f);
    }
    expect_page(m, "# HELP test_level A level.\n# TYPE test_level gauge\ntest_level 0\n");
    dc_metrics_free(m);
}

TEST(excess_series_are_counted_as_other)
{
    struct dc_metrics *m = registry();
    struct dc_family *f = add(m, &calls);
    dc_autobuf struct dc_buf out = DC_BUF(1 << 20);
    unsigned lines = 0;

    for (int i = 0; i < 1000; i++) {
        char method[16];

        snprintf(method, sizeof method, "m%d", i);
        dc_series_add(dc_series_of(f, method, "OK"), 1);
    }
    dc_series_add(dc_series_of(f, "m3", "OK"), 1); /* those that are there stay */
    dc_metrics_write(m, &out);
    for (const char *at = out.data; (at = strchr(at, '\n')); at++)
        lines++;
    assert_int_equal(lines, 2 + 10 + 1);
    assert_non_null(strstr(out.data, "{method=\"m3\",code=\"OK\"} 2\n"));
    assert_non_null(strstr(out.data, "{method=\"other\",code=\"other\"} 990\n"));
    dc_metrics_free(m);
}

TEST(a_family_with_an_unknown_label_is_not_on_the_open_page)
{
    static const struct dc_metric owners = {.name = "test_owners",
                                            .help = "Owners.",
                                            .kind = DC_METRIC_GAUGE,
                                            .labels = {"reason", "team"}};
    dc_autobuf struct dc_buf named = DC_BUF(1 << 20);
    struct dc_metrics *m = registry();

    add(m, &level);
    dc_series_set(dc_series_of(add(m, &owners), "Lost", "merger"), 1);
    expect_page(m, "# HELP test_level A level.\n# TYPE test_level gauge\ntest_level 0\n");
    dc_metrics_write_named(m, &named);
    assert_string_equal(named.data, "# HELP test_owners Owners.\n# TYPE test_owners gauge\n"
                                    "test_owners{reason=\"Lost\",team=\"merger\"} 1\n");
    dc_metrics_free(m);
}

TEST(cleared_series_make_room_for_new_ones)
{
    static const struct dc_metric ages = {.name = "test_age",
                                          .help = "An age.",
                                          .kind = DC_METRIC_GAUGE,
                                          .labels = {"state"},
                                          .series_max = 1};
    struct dc_metrics *m = registry();
    struct dc_family *f = add(m, &ages);

    for (int round = 0; round < 2; round++) {
        dc_series_set(dc_series_of(f, "gone"), 1);
        dc_series_set(dc_series_of(f, "too many"), 2);
        assert_true(dc_metrics_has_overflowed(m));
        dc_family_clear(f);
        assert_false(dc_metrics_has_overflowed(m));
        expect_page(m, "");
    }
    dc_series_set(dc_series_of(f, "new"), 3);
    expect_page(m,
                "# HELP test_age An age.\n# TYPE test_age gauge\ntest_age{state=\"new\"} 3\n");
    dc_metrics_free(m);
}

TEST(values_are_counted_despite_failed_allocations)
{
    struct dc_metrics *m = registry(), *none = NULL;
    struct dc_family *f = add(m, &calls);
    dc_autobuf struct dc_buf out = DC_BUF(1 << 20);
    struct dc_err err = {0};

    dc_series_add(dc_series_of(f, "Get", "OK"), 1);
    assert_false(dc_metrics_has_overflowed(m));
    t_fault_arm(0);
    dc_series_add(dc_series_of(f, "Put", "OK"), 2);
    assert_true(t_fault_disarm());
    assert_true(dc_metrics_has_overflowed(m));
    dc_series_add(dc_series_of(f, "Put", "OK"), 4);
    dc_metrics_write(m, &out);
    assert_non_null(strstr(out.data, "{method=\"Get\",code=\"OK\"} 1\n"));
    assert_non_null(strstr(out.data, "{method=\"other\",code=\"other\"} 2\n"));
    assert_non_null(strstr(out.data, "{method=\"Put\",code=\"OK\"} 4\n"));
    dc_metrics_free(m);
    t_fault_arm(0);
    assert_int_equal(dc_metrics_new(&none, &err), -1);
    assert_true(t_fault_disarm());
    assert_int_equal(err.kind, DC_NO_MEMORY);
    dc_metrics_free(NULL);
}

/* --- Threads --- */

#define THREADS 4
#define TURNS   2000

static void *bump(void *arg)
{
    struct dc_family *const *f = arg;

    for (unsigned i = 0; i < TURNS; i++) {
        char code[8];

        snprintf(code, sizeof code, "%u", i % 5);
        dc_series_add(dc_series_of(f[0], "m", code), 1);
        dc_series_observe(dc_series_of(f[1], "w"), i);
    }
    return NULL;
}

TEST(concurrent_updates_are_all_counted)
{
    struct dc_metrics *m = registry();
    struct dc_family *f[] = {add(m, &calls), add(m, &seconds)};
    pthread_t t[THREADS];
    char want[64];

    for (int i = 0; i < THREADS; i++)
        assert_int_equal(pthread_create(&t[i], NULL, bump, f), 0);
    for (int i = 0; i < 20; i++) {
        dc_autobuf struct dc_buf out = DC_BUF(1 << 20);
        dc_metrics_write(m, &out);
    }
    for (int i = 0; i < THREADS; i++)
        pthread_join(t[i], NULL);
    dc_autobuf struct dc_buf out = DC_BUF(1 << 20);
    dc_metrics_write(m, &out);
    for (int i = 0; i < 5; i++) {
        snprintf(want, sizeof want, "{method=\"m\",code=\"%d\"} %d\n", i, THREADS * TURNS / 5);
        assert_non_null(strstr(out.data, want));
    }
    snprintf(want, sizeof want, "test_seconds_count{kind=\"w\"} %d\n", THREADS * TURNS);
    assert_non_null(strstr(out.data, want));
    dc_metrics_free(m);
}

/* --- The process --- */

TEST(process_metrics_are_reported)
{
    static const char *const names[] = {
        "process_cpu_seconds_total 0.",
        "process_resident_memory_bytes ",
        "process_virtual_memory_bytes ",
        "process_open_fds ",
        "process_max_fds ",
        "process_threads ",
        "process_start_time_seconds 1",
    };
    struct dc_metrics *m = registry();
    dc_autobuf struct dc_buf out = DC_BUF(1 << 20);
    struct dc_process_metrics p;
    struct dc_err err = {0};

    assert_int_equal(dc_process_metrics_add(m, &p, &err), 0);
    dc_process_metrics_update(&p);
    dc_metrics_write(m, &out);
    for (size_t i = 0; i < DC_LEN(names); i++) {
        const char *at = strstr(out.data, names[i]);

        while (at && at > out.data && at[-1] != '\n')
            at = strstr(at + 1, names[i]);
        if (!at)
            fail_msg("no %s in\n%s", names[i], out.data);
        else /* the static analyser does not know that fail_msg() does not return */
            assert_true(strncmp(at + strlen(names[i]), "0\n", 2) != 0);
    }
    assert_int_equal(dc_process_metrics_add(m, &p, &err), -1); /* once a registry */
    dc_metrics_free(m);
}

static int print_page(void)
{
    struct dc_metrics *m = registry();
    struct dc_family *f = add(m, &calls), *g = add(m, &level), *h = add(m, &seconds);
    dc_autobuf struct dc_buf out = DC_BUF(1 << 20);
    struct dc_process_metrics p;
    struct dc_err err = {0};

    if (dc_process_metrics_add(m, &p, &err) != 0)
        return 1;
    dc_process_metrics_update(&p);
    dc_series_add(dc_series_of(f, "a\"b\\c\nd", "\xff\r"), 1);
    dc_series_add(dc_series_of(f, "\\", "\\n"), (1ull << 53) - 1);
    dc_series_add(dc_series_of(f, "x\",code=\"y\"} 1\nevil 1\n", "{}=,# \xe2\x82\xac"), 2);
    dc_series_set(dc_series_of(g), 1234567);
    for (uint64_t n = 1; n < 1ull << 40; n *= 3)
        dc_series_observe(dc_series_of(h, "up"), n);
    dc_metrics_write(m, &out);
    fputs(out.data, stdout);
    dc_metrics_free(m);
    return 0;
}

TEST(many_series_stay_distinct)
{
    static const struct dc_metric what = {.name = "g",
                                          .help = "h",
                                          .kind = DC_METRIC_GAUGE,
                                          .labels = {"a", "b"},
                                          .series_max = 10000};
    static struct dc_series *series[10000];
    struct dc_err err = {0};
    struct dc_metrics *m;
    struct dc_family *f;
    char a[16], b[16];

    assert_int_equal(dc_metrics_new(&m, &err), 0);
    assert_int_equal(dc_metrics_add(m, &what, &f, &err), 0);
    for (int i = 0; i < 20000; i++) {
        (void)snprintf(a, sizeof a, "%d", i / 100 % 100);
        (void)snprintf(b, sizeof b, "%d", i % 100);
        if (i < 10000)
            series[i] = dc_series_of(f, a, b);
        else
            assert_ptr_equal(dc_series_of(f, a, b), series[i - 10000]);
    }
    assert_false(dc_metrics_has_overflowed(m));
    (void)dc_series_of(f, "one", "more");
    assert_true(dc_metrics_has_overflowed(m));
    dc_metrics_free(m);
}

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "--page") == 0)
        return print_page();
    return t_run_tests(NULL, NULL);
}
