// SPDX-License-Identifier: Apache-2.0
/* test_exports_reader_plan.c - when a volume is readable, and when its reader is removed. */
#include "lib/scene.h"
#include "lib/test.h"

#include <string.h>

#include "exports/reader/plan.h"

#define IS(fact)     dc_json_bool(s->objects, fact)
#define TEXT(fact)   dc_json_text_or_empty(s->objects, fact)
#define NUMBER(fact) dc_json_int(s->objects, fact)

#define BASE    "node=a asked=95 "
#define BACKOFF "failure=F retry=101 "
#define NEXT    "node=null w.generation=2 "
#define COPY    "node=null snapshot=s unbound=true "

static enum dc_ex_served get_served(const struct scene *s)
{
    if (IS("restarted"))
        return DC_EX_UNKNOWN;
    if (IS("attaching"))
        return DC_EX_STARTING;
    return IS("stopped") ? DC_EX_STOPPED : DC_EX_READABLE;
}

static enum dc_worker_state get_pod_state(const struct scene *s)
{
    if (IS("w.none"))
        return DC_WORKER_NONE;
    if (IS("w.waits"))
        return DC_WORKER_WAITS;
    return IS("w.ended") ? DC_WORKER_ENDED : DC_WORKER_RUNS;
}

static struct dc_obs_read_lock get_lock(const struct scene *s)
{
    static const char *const states[] = {"none",     "busy",      "attaching",
                                         "attached", "misplaced", "releasing"};
    struct dc_obs_read_lock lock = {.needed = TEXT("lock")[0],
                                    .error = dc_json_str(s->objects, "error")};

    while (lock.needed && strcmp(TEXT("lock"), states[lock.state]) != 0)
        lock.state++;
    return lock;
}

static struct dc_ex_reader get_reader(const struct scene *s)
{
    const bool is_wanted = IS("reader");

    return (struct dc_ex_reader){.wanted = is_wanted,
                                 .is_requested = is_wanted && !IS("r.unrequested"),
                                 .is_replaced = IS("r.replaced"),
                                 .state = !is_wanted         ? DC_READER_NONE
                                          : IS("r.starting") ? DC_READER_STARTING
                                          : IS("r.blocked")  ? DC_READER_BLOCKED
                                                             : DC_READER_READY,
                                 .message = TEXT("r.message")};
}

static struct dc_ex_observed observe(const struct scene *s)
{
    return (struct dc_ex_observed){.now_s = 100,
                                   .asked_s = NUMBER("asked"),
                                   .claim = "data",
                                   .snapshot = TEXT("snapshot"),
                                   .obstacle = TEXT("obstacle"),
                                   .obstacle_text = "",
                                   .exists = !IS("missing"),
                                   .bound = !IS("unbound"),
                                   .copy_trouble = TEXT("trouble"),
                                   .copy_has_failed = IS("failed"),
                                   .needs_other_class = IS("other_class"),
                                   .copy_is_late = IS("late"),
                                   .has_own_copy = IS("ours"),
                                   .is_broken_view = IS("broken"),
                                   .unsupported = TEXT("unsupported"),
                                   .user = TEXT("pod"),
                                   .node = TEXT("node"),
                                   .generation = 1,
                                   .agents = "",
                                   .choice = TEXT("choice"),
                                   .agent_ready = !IS("unready"),
                                   .node_gone = IS("gone"),
                                   .silence = dc_json_str(s->objects, "silence"),
                                   .served = get_served(s),
                                   .read_lock = get_lock(s),
                                   .reader = get_reader(s),
                                   .outdated = IS("written"),
                                   .awaits_hooks = IS("hooks"),
                                   .failure = TEXT("failure"),
                                   .failure_text = "",
                                   .retry_s = NUMBER("retry"),
                                   .worker = {.wanted = IS("worker"),
                                              .remains = IS("w.remains"),
                                              .removable = IS("w.remains"),
                                              .stale = IS("w.stale"),
                                              .state = get_pod_state(s),
                                              .deleting = IS("w.deleting"),
                                              .outdated = IS("w.outdated"),
                                              .awaits_clone = IS("w.cloning"),
                                              .generation = NUMBER("w.generation"),
                                              .node = "w",
                                              .reason = TEXT("w.reason"),
                                              .message = ""}};
}

