// SPDX-License-Identifier: Apache-2.0
/*
 * pipeline/test_fill_share_ends.c - fills that share a download, when one of them fails or is
 * cancelled.
 */
#include "pipeline/share_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/pack.h"
#include "lib/test.h"

#define BYTES (8 * DC_MIB + 777)

static char *image;

TEST(cancelled_follower_does_not_affect_the_others)
{
    const struct t_reply r = t_share_slow(image, BYTES);
    struct t_share s;

    t_share_open(&s, &r, 1);
    t_share_start_all(&s, 4, 0);
    t_share_until(&s, 2, 2 * DC_MIB);
    dc_fill_cancel(s.member[2].fill);
    t_share_until(&s, 0, 4 * DC_MIB);
    t_share_start(&s, 4); /* joins late, and is cancelled while it catches up or follows */
    t_share_turn(&s, 0);
    t_share_turn(&s, 0);
    dc_fill_cancel(s.member[4].fill);
    t_share_wait(&s);
    t_share_failed(&s, 2, DC_CANCELLED);
    t_share_failed(&s, 4, DC_CANCELLED);
    t_share_check(&s, 0, image, BYTES);
    t_share_check(&s, 1, image, BYTES);
    t_share_check(&s, 3, image, BYTES);
    t_share_sent_once(&s, BYTES);
    t_share_close(&s);
}

static void leader_cancelled(uint64_t at)
{
    const struct t_reply r = t_share_slow(image, BYTES);
    struct t_share s;

    t_share_open(&s, &r, 1);
    t_share_start_all(&s, 5, 0);
    if (at > 0)
        t_share_until(&s, 0, at);
    dc_fill_cancel(s.member[0].fill);
    t_share_wait(&s);
    t_share_failed(&s, 0, DC_CANCELLED);
    unsigned readers = 0;
    for (unsigned i = 1; i < 5; i++) {
        t_share_check(&s, i, image, BYTES);
        readers += s.member[i].progress.pulled > 0;
        assert_int_equal(s.member[i].progress.pulled > 0,
                         s.member[i].progress.shared_with[0] == '\0');
    }
    assert_int_equal(readers, 1);
    assert_true(t_server_sent(s.web) <= 2 * (uint64_t)BYTES);
    t_share_close(&s);
}

TEST(followers_continue_after_the_leader_is_cancelled)
{
    leader_cancelled(0);
    leader_cancelled(2 * DC_MIB);
    leader_cancelled(6 * DC_MIB);
}

/* Returns the member that is downloading, or NULL if there is none. */
static struct t_member *reader(struct t_share *s, unsigned n)
{
    bool any = true;

    while (any) {
        any = false;
        for (unsigned i = 0; i < n; i++) {
            any = any || s->member[i].fill;
            if (s->member[i].fill && s->member[i].progress.pulled > 0)
                return &s->member[i];
        }
        if (any)
            t_share_turn(s, 50);
    }
    return NULL;
}

TEST(last_fill_completes_after_each_leader_is_cancelled)
{
    const struct t_reply r = t_share_slow(image, BYTES);
    struct t_share s;

    t_share_open(&s, &r, 1);
    t_share_start_all(&s, 6, 0);
    t_server_go(s.web);
    for (int gone = 0; gone < 5; gone++) {
        struct t_member *m = reader(&s, 6);

        assert_non_null(m);
        dc_fill_cancel(m->fill);
        while (!m->ended)
            t_share_turn(&s, 50);
        assert_int_equal(m->err.kind, DC_CANCELLED);
    }
    t_share_wait(&s);
    unsigned good = 0;
    for (unsigned i = 0; i < 6; i++) {
        if (s.member[i].err.kind == DC_CANCELLED)
            continue;
        t_share_check(&s, i, image, BYTES);
        good++;
    }
    assert_int_equal(good, 1);
    t_share_close(&s);
}

TEST(all_sharing_fills_can_be_cancelled)
{
    const struct t_reply r = t_share_slow(image, BYTES);
    struct t_share s;

    t_share_open(&s, &r, 1);
    t_share_start_all(&s, T_MEMBERS, 0);
    t_share_until(&s, 0, 2 * DC_MIB);
    for (unsigned i = 0; i < T_MEMBERS; i++)
        dc_fill_cancel(s.member[i].fill);
    t_share_wait(&s);
    for (unsigned i = 0; i < T_MEMBERS; i++)
        t_share_failed(&s, i, DC_CANCELLED);
    t_share_close(&s);
}

static void too_small(unsigned which, const void *body, size_t len)
{
    const struct t_reply r = t_share_reply(body, len);
    struct t_share s;

    t_share_open(&s, &r, 1);
    s.member[which].spec.max_bytes = 4 * DC_MIB;
    t_share_start_all(&s, 4, 0);
    t_share_wait(&s);
    for (unsigned i = 0; i < 4; i++) {
        if (i == which)
            t_share_failed(&s, i, DC_NO_SPACE);
        else
            t_share_check(&s, i, image, BYTES);
    }
    assert_non_null(strstr(s.member[which].err.msg, "the image needs"));
    t_share_close(&s);
}

TEST(too_small_target_fails_only_its_own_fill)
{
    struct t_packed p = {0};

    t_pack_gzip(&p, image, BYTES); /* the size of compressed data is only known as it arrives */
    for (unsigned i = 0; i < 3; i += 2) {
        too_small(i, image, BYTES);
        too_small(i, p.data, p.len);
    }
    free(p.data);
}

static void source_fails(const struct t_reply *r, const char *checksum, enum dc_err_kind want)
{
    struct t_share s;

    t_share_open(&s, r, 1);
    for (unsigned i = 0; i < T_MEMBERS; i++)
        s.member[i].spec.checksum = checksum;
    t_share_start_all(&s, T_MEMBERS, 0);
    t_share_wait(&s);
    for (unsigned i = 0; i < T_MEMBERS; i++) {
        t_share_failed(&s, i, want);
        assert_string_equal(s.member[i].err.msg, s.member[0].err.msg);
    }
    assert_true(t_server_sent(s.web) <= BYTES + BYTES / 20);
    t_share_close(&s);
}

TEST(source_failure_ends_all_sharing_fills)
{
    static const char wrong[] =
        "sha256:0000000000000000000000000000000000000000000000000000000000000000";
    struct t_reply r = t_share_reply(image, BYTES);

    source_fails(&r, wrong, DC_CORRUPT);
    r.status = 404;
    source_fails(&r, NULL, DC_NOT_FOUND);
    r.status = 403;
    source_fails(&r, NULL, DC_DENIED);
}

TEST(all_sharing_fills_report_a_stall)
{
    struct t_reply r = t_share_reply(image, BYTES);
    struct t_share s;

    r.hold_after = BYTES / 2;
    t_share_open(&s, &r, 1);
    t_share_start(&s, 0);
    t_share_start(&s, 1);
    for (int i = 0; i < 200 && !s.member[1].progress.waits[0]; i++)
        t_share_turn(&s, 100);
    assert_non_null(strstr(s.member[1].progress.waits, "has sent nothing"));
    t_share_wait(&s);
    t_share_check_all(&s, 2, image, BYTES);
    t_share_sent_once(&s, BYTES);
    t_share_close(&s);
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
