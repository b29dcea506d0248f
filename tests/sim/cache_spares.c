// SPDX-License-Identifier: Apache-2.0
/* sim/cache_spares.c - how a cache's spares are created, taken and deleted. */
#include <string.h>

#include "base/num.h"
#include "runtime/storage/kept_volume.h"
#include "sim/cache_world.h"

static bool has_quota;

bool refuse_spares_of_app(const struct sim_request *request, struct sim_reply *ret)
{
    if (!has_quota || request->kind != DC_KUBE_PVC || request->verb != DC_KUBE_CREATE ||
        dc_cache_role_of(request->body, HIDDEN) != DC_CACHE_SPARE ||
        !dc_cache_label_is(request->body, DC_LABEL_CLAIM_NS, "app"))
        return false;
    *ret = sim_refusal(403, "Forbidden", "exceeded quota");
    return true;
}

static bool says_quota(const json_t *import)
{
    return strstr(dc_json_text_or_empty(sim_latest(import), "status.cache.message"),
                  "exceeded quota");
}

/* Several caches are rejected, so that in any order one of them precedes the other cache. */
void keep_caching_when_spares_are_rejected(void)
{
    const json_t *refused[4];
    const json_t *other = use_image("other", "b", "disk", "");

    for (size_t i = 0; i < DC_LEN(refused); i++)
        refused[i] = use_image("app", sim_text("a%zu", i), sim_text("disk-%zu", i), "");
    has_quota = true;
    for (size_t i = 0; i < DC_LEN(refused); i++) {
        sim_patch(refused[i], "{spec: {cache: {spares: 1}}}");
        sim_within(SIM_MINUTE, says_quota(refused[i]));
    }
    sim_patch(other, "{spec: {cache: {spares: 1}}}");
    sim_within(2 * SIM_MINUTE, dc_json_int(sim_latest(other), "status.cache.spares") == 1);
    has_quota = false;
    for (size_t i = 0; i < DC_LEN(refused); i++)
        sim_within(2 * SIM_MINUTE,
                   dc_json_int(sim_latest(refused[i]), "status.cache.spares") == 1 &&
                       !says_quota(refused[i]));
}

void bind_spares_to_new_pvcs(void)
{
    allow_worker_pods();
    sim_create("{kind: StorageClass, provisioner: " SIM_DRIVER
               ", metadata: {name: kept, " SIM_PRIVATE "}, reclaimPolicy: Retain}");
    const json_t *import = prepare_cache(2, "storageClassName: kept"), *claims[3];
    size_t taken = 0;

    each_cache_claim (spare, DC_CACHE_SPARE)
        sim_patch(volume_of(spare), "{metadata: {labels: {was: spare}}}");
    sim_settle();
    for (size_t i = 0; i < DC_LEN(claims); i++)
        claims[i] = create_claim(sim_text("disk-%zu", i), import, "storageClassName: kept");
    for (size_t i = 0; i < DC_LEN(claims); i++) {
        await_filled(claims[i], "v1");
        taken += dc_json_label(volume_of(claims[i]), "was") != NULL;
        assert_string_equal(
            dc_json_str(volume_of(claims[i]), "spec.persistentVolumeReclaimPolicy"), "Retain");
    }
    if (sim_is_calm())
        assert_int_equal(taken, 2);
    sim_await(count_spares("v1") == 2);
    assert_fills(URL, 1);
    sim_delete(import);
    sim_await(sim_copies("v1") == 4 && sim_count(DC_KUBE_PV, NULL) == 4);
}

/* The storage is paused, so only a spare can serve the PVC. */
void take_spare_of_node(void)
{
    sim_allow_faults(false);
    const json_t *import = create_cached("app", "image", URL, 2);
    const json_t *first = create_claim("first", import, LATE);

    create_user("first", first, "node-1");
    await_filled(first, URL);
    sim_await(count_spares(URL) == 2);
    sim_settle();
    sim_allow_faults(true);
    sim_pause(&sim_provisioner, true);
    for (int i = 2; i >= 1; i--) {
        const json_t *claim = create_claim(sim_text("disk-%d", i), import, LATE);

        create_user(sim_text("user-%d", i), claim, sim_text("node-%d", i));
        sim_within(SIM_SECOND, is_bound(claim));
        await_filled(claim, URL);
        assert_non_null(strstr(sim_dump(dc_json_at(volume_of(claim), "spec.nodeAffinity")),
                               sim_text("node-%d", i)));
    }
    assert_metric("decant_controller_cache_hits_total{kind=\"spare\"} 2");
    sim_pause(&sim_provisioner, false);
}

void lose_spare_while_taking(void)
{
    const json_t *import = prepare_cache(1, ""), *claim = create_claim("disk", import, "");

    sim_await(hidden_claim_of(claim));
    sim_delete(sim_get(DC_KUBE_PVC, HIDDEN,
                       dc_spare_name(find_cached("image"), 0, (char[DC_CACHE_NAME_SIZE]){0})));
    await_filled(claim, "v1");
    sim_await(count_spares("v1") == 1);
    assert_string_equal(sim_content(claim), "v1");
}

void drop_spares_of_old_version(void)
{
    const json_t *import = prepare_cache(1, "");

    sim_source(URL)->content = "v2";
    sim_patch(import, "{spec: {cache: {spares: 2}}}");
    sim_await(sim_count(DC_KUBE_PVC, HIDDEN) == 0 && sim_copies("v1") == 1);
}

static const json_t *find_spare_volume(void)
{
    each_cache_claim (spare, DC_CACHE_SPARE)
        return volume_of(spare);
    return NULL;
}

/* The missing agent could have the only record that the spare has gone to a user. */
void use_no_spare_until_all_agents_respond(void)
{
    const json_t *import = prepare_cache(1, ""), *volume = find_spare_volume();

    sim_stop_controller();
    sim_set_agent_ready("node-2", false);
    sim_start_controller(NULL);
    sim_run_for(5 * SIM_MINUTE);
    const json_t *claim = create_claim("next", import, "");

    await_filled(claim, "v1");
    assert_string_not_equal(sim_uid(volume_of(claim)), sim_uid(volume));
    sim_patch(import, "{spec: {cache: null}}");
    sim_run_for(5 * SIM_MINUTE);
    assert_non_null(sim_latest(volume));
    sim_set_agent_ready("node-2", true);
    sim_await(!sim_latest(volume));
}

void replace_marked_spare_once(void)
{
    size_t kept = 0;

    prepare_cache(1, "");
    const json_t *first = find_spare_volume();

    sim_each (claim, DC_KUBE_PVC, HIDDEN)
        sim_patch(claim,
                  "{metadata: {annotations: {" DC_ANNOTATION_ETCD_RESTORED ": 'true'}}}");
    sim_run_for(5 * SIM_MINUTE);
    sim_each (volume, DC_KUBE_PV, NULL)
        kept += dc_json_annotation(volume, DC_ANNOTATION_KEPT) != NULL;
    assert_int_equal(kept, 1);
    assert_null(dc_json_annotation(sim_latest(first), DC_ANNOTATION_KEPT_FOR));
    assert_int_equal(count_spares("v1"), 1);
}
