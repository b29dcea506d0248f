// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_copy.c - plans a Clone that Decant has to copy.
 *
 * Agents copy if they may call both CSI drivers and the source needs no VolumeAttachment,
 * either on one node or between two. Otherwise a worker pod copies, or a pair of pods if no
 * node can reach both volumes.
 *
 * An unused source PVC is read directly. A worker pod can mount only PVCs in the volumes
 * namespace, so it gets a duplicate PV for the same storage. A snapshot, or a PVC in use, is
 * read through a scratch volume that is restored from a snapshot. A direct copy is discarded if
 * a pod starts to use its source, or may have done so while the controller could not see it.
 *
 * Where duplicate PVs are not permitted, a worker pod reads a scratch volume. Without usable
 * snapshots, an agent attaches the source under a read lock, or else a reader pod serves it.
 *
 * An exact copy of a PVC in use gets its volume first, so that provisioning adds nothing to the
 * workload's downtime. Its temporary PVC has generation 0 until the source can be read.
 */
#include "plan/steps.h"

/* No watch event signals that the clone of a device has timed out, so poll at this interval. */
#define CLONE_POLL_MS 1000u

/* --- Checking for an agent or worker pod --- */

static bool has_selected_node(const struct dc_observed *o)
{
    return o->class.wait_for_consumer && plan_has_text(o->claim.selected_node);
}

/* Reports that the copy needs a worker pod, if the PodTemplate is missing. */
static bool await_pod_template(const struct dc_observed *o, const char *why,
                               struct dc_action *a)
{
    const struct dc_obs_origin *s = &o->origin;

    if (!o->worker.has_template) {
        plan_report(
            a, DC_PHASE_Pending, DC_EVENT_WARNING, "DriverNotDirect",
            "%s %s has to be copied (%s) by a worker pod, because %s, but there is no "
            "PodTemplate decant-worker; apply deploy/worker (Helm: set worker.enabled=true)",
            plan_origin_kind(o), s->name, a->why, why);
        return plan_choose_action(a, DC_ACT_REST);
    }
    return false;
}

/*
 * If the PVC's node cannot reach the source, chooses another node to read from. Returns true,
 * and waits, if there is none.
 */
static bool choose_source_node(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_origin *s = &o->origin;

    if (!plan_is_source_unreachable(o))
        return false;
    a->source_node = o->agents.source_node;
    if (plan_has_text(a->source_node))
        return false;
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "CloneSourceElsewhere",
                "%s %s cannot be reached from node %s, where the PVC's pod is scheduled, and "
                "no decant-node agent is ready on a node that reaches it%s%s: check %s",
                plan_origin_kind(o), s->name, a->node, plan_has_text(s->node) ? ", as " : "",
                s->node, o->agents.name);
    return plan_choose_action(a, DC_ACT_REST);
}

static bool await_agent(const struct dc_observed *o, struct dc_action *a)
{
    if (has_selected_node(o) ? o->agents.on_selected : plan_has_text(o->agents.any_node))
        return false;
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "NoAgent",
                "no decant-node agent is ready on %s%s: check %s",
                has_selected_node(o) ? "node " : "any node",
                has_selected_node(o) ? o->claim.selected_node : "", o->agents.name);
    return plan_choose_action(a, DC_ACT_REST);
}

/* --- The temporary snapshot, which CSI clones use too --- */

/* The polling interval while another PVC's snapshot is in progress. */
#define BUSY_MS 2000u

bool plan_share_snapshot(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_shared_snapshot *h = &o->shared_snapshot;

    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NORMAL, "Snapshotting",
                a->strategy == DC_STRATEGY_COPY
                    ? "copying %s %s through a snapshot (copy: %s): waiting for the snapshot"
                    : "cloning %s %s with the CSI driver (csi: %s): waiting for its snapshot",
                plan_origin_kind(o), o->origin.name, a->why);
    /* Wait for the other PVC's snapshot. This PVC shares either that one or the next. */
    if (h->busy && !h->complete) {
        a->wait_ms = BUSY_MS;
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (!h->exists || (!h->complete && !h->deleting))
        return plan_choose_action(a, DC_ACT_SHARE_SNAPSHOT);
    if (h->ready && !h->deleting)
        return false;
    if (plan_snapshot_refused(o, a))
        return true;
    if (plan_has_text(h->error))
        plan_report(
            a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "SnapshotFailed",
            "no snapshot of %s %s%s%s could be taken; the driver retries automatically: "
            "%.300s",
            plan_origin_kind(o), o->origin.name,
            plan_has_text(o->origin.node) ? " on node " : "",
            plan_has_text(o->origin.node) ? o->origin.node : "", h->error);
    return plan_choose_action(a, DC_ACT_REST);
}

