// SPDX-License-Identifier: Apache-2.0
/*
 * unit/filter/test_digest_thread.c - hashing on a thread: order, gaps, repeats and early exits.
 */
#include "filter/digest_thread.h"
#include "lib/test.h"

#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"

enum { BYTES = 300007, SLOTS = 3 };

/* If not 0, pthread_create fails with this error. */
static int refuse;

int __wrap_pthread_create(pthread_t *t, const pthread_attr_t *a, void *(*f)(void *), void *arg);

int __wrap_pthread_create(pthread_t *t, const pthread_attr_t *a, void *(*f)(void *), void *arg)
{
    /* Use dlsym instead of __real_pthread_create, to get a sanitizer's interceptor. */
    __typeof__(&pthread_create) real = NULL;

    *(void **)&real = dlsym(RTLD_DEFAULT, "pthread_create");
    return refuse ? refuse : real(t, a, f, arg);
}

static char bytes[BYTES];
static struct dc_wakeup deaf;

static int setup(void **state)
{
    (void)state;
    for (size_t i = 0; i < BYTES; i++)
        bytes[i] = (char)(i * 7 + i / 251);
    return 0;
}

static struct digest_thread *digest_thread_open(const char *algorithm)
{
    struct digest_thread *h = NULL;
    struct dc_err err = {0};

    assert_int_equal(digest_thread_new(algorithm, SLOTS, &deaf, &h, &err), 0);
    return h;
}

static void digest_of(const char *algorithm, size_t len, char *ret)
{
    struct dc_digest *d = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_digest_new(algorithm, &d, &err), 0);
    assert_int_equal(dc_digest_add(d, bytes, len, &err), 0);
    assert_int_equal(dc_digest_finish(d, ret, &err), 0);
    dc_digest_free(d);
}

/* Checks that the digest is that of the first `len` bytes. */
static void is_of(const struct digest_thread *h, const char *algorithm, size_t len)
{
    char want[DC_DIGEST_TEXT], got[DC_DIGEST_TEXT];
    struct dc_err err = {0};

    assert_int_equal(dc_digest_bytes(digest_thread_state(h)), len);
    digest_of(algorithm, len, want);
    assert_int_equal(dc_digest_finish(digest_thread_state(h), got, &err), 0);
    assert_string_equal(got, want);
}

static struct dc_span span_of(uint64_t off, uint64_t len)
{
    return (struct dc_span){.off = off, .len = len, .buf = bytes + off, .cap = (size_t)len};
}

static struct dc_span take(struct digest_thread *h)
{
    struct dc_span got;
    struct dc_err err = {0};

    while (!digest_thread_ready(h))
        sched_yield();
    assert_int_equal(digest_thread_take(h, &got, &err), 0);
    return got;
}

TEST(digest_is_the_same_for_any_piece_size)
{
    static const size_t piece[] = {1, 7, 4096, 100003, BYTES};

    for (size_t i = 0; i < DC_LEN(piece); i++) {
        size_t len = piece[i] < 100 ? 2003 : BYTES, taken = 0;
        struct digest_thread *h = digest_thread_open("sha256");

        for (size_t at = 0; at < len; at += piece[i]) {
            const struct dc_span span = span_of(at, DC_MIN(piece[i], len - at));

            if (digest_thread_count_free_slots(h) == 0)
                taken += (size_t)take(h).len;
            digest_thread_add(h, &span);
        }
        while (!digest_thread_empty(h)) {
            const struct dc_span got = take(h);
            assert_int_equal(got.off, taken);
            taken += (size_t)got.len;
            is_of(h, "sha256", taken); /* covers this piece, but not later ones */
        }
        assert_int_equal(taken, len);
        assert_int_equal(digest_thread_count_free_slots(h), SLOTS);
        digest_thread_free(h);
    }
}

TEST(only_contiguous_bytes_are_hashed)
{
    static const struct {
        const char *name;
        uint64_t off, len, then;
    } rows[] = {
        {"bytes after a gap", 100, 50, 0},        {"the first bytes", 0, 10, 10},
        {"a gap of one byte", 11, 5, 10},         {"the same bytes again", 0, 10, 10},
        {"half of the bytes are new", 5, 10, 15}, {"an overlap without new bytes", 3, 12, 15},
        {"the next bytes", 15, 5000, 5015},       {"all bytes", 0, BYTES, BYTES},
    };
    struct digest_thread *h = digest_thread_open("md5"), *now = digest_thread_open("md5");
    struct dc_err err = {0};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct dc_span span = span_of(rows[i].off, rows[i].len);

        print_message("%s\n", rows[i].name);
        digest_thread_add(h, &span);
        assert_int_equal(take(h).off, rows[i].off);
        is_of(h, "md5", (size_t)rows[i].then);
        assert_int_equal(digest_thread_hash_inline(now, &span, &err), 0);
        is_of(now, "md5", (size_t)rows[i].then);
    }
    digest_thread_free(h);
    digest_thread_free(now);
}

