// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_clone_fallback.c - chooses a fallback if the driver fails to take, restore or
 * expand a Clone's snapshot.
 *
 * Decant first restores at the PVC's size, then restores at the snapshot's size and expands,
 * and finally copies.
 *
 * Kubernetes does not distinguish permanent errors from temporary ones, and some drivers return
 * errors throughout a long restore. So timeouts decide, which are short for operations that
 * drivers commonly refuse. If no fallback is left, the request stays in place, and the PVC is
 * reported as failed until it succeeds.
 */
#include "base/num.h"
#include "plan/steps.h"

/*
 * The CSI sidecars make this many tries in about 15 seconds. A timeout is needed too, because
 * csi-provisioner waits minutes after INVALID_ARGUMENT.
 */
#define FAILURES_MAX      5u
#define REFUSAL_MS        30000u
#define DRIVER_TIMEOUT_MS 600000u
/* The timeout for drivers that copy all data before they report success. */
#define SLOW_MS 86400000u
/* The timeout for an expansion. If csi-resizer is not installed, no error is ever reported. */
#define EXPANSION_MS 120000u

/*
 * Whether to stop waiting for the driver. `likely` means that drivers commonly refuse the
 * failed operation.
 */
static bool is_refused(const struct dc_observed *o, bool likely, struct dc_action *a)
{
    static const uint64_t patience_ms[2][2] = {{DRIVER_TIMEOUT_MS, REFUSAL_MS},
                                               {SLOW_MS, DRIVER_TIMEOUT_MS}};
    const struct dc_obs_driver_wait *w = &o->driver_wait;

    if (likely && !w->slow && w->failures >= FAILURES_MAX)
        return true;
    return !plan_must_wait(o, w->since_ms, patience_ms[w->slow][likely], a);
}

static const char *get_problem(const struct dc_observed *o)
{
    return o->driver_wait.failures > 0 ? o->driver_wait.problem
                                       : "no result was reported before the timeout";
}

/* Whether the source is a PVC that may be copied directly once it is unused. */
static bool has_own_volume(const struct dc_observed *o)
{
    return o->origin.requested_strategy != DC_STRATEGY_CSI && o->origin.exists &&
           !o->origin.snapshot;
}

static bool can_copy_own_volume(const struct dc_observed *o)
{
    return has_own_volume(o) && !plan_has_text(o->origin.user);
}

/*
 * Whether a copy could succeed. A scratch volume helps only if it differs from the failed
 * request in size (`resized`) or StorageClass.
 */
static bool can_copy(const struct dc_observed *o, bool resized)
{
    const struct dc_obs_copy_source *t = &o->copy_source;

    if (can_copy_own_volume(o))
        return true;
    if (o->origin.requested_strategy == DC_STRATEGY_CSI || !plan_has_text(t->class))
        return false;
    return resized || t->other_class || !plan_text_equals(t->class, o->claim.class_name);
}

static void fall_back(const struct dc_observed *o, enum dc_refused refused, const char *what,
                      const char *next, struct dc_action *a)
{
    a->refused = refused;
    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "CloneFallback",
                "the driver did not %s, so %s: %.300s", what, next, get_problem(o));
}

/* Reports that no fallback is available. Returns false if it is too early to report that. */
static bool report_stuck(const struct dc_observed *o, const char *what, struct dc_action *a)
{
    const struct dc_obs_origin *s = &o->origin;

    if (has_own_volume(o)) {
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "CloneSourceInUse",
                    "the driver did not %s, and PVC %s in namespace %s is used by %s: it is "
                    "copied when no pod uses it, unless the driver succeeds first: %.200s",
                    what, s->name, s->ns, s->user, get_problem(o));
        return true;
    }
    if (!is_refused(o, false, a))
        return false;
    plan_report(
        a, DC_PHASE_Failed, DC_EVENT_WARNING, "CloneRefused",
        "the driver did not %s: %.300s. The clone resumes if the driver recovers; otherwise %s",
        what, get_problem(o),
        s->requested_strategy == DC_STRATEGY_CSI
            ? "remove spec.strategy to let Decant copy the source"
            : "check the driver and its sidecars, and that the source's pool has free space "
              "and a StorageClass with reclaimPolicy Delete; then annotate the PVC with "
              "populator.cdi.kubevirt.io/retry");
    return true;
}

const char *plan_explain_driver_refusal(const struct dc_observed *o)
{
    static const char *const reasons[] = {
        [DC_REFUSED_EXPANSION] = "the driver did not expand the restored volume",
        [DC_REFUSED_RESTORE] = "the driver did not restore the snapshot",
        [DC_REFUSED_SNAPSHOT] = "the driver did not take a snapshot",
        [DC_REFUSED_ZEROING] = "the extra space in the driver's clone could not be zeroed",
        [DC_REFUSED_DEVICE] = "the driver did not clone the source",
        [DC_REFUSED_READER] = "the driver did not clone the source",
    };

    if (plan_must_expand(o) && !o->class.expands)
        return "the driver restores a snapshot only at its own size, and the StorageClass does "
               "not allow volume expansion";
    return reasons[o->origin.refused];
}

