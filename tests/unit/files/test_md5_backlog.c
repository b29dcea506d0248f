// SPDX-License-Identifier: Apache-2.0
/* files/test_md5_backlog.c - MD5s that are computed together are those that OpenSSL computes alone. */
#include "files/md5_backlog.h"
#include "lib/test.h"

#include <sys/mman.h>
#include <unistd.h>

#include "base/num.h"

static uint8_t data[1 << 20];
static struct dc_digest *together[DC_MD5_LANES], *alone[DC_MD5_LANES];
static struct md5_backlog backlog;
static struct md5_file files[DC_MD5_LANES];
static struct md5_chunks chunks[DC_MD5_LANES];
static struct dc_err errors[DC_MD5_LANES];
static atomic_bool stop;

static int begin_digests(void **state)
{
    struct dc_err err = {0};

    (void)state;
    for (unsigned i = 0; i < DC_MD5_LANES; i++) {
        assert_int_equal(dc_digest_new("md5", &together[i], &err), 0);
        assert_int_equal(dc_digest_new("md5", &alone[i], &err), 0);
    }
    return 0;
}

static void compare_and_free(void)
{
    char found[DC_DIGEST_TEXT], expected[DC_DIGEST_TEXT];
    struct dc_err err = {0};

    for (unsigned i = 0; i < DC_MD5_LANES; i++) {
        assert_int_equal(dc_digest_finish(together[i], found, &err), 0);
        assert_int_equal(dc_digest_finish(alone[i], expected, &err), 0);
        assert_string_equal(found, expected);
        assert_int_equal(dc_digest_bytes(together[i]), dc_digest_bytes(alone[i]));
        dc_digest_free(together[i]);
        dc_digest_free(alone[i]);
    }
}

/* Each lane has other bytes, at another alignment. */
static struct dc_digest_part take_part(unsigned lane, unsigned round, size_t len)
{
    const struct dc_digest_part part = {together[lane], data + 1001 * lane + round, len};
    struct dc_err err = {0};

    (void)dc_digest_add(alone[lane], part.data, len, &err);
    return part;
}

TEST_WITH(md5_is_correct_for_any_lanes_and_lengths, begin_digests, NULL)
{
    static const size_t lengths[] = {0, 1, 63, 64, 65, 127, 128, 4096, 4099, 70001, 55};
    struct dc_digest_part parts[DC_MD5_LANES];

    for (unsigned round = 0; round < 500; round++) {
        const unsigned n = round % (DC_MD5_LANES + 1);

        for (unsigned i = 0; i < n; i++)
            parts[i] =
                take_part(i, round, lengths[(round + i * (round / 11)) % DC_LEN(lengths)]);
        dc_digest_add_md5s(parts, n);
    }
    compare_and_free();
}

/* OpenSSL keeps the number of bits in two words. */
TEST_WITH(md5_is_correct_beyond_512_mib, begin_digests, NULL)
{
    for (unsigned i = 0; i < 513; i++) {
        struct dc_err err = {0};

        assert_int_equal(dc_digest_add(alone[0], data, sizeof data, &err), 0);
    }
    dc_digest_copy(together[0], alone[0]);
    dc_digest_add_md5s((struct dc_digest_part[]){take_part(0, 0, 200), take_part(1, 0, 200)},
                       2);
    compare_and_free();
}

/* --- The backlog --- */

/* Adds a file of which `len` bytes are written. */
static void join_file(unsigned lane, size_t len)
{
    const struct dc_digest_part part = take_part(lane, 0, len);

    files[lane] =
        (struct md5_file){.fd = memfd_create("file", MFD_CLOEXEC), .digest = part.digest};
    errors[lane] = (struct dc_err){0};
    assert_int_equal(write(files[lane].fd, part.data, len), len);
    md5_backlog_join(&backlog, &files[lane]);
}

static size_t get_length(unsigned lane)
{
    return 250001 * (lane + 1);
}

static void join_files(void)
{
    md5_backlog_init(&backlog);
    backlog.expected = DC_MD5_LANES;
    for (unsigned i = 0; i < DC_MD5_LANES; i++)
        join_file(i, get_length(i));
}

static void close_files(void)
{
    for (unsigned i = 0; i < DC_MD5_LANES; i++)
        assert_int_equal(close(files[i].fd), 0);
    assert_null(backlog.first);
    md5_backlog_done(&backlog);
}

static void write_file(void *arg, unsigned lane)
{
    (void)arg;
    for (size_t at = 1000; at < get_length(lane); at += 30011)
        (void)md5_backlog_advance(&backlog, &files[lane], at, &chunks[lane]);
    (void)md5_backlog_advance(&backlog, &files[lane], get_length(lane), &chunks[lane]);
    (void)md5_backlog_finish(&backlog, &files[lane], &stop, &chunks[lane], &errors[lane]);
}

TEST_WITH(files_end_one_after_the_other, begin_digests, NULL)
{
    struct dc_threads threads = {.run = write_file};

    join_files();
    assert_int_equal(dc_threads_start(&threads, DC_MD5_LANES), 0);
    dc_threads_join(&threads);
    for (unsigned i = 0; i < DC_MD5_LANES; i++)
        assert_int_equal(errors[i].kind, DC_OK);
    close_files();
    compare_and_free();
}

/* A file that is too short is reported to its owner, whichever thread detects it. */
TEST_WITH(bytes_wait_for_others_and_failures_for_their_owner, begin_digests, NULL)
{
    join_files();
    assert_int_equal(ftruncate(files[0].fd, 100), 0);
    for (unsigned i = 0; i < DC_MD5_LANES; i++)
        assert_int_equal(md5_backlog_advance(&backlog, &files[i], 1000, chunks),
                         i < 3 ? 0 : 1000);
    write_file(NULL, 0);
    write_file(NULL, 1);
    stop = true;
    write_file(NULL, 2);
    stop = false;
    assert_int_equal(md5_backlog_finish(&backlog, &files[3], &stop, chunks, &errors[3]), 0);
    assert_true(errors[0].kind == DC_DEVICE && errors[1].kind == DC_OK &&
                errors[2].kind == DC_CANCELLED);
    assert_int_equal(dc_digest_bytes(together[1]), get_length(1));
    close_files();
    for (unsigned i = 0; i < DC_MD5_LANES; i++) {
        dc_digest_free(together[i]);
        dc_digest_free(alone[i]);
    }
}

int main(void)
{
    for (size_t i = 0; i < sizeof data; i++)
        data[i] = (uint8_t)(i * 2654435761u >> 13);
    return t_run_tests(NULL, NULL);
}
