// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_catalogue.c - Clones of a DataSource. Each PVC gets the version that was published
 * when it began, only with a grant, and from one cache for all namespaces.
 */
#include <string.h>

#include "base/num.h"
#include "cache/controller.h"
#include "claims/controller.h"
#include "datasources/datasources.h"
#include "shared/source_spec/content_record.h"
#include "sim/cache_world.h"
#include "snapshots/controller.h"

#define CATALOGUE "images"
#define CACHED    DC_ANNOTATION_CACHE ": 'true'"
#define SPARES(n) DC_ANNOTATION_SPARES ": '" #n "'"
#define ON_PVC(x) "pvc: {name: " x "}"

static struct dc_cache_limits limits;
/* How many of the cache's PVCs have begun to read an object of the publisher. */
static unsigned source_reads;

static void check_catalogue(const struct sim_change *change)
{
    const char *source = dc_json_annotation_or_empty(change->after, DC_ANNOTATION_SOURCE);

    check_invariants(change);
    source_reads += change->kind == DC_KUBE_PVC && !change->before &&
                    strstr(source, "target") &&
                    !dc_json_label(change->after, DC_LABEL_CACHED_IN);
}

/* --- What publishers and teams do --- */

static const json_t *publish(const char *annotations, const char *source)
{
    return sim_create("{kind: DataSource, metadata: {namespace: " CATALOGUE
                      ", name: prices, annotations: {%s}}, spec: {source: {%s}}}",
                      annotations, source);
}

static void approve(const json_t *datasource, const char *claim)
{
    sim_patch(datasource, "{spec: {source: {snapshot: null, pvc: {name: %s}}}}", claim);
}

static const json_t *grant(const char *ns)
{
    return sim_create("{kind: ReferenceGrant, metadata: {namespace: " CATALOGUE
                      ", name: %s}, spec: {from: [{group: '', kind: PersistentVolumeClaim, "
                      "namespace: %s}], to: [{group: cdi.kubevirt.io, kind: DataSource, name: "
                      "prices}]}}",
                      ns, ns);
}

static const json_t *create_team_clone(const char *ns, const char *more)
{
    return sim_create("{kind: Clone, metadata: {namespace: %s, name: prices}, spec: {source: "
                      "{kind: DataSource, namespace: " CATALOGUE ", name: prices}, %s}}",
                      ns, more);
}

static const json_t *subscribe(const char *ns)
{
    grant(ns);
    return create_team_clone(ns, "");
}

static void create_version(const char *name, const char *size)
{
    const json_t *claim = sim_create(
        "{kind: PersistentVolumeClaim, metadata: {namespace: " CATALOGUE ", name: %s}, spec: "
        "{storageClassName: fast, accessModes: [ReadWriteOnce], " SIZE("%s") "}}",
        name, size);

    sim_await(is_bound(claim));
    sim_set_content(claim, name);
}

static uint64_t get_capacity(const json_t *claim)
{
    return dc_json_quantity(volume_of(claim), "spec.capacity.storage");
}

static size_t count_cached_volumes(void)
{
    size_t n = 0;

    each_cache_claim (claim, DC_CACHE_VOLUME)
        n++;
    return n;
}

static enum dc_content_match compare_with_clone(const json_t *claim, const json_t *clone)
{
    dc_autojson json_t *record = dc_read_content_record(volume_of(claim));

    return dc_compare_content(record, sim_latest(clone));
}

/* --- Versions and grants --- */

static void approve_and_roll_back(const char *annotations)
{
    create_version("v1", "1Gi");
    create_version("v2", "1Gi");
    const json_t *datasource = publish(annotations, ON_PVC("v1")), *clone = subscribe("app");
    const json_t *first = create_claim("first", clone, "");

    await_filled(first, "v1");
    sim_await(dc_json_text_is(sim_latest(clone), "status.version", "PVC v1"));
    assert_int_equal(compare_with_clone(first, clone), DC_CONTENT_CURRENT);
    approve(datasource, "v2");
    await_filled(create_claim("second", clone, ""), "v2");
    sim_await(compare_with_clone(first, clone) == DC_CONTENT_OTHER_VERSION);
    approve(datasource, "v1");
    await_filled(create_claim("third", clone, ""), "v1");
    sim_delete(datasource);
    sim_await(sim_count(DC_KUBE_PVC, HIDDEN) == 0 &&
              !dc_json_at(sim_latest(clone), "status.version"));
}

static void approve_and_roll_back_without_a_cache(void)
{
    approve_and_roll_back("");
}

