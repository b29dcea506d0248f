// SPDX-License-Identifier: Apache-2.0
/* fill/inherit_access.h - gives a new file the access of the one it replaces or restores. */
#pragma once
#include <stdbool.h>

#include "decant/err.h"
#include "decant/progress.h"

/*
 * Copies the owner, mode, ACL, security label and user attributes between two open files. What
 * cannot be copied never results in more access than before; `*ret_is_exact` is then false.
 * Setuid and setgid bits are dropped. Fails with DC_DEVICE.
 */
int dc_inherit_access(int from, int to, bool *ret_is_exact, struct dc_err *err);
/*
 * Gives a private file the mode that a new file at `path` would get, less any access that the
 * recorded file or its directory denied. If that fails, the file stays private.
 */
void dc_grant_recorded_access(int fd, const char *path,
                              const struct dc_disk_file_record *record);
