// SPDX-License-Identifier: Apache-2.0
/* observe/reader.c - collects the facts for plan/plan_reader.c. */
#include "observe/reader.h"

#include <stdio.h>
#include <string.h>

#include "runtime/move_names.h"
#include "runtime/storage/traits.h"
#include "shared/reader_pod/reader_request.h"
#include "shared/volumes/class_traits.h"
#include "shared/volumes/clone_source_pvc.h"
#include "shared/volumes/node_selection.h"
#include "shared/volumes/operation_copy.h"
#include "shared/volumes/permitted_routes.h"
#include "shared/volumes/upgrade_exception.h"

/* --- Routes that stay permitted --- */

void dc_observe_kept_route(struct dc_view *view, struct dc_entry *e,
                           const struct dc_observation *s)
{
    if (e->kept_route || !dc_json_annotation(s->claim, DC_ANNOTATION_COPY_PAUSED))
        return;
    const struct dc_reader_report report = dc_reader_observe(view, s->temporary_pvc);
    struct dc_reader_request request;

    if (report.state != DC_READER_BLOCKED)
        return;
    (void)dc_reader_get_request(view, s->temporary_pvc, &request);
    const json_t *source = dc_view_by_uid(view, DC_KUBE_PVC, request.claim_uid);
    const json_t *volume =
        dc_view_get(view, DC_KUBE_PV, NULL, dc_json_str(source, "spec.volumeName"));

    if (dc_clone_keeps_route(view, s->claim, volume))
        dc_text_set(&e->kept_route, report.message);
}

bool dc_keeps_former_route(const struct dc_observation *s)
{
    return s->entry->kept_route ||
           dc_json_annotation(s->temporary_pvc, DC_ANNOTATION_KEPT_ROUTE);
}

bool dc_is_direct_mode_established(const struct dc_observation *s)
{
    return s->observed.temporary_pvc.route.writer == DC_WRITER_AGENT ||
           dc_keeps_former_route(s);
}

bool dc_is_duplicate_established(const struct dc_observation *s)
{
    const struct dc_observed *o = &s->observed;
    char duplicate_name[DC_DUPLICATE_PV_NAME_SIZE];

    return o->copy_source.duplicate_pv_of[0] ||
           strcmp(o->temporary_pvc.copied,
                  dc_duplicate_pv_name(o->claim.uid, duplicate_name)) == 0 ||
           dc_keeps_former_route(s);
}

/* --- Users of the source --- */

bool dc_copy_keeps_readers(struct dc_view *view, const struct dc_observation *s)
{
    const struct dc_obs_origin *o = &s->observed.origin;
    const json_t *volume =
        dc_find_operation_copy(view, s->claim, DC_KUBE_WORKLOADSNAPSHOT).volume;

    return o->exact && json_object_get(volume, "keepsReaders") &&
           strcmp(o->ns, dc_namespace(s->claim)) == 0 &&
           dc_json_text_is(volume, "claimName", o->name);
}

/*
 * Readers share a PVC with each other, but yield to a pod that waits for it. All other routes
 * wait for a reader as for any pod.
 */
static void observe_further_users(struct dc_view *view, struct dc_observation *s)
{
    struct dc_obs_origin *o = &s->observed.origin;

    if (!o->exists || o->snapshot || o->user[0] || dc_copy_keeps_readers(view, s))
        return;
    const bool uses_reader = s->temporary_pvc ? s->observed.temporary_pvc.route.writer ==
                                                    DC_WRITER_WORKER_WITH_READER
                                              : dc_copy_needs_reader(&s->observed);
    const json_t *pod = uses_reader ? dc_reader_find_blocked_pod(view, s->origin)
                                    : dc_find_pod_mounting_claim(view, o->ns, o->name);

    if (!pod)
        return;
    (void)snprintf(s->user, sizeof s->user, "pod %s", dc_name(pod));
    o->user = s->user;
}

/* --- The copy of a stopped workload --- */

static bool has_exact_snapshots(struct dc_view *view, const struct dc_observation *s)
{
    const struct dc_storage_traits t = dc_lookup_volume_traits(view, s->volume, s->class);

    return t.snapshots_restorable != DC_TRAIT_NO && t.exact_restores == DC_EXACT &&
           dc_json_find(dc_view_all(view, DC_KUBE_SNAPSHOTCLASS), "driver",
                        dc_json_text_or_empty(s->volume, "spec.csi.driver"));
}

