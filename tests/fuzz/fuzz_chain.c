// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_chain.c - the index of a chain. An accepted index refers only to ranges inside its
 * objects, on its own server.
 */
#include "chain/index.h"
#include "fuzz/fuzz.h"

#define SERVER "https://server/"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    DC_AUTO(dc_chain_index_done) struct dc_chain_index x = {0};
    struct dc_chain_parser parser = {.index = &x};
    struct dc_err err = {0};

    if (dc_chain_parse(&parser, data, size, &err) != 0 ||
        dc_chain_parse_end(&parser, &err) != 0)
        return 0;
    for (size_t i = 0; i < x.n_blocks; i++) {
        const struct dc_chain_block *b = &x.blocks[i];

        assert(b->object < x.n_objects && b->off < x.objects[b->object].size &&
               b->len <= x.objects[b->object].size - b->off);
    }
    for (unsigned i = 0; i < x.n_objects; i++) {
        dc_autofree char *url =
            dc_chain_object_url(SERVER "a/b" DC_CHAIN_ENDING, x.objects[i].reference, &err);

        assert(url && strncmp(url, SERVER, strlen(SERVER)) == 0 && !strstr(url, "/."));
    }
    return 0;
}
