// SPDX-License-Identifier: Apache-2.0
/*
 * unit/plan/test_plan_cache.c - PVCs of an Import with a cache, the cache's own PVCs, and when
 * caching is abandoned.
 */
#include "lib/test.h"
#include "plan_fixture.h"

#define TROUBLE_MS 120000u
#define CALM_MS    5000u

static void want_cache(struct dc_observed *o, enum dc_cached_state state)
{
    o->cache = (struct dc_obs_cache){.wanted = true,
                                     .state = state,
                                     .name = "cache-1",
                                     .problem = "there is no room",
                                     .given_up = "",
                                     .may_ask = true};
}

static void at_empty(struct dc_observed *o)
{
    at_resolve(o);
    want_cache(o, DC_CACHED_NONE);
}

static void at_own(struct dc_observed *o)
{
    at_empty(o);
    o->cache.is_cache_pvc = o->cache.admitted = true;
}

static void find_cached(struct dc_observed *o)
{
    want_cache(o, DC_CACHED_READY);
    o->origin.clone = o->origin.granted = o->origin.exists = o->origin.ready = true;
    o->origin.snapshots_known = o->origin.block = o->origin.direct = true;
    o->origin.ns = "hidden";
    o->origin.name = "cache-1";
    o->origin.uid = "c-1";
    o->origin.driver = "csi.example";
    o->origin.volume = "v-0";
    o->origin.snapshot_class = "snap";
    o->origin.bytes = 64 * DC_MIB;
}

static void at_ready(struct dc_observed *o)
{
    at_resolve(o);
    find_cached(o);
}

static void at_cloned(struct dc_observed *o)
{
    at_bound(o);
    find_cached(o);
    o->temporary_pvc.origin = "c-1";
    o->temporary_pvc.strategy = DC_STRATEGY_CSI;
    o->temporary_pvc.route.writer = DC_WRITER_DRIVER;
}

static void at_taking(struct dc_observed *o)
{
    at_bound(o);
    want_cache(o, DC_CACHED_UNVERSIONED);
    o->temporary_pvc.populated = "sha256:ab";
    o->volume.claim_uid = "spare-1";
    o->temporary_pvc.route =
        (struct dc_route){.supply = DC_SUPPLY_SPARE, .writer = DC_WRITER_NONE};
    o->cache.spare_is_available = true;
}

#define STATE(name) o->cache.state = DC_CACHED_##name
#define NO_AGENT    o->class.direct = false, o->worker.has_template = true, o->agents.any_node = ""
#define OF_CLONE \
    o->cache.of_clone = true, o->claim.source_kind = "Clone", o->probe.state = DC_PROBE_NONE
#define DONE o->temporary_pvc.populated = "sha256:ab"

