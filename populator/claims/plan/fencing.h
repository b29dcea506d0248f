// SPDX-License-Identifier: Apache-2.0
/*
 * plan/fencing.h - decides whether a volume's last writer may still be writing. A volume must
 * never have two writers (invariant I2).
 */
#pragma once
#include "plan/observed.h"

struct dc_fencing_facts {
    /* The writer's node exists, and is not tainted out-of-service. */
    bool node_is_in_service;
    /* The writer's node is ready and reachable. */
    bool node_is_up;
    /* The temporary PVC records that a worker pod was allowed to write. */
    bool pod_has_run;
    /* Detaching the volume cuts off even a node that does not respond. */
    bool detach_stops_writes;
    /* The PV's access modes do not include ReadWriteMany. */
    bool attaches_to_one_node;
};

/* Whether the writer on `o->writer.node` has vanished without confirming that it stopped. */
bool dc_is_writer_lost(const struct dc_observed *o, const struct dc_fencing_facts *f);

/* Whether a lost writer is certain to be stopped before another node can write. */
bool dc_can_fence_writer(const struct dc_observed *o, const struct dc_fencing_facts *f);

/*
 * Whether the fill has failed, and no try has stored any data. `earlier_tries_were_empty` must
 * come from the temporary PVC, because a try that fails early does not report older data.
 */
bool dc_is_nothing_stored(const struct dc_obs_fill *fill, bool earlier_tries_were_empty);
