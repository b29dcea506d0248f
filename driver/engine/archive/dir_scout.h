// SPDX-License-Identifier: Apache-2.0
/*
 * archive/dir_scout.h - loads the directories of a tree into the kernel's caches, ahead of a
 * walk.
 *
 * A walk learns of a directory only from its parent, so in a tree of small directories it waits
 * for the storage once for each. The scout's threads descend in the same order, several
 * directories at a time. They start only when the walk has had to wait, ignore errors, open
 * nothing but directories, and stay on the root's file system.
 *
 * One thread owns the object. Every function accepts NULL, which means no scout.
 */
#pragma once
#include "archive/safe_paths.h"

/* How many directories the scout may be ahead of the walk. */
#define DIR_SCOUT_LEAD 512u

struct dir_scout;

/* Borrows the descriptor of `root`. Returns NULL without memory. */
struct dir_scout *dir_scout_new(const struct tree *root, bool is_sorted);
void dir_scout_free_at(struct dir_scout **s);
/* Counts a directory that the walk has entered, and how long its first names took. */
void dir_scout_follow(struct dir_scout *s, uint64_t took_ns);
