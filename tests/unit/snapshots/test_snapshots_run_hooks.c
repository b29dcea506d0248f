// SPDX-License-Identifier: Apache-2.0
/*
 * test_snapshots_run_hooks.c - a thaw is the last thing that a pod sees. The clock, the timers and the pods are simulated;
 * as in Kubernetes, a command goes on when its caller has gone.
 */
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "kube/pod_exec.h"
#include "lib/test.h"
#include "snapshots/run_hooks.h"

enum { PODS = 2, LIMIT_S = 10, TIMEOUT_S = 30, COMMANDS = 16, TIMERS = 4 };
#define EPOCH_S INT64_C(1767225600)

struct pod {
    int pre_s;     /* The duration of its pre hook. */
    int freezes_s; /* When the pre hook freezes the pod. */
    int cut_off_s; /* When the pre hook's connection breaks, or 0. */
    /* Until these times, post hooks fail or get no response. */
    int broken_until_s, away_until_s;
    bool frozen;
    int frozen_s, longest_s, thaws;
};

struct dc_kube_exec {
    struct pod *pod; /* NULL if this slot is free. */
    bool is_pre;
    int began_s, timeout_s;
    dc_kube_exec_done_fn *done; /* NULL if the caller has gone. */
    void *arg;
};

static struct {
    int now_s;
    struct pod pods[PODS];
    struct dc_kube_exec commands[COMMANDS];
    struct dc_loop_timer *timers[TIMERS];
    struct dc_ws_runner runner;
    dc_kube_done_fn *on_answer; /* For a request to a VM. */
    void *answer_arg;
} w;

/* --- What the hooks run on --- */

__typeof__(dc_clock_ms) __wrap_dc_clock_ms;
__typeof__(dc_clock_wall_ms) __wrap_dc_clock_wall_ms;
__typeof__(dc_loop_timer_arm) __wrap_dc_loop_timer_arm;
__typeof__(dc_loop_timer_disarm) __wrap_dc_loop_timer_disarm;
__typeof__(dc_kube_exec_start) __wrap_dc_kube_exec_start;
__typeof__(dc_kube_exec_cancel) __wrap_dc_kube_exec_cancel;
__typeof__(dc_kube_start) __wrap_dc_kube_start;

uint64_t __wrap_dc_clock_ms(void)
{
    return (uint64_t)w.now_s * 1000;
}

int64_t __wrap_dc_clock_wall_ms(void)
{
    return (EPOCH_S + w.now_s) * 1000;
}

void __wrap_dc_loop_timer_disarm(struct dc_loop *loop, struct dc_loop_timer *t)
{
    (void)loop;
    t->armed = false;
    for (size_t i = 0; i < TIMERS; i++)
        if (w.timers[i] == t)
            w.timers[i] = NULL;
}

void __wrap_dc_loop_timer_arm(struct dc_loop *loop, struct dc_loop_timer *t, uint64_t delay_ms)
{
    size_t i = 0;

    __wrap_dc_loop_timer_disarm(loop, t);
    while (i < TIMERS - 1 && w.timers[i])
        i++;
    assert_null(w.timers[i]);
    w.timers[i] = t;
    t->armed = true;
    t->at_ns = (__wrap_dc_clock_ms() + delay_ms) * DC_NS_PER_MS;
}

int __wrap_dc_kube_exec_start(struct dc_kube *kube, const struct dc_kube_exec_spec *spec,
                              dc_kube_exec_done_fn *done, void *arg, struct dc_kube_exec **ret,
                              struct dc_err *err)
{
    size_t i = 0;

    (void)kube;
    (void)err;
    while (i < COMMANDS - 1 && w.commands[i].pod)
        i++;
    assert_null(w.commands[i].pod);
    w.commands[i] = (struct dc_kube_exec){&w.pods[spec->pod[0] - '0'],
                                          strcmp(spec->command[0], "pre") == 0,
                                          w.now_s,
                                          (int)(spec->timeout_ms / 1000),
                                          done,
                                          arg};
    *ret = &w.commands[i];
    return 0;
}

