// SPDX-License-Identifier: Apache-2.0
/*
 * lib/test.h - defines cmocka tests that register themselves, and run in source order.
 *
 * A program needs no main(). If it has more to prepare, it defines one that calls t_run_tests().
 */
#pragma once
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* Precedes the body of a test, in which cmocka's parameter is called `state`. */
#define TEST(name) TEST_WITH(name, NULL, NULL)

/* Like TEST(), with functions that run before and after this test. Either can be NULL. */
#define TEST_WITH(name, setup, teardown)                              \
    static void name(void **state);                                   \
    ADD_TEST(cmocka_unit_test_setup_teardown(name, setup, teardown)); \
    static void name(__attribute__((unused)) void **state)

/* Registers an existing function. The argument is one of cmocka's cmocka_unit_test*() macros. */
#define ADD_TEST(...) \
    T_BEFORE_MAIN(t_register_test(0, __COUNTER__, (struct CMUnitTest)__VA_ARGS__))

/* For main(): adds a generated test, which runs after all others. */
void t_add_test(struct CMUnitTest test);

/* Runs all tests between a group's fixtures, which can be NULL. Returns the exit status. */
int t_run_tests(CMFixtureFunction setup, CMFixtureFunction teardown);

/* The rest is for macros that define other kinds of tests. */

enum { T_MAX_TESTS = 256 };

/*
 * Tests are sorted by round and then by position, because the order in which constructors run
 * depends on the compiler and on link-time optimisation.
 */
void t_register_test(int round, int position, struct CMUnitTest test);

/* The assertion consumes the caller's semicolon. */
#define T_BEFORE_MAIN(...)                                                            \
    __attribute__((constructor)) static void T_NUMBERED(add_test_, __COUNTER__)(void) \
    {                                                                                 \
        __VA_ARGS__;                                                                  \
    }                                                                                 \
    _Static_assert(1, "")
#define T_NUMBERED(prefix, number) T_PASTE(prefix, number)
#define T_PASTE(a, b)              a##b
