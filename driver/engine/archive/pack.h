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
#include <stdbool.h>
#include <stddef.h>

#include "base/volume/volume_content.h"
#include "decant/err.h"

/* Where the archive goes. put may block; false: nobody wants the rest. */
struct dc_pack_out {
    bool (*put)(void *arg, const void *data, size_t len);
    void *arg;
};

/* CANCELLED: the rest was not wanted. CHANGED, UNSUPPORTED, REMOTE (what the disk says), NO_MEMORY. */
int dc_pack_write(const char *directory, const struct dc_pack_out *out,
                  char ret_left_out[DC_LEFT_OUT_SIZE], struct dc_err *err);