/* The result is the node, followed by whatever differs from an initial plan. */
static void plan(struct scene *s)
{
    static const char *const actions[] = {[DC_EX_COPY] = "copy",
                                          [DC_EX_START] = "start",
                                          [DC_EX_STOP] = "stop",
                                          [DC_EX_LOCK] = "lock",
                                          [DC_EX_UNLOCK] = "unlock",
                                          [DC_EX_CREATE_WORKER] = "create-worker",
                                          [DC_EX_REPLACE_POD] = "replace-pod",
                                          [DC_EX_REMOVE_WORKER] = "remove-worker",
                                          [DC_EX_DELETE_COPY] = "delete-copy",
                                          [DC_EX_DELETE] = "delete-export"};
    const struct dc_ex_observed o = observe(s);
    struct dc_ex_plan p = {.phase = DC_EX_READY};
    bool readable = false;

    dc_ex_plan_begin(&o, &p);
    if (NUMBER("expires") > 0)
        dc_ex_plan_end(&o, NUMBER("expires"), &p);
    else if (!dc_ex_waits_for_claim(&o, &p))
        readable = dc_ex_plan_attach(&o, 10, &p);
    dc_ex_plan_read_lock(&o, &p);
    scene_add(s, true, "node=%s", p.node[0] ? p.node : "none");
    scene_add(s, p.generation != 1, "generation=%d", (int)p.generation);
    scene_add(s, readable, "READABLE");
    scene_add(s, p.action != DC_EX_NO_ACTION, "%s", actions[p.action]);
    scene_add(s, strcmp(p.message, "the volume is being attached") != 0, "%s", p.reason);
    scene_add(s, strchr(p.message, '!'), "explained");
    scene_add(s, strstr(p.message, "another export"), "queued");
    SCENE_FLAG(s, p, unknown);
    SCENE_FLAG(s, p, is_prepared);
    scene_add(s, p.wake_s != DC_EX_NEVER, "wake=%d", (int)p.wake_s);
    assert_int_equal(strstr(p.message, "is waiting for the data") != NULL,
                     o.copy_trouble[0] != '\0');
    assert_int_equal(p.phase, DC_EX_PENDING);
    dc_ex_plan_report(&p, DC_EX_READY, "Ready", "ready");
    assert_int_equal(p.phase, DC_EX_READY);
}

TEST(only_an_unused_bound_pvc_is_read)
{
    static const struct scene_case rows[] = {
        {"a missing PVC", "missing=true unbound=true", "node=a stop SourceNotFound"},
        {"an unbound PVC", "unbound=true", "node=a stop SourceNotBound"},
        {"an unsupported PVC", "unsupported=!", "node=a stop Unsupported explained"},
        {"a live PVC is gone", "missing=true unbound=true unsupported=!",
         "node=a stop Unsupported explained"},
        {"a pod uses it", "pod=p", "node=a stop SourceInUse"},
        {"a bound copy of a snapshot", "snapshot=s", "node=a READABLE wake=105"},
        {"the copy is being populated", COPY, "node=none Copying wake=700"},
        {"old problems do not affect an existing copy", COPY BACKOFF "obstacle=O",
         "node=none Copying wake=700"},
        {"the copy is missing", COPY "missing=true", "node=none copy Copying wake=700"},
        {"the copy cannot be created", COPY "missing=true obstacle=O", "node=none O"},
        {"creating the copy backs off", COPY BACKOFF "missing=true", "node=none F wake=101"},
        {"the copy has failed", COPY "failed=true", "node=none CopyFailed wake=700"},
        {"another StorageClass may work", COPY "failed=true other_class=true",
         "node=none delete-copy Copying"},
        {"the copy is late", COPY "late=true", "node=none CopyStalled wake=700"},
        {"the copy reports a problem", COPY "trouble=!",
         "node=none Copying explained wake=700"},
        {"a user's broken view", "broken=true node=null", "node=none Unsupported"},
        {"an agent still has the broken view", "broken=true ours=true unready=true",
         "node=a Copying"},
        {"a worker still has the broken view", "broken=true ours=true node=null w.remains=true",
         "node=none Copying"},
        {"an unused broken view", "broken=true ours=true node=null",
         "node=none delete-copy Copying"},
    };

    scene_check(BASE, rows, DC_LEN(rows), plan);
}

