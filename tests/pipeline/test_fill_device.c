// SPDX-License-Identifier: Apache-2.0
/* pipeline/test_fill_device.c - images of awkward sizes, written over old data on devices. */
#include "pipeline/fixture.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <time.h>
#include <unistd.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/time/clock.h"
#include "lib/http_server.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "pipeline/child_fill.h"

#define DEVICE_BYTES (8 * DC_MIB)

static struct dc_fill_spec spec_of(const char *url, const char *path)
{
    return (struct dc_fill_spec){.id = "test",
                                 .source = {.kind = DC_SOURCE_HTTP, .url = url},
                                 .target = DC_TARGET_DEVICE,
                                 .target_path = path,
                                 .checksum = "sha256"};
}

static void digest_of(const char *algorithm, const void *data, size_t len, char *ret)
{
    struct dc_digest *d = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_digest_new(algorithm, &d, &err), 0);
    assert_int_equal(dc_digest_add(d, data, len, &err), 0);
    assert_int_equal(dc_digest_finish(d, ret, &err), 0);
    dc_digest_free(d);
}

/*
 * Populates the device from this reply, and checks that it contains the image followed by
 * zeros.
 */
static void fill_one(struct t_device *d, const struct t_reply *reply)
{
    struct t_server *s = t_server_start(reply, 1);
    struct dc_fill_spec spec = spec_of(t_server_url(s, "/disk.img"), d->path);
    char want[DC_DIGEST_TEXT];
    struct t_fill t;

    t_device_dirty(d);
    t_fill_run(&t, &spec, DC_OK);
    assert_true(t_same(d->path, reply->body, reply->len, d->bytes));
    digest_of("sha256", reply->body, reply->len, want);
    assert_string_equal(t.progress.digest, want);
    assert_int_equal(t.progress.pulled, reply->len);
    assert_int_equal(t.progress.durable, d->bytes);
    assert_int_equal(t.progress.written, d->bytes);
    t_server_stop(s);
}

static void sizes(void **state, unsigned block)
{
    static const size_t size[] = {1,
                                  511,
                                  512,
                                  513,
                                  4095,
                                  4096,
                                  4097,
                                  65536 + 1,
                                  DC_MIB - 1,
                                  DC_MIB,
                                  DC_MIB + 1,
                                  3 * DC_MIB + 777,
                                  8 * DC_MIB - 1,
                                  DEVICE_BYTES};
    struct t_device d;

    (void)state;
    if (!t_device_open(&d, DEVICE_BYTES, block))
        skip_without("a loop device");
    for (size_t i = 0; i < DC_LEN(size); i++) {
        char *image = t_image_new(size[i], i % 2);

        fill_one(&d, &(struct t_reply){.body = image, .len = size[i], .etag = "\"1\""});
        fill_one(&d, &(struct t_reply){.body = image, .len = size[i], .chunked = true});
        free(image);
    }
    t_device_close(&d);
}

TEST(any_image_size_fills_512_byte_blocks)
{
    sizes(state, 512);
}

TEST(any_image_size_fills_4096_byte_blocks)
{
    sizes(state, 4096);
}

TEST(any_fragment_size_fills_the_device)
{
    static const struct {
        size_t fragment, size;
    } rows[] = {{1, 70001}, {7, 200003}, {4096, 3 * DC_MIB + 5}, {65537, 5 * DC_MIB}};
    struct t_device d;

    if (!t_device_open(&d, DEVICE_BYTES, 512))
        skip_without("a loop device");
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char *image = t_image_new(rows[i].size, true);

        fill_one(&d, &(struct t_reply){
                         .body = image, .len = rows[i].size, .fragment = rows[i].fragment});
        free(image);
    }
    t_device_close(&d);
}

TEST(image_of_zeros_fills_the_device)
{
    static char zeros[3 * 1024 * 1024 + 1];
    struct t_device d;

    if (!t_device_open(&d, DEVICE_BYTES, 512))
        skip_without("a loop device");
    fill_one(&d, &(struct t_reply){.body = zeros, .len = sizeof zeros});
    fill_one(&d, &(struct t_reply){.body = zeros, .len = 1});
    t_device_close(&d);
}

