// SPDX-License-Identifier: Apache-2.0
/*
 * claims/observe_worker.c - what a worker pod tells of itself, as the plan sees it.
 *
 * Two pods are seen as one, which is as well as the worse of them.
 */
#include <stdio.h>
#include <string.h>

#include "agents/worker.h"
#include "base/json.h"
#include "base/num.h"
#include "claims/clone.h"
#include "claims/observe.h"
#include "claims/worker_share.h"

static void set_reason(struct dc_observation *s, const char *reason, const char *message)
{
    (void)snprintf(s->why, sizeof s->why, "%s", message);
    s->observed.worker.reason = reason;
    s->observed.worker.message = s->why;
}

/* From the first look at a pod that goes its grace is counted. */
static uint64_t overdue_ms(const json_t *pod, uint64_t now_ms, struct dc_worker_findings *m)
{
    const char *uid = dc_json_text_or_empty(pod, "metadata.uid");
    int64_t grace_s = dc_json_int(pod, "metadata.deletionGracePeriodSeconds");

    if (strcmp(m->going, uid) != 0) {
        (void)snprintf(m->going, sizeof m->going, "%s", uid);
        m->overdue_ms = now_ms + (uint64_t)DC_MAX(grace_s, 0) * 1000;
    }
    return m->overdue_ms;
}

/* --- One pod for several claims --- */

json_t *dc_worker_find_shared(const struct dc_caches *caches, const char *uid)
{
    for (void *it = dc_kube_cache_first(caches->workers); it;
         it = dc_kube_cache_next(caches->workers, it)) {
        if (!dc_kube_cache_mentions(it, uid))
            continue;
        json_t *pod = dc_kube_cache_object(it);
        const char *first, *at = NULL;
        char member[DC_UID_SIZE];

        if (!dc_is_ours(pod, &first) || strcmp(first, uid) == 0)
            continue; /* by its name it is found already */
        while (dc_shared_snapshot_next_claim(pod, &at, member))
            if (strcmp(member, uid) == 0)
                return pod;
    }
    return NULL;
}

bool dc_worker_has_volume(const json_t *pod, const char *hidden_uid)
{
    static const char *const lists[][2] = {{"volumeMounts", "mountPath"},
                                           {"volumeDevices", "devicePath"}};
    const json_t *container = json_array_get(dc_json_at(pod, "spec.containers"), 0), *item;
    size_t i;

    for (size_t l = 0; l < DC_LEN(lists); l++) {
        json_array_foreach (json_object_get(container, lists[l][0]), i, item) {
            const char *name = strrchr(dc_json_text_or_empty(item, lists[l][1]), '/');

            if (name && hidden_uid[0] && strcmp(name + 1, hidden_uid) == 0)
                return true;
        }
    }
    return false;
}

/* For whom it was made, and whether it has begun. */
static void observe_pod(struct dc_observation *s, struct dc_entry *e, const json_t *pod)
{
    const char *of = dc_json_label(pod, DC_LABEL_HIDDEN_CLAIM_UID);
    struct dc_obs_worker *w = &s->observed.worker;

    w->current = (of && strcmp(of, s->observed.hidden.uid) == 0) ||
                 dc_worker_has_volume(pod, s->observed.hidden.uid);
    w->deleting = dc_json_is_deleting(pod);
    w->started = dc_worker_has_started(pod);
    w->generation = dc_worker_generation(pod);
    w->name = dc_json_text_or_empty(pod, "metadata.name");
    w->node = dc_json_text_or_empty(pod, "spec.nodeName");
    if (w->deleting)
        w->overdue_ms = overdue_ms(pod, s->observed.now_ms, &e->worker);
}

/* How it is. */
static void observe_state(struct dc_observation *s, const struct dc_entry *e, const json_t *pod)
{
    struct dc_obs_worker *w = &s->observed.worker;
    const char *uid = dc_json_text_or_empty(pod, "metadata.uid");
    struct dc_worker_report report;

    dc_worker_report(pod, s->template,
                     e->problem && strcmp(e->problem_of, uid) == 0 ? e->problem : NULL,
                     &report);
    w->state = report.state;
    w->outdated = report.outdated;
    if (report.reason[0])
        set_reason(s, report.reason, report.message);
}

/* --- Two pods --- */

static bool is_worse(const json_t *pod, const json_t *other)
{
    static const int badness[] = {
        [DC_WORKER_RUNS] = 0, [DC_WORKER_WAITS] = 1, [DC_WORKER_ENDED] = 2};

    return badness[dc_worker_state_of(pod)] > badness[dc_worker_state_of(other)];
}

/* One of them was deleted, and the other is of no use without it. */
static void observe_half_deleted(struct dc_observation *s)
{
    s->observed.worker.state = DC_WORKER_ENDED;
    set_reason(s, "WorkerDeleted", "one of the two pods that copy was deleted");
}

void dc_observe_worker(struct dc_observation *s, struct dc_entry *e)
{
    s->observed.worker = (struct dc_obs_worker){.possible = s->template != NULL,
                                                .regroups = dc_worker_regroups(s->template),
                                                .name = "",
                                                .node = "",
                                                .reason = "",
                                                .message = "",
                                                .ended_ms = e->worker.ended_ms};
    struct dc_obs_worker *w = &s->observed.worker;
    const json_t *pod = s->worker ? s->worker : s->export_pod, *export_pod = s->export_pod;

    if (!pod)
        return;
    observe_pod(s, e, pod);
    observe_state(s, e,
                  s->worker && export_pod && is_worse(export_pod, pod) ? export_pod : pod);
    w->half = s->worker && !export_pod && s->observed.hidden.two_pods;
    bool twice = s->worker && export_pod && !s->observed.hidden.two_pods;
    if (!s->worker || twice ||
        (export_pod && dc_json_is_deleting(export_pod) != dc_json_is_deleting(pod)))
        observe_half_deleted(s);
    w->deleting = w->deleting && (!export_pod || dc_json_is_deleting(export_pod));
}
