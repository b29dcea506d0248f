// SPDX-License-Identifier: Apache-2.0
/*
 * archive/pack.h - the tree below a directory as a tar archive, for the sink that unpacks one.
 *
 * All that the sink takes: files with their holes, directories, links of both kinds, device nodes
 * and fifos, with numeric owners, permissions, times, access lists and the attributes that
 * attribute.h keeps. Left out: sockets, which belong to who listens, and an empty lost+found at the top,
 * which belongs to the file system. The tree is not to be changed meanwhile; a file that is, is noticed.
 */
#pragma once
#include "decant/err.h"

struct dc_pack;

/*
 * Begin, in a thread of its own, which blocks while nobody reads. NOT_FOUND, NO_MEMORY, DEVICE.
 */
int dc_pack_start(const char *directory, struct dc_pack **ret, struct dc_err *err);

/* Where the archive comes out: to be read to its end. Borrowed. */
int dc_pack_fd(const struct dc_pack *p);

/*
 * End and free it, also before its end. -1: why it could not be packed whole; that nobody wanted
 * the rest is no failure. CHANGED, UNSUPPORTED, REMOTE (what the disk says), NO_MEMORY. NULL is
 * allowed.
 */
int dc_pack_end(struct dc_pack *p, struct dc_err *err);
