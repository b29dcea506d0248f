// SPDX-License-Identifier: Apache-2.0
/*
 * observe/clone_fallback.c - collects the facts for plan/plan_clone_fallback.c.
 *
 * Refusals and timers are kept only in memory. A restarted controller continues with the
 * existing temporary PVC, or tries the driver again if there is none.
 */
#include "observe/clone_fallback.h"

#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "runtime/storage/traits.h"
#include "shared/agent_client/pod_lookup.h"
#include "shared/volumes/new_pv_binding.h"
#include "shared/volumes/scratch_class.h"

/* --- Waiting for the driver --- */

/* Tracks the start of a wait. The timer restarts at the first failure. */
static void track_wait_start(struct dc_fallback_findings *f, const json_t *object,
                             const char *step, struct dc_observed *o)
{
    struct dc_obs_driver_wait *w = &o->driver_wait;
    uint64_t awaited = dc_hash_add_field(dc_hash_text(step), dc_uid(object));

    if (awaited != f->awaited || (w->failures > 0 && !f->failed)) {
        f->awaited = awaited;
        f->since_ms = o->now_ms;
        f->failed = w->failures > 0;
    }
    w->waits = true;
    w->since_ms = f->since_ms;
}

/*
 * Observes a wait for a PVC. `reason` is the Event reason with which the CSI sidecar reports
 * failures.
 */
static void wait_for_claim(struct dc_view *view, struct dc_entry *e, const json_t *claim,
                           const char *reason, struct dc_observed *o)
{
    o->driver_wait.failures = dc_count_failure_events(view, claim, reason);
    o->driver_wait.problem = dc_latest_failure_message(view, claim);
    if (o->proxy.failures > 0) {
        o->driver_wait.failures = o->proxy.failures;
        o->driver_wait.problem = o->proxy.problem;
    }
    track_wait_start(&e->fallback, claim, reason, o);
}

static bool is_scratch_volume_pending(const struct dc_obs_copy_source *t)
{
    return t->exists && !t->ready && !t->deleting && !t->awaits_binding && !t->volume[0] &&
           !t->duplicate_pv_of[0];
}

static void observe_wait(struct dc_view *view, struct dc_entry *e, struct dc_observation *s)
{
    struct dc_observed *o = &s->observed;
    const struct dc_obs_shared_snapshot *h = &o->shared_snapshot;
    struct dc_obs_driver_wait *w = &o->driver_wait;
    const bool prepares_source = !s->temporary_pvc || o->copy_source.is_deferred;

    if (!prepares_source && o->temporary_pvc.strategy != DC_STRATEGY_CSI)
        return;
    if (!prepares_source && o->temporary_pvc.phase == DC_TEMPORARY_PVC_BOUND) {
        wait_for_claim(view, e, s->temporary_pvc, "VolumeResizeFailed", o);
    } else if (!prepares_source && !s->volume) {
        w->slow =
            dc_lookup_class_traits(view, dc_class_of(view, s->temporary_pvc)).restores_slowly;
        wait_for_claim(view, e, s->temporary_pvc, "ProvisioningFailed", o);
    } else if (prepares_source && h->exists && !h->ready) {
        w->slow = h->working;
        w->failures = h->error[0] != '\0';
        w->problem = h->error;
        track_wait_start(&e->fallback, s->snapshot, "snapshot", o);
    } else if (prepares_source && is_scratch_volume_pending(&o->copy_source)) {
        w->slow =
            dc_lookup_class_traits(view, dc_class_of(view, s->copy_source)).restores_slowly;
        wait_for_claim(view, e, s->copy_source, "ProvisioningFailed", o);
    }
}

/* --- The StorageClass of a scratch volume --- */

/*
 * Some drivers restore a snapshot only into its own pool. If the source's StorageClass is
 * unknown or unusable, try each usable class in turn, and finally the first one again. A
 * restore knows the StorageClass that its snapshot is from, so that one comes first.
 */
static void observe_class(struct dc_view *view, const struct dc_fallback_findings *f,
                          const json_t *source_claim, struct dc_observation *s)
{
    struct dc_obs_copy_source *t = &s->observed.copy_source;
    const char *recorded = dc_json_annotation(s->source, DC_ANNOTATION_SNAPSHOT_STORAGE_CLASS);
    const bool exists = dc_view_get(view, DC_KUBE_STORAGECLASS, NULL, recorded) != NULL;
    const struct dc_scratch_source source = {
        .driver = s->observed.origin.driver,
        .volume =
            dc_view_get(view, DC_KUBE_PV, NULL, dc_json_str(source_claim, "spec.volumeName")),
        .target_class = exists ? recorded : dc_text(s->observed.claim.class_name),
        .is_snapshot = s->observed.origin.snapshot,
    };
    const json_t *classes = dc_scratch_classes(view, &source);
    const size_t n = json_array_size(classes);

    t->missing_class = exists ? NULL : recorded;
    if (is_scratch_volume_pending(t))
        t->class = dc_json_text_or_empty(s->copy_source, "spec.storageClassName");
    else
        t->class =
            dc_name(json_array_get(classes, f->classes_tried < n ? f->classes_tried : 0));
    t->other_class = n > 1 && f->classes_tried < n &&
                     !dc_json_text_is(source_claim, "spec.storageClassName", t->class);
}

void dc_observe_fallback(struct dc_view *view, struct dc_entry *e, const json_t *source_claim,
                         struct dc_observation *s)
{
    struct dc_obs_origin *o = &s->observed.origin;

    s->observed.driver_wait = (struct dc_obs_driver_wait){.problem = ""};
    if (!o->clone)
        return;
    o->same_class = dc_json_text_is(source_claim, "spec.storageClassName",
                                    dc_text(s->observed.claim.class_name));
    o->refused = e->fallback.refused;
    if (o->refused == DC_REFUSED_NOTHING && dc_driver_traits(o->driver)->restores_same_size)
        o->refused = DC_REFUSED_SIZE;
    if (o->refused == DC_REFUSED_SIZE && o->bytes == 0)
        o->refused = DC_REFUSED_NOTHING;
    if (o->driver[0])
        observe_class(view, &e->fallback, source_claim, s);
    observe_wait(view, e, s);
    if (!s->observed.driver_wait.waits)
        e->fallback.awaited = 0;
}

bool dc_record_fallback(struct dc_entry *e, const struct dc_observation *s,
                        const struct dc_action *a)
{
    struct dc_fallback_findings *f = &e->fallback;
    const char *uid = dc_uid(s->copy_source);

    if (a->next_class && strcmp(uid, dc_text(f->counted_uid)) != 0) {
        f->classes_tried++;
        dc_text_set(&f->counted_uid, uid);
    }
    if (a->refused <= f->refused)
        return false;
    f->refused = a->refused;
    return true;
}