void __wrap_dc_kube_exec_cancel(struct dc_kube_exec *x)
{
    if (x)
        x->done = NULL;
}

int __wrap_dc_kube_start(struct dc_kube *kube, const struct dc_kube_request *request,
                         dc_kube_done_fn *done, void *arg, struct dc_kube_call **ret,
                         struct dc_err *err)
{
    (void)kube;
    (void)request;
    (void)ret;
    (void)err;
    w.on_answer = done;
    w.answer_arg = arg;
    return 0;
}

static void answer_command(struct dc_kube_exec *x, int exit_code)
{
    const struct dc_err err = {.kind = exit_code < 0 ? DC_UNAVAILABLE : DC_OK};
    dc_kube_exec_done_fn *done = dc_steal(x->done);

    if (done)
        done(x->arg, exit_code, "", &err);
}

/* Like fsfreeze, the post hook fails where nothing is frozen. */
static void run_post(struct dc_kube_exec *x)
{
    struct pod *pod = dc_steal(x->pod);
    const bool works = pod->frozen && w.now_s >= DC_MAX(pod->broken_until_s, pod->away_until_s);

    pod->thaws++;
    pod->frozen = pod->frozen && !works;
    answer_command(x, w.now_s < pod->away_until_s ? DC_KUBE_EXEC_MAY_RUN : !works);
}

static void run_pre(struct dc_kube_exec *x)
{
    const int age_s = w.now_s - x->began_s;

    if (age_s == x->pod->freezes_s)
        x->pod->frozen = true;
    if (age_s == x->pod->cut_off_s || age_s == x->timeout_s)
        answer_command(x, DC_KUBE_EXEC_MAY_RUN);
    if (age_s == x->pod->pre_s) {
        x->pod = NULL;
        answer_command(x, 0);
    }
}

static void fire_timers(void)
{
    for (int round = 0; round < 4 * TIMERS; round++) {
        struct dc_loop_timer *t = w.timers[round % TIMERS];

        if (!t || t->at_ns > __wrap_dc_clock_ms() * DC_NS_PER_MS)
            continue;
        __wrap_dc_loop_timer_disarm(NULL, t);
        t->fire(t);
    }
}

static void run_until(int end_s)
{
    fire_timers();
    while (w.now_s < end_s) {
        w.now_s++;
        for (struct dc_kube_exec *x = w.commands; x < w.commands + COMMANDS; x++)
            if (x->pod)
                (x->is_pre ? run_pre : run_post)(x);
        for (struct pod *pod = w.pods; pod < w.pods + PODS; pod++) {
            pod->frozen_s = pod->frozen ? pod->frozen_s + 1 : 0;
            pod->longest_s = DC_MAX(pod->longest_s, pod->frozen_s);
        }
        fire_timers();
    }
}

/* --- A controller --- */

static void ignore_change(void *arg, const char *uid)
{
    (void)arg;
    (void)uid;
}

static void reset_world(struct pod second)
{
    dc_ws_runner_done(&w.runner);
    memset(&w, 0, sizeof w);
    w.runner.changed = ignore_change;
    w.pods[0] = (struct pod){.pre_s = 1, .freezes_s = 1};
    w.pods[1] = second;
}

static json_t *make_hooks(const char *command)
{
    return json_pack("[{ss s[s] si} {ss s[s] si}]", "podName", "0", "command", command,
                     "timeoutSeconds", TIMEOUT_S, "podName", "1", "command", command,
                     "timeoutSeconds", TIMEOUT_S);
}

/* Frozen since now. */
static json_t *make_snapshot(void)
{
    char now[DC_RFC3339_SIZE];

    dc_clock_rfc3339(__wrap_dc_clock_wall_ms(), true, now);
    return json_pack("{s{si} s{ss so so}}", "spec", "freezeTimeoutSeconds", LIMIT_S, "status",
                     "frozenSince", now, "preHooks", make_hooks("pre"), "postHooks",
                     make_hooks("post"));
}

