// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_cache.c - an Import's cache and its spares. The source is read once, and no PVC gets
 * the wrong data.
 */
#include <string.h>

#include "base/num.h"
#include "cache/controller.h"
#include "claims/controller.h"
#include "datasources/datasources.h"
#include "datavolumes/controller.h"
#include "importcrons/controller.h"
#include "profiles/profiles.h"
#include "rpc/fill_error.h"
#include "runtime/storage/traits.h"
#include "sim/cache_world.h"

/* --- Invariants --- */

static struct dc_cache_limits limits;

static void check_limits(void)
{
    uint64_t all = 0;

    sim_each (ns, DC_KUBE_NAMESPACE, NULL) {
        uint64_t own = 0;

        sim_each (claim, DC_KUBE_PVC, HIDDEN)
            if (dc_json_annotation(claim, DC_ANNOTATION_CACHE_ADMITTED) &&
                dc_cache_label_is(claim, DC_LABEL_CLAIM_NS, sim_name(ns)))
                own += dc_cache_requested_bytes(claim);
        sim_require(own <= limits.namespace_bytes, "%s is over its limit", sim_name(ns));
        all += own;
    }
    sim_require(all <= limits.cluster_bytes, "the cache is over its limit");
}

static bool is_listed(const char *ns)
{
    for (size_t i = 0; i < limits.shared.n; i++)
        if (strcmp(limits.shared.item[i], ns) == 0)
            return true;
    return false;
}

static bool may_use(const json_t *cache_claim, const char *ns)
{
    const char *its = dc_json_label(cache_claim, DC_LABEL_CLAIM_NS);

    return strcmp(its, ns) == 0 || (is_listed(its) && is_listed(ns));
}

static void check_handover(const json_t *before, const json_t *volume)
{
    const char *to = dc_json_str(volume, "spec.claimRef.uid");
    const char *ns = dc_json_str(volume, "spec.claimRef.namespace");
    const json_t *from =
        sim_get(DC_KUBE_PVC, HIDDEN, dc_json_str(before, "spec.claimRef.name"));
    /* A proxy PVC in the user's namespace passes its PV to the temporary PVC of the same name. */
    const bool is_from_proxy =
        strcmp(ns, HIDDEN) == 0 && sim_equal(before, volume, "spec.claimRef.name");

    sim_require(is_from_proxy || dc_json_text_is(before, "spec.claimRef.namespace", HIDDEN),
                "%s is taken from a user", sim_name(volume));
    sim_require(dc_cache_role_of(from, HIDDEN) != DC_CACHE_VOLUME,
                "the cached volume %s is given away", sim_name(volume));
    sim_require(!from || strcmp(ns, HIDDEN) == 0 || may_use(from, ns),
                "%s goes to another namespace", sim_name(volume));
    sim_each (other, DC_KUBE_PV, NULL)
        sim_require(strcmp(sim_name(other), sim_name(volume)) == 0 ||
                        !dc_json_text_is(other, "spec.claimRef.uid", to),
                    "a claim gets %s as its second volume", sim_name(volume));
}

static void check_cache(const struct sim_change *change)
{
    const json_t *before = change->before, *after = change->after;

    check_invariants(change);
    if (strcmp(change->by, "controller") != 0 || !after)
        return;
    if (change->kind == DC_KUBE_PVC &&
        dc_json_annotation(after, DC_ANNOTATION_CACHE_ADMITTED) &&
        !dc_json_annotation(before, DC_ANNOTATION_CACHE_ADMITTED))
        check_limits();
    const json_t *cached =
        sim_get(DC_KUBE_PVC, HIDDEN, dc_json_label(after, DC_LABEL_CACHED_IN));
    if (change->kind == DC_KUBE_PVC && !before && cached)
        sim_require(may_use(cached, dc_json_label(after, DC_LABEL_CLAIM_NS)),
                    "%s is made from the cache of another namespace", sim_name(after));
    if (change->kind == DC_KUBE_PV && before && dc_json_str(after, "spec.claimRef.uid") &&
        !sim_equal(before, after, "spec.claimRef.uid"))
        check_handover(before, after);
}

/* --- Cached volumes --- */

