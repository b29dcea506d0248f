// SPDX-License-Identifier: Apache-2.0
/* test_claims_metrics.c - the controller's metrics, which all exist from the start. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "claims/status/metrics.h"
#include "lib/test.h"

static struct dc_runtime_metrics *shared;

static struct dc_claims_metrics *begin(void)
{
    struct dc_claims_metrics *m = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_runtime_metrics_new(&shared, &err), 0);
    assert_int_equal(dc_claims_metrics_new(shared, &m, &err), 0);
    return m;
}

static void end(struct dc_claims_metrics *m)
{
    dc_claims_metrics_free(m);
    dc_runtime_metrics_free(shared);
}

/* Asserts that the page contains this line. */
static void expect(const char *line)
{
    dc_autobuf struct dc_buf page = DC_BUF(1 << 20);
    dc_autofree char *whole = dc_asprintf("\n%s\n", line);

    dc_runtime_metrics_write(shared, &page);
    if (!strstr(page.data, whole))
        fail_msg("no line %s in\n%s", line, page.data);
}

TEST(actions_are_counted_by_kind_and_result)
{
    struct dc_claims_metrics *m = begin();

    expect("decant_controller_actions_total{action=\"start_fill\",result=\"done\"} 0");
    dc_claims_metrics_action(m, DC_ACT_START_FILL, true);
    dc_claims_metrics_action(m, DC_ACT_START_FILL, true);
    dc_claims_metrics_action(m, DC_ACT_REBIND, false);
    dc_claims_metrics_action(m, DC_ACT_REST, true); /* Not counted as an action. */
    expect("decant_controller_actions_total{action=\"start_fill\",result=\"done\"} 2");
    expect("decant_controller_actions_total{action=\"rebind\",result=\"failed\"} 1");
    expect("decant_controller_actions_total{action=\"rebind\",result=\"done\"} 0");
    end(m);
}

TEST(attempts_and_transferred_bytes_are_counted)
{
    struct dc_claims_metrics *m = begin();

    expect("decant_controller_fills_total{result=\"succeeded\",reason=\"OK\"} 0");
    dc_claims_metrics_fill(m, "OK");
    dc_claims_metrics_fill(m, "ChecksumMismatch");
    dc_claims_metrics_fill(m, "ChecksumMismatch");
    dc_claims_metrics_bytes(m, 7, 5);
    dc_claims_metrics_bytes(m, 0, 6);
    dc_claims_metrics_fill_time(m, 1500);
    dc_claims_metrics_retry(m, DC_CLAIMS_RETRY_FILL);
    expect("decant_controller_fills_total{result=\"succeeded\",reason=\"OK\"} 1");
    expect("decant_controller_fills_total{result=\"failed\",reason=\"ChecksumMismatch\"} 2");
    expect("decant_controller_bytes_total{kind=\"pulled\"} 7");
    expect("decant_controller_bytes_total{kind=\"durable\"} 11");
    expect("decant_controller_fill_seconds_sum 1.5");
    expect("decant_controller_fill_seconds_bucket{le=\"1\"} 0");
    expect("decant_controller_fill_seconds_bucket{le=\"2.5\"} 1");
    expect("decant_controller_retries_total{kind=\"fill\"} 1");
    expect("decant_controller_retries_total{kind=\"probe\"} 0");
    end(m);
}

TEST(the_time_until_a_pvc_is_bound_is_recorded)
{
    struct dc_claims_metrics *m = begin();
    char made[DC_RFC3339_SIZE];

    dc_clock_rfc3339(dc_clock_wall_ms() - 40000, false, made);
    dc_autojson json_t *claim = json_pack("{s{ss}}", "metadata", "creationTimestamp", made);
    dc_autojson json_t *later =
        json_pack("{s{ss}}", "metadata", "creationTimestamp", "2999-01-01T00:00:00Z");
    dc_autojson json_t *without = json_object();
    dc_claims_metrics_claim(m, claim, 0);
    dc_claims_metrics_claim(m, claim, 39000); /* Its cleanup was late. */
    dc_claims_metrics_claim(m, later, 0);     /* A wrong clock gives zero. */
    dc_claims_metrics_claim(m, without, 0);
    expect("decant_controller_claim_seconds_bucket{le=\"30\"} 2");
    expect("decant_controller_claim_seconds_bucket{le=\"60\"} 3");
    expect("decant_controller_claim_seconds_count 3");
    end(m);
}

