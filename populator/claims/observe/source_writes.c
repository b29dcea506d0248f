// SPDX-License-Identifier: Apache-2.0
/*
 * observe/source_writes.c - requires a copy of a live PVC to begin and end in the same period.
 * See shared/volumes/unwritten_periods.h.
 *
 * The writer's own check cannot replace this. It counts the writes to a block device on its own
 * node, and only during one try. A driver that clones a volume file by file checks nothing.
 */
#include "observe/source_writes.h"

#include <string.h>

#include "base/crypto/hash.h"
#include "observe/clone.h"
#include "observe/writer.h"
#include "shared/agent_client/pod_lookup.h"
#include "shared/volumes/device_clone.h"
#include "shared/volumes/operation_copy.h"
#include "shared/volumes/unwritten_periods.h"

/*
 * Returns the PVC's entry in an operation of this kind that is in progress, if the operation
 * has asked for a copy of the Clone's source. `source_key` is that PVC's field in the entry.
 */
static struct dc_operation_copy find_running_copy(struct dc_view *view,
                                                  const struct dc_observation *s,
                                                  enum dc_kube_kind kind,
                                                  const char *source_key)
{
    const struct dc_operation_copy copy = dc_find_operation_copy(view, s->claim, kind);
    const struct dc_obs_origin *o = &s->observed.origin;

    if (dc_json_text_is(copy.operation, "status.phase", "InProgress") &&
        dc_json_text_is(copy.volume, source_key, o->name) &&
        strcmp(o->ns, dc_namespace(s->claim)) == 0 && !json_object_get(copy.volume, "copyUID"))
        return copy;
    return (struct dc_operation_copy){0};
}

static struct dc_operation_copy find_restore(struct dc_view *view,
                                             const struct dc_observation *s)
{
    return find_running_copy(view, s, DC_KUBE_WORKLOADRESTORE, "sourceClaimName");
}

/* A move or a snapshot with consistency Stop keeps pods away until its copy is complete. */
static bool is_fenced(struct dc_view *view, const struct dc_observation *s)
{
    return dc_stop_is_held(find_restore(view, s).operation) ||
           dc_stop_is_held(
               find_running_copy(view, s, DC_KUBE_WORKLOADSNAPSHOT, "claimName").operation);
}

/*
 * Files are compared with the source at the end, and a restore of a snapshot's copy with the
 * recorded checksum. Any other disk is merely read back.
 */
static bool is_covered_by_exactness(struct dc_view *view, const struct dc_observation *s)
{
    const struct dc_observed *o = &s->observed;

    return o->origin.exact && ((!o->origin.block && !o->claim.block) || o->origin.is_fenced ||
                               json_object_get(find_restore(view, s).volume, "contentSum"));
}

static bool reads_restored_volume(struct dc_view *view, const struct dc_observation *s)
{
    const struct dc_obs_copy_source *t = &s->observed.copy_source;
    const struct dc_device_clone_spec device = dc_device_clone_of_copy(view, s);

    if (s->observed.temporary_pvc.strategy == DC_STRATEGY_CSI || !t->ready ||
        strcmp(t->volume, s->observed.temporary_pvc.copied) != 0)
        return false;
    /* If the device's clone came too late, the worker pod has mounted the duplicate PV. */
    return !t->duplicate_pv_of[0] ||
           (dc_device_clone_next(&device) == DC_DEVICE_CLONE_READY &&
            !dc_find_pod_mounting_claim(view, view->config->volumes_ns,
                                        dc_name(s->copy_source)));
}

/*
 * The first generation reads only after the source is attached. Later ones resume, and a pod
 * may have come before their lock.
 */
static bool is_locked(const struct dc_observed *o)
{
    return !o->origin.lacks_read_fence &&
           (o->read_lock.state == DC_READ_LOCK_ATTACHED ||
            (o->read_lock.state == DC_READ_LOCK_ATTACHING && o->temporary_pvc.generation == 1));
}

/* A worker pod's node is recorded before its fill starts. */
static bool may_have_begun(const struct dc_observation *s)
{
    const struct dc_obs_temporary_pvc *p = &s->observed.temporary_pvc;

    if (p->ours && p->strategy == DC_STRATEGY_CSI)
        return true;
    if (!p->ours || p->generation < 1 || p->phase == DC_TEMPORARY_PVC_PENDING)
        return false;
    return !dc_writer_is_pod(p->route.writer) || p->generation > 1 || s->worker ||
           s->source_pod || dc_json_annotation(s->temporary_pvc, DC_ANNOTATION_WRITER_NODE);
}

static bool has_ended(const struct dc_observed *o)
{
    if (o->temporary_pvc.route.writer != DC_WRITER_DRIVER)
        return o->fill.state == DC_FILL_SUCCEEDED;
    return o->temporary_pvc.phase == DC_TEMPORARY_PVC_BOUND &&
           (!o->attachment.awaits_copy || o->attachment.attached);
}

/* observe/snapshot.c checks for writes during a temporary snapshot. */
static bool is_cloned_at_one_moment(const struct dc_observed *o)
{
    return o->temporary_pvc.strategy == DC_STRATEGY_CSI &&
           !(o->origin.by_volume && o->origin.copies_live_files);
}

/* Returns 0 if the source has no period, because it is gone or a pod can write to it. */
static uint64_t hash_current_period(struct dc_view *view, const struct dc_observation *s)
{
    if (!s->origin || dc_pod_writing_claim(view, dc_namespace(s->origin), dc_name(s->origin)))
        return 0;
    return dc_hash_text(dc_get_unwritten_period(view, s->origin));
}

void dc_observe_source_writes(struct dc_view *view, struct dc_entry *e,
                              struct dc_observation *s)
{
    struct dc_observed *o = &s->observed;

    o->origin.is_fenced = o->origin.exact && is_fenced(view, s);
    if (!o->origin.clone || o->origin.snapshot || s->cache.clone ||
        is_cloned_at_one_moment(o) || o->temporary_pvc.populated[0] ||
        is_covered_by_exactness(view, s))
        return;
    const uint64_t period = hash_current_period(view, s);

    if (!has_ended(o))
        e->copy.done_ms = 0;
    else if (e->copy.done_ms == 0)
        e->copy.done_ms = view->now_ms;
    if (!may_have_begun(s) || is_locked(o)) {
        e->copy.period_hash = period;
        return;
    }
    if (reads_restored_volume(view, s))
        return;
    if (period == 0 || period != e->copy.period_hash)
        o->origin.writes = DC_WRITES_POSSIBLE;
    else if (e->copy.done_ms > 0 && !dc_view_has_pods_since(view, e->copy.done_ms))
        o->origin.writes = DC_WRITES_UNCONFIRMED;
}