static void approve_and_roll_back_with_spares(void)
{
    approve_and_roll_back(SPARES(1));
}

static void withdraw_a_version_while_the_watch_lags(void)
{
    create_version("v1", "1Gi");
    create_version("v2", "1Gi");
    const json_t *datasource = publish(SPARES(1), ON_PVC("v2")), *clone = subscribe("app");

    sim_allow_faults(false);
    await_filled(create_claim("first", clone, ""), "v2");
    sim_await(count_spares("v2") == 1);
    sim_hold_watches(DC_KUBE_DATASOURCE, true);
    approve(datasource, "v1");
    const json_t *claim = create_claim("second", clone, "");

    sim_run_for(10 * SIM_SECOND);
    sim_hold_watches(DC_KUBE_DATASOURCE, false);
    await_filled(claim, "v1");
}

static void keep_the_version_with_which_a_copy_began(const char *annotations)
{
    sim_allow_faults(false);
    sim_delete(sim_get(DC_KUBE_SNAPSHOTCLASS, NULL, "snapshots"));
    create_version("v1", "1Gi");
    create_version("v2", "1Gi");
    const json_t *datasource = publish(annotations, ON_PVC("v1"));
    const json_t *claim = create_claim("disk", subscribe("app"), "");

    sim_await(is_filling(claim));
    approve(datasource, "v2");
    await_filled(claim, "v1");
    sim_await(sim_copies("v1") == 2);
}

static void finish_a_copy_of_the_old_version(void)
{
    keep_the_version_with_which_a_copy_began("");
}

static void finish_a_copy_of_the_old_cached_volume(void)
{
    keep_the_version_with_which_a_copy_began(CACHED);
}

static void grant_only_the_current_target(void)
{
    create_version("v1", "1Gi");
    sim_create_filled_claim("friends", "private", "secret");
    const json_t *datasource = publish(CACHED, ON_PVC("v1")), *clone = subscribe("app");
    const json_t *stranger = create_team_clone("strangers", "ifNone: Empty");
    const json_t *direct =
        sim_create("{kind: Clone, metadata: {namespace: app, name: direct}, spec: {source: "
                   "{kind: PersistentVolumeClaim, namespace: " CATALOGUE ", name: v1}}}");
    const json_t *denied[] = {create_claim("disk", stranger, ""),
                              create_claim("direct", direct, "")};

    await_filled(create_claim("first", clone, ""), "v1");
    sim_patch(datasource, "{spec: {source: {pvc: {namespace: friends, name: private}}}}");
    const json_t *foreign = create_claim("foreign", clone, "");

    sim_await(is_waiting_for(foreign, "CloneSourceNotFound"));
    sim_delete(sim_get(DC_KUBE_REFERENCEGRANT, CATALOGUE, "app"));
    sim_await(is_waiting_for(foreign, "CloneNotGranted"));
    approve(datasource, "v1");
    sim_run_for(SIM_MINUTE);
    assert_false(is_bound(foreign) || dc_json_at(sim_latest(stranger), "status.version"));
    for (size_t i = 0; i < DC_LEN(denied); i++)
        sim_await(is_waiting_for(denied[i], "CloneNotGranted"));
}

/* Only the cache's own PVCs may record a version. */
static void ignore_a_forged_version(void)
{
    create_version("v1", "1Gi");
    const json_t *datasource = publish(CACHED, ON_PVC("v1"));
    const json_t *claim = create_claim_with(
        "disk", create_team_clone("strangers", ""),
        sim_text("labels: {" DC_LABEL_CACHE ": volume, " DC_LABEL_CLAIM_NS ": " CATALOGUE
                 ", " DC_LABEL_MANAGED_BY ": " DC_CONTROLLER
                 "}, annotations: {" DC_ANNOTATION_CACHE_TARGET
                 ": '{\"kind\": \"PersistentVolumeClaim\", \"namespace\": \"" CATALOGUE
                 "\", \"name\": \"v1\", \"dataSourceUID\": \"%s\"}'}",
                 sim_uid(datasource)),
        "");

    sim_await(is_waiting_for(claim, "CloneNotGranted"));
}

