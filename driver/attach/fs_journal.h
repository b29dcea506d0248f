// SPDX-License-Identifier: Apache-2.0
/*
 * attach/fs_journal.h - a file system that is read has its journal replayed first.
 *
 * Some drivers mount with norecovery whatever is published read-only (LINSTOR: pkg/client/linstor.go, Mount). After a
 * crash, and in a snapshot, files that were synced are then missing, and nothing fails.
 */
#pragma once
#include "attach/attach.h"

/* Whether a line of /proc/PID/mountinfo has an option by which a journal is ignored. Pure. */
bool dc_csi_mount_skips_journal(const char *line);

/*
 * The volume is mounted at path. DC_NOT_REPLAYED: without its journal, and so its own pods may see more. A device
 * passes, and so does a volume that these get read-only as well.
 */
int dc_csi_check_journal(const struct dc_csi_volume *volume, const char *path,
                         struct dc_err *err);

/*
 * dc_csi_attach() for a volume that is read. Where the driver ignores the journal, the volume is published writable
 * for a moment, as it would be for its next pod, and then read-only again. *replayed: that has been done, and the
 * volume has been attached here ever since; set when it is done. After a failure the caller detaches.
 */
int dc_csi_attach_source(struct dc_csi_node *node, const struct dc_csi_volume *volume,
                         const struct dc_csi_paths *paths,
                         struct dc_csi_attach_state *attach_state, bool *replayed, int *ret_fd,
                         struct dc_err *err);
