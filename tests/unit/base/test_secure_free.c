// SPDX-License-Identifier: Apache-2.0
/* base/system/secure_free.c wipes freed memory, and realloc() still preserves the content. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"

#define MARK 0xa5

/* Allocates blocks of this size again, and checks whether any still contains the marker. */
static bool is_left(size_t size)
{
    unsigned char *again[8];
    bool left = false;

    for (size_t i = 0; i < DC_LEN(again); i++) {
        again[i] = malloc(size);
        assert_non_null(again[i]);
        /* The allocator overwrites the first bytes. */
        for (size_t k = 16; k < size && !left; k++)
            left = again[i][k] == MARK && again[i][k - 1] == MARK;
    }
    for (size_t i = 0; i < DC_LEN(again); i++)
        free(again[i]);
    return left;
}

static void *marked(size_t size)
{
    void *p = malloc(size);

    assert_non_null(p);
    return memset(p, MARK, size);
}

static const size_t sizes[] = {24, 200, 1000, 1032, 1033, 5000, 100000};

TEST(freed_memory_is_wiped)
{
    for (size_t i = 0; i < DC_LEN(sizes); i++) {
        free(marked(sizes[i]));
        if (is_left(sizes[i]))
            fail_msg("%zu bytes are left as they were", sizes[i]);
    }
    free(NULL);
}

TEST(realloc_wipes_the_old_memory)
{
    for (size_t i = 0; i < DC_LEN(sizes); i++) {
        unsigned char *p = realloc(marked(sizes[i]), sizes[i] * 4);

        assert_non_null(p);
        for (size_t k = 0; k < sizes[i]; k++)
            assert_int_equal(p[k], MARK);
        assert_false(is_left(sizes[i]));
        p = realloc(p, sizes[i]);
        for (size_t k = 0; k < sizes[i]; k++)
            assert_int_equal(p[k], MARK);
        free(p);
        assert_false(is_left(sizes[i]));
        assert_false(is_left(sizes[i] * 4));
    }
}

TEST(realloc_handles_null_zero_and_large_sizes)
{
    void *p = realloc(NULL, 100);

    assert_non_null(p);
    /* Size 0 frees the block, as in the C library. */
    assert_null(realloc(memset(p, MARK, 100), 0));
    assert_false(is_left(100));
    p = realloc(calloc(1, 2u << 20), 8u << 20); /* large blocks are left to the C library */
    assert_non_null(p);
    assert_int_equal(((char *)p)[(2u << 20) - 1], 0);
    free(p);
}
