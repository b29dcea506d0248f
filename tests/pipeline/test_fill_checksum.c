// SPDX-License-Identifier: Apache-2.0
/*
 * pipeline/test_fill_checksum.c - the checksum covers the data on the volume, even if the
 * headers hide a change.
 */
#include "pipeline/fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/crypto/digest.h"
#include "lib/image.h"
#include "lib/qcow2_make.h"
#include "lib/test.h"

enum { REQUESTS_MOST = 24 };

static void format_checksum(const struct t_qcow2 *q, char ret[DC_DIGEST_TEXT])
{
    char hex[DC_SHA256_HEX];

    assert_int_equal(dc_sha256_hex(q->file, q->len, hex, &(struct dc_err){0}), 0);
    snprintf(ret, DC_DIGEST_TEXT, "sha256:%s", hex);
}

/*
 * Copy the image once for each of its requests, and answer that request from a version in which one
 * byte differs. The last copy sees no change. Returns how many bytes that one has read.
 */
static uint64_t change_each_response(const struct t_place *p, const struct t_qcow2 *q,
                                     uint64_t at)
{
    char checksum[DC_DIGEST_TEXT], *other = memcpy(malloc(q->len), q->file, q->len);
    struct t_reply script[REQUESTS_MOST];
    struct t_fill t = {0};

    format_checksum(q, checksum);
    other[at] ^= 1;
    for (size_t changed = 0, requests = 1; changed <= requests; changed++) {
        assert_true(changed + 1 < REQUESTS_MOST);
        for (size_t i = 0; i < REQUESTS_MOST; i++)
            script[i] = (struct t_reply){.body = i == changed ? other : (char *)q->file,
                                         .len = q->len,
                                         .etag = "\"same\"",
                                         .headers = "Accept-Ranges: bytes\r\n"};
        struct t_server *server = t_server_start(script, REQUESTS_MOST);
        const struct dc_fill_spec spec = {
            .source = {.kind = DC_SOURCE_HTTP, .url = t_server_url(server, "/disk")},
            .target = DC_TARGET_FILE,
            .target_path = p->path,
            .checksum = checksum,
            .memory_bytes = 2 * DC_MIB,
            .spill_bytes = 1,
            .retry_max_ms = 1};

        t_fill_start(&t, &spec);
        t_fill_wait(&t);
        requests = t_server_requests(server);
        t_server_stop(server);
        if (t.err.kind == DC_OK)
            assert_true(t_same(p->path, q->volume, q->size, q->size));
        else if (changed >= requests || (t.err.kind != DC_CHANGED && t.err.kind != DC_CORRUPT))
            fail_msg("request %zu of %zu: %s", changed, requests, t.err.msg);
    }
    free(other);
    return t.progress.pulled;
}

/* A shared cluster rules out one pass, and a table behind its data rules out a stream. */
TEST(checksum_covers_an_image_that_is_read_twice)
{
    enum { BITS = 16, CLUSTERS = 32 };
    struct t_qcow2 q;

    t_qcow2_new(&q, T_QCOW2_VERSION_3, BITS, false, (CLUSTERS + 1) << BITS);
    const uint64_t data = t_qcow2_alloc(&q, CLUSTERS);
    for (unsigned i = 0; i <= CLUSTERS; i++)
        t_qcow2_data(&q, i, data + (i % CLUSTERS << BITS), i % CLUSTERS);
    assert_true(change_each_response(*state, &q, data + DC_MIB) > 2 * q.size);
    /* In the last byte of an entry, the lowest bit makes the cluster read as zeros. */
    (void)change_each_response(*state, &q, t_qcow2_entry(&q, 5) + 7);
    t_qcow2_free(&q);
}

/* The tables are so close together that the data between them passes while they are read. */
TEST(checksum_covers_data_between_close_tables)
{
    enum { BITS = 10, CLUSTERS = 2048 };
    struct t_qcow2 q;
    uint64_t middle = 0;

    t_qcow2_new(&q, T_QCOW2_VERSION_3, BITS, false, CLUSTERS << BITS);
    for (unsigned i = 0; i < CLUSTERS; i++) {
        (void)t_qcow2_entry(&q, i);
        const uint64_t host = t_qcow2_alloc(&q, 1);
        t_qcow2_data(&q, i, host, i);
        middle = i == CLUSTERS / 2 ? host : middle;
    }
    (void)change_each_response(*state, &q, middle);
    (void)change_each_response(*state, &q, t_qcow2_entry(&q, CLUSTERS / 2) + 7);
    t_qcow2_free(&q);
}

/* The digest cannot remember so many separate reads, so the tables are read again and compared. */
TEST(very_many_tables_are_read_again_for_the_checksum)
{
    enum { BITS = 9, ENTRIES = 64, TABLES = 33000 };
    const struct t_place *p = *state;
    char checksum[DC_DIGEST_TEXT], path[128];
    const struct dc_fill_spec spec = {.source = {.kind = DC_SOURCE_FILE, .url = path},
                                      .target = DC_TARGET_FILE,
                                      .target_path = p->path,
                                      .checksum = checksum};
    struct t_qcow2 q;
    struct t_fill t;

    t_qcow2_new(&q, T_QCOW2_VERSION_3, BITS, false, (uint64_t)TABLES * ENTRIES << BITS);
    for (uint64_t i = TABLES; i-- > 0;)
        (void)t_qcow2_entry(&q, i * ENTRIES);
    format_checksum(&q, checksum);
    snprintf(path, sizeof path, "%s/disk.qcow2", p->dir);
    FILE *file = fopen(path, "w");
    assert_true(file && fwrite(q.file, 1, q.len, file) == q.len && fclose(file) == 0);
    t_fill_run(&t, &spec, DC_OK);
    unlink(path);
    assert_in_range(t.progress.pulled, q.len * 5 / 2, q.len * 4);
    t_qcow2_free(&q);
}

int main(void)
{
    return t_run_tests(t_place_open, t_place_close);
}