static void wait_while_the_target_is_written(void)
{
    create_version("v1", "1Gi");
    const json_t *warm = sim_get(DC_KUBE_PVC, CATALOGUE, "v1");
    const json_t *pod = create_user("writer", warm, NULL);

    publish(SPARES(1), ON_PVC("v1"));
    sim_await(dc_json_text_is(sim_latest(pod), "status.phase", "Running"));
    sim_set_content(warm, "half");
    sim_settle();
    const json_t *claim = create_claim("disk", subscribe("app"), "");

    sim_await(is_waiting_for(claim, "CloneSourceInUse"));
    sim_set_content(warm, "v2");
    sim_delete(pod);
    await_filled(claim, "v2");
}

static void start_empty_only_without_a_version(void)
{
    grant("app");
    const json_t *clone = create_team_clone("app", "ifNone: Empty");
    const json_t *first = create_claim("first", clone, "");
    const json_t *strict = create_claim("strict", subscribe("friends"), "");

    sim_await(is_waiting_for(first, "CloneSourceNotFound"));
    const json_t *datasource = publish(CACHED, "");

    sim_await(is_bound(first) && is_waiting_for(strict, "CloneSourceNotFound"));
    await_event(first, "StartsEmpty");
    assert_null(dc_json_annotation(sim_latest(first), "cdi.kubevirt.io/storage.contentType"));
    approve(datasource, "v1");
    const json_t *second = create_claim("second", clone, "");

    sim_await(is_waiting_for(second, "CloneSourceNotFound"));
    sim_create_filled_claim(CATALOGUE, "v1", "v1");
    await_filled(second, "v1");
    await_filled(strict, "v1");
    sim_await(compare_with_clone(first, clone) == DC_CONTENT_OTHER_VERSION);
}

/* --- The shared cache, and sizes --- */

static void read_a_version_once_for_all_teams(void)
{
    static const char *const teams[][2] = {
        {"app", SIZE("1Gi")}, {"friends", SIZE("2Gi")}, {"strangers", SIZE("3Gi")}};
    const json_t *claims[DC_LEN(teams)];

    create_version("v1", "2Gi");
    publish(CACHED, ON_PVC("v1"));
    for (size_t i = 0; i < DC_LEN(teams); i++)
        claims[i] = create_claim("disk", subscribe(teams[i][0]), teams[i][1]);
    for (size_t i = 0; i < DC_LEN(teams); i++) {
        await_filled(claims[i], "v1");
        assert_int_equal(get_capacity(claims[i]), DC_MAX(i + 1, (size_t)2) * DC_GIB);
    }
    sim_require_if_calm(source_reads == 1 && count_cached_volumes() == 1);
    each_cache_claim (cached, DC_CACHE_VOLUME)
        assert_true(dc_cache_label_is(cached, DC_LABEL_CLAIM_NS, CATALOGUE));
}

static void grow_within_the_quota(const char *annotations)
{
    sim_allow_faults(false);
    create_version("v1", "2Gi");
    publish(annotations, ON_PVC("v1"));
    const json_t *quota = sim_create("{kind: ResourceQuota, metadata: {namespace: app, name: "
                                     "storage}, spec: {hard: {requests.storage: 3Gi}}}");
    const json_t *clone = subscribe("app"), *friend = subscribe("friends");

    await_filled(create_claim("warm", friend, ""), "v1");
    sim_settle();
    const json_t *first = create_claim("first", clone, "");

    await_filled(first, "v1");
    assert_int_equal(get_capacity(first), 2 * DC_GIB);
    const json_t *second = create_claim("second", clone, "");

    sim_await(is_waiting_for(second, "VolumeTooSmall"));
    /* One team's quota does not spoil the cache for the others. */
    await_filled(create_claim("other", friend, ""), "v1");
    assert_true(!annotations[0] || source_reads == 1);
    sim_patch(quota, "{spec: {hard: {requests.storage: 4Gi}}}");
    await_filled(second, "v1");
}

static void grow_without_a_cache(void)
{
    grow_within_the_quota("");
}

static void grow_with_spares(void)
{
    grow_within_the_quota(SPARES(1));
}

static void share_the_quota_between_simultaneous_pvcs(void)
{
    const json_t *claims[4];
    size_t bound = 0;

    create_version("v1", "2Gi");
    publish(SPARES(4), ON_PVC("v1"));
    sim_create("{kind: ResourceQuota, metadata: {namespace: app, name: storage}, spec: {hard: "
               "{requests.storage: 3Gi}}}");
    const json_t *clone = subscribe("app");

    sim_allow_faults(false);
    await_filled(create_claim("warm", subscribe("friends"), ""), "v1");
    sim_await(count_spares("v1") == 4);
    sim_settle();
    for (size_t i = 0; i < DC_LEN(claims); i++)
        claims[i] = create_claim(sim_text("disk%zu", i), clone, SIZE("1Mi"));
    sim_run_for(SIM_MINUTE);
    for (size_t i = 0; i < DC_LEN(claims); i++)
        bound += is_bound(claims[i]);
    assert_int_equal(bound, 1);
}

