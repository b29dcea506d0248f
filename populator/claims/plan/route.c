// SPDX-License-Identifier: Apache-2.0
/* plan/route.c - chooses the route of a PVC, or explains why there is none. */
#include "plan/steps.h"

bool dc_choose_direct_mode(struct dc_direct_mode_facts facts)
{
    /* Only a pod can be scheduled on another node, or have an image pulled for it. */
    if (!facts.node_is_allowed || facts.node_pulls)
        return false;
    return facts.is_listed || (facts.is_available && !facts.has_failed);
}

static bool refuse_class(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_class *c = &o->class;

    if (!o->claim.class_name) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "NoStorageClass",
                    "the PVC has no storageClassName and the cluster has no default: mark a "
                    "StorageClass as the default");
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (!c->exists) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "StorageClassNotFound",
                    "waiting for StorageClass %s, which does not exist", o->claim.class_name);
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (!c->csi && !c->uses_front_class) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "NotCSI",
                    "StorageClass %s uses provisioner %s, for which there is no CSIDriver "
                    "object: install the driver",
                    o->claim.class_name, c->provisioner);
        plan_advise_owner(o, a,
                          " or, if it is not a CSI provisioner and StorageClass %s-decant "
                          "exists, recreate the PVC with that class",
                          o->claim.class_name);
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (plan_has_text(c->shared) && !c->directory_per_namespace) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "SharedStorage",
                    "StorageClass %s would put the populated volumes of all namespaces into "
                    "one directory (%.200s), where they would overwrite and delete each "
                    "other's data",
                    o->claim.class_name, c->shared);
        plan_advise_owner(o, a,
                          ". Recreate the PVC with a class that includes the name of the PV or "
                          "the PVC in that path");
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (plan_has_text(c->secret)) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "SecretOfClaim",
                    "StorageClass %s derives Secret names from the PVC (%.200s), so Decant's "
                    "temporary PVC would get the wrong Secrets",
                    o->claim.class_name, c->secret);
        plan_advise_owner(o, a,
                          ". Recreate the PVC with a class that derives them from the PVC's "
                          "namespace or annotations");
        return plan_choose_action(a, DC_ACT_REST);
    }
    return false;
}

/*
 * Returns true, and reports a warning, if neither an agent nor a worker pod can populate the
 * PVC. Skips clones, which may need neither: plan_copy.c checks those that must be copied.
 */
static bool lacks_writer(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_class *c = &o->class;

    if (c->direct || o->origin.clone || o->cache.of_clone)
        return false;
    if (!o->worker.has_template && o->source.node_pulls) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "WorkerTemplateMissing",
                    "Import %s has pullMethod node, which needs a worker pod, and the "
                    "PodTemplate decant-worker does not exist: apply deploy/worker (Helm: set "
                    "worker.enabled=true)",
                    o->claim.source_name);
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (!o->worker.has_template) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "DriverNotDirect",
                    "driver %s of StorageClass %s is not enabled for direct mode "
                    "(--direct-driver: %s), and there is no PodTemplate decant-worker for "
                    "worker pods: apply deploy/worker (Helm: set worker.enabled=true)",
                    c->provisioner, o->claim.class_name, o->direct_drivers);
        return plan_choose_action(a, DC_ACT_REST);
    }
    return false;
}

bool plan_refuse_route(const struct dc_observed *o, struct dc_action *a)
{
    return refuse_class(o, a) || plan_refuse_access_mode(o, a) || lacks_writer(o, a);
}

const char *plan_explain_unaccepted_loss(const struct dc_obs_origin *s)
{
    if (!s->unaccepted_loss || s->snapshot)
        return NULL;
    return s->lossy ? "the storage loses file metadata when it restores a snapshot"
                    : "the storage is untested, so its snapshots may lose file metadata";
}

const char *plan_explain_no_snapshot(const struct dc_obs_origin *s)
{
    if (!plan_has_text(s->snapshot_class))
        return s->snapshot_class_problem;
    if (s->unrestorable)
        return "the driver cannot restore it";
    if (s->lossy && !s->offers_view)
        return "restoring it loses file metadata. To accept that, clone a VolumeSnapshot";
    return s->has_exact_view ? NULL : plan_explain_unaccepted_loss(s);
}

bool plan_can_read_scratch_volume(const struct dc_observed *o)
{
    return !plan_explain_no_snapshot(&o->origin) && plan_has_text(o->copy_source.class) &&
           (!o->origin.exact || o->origin.has_exact_scratch) && !o->copy_source.is_blocked;
}

