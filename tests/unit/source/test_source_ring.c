// SPDX-License-Identifier: Apache-2.0
/* unit/source/test_source_ring.c - what goes in comes out, around the end as well. */
#include "lib/test.h"
#include "source/receive_buffer.h"

TEST(data_keeps_its_order_across_the_wrap)
{
    struct source_ring r;
    unsigned char in = 0, out = 0, piece[7];

    assert_int_equal(source_ring_init(&r, 10), 0);
    for (size_t round = 0; round < 200; round++) {
        size_t put = round % 7 + 1, free = r.cap - r.len;

        for (size_t i = 0; i < put; i++)
            piece[i] = (unsigned char)(in + i);
        bool fits = put <= free;
        assert_int_equal(source_ring_put(&r, piece, put), fits);
        if (fits)
            in = (unsigned char)(in + put);
        size_t got = source_ring_take(&r, piece, round % 5 + 1);
        for (size_t i = 0; i < got; i++)
            assert_int_equal(piece[i], out++);
    }
    while (source_ring_take(&r, piece, 3) > 0)
        ;
    assert_int_equal(r.len, 0);
    source_ring_done(&r);
}

TEST(put_stores_all_or_nothing)
{
    struct source_ring r;
    char out[8];

    assert_int_equal(source_ring_init(&r, 4), 0);
    assert_false(source_ring_put(&r, "12345", 5));
    assert_true(source_ring_put(&r, "1234", 4));
    assert_false(source_ring_put(&r, "5", 1));
    assert_int_equal(source_ring_take(&r, out, sizeof out), 4);
    assert_memory_equal(out, "1234", 4);
    assert_int_equal(source_ring_take(&r, out, sizeof out), 0);
    source_ring_done(&r);
}

TEST(resized_ring_keeps_its_data)
{
    struct source_ring r;
    char got[8] = "";

    assert_int_equal(source_ring_init(&r, 6), 0);
    assert_true(source_ring_put(&r, "abcde", 5));
    assert_int_equal(source_ring_take(&r, got, 3), 3);
    assert_true(source_ring_put(&r, "fgh", 3)); /* around the end */
    assert_int_equal(source_ring_resize(&r, 7), 0);
    assert_true(source_ring_put(&r, "ij", 2));
    assert_false(source_ring_put(&r, "k", 1));
    assert_int_equal(source_ring_take(&r, got, sizeof got), 7);
    assert_memory_equal(got, "defghij", 7);
    source_ring_done(&r);
}
