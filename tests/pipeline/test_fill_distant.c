// SPDX-License-Identifier: Apache-2.0
/* pipeline/test_fill_distant.c - imports from a server that answers each request late. */
#include "pipeline/fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/time/clock.h"
#include "lib/image.h"
#include "lib/qcow2_make.h"
#include "lib/test.h"

#define BYTES (60 * DC_MIB)
/* About 8 MiB/s on each connection. */
#define DISTANT .etag = "\"1\"", .delay_ms = 100, .fragment = 128 * DC_KIB, .pace_ms = 15
enum { CLUSTER_BITS = 16 };

static struct dc_fill_spec get_spec(const struct t_place *p, struct t_server *web)
{
    return (struct dc_fill_spec){
        .id = "test",
        .source = {.kind = DC_SOURCE_HTTP, .url = t_server_url(web, "/disk.img")},
        .target = DC_TARGET_FILE,
        .target_path = p->path};
}

/* Returns the size of the largest requested range that has an end. */
static uint64_t find_largest_part(struct t_server *web)
{
    uint64_t largest = 0;

    for (size_t i = 0; t_server_request(web, i); i++) {
        const char *range = strstr(t_server_request(web, i), "bytes=");
        char *dash = NULL;
        const uint64_t first = range ? strtoull(range + strlen("bytes="), &dash, 10) : 0;

        if (dash && dash[1] != '\r')
            largest = DC_MAX(largest, (uint64_t)strtoull(dash + 1, NULL, 10) + 1 - first);
    }
    return largest;
}

/* Imports the file, and checks that all connections have started together, with long ranges. */
static void import_at_full_width(const struct t_place *p, const void *file, size_t len,
                                 const char *disk, size_t disk_len)
{
    const struct t_reply reply = {.body = file, .len = len, DISTANT};
    struct t_server *web = t_server_start(&reply, 1);
    struct dc_fill_spec spec = get_spec(p, web);
    struct t_fill t;

    spec.connections = 8;
    spec.memory_bytes = 24 * DC_MIB; /* In file order, that allows parts of 4.5 MiB. */
    spec.verify = true;
    t_fill_run(&t, &spec, DC_OK);
    assert_true(t_same(p->path, disk, disk_len, disk_len));
    assert_true(t_server_most_delayed(web) >= 5);
    assert_true(find_largest_part(web) > 9 * DC_MIB / 2);
    assert_true(t_server_sent(web) < len + len / 4);
    t_server_stop(web);
}

TEST_WITH(a_raw_disk_starts_at_full_width, t_place_open, t_place_close)
{
    char *image = t_image_new(BYTES + 777, true);

    import_at_full_width(*state, image, BYTES + 777, image, BYTES + 777);
    free(image);
}

/* Some clusters follow each other on the disk, most do not, and some in the file are unused. */
TEST_WITH(scattered_clusters_reach_their_places, t_place_open, t_place_close)
{
    const uint64_t clusters = BYTES >> CLUSTER_BITS;
    struct t_qcow2 q;

    t_qcow2_new(&q, T_QCOW2_VERSION_3, CLUSTER_BITS, false, BYTES - 512);
    (void)t_qcow2_entry(&q, 0);
    for (uint64_t i = 0; i < clusters; i++) {
        const uint64_t host = t_qcow2_alloc(&q, 1);

        if (i % 29 != 7)
            t_qcow2_data(&q, (i / 3 * 7 * 3 + i % 3) % clusters, host, (unsigned)i);
    }
    import_at_full_width(*state, q.file, q.len, q.volume, q.size);
    t_qcow2_free(&q);
}

/* Returns an image whose tables are too far apart to be read with one request. */
static struct t_qcow2 make_far_tables(unsigned tables)
{
    enum { BITS = 12, CLUSTERS_PER_TABLE = 512, GAP_CLUSTERS = 256 };
    struct t_qcow2 q;

    t_qcow2_new(&q, T_QCOW2_VERSION_3, BITS, false, tables * (CLUSTERS_PER_TABLE << BITS));
    const uint64_t data = t_qcow2_alloc(&q, 6 * GAP_CLUSTERS);
    for (unsigned i = 0; i < tables; i++) {
        t_qcow2_data(&q, i * CLUSTERS_PER_TABLE + i, data + (i << BITS), i);
        (void)t_qcow2_alloc(&q, GAP_CLUSTERS);
    }
    return q;
}

TEST_WITH(tables_are_requested_together, t_place_open, t_place_close)
{
    enum { TABLES = 24 };
    const struct t_place *p = *state;
    struct t_qcow2 q = make_far_tables(TABLES);
    const struct t_reply good = {.body = q.file, .len = q.len, DISTANT};
    const struct t_reply failing = {.status = 503, .delay_ms = 100};
    /* The stream, the range test, and the first tables. */
    const struct t_reply script[] = {good, good, good, good, good, failing, good};

    for (size_t n = 1; n <= DC_LEN(script); n += DC_LEN(script) - 1) {
        struct t_server *web = t_server_start(script, n);
        struct dc_fill_spec spec = get_spec(p, web);
        struct t_fill t;

        spec.retry_max_ms = 1;
        t_fill_run(&t, &spec, DC_OK);
        assert_true(t_same(p->path, q.volume, q.size, q.size));
        assert_true(t_server_most_delayed(web) >= TABLES / 2);
        assert_true(t_server_requests(web) <= TABLES + 5);
        t_server_stop(web);
        assert_int_equal(remove(p->path), 0);
    }
    t_qcow2_free(&q);
}

TEST_WITH(an_import_resumes_with_all_its_gaps, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    char *image = t_image_new(BYTES, false), journal[128];
    const struct t_reply reply = {
        .body = image, .len = BYTES, DISTANT, .hold_after = BYTES / 4 * 3};
    struct t_server *web = t_server_start(&reply, 1);
    struct dc_fill_spec spec = get_spec(p, web);
    struct t_fill t;

    (void)snprintf(journal, sizeof journal, "%s/journal", p->dir);
    spec.journal_path = journal;
    spec.connections = 5;
    t_fill_start(&t, &spec);
    for (const uint64_t until_ms = dc_clock_ms() + 60000; t.progress.durable < BYTES / 2;) {
        assert_true(dc_clock_ms() < until_ms && !t.ended);
        t_fill_turn(&t, 10);
    }
    dc_fill_cancel(t.fill);
    t_fill_wait(&t);
    t_server_go(web);
    t_fill_run(&t, &spec, DC_OK);
    assert_true(t_same(p->path, image, BYTES, BYTES));
    assert_true(t.progress.resumed >= BYTES / 2);
    t_server_stop(web);
    free(image);
}
