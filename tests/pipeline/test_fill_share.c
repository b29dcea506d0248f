// SPDX-License-Identifier: Apache-2.0
/* pipeline/test_fill_share.c - several fills that share one download. */
#include "pipeline/share_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/buf.h"
#include "fill/state.h"
#include "lib/pack.h"
#include "lib/qcow2_make.h"
#include "lib/skip.h"
#include "lib/test.h"

#define BYTES (8 * DC_MIB + 777)

static char *image;

/* --- One download --- */

TEST(simultaneous_fills_share_one_download)
{
    const struct t_reply r = t_share_reply(image, BYTES);
    struct t_share s;

    t_share_open(&s, &r, 1);
    t_share_start_all(&s, T_MEMBERS, 0);
    t_share_wait(&s);
    t_share_check_all(&s, T_MEMBERS, image, BYTES);
    t_share_sent_once(&s, BYTES);
    assert_string_equal(s.member[0].progress.shared_with, "");
    for (unsigned i = 1; i < T_MEMBERS; i++) {
        assert_string_equal(s.member[i].progress.shared_with, "fill-0");
        assert_int_equal(s.member[i].progress.pulled, 0);
        assert_int_equal(s.member[i].progress.total, BYTES);
        assert_int_equal(s.member[i].progress.image, BYTES);
        assert_string_equal(s.member[i].progress.validator, "\"one\"");
    }
    t_share_close(&s);
}

static void staggered(int gap_ms)
{
    const struct t_reply r = t_share_slow(image, BYTES);
    struct t_share s;

    t_share_open(&s, &r, 1);
    t_share_start_all(&s, T_MEMBERS, gap_ms);
    t_share_wait(&s);
    t_share_check_all(&s, T_MEMBERS, image, BYTES);
    t_share_sent_once(&s, BYTES);
    t_share_close(&s);
}

TEST(staggered_fills_share_one_download)
{
    staggered(5);
    staggered(20);
    staggered(50);
}

TEST(fills_can_join_while_the_leader_flushes)
{
    struct t_reply r = t_share_slow(image, BYTES);
    struct t_share s;
    unsigned n = 1;

    r.pace_ms = 12;
    t_share_open(&s, &r, 1);
    t_share_start(&s, 0);
    const struct dc_fill *leader = s.member[0].fill;
    for (int i = 0; i < 20000 && n < 5; i++) {
        t_share_turn(&s, 1);
        if (leader->state == FILL_SETTLE || leader->state == FILL_DRAIN ||
            leader->state == FILL_SYNC)
            t_share_start(&s, n++);
    }
    assert_int_equal(n, 5);
    t_share_wait(&s);
    t_share_check_all(&s, 5, image, BYTES);
    t_share_sent_once(&s, BYTES);
    t_share_close(&s);
}

/* Devices and files of different sizes. The leader is a device that ends inside a block. */
static void mixed(unsigned leader_block, size_t leader_bytes, enum dc_engine engine)
{
    const struct t_reply r = t_share_reply(image, BYTES);
    struct t_share s;

    t_share_open(&s, &r, 1);
    if (!t_share_device(&s, 0, leader_bytes, leader_block) ||
        !t_share_device(&s, 2, 20 * DC_MIB, 512) || !t_share_device(&s, 4, 24 * DC_MIB, 4096) ||
        !t_share_device(&s, 5, BYTES / 512 * 512 + 512, 512)) {
        t_share_close(&s);
        skip_without("a loop device");
    }
    s.member[3].spec.file_bytes = 20 * DC_MIB;
    s.member[3].spec.preallocate = true;
    for (unsigned i = 0; i < 6; i++)
        s.member[i].spec.engine = i % 2 ? engine : DC_ENGINE_AUTO;
    t_share_start_all(&s, 6, 0);
    t_share_wait(&s);
    for (unsigned i = 0; i < 6; i++) {
        t_share_check(&s, i, image, BYTES);
        if (s.member[i].device.fd >= 0)
            assert_int_equal(s.member[i].progress.durable, s.member[i].device.bytes);
    }
    t_share_sent_once(&s, BYTES);
    t_share_close(&s);
}

TEST(different_targets_and_engines_share_a_download)
{
    mixed(512, BYTES / 512 * 512 + 512, DC_ENGINE_AUTO);
    mixed(512, 20 * DC_MIB + 512, DC_ENGINE_THREADS);
    mixed(4096, 20 * DC_MIB, DC_ENGINE_AUTO);
}

static void formats(const void *served, size_t len, const char *want, size_t want_len,
                    int gap_ms)
{
    struct t_reply r = t_share_reply(served, len);
    struct t_share s;

    r.fragment = 16 * 1024;
    r.pace_ms = gap_ms > 0 ? 2 : 0;
    r.hold_after = gap_ms > 0 ? len / 2 : 0;
    t_share_open(&s, &r, 1);
    t_share_start_all(&s, 6, gap_ms);
    t_share_wait(&s);
    t_share_check_all(&s, 6, want, want_len);
    for (unsigned i = 1; i < 6; i++)
        assert_int_equal(s.member[i].progress.pulled, 0);
    assert_string_equal(s.member[5].progress.shared_with, "fill-0");
    assert_string_equal(s.member[5].progress.format, s.member[0].progress.format);
    t_share_close(&s);
}

TEST(gzip_download_is_shared)
{
    struct t_packed p = {0};

    t_pack_gzip(&p, image, BYTES);
    formats(p.data, p.len, image, BYTES, 0);
    formats(p.data, p.len, image, BYTES, 10);
    free(p.data);
}

