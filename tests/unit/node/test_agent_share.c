// SPDX-License-Identifier: Apache-2.0
/* test_agent_share.c - many PVCs of one image on one node share a download. */
#include "agent_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/err.h"
#include "lib/image.h"
#include "lib/test.h"
#include "node/tasks/tasks.h"
#include "rpc/rpc.h"
#include "sandbox/sandbox.h"

#define IMAGE_BYTES (4u << 20)
/* The server pauses here, so that a busy machine can start all fills before the download ends. */
#define HELD_AFTER (IMAGE_BYTES / 2)

enum { CLAIMS = 16 };

static char *image;
static const enum dc_sandboxing *confinement;

struct scene {
    struct agent_fixture f;
    struct t_reply reply;
    struct t_server *web;
    char url[128];
    char claim[32], tenant[8]; /* of the next fill */
};

static void scene_open(struct scene *s, unsigned pace_ms, size_t hold_after)
{
    *s = (struct scene){.reply = {.body = image,
                                  .len = IMAGE_BYTES,
                                  .etag = "\"1\"",
                                  .fragment = 32 << 10,
                                  .pace_ms = pace_ms,
                                  .hold_after = hold_after}};
    s->web = t_server_start(&s->reply, 1);
    snprintf(s->url, sizeof s->url, "%s", t_server_url(s->web, "/x"));
    snprintf(s->claim, sizeof s->claim, "ns/claim");
    agent_setup(&s->f);
    s->f.confinement = confinement;
}

static void scene_close(struct scene *s)
{
    agent_teardown(&s->f);
    t_server_stop(s->web);
}

static void name_of(char ret[16], int n)
{
    snprintf(ret, 16, "fill-%d", n);
}

static void begin(struct scene *s, int n, uint64_t bytes_per_s)
{
    struct fill_request r;
    char fill[16], volume[16];

    name_of(fill, n);
    snprintf(volume, sizeof volume, "vol-%d", n);
    fill_request(&r, fill, 1, false, s->url);
    r.volume.volume_handle = volume;
    r.volume.pv_name = volume;
    r.volume.capacity_bytes = 8 << 20;
    r.msg.bytes_per_s = bytes_per_s;
    r.msg.claim = s->claim;
    r.msg.tenant = s->tenant;
    begin_fill(&s->f, &r);
}

/*
 * Returns how many fills downloaded for themselves. Checks that each of the others names one of
 * them.
 */
static int readers(struct scene *s, int n)
{
    int own = 0;

    for (int i = 0; i < n; i++) {
        char fill[16];

        name_of(fill, i);
        Decant__V1alpha1__FillStatus *status = call_list_one(&s->f, fill);
        assert_non_null(status);
        if (status->shared_with[0])
            assert_memory_equal(status->shared_with, "fill-", 5);
        assert_string_not_equal(status->shared_with, fill);
        assert_int_equal(status->pulled_bytes, status->shared_with[0] ? 0 : IMAGE_BYTES);
        own += !status->shared_with[0];
        free_status(status);
    }
    return own;
}

static void nap_ms(unsigned ms)
{
    nanosleep(&(struct timespec){.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000L}, NULL);
}

/* How many of the first n fills follow another one. ret_reader names one that downloads. */
static int count_followers(struct scene *s, int n, char ret_reader[16])
{
    int followers = 0;

    for (int i = 0; i < n; i++) {
        char fill[16];

        name_of(fill, i);
        Decant__V1alpha1__FillStatus *status = call_list_one(&s->f, fill);
        if (status->shared_with[0])
            followers++;
        else if (status->pulled_bytes > 0)
            memcpy(ret_reader, fill, sizeof fill);
        free_status(status);
    }
    return followers;
}

static void await_followers(struct scene *s, int n, char ret_reader[16])
{
    ret_reader[0] = '\0';
    for (int i = 0; count_followers(s, n, ret_reader) != n - 1 || !ret_reader[0]; i++) {
        assert_in_range(i, 0, 1200);
        nap_ms(50);
    }
}

static void one_download(unsigned gap_ms)
{
    char reader[16];
    struct scene s;

    scene_open(&s, 10 + gap_ms / 2, HELD_AFTER);
    agent_start(&s.f);
    for (int i = 0; i < CLAIMS; i++) {
        begin(&s, i, 0);
        nap_ms(gap_ms);
    }
    await_followers(&s, CLAIMS, reader);
    t_server_go(s.web);
    for (int i = 0; i < CLAIMS; i++) {
        char fill[16];

        name_of(fill, i);
        expect_end(&s.f, fill, NULL);
    }
    assert_int_equal(readers(&s, CLAIMS), 1);
    assert_true(t_server_sent(s.web) <= IMAGE_BYTES + IMAGE_BYTES / 20);
    scene_close(&s);
}

