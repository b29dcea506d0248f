// SPDX-License-Identifier: Apache-2.0
/* Splitting lines, however the input is fragmented. */
#include <stdlib.h>
#include <string.h>

#include "kube/line_splitter.h"
#include "lib/test.h"

static const char text[] = "one\n\nthree and more\nfour\nrest";
static const char *const lines[] = {"one", "", "three and more", "four"};

static void in_pieces_of(size_t piece)
{
    struct dc_kube_lines l = DC_KUBE_LINES(64);
    size_t seen = 0, len;

    for (size_t at = 0; at < sizeof text - 1; at += piece) {
        size_t left = sizeof text - 1 - at;
        assert_true(dc_kube_lines_add(&l, text + at, piece < left ? piece : left));
        for (const char *line; (line = dc_kube_lines_next(&l, &len)); seen++) {
            assert_true(seen < 4);
            assert_int_equal(len, strlen(lines[seen]));
            assert_memory_equal(line, lines[seen], len);
        }
    }
    assert_int_equal(seen, 4);
    assert_memory_equal(dc_kube_lines_rest(&l, &len), "rest", 4);
    assert_int_equal(len, 4);
    dc_kube_lines_done(&l);
}

TEST(lines_are_reassembled_from_chunks)
{
    for (size_t piece = 1; piece < sizeof text; piece++)
        in_pieces_of(piece);
}

TEST(a_line_beyond_the_limit_is_rejected)
{
    struct dc_kube_lines l = DC_KUBE_LINES(8);
    size_t len;

    assert_true(dc_kube_lines_add(&l, "ab\ncd", 5));
    assert_false(dc_kube_lines_add(&l, "efgh", 4));
    assert_non_null(dc_kube_lines_next(&l, &len));
    assert_null(dc_kube_lines_next(&l, &len));
    assert_true(dc_kube_lines_add(&l, "efg\n", 4));
    assert_memory_equal(dc_kube_lines_next(&l, &len), "cdefg", 5);
    assert_int_equal(len, 5);
    dc_kube_lines_reset(&l);
    assert_true(dc_kube_lines_add(&l, "12345678", 8));
    assert_false(dc_kube_lines_add(&l, "9", 1));
    dc_kube_lines_done(&l);
}

TEST(memory_is_released_after_a_burst)
{
    struct dc_kube_lines l = DC_KUBE_LINES(8 << 20);
    size_t len;

    for (int i = 0; i < 300000; i++)
        assert_true(dc_kube_lines_add(&l, "ab\n", 3));
    while (dc_kube_lines_next(&l, &len)) {}
    assert_true(dc_kube_lines_add(&l, "cd\n", 3));
    assert_true(l.buf.cap < 4096);
    assert_memory_equal(dc_kube_lines_next(&l, &len), "cd", 2);
    dc_kube_lines_done(&l);
}
