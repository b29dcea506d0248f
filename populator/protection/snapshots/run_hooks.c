// SPDX-License-Identifier: Apache-2.0
/* snapshots/run_hooks.c - runs hooks in pods, and freezes and thaws VMs. */
#include "snapshots/run_hooks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "kube/object.h"
#include "kube/pod_exec.h"
#include "kube/response_status.h"

#define WORDS_MAX 64 /* The most arguments in a hook command. */
#define TEXT_SIZE 400
/*
 * How long a pre hook's connection stays open after its timeout, so that we notice when it
 * ends.
 */
#define OVERTIME_S 3600
/* The error text from a Windows guest, which thaws by itself after 10 s. */
#define THAWED_BY_GUEST "fsfreeze is limited"

/* The pre or post hook of one pod or VM. */
struct hook_run {
    struct target *target;
    const json_t *hook;        /* NULL if the target has no such hook. */
    struct dc_kube_exec *exec; /* Set while the hook runs in a pod. */
    struct dc_kube_call *call; /* Set while a VM's freeze or thaw request is in flight. */
    char text[TEXT_SIZE];      /* Why the hook failed or is pending, or "". */
};

struct target {
    struct dc_ws_runs *all;
    const char *name;
    bool is_vm;
    struct dc_ws_target state;
    struct hook_run pre, post;
};

struct dc_ws_runs {
    struct dc_ws_runner *runner;
    struct dc_ws_runs *next;
    json_t *snapshot; /* Owns the names and hooks that `targets` point to. */
    struct dc_loop_timer timer;
    /* Wall time minus monotonic time at creation, so that clock changes have no effect. */
    int64_t offset_ms;
    char frozen_since[DC_RFC3339_SIZE];
    int64_t thaw_at_ms;
    enum dc_ws_wanted wanted;
    bool reserved; /* frozenSince is being written, and may already be stored. */
    bool expired, abandoned;
    size_t n;
    struct target targets[];
};

static int64_t get_now(const struct dc_ws_runs *all)
{
    return (int64_t)dc_clock_ms() + all->offset_ms;
}

static const char *get_namespace(const struct dc_ws_runs *all)
{
    return dc_namespace(all->snapshot);
}

static void advance_soon(struct dc_ws_runs *all)
{
    dc_loop_timer_arm(all->runner->loop, &all->timer, 0);
}

static bool continues_on_error(const json_t *hook)
{
    return dc_json_text_is(hook, "onError", "Continue");
}

static void record_hook_message(struct hook_run *run, const char *text)
{
    const struct target *t = run->target;

    (void)snprintf(run->text, sizeof run->text, "%s %.63s: %.300s",
                   t->is_vm ? "virtual machine" : "pod", t->name, text);
}

/*
 * Records a hook's result. `text` is its error, and `may_go_on` means that the command may
 * still be running.
 */
static void end_run(struct hook_run *run, enum dc_ws_hook_result result, const char *text,
                    bool may_go_on)
{
    struct target *t = run->target;
    const int64_t now_ms = get_now(t->all);

    run->exec = NULL;
    run->call = NULL;
    if (result != DC_WS_HOOK_SUCCEEDED)
        record_hook_message(run, text);
    if (run == &t->post) {
        dc_ws_target_end_post(&t->state, result, now_ms);
    } else {
        dc_ws_target_end_pre(&t->state, result);
        if (may_go_on)
            dc_ws_target_record_lost_hook(&t->state, t->state.pre_deadline_ms, now_ms);
    }
    advance_soon(t->all);
}

/* --- Pod hooks --- */

/* A pod that is gone needs no hook. */
static enum dc_ws_hook_result classify_exec_result(int exit_code, const struct dc_err *err)
{
    if (err->kind == DC_NOT_FOUND || (err->kind == DC_OK && exit_code == 0))
        return DC_WS_HOOK_SUCCEEDED;
    if (err->kind == DC_DENIED)
        return DC_WS_HOOK_DENIED;
    return exit_code > 0 || err->kind == DC_BAD_INPUT ? DC_WS_HOOK_FAILED : DC_WS_HOOK_LOST;
}

static void on_exec(void *arg, int exit_code, const char *output, const struct dc_err *err)
{
    dc_autojson json_t *line = dc_kube_status_of_text(output, strcspn(output, "\r\n"));
    char text[TEXT_SIZE];

    (void)snprintf(text, sizeof text, "exit code %d%s%s", exit_code, line ? ": " : "",
                   dc_json_text_or_empty(line, "message"));
    end_run(arg, classify_exec_result(exit_code, err), err->kind == DC_OK ? text : err->msg,
            exit_code == DC_KUBE_EXEC_MAY_RUN);
}

