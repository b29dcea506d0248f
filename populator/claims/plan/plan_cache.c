// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_cache.c - plans PVCs whose source has a cache, and the cache's own PVCs.
 *
 * After probing the source's version, a PVC takes a spare, clones the cached volume, or
 * requests one and waits. If anything goes wrong with a cached volume, it is marked as
 * unusable, and its PVCs read the source directly.
 */
#include "plan/steps.h"

/*
 * How long warnings may last before a cached volume is abandoned. A driver that refuses a
 * restore is detected sooner, and the volume is then copied.
 */
#define TROUBLE_MS 120000u

/* The pause between evictions, in which the quota is updated and the PVC retries. */
#define EVICTION_PAUSE_MS 5000u

#define NO_PROBE "no node agent is available to check the version of the source"

/* --- Before the temporary PVC exists --- */

/* Whether the PVC is cloned from a cached volume rather than from the user's source. */
static bool is_from_cached(const struct dc_observed *o)
{
    return o->origin.clone && o->cache.state == DC_CACHED_READY;
}

static bool clone_cached(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->class.wait_for_consumer)
        a->node = "";
    bool waits = plan_clone(o, a);

    if (o->origin.requested_strategy == DC_STRATEGY_COPY && !o->cache.of_clone)
        a->why = "the cached volume is smaller than the PVC";
    return waits;
}

static bool await_cached(const struct dc_observed *o, struct dc_action *a)
{
    bool asks = o->cache.state == DC_CACHED_NONE;

    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NORMAL, "WaitingForCache",
                "waiting until the cache of %s %s contains the image%s; the volume is then "
                "cloned from it",
                o->claim.source_kind, o->claim.source_name,
                o->cache.local ? " on the PVC's node" : "");
    if (o->cache.awaits_pod_watch)
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NORMAL, "WaitingForCache",
                    "checking that no pod has written to the source of Clone %s since it was "
                    "cached",
                    o->claim.source_name);
    if (o->cache.refusal)
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "WaitingForCache",
                    "waiting for the cache of %s %s; the source is read directly if the cache "
                    "keeps failing for %u minutes: %.400s",
                    o->claim.source_kind, o->claim.source_name, TROUBLE_MS / 60000,
                    o->cache.refusal);
    a->wait_ms = o->cache.wait_ms;
    return plan_choose_action(a, asks ? DC_ACT_ASK_CACHE : DC_ACT_REST);
}

bool plan_cache(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_cache *c = &o->cache;

    if (c->outdated) {
        if (c->of_clone || (o->probe.state == DC_PROBE_OK && plan_can_probe(o)))
            plan_report(a, DC_PHASE_Failed, DC_EVENT_NORMAL, "SourceChanged",
                        "the source changed before it was cached");
        else
            plan_report(a, DC_PHASE_Failed, DC_EVENT_NORMAL, "NotCached", NO_PROBE);
        return plan_choose_action(a, DC_ACT_GIVE_UP_CACHE);
    }
    if (c->spare) {
        a->bytes = a->growth.bytes = c->enlarged_bytes;
        return false;
    }
    if (o->origin.clone)
        return clone_cached(o, a);
    if (dc_cache_is_awaited(c))
        return await_cached(o, a);
    return plan_drop_copy_source(o, a);
}

void plan_report_cache(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_cache *c = &o->cache;
    const char *kind = o->claim.source_kind, *name = o->claim.source_name;

    if (c->is_cache_pvc || a->report.event != DC_EVENT_NONE)
        return;
    if (c->spare || is_from_cached(o))
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NORMAL, "FromCache",
                    "the source is unchanged: %s of %s %s",
                    c->spare ? "taking a spare" : "cloning the cached volume", kind, name);
    else if (c->state == DC_CACHED_UNVERSIONED)
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "NotCached",
                    "reading the source of Import %s, which is not cached: %s", name,
                    c->encrypted                    ? DC_PLAN_ENCRYPTED
                    : o->probe.state == DC_PROBE_OK ? DC_PLAN_NO_VERSION
                                                    : NO_PROBE);
    else
        plan_report(
            a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "NotCached",
            "reading the source of %s %s, because its cache cannot be used: %.400s", kind, name,
            c->state == DC_CACHED_UNUSABLE ? c->problem : "the cache could not keep a volume");
}

/* --- Running attempts, and the cache's own PVCs --- */

/*
 * Even a finished copy is valid only if the cached volume still exists. The rebind checks that
 * again.
 */
static bool is_cached_lost(const struct dc_observed *o)
{
    if (!o->origin.clone || !o->temporary_pvc.ours)
        return false;
    if (plan_has_text(o->temporary_pvc.populated))
        return o->cache.gone && o->temporary_pvc.strategy == DC_STRATEGY_COPY;
    return o->cache.gone || o->cache.state == DC_CACHED_UNUSABLE;
}