static bool refuse_huge_volumes(const struct sim_request *request, struct sim_reply *ret)
{
    if (request->verb != DC_KUBE_CREATE || request->kind != DC_KUBE_PVC ||
        !dc_json_text_is(request->body, "metadata.namespace", HIDDEN) ||
        dc_cache_requested_bytes(request->body) < 50 * DC_GIB)
        return false;
    *ret = sim_refusal(403, "Forbidden", "the volume is too large");
    return true;
}

static void keep_the_cache_when_one_team_fails(void)
{
    sim_allow_faults(false);
    create_version("v1", "1Gi");
    publish(SPARES(1), ON_PVC("v1"));
    await_filled(create_claim("first", subscribe("app"), ""), "v1");
    sim_await(count_spares("v1") == 1);
    const char *cached = sim_text("%s", sim_uid(find_cached("prices")));
    const json_t *huge = create_claim("huge", subscribe("friends"), SIZE("90Gi"));

    sim_run_for(5 * SIM_MINUTE);
    assert_true(is_waiting_for(huge, "HiddenClaimRefused"));
    assert_true(count_cached_volumes() == 1 && count_spares("v1") == 1);
    assert_string_equal(sim_uid(find_cached("prices")), cached);
    sim_delete(huge);
}

static void cache_a_version_that_is_published_before_it_exists(void)
{
    sim_allow_faults(false);
    create_version("v1", "1Gi");
    const json_t *datasource = publish(SPARES(1), ON_PVC("v1"));

    await_filled(create_claim("first", subscribe("app"), ""), "v1");
    approve(datasource, "v2");
    sim_settle();
    sim_create_filled_claim(CATALOGUE, "v2", "v2");
    sim_await(count_spares("v2") == 1 && sim_copies("v1") == 2);
}

static void cache_a_new_version_for_recent_users_only(void)
{
    sim_allow_faults(false);
    create_version("v1", "1Gi");
    create_version("v2", "2Gi");
    const json_t *datasource = publish(SPARES(1), ON_PVC("v1")), *clone = subscribe("app");

    await_filled(create_claim("odd", clone, SIZE("3Gi")), "v1");
    sim_await(count_spares("v1") == 1);
    sim_shift_wall_clock(8 * 24 * (int64_t)SIM_HOUR);
    await_filled(create_claim("usual", clone, ""), "v1");
    sim_await(count_spares("v1") == 2);
    approve(datasource, "v2");
    sim_await(count_spares("v2") == 1 && count_spares("v1") == 0);
    sim_settle();
    assert_int_equal(count_cached_volumes(), 1);
    assert_int_equal(dc_cache_requested_bytes(find_cached("prices")), 2 * DC_GIB);
}

/* --- Following a schedule --- */

static const json_t *follow_schedule(const char *annotations, const char *cron)
{
    sim_create_filled_claim(CATALOGUE, "warm", "none");
    sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " CATALOGUE
               ", name: warm}, spec: {source: {kind: PersistentVolumeClaim, name: warm}, "
               "schedule: '%s', snapshotsToKeep: 1}}",
               cron);
    return sim_patch(publish(annotations, ""),
                     "{metadata: {labels: {" DC_LABEL_SCHEDULE ": warm}}}");
}

static void refresh(const char *content)
{
    sim_set_content(sim_get(DC_KUBE_PVC, CATALOGUE, "warm"), content);
    sim_patch(sim_get(DC_KUBE_WORKLOADSNAPSHOT, CATALOGUE, "warm"),
              "{spec: {backupRequest: %s}}", content);
}

static const json_t *get_target(const json_t *datasource)
{
    return sim_get(DC_KUBE_SNAPSHOT, CATALOGUE,
                   dc_json_text_or_empty(sim_latest(datasource), "spec.source.snapshot.name"));
}

static bool is_published(const json_t *datasource, const char *content)
{
    return get_target(datasource) && strcmp(sim_content(get_target(datasource)), content) == 0;
}