static int start_exec(struct hook_run *run, struct dc_err *err)
{
    const struct target *t = run->target;
    const json_t *words = json_object_get(run->hook, "command"), *word;
    const int64_t timeout_s =
        dc_json_int(run->hook, "timeoutSeconds") + (run == &t->pre ? OVERTIME_S : 0);
    const char *command[WORDS_MAX + 1] = {NULL};
    const struct dc_kube_exec_spec spec = {
        .ns = get_namespace(t->all),
        .pod = t->name,
        .container = dc_json_text_or_empty(run->hook, "containerName"),
        .command = command,
        .timeout_ms = (uint32_t)timeout_s * 1000,
    };
    size_t i;

    if (json_array_size(words) > WORDS_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0, "a hook command has more than %d arguments",
                       WORDS_MAX);
    json_array_foreach (words, i, word)
        command[i] = json_string_value(word);
    return dc_kube_exec_start(t->all->runner->kube, &spec, on_exec, run, &run->exec, err);
}

/* --- VM hooks --- */

/* virt-api returns 409 if the VM is not running, and 500 for a guest agent error. */
static enum dc_ws_hook_result classify_vm_response(const struct dc_kube_reply *reply,
                                                   bool before)
{
    if (reply->answer == DC_KUBE_DONE)
        return DC_WS_HOOK_SUCCEEDED;
    if (!before && (reply->answer == DC_KUBE_NOT_FOUND || reply->answer == DC_KUBE_CONFLICT))
        return DC_WS_HOOK_SUCCEEDED;
    return reply->answer == DC_KUBE_UNKNOWN && reply->status != 500 ? DC_WS_HOOK_LOST
                                                                    : DC_WS_HOOK_FAILED;
}

/*
 * Handles a freeze or thaw response. A late freeze needs no repeated thaw, because KubeVirt's
 * own timer ends it.
 */
static void on_vm_response(void *arg, const struct dc_kube_reply *reply)
{
    struct hook_run *run = arg;
    const bool before = run == &run->target->pre;
    /*
     * Not our text: KubeVirt only forwards the guest's message, so there is no code to check.
     */
    const bool by_guest = !before && strstr(reply->err.msg, THAWED_BY_GUEST);

    if (by_guest)
        run->target->all->expired = true;
    end_run(run, by_guest ? DC_WS_HOOK_SUCCEEDED : classify_vm_response(reply, before),
            reply->err.msg, false);
}

/* KubeVirt thaws the VM by itself after unfreezeTimeout. */
static json_t *make_freeze_body(const json_t *hook)
{
    return json_pack("{so}", "unfreezeTimeout",
                     json_sprintf("%llds", (long long)dc_json_int(hook, "timeoutSeconds")));
}

static int start_vm_hook(struct hook_run *run, struct dc_err *err)
{
    const struct target *t = run->target;
    const bool before = run == &t->pre;
    dc_autojson json_t *body = before ? make_freeze_body(run->hook) : json_object();
    const struct dc_kube_request request = {.verb = DC_KUBE_REPLACE,
                                            .ref = {DC_KUBE_RUNNINGMACHINE,
                                                    get_namespace(t->all), t->name,
                                                    before ? "freeze" : "unfreeze"},
                                            .body = body};

    return dc_kube_start(t->all->runner->kube, &request, on_vm_response, run, &run->call, err);
}

/* --- Scheduling the hooks --- */

static void start_run(struct hook_run *run)
{
    struct dc_err err = {0};

    if ((run->target->is_vm ? start_vm_hook(run, &err) : start_exec(run, &err)) != 0)
        end_run(run, err.kind == DC_BAD_INPUT ? DC_WS_HOOK_FAILED : DC_WS_HOOK_LOST, err.msg,
                false);
}

static struct target *find_target(struct dc_ws_runs *all, const char *name)
{
    for (size_t i = 0; i < all->n; i++)
        if (strcmp(all->targets[i].name, name) == 0)
            return &all->targets[i];
    return NULL;
}

/*
 * Returns true if another snapshot has frozen or reserved the target. That snapshot will thaw
 * it.
 */
static bool is_held_by_other(const struct target *t)
{
    for (struct dc_ws_runs *o = t->all->runner->first; o; o = o->next) {
        const bool holds =
            o->reserved || (o->frozen_since[0] && o->wanted != DC_WS_WANT_THAWED);

        if (o == t->all || !holds || strcmp(get_namespace(o), get_namespace(t->all)) != 0)
            continue;
        const struct target *same = find_target(o, t->name);
        if (same && same->is_vm == t->is_vm)
            return true;
    }
    return false;
}