static void read_source_once(void)
{
    const json_t *import = create_cached("app", "image", URL, 0), *claims[3];

    for (size_t i = 0; i < DC_LEN(claims); i++)
        claims[i] = create_claim(sim_text("early-%zu", i), import, "");
    for (size_t i = 0; i < DC_LEN(claims); i++)
        await_filled(claims[i], URL);
    unsigned probes = sim_source(URL)->probes;
    const json_t *later = create_claim("later", import, "");
    sim_within(2 * SIM_SECOND, is_bound(later));
    await_filled(later, URL);
    assert_true(sim_source(URL)->probes > probes);
    assert_fills(URL, 1);
    await_event(later, "FromCache");
    sim_await(has_state(import, "Ready") && sim_count(DC_KUBE_SNAPSHOT, HIDDEN) == 1);
    assert_int_equal(dc_json_int(sim_latest(import), "status.cache.bytes"), DC_GIB);
    assert_metric("decant_controller_cache_hits_total{kind=\"volume\"} 4");
    assert_metric("decant_controller_cache_volumes{kind=\"volume\"} 1");

    sim_delete(import);
    sim_await(sim_copies(URL) == 4 && sim_count(DC_KUBE_PVC, HIDDEN) == 0);
}

/*
 * There are no snapshots, the StorageClass retains its volumes, and the PVCs are on two nodes.
 */
static void copy_from_cache(void)
{
    sim_allow_faults(false);
    sim_delete(sim_get(DC_KUBE_SNAPSHOTCLASS, NULL, "snapshots"));
    allow_worker_pods();
    sim_create("{kind: StorageClass, provisioner: " SIM_DRIVER
               ", metadata: {name: kept, " SIM_PRIVATE "}, reclaimPolicy: Retain, "
               "volumeBindingMode: WaitForFirstConsumer}");
    sim_settle();
    sim_allow_faults(true);
    const json_t *import = create_cached("app", "image", URL, 0);

    for (int i = 1; i <= 2; i++) {
        const json_t *claim =
            create_claim(sim_text("disk-%d", i), import, "storageClassName: kept");

        create_user(sim_text("user-%d", i), claim, sim_text("node-%d", i));
        await_filled(claim, URL);
        assert_string_equal(dc_json_str(volume_of(claim), "spec.persistentVolumeReclaimPolicy"),
                            "Retain");
    }
    assert_fills(URL, 1);
    sim_patch(import, "{spec: {cache: null}}");
    sim_await(sim_copies(URL) == 2 && !dc_json_at(sim_latest(import), "status.cache"));
}

static void leave_available_volume(void)
{
    sim_allow_faults(false);
    const json_t *import = create_cached("app", "image", URL, 0);

    sim_source(URL)->fill_ms = SIM_MINUTE;
    const json_t *claim = create_claim("disk", import, "");
    sim_await(find_cached("image"));
    sim_delete(claim);
    sim_await(!sim_latest(claim));
    const json_t *theirs = sim_create(
        "{kind: PersistentVolume, metadata: {name: theirs}, spec: {storageClassName: fast, "
        "accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, csi: {driver: " SIM_DRIVER
        ", volumeHandle: theirs}}}");
    sim_await(has_state(import, "Ready"));
    assert_null(dc_json_at(sim_latest(theirs), "spec.claimRef"));
}

static void serve_pvcs_of_different_sizes(void)
{
    const json_t *import = prepare_cache(0, BLOCK);
    const json_t *larger = create_claim("larger", import, BLOCK ", " SIZE("2Gi"));

    await_filled(larger, "v1");
    assert_fills(URL, 1);
    sim_await(dc_json_text_is(population_of(larger), "status.strategy", "copy"));
    await_filled(create_claim("files", import, ""), "v1");
    await_filled(create_claim("more-files", import, SIZE("2Gi")), "v1");
    assert_fills(URL, 3);
}

/* --- Versions and access --- */

static void renew_the_cache_when_the_source_changes(void)
{
    const json_t *import = prepare_cache(1, "");

    sim_source(URL)->content = "v2";
    await_filled(create_claim("second", import, ""), "v2");
    sim_await(sim_copies("v1") == 1 && count_spares("v2") == 1);
    sim_source(URL)->content = "v1";
    await_filled(create_claim("back", import, ""), "v1");
    sim_await(sim_copies("v2") == 1);
    assert_fills(URL, 3);
}

static void source_changes_while_it_is_being_cached(void)
{
    const json_t *import = create_cached("app", "image", URL, 0);

    sim_source(URL)->content = "v1";
    const json_t *one = create_claim("one", import, ""), *two = create_claim("two", import, "");
    sim_await(find_cached("image") && is_filling(find_cached("image")));
    sim_source(URL)->content = "v2";
    await_filled(one, "v2");
    await_filled(two, "v2");
    assert_fills(URL, 2);
    sim_await(has_state(import, "Ready"));
}

