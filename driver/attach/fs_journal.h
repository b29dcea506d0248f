// SPDX-License-Identifier: Apache-2.0
/*
 * attach/fs_journal.h - ensures that a file system's journal is replayed before the volume is
 * read.
 *
 * Some drivers add norecovery to every read-only mount (LINSTOR: Mount in
 * pkg/client/linstor.go). After a crash or in a snapshot, synced files are then silently
 * missing.
 */
#pragma once
#include "attach/attach.h"

/* Returns true if a /proc/PID/mountinfo line has an option that skips journal replay. */
bool dc_csi_mount_skips_journal(const char *line);

/*
 * Fails with DC_NOT_REPLAYED if the volume at `path` is mounted without journal replay. Block
 * volumes always pass, as do volumes that pods can only mount read-only.
 */
int dc_csi_check_journal(const struct dc_csi_volume *volume, const char *path,
                         struct dc_err *err);

/*
 * Attaches a volume for reading. Some CSI drivers mount read-only without replaying the file
 * system's journal, which hides recent files. Unless `*replayed` is already true, such a volume
 * is briefly mounted read-write to replay the journal, and `*replayed` is set.
 *
 * After a failure, the caller must detach.
 */
int dc_csi_attach_source(struct dc_csi_node *node, const struct dc_csi_volume *volume,
                         const struct dc_csi_paths *paths,
                         struct dc_csi_attach_state *attach_state, bool *replayed, int *ret_fd,
                         struct dc_err *err);
