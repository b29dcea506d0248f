// SPDX-License-Identifier: Apache-2.0
/* sim/neighbours/sources.c - the servers and registries that simulated agents read from. */
#include "sim/neighbours/sources.h"

#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "rpc/fill_error.h"

#define MOST       256u
#define KIND(name) DECANT__V1ALPHA1__SOURCE__KIND_##name

static struct {
    struct {
        const char *url;
        struct sim_source source;
    } sources[MOST];
    size_t n_sources;
} world;

static json_t *probes; /* Maps each node to the number of probes started there. */

void sim_erase_sources(void)
{
    probes = sim_keep(json_object());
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

/* --- Probes --- */

Decant__V1alpha1__FillError *sim_make_fill_error(const struct dc_err *err, bool is_released)
{
    Decant__V1alpha1__FillError *error = dc_fill_error_new(err);

    assert_non_null(error);
    if (is_released) {
        error->remedy[0] = '\0';
        error->http_status = 0;
        error->checksum_differs = false;
    }
    return error;
}

/* As driver/engine/files/files_probe.c. */
static void probe_layers(struct sim_source *source, bool reads, bool is_released,
                         Decant__V1alpha1__ProbeSourceResponse *reply)
{
    struct dc_err err = {0};

    source->layer_reads += reads;
    reply->format = (char *)(uintptr_t) "files";
    reply->files = reads;
    reply->virtual_bytes = reads ? source->bytes : 0;
    reply->room_bytes = reads ? 94 * DC_GIB : 0;
    (void)dc_fail(&err, DC_BAD_INPUT, 0, "the name is not a path");
    if (reads && source->has_bad_name)
        reply->refusal = sim_make_fill_error(&err, is_released);
}

void sim_answer_probe(struct sim_call *call, bool is_released, struct dc_err *err)
{
    const Decant__V1alpha1__ProbeSourceRequest *req = (const void *)call->request;
    Decant__V1alpha1__ProbeSourceResponse reply = DECANT__V1ALPHA1__PROBE_SOURCE_RESPONSE__INIT;
    struct sim_source *source = sim_find_source(req->source);

    if (err->kind == DC_OK && sim_request_source(source, err) == 0) {
        reply.format = (char *)(uintptr_t) "raw";
        reply.served_bytes = reply.virtual_bytes = source->bytes;
        reply.validator = (char *)(uintptr_t)source->content;
        if (req->asks_version && !source->unversioned && !is_released)
            reply.version = reply.validator;
        reply.files = source->files;
        if (source->variant)
            reply.variant = (char *)(uintptr_t)source->variant;
        if (source->has_layers)
            probe_layers(source, req->reads_layers, is_released, &reply);
    } else {
        reply.refusal = sim_make_fill_error(err, is_released);
    }
    sim_answer(call, &reply.base);
    protobuf_c_message_free_unpacked((ProtobufCMessage *)reply.refusal, NULL);
}

unsigned sim_probes_on(const char *node)
{
    return (unsigned)json_integer_value(json_object_get(probes, node));
}

uint64_t sim_begin_probe(const char *node, const ProtobufCMessage *request)
{
    struct sim_source *source =
        sim_find_source(((const Decant__V1alpha1__ProbeSourceRequest *)request)->source);
    source->probes++;
    assert_true(dc_json_put(probes, node, json_integer(sim_probes_on(node) + 1)));
    return source->probe_ms;
}