static void switch_after_the_spares_are_ready(void)
{
    const json_t *datasource = follow_schedule(SPARES(2), "@yearly"), *clone = subscribe("app");

    refresh("v1");
    sim_await(is_published(datasource, "v1"));
    sim_require_if_calm(count_spares("v1") == 2);
    await_filled(create_claim("first", clone, ""), "v1");
    sim_await(count_spares("v1") == 2);

    refresh("v2");
    sim_await(dc_json_at(sim_latest(datasource), "status.next"));
    sim_require_if_calm(count_spares("v1") == 2);
    sim_await(is_published(datasource, "v2"));
    sim_require_if_calm(count_spares("v2") == 2);
    await_filled(create_claim("second", clone, ""), "v2");
    assert_metric("decant_controller_cache_hits_total{kind=\"spare\"} 2");
    sim_await(sim_copies("v1") == 1 && !dc_json_at(sim_latest(datasource), "status.next"));
    sim_require_if_calm(source_reads == 2);
    await_event(datasource, "Published");
}

static void serve_a_stream_of_jobs_during_an_update(void)
{
    const json_t *datasource = follow_schedule(SPARES(2), "@yearly"), *clone = subscribe("app");

    sim_allow_faults(false);
    refresh("v1");
    sim_await(is_published(datasource, "v1"));
    for (int i = 0; i < 12; i++) {
        const json_t *claim = create_claim(sim_text("job%d", i), clone, "");

        if (i == 3)
            refresh("v2");
        sim_within(200, is_bound(claim));
        sim_run_for(300);
    }
    assert_string_equal(sim_content(sim_get(DC_KUBE_PVC, "app", "job11")), "v2");
    assert_metric("decant_controller_cache_hits_total{kind=\"spare\"} 12");
}

static void switch_although_both_versions_do_not_fit(void)
{
    const json_t *datasource = follow_schedule(SPARES(2), "@yearly"), *clone = subscribe("app");

    sim_allow_faults(false);
    limits.namespace_bytes = 3 * DC_GIB;
    refresh("v1");
    sim_await(is_published(datasource, "v1"));
    await_filled(create_claim("first", clone, ""), "v1");
    refresh("v2");
    sim_within(2 * SIM_MINUTE, is_published(datasource, "v2"));
    sim_await(count_spares("v2") == 2 && sim_copies("v1") == 1);
}

static void switch_although_nothing_can_be_cached(void)
{
    const json_t *datasource = follow_schedule(SPARES(2), "@yearly");

    sim_allow_faults(false);
    limits.namespace_bytes = DC_MIB;
    refresh("v1");
    sim_within(SIM_MINUTE, is_published(datasource, "v1"));
    await_filled(create_claim("first", subscribe("app"), ""), "v1");
}

static void publish_only_requested_snapshots(void)
{
    const json_t *datasource = follow_schedule("", "*/10 * * * *");

    sim_allow_faults(false);
    refresh("v1");
    sim_await(is_published(datasource, "v1"));
    sim_set_content(sim_get(DC_KUBE_PVC, CATALOGUE, "warm"), "half");
    sim_run_for(35 * SIM_MINUTE);
    /* Retention has replaced the other snapshots, but not the published one. */
    assert_true(sim_copies("half") == 2 && is_published(datasource, "v1"));
    await_filled(create_claim("disk", subscribe("app"), ""), "v1");
}

static void keep_a_rollback_until_the_next_refresh(void)
{
    const json_t *datasource = follow_schedule(CACHED, "@yearly"), *clone = subscribe("app");

    create_version("good", "1Gi");
    refresh("bad");
    sim_await(is_published(datasource, "bad"));
    approve(datasource, "good");
    sim_run_for(SIM_MINUTE);
    await_filled(create_claim("first", clone, ""), "good");
    sim_patch(datasource, "{spec: {source: {pvc: null}}}");
    sim_run_for(SIM_MINUTE);
    assert_null(get_target(datasource));
    refresh("fixed");
    sim_await(is_published(datasource, "fixed"));
    await_filled(create_claim("second", clone, ""), "fixed");
}

static void keep_an_old_snapshot_while_it_is_being_copied(void)
{
    const json_t *datasource = follow_schedule("", "@yearly");

    sim_allow_faults(false);
    grant("app");
    refresh("v1");
    sim_await(is_published(datasource, "v1"));
    const json_t *old = get_target(datasource);
    const json_t *claim = create_claim("disk", create_team_clone("app", "strategy: copy"), "");

    sim_await(is_filling(claim));
    refresh("v2");
    sim_await(is_published(datasource, "v2"));
    sim_run_for(SIM_SECOND);
    sim_require_if_calm(!is_bound(claim) && sim_latest(old) &&
                        !dc_json_is_deleting(sim_latest(old)));
    await_filled(claim, "v1");
    sim_await(!sim_latest(old));
}