/* --- Preparing the source --- */

static bool require_scratch_class(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->origin.snapshot || plan_has_text(o->copy_source.class))
        return false;
    if (plan_report_missing_class(o, a))
        return plan_choose_action(a, DC_ACT_REST);
    plan_report(
        a, DC_PHASE_Failed, DC_EVENT_WARNING, "CloneRefused",
        "%s %s has to be copied (%s), which requires restoring it to a temporary volume: "
        "create a StorageClass with the source's parameters and reclaimPolicy Delete",
        plan_origin_kind(o), o->origin.name, a->why);
    return plan_choose_action(a, DC_ACT_REST);
}

/*
 * Whether the copy reads a restored snapshot, because the source is a snapshot or a PVC in use.
 */
static bool needs_snapshot(const struct dc_observed *o)
{
    const struct dc_obs_origin *s = &o->origin;
    bool snapshots = s->snapshots_known && !plan_explain_no_snapshot(s);

    return s->snapshot ||
           (plan_has_text(s->user) && snapshots && plan_has_text(o->copy_source.class));
}

/* Creates the scratch volume from the snapshot, or waits for it. */
static void await_restore(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_copy_source *t = &o->copy_source;

    if (plan_has_text(t->problem))
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "ProvisioningFailed",
                    "%s cannot provision a volume of StorageClass %s from the source snapshot, "
                    "and retries automatically: %.300s",
                    o->origin.driver, t->class, t->problem);
    else
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NORMAL, "Restoring",
                    "copying %s %s through a snapshot (copy: %s): waiting for a volume of "
                    "StorageClass %s to be restored from it",
                    plan_origin_kind(o), o->origin.name, a->why, t->class);
    if (plan_has_text(a->source_node) || a->route.writer == DC_WRITER_TWO_WORKERS)
        a->node = a->source_node;
    if (t->exists)
        (void)plan_choose_action(a,
                                 t->awaits_binding ? DC_ACT_BIND_TEMPORARY_PVC : DC_ACT_REST);
    else
        (void)plan_choose_action(a, DC_ACT_CREATE_COPY_SOURCE);
}

/* Takes the snapshot, and restores it. Always returns true. */
static bool prepare_scratch_volume(const struct dc_observed *o, struct dc_action *a)
{
    if (!plan_share_snapshot(o, a) && !plan_copy_source_refused(o, a) &&
        (o->copy_source.is_deferred || !plan_await_proxy(o, a)))
        await_restore(o, a);
    return true;
}

static bool await_unused_source(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_origin *s = &o->origin;
    const char *obstacle = plan_explain_no_snapshot(s);

    if (!plan_has_text(s->user))
        return false;
    if (obstacle && plan_text_equals(obstacle, a->why))
        obstacle = NULL;
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "CloneSourceInUse",
                "PVC %s in namespace %s has to be copied (%s) and is used by %s: waiting until "
                "no pod uses it%s%s",
                s->name, s->ns, a->why, s->user,
                obstacle ? "; a snapshot cannot be used instead, because " : "",
                obstacle ? obstacle : "");
    return plan_choose_action(a, DC_ACT_REST);
}

/* Creates the duplicate PV and its PVC, or waits for them to be bound. */
static void await_duplicate_pv(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_copy_source *t = &o->copy_source;

    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NONE, "Provisioning",
                "waiting for a temporary PVC through which PV %s can be read",
                o->origin.volume);
    (void)plan_choose_action(a, t->exists && !t->lacks_pvc ? DC_ACT_REST
                                                           : DC_ACT_CREATE_DUPLICATE_PV);
}

bool plan_duplicate_pv(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_copy_source *t = &o->copy_source;

    if (t->exists && (t->deleting || !plan_text_equals(t->duplicate_pv_of, o->origin.volume)))
        return plan_drop_copy_source(o, a);
    if (!t->ready)
        await_duplicate_pv(o, a);
    return !t->ready;
}

/* Has the driver clone the source device. Returns false once the worker pod can start. */
static bool await_device_clone(const struct dc_observed *o, struct dc_action *a)
{
    enum dc_device_clone_step step = o->copy_source.device;

    if (step == DC_DEVICE_CLONE_NONE || step == DC_DEVICE_CLONE_READY)
        return false;
    if (step == DC_DEVICE_CLONE_REFUSED)
        return plan_device_clone_refused(o, a);
    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NORMAL, "CloningDevice",
                "waiting for %s to clone PV %s, so that the worker pod does not block pods "
                "that use PVC %s",
                o->origin.driver, o->origin.volume, o->origin.name);
    a->wait_ms = CLONE_POLL_MS;
    return plan_choose_action(a,
                              step == DC_DEVICE_CLONE_WAIT ? DC_ACT_REST : DC_ACT_CLONE_DEVICE);
}

