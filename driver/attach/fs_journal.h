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
 * Like dc_csi_attach(), for a volume that will be read. If the driver skips journal replay, the
 * volume is briefly published read-write, as for a pod, and then read-only again.
 *
 * That sets `*replayed`. Pass it back in to skip the step while the volume stays attached.
 * After a failure, the caller must detach.
 */
int dc_csi_attach_source(struct dc_csi_node *node, const struct dc_csi_volume *volume,
                         const struct dc_csi_paths *paths,
                         struct dc_csi_attach_state *attach_state, bool *replayed, int *ret_fd,
                         struct dc_err *err);