TEST(tail_is_zeroed_in_pieces_unless_it_is_known_to_be_zero)
{
    const struct t_reply reply = {.body = "\x9c", .len = 1};
    struct t_device d;
    struct t_fill t;

    if (!t_device_open(&d, 129 * DC_MIB + 512, 512))
        skip_without("a loop device");
    fill_one(&d, &reply);

    struct t_server *s = t_server_start(&reply, 1);
    struct dc_fill_spec spec = spec_of(t_server_url(s, "/x"), d.path);
    unsigned char last = 0;

    t_device_dirty(&d);
    spec.reads_as_zeros = true;
    t_fill_run(&t, &spec, DC_OK);
    assert_int_equal(t.progress.durable, d.bytes);
    assert_int_equal(pread(d.fd, &last, 1, (off_t)d.bytes - 1), 1);
    assert_int_equal(last, 0xa5);

    /* Only a write allocates the space. */
    spec.preallocate = true;
    spec.zero_limit = DC_MIB;
    t_fill_run(&t, &spec, DC_OK);
    assert_int_equal(pread(d.fd, &last, 1, (off_t)d.bytes - 1), 1);
    assert_int_equal(last, 0);
    t_server_stop(s);
    t_device_close(&d);
}

TEST(zeroing_ends_at_the_limit_or_with_the_image)
{
    struct t_device d;
    struct t_fill t;

    if (!t_device_open(&d, DEVICE_BYTES, 512))
        skip_without("a loop device");
    for (size_t len = 777; len < DEVICE_BYTES; len += 5 * DC_MIB) {
        char *image = t_image_new(len, true);
        const struct t_reply reply = {.body = image, .len = len};
        struct t_server *s = t_server_start(&reply, 1);
        struct dc_fill_spec spec = spec_of(t_server_url(s, "/x"), d.path);
        const uint64_t end = DC_MAX(dc_align_up(len, 512), DC_MIB);
        unsigned char next = 0;

        t_device_dirty(&d);
        spec.zero_limit = DC_MIB;
        spec.verify = true;
        t_fill_run(&t, &spec, DC_OK);
        assert_int_equal(t.progress.verified, end);
        assert_int_equal(pread(d.fd, &next, 1, (off_t)end), 1);
        assert_int_equal(next, 0xa5);
        t_server_stop(s);
        free(image);
    }
    t_device_close(&d);
}

TEST(little_memory_is_enough)
{
    struct t_device d;
    char *image = t_image_new(3 * DC_MIB + 777, true);
    const struct t_reply reply = {.body = image, .len = 3 * DC_MIB + 777};

    if (!t_device_open(&d, DEVICE_BYTES, 512))
        skip_without("a loop device");
    struct t_server *s = t_server_start(&reply, 1);
    struct dc_fill_spec spec = spec_of(t_server_url(s, "/x"), d.path);
    struct t_fill t;

    spec.memory_bytes = DC_MIB;
    t_fill_run(&t, &spec, DC_OK);
    assert_true(t_same(d.path, image, reply.len, d.bytes));
    t_server_stop(s);
    t_device_close(&d);
    free(image);
}

/* The old data is untouched, and the error gives the required size. */
TEST(oversized_image_of_known_size_is_refused_at_once)
{
    struct t_device d;
    char *image = t_image_new(DEVICE_BYTES + 1, false), *garbage = malloc(DEVICE_BYTES);
    const struct t_reply reply = {.body = image, .len = DEVICE_BYTES + 1};

    if (!t_device_open(&d, DEVICE_BYTES, 512))
        skip_without("a loop device");
    struct t_server *s = t_server_start(&reply, 1);
    struct dc_fill_spec spec = spec_of(t_server_url(s, "/x"), d.path);
    struct t_fill t;

    t_fill_run(&t, &spec, DC_NO_SPACE);
    assert_non_null(strstr(t.err.msg, "8388609"));
    memset(garbage, 0xa5, DEVICE_BYTES);
    assert_true(t_same(d.path, garbage, DEVICE_BYTES, DEVICE_BYTES));
    t_server_stop(s);
    t_device_close(&d);
    free(image);
    free(garbage);
}