/*
 * Whether the duplicate PV must go: it is forbidden, or the source is in use or has another PV.
 */
static bool is_duplicate_pv_obsolete(const struct dc_observed *o)
{
    const struct dc_obs_copy_source *t = &o->copy_source;

    return plan_has_text(t->duplicate_pv_of) &&
           (plan_has_text(o->origin.user) || o->origin.forbids_duplicates ||
            !plan_text_equals(t->duplicate_pv_of, o->origin.volume));
}

/* Discards a copy source that Kubernetes has bound to an unrelated PV. */
static bool drop_foreign_copy_source(const struct dc_observed *o, struct dc_action *a)
{
    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "VolumeNotNew",
                "Kubernetes bound the source's temporary PVC to the unrelated PV %s; releasing "
                "that PV and requesting a new one",
                o->copy_source.volume);
    return plan_drop_copy_source(o, a);
}

/* Prepares a source that a worker pod would otherwise read through a duplicate PV. */
static bool prepare_without_duplicate(const struct dc_observed *o, struct dc_action *a)
{
    if (plan_attaches_source(o) || dc_copy_needs_reader(o))
        return plan_drop_copy_source(o, a) || (!o->origin.exact && await_unused_source(o, a));
    /* The source may have been written since the snapshot of an earlier attempt. */
    if (o->origin.exact)
        return plan_drop_copy_source(o, a) || plan_drop_snapshot(o, a);
    if (o->copy_source.ready && !o->copy_source.deleting)
        return false;
    return prepare_scratch_volume(o, a);
}

bool plan_copy(const struct dc_observed *o, struct dc_action *a)
{
    const char *why = plan_why_no_agent_copies(o);

    a->route = plan_choose_route(o, DC_STRATEGY_COPY);
    if (require_scratch_class(o, a) ||
        (why ? await_pod_template(o, why, a) : choose_source_node(o, a) || await_agent(o, a)))
        return true;
    if (is_duplicate_pv_obsolete(o))
        return plan_drop_copy_source(o, a);
    if (o->copy_source.foreign || o->copy_source.returned)
        return drop_foreign_copy_source(o, a);
    if (o->origin.forbids_duplicates && (why || o->origin.attaches))
        return prepare_without_duplicate(o, a);
    if (o->origin.exact && plan_has_text(o->origin.user))
        return false;
    if (o->copy_source.ready && !o->copy_source.deleting)
        return await_device_clone(o, a);
    if (needs_snapshot(o) || o->copy_source.awaits_binding)
        return prepare_scratch_volume(o, a);
    if (await_unused_source(o, a))
        return true;
    /* Delete a failing scratch volume, since the source can now be read directly. */
    if (plan_has_text(o->copy_source.problem))
        return plan_drop_copy_source(o, a);
    if (why)
        await_duplicate_pv(o, a);
    return why != NULL;
}

/* Whether the recorded worker pod mounts a duplicate PV or a scratch volume. */
static bool mounts_copy_source(const struct dc_observed *o)
{
    const enum dc_writer writer = o->temporary_pvc.route.writer;

    return dc_writer_is_pod(writer) && writer != DC_WRITER_WORKER_WITH_READER;
}

/* Starts over if an exact copy cannot read its source in the way that it has recorded. */
static bool change_exact_method(const struct dc_observed *o, struct dc_action *a)
{
    const bool is_obsolete = o->copy_source.is_deferred
                                 ? !plan_can_read_scratch_volume(o) ||
                                       plan_attaches_source(o) || dc_copy_needs_reader(o)
                                 : o->origin.forbids_duplicates && mounts_copy_source(o);

    if (!is_obsolete)
        return false;
    plan_report(a, DC_PHASE_Pending, DC_EVENT_NORMAL, "StartingOver",
                "starting over, because PVC %s has to be read in another way", o->origin.name);
    return plan_start_over(o, a);
}

static bool await_exact_scratch_volume(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_temporary_pvc *p = &o->temporary_pvc;

    if (o->copy_source.foreign || o->copy_source.returned)
        return drop_foreign_copy_source(o, a);
    if (o->copy_source.ready && !o->copy_source.deleting)
        return false;
    a->strategy = p->strategy;
    a->route = p->route;
    a->why = p->why;
    a->node = p->selected_node;
    return prepare_scratch_volume(o, a);
}

static bool discard_for_user(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_origin *s = &o->origin;

    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "CloneSourceInUse",
                "PVC %s in namespace %s is used by %s, and the copy is not complete; starting "
                "over when no pod uses it",
                s->name, s->ns, s->user);
    a->gives_up = true;
    return plan_discard(o, a);
}

