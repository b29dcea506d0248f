// SPDX-License-Identifier: Apache-2.0
/*
 * sim/cache_proofs.c - what is verified before a PVC gets cached data: the version, the
 * namespace and the content.
 */
#include <string.h>

#include "base/num.h"
#include "sim/cache_world.h"

#define DIGEST "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define FOLDER "s3+http://store.example.org/bucket/set/"

void cache_variants_of_a_source_separately(void)
{
    sim_source(URL)->variant = "one";
    const json_t *import = prepare_cache(0, "");
    const json_t *pinned =
        sim_create("{kind: Import, metadata: {namespace: app, name: pinned}, spec: "
                   "{http: {url: '" URL "'}, checksum: '" DIGEST "', cache: {}}}");

    await_filled(create_claim("same", import, ""), "v1");
    await_filled(create_claim("pinned", pinned, ""), "v1");
    assert_fills(URL, 2);
    sim_source(URL)->variant = "two";
    await_filled(create_claim("mirrored", pinned, ""), "v1");
    assert_fills(URL, 2);
    await_filled(create_claim("other", import, ""), "v1");
    assert_fills(URL, 3);
}

void hide_cache_from_a_recreated_namespace(void)
{
    const json_t *import = prepare_cache(1, ""), *cached = find_cached("image");

    sim_allow_faults(false);
    sim_stop_controller();
    sim_delete(sim_get(DC_KUBE_NAMESPACE, NULL, "app"));
    sim_await(!sim_get(DC_KUBE_NAMESPACE, NULL, "app"));
    sim_run_for(2 * SIM_SECOND);
    import = create_cached("app", "image", URL, 1);
    const json_t *claim = create_claim("disk", import, "");
    sim_allow_faults(true);
    sim_start_controller(NULL);
    await_filled(claim, "v1");
    assert_null(sim_latest(cached));
    assert_fills(URL, 2);
}

static bool is_inherited(const json_t *claim)
{
    sim_await(dc_json_text_is(population_of(claim), "status.digest", DIGEST));
    return dc_json_bool(population_of(claim), "status.digestInherited");
}

void find_damage_in_copy(void)
{
    sim_source(URL)->digest = DIGEST;
    const json_t *import = prepare_cache(1, BLOCK),
                 *spared = create_claim("spared", import, BLOCK);

    await_filled(spared, "v1");
    assert_true(is_inherited(spared) && is_inherited(sim_get(DC_KUBE_PVC, "app", "first")));
    sim_await(count_spares("v1") == 1);
    const json_t *cached = find_cached("image");
    const json_t *spare =
        sim_get(DC_KUBE_PVC, HIDDEN, dc_spare_name(cached, 0, (char[DC_CACHE_NAME_SIZE]){0}));
    sim_set_content(cached, "rotten");
    const json_t *larger = create_claim("larger", import, BLOCK ", " SIZE("2Gi"));
    await_filled(larger, "v1");
    sim_await(!sim_latest(spare) &&
              dc_json_annotation(sim_latest(cached), DC_ANNOTATION_CACHE_REASON));

    const json_t *plain = create_claim("plain", create_import("plain", URL), BLOCK);
    assert_false(is_inherited(plain));
}

/* On the first node, the driver could clone the damaged volume. */
void find_damage_in_local_copy(void)
{
    const json_t *import = create_cached("app", "image", URL, 0);

    await_filled(create_on_node("near", import, 1), URL);
    sim_set_content(find_cached("image"), "rotten");
    sim_patch(import, "{spec: {cache: {spares: 2}}}"); /* One of them is on the other node. */
    sim_await(has_state(import, "Failed"));
    await_filled(create_on_node("next", import, 1), URL);
}

void share_file_listings_between_pvcs(void)
{
    struct sim_source *source = sim_source(FOLDER);
    const json_t *claims[5];

    source->probe_ms = 40 * SIM_SECOND;
    source->fill_ms = SIM_MINUTE;
    source->files = 3;
    const json_t *import = sim_create(
        "{kind: Import, metadata: {namespace: app, name: files}, spec: {contentType: "
        "files, s3: {url: 'http://store.example.org/bucket/set/'}, cache: {spares: 1}}}");
    for (size_t i = 0; i < DC_LEN(claims); i++) {
        claims[i] = create_claim(sim_text("files-%zu", i), import, "");
        sim_within(2 * SIM_SECOND, sim_events(claims[i], "Probing") > 0 || !sim_is_calm());
    }
    for (size_t i = 0; i < DC_LEN(claims); i++)
        await_filled(claims[i], FOLDER);
    sim_await(count_spares(FOLDER) == 1);
    /* One before the cached volume is populated, and one after. */
    sim_require_if_calm(source->probes == 2);

    /*
     * A PVC does not use a probe that began before it was created. The next probe survives the
     * deletion of the first PVC.
     */
    source->http_status = 403;
    const json_t *leader = create_claim("leader", import, "");
    sim_await(is_waiting_for(leader, "Probing"));
    const json_t *follower = create_claim("follower", import, "");
    sim_await(is_waiting_for(follower, "Probing"));
    sim_delete(leader);
    sim_await(is_waiting_for(follower, "AccessDenied"));
}