TEST(a_volume_is_readable_only_after_its_agent_confirms)
{
    static const struct scene_case rows[] = {
        {"confirmed recently", "", "node=a READABLE wake=105"},
        {"confirmed just now", "asked=100", "node=a READABLE wake=110"},
        {"the next check is due", "asked=90", "node=a READABLE start wake=100"},
        {"the clock has gone back", "asked=101", "node=a READABLE start wake=111"},
        {"still attaching", "asked=100 attaching=true", "node=a wake=101"},
        {"the controller has restarted", "asked=100 restarted=true",
         "node=a start unknown wake=101"},
        {"the agent has stopped it", "stopped=true", "node=none"},
        {"the node is gone", "gone=true", "node=none"},
        {"the agent is not ready", "unready=true", "node=a AgentLost"},
        {"the volume was written to", "written=true", "node=a stop"},
        {"the agent is unreachable", "silence=!", "node=a start AgentUnreachable explained"},
        {"it has to stop, and is unreachable", "silence=! written=true",
         "node=a stop AgentUnreachable explained"},
        {"no agent is available", "node=null", "node=none NoAgent"},
        {"a node is chosen", "node=null choice=b retry=101", "node=b generation=2 start"},
        {"a failure backs off", BACKOFF "node=null choice=b", "node=none F wake=101"},
        {"the backoff has ended", BACKOFF "node=null choice=b retry=100",
         "node=b generation=2 start"},
    };

    scene_check(BASE, rows, DC_LEN(rows), plan);
}

TEST(workers_belong_to_one_generation)
{
    static const struct scene_case rows[] = {
        {"a running worker", "", "node=w READABLE wake=105"},
        {"a stale worker that is gone", "w.stale=true", "node=none"},
        {"a stale worker that remains", "w.stale=true w.remains=true",
         "node=none remove-worker"},
        {"the volume was written to", "written=true", "node=none"},
        {"the worker has stopped it", "stopped=true", "node=none"},
        {"a restart while the pod waits", "restarted=true w.waits=true", "node=a"},
        {"a restart while the pod runs", "restarted=true", "node=w start unknown wake=96"},
        {"no pod yet", "w.none=true", "node=a create-worker"},
        {"the clone is not ready", "w.none=true w.cloning=true",
         "node=a create-worker Starting"},
        {"creating the pod backs off", BACKOFF "w.none=true", "node=a F wake=101"},
        {"the pod is terminating", "w.deleting=true", "node=a Starting"},
        {"a terminating pod after a failure", BACKOFF "w.deleting=true", "node=a F wake=101"},
        {"a pod that the status does not list", "node=null", "node=none replace-pod"},
        {"an outdated pod", "w.outdated=true", "node=a replace-pod"},
        {"the pod has exited", BACKOFF "w.ended=true", "node=a replace-pod F wake=101"},
        {"the pod is starting", "w.waits=true", "node=a"},
        {"the pod cannot start", "w.waits=true w.reason=R", "node=a R"},
        {"a pod of the next generation", "node=null w.generation=2 stopped=true",
         "node=w generation=2 start"},
    };

    scene_check(BASE "worker=true w.generation=1", rows, DC_LEN(rows), plan);
}

