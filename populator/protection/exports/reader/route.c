// SPDX-License-Identifier: Apache-2.0
/*
 * exports/reader/route.c - chooses between an agent and the three ways in which a worker pod
 * gets at a volume.
 *
 * An attempt keeps its route while any of its objects exists. Later attempts choose again, and
 * may use the recorded route even if the storage counts as untested.
 */
#include "exports/reader/route.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "exports/backups/backup_list.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/drivers.h"
#include "shared/source_spec/credentials.h"
#include "shared/volumes/clone_source_pvc.h"
#include "shared/volumes/device_clone.h"
#include "shared/volumes/new_pv_binding.h"
#include "shared/volumes/node_selection.h"
#include "shared/volumes/read_lock.h"
#include "shared/volumes/upgrade_exception.h"

/* --- The choice --- */

enum dc_ex_route dc_ex_choose_route(const struct dc_ex_route_facts *f)
{
    const bool can_snapshot = f->allows_snapshot && !f->snapshot_failed;
    /* As with imports, a driver that is explicitly in direct mode waits for its agents. */
    const bool awaits_agent =
        f->allows_agent && (f->permitted.mode == DC_MODE_LISTED || !f->has_template);

    if (f->permitted.duplicate_pv && (f->has_agent || awaits_agent))
        return DC_EX_BY_AGENT;
    if (f->permitted.duplicate_pv)
        return f->device_clone_failed && !f->reader_failed ? DC_EX_BY_READER
                                                           : DC_EX_BY_DUPLICATE;
    /* Attaching keeps pods away from a volume, which matters only for a user's PVC. */
    if (f->has_agent && (!f->needs_attach || f->is_copy || !can_snapshot))
        return DC_EX_BY_AGENT;
    /* On untested storage, a reader pod saves copying a temporary copy again. */
    if (can_snapshot &&
        (!f->is_copy || f->permitted.read_lock || f->has_snapshot || f->reader_failed))
        return DC_EX_BY_SNAPSHOT;
    if (awaits_agent)
        return DC_EX_BY_AGENT;
    /* A snapshot that has timed out may still become ready. */
    return f->reader_failed && f->allows_snapshot ? DC_EX_BY_SNAPSHOT : DC_EX_BY_READER;
}

/* --- The facts --- */

/* An upgrade replaces the agent's pod, so its successor is tried again. */
static bool has_unfit_agent(struct dc_view *v, const struct dc_ex_memory *m)
{
    return m->unfit_agent_uid[0] && dc_view_by_uid(v, DC_KUBE_POD, m->unfit_agent_uid);
}

/* Returns why the driver needs a worker pod, or NULL if a node agent can read the volume. */
static const char *find_obstacle(struct dc_view *v, const struct dc_ex_volume *volume,
                                 const struct dc_permitted_routes *permitted)
{
    const struct dc_ex_context *c = v->context;
    const bool needs_attach = dc_attach_needed(v, volume->volume);
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];

    if (permitted->mode == DC_MODE_WORKER)
        return "is not enabled for direct mode";
    if (permitted->mode == DC_MODE_KNOWN && volume->memory->refused)
        return "has rejected the node agent";
    if (has_unfit_agent(v, volume->memory) && dc_worker_template(v))
        return "has an agent that lacks a sandbox or a feature";
    if (needs_attach && !permitted->read_lock)
        return "requires VolumeAttachments";
    if (needs_attach && dc_work_runtime(c->work)->lacks_read_fence)
        return "needs the missing admission policy " DC_READ_FENCE_POLICY;
    return dc_add_volume_secret_refs(volume->volume, true, needs, 0) > 0 ? "needs Secrets"
                                                                         : NULL;
}

static struct dc_permitted_routes get_permitted(struct dc_view *v,
                                                const struct dc_ex_volume *volume)
{
    const struct dc_ex_context *c = v->context;
    const enum dc_ex_route recorded = volume->memory->route;
    struct dc_permitted_routes permitted = dc_get_permitted_routes(
        v, c->settings, volume->volume, volume->kept_route || recorded == DC_EX_BY_AGENT);

    permitted.duplicate_pv = dc_may_duplicate_volume(
        v, volume->volume, volume->kept_route || recorded == DC_EX_BY_DUPLICATE);
    return permitted;
}