static void check_the_source_version_again_after_a_wait(void)
{
    const json_t *import = prepare_cache(1, "");

    sim_source(URL)->http_status = 403;
    const json_t *denied = create_claim("denied", import, "");
    sim_await(is_waiting_for(denied, "AccessDenied"));
    sim_settle();
    assert_false(is_bound(denied));
    sim_source(URL)->http_status = 0;
    sim_patch(denied, "{metadata: {annotations: {" DC_ANNOTATION_RETRY ": now}}}");
    await_filled(denied, "v1");

    /* After a long wait, the source's version is checked again. */
    sim_patch(import, "{spec: {cache: {spares: 0}}}");
    sim_delete(sim_next(DC_KUBE_SNAPSHOT, HIDDEN, NULL));
    sim_settle();
    sim_pause(&sim_snapshotter, true);
    const json_t *slow = create_claim("slow", import, "");
    sim_await(is_waiting_for(slow, "Snapshotting"));
    sim_run_for(SIM_MINUTE);
    sim_source(URL)->content = "v2";
    sim_pause(&sim_snapshotter, false);
    await_filled(slow, "v2");
}

static bool deny_strangers(struct sim_call *call)
{
    const Decant__V1alpha1__ProbeSourceRequest *req = (const void *)call->request;
    Decant__V1alpha1__ProbeSourceResponse reply = DECANT__V1ALPHA1__PROBE_SOURCE_RESPONSE__INIT;
    struct dc_err err = {0};

    if (strcmp(call->method, "ProbeSource") != 0 ||
        strcmp(req->source->http->password, "right") == 0)
        return false;
    (void)dc_fail_http(&err, DC_DENIED, 401, "the server answers 401");
    reply.refusal = dc_fill_error_new(&err);
    sim_answer(call, &reply.base);
    protobuf_c_message_free_unpacked(&reply.refusal->base, NULL);
    return true;
}

static const json_t *create_with_login(const char *ns, const char *password)
{
    sim_create("{kind: Secret, metadata: {namespace: %s, name: login}, data: {accessKeyId: "
               "bWU=, secretKey: %s}}",
               ns, password);
    return sim_create("{kind: Import, metadata: {namespace: %s, name: image}, spec: {http: "
                      "{url: '" URL "', secretRef: login}, cache: {spares: 1}}}",
                      ns);
}

/* Three namespaces use the same spec, and one PVC imitates the metadata of a cached volume. */
static void keep_the_caches_of_namespaces_apart(void)
{
    sim_serve_calls(deny_strangers);
    await_filled(create_claim("disk", create_with_login("app", "cmlnaHQ="), ""), URL);
    sim_await(count_spares(URL) == 1);
    const json_t *cached = find_cached("image");
    const json_t *forged = create_claim_with(
        "forged", create_with_login("strangers", "d3Jvbmc="),
        sim_text("labels: %s, annotations: {" DC_ANNOTATION_CACHE_ADMITTED ": '1'}",
                 sim_dump(dc_json_at(cached, "metadata.labels"))),
        "");
    sim_await(is_waiting_for(forged, "AccessDenied"));

    unsigned fills = sim_source(URL)->fills;
    await_filled(create_claim("disk", create_with_login("friends", "cmlnaHQ="), ""), URL);
    assert_true(sim_source(URL)->fills > fills);
    sim_settle();
    assert_false(is_bound(forged));
    assert_false(dc_json_is_deleting(sim_latest(forged)));
}

static void share_within_namespace(void)
{
    const json_t *import = prepare_cache(0, ""), *twin = create_cached("app", "twin", URL, 0);

    sim_settle();
    sim_delete(import);
    await_filled(create_claim("disk", twin, ""), "v1");
    assert_fills(URL, 1);
}

static void share_among_datavolumes(void)
{
    const json_t *volumes[2];

    for (size_t i = 0; i < DC_LEN(volumes); i++) {
        volumes[i] = sim_create(
            "{kind: DataVolume, metadata: {namespace: app, name: disk-%zu, annotations: "
            "{" DC_ANNOTATION_CACHE ": 'true'}}, spec: {source: {http: {url: '" URL
            "'}}, storage: "
            "{accessModes: [ReadWriteOnce], " BLOCK ", " SIZE("1Gi") "}}}",
            i);
        sim_await(dc_json_text_is(sim_latest(volumes[i]), "status.phase", "Succeeded"));
        sim_settle();
    }
    assert_fills(URL, 1);
    sim_delete(volumes[0]);
    sim_settle();
    assert_int_equal(sim_copies(URL), 3); /* a PVC, the cached volume and its snapshot */
    sim_delete(volumes[1]);
    sim_await(sim_copies(URL) == 0);
}

static size_t imports_read;

__typeof__(dc_view_find) __real_dc_view_find, __wrap_dc_view_find;

