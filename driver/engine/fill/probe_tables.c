// SPDX-License-Identifier: Apache-2.0
/* fill/probe_tables.c - see probe_tables.h. */
#include "fill/probe_tables.h"

#include "base/num.h"
#include "fill/image_head.h"

/* A qcow2 image has 64 KiB of tables for 512 MiB, each of which is a request. */
#define REMOTE_BYTES DC_MIB
#define LOCAL_BYTES  (64 * DC_MIB)
#define MAP_BYTES    (64 * DC_KIB) /* nobody reads the map */
#define BLOCK_BYTES  65536

/* Fails once enough has been read. A table is asked about more than once. */
static int count_table(void *arg, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct probe_tables *t = arg;

    if (off == t->last_off)
        return 0;
    t->last_off = off;
    t->bytes += len;
    return t->bytes <= t->most ? 0 : dc_fail(err, DC_EXHAUSTED, 0, "more tables");
}

enum dc_pull probe_tables_check(struct probe_tables *t, struct pipeline *p, uint64_t file_bytes,
                                struct dc_err *err)
{
    const struct dc_image_load_ways ways = {
        .file_bytes = file_bytes, .block = BLOCK_BYTES, .memory_bytes = MAP_BYTES};
    struct dc_image_map *map = NULL;

    if (!t->load) {
        if (!p->head.format || file_bytes == 0 || !image_head_can_go_back(p))
            return DC_PULL_SPAN;
        if (dc_image_load_open(p->top, &p->head, &ways, NULL, &t->load, err) != 0)
            return DC_PULL_FAIL;
        t->most = p->local ? LOCAL_BYTES : REMOTE_BYTES;
        image_load_set_guard(t->load, count_table, t);
    }
    enum dc_pull got = dc_image_load_step(t->load, &map, err);
    dc_image_map_free(map);
    if (got != DC_PULL_FAIL || err->kind != DC_EXHAUSTED)
        return got;
    dc_err_clear(err);
    return DC_PULL_SPAN;
}

void probe_tables_done(struct probe_tables *t)
{
    dc_image_load_close(t->load);
}