/* Whether this is a WorkloadSnapshot's paused copy, which only a reader pod can read later. */
static bool is_needed_for_export(struct dc_view *view, const struct dc_observation *s)
{
    if (!s->volume || !dc_json_annotation(s->claim, DC_ANNOTATION_COPY_PAUSED) ||
        !dc_find_owner(s->claim, "WorkloadSnapshot"))
        return false;
    const struct dc_permitted_routes routes =
        dc_get_permitted_routes(view, s->observer->agents, s->volume, dc_keeps_former_route(s));
    const bool agent_reads = routes.mode != DC_MODE_WORKER &&
                             (routes.read_lock || !dc_attach_needed(view, s->volume));

    return !agent_reads && !routes.duplicate_pv && !has_exact_snapshots(view, s);
}

/* --- The pod --- */

static enum dc_reader_use get_requested_use(struct dc_view *view, const json_t *temporary_pvc)
{
    struct dc_reader_request request;

    if (!dc_reader_get_request(view, temporary_pvc, &request))
        return DC_READS_NOTHING;
    return request.is_trial     ? DC_READS_TRIAL
           : request.needs_root ? DC_READS_AS_ROOT
                                : DC_READS_VOLUME;
}

/* A grant shares one PVC, and not the quotas, policies and events of its namespace. */
static const char *choose_message(const struct dc_reader_report *report,
                                  struct dc_observation *s)
{
    const struct dc_obs_origin *o = &s->observed.origin;

    if (strcmp(o->ns, s->observed.claim.ns) == 0)
        return report->message;
    if (report->state != DC_READER_BLOCKED)
        return "";
    (void)snprintf(s->reader_problem, sizeof s->reader_problem,
                   "the source's reader pod cannot run in namespace %s. That namespace's owner "
                   "can see the cause and the remedy with: kubectl describe pvc %s -n %s",
                   o->ns, o->name, o->ns);
    return s->reader_problem;
}

/* A worker creates device nodes only for a reader that runs as root. */
static bool has_failed_without_root(const struct dc_obs_fill *fill,
                                    const struct dc_reader_report *report)
{
    return fill->state == DC_FILL_FAILED && !report->is_root &&
           (fill->cause.problem == DC_PROBLEM_READER_DENIED ||
            fill->cause.problem == DC_PROBLEM_DEVICE_NODES);
}

void dc_observe_reader(struct dc_view *view, struct dc_entry *e, struct dc_observation *s)
{
    static const enum dc_obs_reader_state states[] = {
        [DC_READER_NONE] = DC_OBS_READER_NONE,       [DC_READER_STARTING] = DC_OBS_READER_WAITS,
        [DC_READER_READY] = DC_OBS_READER_READY,     [DC_READER_PASSED] = DC_OBS_READER_READY,
        [DC_READER_BLOCKED] = DC_OBS_READER_BLOCKED, [DC_READER_ENDING] = DC_OBS_READER_WAITS};
    struct dc_observed *o = &s->observed;

    o->reader = (struct dc_obs_reader){.message = ""};
    observe_further_users(view, s);
    if (!o->temporary_pvc.ours || o->temporary_pvc.strategy != DC_STRATEGY_COPY) {
        e->worker.needs_root_reader = false;
        return;
    }
    const struct dc_reader_report report = dc_reader_observe(view, s->temporary_pvc);

    /* The worker pod has dropped what it had read, so the same volume can be written again. */
    if (o->temporary_pvc.route.writer == DC_WRITER_WORKER_WITH_READER)
        o->fill.changed = false;
    e->worker.needs_root_reader |= has_failed_without_root(&o->fill, &report);
    o->reader = (struct dc_obs_reader){.requested = get_requested_use(view, s->temporary_pvc),
                                       .state = states[report.state],
                                       .message = choose_message(&report, s),
                                       .needs_root = e->worker.needs_root_reader,
                                       .is_needed_for_export = is_needed_for_export(view, s)};
}
