// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_extents_digest.c - the checksum that skips zeros depends only on the content. */
#include <string.h>

#include "base/crypto/extents_digest.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/test.h"

#define SIZE (3 * 4096 + 5)
/* Computed in Python, from the definition in deploy/docs/reference/exports.md. */
#define EXPECTED \
    "sha256-extents:68d6b09c98bcb028cbf2aaa088004c8501fa2d579aebbdac3b50021baa5d9ad2"

static const char file[SIZE] = {[4100] = 'a', [SIZE - 1] = 'b'};

/* Adds the file in parts of `part` bytes. With `counts_zeros`, their leading zeros are holes. */
static void check_digest(size_t part, bool counts_zeros)
{
    DC_AUTO(dc_extents_digest_free_at) struct dc_extents_digest *d = NULL;
    struct dc_err err = {0};
    char text[DC_DIGEST_TEXT];

    assert_int_equal(dc_extents_digest_new(&d, &err), 0);
    for (size_t at = 0; at < SIZE; at += part) {
        const size_t len = DC_MIN(part, SIZE - at);
        size_t zeros = 0;

        while (counts_zeros && zeros < len && file[at + zeros] == 0)
            zeros++;
        assert_int_equal(dc_extents_digest_add(d, zeros, file + at + zeros, len - zeros, &err),
                         0);
    }
    assert_int_equal(dc_extents_digest_finish(d, text, &err), 0);
    assert_string_equal(text, EXPECTED);
}

TEST(the_digest_does_not_depend_on_holes_or_parts)
{
    static const size_t parts[] = {1, 7, 4095, 4096, 4101, 8192, 8200, SIZE};

    for (size_t i = 0; i < DC_LEN(parts); i++) {
        check_digest(parts[i], false);
        check_digest(parts[i], true);
    }
}

static void digest_extent(uint64_t before, uint64_t after, char ret[DC_DIGEST_TEXT])
{
    DC_AUTO(dc_extents_digest_free_at) struct dc_extents_digest *d = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_extents_digest_new(&d, &err), 0);
    assert_int_equal(dc_extents_digest_add(d, before, "x", 1, &err), 0);
    assert_int_equal(dc_extents_digest_add(d, after, NULL, 0, &err), 0);
    assert_int_equal(dc_extents_digest_finish(d, ret, &err), 0);
}

TEST(the_position_and_number_of_zeros_count)
{
    const uint64_t hole = UINT64_C(1) << 60;
    char first[DC_DIGEST_TEXT], moved[DC_DIGEST_TEXT], longer[DC_DIGEST_TEXT];

    digest_extent(hole, hole, first);
    digest_extent(hole + 4096, hole - 4096, moved);
    digest_extent(hole, hole + 1, longer);
    assert_string_not_equal(first, moved);
    assert_string_not_equal(first, longer);
}