TEST(simultaneous_and_staggered_fills_share_a_download)
{
    one_download(0);
    one_download(50);
}

TEST(followers_complete_after_the_leader_is_cancelled)
{
    struct dc_err err = {0};
    char reads[16] = "";
    struct scene s;

    scene_open(&s, 10, HELD_AFTER);
    agent_start(&s.f);
    for (int i = 0; i < 4; i++)
        begin(&s, i, 0);
    await_followers(&s, 4, reads);
    free_status(call_cancel(&s.f, reads, 1, &err));
    assert_int_equal(err.kind, DC_OK);
    t_server_go(s.web);
    for (int i = 0; i < 4; i++) {
        char fill[16];

        name_of(fill, i);
        expect_end(&s.f, fill, strcmp(fill, reads) == 0 ? "Cancelled" : NULL);
    }
    assert_true(t_server_sent(s.web) <= 2u * IMAGE_BYTES);
    scene_close(&s);
}

TEST(stop_during_a_shared_download_leaves_nothing_attached)
{
    struct scene s;

    scene_open(&s, 10, HELD_AFTER);
    agent_start(&s.f);
    for (int i = 0; i < CLAIMS; i++)
        begin(&s, i, 0);
    nap_ms(300);
    agent_stop(&s.f);
    agent_start(&s.f);
    for (int i = 0; i < CLAIMS; i++) {
        struct dc_err err = {0};
        char fill[16];

        name_of(fill, i);
        free_status(call_cancel(&s.f, fill, 1, &err));
    }
    scene_close(&s);
}

/* Those who share take nothing of the bandwidth: 4 MiB at 2 MiB a second are 2 seconds. */
TEST(followers_use_no_bandwidth)
{
    struct scene s;

    scene_open(&s, 0, 0);
    s.f.bytes_per_s = 2 << 20;
    agent_start(&s.f);
    uint64_t since = dc_clock_ns();
    for (int i = 0; i < 8; i++)
        begin(&s, i, 0);
    for (int i = 0; i < 8; i++) {
        char fill[16];

        name_of(fill, i);
        expect_end(&s.f, fill, NULL);
    }
    uint64_t ms = (dc_clock_ns() - since) / DC_NS_PER_MS;
    print_message("8 fills at the rate of one: %llu ms\n", (unsigned long long)ms);
    assert_in_range(ms, 1400, 14000); /* without sharing, it would take 16 seconds */
    assert_int_equal(readers(&s, 8), 1);
    scene_close(&s);
}

TEST(different_rate_limits_do_not_share_a_download)
{
    struct scene s;

    scene_open(&s, 0, 0);
    agent_start(&s.f);
    begin(&s, 0, 4 << 20);
    begin(&s, 1, 8 << 20);
    expect_end(&s.f, "fill-0", NULL);
    expect_end(&s.f, "fill-1", NULL);
    assert_int_equal(readers(&s, 2), 2);
    scene_close(&s);
}

TEST(namespaces_share_no_child)
{
    /*
     * The PVCs of caches are all in one namespace, and specify the namespace that they are for.
     */
    static const char *const claims[] = {"a/one", "volumes/one", "ab/one", "volumes/two"};
    static const char *const tenants[] = {"", "a", "", "ab"};
    struct scene s;
    char fill[16];

    scene_open(&s, 20, 0);
    agent_start(&s.f);
    for (int i = 0; i < 4; i++) {
        snprintf(s.claim, sizeof s.claim, "%s", claims[i]);
        snprintf(s.tenant, sizeof s.tenant, "%s", tenants[i]);
        begin(&s, i, 0);
    }
    for (int i = 0; i < 4; i++) {
        name_of(fill, i);
        expect_end(&s.f, fill, NULL);
    }
    assert_int_equal(readers(&s, 4), confinement ? 2 : 1);
    scene_close(&s);
}

int main(int argc, char **argv)
{
    static const enum dc_sandboxing mode = DC_SANDBOXING_AUTO;

    dc_sandboxed_main(argc, argv, dc_agent_tasks);
    image = t_image_new(IMAGE_BYTES, true);
    dc_rpc_init();
    int failed = t_run_tests(NULL, NULL);
    confinement = &mode; /* this program is the child */
    failed += t_run_tests(NULL, NULL);
    dc_rpc_exit();
    free(image);
    return failed;
}