// clang-format off
#define CASES(X) \
    X(asks, empty, ASK_CACHE, Provisioning, "WaitingForCache", ) \
    X(asks_source_first, empty, PROBE, Resolving, "Probing", o->cache.stale = true) \
    X(asked_enough, empty, CREATE_TEMPORARY_PVC, Provisioning, "NotCached", o->cache.may_ask = false) \
    X(waits, empty, REST, Provisioning, "WaitingForCache", STATE(PENDING); o->cache.stale = true; o->cache.wait_ms = 7) \
    X(waits_for_pod_watch, empty, REST, Provisioning, "WaitingForCache", STATE(PENDING); o->cache.awaits_pod_watch = true) \
    X(waits_beside_refusal, empty, REST, Provisioning, "WaitingForCache", STATE(PENDING); o->cache.refusal = "exceeded quota") \
    X(lists_source_first, empty, PROBE, Resolving, "Probing", o->cache.stale = o->source.lists = true) \
    X(unusable, empty, CREATE_TEMPORARY_PVC, Provisioning, "NotCached", STATE(UNUSABLE)) \
    X(unusable_after_copy, empty, DELETE_COPY_SOURCE, NONE, "", STATE(UNUSABLE); o->copy_source.exists = true) \
    X(unversioned, empty, CREATE_TEMPORARY_PVC, Provisioning, "NotCached", STATE(UNVERSIONED)) \
    X(encrypted, empty, CREATE_TEMPORARY_PVC, Provisioning, "NotCached", STATE(UNVERSIONED); o->cache.encrypted = true) \
    X(unprobed, empty, CREATE_TEMPORARY_PVC, Provisioning, "NotCached", STATE(UNVERSIONED); NO_AGENT; o->probe.state = DC_PROBE_NONE) \
    X(other_warning, empty, CREATE_TEMPORARY_PVC, Provisioning, "NodeTainted", STATE(UNUSABLE); o->agents.new_unusable = true) \
    X(snapshots, ready, SHARE_SNAPSHOT, Provisioning, "Snapshotting", ) \
    X(waits_for_pod, ready, REST, Pending, "WaitForFirstConsumer", o->class.wait_for_consumer = true) \
    X(on_node, ready, SHARE_SNAPSHOT, Provisioning, "Snapshotting", o->class.wait_for_consumer = o->agents.on_selected = o->origin.on_selected = true; o->claim.selected_node = "node-1") \
    X(copies_smaller, ready, CREATE_TEMPORARY_PVC, Provisioning, "FromCache", o->origin.requested_strategy = DC_STRATEGY_COPY) \
    X(spare, ready, CREATE_TEMPORARY_PVC, Provisioning, "FromCache", o->cache.spare = true) \
    X(spare_after_source, ready, PROBE, Resolving, "Probing", o->cache.spare = o->cache.stale = true) \
    X(asks_for_local_copy, empty, ASK_CACHE, Provisioning, "WaitingForCache", o->cache.local = true) \
    X(spare_awaits_local_copy, own, REST, Provisioning, "WaitingForCache", o->cache.local = true; STATE(PENDING)) \
    X(clone_asks, empty, ASK_CACHE, Provisioning, "WaitingForCache", OF_CLONE; o->class.direct = false; o->agents.any_node = "") \
    X(clone_waits_for_pod, empty, REST, Pending, "WaitForFirstConsumer", OF_CLONE; o->class.wait_for_consumer = true) \
    X(clone_takes_spare, ready, CREATE_TEMPORARY_PVC, Provisioning, "FromCache", OF_CLONE; o->cache.spare = true) \
    X(clone_without_cache, ready, CREATE_TEMPORARY_PVC, Provisioning, "NotCached", OF_CLONE; STATE(UNUSABLE); o->origin.requested_strategy = DC_STRATEGY_COPY) \
    X(clone_outdated, own, GIVE_UP_CACHE, Failed, "SourceChanged", OF_CLONE; o->cache.outdated = true) \
    X(takes, taking, REBIND, Rebinding, "Rebinding", ) \
    X(has_taken, taking, REST, Rebinding, "Rebinding", o->volume.claim_uid = "u-1"; o->cache.spare_is_available = false) \
    X(spare_gone, taking, DELETE_TEMPORARY_PVC, Pending, "StartingOver", o->cache.spare_is_available = false) \
    X(record_going, taking, RELEASE_TEMPORARY_PVC, Pending, "StartingOver", o->temporary_pvc.deleting = true) \
    X(import_edited, taking, DELETE_TEMPORARY_PVC, Pending, "StartingOver", o->source.generation = 2) \
    X(cloned, cloned, RECORD_DONE, Rebinding, "Cloned", ) \
    X(cached_gone, cloned, DELETE_TEMPORARY_PVC, Pending, "StartingOver", o->cache.gone = true) \
    X(cached_given_up, cloned, DELETE_TEMPORARY_PVC, Pending, "StartingOver", STATE(UNUSABLE)) \
    X(done, cloned, REBIND, Rebinding, "Rebinding", DONE) \
    X(gone_after_clone, cloned, REBIND, Rebinding, "Rebinding", DONE; o->cache.gone = true) \
    X(gone_after_copy, cloned, DELETE_TEMPORARY_PVC, Pending, "StartingOver", DONE; o->cache.gone = true; o->temporary_pvc.strategy = DC_STRATEGY_COPY) \
    X(own_filled, own, CREATE_TEMPORARY_PVC, Provisioning, "Provisioning", ) \
    X(own_without_room, own, REST, Pending, "WaitingForCache", o->cache.admitted = false) \
    X(own_given_up, own, REST, Failed, "NotCached", o->cache.given_up = "no room") \
    X(own_discarded, pending, DELETE_TEMPORARY_PVC, Failed, "NotCached", want_cache(o, DC_CACHED_NONE); o->cache.is_cache_pvc = true; o->cache.given_up = "it has failed") \
    X(own_outdated, own, GIVE_UP_CACHE, Failed, "SourceChanged", o->cache.outdated = true) \
    X(own_agent_gone, own, GIVE_UP_CACHE, Failed, "NotCached", o->cache.outdated = true; NO_AGENT) \
    X(own_unprobed, own, GIVE_UP_CACHE, Failed, "NotCached", o->cache.outdated = true; NO_AGENT; o->probe.state = DC_PROBE_NONE)
