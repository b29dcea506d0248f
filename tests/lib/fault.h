// SPDX-License-Identifier: Apache-2.0
/*
 * tests/lib/fault.h - makes the nth allocation fail. Link with t_fault_wraps, which wraps
 * malloc, calloc and strdup in Decant's code, but not in shared libraries.
 */
#pragma once
#include <stdbool.h>

/* Makes the nth allocation from here on fail once. The first has the number 0. */
void t_fault_arm(long nth);
/* Cancels the fault, and returns whether it has happened. */
bool t_fault_disarm(void);
/* While paused, allocations succeed and are not counted. This is for a test's own code. */
void t_fault_pause(bool pause);
