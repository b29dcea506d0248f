// SPDX-License-Identifier: Apache-2.0
/* base/system/own_program.h - finds the path with which the program can re-execute itself. */
#pragma once

/* The path to execute. Not to be freed. */
const char *dc_own_program(void);