// clang-format on

CASES(PLAN_CHANGE)

TEST(cache_decisions_match_the_golden_file)
{
    static const struct plan_case cases[] = {CASES(PLAN_ROW)};

    plan_table("cache", cases, DC_LEN(cases));
}

TEST(a_larger_spare_counts_for_the_quota_with_its_own_size)
{
    struct dc_observed o;
    struct dc_action a;

    at_ready(&o);
    o.cache.spare = true;
    o.cache.enlarged_bytes = DC_GIB;
    dc_plan_next(&o, &a);
    assert_int_equal(a.kind, DC_ACT_CREATE_TEMPORARY_PVC);
    assert_int_equal(a.bytes, DC_GIB);
    assert_int_equal(a.growth.bytes, DC_GIB);
}

TEST(a_clone_of_a_larger_version_is_marked_as_enlarged)
{
    struct dc_observed o;
    struct dc_action a;

    at_ready(&o);
    o.shared_snapshot.exists = o.shared_snapshot.complete = o.shared_snapshot.ready = true;
    o.origin.bytes = o.growth.max_bytes = DC_GIB;
    o.growth.follows_source = true;
    dc_plan_next(&o, &a);
    assert_int_equal(a.bytes, DC_GIB);
    assert_int_equal(a.growth.bytes, DC_GIB);
}

/* --- After each plan --- */

static enum dc_action_kind check(struct dc_cache_trouble *trouble, const struct dc_observed *o,
                                 enum dc_phase phase, enum dc_event_type event)
{
    struct dc_action a = {.kind = DC_ACT_REST, .report = {.phase = phase, .event = event}};

    dc_plan_cache_eviction(trouble, o, &a);
    return a.kind;
}