bool plan_snapshot_refused(const struct dc_observed *o, struct dc_action *a)
{
    static const char what[] = "take a snapshot, or make it ready";

    if (!o->driver_wait.waits || !is_refused(o, o->driver_wait.failures > 0, a))
        return false;
    if (!can_copy_own_volume(o))
        return report_stuck(o, what, a);
    fall_back(o, DC_REFUSED_SNAPSHOT, what, "the source is copied", a);
    /* A snapshot that cannot be deleted yet is deleted in the final cleanup. */
    (void)plan_drop_snapshot(o, a);
    return true;
}

bool plan_restore_refused(const struct dc_observed *o, struct dc_action *a)
{
    static const char what[] = "restore the snapshot into the PVC's StorageClass";
    const struct dc_obs_origin *s = &o->origin;
    bool resized = s->bytes > 0 && o->temporary_pvc.request_bytes > s->bytes;

    if (o->driver_wait.failures == 0 || !is_refused(o, resized || !s->same_class, a))
        return false;
    if (resized && o->class.expands)
        fall_back(o, DC_REFUSED_SIZE, "restore the snapshot into a larger volume",
                  "it is restored at its own size and expanded", a);
    else if (can_copy(o, resized))
        fall_back(o, DC_REFUSED_RESTORE, what, "the source is copied", a);
    else
        return plan_report_missing_class(o, a) || report_stuck(o, what, a);
    return plan_start_over(o, a);
}

bool plan_report_missing_class(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->copy_source.missing_class)
        return false;
    plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "CloneRefused",
                "the snapshot cannot be read without StorageClass %s, which does not exist. "
                "Create it again with its earlier parameters",
                o->copy_source.missing_class);
    return true;
}

bool plan_copy_source_refused(const struct dc_observed *o, struct dc_action *a)
{
    static const char what[] = "restore the snapshot into a temporary volume";

    if (o->driver_wait.failures == 0 || !is_refused(o, true, a))
        return false;
    if (o->origin.forbids_duplicates && can_copy_own_volume(o)) {
        fall_back(o, DC_REFUSED_SNAPSHOT, what, "the source itself is read", a);
        return plan_drop_copy_source(o, a);
    }
    if (plan_report_missing_class(o, a))
        return true;
    if (!o->copy_source.other_class)
        return report_stuck(o, what, a);
    fall_back(o, DC_REFUSED_NOTHING, what, "another of its StorageClasses is tried", a);
    a->next_class = true;
    return plan_drop_copy_source(o, a);
}

bool plan_zeroing_refused(const struct dc_observed *o, struct dc_action *a)
{
    if (o->temporary_pvc.strategy != DC_STRATEGY_CSI)
        return false;
    a->refused = DC_REFUSED_ZEROING;
    plan_report(
        a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "CloneFallback",
        "discarding the driver's clone, because its extra space could not be zeroed: %.300s",
        o->fill.message);
    return plan_start_over(o, a);
}

/*
 * A worker pod that reads the original device can block a pod of the source on its node. During
 * a stop there is no such pod, and starting over would prolong the downtime.
 */
bool plan_device_clone_refused(const struct dc_observed *o, struct dc_action *a)
{
    if (o->origin.is_fenced || o->origin.refused == DC_REFUSED_READER)
        return false;
    a->refused = DC_REFUSED_DEVICE;
    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "CloneFallback",
                "the driver did not clone PVC %s for the worker pod, so a reader pod reads it: "
                "%.300s",
                o->origin.name, o->copy_source.problem);
    return plan_drop_copy_source(o, a);
}

static bool is_expansion_refused(const struct dc_observed *o, struct dc_action *a)
{
    if (o->driver_wait.failures > 0)
        return is_refused(o, true, a);
    return !plan_must_wait(o, o->driver_wait.since_ms, EXPANSION_MS, a);
}

/* Expansion on the node is left to the PVC's first pod. See dc_volume_rebind(). */
bool plan_expand(const struct dc_observed *o, struct dc_action *a)
{
    static const char what[] = "expand the restored volume";
    bool asked = o->temporary_pvc.request_bytes >= o->claim.request_bytes;
    char has[DC_SIZE_TEXT], wants[DC_SIZE_TEXT];

    if (!o->temporary_pvc.expands || o->volume.capacity_bytes >= o->claim.request_bytes)
        return false;
    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NORMAL, "Expanding",
                "waiting for %s to expand PV %s from %s to %s", o->class.provisioner,
                o->temporary_pvc.volume_name, dc_size_text(o->volume.capacity_bytes, has),
                dc_size_text(o->claim.request_bytes, wants));
    if (is_expansion_refused(o, a)) {
        if (can_copy(o, true)) {
            fall_back(o, DC_REFUSED_EXPANSION, what, "the source is copied", a);
            return plan_start_over(o, a);
        }
        (void)report_stuck(o, what, a);
    }
    return plan_choose_action(a, asked ? DC_ACT_REST : DC_ACT_EXPAND_VOLUME);
}
