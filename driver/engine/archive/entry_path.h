// SPDX-License-Identifier: Apache-2.0
/* archive/entry_path.h - what an archive calls its entries, held against the rules. Pure. */
#pragma once
#include <limits.h>
#include <stddef.h>

#include "decant/err.h"

#define ENTRY_PATH_SHOW 200 /* bytes of a name in a text */

/* For texts: "" as ".", what is not printable as \xNN, cut with "..." when long. Returns ret. */
const char *entry_path_show(const char *name, char ret[ENTRY_PATH_SHOW]);

/*
 * Without ".", doubled slashes and slashes at the ends; "" is the directory itself. BAD_INPUT for
 * NULL, "", absolute paths, ".." and what is longer than file systems take.
 */
int entry_path_clean(const char *path, char ret[PATH_MAX], struct dc_err *err);

/* The part behind the last "/"; *ret_parent is how many bytes stand before that "/". */
const char *entry_path_last(const char *path, size_t *ret_parent);
