// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/node_disk.h - keeps an agent's temporary files from causing evictions.
 *
 * They are in a hostPath, which no quota counts, and the kubelet evicts the pods of all tenants
 * when that disk gets too full. The agent marks its directory, and each file inherits the
 * marker. A sandboxed child thus needs only the file's descriptor to apply the limit.
 */
#pragma once
#include <stdbool.h>

/* Marks a private directory as part of the node's disk. */
void dc_node_disk_mark_directory(int dir);
/* Marks the new temporary file `fd` if its directory is marked. */
void dc_node_disk_inherit_marker(int dir, int fd);
/*
 * Returns whether a marked file must stop growing, because it is large and its file system is
 * about to reach an eviction threshold. Call this every few MiB.
 */
bool dc_node_disk_is_at_limit(int fd);
