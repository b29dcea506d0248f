// SPDX-License-Identifier: Apache-2.0
/* test_agent_rates.c - fills that share the bandwidth, and one writer thread. */
#include "agent_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "lib/image.h"
#include "lib/test.h"

#define IMAGE_BYTES (1u << 20)

static char *image;

/* StartFill of fill-N into a volume of its own, of so many MiB. */
static void begin(struct agent_fixture *f, int n, unsigned mib, const char *url)
{
    struct fill_request r;
    char fill[16], volume[16];

    snprintf(fill, sizeof fill, "fill-%d", n);
    snprintf(volume, sizeof volume, "vol-%d", n);
    fill_request(&r, fill, 1, false, url);
    r.volume.volume_handle = r.volume.pv_name = volume;
    r.volume.capacity_bytes = (int64_t)mib << 20;
    begin_fill(f, &r);
}

static uint64_t pulled(struct agent_fixture *f, const char *fill)
{
    Decant__V1alpha1__FillStatus *status = call_list_one(f, fill);
    uint64_t bytes = status->pulled_bytes;

    free_status(status);
    return bytes;
}

static void nap_ms(unsigned ms)
{
    nanosleep(&(struct timespec){.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000L}, NULL);
}

/* Waits until both fills have started, so that attaching is not measured. Returns that time. */
static uint64_t begin_two(struct agent_fixture *f, int first, const char *a, const char *b)
{
    char fill[16];

    begin(f, first, 4, a);
    begin(f, first + 1, 4, b);
    for (int i = first; i < first + 2; i++) {
        snprintf(fill, sizeof fill, "fill-%d", i);
        wait_phase(f, fill, DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    }
    return dc_clock_ns();
}

/* One MiB each at 1 MiB a second: neither is served before the other. */
TEST(fills_share_the_bandwidth_equally)
{
    struct t_reply good = {.body = image, .len = IMAGE_BYTES};
    struct t_server *web = t_server_start(&good, 1);
    struct agent_fixture f;
    char url[128], other[128]; /* fills of one URL would share the download */
    uint64_t a = 0, b = 0;

    snprintf(url, sizeof url, "%s", t_server_url(web, "/x"));
    snprintf(other, sizeof other, "%s", t_server_url(web, "/y"));
    agent_setup(&f);
    f.bytes_per_s = 1 << 20;
    agent_start(&f);
    uint64_t since = begin_two(&f, 1, url, other);
    for (int i = 0; i < 10000 && a + b < IMAGE_BYTES; i++) {
        nap_ms(2);
        a = pulled(&f, "fill-1");
        b = pulled(&f, "fill-2");
    }
    uint64_t half = (dc_clock_ns() - since) / DC_NS_PER_MS;
    expect_end(&f, "fill-1", NULL);
    expect_end(&f, "fill-2", NULL);
    uint64_t ms = (dc_clock_ns() - since) / DC_NS_PER_MS;
    print_message("after %llu ms %llu and %llu bytes, both after %llu ms\n",
                  (unsigned long long)half, (unsigned long long)a, (unsigned long long)b,
                  (unsigned long long)ms);
    assert_true(ms >= 1500); /* two seconds, less the initial burst */
    assert_in_range(a, 256 << 10, 768 << 10);
    assert_in_range(b, 256 << 10, 768 << 10);
    agent_teardown(&f);
    t_server_stop(web);
}

/* The test has three attempts, in case the machine is busy. */
TEST(cancelled_fill_leaves_its_bandwidth_to_the_others)
{
    struct t_reply good = {.body = image, .len = IMAGE_BYTES};
    struct t_server *web = t_server_start(&good, 1);
    struct agent_fixture f;
    char url[128], other[128], stays[16], leaves[16];
    uint64_t best = UINT64_MAX;
    struct dc_err err = {0};

    snprintf(url, sizeof url, "%s", t_server_url(web, "/x"));
    snprintf(other, sizeof other, "%s", t_server_url(web, "/y"));
    agent_setup(&f);
    f.bytes_per_s = 1 << 20;
    agent_start(&f);
    for (int try = 0; try < 3 && best > 1500; try++) {
        snprintf(stays, sizeof stays, "fill-%d", 10 * try + 1);
        snprintf(leaves, sizeof leaves, "fill-%d", 10 * try + 2);
        uint64_t since = begin_two(&f, 10 * try + 1, url, other);
        nap_ms(200);
        free_status(call_cancel(&f, leaves, 1, &err));
        expect_end(&f, stays, NULL);
        uint64_t ms = (dc_clock_ns() - since) / DC_NS_PER_MS;
        best = ms < best ? ms : best;
    }
    print_message("with a companion that left: %llu ms\n", (unsigned long long)best);
    assert_in_range(best, 600, 1700); /* without the freed share, it would take two seconds */
    agent_teardown(&f);
    t_server_stop(web);
}

TEST(fill_obeys_its_own_rate_limit)
{
    struct t_reply good = {.body = image, .len = IMAGE_BYTES};
    struct t_server *web = t_server_start(&good, 1);
    struct agent_fixture f;
    struct fill_request r;

    agent_setup(&f);
    agent_start(&f);
    fill_request(&r, "fill-1", 1, false, t_server_url(web, "/x"));
    r.msg.bytes_per_s = 1 << 20;
    uint64_t since = dc_clock_ns();
    begin_fill(&f, &r);
    expect_end(&f, "fill-1", NULL);
    assert_true((dc_clock_ns() - since) / DC_NS_PER_MS >= 700);
    agent_teardown(&f);
    t_server_stop(web);
}

/* --- One writer for all --- */

#define BIG_BYTES (64u << 20)
#define SMALL     20

/* From the first StartFill to the last end, in ms. */
static uint64_t small_ones(struct agent_fixture *f, int first, const char *url)
{
    uint64_t since = dc_clock_ns();
    char fill[16], own[160];

    for (int i = 0; i < SMALL; i++) {
        snprintf(own, sizeof own, "%s-%d", url, first + i); /* else they share one download */
        begin(f, first + i, 4, own);
    }
    for (int i = 0; i < SMALL; i++) {
        snprintf(fill, sizeof fill, "fill-%d", first + i);
        expect_end(f, fill, NULL);
    }
    return (dc_clock_ns() - since) / DC_NS_PER_MS;
}

TEST(small_fills_do_not_wait_for_large_ones)
{
    char *big = t_image_new(BIG_BYTES, false);
    struct t_reply large = {.body = big, .len = BIG_BYTES};
    struct t_reply small = {.body = image, .len = 256 << 10};
    struct t_server *web = t_server_start(&large, 1), *other = t_server_start(&large, 1);
    struct t_server *little = t_server_start(&small, 1);
    char one[128], two[128], three[128];
    struct agent_fixture f;

    assert_non_null(big);
    snprintf(one, sizeof one, "%s", t_server_url(web, "/x"));
    snprintf(two, sizeof two, "%s", t_server_url(other, "/x"));
    snprintf(three, sizeof three, "%s", t_server_url(little, "/x"));
    agent_setup(&f);
    f.writers = 1;
    agent_start(&f);
    uint64_t alone = small_ones(&f, 100, three);
    begin(&f, 1, 80, one);
    begin(&f, 2, 80, two);
    uint64_t beside = small_ones(&f, 200, three);
    print_message("%d small ones: %llu ms, beside two big ones %llu ms\n", SMALL,
                  (unsigned long long)alone, (unsigned long long)beside);
    assert_in_range(beside, 0, 6 * alone + 2000);
    expect_end(&f, "fill-1", NULL);
    expect_end(&f, "fill-2", NULL);
    agent_teardown(&f);
    t_server_stop(web);
    t_server_stop(other);
    t_server_stop(little);
    free(big);
}

static int setup(void **state)
{
    (void)state;
    image = t_image_new(IMAGE_BYTES, false);
    dc_rpc_init();
    return image ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    dc_rpc_exit();
    free(image);
    return 0;
}

int main(void)
{
    return t_run_tests(setup, teardown);
}