static const char *choose_agent_node(struct dc_view *v, const struct dc_ex_volume *volume)
{
    const char *failed = volume->memory->failed_node;
    const struct dc_node_requirements needs = {
        .driver = dc_json_text_or_empty(volume->volume, "spec.csi.driver"),
        .bundle = volume->bundle,
        .volume = volume->volume,
        .after = failed,
        .spread = failed[0] ? NULL : volume->id};

    return dc_choose_node(v, &needs);
}

/* Also sets observed.choice. */
static enum dc_ex_route choose_permitted_route(struct dc_view *v, struct dc_ex_volume *volume)
{
    struct dc_ex_route_facts f = {.permitted = get_permitted(v, volume),
                                  .needs_attach = dc_attach_needed(v, volume->volume),
                                  .has_template = dc_worker_template(v) != NULL,
                                  .is_copy = dc_ex_reads_copy(volume),
                                  .has_snapshot =
                                      dc_device_snapshot_find(v, volume->worker.claim) != NULL,
                                  .snapshot_failed = volume->memory->snapshot_failed,
                                  .device_clone_failed = volume->memory->device_clone_failed,
                                  .reader_failed = volume->memory->reader.problem[0]};

    f.allows_agent = !find_obstacle(v, volume, &f.permitted);
    volume->observed.choice = f.allows_agent ? choose_agent_node(v, volume) : "";
    f.has_agent = volume->observed.choice[0];
    f.allows_snapshot = !f.permitted.duplicate_pv && f.has_template &&
                        !dc_device_clone_explain_no_snapshot(v, volume->volume);
    return dc_ex_choose_route(&f);
}

/* A schedule from an earlier release returns to its old route if all others have failed. */
static enum dc_ex_route choose_route(const struct dc_ex_export *x, struct dc_ex_volume *volume)
{
    /* Only the kubelet can mount a volume beside the pods that use it. */
    if (volume->live_uid)
        return DC_EX_BY_READER;
    const struct dc_ex_memory *m = volume->memory;
    const enum dc_ex_route route = choose_permitted_route(x->view, volume);
    const bool has_failed =
        route == DC_EX_BY_READER || (route == DC_EX_BY_SNAPSHOT && m->snapshot_failed);

    if (volume->kept_route || !m->reader.problem[0] || !has_failed ||
        !dc_export_keeps_route(x->view, dc_ex_find_owner(x->view, x->object), volume->volume))
        return route;
    volume->kept_route = m->reader.problem;
    const enum dc_ex_route kept = choose_permitted_route(x->view, volume);

    if (kept == route)
        volume->kept_route = NULL;
    return kept;
}

/* --- The route in use --- */

static const char *const route_names[] = {[DC_EX_BY_AGENT] = "Agent",
                                          [DC_EX_BY_DUPLICATE] = "DuplicatePV",
                                          [DC_EX_BY_SNAPSHOT] = "Snapshot",
                                          [DC_EX_BY_READER] = "ReaderPod"};

const char *dc_ex_route_name(enum dc_ex_route route)
{
    return route_names[route];
}

static enum dc_ex_route parse_route(const json_t *server)
{
    for (size_t i = DC_EX_BY_AGENT; i < DC_LEN(route_names); i++)
        if (dc_json_text_is(server, "route", route_names[i]))
            return (enum dc_ex_route)i;
    return DC_EX_NO_ROUTE;
}

/* A placeholder alone does not show the route, because two routes begin with one. */
static enum dc_ex_route find_current_route(const json_t *server,
                                           const struct dc_ex_volume *volume)
{
    const json_t *claim = volume->worker.claim;

    if (volume->observed.node[0] && !dc_json_str(server, "worker"))
        return DC_EX_BY_AGENT;
    if (volume->worker.volume || (claim && !dc_placeholder_get_origin(claim)))
        return DC_EX_BY_DUPLICATE;
    if (volume->reader.state != DC_READER_NONE)
        return DC_EX_BY_READER;
    return claim && volume->worker.pod ? DC_EX_BY_SNAPSHOT : DC_EX_NO_ROUTE;
}

