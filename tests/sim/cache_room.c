// SPDX-License-Identifier: Apache-2.0
/*
 * sim/cache_room.c - the cache under a ResourceQuota in the volumes namespace, with other
 * rejections, and on full storage.
 */
#include <string.h>

#include "base/num.h"
#include "sim/cache_world.h"

static unsigned quota_gib; /* 0 means no quota. */
static bool refuses_clones;

void lift_refusals(void)
{
    quota_gib = 0;
    refuses_clones = false;
}

/* Uses the messages of Kubernetes' plugin/resourcequota. */
bool serve_quota(const struct sim_request *request, struct sim_reply *ret)
{
    unsigned used = 0;

    if (request->kind != DC_KUBE_PVC || request->verb != DC_KUBE_CREATE)
        return false;
    if (refuses_clones && dc_json_label(request->body, DC_LABEL_CACHED_IN)) {
        *ret = sim_refusal(403, "Forbidden", "a policy refuses clones");
        return true;
    }
    const unsigned wanted = (unsigned)(dc_cache_requested_bytes(request->body) / DC_GIB);
    sim_each (claim, DC_KUBE_PVC, HIDDEN)
        used += (unsigned)(dc_cache_requested_bytes(claim) / DC_GIB);
    if (quota_gib == 0 || used + wanted <= quota_gib)
        return false;
    *ret = sim_refusal(403, "Forbidden",
                       "exceeded quota: room, requested: requests.storage=%uGi, used: "
                       "requests.storage=%uGi, limited: requests.storage=%uGi",
                       wanted, used, quota_gib);
    return true;
}

static const json_t *create_bystander(const char *name, const char *more)
{
    return create_claim(name, create_import(name, URL "2"), more);
}

/* The cached PVC leaves no quota for its own temporary PVC. */
void give_up_caching_under_a_quota(void)
{
    const json_t *import = create_cached("app", "image", URL, 2);

    quota_gib = 1;
    const json_t *claim = create_claim("disk", import, "");
    sim_within(10 * SIM_SECOND, strstr(sim_dump(population_of(claim)), "exceeded quota"));
    const json_t *other = create_bystander("other", "");
    sim_within(4 * SIM_MINUTE, is_bound(claim) && is_bound(other));
    await_filled(claim, URL);
    await_event(claim, "NotCached");
    const json_t *next = create_claim("next", import, "");
    sim_within(10 * SIM_SECOND, is_bound(next));

    quota_gib = 0;
    sim_run_for(11 * SIM_MINUTE);
    await_filled(create_claim("later", import, ""), URL);
    sim_await(count_spares(URL) == 2);
}

void evict_cache_when_a_pvc_hits_the_quota(void)
{
    const json_t *import = prepare_cache(2, ""), *cached = find_cached("image");

    quota_gib = 3;
    const json_t *hopeless = create_bystander("hopeless", SIZE("4Gi"));
    sim_run_for(5 * SIM_MINUTE);
    assert_int_equal(count_spares("v1"), 2);
    sim_delete(hopeless);

    const json_t *small = create_bystander("small", "");
    sim_within(30 * SIM_SECOND, is_bound(small));
    assert_true(!sim_is_calm() || count_spares("v1") == 1);
    sim_await(strstr(sim_dump(sim_latest(import)), "needs the quota or storage capacity") ||
              !sim_is_calm());

    /* A new spare has no quota for its temporary PVC, and releases the quota that it holds. */
    sim_run_for(5 * SIM_MINUTE);
    const json_t *clone = create_claim("clone", import, "");
    sim_within(30 * SIM_SECOND, is_bound(clone));
    assert_non_null(sim_latest(cached));

    const json_t *large = create_bystander("large", SIZE("3Gi"));
    sim_run_for(SIM_MINUTE);
    assert_non_null(sim_latest(cached));
    sim_within(2 * SIM_MINUTE, is_bound(large));
    assert_null(sim_latest(cached));
}

/* The PVC probes the source again between attempts. */
void give_up_caching_after_repeated_rejections(void)
{
    const json_t *import = prepare_cache(0, "");

    refuses_clones = true;
    const json_t *claim = create_claim("disk", import, "");
    sim_within(3 * SIM_MINUTE, is_bound(claim));
    await_filled(claim, "v1");
    sim_await(has_state(import, "Failed"));
}

void evict_cache_when_the_storage_is_full(void)
{
    prepare_cache(1, "");
    sim_pause(&sim_provisioner, true);
    const json_t *claim = create_bystander("other", "");

    sim_await(hidden_claim_of(claim));
    sim_run_for(SIM_MINUTE);
    assert_int_equal(count_spares("v1"), 1);
    sim_create(
        "{kind: Event, metadata: {namespace: " HIDDEN ", name: full}, type: Warning, reason: "
        "ProvisioningFailed, message: 'rpc error: code = ResourceExhausted desc = full', "
        "involvedObject: {kind: PersistentVolumeClaim, namespace: " HIDDEN
        ", name: %s, uid: '%s'}}",
        sim_name(hidden_claim_of(claim)), sim_uid(hidden_claim_of(claim)));
    sim_within(10 * SIM_SECOND, count_spares("v1") == 0);
    sim_run_for(5 * SIM_MINUTE);
    assert_non_null(find_cached("image"));
    sim_pause(&sim_provisioner, false);
    await_filled(claim, URL "2");
    sim_await(count_spares("v1") == 1);
}