TEST(a_generation_has_one_reader_pod)
{
    static const struct scene_case rows[] = {
        {"both pods run", "", "node=w READABLE wake=105"},
        {"the reader is lost", "r.starting=true", "node=none"},
        {"the reader was replaced", "r.replaced=true", "node=none"},
        {"the worker is lost", "w.none=true", "node=none"},
        {"the worker is from an earlier generation", "w.generation=0",
         "node=w READABLE wake=105"},
        {"the worker starts before the reader is ready",
         "node=null w.none=true r.starting=true", "node=none create-worker"},
        {"the worker is ready first", NEXT "r.starting=true", "node=none Starting"},
        {"the reader is slow", NEXT "r.starting=true r.message=!",
         "node=none Starting explained"},
        {"the reader is blocked", NEXT "r.blocked=true r.message=!",
         "node=none ReaderBlocked explained"},
        {"the request has changed", NEXT "r.blocked=true r.unrequested=true",
         "node=none create-worker"},
        {"both pods are ready", NEXT, "node=w generation=2 start"},
        {"a failed job leaves its pod usable", "node=null stopped=true",
         "node=w generation=2 start"},
        {"a failed job backs off", BACKOFF "node=null stopped=true", "node=none F wake=101"},
        {"a job that may still run", "node=null", "node=none replace-pod"},
        {"a worker that does not respond", "node=null stopped=true failure=WorkerUnreachable",
         "node=none replace-pod"},
        {"a worker with a volume is not used again", "node=null stopped=true reader=false",
         "node=none replace-pod"},
    };

    scene_check(BASE "worker=true reader=true w.generation=1", rows, DC_LEN(rows), plan);
}

TEST(exports_are_released_before_they_are_deleted)
{
    static const struct scene_case rows[] = {
        {"an agent has the volume", "", "node=a stop wake=100"},
        {"the agent has released it", "stopped=true", "node=none delete-export wake=100"},
        {"the node is gone", "gone=true", "node=none delete-export wake=100"},
        {"the agent is not ready", "unready=true", "node=a delete-export wake=100"},
        {"not expired yet", "node=null expires=101", "node=none wake=101"},
        {"a worker remains", "worker=true w.remains=true", "node=none remove-worker wake=100"},
    };

    scene_check(BASE "expires=100", rows, DC_LEN(rows), plan);
}

TEST(agents_read_attached_volumes_only_under_a_lock)
{
    static const struct scene_case rows[] = {
        {"no lock yet", "lock=none node=null choice=b",
         "node=b generation=2 lock Starting wake=130"},
        {"another export has the lock", "lock=busy restarted=true",
         "node=a Starting queued wake=130"},
        {"attaching", "lock=attaching restarted=true", "node=a Starting wake=130"},
        {"attaching fails", "lock=attaching restarted=true error=no!",
         "node=a AttachFailed explained wake=130"},
        {"attached", "lock=attached restarted=true", "node=a start unknown wake=96"},
        {"the agent has started without a lock", "lock=attaching attaching=true",
         "node=a stop Starting wake=130"},
        {"the lock is on another node", "lock=misplaced restarted=true",
         "node=a stop Starting wake=130"},
        {"a pod has come first", "lock=attaching pod=db", "node=a stop SourceInUse"},
        {"the agent has stopped", "lock=attached stopped=true", "node=none"},
        {"a misplaced lock is released", "lock=misplaced node=null choice=b",
         "node=none unlock"},
        {"a worker needs no lock", "lock=misplaced worker=true w.waits=true w.generation=1",
         "node=a unlock"},
        {"an old lock is being released", "lock=releasing node=null choice=b",
         "node=b generation=2 Starting wake=130"},
    };

    scene_check(BASE, rows, DC_LEN(rows), plan);
}

TEST(a_live_volume_waits_for_the_hooks_once_its_pods_run)
{
    static const struct scene_case rows[] = {
        {"the reader pod is starting", "r.starting=true", "node=none Starting"},
        {"it is ready", "", "node=none Starting is_prepared"},
        {"the hooks have run", "hooks=false", "node=w generation=2 start"},
    };

    scene_check(BASE NEXT "worker=true reader=true hooks=true ", rows, DC_LEN(rows), plan);
}