static void set_desired_state(struct dc_ws_runs *all, enum dc_ws_wanted wanted)
{
    all->wanted = wanted;
    for (size_t i = 0; i < all->n; i++)
        dc_ws_target_set_desired_state(&all->targets[i].state, wanted);
    advance_soon(all);
}

static void advance_target(struct target *t, int64_t now_ms, int64_t *wake_ms)
{
    const bool paused = dc_ws_target_is_pending(&t->state) && is_held_by_other(t);
    const enum dc_ws_hook_result before = t->state.pre;
    const enum dc_ws_step step = dc_ws_target_step(&t->state, now_ms, paused, wake_ms);

    if (before == DC_WS_HOOK_RUNNING && t->state.pre == DC_WS_HOOK_LOST)
        record_hook_message(&t->pre, "it did not finish within its timeout");
    if (step == DC_WS_STEP_PRE)
        record_hook_message(&t->pre, "the pre-snapshot hook has not finished");
    if (step != DC_WS_STEP_NONE)
        start_run(step == DC_WS_STEP_PRE ? &t->pre : &t->post);
}

static bool is_pending(const struct dc_ws_runs *all)
{
    for (size_t i = 0; i < all->n; i++)
        if (dc_ws_target_is_pending(&all->targets[i].state))
            return true;
    return false;
}

static void free_runs(struct dc_ws_runs *all)
{
    struct dc_ws_runs **at = &all->runner->first;

    while (*at != all)
        at = &(*at)->next;
    *at = all->next;
    for (size_t i = 0; i < all->n; i++) {
        dc_kube_exec_cancel(all->targets[i].pre.exec);
        dc_kube_exec_cancel(all->targets[i].post.exec);
        dc_kube_cancel(all->targets[i].pre.call);
        dc_kube_cancel(all->targets[i].post.call);
    }
    dc_loop_timer_disarm(all->runner->loop, &all->timer);
    json_decref(all->snapshot);
    free(all);
}

static void on_timer(struct dc_loop_timer *timer)
{
    struct dc_ws_runs *all = dc_container_of(timer, struct dc_ws_runs, timer);
    const int64_t now_ms = get_now(all);
    int64_t wake_ms = INT64_MAX;

    if (all->frozen_since[0] && now_ms >= all->thaw_at_ms)
        dc_ws_runs_thaw(all, true);
    if (all->frozen_since[0] && all->wanted != DC_WS_WANT_THAWED)
        wake_ms = all->thaw_at_ms;
    for (size_t i = 0; i < all->n; i++)
        advance_target(&all->targets[i], now_ms, &wake_ms);
    if (wake_ms != INT64_MAX && !timer->armed)
        dc_loop_timer_arm(all->runner->loop, timer, (uint64_t)(wake_ms - now_ms));
    all->runner->changed(all->runner->arg, dc_uid(all->snapshot));
    if (all->abandoned && !is_pending(all))
        free_runs(all);
}

static void add_hooks(struct dc_ws_runs *all, const json_t *hooks, bool before)
{
    const json_t *hook;
    size_t i;

    json_array_foreach (hooks, i, hook) {
        const char *vm = dc_json_str(hook, "virtualMachineName");
        const char *name = vm ? vm : dc_json_text_or_empty(hook, "podName");
        struct target *t = find_target(all, name);

        if (!t) {
            t = &all->targets[all->n++];
            *t = (struct target){.all = all, .name = name, .is_vm = vm != NULL};
            t->pre.target = t->post.target = t;
        }
        (before ? &t->pre : &t->post)->hook = hook;
        t->state = (struct dc_ws_target){
            .has_pre = t->pre.hook != NULL,
            .has_post = t->post.hook != NULL,
            .post_may_fail = continues_on_error(t->post.hook),
            .pre_timeout_ms = dc_json_int(t->pre.hook, "timeoutSeconds") * 1000,
            .limit_ms = dc_json_int(all->snapshot, "spec.freezeTimeoutSeconds") * 1000};
    }
}

static void take_over_thaws(struct dc_ws_runs *all)
{
    const bool is_frozen = dc_json_str(all->snapshot, "status.frozenSince") != NULL;
    const json_t *pending;
    int64_t deadline_ms;
    size_t i;

    json_array_foreach (dc_json_at(all->snapshot, "status.pendingThaws"), i, pending) {
        struct target *t = find_target(all, dc_json_text_or_empty(pending, "name"));

        if (!t)
            continue;
        if (dc_clock_parse(dc_json_text_or_empty(pending, "preHookDeadline"), &deadline_ms))
            dc_ws_target_record_lost_hook(&t->state, deadline_ms, get_now(all));
        if (!is_frozen)
            dc_ws_target_set_desired_state(&t->state, DC_WS_WANT_THAWED);
    }
}

