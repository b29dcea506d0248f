// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/read_source.h - read what a new WorkloadSnapshot is about, and write its first status.
 *
 *     the workload, the claims and pods of its namespace, VolumeSnapshotClasses -> the volumes of its claims -> status
 *
 * Asked of the API server, not of a watch: a snapshot may be created right after its source, and is rare.
 */
#pragma once
#include "snapshots/control.h"

void dc_ws_read_source(struct dc_ws_entry *e, const json_t *snapshot);
/* Write a first status that says why it has failed. reason: static. */
void dc_ws_refuse(struct dc_ws_entry *e, const char *reason, const char *message);