bool plan_check_cache(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_cache *c = &o->cache;

    if (!c->wanted || plan_text_equals(o->volume.claim_uid, o->claim.uid))
        return false;
    if (c->is_cache_pvc && plan_has_text(c->given_up)) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_NONE, "NotCached", "%s", c->given_up);
        return plan_discard(o, a) || plan_choose_action(a, DC_ACT_REST);
    }
    if (c->is_cache_pvc && !c->admitted) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_NONE, "WaitingForCache",
                    "waiting for space in the cache");
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (!is_cached_lost(o))
        return false;
    plan_report(a, DC_PHASE_Pending, DC_EVENT_NORMAL, "StartingOver",
                "starting over, because the cached volume is gone or cannot be used");
    return plan_start_over(o, a);
}

/* --- Abandoning and evicting cached volumes --- */

static bool depends_on_cache(const struct dc_observed *o)
{
    const struct dc_obs_claim *u = &o->claim;

    if (!o->cache.wanted || !u->exists || u->deleting || plan_has_text(u->volume_name) ||
        o->releasing)
        return false;
    if (o->cache.is_cache_pvc)
        return !plan_has_text(o->cache.given_up);
    return is_from_cached(o) && !plan_has_text(o->temporary_pvc.populated);
}

/*
 * Whether a snapshot or copy source remains from a cached volume that the PVC no longer uses.
 */
static bool has_leftovers(const struct dc_observed *o)
{
    return (o->shared_snapshot.exists || o->copy_source.exists) && !o->temporary_pvc.exists &&
           !o->origin.clone &&
           (o->cache.of_clone || plan_text_equals(o->claim.source_kind, "Import"));
}

/* Abandons the cached volume. The PVC stays Pending, because it can still read the source. */
static void abandon_cached_volume(const struct dc_observed *o, struct dc_action *a)
{
    if (o->shortage.lacks == DC_LACKS_QUOTA)
        a->report.reason = DC_PLAN_NO_ROOM;
    a->report.phase = DC_PHASE_Pending;
    a->report.event = DC_EVENT_NONE;
    a->report.error = NULL;
    a->refused = DC_REFUSED_NOTHING;
    (void)plan_choose_action(a, DC_ACT_GIVE_UP_CACHE);
}

/*
 * Evicts one cache PVC at a time. A populated cached volume is evicted only after a lasting
 * shortage, and only for a PVC that does not depend on the cache.
 */
static bool evict_cache_pvc(struct dc_cache_trouble *t, const struct dc_observed *o,
                            struct dc_action *a)
{
    const struct dc_obs_shortage *s = &o->shortage;

    t->lack_ms = t->lack_ms ? t->lack_ms : o->now_ms;
    if (s->eviction_in_progress || t->calm_ms == 0)
        t->calm_ms = s->eviction_in_progress ? 0 : o->now_ms;
    if (s->eviction_in_progress || s->evictable == DC_EVICTABLE_NONE ||
        (s->evictable == DC_EVICTABLE_VOLUME &&
         (depends_on_cache(o) || o->now_ms - t->lack_ms < TROUBLE_MS)))
        return false;
    if (o->now_ms - t->calm_ms < EVICTION_PAUSE_MS) {
        plan_wake_within(a, t->calm_ms + EVICTION_PAUSE_MS - o->now_ms);
        return false;
    }
    t->calm_ms = 0;
    a->evicts_other = true;
    return plan_choose_action(a, DC_ACT_GIVE_UP_CACHE);
}

void dc_plan_cache_eviction(struct dc_cache_trouble *trouble, const struct dc_observed *o,
                            struct dc_action *a)
{
    if (a->kind == DC_ACT_REST && has_leftovers(o))
        (void)plan_drop_clone_objects(o, a);
    if (o->volume.exists)
        trouble->lack_ms = trouble->calm_ms = 0;
    if (o->shortage.lacks == DC_LACKS_QUOTA && o->cache.is_spare) {
        abandon_cached_volume(o, a);
        return;
    }
    if (o->shortage.lacks && !o->cache.is_spare && evict_cache_pvc(trouble, o, a))
        return;
    if (a->report.event != DC_EVENT_WARNING || o->driver_wait.slow || !depends_on_cache(o))
        return;
    if (trouble->since_ms == 0 || o->fill.durable_bytes > trouble->durable_bytes) {
        trouble->since_ms = o->now_ms;
        trouble->durable_bytes = o->fill.durable_bytes;
    }
    if (a->report.phase != DC_PHASE_Failed && o->now_ms - trouble->since_ms < TROUBLE_MS)
        plan_wake_within(a, trouble->since_ms + TROUBLE_MS - o->now_ms);
    else
        abandon_cached_volume(o, a);
}
