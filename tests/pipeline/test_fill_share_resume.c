// SPDX-License-Identifier: Apache-2.0
/*
 * pipeline/test_fill_share_resume.c - fills that shared a download and were all stopped. They
 * resume together, and the server sends the rest once, whichever starts first.
 */
#include "pipeline/share_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/time/clock.h"
#include "fill/journal.h"
#include "lib/test.h"

#define BYTES (40 * DC_MIB + 777)
#define MOST  (24 * DC_MIB)

enum { MEMBERS = 10 };

static char *image;

static void scene_open(struct t_share *s, struct t_reply *r, unsigned pace_ms)
{
    *r = t_share_reply(image, BYTES);
    r->hold_after = MOST + DC_MIB; /* hold the response until all members have this much */
    r->fragment = 64 * 1024;
    r->pace_ms = pace_ms;
    t_share_open(s, r, 1);
}

/* Runs the loop until this many bytes of the member are durable. */
static void until_durable(struct t_share *s, unsigned i, uint64_t bytes)
{
    uint64_t end = dc_clock_ns() + 60 * DC_NS_PER_S;

    while (s->member[i].progress.durable < bytes && dc_clock_ns() < end)
        t_share_turn(s, 20);
    assert_true(s->member[i].progress.durable >= bytes);
    assert_false(s->member[i].ended);
}

/* Cancels all members at once, as a stopping agent does. */
static void stop_all(struct t_share *s, unsigned n)
{
    for (unsigned i = 0; i < n; i++)
        dc_fill_cancel(s->member[i].fill);
    t_share_wait_held(s);
    t_server_go(s->web);
    for (unsigned i = 0; i < n; i++) {
        t_share_failed(s, i, DC_CANCELLED);
        s->member[i].err = (struct dc_err){0};
        s->member[i].started = s->member[i].ended = false;
    }
}

/*
 * Checks that the server sent little more than the data that was not durable. A member with up
 * to 8 MiB less than the old leader may lead.
 */
static void check_rest(struct t_share *s, unsigned n, uint64_t before, uint64_t durable)
{
    t_share_wait(s);
    t_share_check_all(s, n, image, BYTES);
    uint64_t rest = t_server_sent(s->web) - before;
    print_message("%llu MiB were durable, %llu MiB were sent for the rest\n",
                  (unsigned long long)(durable / DC_MIB), (unsigned long long)(rest / DC_MIB));
    assert_true(rest <= BYTES - durable + 10 * DC_MIB);
}

static void all_go_on(const char *checksum, unsigned first)
{
    struct t_reply r;
    struct t_share s;

    scene_open(&s, &r, 0);
    for (unsigned i = 0; i < MEMBERS; i++)
        s.member[i].spec.checksum = checksum;
    for (unsigned i = 0; i < MEMBERS; i++)
        t_share_start(&s, i);
    for (unsigned i = 0; i < MEMBERS; i++)
        until_durable(&s, i, MOST);
    stop_all(&s, MEMBERS);
    uint64_t before = t_server_sent(s.web);
    for (unsigned i = 0; i < MEMBERS; i++) {
        assert_int_equal(access(s.member[i].journal, F_OK), 0);
        t_share_start(&s, (first + i) % MEMBERS);
    }
    check_rest(&s, MEMBERS, before, MOST);
    /* A checksum covers only what the leader has, so the others copy that. */
    for (unsigned i = 0; i < MEMBERS; i++)
        assert_int_equal(s.member[i].progress.resumed > 0, !checksum || i == first);
    t_share_close(&s);
}

TEST(all_sharing_fills_resume)
{
    all_go_on(NULL, 7);
}

TEST(digest_resumes_in_a_former_follower)
{
    all_go_on("sha256", 3);
}

TEST(only_fill_with_a_journal_leads_although_it_starts_last)
{
    struct t_reply r;
    struct t_share s;

    scene_open(&s, &r, 2);
    for (unsigned i = 0; i < 4; i++)
        t_share_start(&s, i);
    until_durable(&s, 0, MOST);
    stop_all(&s, 4);
    uint64_t before = t_server_sent(s.web);
    for (unsigned i = 1; i < 4; i++) {
        unlink(s.member[i].journal);
        t_share_start(&s, i);
    }
    t_share_until(&s, 1, DC_MIB);
    t_share_start(&s, 0);
    check_rest(&s, 4, before, MOST);
    assert_string_equal(s.member[0].progress.shared_with, "");
    for (unsigned i = 1; i < 4; i++)
        assert_string_equal(s.member[i].progress.shared_with, "fill-0");
    t_share_close(&s);
}

TEST(changed_image_restarts_all_sharing_fills)
{
    char *other = t_image_new(BYTES, true);
    struct t_reply r[2];
    struct t_share s;

    r[1] = t_share_reply(other, BYTES);
    r[1].etag = "\"two\"";
    r[0] = t_share_reply(image, BYTES);
    r[0].hold_after = MOST + DC_MIB;
    other[5] ^= 1;
    t_share_open(&s, r, 2);
    for (unsigned i = 0; i < 4; i++)
        t_share_start(&s, i);
    until_durable(&s, 3, MOST);
    stop_all(&s, 4);
    for (unsigned i = 0; i < 4; i++)
        t_share_start(&s, 3 - i);
    t_share_wait(&s);
    t_share_check_all(&s, 4, other, BYTES);
    t_share_close(&s);
    free(other);
}

/*
 * Up to version 0.3.0, a follower that had not caught up recorded ranges with a gap, and a digest
 * that included the gap. The gap then changes behind equal headers.
 */
TEST(old_journal_with_a_gap_does_not_resume_the_digest)
{
    char *other = memcpy(malloc(BYTES), image, BYTES), hex[DC_SHA256_HEX];
    struct t_reply r[2] = {t_share_reply(image, BYTES), t_share_reply(other, BYTES)};
    struct dc_err err = {0};
    struct journal j;
    struct t_share s;
    bool found = false;

    other[DC_MIB + 5] ^= 1;
    r[0].hold_after = MOST + DC_MIB;
    t_share_open(&s, r, 2);
    s.member[0].spec.checksum = "sha256";
    t_share_start(&s, 0);
    until_durable(&s, 0, MOST);
    stop_all(&s, 1);
    assert_int_equal(journal_load(s.member[0].journal, &j, &found, &err), 0);
    assert_true(found);
    free(j.durable);
    j.durable = strdup("0+100000 200000+100000");
    assert_int_equal(journal_save(s.member[0].journal, &j, &err), 0);
    journal_done(&j);

    t_share_start(&s, 0);
    t_share_wait(&s);
    t_share_check(&s, 0, other, BYTES);
    assert_int_equal(dc_sha256_hex(other, BYTES, hex, &err), 0);
    assert_string_equal(s.member[0].progress.digest + strlen("sha256:"), hex);
    t_share_close(&s);
    free(other);
}

static int make(void **state)
{
    (void)state;
    image = t_image_new(BYTES, false);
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