const json_t *__wrap_dc_view_find(struct dc_view *v, const struct dc_index *index,
                                  const char *ns, const char *key)
{
    const json_t *found = __real_dc_view_find(v, index, ns, key);

    imports_read += index->kind == DC_KUBE_IMPORT ? json_array_size(found) : 0;
    return found;
}

/* Each DataVolume of one image has its own Import. A change of one must not make each of them read all the others. */
static void reconcile_many_imports_of_one_image_cheaply(void)
{
    const size_t n = 30;
    const json_t *import = prepare_cache(0, "");

    for (size_t i = 1; i < n; i++)
        create_cached("app", sim_text("image-%zu", i), URL, 0);
    sim_settle();
    imports_read = 0;
    sim_patch(import, "{metadata: {labels: {changed: 'yes'}}}");
    sim_settle();
    assert_in_range(imports_read, n, 4 * n);
}

static void do_not_cache_a_source_without_a_version(void)
{
    const json_t *import = create_cached("app", "image", URL, 1);

    sim_source(URL)->unversioned = true;
    const json_t *claim = create_claim("disk", import, "");
    await_filled(claim, URL);
    await_event(claim, "NotCached");
    await_event(import, "NotCached");
    sim_await(has_state(import, "NotCached"));
    assert_int_equal(sim_copies(URL), 1);
}

#define IMAGE "docker://registry.example.org/disk:1"

static void await_claim_of_image(const char *name, const json_t *import, unsigned fills)
{
    await_filled(create_claim(name, import, ""), IMAGE);
    sim_settle();
    assert_fills(IMAGE, fills);
}

static void set_architecture(const char *node, const char *architecture)
{
    sim_patch(sim_get(DC_KUBE_NODE, NULL, node),
              "{metadata: {labels: {kubernetes.io/arch: %s}}}", architecture);
    sim_settle();
}

/* Each node takes the image for its own architecture from a multi-arch index. */
static void keep_architectures_apart(void)
{
    const json_t *import = sim_create("{kind: Import, metadata: {namespace: app, name: image}, "
                                      "spec: {registry: {url: '" IMAGE "'}, cache: {}}}");

    await_claim_of_image("first", import, 1);
    await_claim_of_image("cached", import, 1);
    set_architecture("node-1", "arm64");
    await_claim_of_image("mixed", import, 2);
    await_event(sim_get(DC_KUBE_PVC, "app", "mixed"), "NotCached");
    set_architecture("node-2", "arm64");
    await_claim_of_image("moved", import, 3);
    set_architecture("node-1", "amd64");
    sim_patch(import, "{spec: {registry: {platform: {architecture: amd64}}}}");
    await_claim_of_image("chosen", import, 4);
    await_claim_of_image("chosen-again", import, 4);
}

static void do_not_cache_encrypted_sources(void)
{
    const json_t *import =
        sim_create("{kind: Import, metadata: {namespace: app, name: image}, spec: {http: {url: "
                   "'" URL "'}, exact: {}, decryption: {secretRef: key}, cache: {}}}");

    sim_await(has_state(import, "NotCached"));
    assert_false(dc_cache_is_allowed(json_object_get(import, "spec")));
}

static void do_not_cache_an_import_without_spec_cache(void)
{
    await_filled(create_claim("disk", create_import("image", URL), ""), URL);
    sim_settle();
    sim_require_if_calm(sim_requests(DC_KUBE_CREATE, DC_KUBE_PVC) == 1);
    assert_null(dc_json_at(sim_get(DC_KUBE_IMPORT, "app", "image"), "status.cache"));
}

/* --- Shared caches, with the namespaces "app", "friends" and "strangers" --- */

/* The namespaces may share a cache, and a spare from before the declaration is waiting. */
static void keep_tenants_apart_if_the_csidriver_declares_keys(void)
{
    static const char *const tenants[] = {"app", "friends"};

    prepare_cache(1, "");
    sim_patch(sim_get(DC_KUBE_CSIDRIVER, NULL, SIM_DRIVER),
              "{metadata: {annotations: {" DC_ANNOTATION_PER_TENANT ": 'true'}}}");
    sim_settle();
    for (size_t i = 0; i < DC_LEN(tenants); i++) {
        const json_t *claim =
            create_claim("disk", create_cached(tenants[i], "own", URL, 1), "");

        await_filled(claim, "v1");
        assert_string_equal(
            dc_json_str(volume_of(claim), "spec.csi.volumeAttributes.namespace"), tenants[i]);
    }
    assert_fills(URL, 3);
}

