// SPDX-License-Identifier: Apache-2.0
/* files/test_md5_batch.c - MD5s that are computed together are those that OpenSSL computes alone. */
#include "files/md5_batch.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/num.h"

static uint8_t data[1 << 20];
static struct dc_digest *together[DC_MD5_LANES], *alone[DC_MD5_LANES];
static struct md5_batch batch;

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

static void any_number_of_any_lengths(void **state)
{
    static const size_t lengths[] = {0, 1, 63, 64, 65, 127, 128, 4096, 4099, 70001, 55};
    struct dc_digest_part parts[DC_MD5_LANES];

    (void)state;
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
static void beyond_512_mib(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 513; i++) {
        struct dc_err err = {0};

        assert_int_equal(dc_digest_add(alone[0], data, sizeof data, &err), 0);
    }
    dc_digest_copy(together[0], alone[0]);
    dc_digest_add_md5s((struct dc_digest_part[]){take_part(0, 0, 200), take_part(1, 0, 200)},
                       2);
    compare_and_free();
}

/* They end one after the other. */
static void add_parts(void *arg, unsigned index)
{
    (void)arg;
    for (unsigned round = 0; round < 20 * (index + 1); round++)
        md5_batch_add(&batch, index, take_part(index, round, MD5_BATCH_LEAST + 77 * round));
}

static void threads_come_and_go(void **state)
{
    struct dc_threads threads = {.run = add_parts};

    (void)state;
    md5_batch_init(&batch);
    assert_int_equal(dc_threads_start(&threads, DC_THREADS_MAX), 0);
    dc_threads_join(&threads);
    md5_batch_done(&batch);
    compare_and_free();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(any_number_of_any_lengths, begin_digests),
        cmocka_unit_test_setup(beyond_512_mib, begin_digests),
        cmocka_unit_test_setup(threads_come_and_go, begin_digests),
    };

    for (size_t i = 0; i < sizeof data; i++)
        data[i] = (uint8_t)(i * 2654435761u >> 13);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
