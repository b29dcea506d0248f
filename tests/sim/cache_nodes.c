// SPDX-License-Identifier: Apache-2.0
/*
 * sim/cache_nodes.c - caches of node-local volumes: the source is read once, and PVCs are
 * spread over the nodes.
 */
#include <string.h>

#include "base/num.h"
#include "sim/cache_world.h"

#define LOCAL "storageClassName: local"

/*
 * Adds a third node, and an Immediate StorageClass that provisions on the first node by
 * default.
 */
static void add_node_and_class(void)
{
    sim_create("{kind: Node, metadata: {name: node-3, labels: {kubernetes.io/os: linux, "
               "kubernetes.io/hostname: "
               "node-3}}}\n---\n"
               "{kind: CSINode, metadata: {name: node-3}, spec: {drivers: [{name: " SIM_DRIVER
               ", nodeID: node-3, topologyKeys: [kubernetes.io/hostname]}]}}\n---\n"
               "{kind: StorageClass, provisioner: " SIM_DRIVER
               ", metadata: {name: local}, parameters: {defaultNode: node-1}}");
    sim_patch_status(
        sim_create(
            "{kind: Pod, metadata: {namespace: decant-system, name: decant-node-3, labels: "
            "{app.kubernetes.io/name: decant-node}}, spec: {nodeName: node-3, containers: "
            "[{name: agent, image: decant, ports: [{name: fills, containerPort: 8443}]}]}}"),
        "{phase: Running, podIP: 192.0.2.3, conditions: [{type: Ready, status: 'True'}]}");
    sim_settle();
}

static bool is_on_node(const json_t *claim, size_t number)
{
    return strstr(sim_dump(dc_json_at(volume_of(claim), "spec.nodeAffinity")),
                  sim_text("node-%zu", number));
}

static size_t count_copies(void)
{
    size_t n = 0;

    each_cache_claim (claim, DC_CACHE_VOLUME)
        n += dc_json_label(claim, DC_LABEL_COPY_OF) && is_bound(claim);
    return n;
}

/* Six PVCs are created during the download, and three later. */
static void fill_three_nodes(bool scheduled)
{
    const json_t *import = create_cached("app", "image", URL, 0), *claims[9];
    size_t on[3] = {0};

    for (size_t i = 0; i < DC_LEN(claims); i++) {
        const char *name = sim_text("disk%zu", i);

        claims[i] = scheduled ? create_on_node(name, import, i % 3 + 1)
                              : create_claim(name, import, LOCAL);
        if (i >= 5)
            await_filled(claims[i], URL);
    }
    for (size_t i = 0; i < DC_LEN(claims); i++) {
        await_filled(claims[i], URL);
        for (size_t k = 0; k < DC_LEN(on); k++)
            on[k] += is_on_node(claims[i], k + 1);
        if (sim_is_calm())
            assert_string_equal(dc_json_str(population_of(claims[i]), "status.strategy"),
                                "csi");
    }
    assert_fills(URL, 1);
    assert_true(on[0] > 0 && on[1] > 0 && on[2] > 0);
    assert_true(!sim_is_calm() || (on[0] == 3 && on[1] == 3 && count_copies() == 2));
    /* Each probe reads 256 KiB from the source. */
    assert_true(!sim_is_calm() || sim_source(URL)->probes <= DC_LEN(claims) + 4);
    sim_delete(import);
    sim_await(sim_copies(URL) == DC_LEN(claims));
}

void spread_cached_volumes_over_nodes(void)
{
    add_node_and_class();
    fill_three_nodes(false);
}

void use_cache_on_the_node_that_the_scheduler_chose(void)
{
    add_node_and_class();
    fill_three_nodes(true);
}

void spread_spares_over_nodes(void)
{
    allow_worker_pods();
    add_node_and_class();
    prepare_cache(3, LOCAL);
    /*
     * The PVC has waited for its local copy, although a spare on the cached volume's node was
     * ready sooner.
     */
    assert_false(is_on_node(sim_get(DC_KUBE_PVC, "app", "first"), 1));
    for (size_t number = 1; number <= 3; number++) {
        size_t n = 0;

        each_cache_claim (spare, DC_CACHE_SPARE)
            n += is_on_node(spare, number);
        assert_int_equal(n, 1);
    }
    assert_fills(URL, 1);
}

/* Each node has one spare. */
void place_claims_with_spares(void)
{
    const json_t *pair[2], *loose[3];

    add_node_and_class();
    const json_t *import = prepare_cache(3, LOCAL);
    for (size_t i = 0; i < DC_LEN(pair); i++) {
        pair[i] =
            create_claim_with(i ? "right" : "left", import,
                              "annotations: {" DC_ANNOTATION_PLACEMENT ": serve/0}", LOCAL);
        await_filled(pair[i], "v1");
        /* The provisioner on that node sets this annotation, although it creates no volume. */
        sim_patch(pair[i],
                  "{metadata: {annotations: {" DC_ANNOTATION_SELECTED_NODE ": node-%d}}}",
                  is_on_node(pair[i], 1) ? 2 : 1);
    }
    assert_true(sim_equal(volume_of(pair[0]), volume_of(pair[1]), "spec.nodeAffinity"));

    sim_await(count_spares("v1") == 3);
    sim_patch(sim_get(DC_KUBE_NODE, NULL, "node-2"), "{spec: {unschedulable: true}}");
    sim_settle();
    for (size_t i = 0; i < DC_LEN(loose); i++)
        loose[i] = create_claim(sim_text("loose%zu", i), import, LOCAL);
    for (size_t i = 0; i < DC_LEN(loose); i++) {
        await_filled(loose[i], "v1");
        assert_false(is_on_node(loose[i], 2));
    }
}

/* Among equally suitable nodes, a PVC prefers one with a spare. */
void prefer_node_of_spare(void)
{
    add_node_and_class();
    const json_t *import = prepare_cache(1, LOCAL);

    for (int i = 0; i < 4; i++) {
        await_filled(create_claim(sim_text("disk%d", i), import, LOCAL), "v1");
        sim_await(count_spares("v1") == 1);
    }
    assert_metric("decant_controller_cache_hits_total{kind=\"spare\"} 4");
}

void recover_from_a_lost_local_copy(void)
{
    sim_allow_faults(false);
    const json_t *import = create_cached("app", "image", URL, 0);

    await_filled(create_on_node("near", import, 1), URL);
    await_filled(create_on_node("far", import, 2), URL);
    each_cache_claim (claim, DC_CACHE_VOLUME)
        if (dc_json_label(claim, DC_LABEL_COPY_OF))
            sim_set_content(claim, NULL);
    sim_allow_faults(true);
    await_filled(create_on_node("next", import, 2), URL);
    assert_fills(URL, 1);
    assert_true(has_state(import, "Ready"));
}

/* Three images reach the namespace's cache limit. */
void copy_from_another_node_when_the_cache_is_full(void)
{
    const json_t *import = NULL;

    for (int i = 0; i < 3; i++) {
        import = create_cached("app", sim_text("image-%d", i), sim_text(URL "%d", i), 0);
        await_filled(create_on_node(sim_text("near%d", i), import, 1), sim_text(URL "%d", i));
    }
    sim_settle();
    const json_t *far = create_on_node("far", import, 2);
    sim_within(5 * SIM_SECOND, is_bound(far));
    await_filled(far, URL "2");
    assert_fills(URL "2", 1);
    assert_true(is_on_node(far, 2) && has_state(import, "Ready") && find_cached("image-0"));
    assert_int_equal(count_copies(), 0);
}
