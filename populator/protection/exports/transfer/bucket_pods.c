// SPDX-License-Identifier: Apache-2.0
/* exports/transfer/bucket_pods.c - keeps a call pod for as long as calls to buckets need it. */
#include "exports/transfer/bucket_pods.h"

#include <stdio.h>

#include "base/num.h"
#include "runtime/schedule/schedule.h"
#include "shared/worker_pod/call_pod.h"

#define NAME_PREFIX "bucket-"
/* Longer than the longest back-off of an export that waits for the pod. */
#define WANTED_MS 90000u

struct bucket_pod {
    struct dc_call_pod pod; /* Must be the first member. */
    uint64_t wanted_until_ms;
    unsigned calls;
    uint64_t deadline_ms; /* By when those calls have ended. */
};

bool dc_ex_acquire_bucket_pod(struct dc_view *v, const char *ns, uint32_t timeout_ms,
                              struct dc_agent_pod *ret, struct dc_ex_failure *failure,
                              struct dc_outcome *out)
{
    const struct dc_ex_context *c = v->context;
    struct bucket_pod *p = dc_wake_or_add(c->work, &dc_ex_bucket_pod_reconciler, ns);
    char text[sizeof failure->text];

    if (dc_call_pod_acquire(v, &p->pod, ret)) {
        p->calls++;
        p->deadline_ms = DC_MAX(p->deadline_ms, v->now_ms + timeout_ms);
        return true;
    }
    p->wanted_until_ms = v->now_ms + WANTED_MS;
    if (p->pod.reason) {
        (void)snprintf(text, sizeof text,
                       "waiting for the worker pod that calls the bucket: %.350s",
                       p->pod.message);
        dc_ex_fail_step(failure, v, p->pod.reason, text, out);
    } else {
        dc_view_subscribe(v, ns);
        dc_wake_in(out, WANTED_MS / 2);
    }
    return false;
}

void dc_ex_release_bucket_pod(const struct dc_view *v, const char *ns)
{
    const struct dc_ex_context *c = v->context;
    struct bucket_pod *p = dc_work_state(c->work, &dc_ex_bucket_pod_reconciler, ns);

    if (p && p->calls > 0)
        p->calls--;
}

static void reconcile_bucket_pod(struct dc_view *v, const json_t *object, void *state,
                                 struct dc_outcome *out)
{
    const struct dc_ex_context *c = v->context;
    struct bucket_pod *p = state;

    (void)object;
    if (v->now_ms >= p->deadline_ms)
        p->calls = 0;
    dc_call_pod_reconcile(
        v, &p->pod,
        (struct dc_call_pod_user){NAME_PREFIX, c->work, c->agents,
                                  p->calls > 0 || v->now_ms < p->wanted_until_ms},
        out);
}

static void add_pod_owner(const struct dc_runtime_config *config, const json_t *pod,
                          struct dc_keys *ret)
{
    dc_call_pod_add_owner(config, pod, NAME_PREFIX, ret);
}

static const struct dc_owned owned[] = {{DC_KUBE_POD, add_pod_owner}};

const struct dc_reconciler dc_ex_bucket_pod_reconciler = {
    .kind = DC_KUBE_POD,
    .selects = dc_call_pod_select_nothing,
    .outlives = true,
    .owned = owned,
    .n_owned = DC_LEN(owned),
    .log_key = "ns",
    .state_size = sizeof(struct bucket_pod),
    .clear = dc_call_pod_clear,
    .reconcile = reconcile_bucket_pod,
};