TEST(qcow2_download_is_shared)
{
    struct t_qcow2 q;

    t_qcow2_new(&q, T_QCOW2_VERSION_3, 16, false, 8 * DC_MIB);
    for (uint64_t i = 0; i < 128; i += i % 7 ? 1 : 2)
        t_qcow2_data(&q, i, t_qcow2_alloc(&q, 1), (unsigned)i);
    formats(q.file, q.len, q.volume, q.size, 0);
    formats(q.file, q.len, q.volume, q.size, 10);
    t_qcow2_free(&q);
    /* Clusters that are smaller than the blocks of a file. */
    t_qcow2_new(&q, T_QCOW2_VERSION_2, 9, false, DC_MIB);
    for (uint64_t i = 0; i < 2000; i += i % 5 ? 1 : 3)
        t_qcow2_data(&q, i, t_qcow2_alloc(&q, 1), (unsigned)i);
    formats(q.file, q.len, q.volume, q.size, 0);
    t_qcow2_free(&q);
}

TEST(tiny_download_is_shared)
{
    static const size_t sizes[] = {1, 511, 512, 4096, 4097, 65536, 70000};

    for (size_t i = 0; i < DC_LEN(sizes); i++)
        formats(image, sizes[i], image, sizes[i], 0);
}

/* This includes fills that join late. */
TEST(each_sharing_fill_gets_the_digest_and_a_read_back)
{
    const struct t_reply r = t_share_slow(image, BYTES);
    struct t_share s;

    t_share_open(&s, &r, 1);
    for (unsigned i = 0; i < 4; i++) {
        s.member[i].spec.verify = true;
        s.member[i].spec.checksum = "sha256";
    }
    if (!t_share_device(&s, 0, 20 * DC_MIB + 512, 512) ||
        !t_share_device(&s, 3, 20 * DC_MIB, 512)) {
        t_share_close(&s);
        skip_without("a loop device");
    }
    t_share_start_all(&s, 4, 100);
    t_share_wait(&s);
    t_share_check_all(&s, 4, image, BYTES);
    t_share_sent_once(&s, BYTES);
    assert_memory_equal(s.member[0].progress.digest, "sha256:", 7);
    for (unsigned i = 1; i < 4; i++) {
        assert_string_equal(s.member[i].progress.digest, s.member[0].progress.digest);
        assert_true(s.member[i].progress.verified >= BYTES);
    }
    t_share_close(&s);
}

/* --- Fills that do not share --- */

TEST(fills_with_different_requests_do_not_share)
{
    static const char *const headers[] = {"X-Key: other", NULL};
    const struct t_reply r = t_share_reply(image, BYTES);
    struct t_share s;

    t_share_open(&s, &r, 1);
    s.member[1].spec.source.headers = headers;
    s.member[2].spec.source.user = "somebody";
    s.member[3].spec.checksum = "sha256";
    s.member[4].spec.source.bytes_per_s = 100 * DC_MIB;
    s.member[5].spec.verify = true;
    s.member[6].spec.format = "raw";
    s.member[7].spec.validator = "\"one\"";
    s.member[8].spec.group = NULL;
    t_share_start_all(&s, 9, 0);
    t_share_wait(&s);
    for (unsigned i = 0; i < 9; i++) {
        t_share_check(&s, i, image, BYTES);
        assert_string_equal(s.member[i].progress.shared_with, "");
        assert_int_equal(s.member[i].progress.pulled, BYTES);
    }
    t_share_close(&s);
}

TEST(consecutive_fills_download_separately)
{
    const struct t_reply r = t_share_reply(image, BYTES);
    struct t_share s;

    t_share_open(&s, &r, 1);
    for (unsigned i = 0; i < 3; i++) {
        t_share_start(&s, i);
        t_share_wait(&s);
        t_share_check(&s, i, image, BYTES);
        assert_int_equal(s.member[i].progress.pulled, BYTES);
    }
    t_share_close(&s);
}

/* The agent sets a fill's share of its rate limit after the fill has started. */
TEST(a_later_rate_limit_applies_to_the_objects_of_a_chain)
{
    dc_autobuf struct dc_buf index = DC_BUF(1024);
    struct t_packed object = {0};
    char sha256[DC_SHA256_HEX];
    struct t_share s;

    t_pack_gzip(&object, image, BYTES);
    assert_int_equal(dc_sha256_hex(object.data, object.len, sha256, &(struct dc_err){0}), 0);
    assert_true(dc_buf_addf(&index, "decant-chain 1\nobject %zu d.gz\n0 0 %zu %s\nend\n",
                            object.len, object.len, sha256));
    struct t_reply script[] = {t_share_reply(index.data, index.len),
                               t_share_reply(object.data, object.len)};
    script[0].hold_after = 1;
    t_share_open(&s, script, DC_LEN(script));
    (void)snprintf(s.url, sizeof s.url, "%s", t_server_url(s.web, "/d.decant-chain"));
    t_share_start(&s, 0);
    for (int i = 0; i < 6000 && t_server_requests(s.web) == 0; i++)
        t_share_turn(&s, 10);
    dc_fill_limit(s.member[0].fill, 4 * DC_KIB);
    t_server_go(s.web);
    for (int i = 0; i < 6000 && t_server_requests(s.web) == 1; i++)
        t_share_turn(&s, 10);
    assert_true(dc_http_is_limited(s.member[0].fill->source.http, 4 * DC_KIB));
    dc_fill_limit(s.member[0].fill, 0);
    t_share_wait(&s);
    t_share_check(&s, 0, image, BYTES);
    t_share_close(&s);
    free(object.data);
}

static int make(void **state)
{
    (void)state;
    image = t_image_new(BYTES, true);
    return 0;
}

static int unmake(void **state)
{
    (void)state;
    free(image);
    return 0;
}

int main(void)
{
    return t_run_tests(make, unmake);
}