struct dc_ws_runs *dc_ws_runs_new(struct dc_ws_runner *runner, const json_t *snapshot)
{
    json_t *own = json_deep_copy(snapshot);
    const json_t *pre = dc_json_at(own, "status.preHooks");
    const json_t *post = dc_json_at(own, "status.postHooks");
    const size_t n = json_array_size(pre) + json_array_size(post);
    struct dc_ws_runs *all = dc_xcalloc(1, sizeof *all + n * sizeof *all->targets);

    all->runner = runner;
    all->next = runner->first;
    runner->first = all;
    all->snapshot = own;
    all->timer.fire = on_timer;
    all->offset_ms = dc_clock_wall_ms() - (int64_t)dc_clock_ms();
    add_hooks(all, pre, true);
    add_hooks(all, post, false);
    take_over_thaws(all);
    advance_soon(all);
    return all;
}

void dc_ws_runs_sync_with_status(struct dc_ws_runs *all, const json_t *snapshot, bool in_doubt)
{
    const char *since = dc_json_str(snapshot, "status.frozenSince");
    const int64_t now_ms = get_now(all);
    int64_t since_ms = now_ms;

    if (!since || strcmp(since, all->frozen_since) == 0)
        return;
    (void)snprintf(all->frozen_since, sizeof all->frozen_since, "%s", since);
    (void)dc_clock_parse(since, &since_ms);
    since_ms = DC_MIN(since_ms, now_ms);
    all->thaw_at_ms = since_ms + dc_json_int(snapshot, "spec.freezeTimeoutSeconds") * 1000;
    all->expired = false;
    set_desired_state(all, DC_WS_WANT_NOTHING);
    for (struct target *t = all->targets; in_doubt && t < all->targets + all->n; t++)
        if (t->state.has_pre && !t->is_vm)
            dc_ws_target_record_lost_hook(&t->state, since_ms + t->state.pre_timeout_ms,
                                          now_ms);
}

void dc_ws_runs_reserve(struct dc_ws_runs *all, bool reserved)
{
    if (all->reserved != reserved)
        advance_soon(all);
    all->reserved = reserved;
}

void dc_ws_runs_freeze(struct dc_ws_runs *all)
{
    if (all->wanted == DC_WS_WANT_NOTHING)
        set_desired_state(all, DC_WS_WANT_FROZEN);
}

void dc_ws_runs_thaw(struct dc_ws_runs *all, bool early)
{
    if (all->wanted == DC_WS_WANT_THAWED)
        return;
    all->expired = early;
    set_desired_state(all, DC_WS_WANT_THAWED);
}

void dc_ws_runs_abandon(struct dc_ws_runs *all)
{
    if (!all)
        return;
    all->abandoned = true;
    all->reserved = false;
    if (all->frozen_since[0])
        dc_ws_runs_thaw(all, true);
    advance_soon(all);
}

void dc_ws_runner_done(struct dc_ws_runner *runner)
{
    while (runner->first)
        free_runs(runner->first);
}

/* --- Reporting the results --- */

/* Returns true if result `a` should replace `b` in the summary of all pre hooks. */
static bool is_worse_result(enum dc_ws_hook_result a, enum dc_ws_hook_result b)
{
    return a > DC_WS_HOOK_SUCCEEDED ? a > b
                                    : a == DC_WS_HOOK_RUNNING && b == DC_WS_HOOK_SUCCEEDED;
}

static void summarize_pre_hook(const struct target *t, struct dc_ws_hook_summary *sum)
{
    enum dc_ws_hook_result result = t->state.pre;

    if (result == DC_WS_HOOK_NOT_STARTED && t->state.has_pre &&
        t->all->wanted == DC_WS_WANT_FROZEN)
        result = DC_WS_HOOK_RUNNING;
    if (result > DC_WS_HOOK_DENIED && continues_on_error(t->pre.hook)) {
        sum->ignored_text = t->pre.text;
    } else if (is_worse_result(result, sum->pre)) {
        sum->pre = result;
        sum->pre_text = t->pre.text;
    }
}

/*
 * A failed thaw is not reported while the pre hook is running, because nothing may be frozen
 * yet.
 */
