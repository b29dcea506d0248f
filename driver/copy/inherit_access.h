// SPDX-License-Identifier: Apache-2.0
/* copy/inherit_access.h - gives a new file the owner and permissions of the one it replaces. */
#pragma once
#include <stdbool.h>

#include "decant/err.h"

/*
 * Copies the owner, mode, ACL, security label and user attributes between two open files. What
 * cannot be copied never results in more access than before; `*ret_is_exact` is then false.
 * Setuid and setgid bits are dropped. Fails with DC_DEVICE.
 */
int copy_inherit_access(int from, int to, bool *ret_is_exact, struct dc_err *err);
