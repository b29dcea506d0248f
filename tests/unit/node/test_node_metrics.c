// SPDX-License-Identifier: Apache-2.0
/* test_node_metrics.c - how progress becomes counters, also when a fill starts over. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "lib/fault.h"
#include "lib/test.h"
#include "node/jobs/table.h"
#include "node/metrics.h"

struct counted {
    struct dc_table *t;
    struct dc_node_metrics *m;
};

static struct counted begin(void)
{
    struct counted c;
    struct dc_err err = {0};

    assert_int_equal(dc_table_new(&c.t, &err), 0);
    assert_int_equal(dc_node_metrics_new(&c.m, &err), 0);
    c.t->metrics = c.m;
    return c;
}

static void end(struct counted *c)
{
    dc_table_free(c->t);
    dc_node_metrics_free(c->m);
}

/* The page has this line. */
static void expect(struct counted *c, const char *line)
{
    dc_autobuf struct dc_buf page = DC_BUF(1 << 20);
    dc_autofree char *whole = dc_asprintf("\n%s\n", line);
    struct dc_err err = {0};

    assert_int_equal(dc_node_metrics_write(c->m, c->t, &page, &err), 0);
    if (!strstr(page.data, whole))
        fail_msg("no line %s in\n%s", line, page.data);
}

static void expect_bytes(struct counted *c, const char *kind, unsigned long long n)
{
    char line[96];

    snprintf(line, sizeof line, "decant_node_bytes_total{kind=\"%s\"} %llu", kind, n);
    expect(c, line);
}

TEST(progress_adds_to_the_byte_counters)
{
    static const struct {
        const char *name;
        uint64_t pulled, durable, zero, resumed;
        uint32_t retries;
        uint64_t want_pulled, want_durable, want_zero, want_resumed, want_retries;
    } steps[] = {
        {"nothing yet", 0, 0, 0, 0, 0, 0, 0, 0, 0, 0},
        {"the first bytes and a retry", 10, 0, 2, 0, 1, 10, 0, 2, 0, 1},
        {"the same progress again", 10, 0, 2, 0, 1, 10, 0, 2, 0, 1},
        {"more progress", 50, 40, 8, 0, 3, 50, 40, 8, 0, 3},
        {"the fill starts over", 5, 0, 0, 0, 0, 55, 40, 8, 0, 3},
        {"progress after starting over", 6, 4, 0, 0, 1, 56, 44, 8, 0, 4},
        {"the fill is reset", 0, 0, 0, 0, 0, 56, 44, 8, 0, 4},
        {"it resumes, but the target is not open yet", 0, 0, 0, 30, 0, 56, 44, 8, 30, 4},
        {"resumed bytes do not count as durable", 1, 30, 0, 30, 0, 57, 44, 8, 30, 4},
        {"progress after resuming", 9, 38, 3, 30, 0, 65, 52, 11, 30, 4},
    };
    struct counted c = begin();
    struct dc_fill_progress before = {0};

    for (size_t i = 0; i < DC_LEN(steps); i++) {
        struct dc_fill_progress now = {.pulled = steps[i].pulled,
                                       .durable = steps[i].durable,
                                       .zero = steps[i].zero,
                                       .resumed = steps[i].resumed,
                                       .retries = steps[i].retries};
        char line[64];

        print_message("%s\n", steps[i].name);
        dc_node_metrics_progress(c.m, &before, &now);
        before = now;
        expect_bytes(&c, "pulled", steps[i].want_pulled);
        expect_bytes(&c, "durable", steps[i].want_durable);
        expect_bytes(&c, "zero", steps[i].want_zero);
        expect_bytes(&c, "resumed", steps[i].want_resumed);
        snprintf(line, sizeof line, "decant_node_retries_total %llu",
                 (unsigned long long)steps[i].want_retries);
        expect(&c, line);
    }
    end(&c);
}

TEST(last_used_io_engine_is_reported)
{
    struct counted c = begin();
    struct dc_fill_progress none = {0}, uring = {.engine = "uring"},
                            threads = {.engine = "threads"};

    dc_node_metrics_progress(c.m, &none, &uring);
    expect(&c, "decant_node_io_engine{engine=\"io_uring\"} 1");
    dc_node_metrics_progress(c.m, &none, &none); /* a fill that has not opened its target */
    expect(&c, "decant_node_io_engine{engine=\"io_uring\"} 1");
    dc_node_metrics_progress(c.m, &none, &threads);
    expect(&c, "decant_node_io_engine{engine=\"io_uring\"} 0");
    expect(&c, "decant_node_io_engine{engine=\"threads\"} 1");
    end(&c);
}