static struct dc_ws_runs *start_runs(const json_t *snapshot, bool is_own)
{
    struct dc_ws_runs *runs = dc_ws_runs_new(&w.runner, snapshot);
    dc_ws_runs_sync_with_status(runs, snapshot, !is_own);
    if (is_own)
        dc_ws_runs_freeze(runs);
    return runs;
}

static struct dc_ws_hook_summary sum_up(const struct dc_ws_runs *runs)
{
    struct dc_ws_hook_summary sum;

    dc_ws_summarize_hooks(runs, &sum);
    return sum;
}

/* --- Tests --- */

enum event { NOTHING, THAW, DELETE, RESTART, RESTART_THAWED, EVENTS };

static void check_thawed(struct pod slow, enum event event, int event_s)
{
    reset_world(slow);
    dc_autojson json_t *snapshot = make_snapshot();
    json_t *status = json_object_get(snapshot, "status");
    struct dc_ws_runs *runs = start_runs(snapshot, true);

    run_until(event_s);
    if (event == THAW || event == RESTART_THAWED)
        dc_ws_runs_thaw(runs, true);
    if (event == RESTART_THAWED)
        (void)json_object_del(status, "frozenSince");
    if (event == RESTART || event == RESTART_THAWED) {
        dc_ws_report_pending_thaws(runs, status);
        dc_ws_runner_done(&w.runner);
        runs = start_runs(snapshot, false);
    }
    if (event == DELETE)
        dc_ws_runs_abandon(dc_steal(runs));
    run_until(1000);
    assert_false(sum_up(runs).pending);
    assert_true(event != DELETE || !w.runner.first);
    assert_false(w.pods[0].frozen || w.pods[1].frozen);
    assert_in_range(w.pods[0].longest_s, 0, LIMIT_S);
    assert_in_range(w.pods[1].longest_s, 0, 2 * LIMIT_S);
}

TEST(thaw_is_last_in_any_order)
{
    static const int times_s[] = {1, 5, LIMIT_S, LIMIT_S + 1, TIMEOUT_S, TIMEOUT_S + 1, 100};
    const size_t n = DC_LEN(times_s);

    for (size_t i = 0; i < n * n * n * 2; i++) {
        const struct pod slow = {.pre_s = times_s[i % n],
                                 .freezes_s = times_s[i / n % n],
                                 .cut_off_s = i < n * n * n ? 0 : 3};

        for (int event = 0; event < EVENTS && slow.freezes_s <= slow.pre_s; event++)
            check_thawed(slow, event, times_s[i / n / n % n]);
    }
}

TEST(a_pre_hook_fails_at_its_timeout_and_is_followed_further)
{
    reset_world((struct pod){.pre_s = 3000, .freezes_s = 3000});
    dc_autojson json_t *snapshot = make_snapshot();
    const struct dc_ws_runs *runs = start_runs(snapshot, true);

    run_until(TIMEOUT_S - 1);
    assert_int_equal(sum_up(runs).pre, DC_WS_HOOK_RUNNING);
    assert_true(sum_up(runs).expired);
    run_until(TIMEOUT_S);
    assert_int_equal(sum_up(runs).pre, DC_WS_HOOK_LOST);
    assert_int_equal(sum_up(runs).post, DC_WS_HOOK_SUCCEEDED);
    assert_non_null(strstr(sum_up(runs).pre_text, "pod 1: it did not finish"));
    run_until(3000);
    assert_true(w.pods[1].frozen && sum_up(runs).pending);
    run_until(3002);
    assert_false(w.pods[1].frozen || sum_up(runs).pending);
    assert_int_equal(w.pods[0].thaws, 1);
}