TEST(gauges_show_the_current_pvcs_and_agents)
{
    struct dc_claims_metrics *m = begin();
    struct dc_claims_state s = {.claims = {[DC_PHASE_NONE] = 1, [DC_PHASE_Filling] = 3},
                                .ready = 2,
                                .delayed = 4,
                                .oldest_ms = 250,
                                .agents = 5,
                                .agents_ready = 3};

    dc_claims_metrics_state(m, &s);
    s.claims[DC_PHASE_NONE] = 0;
    dc_claims_metrics_state(m, &s);
    expect("decant_controller_claims{phase=\"New\"} 0");
    expect("decant_controller_claims{phase=\"Filling\"} 3");
    expect("decant_controller_claims{phase=\"Failed\"} 0");
    expect("decant_controller_queue_claims{state=\"ready\"} 2");
    expect("decant_controller_queue_claims{state=\"delayed\"} 4");
    expect("decant_controller_queue_oldest_seconds 0.25");
    expect("decant_controller_agents{state=\"ready\"} 3");
    expect("decant_controller_agents{state=\"not_ready\"} 2");
    end(m);
}

TEST(only_namespaces_with_failed_or_stuck_pvcs_have_series)
{
    dc_autobuf struct dc_buf page = DC_BUF(1 << 20), later = DC_BUF(1 << 20);
    struct dc_claims_metrics *m = begin();

    dc_claims_metrics_add_to_namespace(m, "a", DC_PHASE_Failed, DC_STATE_WAITING);
    dc_claims_metrics_add_to_namespace(m, "a", DC_PHASE_Failed, DC_STATE_WAITING);
    dc_claims_metrics_add_to_namespace(m, "b", DC_PHASE_Filling, DC_STATE_STUCK);
    dc_claims_metrics_add_to_namespace(m, "healthy", DC_PHASE_Filling, DC_STATE_PROGRESSING);
    dc_metrics_write_named(shared->all, &page);
    assert_non_null(strstr(page.data, "\ndecant_namespace_failed_claims{namespace=\"a\"} 2\n"));
    assert_non_null(strstr(page.data, "\ndecant_namespace_stuck_claims{namespace=\"b\"} 1\n"));
    assert_null(strstr(page.data, "healthy"));
    dc_claims_metrics_clear_namespaces(m);
    dc_metrics_write_named(shared->all, &later);
    assert_int_equal(later.len, 0);
    end(m);
}

TEST(counting_is_allowed_without_metrics)
{
    dc_claims_metrics_action(NULL, DC_ACT_PROBE, true);
    dc_claims_metrics_reconciled(NULL, 1);
    dc_claims_metrics_claim(NULL, NULL, 0);
    dc_claims_metrics_retry(NULL, DC_CLAIMS_RETRY_ACTION);
    dc_claims_metrics_bytes(NULL, 1, 1);
    dc_claims_metrics_fill(NULL, "OK");
    dc_claims_metrics_fill_time(NULL, 1);
}

/* Prints a sample of every family for metrics_page.py, including those that appear later. */
static int print_page(void)
{
    const struct dc_kube_ref claim = {DC_KUBE_PVC, "n", "c", NULL};
    dc_autobuf struct dc_buf page = DC_BUF(1 << 20);
    struct dc_claims_metrics *m = begin();

    dc_runtime_metrics_api(shared, &(struct dc_kube_exchange){"get", &claim, 200, 2000000});
    dc_runtime_metrics_watch(shared, DC_KUBE_POD, &(struct dc_kube_watch_stats){.lists = 2});
    dc_runtime_metrics_update(shared, &(struct dc_kube_stats){0}, true);
    dc_runtime_metrics_write(shared, &page);
    fputs(page.data, stdout);
    end(m);
    return 0;
}

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "--page") == 0)
        return print_page();
    return t_run_tests(NULL, NULL);
}
