// SPDX-License-Identifier: Apache-2.0
/* tests/lib/skip.h - skips a cmocka test with a reason, which tests/run lists. */
#pragma once
#include <stdbool.h>
#include <stdio.h>

/* Reports that a part of the test lacks a privilege or a program. In CI, that is a failure. */
#define report_skipped_without(what) (void)printf("skipped: needs %s\n", what)

/* Ends the test, and reports it as above. */
#define skip_without(what)            \
    do {                              \
        report_skipped_without(what); \
        skip();                       \
    } while (0)

/* Ends a test of a feature that this kernel, file system or build does not have. */
#define skip_as_not_applicable(why)                \
    do {                                           \
        (void)printf("not applicable: %s\n", why); \
        skip();                                    \
    } while (0)

bool t_has_program(const char *name);
bool t_has_io_uring(void);
bool t_may_mount(void);

/* For main(): skips all tests, with exit status 77, unless the program is on PATH. */
void t_require_program(const char *name);
