// SPDX-License-Identifier: Apache-2.0
/*
 * archive/pack.h - streams a directory tree as a tar archive that the archive sink can unpack.
 *
 * The archive has sparse files, directories, symlinks, hard links, device nodes and FIFOs, with
 * numeric owners, permissions, times, ACLs and the attributes that xattrs.h allows. Sockets
 * and an empty top-level lost+found are omitted, since they belong to their listener and to the
 * file system. The tree must not change meanwhile. A file that changes while it is read is
 * detected.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/volume/volume_content.h"
#include "decant/err.h"

/* Receives the archive. put() may block, and returns false to cancel. */
struct dc_pack_out {
    bool (*put)(void *arg, const void *data, size_t len);
    void *arg;
};

/*
 * Writes the archive to out. Fails with DC_CANCELLED if put() returns false, DC_REMOTE or
 * DC_DEVICE for a read error, DC_CHANGED, DC_UNSUPPORTED, DC_EXHAUSTED or DC_NO_MEMORY. A long
 * list of hard links goes to `spill_dir`, which is as for spool_in_spill_dir().
 */
int dc_pack_write(const char *directory, const char *spill_dir, const struct dc_pack_out *out,
                  char ret_left_out[DC_LEFT_OUT_SIZE], struct dc_err *err);
