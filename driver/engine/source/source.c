// SPDX-License-Identifier: Apache-2.0
/* source/source.c - selects the implementation for each kind of source. */
#include "source/source.h"

#include "base/num.h"
#include "chain/names.h"
#include "location/source_kinds.h"
#include "source/decrypt.h"

static const struct {
    enum dc_source_kind kind;
    int (*open)(struct dc_loop *loop, const struct dc_source_spec *spec,
                const struct dc_source_options *options, struct dc_waker waker,
                struct dc_source **ret, struct dc_err *err);
} kinds[] = {
    {DC_SOURCE_HTTP, dc_source_http_open},
    {DC_SOURCE_FILE, dc_source_file_open},
    {DC_SOURCE_STREAM, dc_source_stream_open},
    {DC_SOURCE_BLANK, dc_source_blank_open},
    {DC_SOURCE_INLET, dc_source_push_open},
    {DC_SOURCE_VOLUME, dc_source_file_open},
    {DC_SOURCE_REMOTE, dc_source_push_open},
    {DC_SOURCE_REGISTRY, dc_source_registry_open},
    {DC_SOURCE_IMAGE_FILE, dc_source_registry_open},
    {DC_SOURCE_NBD, dc_source_nbd_open},
    {DC_SOURCE_MOUNTED_IMAGE, dc_source_mounted_image_open},
};

void dc_source_options_default(struct dc_source_options *ret)
{
    *ret = (struct dc_source_options){
        .buffer_bytes = 2 * DC_MIB, /* One block can be pulled while the next arrives. */
        .max_tries = 6,
        .backoff = {.base_ms = 200, .cap_ms = 10000},
        .stall_timeout_s = 30,
        .standby_ms = 10000,
        .unpack_bytes = 16 * DC_MIB,
    };
}

static int open_kind(struct dc_loop *loop, const struct dc_source_spec *spec,
                     const struct dc_source_options *options, struct dc_waker waker,
                     struct dc_source **ret, struct dc_err *err)
{
    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        if (kinds[i].kind == spec->kind)
            return kinds[i].open(loop, spec, options, waker, ret, err);
    }
    return dc_fail(err, DC_UNSUPPORTED, 0, "unknown source kind %d", (int)spec->kind);
}

static int open_encrypted(struct dc_loop *loop, const struct dc_source_spec *spec,
                          const struct dc_source_options *options, struct dc_waker waker,
                          struct dc_source **ret, struct dc_err *err)
{
    struct dc_source_spec stored = *spec;
    struct dc_source_options as_stored = *options;
    struct dc_source *source;

    if (!dc_source_has_trait(spec, DC_TRAIT_KEY))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "a key applies only to a backup in a bucket, on a web server or in a file");
    stored.key = NULL;
    as_stored.total_bytes = 0;
    if (open_kind(loop, &stored, &as_stored, waker, &source, err) != 0)
        return -1;
    return source_decrypt_whole(loop, source, spec->key, options, waker, ret, err);
}

int dc_source_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                   const struct dc_source_options *options, struct dc_waker waker,
                   struct dc_source **ret, struct dc_err *err)
{
    if (dc_source_has_trait(spec, DC_TRAIT_NEEDS_URL) && (!spec->url || !spec->url[0]))
        return dc_fail(err, DC_BAD_INPUT, 0, "the source has no url");
    if (dc_source_has_trait(spec, DC_TRAIT_SIBLINGS) && dc_chain_is_index(spec->url))
        return dc_source_chain_open(loop, spec, options, waker, ret, err);
    return (spec->key ? open_encrypted : open_kind)(loop, spec, options, waker, ret, err);
}