static bool dry_run_worker(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->worker.needs_dry_run || !dc_writer_is_pod(o->temporary_pvc.route.writer))
        return false;
    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NONE, "Provisioning",
                "checking that the worker pod can be created");
    return plan_choose_action(a, DC_ACT_DRY_RUN_WORKER);
}

bool plan_await_exact_source(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_origin *s = &o->origin;

    if (!s->exact || !s->ready || o->temporary_pvc.generation > 0)
        return false;
    if (change_exact_method(o, a))
        return true;
    if (plan_has_text(s->user) && o->copy_source.is_deferred && o->shared_snapshot.exists)
        return discard_for_user(o, a);
    if (plan_has_text(s->user)) {
        if (dry_run_worker(o, a) || plan_try_reader(o, a))
            return true;
        a->report.preparation = DC_AWAITS_SOURCE;
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "CloneSourceInUse",
                    "the volume is provisioned, and PVC %s in namespace %s is used by %s: "
                    "waiting until no pod uses it",
                    s->name, s->ns, s->user);
        return plan_drop_copy_source(o, a) || plan_choose_action(a, DC_ACT_REST);
    }
    if (!mounts_copy_source(o))
        return false;
    if (o->copy_source.is_outdated)
        return plan_drop_copy_source(o, a);
    if (o->copy_source.is_deferred)
        return await_exact_scratch_volume(o, a);
    if (o->copy_source.device == DC_DEVICE_CLONE_REFUSED)
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "DeviceShared",
                    DC_PLAN_DEVICE_SHARED, s->name, o->copy_source.problem);
    return plan_duplicate_pv(o, a) || await_device_clone(o, a);
}

/* --- During the copy --- */

bool plan_require_read_fence(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->read_lock.needed || !o->origin.lacks_read_fence)
        return false;
    plan_report(a, DC_PHASE_Pending, DC_EVENT_NORMAL, "StartingOver",
                "starting over, because the admission policy decant-read-fence is missing");
    return plan_start_over(o, a);
}

static bool discard_unfinished_copy(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_origin *s = &o->origin;
    const char *read = o->temporary_pvc.copied;

    if (o->fill.state == DC_FILL_SUCCEEDED)
        return false;
    if (o->copy_source.stranded) {
        plan_report(
            a, DC_PHASE_Pending, DC_EVENT_WARNING, "NodeGone",
            "no node is left that can reach the temporary copy of the source; starting over");
        return plan_discard(o, a);
    }
    if (o->copy_source.ready && plan_text_equals(o->copy_source.volume, read)) {
        if (o->copy_source.is_deferred)
            read = s->volume; /* An exact copy must equal the source when it ends. */
        else if (plan_has_text(o->copy_source.duplicate_pv_of))
            read = o->copy_source.duplicate_pv_of;
        else
            return false; /* Only Decant uses a scratch volume. */
    }
    if (!s->exists || !s->ready || !plan_text_equals(s->volume, read)) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "CloneSourceGone",
                    "PVC %s in namespace %s was deleted or replaced before it was copied; "
                    "starting over when it is available again",
                    s->name, s->ns);
        return plan_discard(o, a);
    }
    if (!plan_has_text(s->user))
        return false;
    return discard_for_user(o, a);
}

/*
 * An idle watch of pods takes a second to confirm that it is current, but the events of a
 * terminating worker pod confirm it at once. The pod of a Block source stays, because it shows
 * whether the original device or its clone was read.
 */
static bool can_drop_worker_early(const struct dc_observed *o)
{
    return o->worker.state != DC_WORKER_NONE && !o->worker.deleting && !o->origin.block;
}

/* This also applies to a fill that has succeeded, since nobody knows when the pod wrote. */
static bool rule_out_writes(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_origin *s = &o->origin;

    if (s->writes == DC_WRITES_NONE || o->writer.given_up)
        return false;
    if (s->writes == DC_WRITES_UNCONFIRMED) {
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NONE, "Filling",
                    "checking that no pod has written to PVC %s during the copy", s->name);
        return plan_choose_action(a, can_drop_worker_early(o) ? DC_ACT_DELETE_WORKER
                                                              : DC_ACT_REST);
    }
    plan_report(a, DC_PHASE_Pending, DC_EVENT_NORMAL, "StartingOver",
                "starting over, because a pod may have written to PVC %s in namespace %s "
                "during the copy: one has mounted it, or the controller has restarted",
                s->name, s->ns);
    a->gives_up = o->temporary_pvc.route.writer != DC_WRITER_DRIVER;
    return plan_discard(o, a);
}

bool plan_discard_invalid_copy(const struct dc_observed *o, struct dc_action *a)
{
    return (o->temporary_pvc.strategy == DC_STRATEGY_COPY && discard_unfinished_copy(o, a)) ||
           rule_out_writes(o, a);
}
