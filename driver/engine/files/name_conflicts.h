// SPDX-License-Identifier: Apache-2.0
/* files/name_conflicts.h - finds names that cannot both be in one tree, in a list of any order, within 16 MiB. */
#pragma once
#include <stdatomic.h>

#include "files/file_list.h"

/* DC_BAD_INPUT: a file is there twice, or is also a folder. Takes seconds for millions; DC_CANCELLED once *stop is set. */
int name_conflicts_check(const struct file_list *l, const atomic_bool *stop,
                         struct dc_err *err);
/* Fails in those words. is_mixed: one of the two is a folder. */
int name_conflicts_refuse(const char *path, bool is_mixed, struct dc_err *err);