TEST(holes_are_hashed_as_zeros)
{
    enum { HOLE = 1000000 };
    char *zeros = calloc(1, HOLE), want[DC_DIGEST_TEXT], got[DC_DIGEST_TEXT];
    const struct dc_span hole = {.kind = DC_SPAN_ZERO, .off = 5, .len = HOLE};
    const struct dc_span head = span_of(0, 5);
    struct digest_thread *h = digest_thread_open("sha1");
    struct dc_digest *d = NULL;
    struct dc_err err = {0};

    digest_thread_add(h, &head);
    digest_thread_add(h, &hole);
    (void)take(h);
    assert_int_equal(take(h).kind, DC_SPAN_ZERO);
    assert_int_equal(dc_digest_new("sha1", &d, &err), 0);
    assert_int_equal(dc_digest_add(d, bytes, 5, &err), 0);
    assert_int_equal(dc_digest_add(d, zeros, HOLE, &err), 0);
    assert_int_equal(dc_digest_finish(d, want, &err), 0);
    assert_int_equal(dc_digest_finish(digest_thread_state(h), got, &err), 0);
    assert_string_equal(got, want);
    dc_digest_free(d);
    digest_thread_free(h);
    free(zeros);
}

/* However far the thread has got, pieces that were not taken do not affect the digest. */
TEST(dropped_pieces_do_not_affect_the_digest)
{
    struct digest_thread *h = digest_thread_open("md5");
    size_t taken = 0;

    for (unsigned turn = 0; turn < 60; turn++) {
        for (size_t i = 0; i < SLOTS; i++) {
            const struct dc_span span = span_of(taken + i * 1000, 1000);

            digest_thread_add(h, &span);
        }
        for (unsigned i = 0; i < turn % 4 && i < SLOTS; i++)
            taken += (size_t)take(h).len;
        digest_thread_drop(h);
        assert_true(digest_thread_empty(h));
        assert_null(digest_thread_ready(h));
        is_of(h, "md5", taken);
    }
    digest_thread_free(h);
}

/* Hashing this hole would take a minute. Neither a seek nor a close waits for it. */
TEST(leaves_a_long_piece_at_once)
{
    const struct dc_span hole = {.kind = DC_SPAN_ZERO, .len = 100 * DC_GIB};
    struct digest_thread *h = digest_thread_open("md5");

    digest_thread_free(NULL);
    digest_thread_add(h, &hole);
    digest_thread_drop(h);
    is_of(h, "md5", 0);
    digest_thread_add(h, &hole);
    digest_thread_add(h, &hole);
    digest_thread_free(h);
    for (int i = 0; i < 50; i++) {
        const struct dc_span span = span_of(0, (uint64_t)i * 5000 + 1);

        h = digest_thread_open("md5");
        digest_thread_add(h, &span);
        digest_thread_free(h);
    }
}

TEST(digest_resumes_from_a_saved_state)
{
    struct digest_thread *h = digest_thread_open("sha512"),
                         *other = digest_thread_open("sha512");
    const struct dc_span first = span_of(0, 1001), second = span_of(1000, 5000);
    uint8_t saved[DC_DIGEST_STATE];
    struct dc_err err = {0};

    digest_thread_add(h, &first);
    (void)take(h);
    size_t len = dc_digest_save(digest_thread_state(h), saved);
    assert_int_equal(digest_thread_load(other, saved, len - 1, &err), -1);
    assert_int_equal(err.kind, DC_CORRUPT);
    dc_err_clear(&err);
    assert_int_equal(digest_thread_load(other, saved, len, &err), 0);
    digest_thread_add(other, &second);
    (void)take(other);
    is_of(other, "sha512", 6000);
    digest_thread_free(h);
    digest_thread_free(other);
}

TEST(failure_to_start_is_reported)
{
    struct digest_thread *h = NULL;
    struct dc_err err = {0};

    assert_int_equal(digest_thread_new("crc", SLOTS, &deaf, &h, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    dc_err_clear(&err);
    refuse = EAGAIN;
    assert_int_equal(digest_thread_new("md5", SLOTS, &deaf, &h, &err), -1);
    refuse = 0;
    assert_int_equal(err.kind, DC_NO_MEMORY);
    assert_int_equal(err.sys, EAGAIN);
    assert_null(h);
}

int main(void)
{
    return t_run_tests(setup, NULL);
}
