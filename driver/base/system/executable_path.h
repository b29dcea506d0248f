// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/executable_path.h - finds the path with which the program can re-execute itself.
 */
#pragma once

/* Returns the path for re-executing this program. Do not free it. */
const char *dc_get_executable_path(void);