static void share_among_namespaces(void)
{
    sim_allow_faults(false);
    sim_serve_calls(deny_strangers);
    sim_source(URL)->content = "v1";
    const json_t *own = create_with_login("app", "cmlnaHQ=");
    await_filled(create_claim("disk", own, ""), "v1");
    sim_await(count_spares("v1") == 1);
    const json_t *friend = create_with_login("friends", "cmlnaHQ=");
    const json_t *stranger = create_with_login("strangers", "d3Jvbmc=");
    sim_patch(stranger, "{spec: {cache: {spares: 5}}}");
    sim_settle();
    sim_allow_faults(true);

    const json_t *claims[] = {create_claim("one", friend, ""), create_claim("two", friend, ""),
                              create_claim("next", own, "")};
    const json_t *denied = create_claim("disk", stranger, "");
    for (size_t i = 0; i < DC_LEN(claims); i++)
        await_filled(claims[i], "v1");
    assert_fills(URL, 1);
    sim_await(has_state(friend, "Ready") && is_waiting_for(denied, "AccessDenied"));

    /* The cache outlives the namespace that populated it. */
    sim_delete(sim_get(DC_KUBE_NAMESPACE, NULL, "app"));
    sim_await(!sim_latest(own));
    await_filled(create_claim("three", friend, ""), "v1");
    sim_await(count_spares("v1") == 1);
    assert_fills(URL, 1);

    sim_source(URL)->content = "v2";
    await_filled(create_claim("four", friend, ""), "v2");
    sim_await(count_spares("v2") == 1 && sim_copies("v1") == 3);
    assert_false(is_bound(denied));
}

static void keep_sharing_after_credentials_are_revoked(void)
{
    sim_allow_faults(false);
    sim_serve_calls(deny_strangers);
    sim_source(URL)->content = "v1";
    await_filled(create_claim("disk", create_with_login("app", "cmlnaHQ="), ""), "v1");
    const json_t *friend = create_with_login("friends", "cmlnaHQ=");
    sim_await(count_spares("v1") == 1 && has_state(friend, "Ready"));
    sim_patch(sim_get(DC_KUBE_SECRET, "app", "login"), "{data: {secretKey: d3Jvbmc=}}");
    sim_settle();
    sim_allow_faults(true);

    await_filled(create_claim("one", friend, ""), "v1");
    sim_await(count_spares("v1") == 1 && has_state(friend, "Ready"));
    sim_await(dc_json_text_is(sim_latest(friend), "status.cache.message",
                              "PVCs are cloned from the cache"));
    assert_fills(URL, 1);
}

static void share_only_between_the_configured_namespaces(void)
{
    prepare_cache(1, "");
    await_filled(create_claim("disk", create_cached("outside", "image", URL, 0), ""), "v1");
    assert_fills(URL, 2);

    for (int i = 0; i < 2; i++) {
        const char *ns = i == 0 ? "app" : "friends";

        sim_create(
            "{kind: Secret, metadata: {namespace: %s, name: team}, data: {h: WC1UZWFtOiBh}}",
            ns);
        await_filled(create_claim("chosen",
                                  sim_create("{kind: Import, metadata: {namespace: %s, name: "
                                             "chosen}, spec: {http: {url: '" URL
                                             "', secretExtraHeaders: [team]}, cache: {}}}",
                                             ns),
                                  ""),
                     "v1");
    }
    assert_fills(URL, 4);

    /* The administrator has changed their mind. */
    const json_t *friend = create_cached("friends", "image", URL, 0);
    sim_await(has_state(friend, "Ready"));
    sim_stop_controller();
    limits.shared = (struct dc_opt_list){0};
    /* Static, because a restart may happen after this function returns. */
    static const char *const no_options[] = {NULL};
    sim_start_controller(no_options);
    sim_await(has_state(friend, "Empty") && count_spares("v1") == 0);
    await_filled(create_claim("disk", friend, ""), "v1");
    assert_fills(URL, 5);
}

/* --- Damage --- */

static void discard_abnormal_cache(void)
{
    const json_t *import = prepare_cache(0, ""), *cached = find_cached("image");

    sim_set_content(cached, "rotten");
    sim_create("{kind: Event, metadata: {namespace: " HIDDEN
               ", name: health}, type: Warning, reason: "
               "VolumeConditionAbnormal, message: checksum errors, involvedObject: {kind: "
               "PersistentVolumeClaim, namespace: " HIDDEN ", name: %s, uid: '%s'}}",
               sim_name(cached), sim_uid(cached));
    sim_await(!sim_latest(cached));
    await_filled(create_claim("disk", import, ""), "v1");
}

