// SPDX-License-Identifier: Apache-2.0
/* base/system/secure_free.c wipes freed memory, and realloc() still preserves the content. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"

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

static void freed_memory_is_wiped(void **state)
{
    (void)state;
    for (size_t i = 0; i < DC_LEN(sizes); i++) {
        free(marked(sizes[i]));
        if (is_left(sizes[i]))
            fail_msg("%zu bytes are left as they were", sizes[i]);
    }
    free(NULL);
}

static void realloc_wipes_the_old_memory(void **state)
{
    (void)state;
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

static void realloc_handles_null_zero_and_large_sizes(void **state)
{
    void *p = realloc(NULL, 100);

    (void)state;
    assert_non_null(p);
    /* Size 0 frees the block, as in the C library. */
    assert_null(realloc(memset(p, MARK, 100), 0));
    assert_false(is_left(100));
    p = realloc(calloc(1, 2u << 20), 8u << 20); /* large blocks are left to the C library */
    assert_non_null(p);
    assert_int_equal(((char *)p)[(2u << 20) - 1], 0);
    free(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(freed_memory_is_wiped),
        cmocka_unit_test(realloc_wipes_the_old_memory),
        cmocka_unit_test(realloc_handles_null_zero_and_large_sizes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