TEST(a_failed_thaw_is_repeated)
{
    static const struct {
        int broken_until_s, away_until_s;
        bool stuck, thawed;
    } rows[] = {{4, 0, false, true},
                {500, 0, true, true},
                {0, 7200, true, true},
                {9000, 0, true, false}};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        reset_world((struct pod){.pre_s = 1,
                                 .freezes_s = 1,
                                 .broken_until_s = rows[i].broken_until_s,
                                 .away_until_s = rows[i].away_until_s});
        dc_autojson json_t *snapshot = make_snapshot();
        struct dc_ws_runs *runs = start_runs(snapshot, true);

        run_until(2);
        dc_ws_runs_thaw(runs, false);
        run_until(20);
        assert_int_equal(sum_up(runs).post,
                         rows[i].stuck ? DC_WS_HOOK_FAILED : DC_WS_HOOK_SUCCEEDED);
        assert_int_equal(sum_up(runs).pending, rows[i].stuck);
        assert_false(sum_up(runs).expired);
        run_until(8000);
        assert_false(sum_up(runs).pending);
        assert_int_equal(w.pods[1].frozen, !rows[i].thawed);
        assert_int_equal(sum_up(runs).post_text[0] == '\0', rows[i].thawed);
        assert_int_equal(w.pods[0].thaws, 1);
    }
}

TEST(repeats_do_not_thaw_a_later_snapshot)
{
    reset_world((struct pod){.pre_s = 1, .freezes_s = 1});
    dc_autojson json_t *first = make_snapshot();
    struct dc_ws_runs *earlier = start_runs(first, false);

    dc_ws_runs_thaw(earlier, true);
    run_until(LIMIT_S + 1);
    while (dc_ws_runs_are_thawing(earlier))
        run_until(w.now_s + 1);
    dc_autojson json_t *second = make_snapshot();
    (void)start_runs(second, true);
    run_until(w.now_s + LIMIT_S);
    assert_int_equal(w.pods[0].frozen_s, LIMIT_S);
    assert_true(sum_up(earlier).pending);
}

static void answer_machine(int status, const char *text)
{
    struct dc_kube_reply reply = {.answer = status == 200 ? DC_KUBE_DONE : DC_KUBE_UNKNOWN,
                                  .status = status};

    run_until(w.now_s + 1);
    assert_non_null(w.on_answer);
    (void)dc_fail(&reply.err, DC_UNAVAILABLE, 0, "%s", text);
    dc_steal(w.on_answer)(w.answer_arg, &reply);
}

static struct dc_ws_runs *freeze_machine(int status)
{
    reset_world((struct pod){0});
    dc_autojson json_t *snapshot = make_snapshot();
    dc_autojson json_t *hooks =
        json_pack("[{ss si}]", "virtualMachineName", "vm", "timeoutSeconds", LIMIT_S);

    (void)json_object_set(json_object_get(snapshot, "status"), "preHooks", hooks);
    (void)json_object_set(json_object_get(snapshot, "status"), "postHooks", hooks);
    struct dc_ws_runs *runs = start_runs(snapshot, true);
    answer_machine(status, "no freeze");
    dc_ws_runs_thaw(runs, false);
    return runs;
}

/* KubeVirt stops its own timer when it is asked to thaw, also if that fails. */
TEST(a_failed_thaw_of_a_vm_is_repeated)
{
    struct dc_ws_runs *runs = freeze_machine(500);

    answer_machine(500, "no thaw");
    assert_string_equal(sum_up(runs).pre_text, "virtual machine vm: no freeze");
    answer_machine(200, "");
    assert_false(sum_up(runs).pending || sum_up(runs).expired);

    runs = freeze_machine(200);
    answer_machine(500, "fsfreeze is limited up to 10 seconds");
    assert_int_equal(sum_up(runs).post, DC_WS_HOOK_SUCCEEDED);
    assert_true(sum_up(runs).expired);
}

int main(void)
{
    const int failed = t_run_tests(NULL, NULL);

    dc_ws_runner_done(&w.runner);
    return failed;
}