static bool has_reason(const json_t *datasource, const char *reason)
{
    return dc_json_text_is(dc_json_condition(sim_latest(datasource), "UpToDate"), "reason",
                           reason);
}

static void report_a_schedule_that_cannot_be_followed(void)
{
    const json_t *datasource =
        sim_patch(publish("", ""), "{metadata: {labels: {" DC_LABEL_SCHEDULE ": warm}}}");

    sim_await(has_reason(datasource, "ScheduleNotFound"));
    sim_create_filled_claim(CATALOGUE, "warm", "none");
    sim_create_filled_claim(CATALOGUE, "other", "other");
    sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " CATALOGUE
               ", name: warm}, spec: {source: {kind: PersistentVolumeClaim, selector: {}}, "
               "schedule: '@yearly'}}");
    sim_await(has_reason(datasource, "NoSnapshot"));
    refresh("v1");
    sim_await(has_reason(datasource, "SeveralVolumes"));
    assert_null(get_target(datasource));
}

static void keep_the_cache_across_a_restart(void)
{
    const json_t *datasource = follow_schedule(SPARES(1), "@yearly");

    sim_allow_faults(false);
    refresh("v1");
    sim_await(is_published(datasource, "v1"));
    sim_settle();
    sim_stop_controller();
    sim_start_controller(NULL);
    sim_settle();
    assert_int_equal(count_spares("v1"), 1);
    await_filled(create_claim("disk", subscribe("app"), ""), "v1");
    assert_int_equal(source_reads, 1);
}

/* --- Scenarios --- */

static void begin_run(void)
{
    limits = DC_CACHE_DEFAULTS;
    source_reads = 0;
}

static struct dc_claims_settings by_agents = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600};
static const struct dc_controller_entry controllers[] = {{&dc_claims_controller, &by_agents},
                                                         {&dc_cache_controller, &limits},
                                                         {&dc_datasources_controller, NULL},
                                                         {&dc_snapshots_controller, NULL},
                                                         {0}};
static const struct sim_neighbour counters = {.name = "counters", .begin = begin_run};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, &sim_scheduler, &sim_kubelet, &sim_agent, &counters, NULL};

#define SCENARIO(function, runs)                                                              \
    .name = #function, .run = function, .controllers = controllers, .neighbours = neighbours, \
    .check = check_catalogue, .max_runs = runs

static const struct sim_scenario scenarios[] = {
    {SCENARIO(approve_and_roll_back_without_a_cache, 3)},
    {SCENARIO(approve_and_roll_back_with_spares, 3)},
    {SCENARIO(withdraw_a_version_while_the_watch_lags, 1)},
    {SCENARIO(finish_a_copy_of_the_old_version, 1)},
    {SCENARIO(finish_a_copy_of_the_old_cached_volume, 1)},
    {SCENARIO(grant_only_the_current_target, 2)},
    {SCENARIO(ignore_a_forged_version, 1)},
    {SCENARIO(wait_while_the_target_is_written, 2)},
    {SCENARIO(start_empty_only_without_a_version, 2)},
    {SCENARIO(read_a_version_once_for_all_teams, 3)},
    {SCENARIO(grow_without_a_cache, 1)},
    {SCENARIO(grow_with_spares, 1)},
    {SCENARIO(share_the_quota_between_simultaneous_pvcs, 1)},
    {SCENARIO(keep_the_cache_when_one_team_fails, 1), .serve = refuse_huge_volumes},
    {SCENARIO(cache_a_version_that_is_published_before_it_exists, 1)},
    {SCENARIO(keep_an_old_snapshot_while_it_is_being_copied, 1)},
    {SCENARIO(cache_a_new_version_for_recent_users_only, 1)},
    {SCENARIO(switch_after_the_spares_are_ready, 4)},
    {SCENARIO(serve_a_stream_of_jobs_during_an_update, 1)},
    {SCENARIO(switch_although_both_versions_do_not_fit, 1)},
    {SCENARIO(switch_although_nothing_can_be_cached, 1)},
    {SCENARIO(publish_only_requested_snapshots, 1)},
    {SCENARIO(keep_a_rollback_until_the_next_refresh, 2)},
    {SCENARIO(report_a_schedule_that_cannot_be_followed, 1)},
    {SCENARIO(keep_the_cache_across_a_restart, 1)},
};

SIM_MAIN(scenarios)
