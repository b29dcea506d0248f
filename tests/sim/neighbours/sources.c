// SPDX-License-Identifier: Apache-2.0
/* sim/neighbours/sources.c - the servers and registries that simulated agents read from. */
#include "sim/neighbours/sources.h"

#include <string.h>

#include "base/err.h"
#include "base/num.h"

#define MOST       256u
#define KIND(name) DECANT__V1ALPHA1__SOURCE__KIND_##name

static struct {
    struct {
        const char *url;
        struct sim_source source;
    } sources[MOST];
    size_t n_sources;
} world;

void sim_erase_sources(void)
{
    world.n_sources = 0;
}

struct sim_source *sim_source(const char *url)
{
    for (size_t i = 0; i < world.n_sources; i++)
        if (strcmp(world.sources[i].url, url) == 0)
            return &world.sources[i].source;
    assert_true(world.n_sources < MOST);
    url = world.sources[world.n_sources].url = sim_text("%s", url);
    world.sources[world.n_sources].source =
        (struct sim_source){.content = url, .bytes = DC_MIB, .fill_ms = 3 * SIM_SECOND};
    return &world.sources[world.n_sources++].source;
}

const char *sim_get_source_url(const Decant__V1alpha1__Source *source)
{
    if (source->kind_case == KIND(HTTP) && source->http->single_request_url[0])
        return source->http->single_request_url;
    if (source->kind_case == KIND(HTTP))
        return source->http->url[0] ? source->http->url : source->http->encrypted_url;
    if (source->kind_case != KIND(REGISTRY))
        return "blank";
    const char *image = source->registry->image; /* Options follow the image's name. */
    return sim_text("%.*s", (int)strcspn(image, "?"), image);
}

struct sim_source *sim_find_source(const Decant__V1alpha1__Source *source)
{
    return sim_source(sim_get_source_url(source));
}

/*
 * Uses the messages of driver/engine/source/http/response.c, from which the controller parses
 * the HTTP status in errors of released agents.
 */
int sim_request_source(const struct sim_source *source, struct dc_err *err)
{
    int status = source->http_status;

    if (status == 0)
        return 0;
    if (status >= 500)
        return dc_fail_http(err, DC_REMOTE, status, "the server answers %d; trying again",
                            status);
    return dc_fail_http(err, status == 404 ? DC_NOT_FOUND : DC_DENIED, status,
                        "the server answers %d (refused)", status);
}
