// SPDX-License-Identifier: Apache-2.0
/* test_runtime_metrics.c - what all controllers of a process count together. */
#include <string.h>

#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "lib/test.h"
#include "runtime/process/metrics.h"

static struct dc_runtime_metrics *begin(void)
{
    struct dc_runtime_metrics *m = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_runtime_metrics_new(&m, &err), 0);
    return m;
}

/* Asserts that the page contains this line. */
static void expect(struct dc_runtime_metrics *m, const char *line)
{
    dc_autobuf struct dc_buf page = DC_BUF(1 << 20);
    dc_autofree char *whole = dc_asprintf("\n%s\n", line);

    dc_runtime_metrics_write(m, &page);
    if (!strstr(page.data, whole))
        fail_msg("no line %s in\n%s", line, page.data);
}

TEST(api_requests_are_counted_by_verb_and_status)
{
    struct dc_runtime_metrics *m = begin();
    const struct dc_kube_ref claim = {DC_KUBE_PVC, "n", "c", NULL};
    const struct dc_kube_ref status = {DC_KUBE_POPULATION, "n", "c", "status"};

    dc_runtime_metrics_api(m, &(struct dc_kube_exchange){"get", &claim, 200, 2000000});
    dc_runtime_metrics_api(m, &(struct dc_kube_exchange){"get", &claim, 404, 1000000});
    dc_runtime_metrics_api(m, &(struct dc_kube_exchange){"patch", &status, 0, DC_NS_PER_S});
    expect(m, "decant_controller_api_requests_total{verb=\"get\","
              "resource=\"persistentvolumeclaims\",code=\"404\"} 1");
    expect(m, "decant_controller_api_requests_total{verb=\"patch\","
              "resource=\"populations/status\",code=\"none\"} 1");
    expect(m, "decant_controller_api_request_seconds_sum{verb=\"get\","
              "resource=\"persistentvolumeclaims\"} 0.003");
    dc_runtime_metrics_free(m);
}

static void look_at_watches(struct dc_runtime_metrics *m, const struct dc_kube_watch_stats *one,
                            const struct dc_kube_watch_stats *other)
{
    const struct dc_kube_stats api = {.retries = 7};

    dc_runtime_metrics_watch(m, DC_KUBE_POD, one);
    if (other)
        dc_runtime_metrics_watch(m, DC_KUBE_POD, other);
    dc_runtime_metrics_update(m, &api, true);
}

TEST(the_first_start_of_a_watch_is_not_a_restart)
{
    const struct dc_kube_watch_stats none = {0},
                                     first = {.lists = 1, .watches = 1, .connected = true},
                                     later = {.lists = 2, .watches = 5};
    struct dc_runtime_metrics *m = begin();

    look_at_watches(m, &none, NULL);
    look_at_watches(m, &first, &first);
    expect(m, "decant_controller_watch_connected{resource=\"pods\"} 1");
    expect(m, "decant_controller_watch_restarts_total{resource=\"pods\",how=\"list\"} 0");
    look_at_watches(m, &later, NULL);
    look_at_watches(m, &later, NULL);
    expect(m, "decant_controller_watch_connected{resource=\"pods\"} 0");
    expect(m, "decant_controller_watch_restarts_total{resource=\"pods\",how=\"watch\"} 4");
    expect(m, "decant_controller_watch_restarts_total{resource=\"pods\",how=\"list\"} 1");
    expect(m, "decant_controller_leading 1");
    expect(m, "decant_controller_retries_total{kind=\"api\"} 7");
    dc_runtime_metrics_free(m);
}

#define GAUGE(name_, ...)                                                                \
    {                                                                                    \
        .name = (name_), .help = "h", .kind = DC_METRIC_GAUGE, .labels = { __VA_ARGS__ } \
    }
#define TOTAL(problem, n) "decant_controller_affected_objects{problem=\"" problem "\"} " #n

TEST(totals_count_the_named_series_with_a_problem)
{
    enum { DEADLINE, SUSPENDED, NOT_READY, KEPT, DAMAGED, N };
    static const struct dc_metric named[N] = {
        GAUGE("decant_snapshot_schedule_deadline_timestamp_seconds", "namespace", "name"),
        GAUGE("decant_snapshot_schedule_suspended", "namespace", "name"),
        GAUGE("decant_workload_not_ready", "namespace", "reason"),
        GAUGE("decant_namespace_kept_volumes", "namespace"),
        GAUGE("decant_backup_damaged", "namespace", "name")};
    const uint64_t now_s = (uint64_t)dc_clock_wall_ms() / 1000;
    dc_autobuf struct dc_buf page = DC_BUF(1 << 20);
    struct dc_runtime_metrics *m = begin();
    struct dc_family *f[N];
    struct dc_err err = {0};

    expect(m, TOTAL("backup_damaged", 0));
    assert_int_equal(dc_metrics_add_all(m->all, named, N, f, &err), 0);
    dc_series_set(dc_series_of(f[DEADLINE], "merger", "late"), now_s - 1);
    dc_series_set(dc_series_of(f[SUSPENDED], "merger", "late"), 0);
    dc_series_set(dc_series_of(f[DEADLINE], "merger", "without-status"), 0);
    dc_series_set(dc_series_of(f[DEADLINE], "merger", "in-time"), now_s + 86400);
    dc_series_set(dc_series_of(f[DEADLINE], "merger", "suspended"), 1);
    dc_series_set(dc_series_of(f[SUSPENDED], "merger", "suspended"), 1);
    dc_series_set(dc_series_of(f[NOT_READY], "merger", "PodsStarting"), 1);
    dc_series_set(dc_series_of(f[NOT_READY], "merger", "PodsFailing"), 1);
    dc_series_set(dc_series_of(f[KEPT], "merger"), 10);
    dc_series_set(dc_series_of(f[KEPT], "other-team"), 9);
    dc_series_set(dc_series_of(f[DAMAGED], "merger", "a"), 3);
    dc_series_set(dc_series_of(f[DAMAGED], "merger", "b"), 0);
    expect(m, TOTAL("snapshot_overdue", 2));
    expect(m, TOTAL("workload_not_ready", 2));
    expect(m, TOTAL("workload_failing", 1));
    expect(m, TOTAL("many_kept_volumes", 1));
    expect(m, TOTAL("backup_damaged", 1));
    dc_runtime_metrics_write(m, &page);
    assert_null(strstr(page.data, "merger"));
    dc_family_clear(f[DAMAGED]);
    expect(m, TOTAL("backup_damaged", 0));
    dc_runtime_metrics_free(m);
}

/* The series counts as connected only if all its watches are. */
TEST(watches_of_one_kind_share_one_series)
{
    const struct dc_kube_watch_stats open = {.lists = 2, .watches = 3, .connected = true},
                                     lost = {.lists = 1, .watches = 2};
    struct dc_runtime_metrics *m = begin();

    look_at_watches(m, &lost, &open);
    expect(m, "decant_controller_watch_connected{resource=\"pods\"} 0");
    look_at_watches(m, &open, &lost);
    expect(m, "decant_controller_watch_connected{resource=\"pods\"} 0");
    look_at_watches(m, &open, &open);
    expect(m, "decant_controller_watch_connected{resource=\"pods\"} 1");
    expect(m, "decant_controller_watch_restarts_total{resource=\"pods\",how=\"list\"} 2");
    dc_runtime_metrics_free(m);
}