/* Whether the placeholder has to be deleted before the route `chosen` can begin. */
static bool is_placeholder_in_the_way(struct dc_view *v, const struct dc_ex_volume *volume,
                                      enum dc_ex_route chosen)
{
    if (volume->route == DC_EX_BY_READER)
        return chosen != DC_EX_BY_READER;
    if (chosen == DC_EX_BY_READER)
        return dc_device_snapshot_find(v, volume->worker.claim) != NULL;
    return volume->worker.claim && chosen != DC_EX_BY_SNAPSHOT;
}

static void explain_missing_template(struct dc_view *v, struct dc_ex_volume *volume)
{
    const char *driver = dc_json_str(volume->volume, "spec.csi.driver");
    const struct dc_permitted_routes permitted = get_permitted(v, volume);
    const char *obstacle = find_obstacle(v, volume, &permitted);

    if (obstacle)
        (void)snprintf(volume->unsupported, sizeof volume->unsupported,
                       "its driver %.64s %s, and there is no PodTemplate " DC_WORKER_TEMPLATE
                       " for a worker pod: an administrator has to install it",
                       driver ? driver : "without CSI", obstacle);
}

bool dc_ex_must_share_device(const struct dc_ex_memory *m)
{
    return m->device_clone_failed && m->reader.problem[0];
}

void dc_ex_observe_route(const struct dc_ex_export *x, const json_t *server,
                         struct dc_ex_volume *volume)
{
    struct dc_ex_memory *m = volume->memory;
    struct dc_ex_observed *o = &volume->observed;

    volume->kept_route = dc_json_str(server, "keptRoute");
    volume->route = find_current_route(server, volume);
    if (volume->route && (o->node[0] || volume->route == DC_EX_BY_DUPLICATE))
        m->route = volume->route;
    else if (!m->route)
        m->route = parse_route(server);
    if (volume->reader.state == DC_READER_BLOCKED)
        (void)snprintf(m->reader.problem, sizeof m->reader.problem, "%s",
                       volume->reader.message);
    if (o->bound &&
        (!volume->route || (volume->route == DC_EX_BY_READER && m->reader.problem[0]))) {
        const enum dc_ex_route chosen = choose_route(x, volume);

        o->worker.stale = is_placeholder_in_the_way(x->view, volume, chosen);
        if (!volume->route)
            volume->route = chosen;
        else if (o->worker.stale) /* The reader's error does not concern the next route. */
            dc_ex_forget_failure(&m->failure);
    }
    if (volume->route == DC_EX_BY_DUPLICATE && m->device_clone_failed &&
        !dc_ex_must_share_device(m))
        o->worker.stale = true;
    o->worker.wanted = o->worker.remains || (o->node[0] ? volume->route != DC_EX_BY_AGENT
                                                        : volume->route > DC_EX_BY_AGENT);
    if (o->bound && o->worker.wanted && !o->unsupported[0] && !dc_worker_template(x->view))
        explain_missing_template(x->view, volume);
}

/*
 * A temporary volume can be mounted writable. A user's volume is mounted writable only if its
 * journal would otherwise not be replayed. A live one never is, because the kubelet would then
 * relabel it for SELinux, and lock the workload out.
 */
bool dc_ex_needs_journal_replay(const struct dc_ex_volume *volume)
{
    if (volume->live_uid)
        return false;
    return (volume->snapshot[0] && !dc_is_read_only(volume->volume)) ||
           dc_driver_traits(dc_json_text_or_empty(volume->volume, "spec.csi.driver"))
                   ->replays_journal == DC_TRAIT_NO ||
           strcmp(volume->observed.failure, dc_err_reason(DC_NOT_REPLAYED)) == 0;
}