/* Returns why no agent can read the source's own PV, even under a read lock, or NULL. */
static const char *explain_no_direct_read(const struct dc_observed *o)
{
    if (!o->class.direct)
        return "the StorageClass of the copy does not use direct mode "
               "(--direct-driver, fill-mode)";
    if (!o->origin.direct)
        return "the source's StorageClass does not use direct mode (--direct-driver, "
               "fill-mode)";
    return o->origin.attaches && o->origin.lacks_read_fence
               ? "the admission policy decant-read-fence is missing"
               : NULL;
}

/* A snapshot is preferred, because it lets pods start during the copy. */
bool plan_attaches_source(const struct dc_observed *o)
{
    const struct dc_obs_origin *s = &o->origin;

    return s->forbids_duplicates && !s->is_untested && s->attaches &&
           !explain_no_direct_read(o) &&
           (!plan_can_read_scratch_volume(o) || s->refused >= DC_REFUSED_SNAPSHOT ||
            !o->worker.has_template);
}

const char *plan_why_no_agent_copies(const struct dc_observed *o)
{
    const char *obstacle = explain_no_direct_read(o);

    if (obstacle || plan_attaches_source(o))
        return obstacle;
    return o->origin.attaches ? "the source's driver requires a VolumeAttachment" : NULL;
}

/* Only a snapshot can copy a PVC in use, so the driver gets another try meanwhile. */
bool dc_copy_needs_reader(const struct dc_observed *o)
{
    const struct dc_obs_origin *s = &o->origin;

    if (!s->forbids_duplicates || !plan_why_no_agent_copies(o))
        return false;
    return !plan_can_read_scratch_volume(o) ||
           (s->refused >= DC_REFUSED_SNAPSHOT && (s->exact || !plan_has_text(s->user)));
}

static enum dc_writer choose_copier(const struct dc_observed *o)
{
    if (!plan_why_no_agent_copies(o))
        return DC_WRITER_AGENT;
    if (dc_copy_needs_reader(o))
        return DC_WRITER_WORKER_WITH_READER;
    /*
     * Replaying the journal needs a writable mount, on which fsGroup would change the group of
     * the source's files. A separate pod for reading needs no fsGroup.
     */
    if (o->origin.skips_journal && o->worker.sets_fs_group)
        return DC_WRITER_TWO_WORKERS;
    return plan_is_source_unreachable(o) || o->class.is_static ? DC_WRITER_TWO_WORKERS
                                                               : DC_WRITER_WORKER;
}

/*
 * If spec.strategy demands a CSI clone, zero the extra space only if the driver is known not
 * to do so.
 */
bool dc_clone_needs_zeroing(const struct dc_observed *o)
{
    return o->claim.request_bytes > o->origin.bytes &&
           (o->class.clone_tail == DC_CLONE_TAIL_NOISE ||
            (o->class.clone_tail == DC_CLONE_TAIL_UNKNOWN &&
             o->origin.requested_strategy != DC_STRATEGY_CSI));
}

static enum dc_writer choose_writer(const struct dc_observed *o, enum dc_strategy strategy)
{
    if (o->cache.spare)
        return DC_WRITER_NONE;
    if (strategy == DC_STRATEGY_CSI && !dc_clone_needs_zeroing(o))
        return DC_WRITER_DRIVER;
    if (strategy == DC_STRATEGY_COPY)
        return choose_copier(o);
    return o->class.direct ? DC_WRITER_AGENT : DC_WRITER_WORKER;
}

/*
 * An upload holds no storage while an agent waits for its first bytes. With
 * WaitForFirstConsumer the volume is provisioned first, because the chosen node may have no
 * room for it.
 */
static bool can_defer_volume(const struct dc_observed *o)
{
    return plan_text_equals(o->claim.source_kind, "Upload") && !o->class.wait_for_consumer &&
           !o->class.uses_front_class &&
           plan_has_text(o->class.direct ? o->agents.new_node : o->agents.any_node);
}

static enum dc_supply choose_supply(const struct dc_observed *o)
{
    if (o->cache.spare)
        return DC_SUPPLY_SPARE;
    if (o->class.is_static)
        return DC_SUPPLY_STATIC;
    if (o->class.per_tenant || o->class.needs_unique_name)
        return DC_SUPPLY_PROXY;
    return can_defer_volume(o) ? DC_SUPPLY_DEFERRED : DC_SUPPLY_PROVISIONED;
}

struct dc_route plan_choose_route(const struct dc_observed *o, enum dc_strategy strategy)
{
    return (struct dc_route){choose_supply(o), choose_writer(o, strategy), o->class.storage};
}

void plan_place_upload(const struct dc_observed *o, struct dc_action *a)
{
    if (a->route.writer == DC_WRITER_WORKER)
        a->source_node = o->agents.any_node;
    else if (a->route.supply == DC_SUPPLY_DEFERRED)
        a->node = o->agents.new_node;
}
