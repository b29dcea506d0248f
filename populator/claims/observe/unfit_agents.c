// SPDX-License-Identifier: Apache-2.0
/* observe/unfit_agents.c - keeps work away from agents that cannot do it. */
#include "observe/unfit_agents.h"

#include "runtime/frame/caches.h"
#include "shared/agent_client/agent_bundles.h"
#include "shared/volumes/node_selection.h"
#include "shared/worker_pod/worker_pod.h"

bool dc_must_avoid_agents(struct dc_view *view, struct dc_entry *e,
                          const struct dc_observation *s, const char *bundle, const char *node)
{
    const struct dc_node_requirements any = {
        .driver = "", .placement = s->placement, .bundle = bundle, .after = ""};

    e->avoids_agents |= e->probe.cause.problem == DC_PROBLEM_NEEDS_WORKER ||
                        e->fill.cause.problem == DC_PROBLEM_NEEDS_WORKER;
    if (!e->avoids_agents && json_object_size(json_object_get(
                                 dc_caches_unsandboxed_nodes(view->caches), bundle)) == 0)
        return false;
    return dc_worker_template(view) &&
           (e->avoids_agents ||
            dc_agent_lacks_sandbox(view, bundle, node[0] ? node : dc_choose_node(view, &any)));
}

bool dc_observe_unfit_agents(struct dc_view *view, struct dc_entry *e, struct dc_observation *s)
{
    struct dc_obs_class *class = &s->observed.class;

    if (!dc_must_avoid_agents(view, e, s, dc_get_driver_bundle(view, class->provisioner),
                              s->observed.claim.selected_node))
        return false;
    class->has_unfit_agent = class->direct;
    class->direct = false;
    return true;
}
