// SPDX-License-Identifier: Apache-2.0
/*
 * tests/lib/stored_chain.c - pushes backups to a directory, and reads them without the engine.
 */
#include "lib/stored_chain.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zstd.h>

#include "chain/index.h"
#include "lib/test.h"
#include "lib/tool.h"

static bool never_stops(void *arg)
{
    (void)arg;
    return false;
}

struct dc_push_result t_push_chain(unsigned number, bool is_incremental,
                                   struct dc_push_spec spec)
{
    dc_autofree char *here = get_current_dir_name();
    dc_autofree char *url = dc_asprintf("%s/backups/%u/v.decant-chain", here, number);
    dc_autofree char *base = dc_asprintf("%u", number - 1);
    struct dc_push_result result;
    struct dc_err err = {0};

    spec.content = DC_PUSH_ANY;
    spec.to = (struct dc_source_spec){.kind = DC_SOURCE_FILE, .url = url};
    spec.changes_since = is_incremental ? base : NULL;
    spec.stopped = never_stops;
    assert_int_equal(dc_loop_new(&spec.loop, &err), 0);
    if (dc_push_to_bucket(&spec, &result, &err) != 0)
        fail_msg("backup %u: %s", number, err.msg);
    dc_loop_free(spec.loop);
    return result;
}

static char *read_object(unsigned number, const char *reference, size_t *ret_len)
{
    dc_autofree char *path = dc_asprintf("backups/%u/%s", number, reference);

    return t_read_file(path, ret_len);
}

void t_check_chain(unsigned number, const char *wanted, size_t len)
{
    DC_AUTO(dc_chain_index_done) struct dc_chain_index x = {0};
    struct dc_chain_parser parser = {.index = &x};
    char *objects[DC_CHAIN_OBJECTS_MAX];
    dc_autofree char *got = malloc(len);
    struct dc_err err = {0};
    size_t size, at = 0;
    dc_autofree char *index = read_object(number, "v.decant-chain", &size);

    assert_int_equal(dc_chain_parse(&parser, index, size, &err), 0);
    assert_int_equal(dc_chain_parse_end(&parser, &err), 0);
    for (unsigned i = 0; i < x.n_objects; i++)
        objects[i] = read_object(number, x.objects[i].reference, &size);
    for (const struct dc_chain_block *b = x.blocks; b < x.blocks + x.n_blocks;
         b++, at += size) {
        size = ZSTD_decompress(got + at, len - at, objects[b->object] + b->off, b->len);
        assert_false(ZSTD_isError(size));
    }
    assert_int_equal(at, len);
    assert_int_equal(memcmp(got, wanted, len), 0);
    for (unsigned i = 0; i < x.n_objects; i++)
        free(objects[i]);
}
