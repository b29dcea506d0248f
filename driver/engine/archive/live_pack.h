// SPDX-License-Identifier: Apache-2.0
/*
 * archive/live_pack.h - streams the files of a volume that is in use, as live_frames.h
 * describes.
 *
 * The entries are those of virtual_tar.h, in the same order. A directory is listed when the
 * walk reaches it, and each file is measured only when it is read. A file that has vanished by
 * then is skipped, one that changes is read again, and one that keeps changing is omitted and
 * reported, as is one that a move hides from the walk. Different files are captured at
 * different moments.
 */
#pragma once
#include <stdint.h>

#include "archive/moved_files.h"
#include "archive/pack.h"
#include "base/volume/export_cancel.h"

/* How often a file is read before it is omitted. */
#define DC_LIVE_ATTEMPTS 6u

struct dc_live_estimate {
    uint64_t bytes, entries; /* Of the archive. Neither is 0. */
};

/*
 * Estimates the archive from the files' metadata, and records them in `moved`. Fails with
 * DC_UNSUPPORTED if the volume contains only disk.img, which makes it a VM disk.
 */
int dc_live_pack_estimate(const char *directory, const struct dc_export_cancel_hook *watch,
                          struct moved_files *moved, struct dc_live_estimate *ret,
                          struct dc_err *err);
/* Writes the frames to `out`. Fails like dc_pack_write(), but not because a file changes. */
int dc_live_pack_write(const char *directory, const struct dc_export_cancel_hook *watch,
                       struct moved_files *moved, const struct dc_pack_out *out,
                       struct dc_err *err);