#define assert_after_failure(station, change, expected)                                 \
    do {                                                                                \
        struct dc_observed observed, *o = &observed;                                    \
                                                                                        \
        at_##station(o);                                                                \
        change;                                                                         \
        assert_int_equal(                                                               \
            check(&(struct dc_cache_trouble){0}, o, DC_PHASE_Failed, DC_EVENT_WARNING), \
            DC_ACT_##expected);                                                         \
    } while (0)

TEST(a_failed_cached_volume_is_given_up)
{
    assert_after_failure(ready, , GIVE_UP_CACHE);
    assert_after_failure(own, , GIVE_UP_CACHE);
    assert_after_failure(own, o->cache.given_up = "already", REST);
    assert_after_failure(resolve, , REST);
    assert_after_failure(empty, , REST);
    assert_after_failure(ready, STATE(UNUSABLE), REST);
    assert_after_failure(ready, o->claim.exists = false, REST);
    assert_after_failure(ready, o->claim.deleting = true, REST);
    assert_after_failure(ready, o->claim.volume_name = "v-9", REST);
    assert_after_failure(ready, o->releasing = true, REST);
    assert_after_failure(ready, o->driver_wait.slow = true, REST);
    assert_after_failure(cloned, DONE, REST);
}

TEST(temporary_objects_are_deleted_after_a_failure)
{
    assert_after_failure(empty, o->shared_snapshot.exists = true, DELETE_SNAPSHOT);
    assert_after_failure(empty, o->copy_source.exists = true, DELETE_COPY_SOURCE);
    assert_after_failure(empty, OF_CLONE; o->shared_snapshot.exists = true, DELETE_SNAPSHOT);
    assert_after_failure(pending, o->shared_snapshot.exists = true, REST);
    assert_after_failure(ready, o->shared_snapshot.exists = true; STATE(UNUSABLE), REST);
    assert_after_failure(resolve, o->shared_snapshot.exists = true;
                         o->claim.source_kind = "Clone", REST);
}

TEST(a_cache_with_warnings_is_awaited_while_it_makes_progress)
{
    struct dc_cache_trouble trouble = {0};
    struct dc_action busy = {.kind = DC_ACT_PROBE};
    struct dc_observed o;

    at_own(&o);
    assert_int_equal(check(&trouble, &o, DC_PHASE_Filling, DC_EVENT_WARNING), DC_ACT_REST);
    o.now_ms += TROUBLE_MS;
    o.fill.durable_bytes = DC_MIB;
    assert_int_equal(check(&trouble, &o, DC_PHASE_Filling, DC_EVENT_WARNING), DC_ACT_REST);
    o.now_ms += TROUBLE_MS;
    dc_plan_cache_eviction(&trouble, &o, &busy);
    assert_int_equal(busy.kind, DC_ACT_PROBE);
    assert_int_equal(check(&trouble, &o, DC_PHASE_Filling, DC_EVENT_WARNING),
                     DC_ACT_GIVE_UP_CACHE);
}

static struct dc_action check_shortage(struct dc_cache_trouble *trouble, struct dc_observed *o,
                                       uint64_t later_ms)
{
    struct dc_action a = {.kind = DC_ACT_REST};

    o->now_ms += later_ms;
    dc_plan_cache_eviction(trouble, o, &a);
    return a;
}

TEST(spares_yield_to_a_quota)
{
    struct dc_cache_trouble trouble = {0};
    struct dc_observed o;

    at_own(&o);
    o.cache.is_spare = true;
    o.shortage =
        (struct dc_obs_shortage){.lacks = DC_LACKS_STORAGE, .evictable = DC_EVICTABLE_IDLE};
    assert_int_equal(check_shortage(&trouble, &o, 0).kind, DC_ACT_REST);
    assert_int_equal(check_shortage(&trouble, &o, TROUBLE_MS).kind, DC_ACT_REST);
    o.shortage.lacks = DC_LACKS_QUOTA;
    const struct dc_action a = check_shortage(&trouble, &o, 0);
    assert_int_equal(a.kind, DC_ACT_GIVE_UP_CACHE);
    assert_false(a.evicts_other);
    assert_string_equal(a.report.reason, DC_PLAN_NO_ROOM);
}

TEST(idle_cache_pvcs_are_evicted_one_at_a_time)
{
    struct dc_cache_trouble trouble = {0};
    struct dc_observed o;

    at_resolve(&o);
    o.shortage = (struct dc_obs_shortage){.lacks = DC_LACKS_QUOTA};
    assert_false(check_shortage(&trouble, &o, 0).evicts_other);
    assert_false(check_shortage(&trouble, &o, CALM_MS).evicts_other);
    o.shortage.evictable = DC_EVICTABLE_IDLE;
    assert_true(check_shortage(&trouble, &o, 0).evicts_other);
    o.shortage.eviction_in_progress = true;
    assert_false(check_shortage(&trouble, &o, CALM_MS).evicts_other);
    o.shortage.eviction_in_progress = false;
    assert_int_equal(check_shortage(&trouble, &o, CALM_MS).wait_ms, CALM_MS);
    assert_false(check_shortage(&trouble, &o, CALM_MS - 1).evicts_other);
    assert_true(check_shortage(&trouble, &o, 1).evicts_other);
}

TEST(cached_volumes_are_evicted_late_and_never_for_another_cache)
{
    for (int is_own = 0; is_own < 2; is_own++) {
        struct dc_cache_trouble trouble = {0};
        struct dc_observed o;

        (is_own ? at_own : at_resolve)(&o);
        o.shortage =
            (struct dc_obs_shortage){.lacks = DC_LACKS_QUOTA, .evictable = DC_EVICTABLE_VOLUME};
        assert_false(check_shortage(&trouble, &o, 0).evicts_other);
        assert_false(check_shortage(&trouble, &o, TROUBLE_MS - 1).evicts_other);
        assert_int_equal(check_shortage(&trouble, &o, 1).evicts_other, !is_own);
    }
}
