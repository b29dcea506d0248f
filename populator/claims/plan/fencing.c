// SPDX-License-Identifier: Apache-2.0
/* plan/fencing.c - the rules for giving a volume to another writer, or giving it up. */
#include "plan/fencing.h"

#include "plan/steps.h"

bool dc_is_writer_lost(const struct dc_observed *o, const struct dc_fencing_facts *f)
{
    if (!plan_has_text(o->writer.node) || !plan_has_text(o->temporary_pvc.volume_name))
        return false;
    if (!dc_writer_is_pod(o->temporary_pvc.route.writer) ||
        plan_text_equals(o->worker.node, o->writer.node))
        return !f->node_is_in_service;
    /* The pod has left its node. If kubelet is down, the pod must have been force-deleted. */
    if (f->pod_has_run)
        return !f->node_is_in_service || !f->node_is_up;
    return !f->node_is_in_service && o->worker.state == DC_WORKER_NONE;
}

/* Kubernetes attaches a ReadWriteMany volume to a second node without waiting for a detach. */
bool dc_can_fence_writer(const struct dc_observed *o, const struct dc_fencing_facts *f)
{
    return o->attachment.needed && f->detach_stops_writes && f->attaches_to_one_node;
}

/* An agent that has restarted does not report what it stored before. */
bool dc_is_nothing_stored(const struct dc_obs_fill *fill, bool earlier_tries_were_empty)
{
    return fill->state == DC_FILL_FAILED && !fill->restarted && fill->durable_bytes == 0 &&
           fill->use == DC_USE_WRITES && earlier_tries_were_empty;
}
