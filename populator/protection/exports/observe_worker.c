// SPDX-License-Identifier: Apache-2.0
/* exports/observe_worker.c - see observe_worker.h. */
#include "exports/observe_worker.h"

#include <stdio.h>
#include <string.h>

#include "agents/copy_source.h"
#include "agents/pods.h"
#include "agents/worker.h"
#include "base/clock.h"
#include "base/num.h"

/* What kubelet says of a pod that waits; NULL: nothing. */
static const char *find_problem(const struct dc_kube_cache *events, const json_t *pod)
{
    for (void *it = dc_kube_cache_first(events); it; it = dc_kube_cache_next(events, it)) {
        const json_t *event = dc_kube_cache_object(it);

        if (dc_is_problem(event) && dc_json_text_is(event, "involvedObject.uid",
                                                    dc_json_text_or_empty(pod, "metadata.uid")))
            return dc_json_str(event, "message");
    }
    return NULL;
}

/* Certificates of its pods are younger than the claim, and go with it. */
static bool is_old(const struct dc_ex_context *c, const json_t *claim, int64_t now_s)
{
    int64_t created_ms = 0;

    return dc_clock_parse(dc_json_text_or_empty(claim, "metadata.creationTimestamp"),
                          &created_ms) &&
           now_s - created_ms / 1000 > (int64_t)(c->certificate_s * 3 / 4);
}

struct dc_device_clone_spec dc_ex_device_clone(const struct dc_ex_context *c,
                                               const struct dc_ex_observation *s)
{
    const struct dc_ex_observed *o = &s->observed;

    /* No pod of the user comes for the claim that was made from a snapshot. */
    return (struct dc_device_clone_spec){.caches = &c->caches,
                                         .problems = c->problems,
                                         .claim = s->worker.claim,
                                         .volume = o->snapshot[0] ? NULL : s->volume,
                                         .now_ms = o->now_s * 1000,
                                         .generation =
                                             o->node[0] ? o->generation : o->generation + 1};
}

/* A clone that has been served, of a claim that was written since; or nobody has watched who used it. */
static bool is_clone_outdated(const struct dc_ex_context *c, const struct dc_ex_observation *s)
{
    const struct dc_ex_observed *o = &s->observed;
    const json_t *clone = dc_device_clone_find(&c->caches, s->worker.claim);
    bool unwatched =
        o->served == DC_EX_UNKNOWN && dc_worker_state_of(s->worker.pod) != DC_WORKER_RUNS;

    return clone && dc_worker_generation(clone) <= o->generation && (o->outdated || unwatched);
}

static bool is_stale(const struct dc_ex_context *c, const struct dc_ex_observation *s)
{
    const json_t *claim = s->worker.claim, *volume = s->worker.volume;
    const char *of = dc_json_annotation(volume, DC_NOTE_SECOND_VOLUME_OF);

    if (volume &&
        (dc_json_is_deleting(volume) || dc_json_text_is(volume, "status.phase", "Released") ||
         !dc_json_text_is(s->volume, "metadata.name", of ? of : "")))
        return true;
    if (!claim)
        return s->worker.pod || s->observed.node[0];
    return dc_json_is_deleting(claim) || dc_json_text_is(claim, "status.phase", "Lost") ||
           is_old(c, claim, s->observed.now_s) || is_clone_outdated(c, s);
}

static void observe_pod(const struct dc_ex_context *c, struct dc_ex_observation *s)
{
    const json_t *pod = s->worker.pod;
    struct dc_ex_worker *w = &s->observed.worker;
    const bool waits = dc_worker_state_of(pod) == DC_WORKER_WAITS;

    dc_worker_report(pod, dc_worker_template(c->caches.templates),
                     waits ? find_problem(c->problems, pod) : NULL, &s->worker.report);
    w->state = s->worker.report.state;
    w->outdated = s->worker.report.outdated;
    w->reason = s->worker.report.reason;
    w->message = s->worker.report.message;
    w->going = dc_json_is_deleting(pod);
    w->generation = dc_worker_generation(pod);
    w->node = dc_json_text_or_empty(pod, "spec.nodeName");
    s->observed.agent_ready = dc_worker_pod_runs(pod, &s->agent);
}

void dc_ex_observe_worker(const struct dc_ex_context *c, struct dc_ex_observation *s)
{
    struct dc_ex_worker *w = &s->observed.worker;
    char volume[sizeof DC_SECOND_VOLUME_PREFIX + DC_EX_ID_SIZE];

    (void)snprintf(volume, sizeof volume, DC_SECOND_VOLUME_PREFIX "%s", s->id);
    s->worker.pod = dc_kube_cache_get(c->caches.workers, c->config.volumes_ns, s->id);
    s->worker.claim = dc_kube_cache_get(c->worker_claims, c->config.volumes_ns, s->id);
    s->worker.volume = dc_kube_cache_get(c->worker_volumes, NULL, volume);
    const json_t *const all[] = {s->worker.pod, s->worker.claim, s->worker.volume};

    w->node = w->reason = w->message = "";
    for (size_t i = 0; i < DC_LEN(all); i++) {
        w->wanted = w->wanted || all[i];
        w->removable = w->removable || (all[i] && !dc_json_is_deleting(all[i]));
    }
    w->stale = w->wanted && is_stale(c, s);
    if (s->worker.pod)
        observe_pod(c, s);
}