static void renew_old_cache(void)
{
    const json_t *import = prepare_cache(1, ""), *cached = find_cached("image");

    sim_set_content(cached, "rotten");
    sim_run_for(23 * SIM_HOUR);
    assert_non_null(sim_latest(cached));
    sim_within(SIM_HOUR, sim_count(DC_KUBE_PVC, HIDDEN) == 0);
    await_filled(create_claim("disk", import, ""), "v1");
    assert_metric("decant_controller_cache_deletions_total{reason=\"expired\"} 1");
}

static void survive_deleted_cache(void)
{
    sim_delete(sim_get(DC_KUBE_SNAPSHOTCLASS, NULL, "snapshots"));
    const json_t *import = prepare_cache(0, ""), *claim = create_claim("disk", import, "");

    sim_await(is_filling(claim));
    sim_delete(find_cached("image"));
    await_filled(claim, "v1");
    await_filled(create_claim("next", import, ""), "v1");
    sim_await(has_state(import, "Ready"));
}

static void survive_unreadable_cache(void)
{
    const json_t *import = prepare_cache(0, "");

    sim_delete(sim_next(DC_KUBE_SNAPSHOT, HIDDEN, NULL));
    sim_set_content(find_cached("image"), NULL);
    const json_t *claim = create_claim("disk", import, "");
    sim_within(3 * SIM_MINUTE, is_bound(claim));
    await_filled(claim, "v1");
    sim_await(has_state(import, "Failed"));
    const json_t *next = create_claim("next", import, "");
    sim_within(5 * SIM_SECOND, is_bound(next));
    sim_await(has_state(import, "Empty"));
    await_filled(create_claim("healed", import, ""), "v1");
    sim_await(has_state(import, "Ready"));
}

static void discard_written_cache(void)
{
    const json_t *import = prepare_cache(0, ""), *cached = find_cached("image");
    const json_t *pod = create_user("curious", cached, "node-1");

    sim_await(dc_json_is_deleting(sim_latest(cached)) || !sim_latest(cached));
    sim_set_content(cached, "scribbled");
    await_filled(create_claim("disk", import, ""), "v1");
    sim_delete(pod);
}

static void lose_node_of_cache(void)
{
    const json_t *import = create_cached("app", "image", URL, 0);

    for (int i = 1; i <= 2; i++) {
        const json_t *claim = create_claim(sim_text("disk-%d", i), import, LATE);

        create_user(sim_text("user-%d", i), claim, sim_text("node-%d", i));
        sim_within(10 * SIM_SECOND, is_bound(claim));
        await_filled(claim, URL);
        sim_delete(sim_get(DC_KUBE_NODE, NULL, sim_text("node-%d", i)));
        sim_await(has_state(import, "Empty"));
    }
}

static void report_a_cached_volume_that_failed(void)
{
    const json_t *import = create_cached("app", "image", URL, 1);

    sim_source(URL)->wrong_checksum = true;
    const json_t *claim = create_claim("disk", import, "");
    sim_within(10 * SIM_SECOND, is_waiting_for(claim, "SourceCorrupt"));
    sim_await(has_state(import, "Failed"));
}

static void import_directly_if_the_cache_controller_is_disabled(void)
{
    const json_t *claim = create_claim("disk", create_cached("app", "image", URL, 0), "");

    sim_within(70 * SIM_SECOND, is_bound(claim));
    await_filled(claim, URL);
    sim_stop_controller();
    static const char *const options[] = {NULL};
    sim_start_controller(options);
}

/* --- Limits: 3Gi for a namespace, 4Gi for the cluster --- */

static void evict_least_used(void)
{
    sim_allow_faults(false);
    use_image("other", "oldest", "disk", "");
    use_image("app", "a", "a-1", "");
    use_image("app", "b", "b-1", "");
    use_image("app", "c", "c-1", "");
    use_image("app", "a", "a-2", "");
    sim_allow_faults(true);
    use_image("app", "d", "d-1", "");
    assert_true(find_cached("oldest") && find_cached("a") && find_cached("c"));
    assert_null(find_cached("b"));
    use_image("third", "e", "e-1", "");
    assert_null(find_cached("oldest"));
    assert_metric("decant_controller_cache_deletions_total{reason=\"evicted\"} 2");

    const json_t *huge = create_cached("app", "huge", URL, 0);
    const json_t *claim = create_claim("huge", huge, SIZE("4Gi"));
    sim_within(2 * SIM_SECOND, has_state(huge, "Full"));
    await_filled(claim, URL);
    await_event(claim, "NotCached");
    assert_true(find_cached("a") && find_cached("c"));

    sim_stop_controller();
    static const char *const options[] = {"--cache-limit=0", NULL};
    sim_start_controller(options);
    sim_await(sim_count(DC_KUBE_PVC, HIDDEN) == 0);
}

