// SPDX-License-Identifier: Apache-2.0
/* sim/cache_world.c - creates Imports with a cache, and inspects the cache. */
#include "sim/cache_world.h"

#include <string.h>

const json_t *create_cached(const char *ns, const char *name, const char *url, unsigned spares)
{
    return sim_create("{kind: Import, metadata: {namespace: %s, name: %s}, spec: {http: {url: "
                      "'%s'}, cache: {spares: %u}}}",
                      ns, name, url, spares);
}

const json_t *create_on_node(const char *name, const json_t *import, unsigned number)
{
    return create_claim_with(
        name, import,
        sim_text("annotations: {" DC_ANNOTATION_SELECTED_NODE ": node-%u}", number), LATE);
}

const json_t *volume_of(const json_t *claim)
{
    return sim_get(DC_KUBE_PV, NULL, dc_json_str(sim_latest(claim), "spec.volumeName"));
}

const json_t *find_cached(const char *import)
{
    each_cache_claim (claim, DC_CACHE_VOLUME)
        if (dc_json_text_is(claim, "spec.dataSourceRef.name", import))
            return claim;
    return NULL;
}

size_t count_spares(const char *content)
{
    size_t n = 0;

    each_cache_claim (spare, DC_CACHE_SPARE)
        n += is_bound(spare) && !sim_has_finalizer(spare, DC_CLAIM_FINALIZER) &&
             dc_json_text_is(volume_of(spare), "spec.claimRef.uid", sim_uid(spare)) &&
             strcmp(sim_content(spare), content) == 0;
    return n;
}

bool has_state(const json_t *import, const char *state)
{
    return dc_json_text_is(sim_latest(import), "status.cache.state", state);
}

void assert_fills(const char *url, unsigned n)
{
    if (sim_is_calm())
        assert_int_equal(sim_source(url)->fills, n);
}

void await_event(const json_t *object, const char *reason)
{
    if (sim_is_calm())
        sim_await(sim_events(object, reason) > 0);
}

void assert_metric(const char *line)
{
    if (sim_is_calm())
        sim_require(strstr(sim_metrics(), sim_text("\n%s\n", line)), "no metric %s", line);
}

const json_t *prepare_cache(unsigned spares, const char *more)
{
    sim_allow_faults(false);
    const json_t *import = create_cached("app", "image", URL, spares);

    sim_source(URL)->content = "v1";
    await_filled(create_claim("first", import, more), "v1");
    sim_await(count_spares("v1") == spares);
    sim_settle();
    sim_allow_faults(true);
    return import;
}

const json_t *use_image(const char *ns, const char *image, const char *name, const char *more)
{
    const char *url = sim_text("http://images.example.org/%s", image);
    const json_t *import = sim_get(DC_KUBE_IMPORT, ns, image);

    import = import ? import : create_cached(ns, image, url, 0);
    await_filled(create_claim(name, import, more), url);
    sim_settle();
    return import;
}
