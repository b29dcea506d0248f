// SPDX-License-Identifier: Apache-2.0
/* base/system/required_memory.h - for programs that cannot continue without memory. */
#pragma once

/*
 * Makes the process exit with `exit_code` if Jansson cannot allocate memory. Otherwise
 * json_pack() and json_copy() can omit a field and still succeed. Call it before Jansson is
 * used, and never from libdecant.
 */
void dc_json_require_memory(int exit_code);