static void evict_spares_first(void)
{
    const json_t *import = prepare_cache(2, "");

    sim_patch(import, "{spec: {cache: {spares: 5}}}");
    use_image("app", "b", "b-1", "");
    assert_true(find_cached("image") && find_cached("b"));
    sim_await(count_spares("v1") == 1);
}

/* --- Uninstalling --- */

static void delete_the_cache_when_uninstalling(void)
{
    prepare_cache(1, "");
    sim_stop_controller();
    static const char *const options[] = {"--release-claims", NULL};
    sim_start_controller(options);
    sim_await(!sim_runtime());
    sim_await(sim_copies("v1") == 1 && sim_count(DC_KUBE_PVC, HIDDEN) == 0);
    sim_start_controller(NULL);
}

/* --- Scenarios --- */

static void begin_run(void)
{
    limits =
        (struct dc_cache_limits){.cluster_bytes = 4 * DC_GIB, .namespace_bytes = 3 * DC_GIB};
}

static void begin_roomy_run(void)
{
    limits = DC_CACHE_DEFAULTS;
    lift_refusals();
}

static struct dc_claims_settings by_agents = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1},
    .shared_caches = &limits.shared,
    .token_s = 3600};
static struct dc_claims_settings by_pods = {.token_s = 3600};
static const struct dc_controller_entry
    with_agents[] = {{&dc_claims_controller, &by_agents}, {&dc_cache_controller, &limits}, {0}},
    with_cdi[] = {{&dc_claims_controller, &by_agents}, {&dc_cache_controller, &limits},
                  {&dc_datavolumes_controller, NULL},  {&dc_kept_claims_controller, NULL},
                  {&dc_datasources_controller, NULL},  {&dc_importcrons_controller, NULL},
                  {&dc_profiles_controller, NULL},     {0}},
    with_pods[] = {{&dc_claims_controller, &by_pods}, {&dc_cache_controller, &limits}, {0}};
static const struct sim_neighbour tight = {.name = "limits", .begin = begin_run},
                                  roomy = {.name = "limits", .begin = begin_roomy_run};
#define NEIGHBOURS(limit)                                                                   \
    (const struct sim_neighbour *const[])                                                   \
    {                                                                                       \
        SIM_STORAGE, SIM_SNAPSHOTS, &sim_resizer, &sim_scheduler, &sim_kubelet, &sim_agent, \
            &(limit), NULL                                                                  \
    }

#define SCENARIO(function, limit, runs)                             \
    .name = #function, .run = function, .controllers = with_agents, \
    .neighbours = NEIGHBOURS(limit), .check = check_cache, .max_runs = runs
#define BY_PODS(function, runs)                                              \
    .name = #function "_by_pods", .run = function, .controllers = with_pods, \
    .neighbours = NEIGHBOURS(roomy), .check = check_cache, .max_runs = runs, \
    .certificates = true

#define WITH_CDI(function, runs)                                 \
    .name = #function, .run = function, .controllers = with_cdi, \
    .neighbours = NEIGHBOURS(roomy), .check = check_cache, .max_runs = runs
#define SHARING                                                             \
    (const char *const[])                                                   \
    {                                                                       \
        "--cache-shared-namespace=app", "--cache-shared-namespace=friends", \
            "--cache-shared-namespace=strangers", NULL                      \
    }

