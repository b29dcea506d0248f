// SPDX-License-Identifier: Apache-2.0
/* lib/test.c - the list of a program's tests, and the default main(). */
#include "lib/test.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

/* These are static arrays because many tests replace malloc(), or count its calls. */
static struct CMUnitTest tests[T_MAX_TESTS];
static int64_t ranks[T_MAX_TESTS];
static size_t n_tests;

void t_register_test(int round, int position, struct CMUnitTest test)
{
    const int64_t rank = (int64_t)round << 32 | position;
    size_t at = n_tests;

    if (n_tests == T_MAX_TESTS) {
        (void)fprintf(stderr, "This program has more than %d tests. Split it.\n", T_MAX_TESTS);
        exit(1);
    }
    for (; at > 0 && ranks[at - 1] > rank; at--) {
        tests[at] = tests[at - 1];
        ranks[at] = ranks[at - 1];
    }
    tests[at] = test;
    ranks[at] = rank;
    n_tests++;
}

void t_add_test(struct CMUnitTest test)
{
    t_register_test(INT_MAX, 0, test);
}

int t_run_tests(CMFixtureFunction setup, CMFixtureFunction teardown)
{
    if (n_tests == 0) {
        (void)fprintf(stderr, "This program has no tests. Define one with TEST().\n");
        return 1;
    }
    /* cmocka returns the number of failures, but ctest would take 77 for "skipped". */
    return _cmocka_run_group_tests("tests", tests, n_tests, setup, teardown) != 0;
}

__attribute__((weak)) int main(void)
{
    return t_run_tests(NULL, NULL);
}
