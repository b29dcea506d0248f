// SPDX-License-Identifier: Apache-2.0
/* unit/source/test_receive_buffer.c - bytes come out in their order, through the ring and kept buffers. */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "source/receive_buffer.h"

enum { KEEPS = 3, CAP = 10, RING = 16 };

static unsigned char byte_at(size_t i)
{
    return (unsigned char)(i * 7 + i / 256);
}

static size_t put(struct receive_buffer *in, size_t from, size_t len)
{
    unsigned char data[256];

    for (size_t i = 0; i < len; i++)
        data[i] = byte_at(from + i);
    return receive_buffer_put(in, data, len);
}

static size_t check(const struct dc_span *span, size_t from)
{
    for (size_t i = 0; i < span->len; i++)
        assert_int_equal(((unsigned char *)span->buf)[i], byte_at(from + i));
    return span->len;
}

TEST(lent_buffers_come_from_the_ring)
{
    struct receive_buffer in;
    unsigned char buf[CAP];
    /* A source that keeps no buffers copies. */
    struct dc_span span = {.buf = buf, .cap = CAP, .keep = true};

    assert_int_equal(receive_buffer_init(&in, RING, 0), 0);
    assert_true(receive_buffer_empty(&in));
    assert_int_equal(receive_buffer_min_pull_bytes(&in, &span), RING / 2);
    assert_int_equal(put(&in, 0, 5), 5);
    assert_false(receive_buffer_ready(&in, 8));
    assert_false(receive_buffer_pull(&in, &span, false));
    assert_ptr_equal(span.buf, buf);
    assert_int_equal(put(&in, 5, 20), 11); /* a part of it */
    assert_false(receive_buffer_has_room(&in));
    assert_true(receive_buffer_ready(&in, 8));
    assert_true(receive_buffer_pull(&in, &span, false));
    assert_int_equal(check(&span, 0), CAP);
    assert_true(receive_buffer_has_room(&in));
    assert_false(receive_buffer_pull(&in, &span, false));
    assert_true(receive_buffer_pull(&in, &span, true));
    assert_int_equal(check(&span, CAP), 6);
    assert_true(receive_buffer_empty(&in));
    receive_buffer_done(&in);
}

TEST(kept_buffers_come_back_full_and_in_order)
{
    unsigned char buf[KEEPS + 1][CAP];
    struct receive_buffer in;
    struct dc_span span = {0};

    assert_int_equal(receive_buffer_init(&in, RING, KEEPS), 0);
    assert_int_equal(put(&in, 0, 13), 13);
    span = (struct dc_span){.buf = buf[0], .cap = CAP, .keep = true};
    assert_true(receive_buffer_pull(&in, &span, false)); /* the ring fills it at once */
    assert_ptr_equal(span.buf, buf[0]);
    size_t out = check(&span, 0);
    assert_int_equal(out, CAP);

    for (size_t i = 0; i < KEEPS; i++) {
        span = (struct dc_span){.buf = buf[i], .cap = CAP - (i == 1), .keep = true};
        assert_false(receive_buffer_pull(&in, &span, false));
        assert_null(span.buf);
    }
    assert_int_equal(in.ring.len, 0);
    assert_true(receive_buffer_has_room(&in));
    span = (struct dc_span){.buf = buf[KEEPS], .cap = CAP, .keep = true};
    assert_false(receive_buffer_pull(&in, &span, false));
    assert_ptr_equal(span.buf, buf[KEEPS]); /* no more than it may */
    assert_int_equal(put(&in, 13, 6), 6);
    assert_false(receive_buffer_ready(&in, 1));
    assert_int_equal(put(&in, 19, 100), 20);
    assert_false(receive_buffer_has_room(&in));
    assert_int_equal(put(&in, 39, 1), 0);
    for (size_t i = 0; i < KEEPS; i++) {
        assert_true(receive_buffer_ready(&in, 1));
        span =
            (struct dc_span){.buf = buf[(i + KEEPS) % (KEEPS + 1)], .cap = CAP, .keep = true};
        assert_true(receive_buffer_pull(&in, &span, false));
        assert_ptr_equal(span.buf, buf[i]);
        assert_int_equal(span.cap, CAP - (i == 1));
        assert_int_equal(span.len, span.cap);
        out += check(&span, out);
        assert_true(receive_buffer_has_room(&in)); /* the lent one has taken its place */
    }
    receive_buffer_done(&in);
}

/* The buffers after it are empty, and the owner takes them back. */
TEST(only_the_last_buffer_is_short)
{
    unsigned char buf[KEEPS + 1][CAP];
    struct receive_buffer in;
    struct dc_span span = {0};

    assert_int_equal(receive_buffer_init(&in, RING, KEEPS), 0);
    for (size_t i = 0; i < KEEPS; i++) {
        span = (struct dc_span){.buf = buf[i], .cap = CAP, .keep = true};
        assert_false(receive_buffer_pull(&in, &span, false));
    }
    assert_int_equal(put(&in, 0, CAP + 1), CAP + 1);
    span = (struct dc_span){.buf = buf[KEEPS], .cap = CAP, .keep = true};
    assert_true(receive_buffer_pull(&in, &span, true));
    assert_int_equal(check(&span, 0), CAP);
    assert_false(receive_buffer_empty(&in));
    assert_true(receive_buffer_pull(&in, &span, true));
    assert_ptr_equal(span.buf, buf[1]);
    assert_int_equal(check(&span, CAP), 1);
    assert_true(receive_buffer_empty(&in));
    receive_buffer_reset(&in);
    assert_true(in.n == 0 && !in.keeping);
    receive_buffer_done(&in);
}

/* The ring holds more than the first buffers can take. */
TEST(ring_is_drained_before_new_data)
{
    unsigned char buf[4][4];
    struct receive_buffer in;
    struct dc_span span = {0};
    size_t out = 0, in_at = RING;

    assert_int_equal(receive_buffer_init(&in, RING, 2), 0);
    assert_int_equal(put(&in, 0, RING), RING);
    for (size_t i = 0; i < 12; i++) {
        span = (struct dc_span){.buf = buf[i % 4], .cap = 4, .keep = true};
        if (receive_buffer_pull(&in, &span, false))
            out += check(&span, out);
        in_at += put(&in, in_at, 3);
    }
    assert_true(out > RING);
    assert_int_equal(in.ring.len, 0);
    receive_buffer_done(&in);
}