static void summarize_post_hook(const struct target *t, struct dc_ws_hook_summary *sum)
{
    const struct dc_ws_target *s = &t->state;

    if (s->wanted != DC_WS_WANT_THAWED)
        return;
    if (s->needs_thaw && !s->is_stuck)
        sum->post = DC_WS_HOOK_RUNNING;
    if (!s->is_stuck || s->pre_runs)
        return;
    sum->post_text = t->post.text;
    if (dc_ws_target_depends_on_post_hook(s))
        sum->frozen_text = t->post.text;
    if (sum->post != DC_WS_HOOK_RUNNING)
        sum->post = DC_WS_HOOK_FAILED;
}

static bool has_thawed(const struct dc_ws_runs *all)
{
    bool has_run = false;

    for (size_t i = 0; i < all->n; i++) {
        const struct dc_ws_target *s = &all->targets[i].state;

        if ((s->needs_thaw || s->is_stuck) && dc_ws_target_depends_on_post_hook(s))
            return false;
        has_run |= s->wanted == DC_WS_WANT_THAWED;
    }
    return has_run;
}

void dc_ws_summarize_hooks(const struct dc_ws_runs *all, struct dc_ws_hook_summary *ret)
{
    *ret = (struct dc_ws_hook_summary){.pre_text = "", .post_text = "", .ignored_text = ""};
    if (!all)
        return;
    ret->pre =
        all->wanted == DC_WS_WANT_NOTHING ? DC_WS_HOOK_NOT_STARTED : DC_WS_HOOK_SUCCEEDED;
    ret->post =
        all->wanted == DC_WS_WANT_THAWED ? DC_WS_HOOK_SUCCEEDED : DC_WS_HOOK_NOT_STARTED;
    ret->expired = all->expired;
    ret->pending = is_pending(all);
    ret->has_thawed = has_thawed(all);
    for (size_t i = 0; i < all->n; i++) {
        summarize_pre_hook(&all->targets[i], ret);
        summarize_post_hook(&all->targets[i], ret);
    }
}

bool dc_ws_runs_are_current(const struct dc_ws_runs *all, const json_t *snapshot)
{
    const char *since = dc_json_str(snapshot, "status.frozenSince");

    if (!all)
        return !since && !dc_json_at(snapshot, "status.pendingThaws");
    return !since || strcmp(since, all->frozen_since) == 0;
}

bool dc_ws_runs_are_thawing(const struct dc_ws_runs *all)
{
    for (size_t i = 0; all && i < all->n; i++)
        if (all->targets[i].state.post_runs)
            return true;
    return false;
}

json_t *dc_ws_runner_find_busy(const struct dc_ws_runner *runner, const char *ns)
{
    json_t *busy = json_array();

    for (const struct dc_ws_runs *all = runner->first; all; all = all->next)
        if ((all->reserved || dc_ws_runs_are_thawing(all)) &&
            strcmp(get_namespace(all), ns) == 0)
            (void)json_array_append(busy, all->snapshot);
    return busy;
}

/*
 * Returns true if the target belongs in status.pendingThaws: a late pre hook may yet freeze it,
 * or it awaits a thaw and frozenSince is unset. A restarted controller would otherwise miss it.
 */
static bool is_reported(const struct dc_ws_target *s, bool is_frozen)
{
    const bool in_time = s->pre == DC_WS_HOOK_RUNNING && s->wanted == DC_WS_WANT_FROZEN;

    if (s->has_post && dc_ws_target_may_freeze(s) && (!in_time || s->doubt_until_ms > 0))
        return true;
    return !is_frozen && dc_ws_target_is_pending(s);
}

static json_t *make_pending(const struct target *t)
{
    const struct dc_ws_target *s = &t->state;
    const bool may_freeze = dc_ws_target_may_freeze(s);
    char deadline[DC_RFC3339_SIZE];

    dc_clock_rfc3339(s->pre_deadline_ms, false, deadline);
    return json_pack("{ss ss* ss}", "name", t->name, "preHookDeadline",
                     may_freeze ? deadline : NULL, "message",
                     may_freeze        ? "the pre-snapshot hook may still be running, so the "
                                         "post-snapshot hook is being repeated"
                     : s->failures > 0 ? "the post-snapshot hook failed, and is being retried"
                                       : "the post-snapshot hook is running");
}

void dc_ws_report_pending_thaws(const struct dc_ws_runs *all, json_t *status)
{
    const bool is_frozen = json_object_get(status, "frozenSince") != NULL;

    (void)json_object_del(status, "pendingThaws"); /* May be absent. */
    for (size_t i = 0; all && i < all->n; i++)
        if (is_reported(&all->targets[i].state, is_frozen))
            (void)dc_json_append(status, "pendingThaws", make_pending(&all->targets[i]));
}