TEST(shared_fill_is_counted_once)
{
    struct counted c = begin();
    struct dc_fill_progress own = {0}, other = {.shared_with = "fill-1"};

    dc_node_metrics_progress(c.m, &own, &own);
    expect(&c, "decant_node_shared_fills_total 0");
    dc_node_metrics_progress(c.m, &own, &other);
    dc_node_metrics_progress(c.m, &other, &other); /* once a fill */
    dc_node_metrics_progress(c.m, &other, &own);
    expect(&c, "decant_node_shared_fills_total 1");
    end(&c);
}

TEST(ended_fills_are_counted_by_result)
{
    static const enum dc_err_kind kinds[] = {
#define X(name, grpc, retry, reason) DC_##name,
        DC_ERR_KINDS(X)
#undef X
    };
    struct counted c = begin();
    char line[128];

    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        dc_node_metrics_ended(c.m, kinds[i], 1000);
        snprintf(line, sizeof line, "decant_node_fills_total{result=\"%s\",reason=\"%s\"} 1",
                 kinds[i] == DC_CANCELLED ? "cancelled" : "failed", dc_err_reason(kinds[i]));
        expect(&c, line);
    }
    expect(&c, "decant_node_fill_seconds_count 0");
    dc_node_metrics_ended(c.m, DC_OK, 1500);
    expect(&c, "decant_node_fills_total{result=\"succeeded\",reason=\"OK\"} 1");
    expect(&c, "decant_node_fill_seconds_bucket{le=\"1\"} 0");
    expect(&c, "decant_node_fill_seconds_bucket{le=\"2.5\"} 1");
    expect(&c, "decant_node_fill_seconds_sum 1.5");
    end(&c);
}

TEST(csi_calls_are_timed_by_method_and_code)
{
    struct counted c = begin();

    dc_node_metrics_csi(c.m, "NodeStageVolume", 0, 7 * DC_NS_PER_MS);
    dc_node_metrics_csi(c.m, "NodeStageVolume", 16, 200 * DC_NS_PER_S);
    dc_node_metrics_csi(c.m, "NodeStageVolume", 17, 1);
    dc_node_metrics_csi(c.m, "NodeStageVolume", -1, 1);
    expect(&c, "decant_node_csi_call_seconds_bucket{method=\"NodeStageVolume\",code=\"OK\","
               "le=\"0.01\"} 1");
    expect(&c, "decant_node_csi_call_seconds_bucket{method=\"NodeStageVolume\","
               "code=\"UNAUTHENTICATED\",le=\"120\"} 0");
    expect(&c, "decant_node_csi_call_seconds_count{method=\"NodeStageVolume\","
               "code=\"UNKNOWN\"} 2");
    end(&c);
}

/* Fails each allocation in turn. LeakSanitizer checks for leaks. */
TEST(every_failed_allocation_is_handled)
{
    bool fired = true;

    for (long nth = 0; fired; nth++) {
        struct dc_node_metrics *m = NULL;
        struct dc_err err = {0};

        t_fault_arm(nth);
        int rc = dc_node_metrics_new(&m, &err);
        fired = t_fault_disarm();
        assert_int_equal(rc != 0, fired);
        assert_int_equal(err.kind, fired ? DC_NO_MEMORY : DC_OK);
        dc_node_metrics_free(m);
    }
}

TEST(calls_without_metrics_do_nothing)
{
    struct dc_fill_progress p = {.pulled = 1};

    dc_node_metrics_progress(NULL, &p, &p);
    dc_node_metrics_ended(NULL, DC_OK, 1);
    dc_node_metrics_csi(NULL, "x", 0, 1);
    dc_node_metrics_free(NULL);
}

static int print_page(void)
{
    struct counted c = begin();
    dc_autobuf struct dc_buf page = DC_BUF(1 << 20);
    struct dc_err err = {0};

    dc_node_metrics_csi(c.m, "NodeStageVolume", 0, DC_NS_PER_MS);
    int rc = dc_node_metrics_write(c.m, c.t, &page, &err);
    fputs(page.data ? page.data : err.msg, stdout);
    end(&c);
    return rc == 0 ? 0 : 1;
}

/* An export's digest shares its memory with a fill's connection count. */
TEST(exports_have_no_connections)
{
    struct counted c = begin();
    struct dc_job export = {.kind = DC_JOB_EXPORT};
    struct dc_job fill = {.kind = DC_JOB_FILL, .next = &export};

    fill.status.phase = export.status.phase = DECANT__V1ALPHA1__FILL_PHASE__WRITING;
    fill.status.progress.connections = 3;
    (void)snprintf(export.status.export.digest, DC_DIGEST_TEXT, "sha256:%064d", 0);
    c.t->jobs = &fill;
    expect(&c, "decant_node_connections 3");
    c.t->jobs = NULL;
    end(&c);
}

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "--page") == 0)
        return print_page();
    return t_run_tests(NULL, NULL);
}