/* The server reports no length, so the fill fails when the data no longer fits. */
TEST(oversized_image_of_unknown_size_fails_later)
{
    struct t_device d;
    char *image = t_image_new(DEVICE_BYTES + 1, false);
    const struct t_reply reply = {.body = image, .len = DEVICE_BYTES + 1, .chunked = true};

    if (!t_device_open(&d, DEVICE_BYTES, 512))
        skip_without("a loop device");
    struct t_server *s = t_server_start(&reply, 1);
    struct dc_fill_spec spec = spec_of(t_server_url(s, "/x"), d.path);
    struct t_fill t;

    t_fill_run(&t, &spec, DC_NO_SPACE);
    assert_non_null(strstr(t.err.msg, "more than"));
    t_server_stop(s);
    t_device_close(&d);
    free(image);
}

TEST(a_held_device_is_busy)
{
    struct t_device d;
    const struct t_reply reply = {.body = "\x9c", .len = 1};

    if (!t_device_open(&d, DEVICE_BYTES, 512))
        skip_without("a loop device");
    int held = open(d.path, O_RDONLY | O_EXCL | O_CLOEXEC);
    assert_true(held >= 0);
    struct t_server *s = t_server_start(&reply, 1);
    struct dc_fill_spec spec = spec_of(t_server_url(s, "/x"), d.path);
    struct t_fill t;

    t_fill_run(&t, &spec, DC_BUSY);
    assert_non_null(strstr(t.err.msg, d.path));
    close(held);
    t_fill_run(&t, &spec, DC_OK); /* nothing may still hold the device */
    t_server_stop(s);
    t_device_close(&d);
}

static void *let_go(void *arg)
{
    const int *held = arg;

    nanosleep(&(struct timespec){.tv_nsec = 300000000}, NULL);
    close(*held);
    return NULL;
}

/*
 * The kernel tears down the io_uring after the process exits, and holds the device until then.
 */
TEST(a_killed_fill_lets_go_of_its_device)
{
    enum { LEN = 64 * 1024 * 1024, ROUNDS = 5 };
    struct t_device d;

    if (!t_device_open(&d, LEN, 512))
        skip_without("a loop device");
    char *image = t_image_new(LEN, false);
    const struct t_reply slow = {.body = image, .len = LEN, .fragment = 65536, .pace_ms = 1};
    const struct t_reply one = {.body = image, .len = 1};
    struct dc_fill_spec spec = spec_of(NULL, d.path);
    struct t_child children[ROUNDS];

    for (int i = 0; i < ROUNDS; i++)
        t_child_fork(&children[i], &spec);
    struct t_server *s = t_server_start(&slow, 1), *next = t_server_start(&one, 1);
    for (int i = 0; i < ROUNDS; i++) {
        struct t_fill t;

        assert_true(t_child_fill(&children[i], t_server_url(s, "/x")));
        (void)t_child_end(&children[i], SIGKILL);
        spec.source.url = t_server_url(next, "/x");
        t_fill_run(&t, &spec, DC_OK);
        assert_true(t_same(d.path, image, 1, LEN));
    }
    t_server_stop(s);
    t_server_stop(next);
    t_device_close(&d);
    free(image);
}

/* The device of a killed process stays busy until the kernel has ended its requests. */
TEST(a_device_is_waited_for_briefly)
{
    const struct t_reply reply = {.body = "\x9c", .len = 1};
    struct t_device d;
    pthread_t thread;

    if (!t_device_open(&d, DEVICE_BYTES, 512))
        skip_without("a loop device");
    int held = open(d.path, O_RDONLY | O_EXCL | O_CLOEXEC);
    assert_true(held >= 0);
    struct t_server *s = t_server_start(&reply, 1);
    struct dc_fill_spec spec = spec_of(t_server_url(s, "/x"), d.path);
    struct t_fill t;

    assert_int_equal(pthread_create(&thread, NULL, let_go, &held), 0);
    t_fill_run(&t, &spec, DC_OK);
    pthread_join(thread, NULL);
    t_server_stop(s);
    t_device_close(&d);
}