static const struct sim_scenario scenarios[] = {
    {SCENARIO(read_source_once, roomy, 8)},
    {SCENARIO(copy_from_cache, roomy, 1), .certificates = true},
    {BY_PODS(copy_from_cache, 1)},
    {SCENARIO(leave_available_volume, roomy, 1)},
    {SCENARIO(serve_pvcs_of_different_sizes, roomy, 1)},
    {SCENARIO(renew_the_cache_when_the_source_changes, roomy, 1)},
    {SCENARIO(source_changes_while_it_is_being_cached, roomy, 3)},
    {SCENARIO(check_the_source_version_again_after_a_wait, roomy, 1)},
    {SCENARIO(keep_the_caches_of_namespaces_apart, roomy, 1)},
    {SCENARIO(share_within_namespace, roomy, 1)},
    {WITH_CDI(share_among_datavolumes, 1)},
    {SCENARIO(reconcile_many_imports_of_one_image_cheaply, roomy, 1)},
    {SCENARIO(do_not_cache_a_source_without_a_version, roomy, 1)},
    {SCENARIO(keep_architectures_apart, roomy, 1)},
    {SCENARIO(do_not_cache_encrypted_sources, roomy, 1)},
    {SCENARIO(do_not_cache_an_import_without_spec_cache, roomy, 1)},
    {SCENARIO(keep_tenants_apart_if_the_csidriver_declares_keys, roomy, 8), .args = SHARING},
    {SCENARIO(share_among_namespaces, roomy, 2), .args = SHARING},
    {SCENARIO(keep_sharing_after_credentials_are_revoked, roomy, 1), .args = SHARING},
    {SCENARIO(share_only_between_the_configured_namespaces, roomy, 1), .args = SHARING},
    {SCENARIO(spread_cached_volumes_over_nodes, roomy, 2), .certificates = true},
    {BY_PODS(spread_spares_over_nodes, 1)},
    {SCENARIO(use_cache_on_the_node_that_the_scheduler_chose, roomy, 1), .certificates = true},
    {SCENARIO(spread_spares_over_nodes, roomy, 1), .certificates = true},
    {SCENARIO(place_claims_with_spares, roomy, 1), .certificates = true},
    {SCENARIO(prefer_node_of_spare, roomy, 1), .certificates = true},
    {SCENARIO(give_up_caching_under_a_quota, roomy, 1), .serve = serve_quota},
    {SCENARIO(evict_cache_when_a_pvc_hits_the_quota, roomy, 1), .serve = serve_quota},
    {SCENARIO(give_up_caching_after_repeated_rejections, roomy, 1), .serve = serve_quota},
    {SCENARIO(evict_cache_when_the_storage_is_full, roomy, 1)},
    {SCENARIO(cache_variants_of_a_source_separately, roomy, 1)},
    {SCENARIO(hide_cache_from_a_recreated_namespace, roomy, 1)},
    {SCENARIO(find_damage_in_copy, roomy, 1)},
    {SCENARIO(find_damage_in_local_copy, roomy, 1), .certificates = true},
    {SCENARIO(share_file_listings_between_pvcs, roomy, 1)},
    {SCENARIO(recover_from_a_lost_local_copy, roomy, 1), .certificates = true},
    {SCENARIO(copy_from_another_node_when_the_cache_is_full, tight, 1), .certificates = true},
    {SCENARIO(take_spare_of_clone, roomy, 2)},
    {SCENARIO(withdraw_reference_grant_during_the_copy, roomy, 1)},
    {SCENARIO(discard_cache_after_its_source_pvc_is_written, roomy, 1)},
    {SCENARIO(discard_cache_of_a_pvc_after_a_restart, roomy, 1)},
    {SCENARIO(discard_cache_of_a_pvc_after_a_relist, roomy, 1)},
    {SCENARIO(discard_cache_of_a_pvc_after_late_events, roomy, 1)},
    {SCENARIO(keep_cache_of_a_snapshot_after_a_restart, roomy, 1)},
    {SCENARIO(keep_expansion_of_spare, roomy, 1)},
    {WITH_CDI(keep_spares_of_a_golden_image, 1)},
    {WITH_CDI(keep_spares_of_a_datasource_snapshot, 1)},
    {SCENARIO(discard_abnormal_cache, roomy, 1)},
    {SCENARIO(renew_old_cache, roomy, 1),
     .args = (const char *const[]){"--cache-max-days=1", NULL}},
    {SCENARIO(survive_deleted_cache, roomy, 3)},
    {SCENARIO(survive_unreadable_cache, roomy, 1)},
    {SCENARIO(discard_written_cache, roomy, 1)},
    {SCENARIO(lose_node_of_cache, roomy, 1)},
    {SCENARIO(report_a_cached_volume_that_failed, roomy, 1)},
    {SCENARIO(import_directly_if_the_cache_controller_is_disabled, roomy, 1),
     .args = (const char *const[]){"--disable-controller=cache", NULL}},
    {SCENARIO(evict_least_used, tight, 1)},
    {SCENARIO(evict_spares_first, tight, 1)},
    {SCENARIO(keep_caching_when_spares_are_rejected, roomy, 1), .serve = refuse_spares_of_app},
    {SCENARIO(bind_spares_to_new_pvcs, roomy, 8)},
    {BY_PODS(bind_spares_to_new_pvcs, 1)},
    {SCENARIO(take_spare_of_node, roomy, 1), .certificates = true},
    {SCENARIO(replace_marked_spare_once, roomy, 1)},
    {SCENARIO(use_no_spare_until_all_agents_respond, roomy, 1)},
    {SCENARIO(lose_spare_while_taking, roomy, 4)},
    {SCENARIO(drop_spares_of_old_version, roomy, 1)},
    {SCENARIO(delete_the_cache_when_uninstalling, roomy, 1), .allows = SIM_EXIT},
};

SIM_MAIN(scenarios)