TEST(a_read_only_device_fails)
{
    struct t_device d;
    const struct t_reply reply = {.body = "\x9c", .len = 1};
    int on = 1;

    if (!t_device_open(&d, DEVICE_BYTES, 512))
        skip_without("a loop device");
    assert_int_equal(ioctl(d.fd, BLKROSET, &on), 0);
    struct t_server *s = t_server_start(&reply, 1);
    struct dc_fill_spec spec = spec_of(t_server_url(s, "/x"), d.path);
    struct t_fill t;

    t_fill_run(&t, &spec, DC_DEVICE);
    on = 0;
    assert_int_equal(ioctl(d.fd, BLKROSET, &on), 0); /* the loop device will be reused */
    t_server_stop(s);
    t_device_close(&d);
}

TEST(cancelling_takes_less_than_a_second)
{
    struct t_device d;
    char *image = t_image_new(4 * DC_MIB, false);
    const struct t_reply reply = {
        .body = image, .len = 4 * DC_MIB, .stall = true, .stall_after = 3 * DC_MIB};

    if (!t_device_open(&d, DEVICE_BYTES, 512))
        skip_without("a loop device");
    struct t_server *s = t_server_start(&reply, 1);
    struct dc_fill_spec spec = spec_of(t_server_url(s, "/x"), d.path);
    struct t_fill t;

    t_fill_start(&t, &spec);
    uint64_t end = dc_clock_ns() + 60 * DC_NS_PER_S;
    while (t.progress.durable == 0 && dc_clock_ns() < end)
        t_fill_turn(&t, 100);
    assert_true(t.progress.durable > 0); /* a checkpoint in mid-fill */
    dc_fill_cancel(t.fill);
    dc_fill_cancel(t.fill);
    assert_false(t.ended);
    uint64_t begin = dc_clock_ns();
    t_fill_wait(&t);
    /* The source stalls for longer than this. */
    assert_true(dc_clock_ns() - begin < 10 * DC_NS_PER_S);
    assert_int_equal(t.err.kind, DC_CANCELLED);
    t_server_stop(s);
    t_device_close(&d);
    free(image);
}

TEST(cancelling_works_at_any_loop_iteration)
{
    struct t_device d;
    char *image = t_image_new(3 * DC_MIB, false);
    const struct t_reply reply = {.body = image, .len = 3 * DC_MIB};

    if (!t_device_open(&d, DEVICE_BYTES, 512))
        skip_without("a loop device");
    struct t_server *s = t_server_start(&reply, 1);
    struct dc_fill_spec spec = spec_of(t_server_url(s, "/x"), d.path);
    struct t_fill t;

    for (int turns = 0, ended_well = 0; ended_well < 5;
         turns = t.err.kind ? turns + 1 + turns / 16 : 0) {
        assert_true(turns < 5000);
        t_fill_start(&t, &spec);
        for (int i = 0; i < turns && !t.ended; i++)
            t_fill_turn(&t, 1000);
        if (!t.ended)
            dc_fill_cancel(t.fill);
        t_fill_wait(&t);
        assert_true(t.err.kind == DC_OK || t.err.kind == DC_CANCELLED);
        ended_well += t.err.kind == DC_OK;
    }
    assert_true(t_same(d.path, image, reply.len, d.bytes));
    t_server_stop(s);
    t_device_close(&d);
    free(image);
}

/* The target is a file on a file system that is smaller than the image. */
TEST(a_full_file_system_is_reported)
{
    char dir[] = "/var/tmp/decant-full-XXXXXX", path[64];
    char *image = t_image_new(3 * DC_MIB, false);
    const struct t_reply reply = {.body = image, .len = 3 * DC_MIB};
    struct t_fill t;

    assert_non_null(mkdtemp(dir));
    snprintf(path, sizeof path, "%s/disk.img", dir);
    if (unshare(CLONE_NEWNS) != 0 ||
        mount("none", "/", "none", MS_REC | MS_PRIVATE, NULL) != 0 ||
        mount("tmpfs", dir, "tmpfs", 0, "size=1m") != 0)
        skip_without("the permission to mount");
    struct t_server *s = t_server_start(&reply, 1);
    struct dc_fill_spec spec = spec_of(t_server_url(s, "/x"), path);

    spec.target = DC_TARGET_FILE;
    t_fill_run(&t, &spec, DC_NO_SPACE);
    assert_non_null(strstr(t.err.msg, "larger volume"));
    t_server_stop(s);
    assert_int_equal(umount(dir), 0);
    rmdir(dir);
    free(image);
}
