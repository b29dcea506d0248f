// SPDX-License-Identifier: Apache-2.0
/* cli/snapshot_list.h - snapshots of workloads as a table, from WorkloadSnapshots. Pure. */
#pragma once
#include "base/buf.h"
#include "base/json.h"
#include "cli/status_table.h"

/*
 * snapshots, exports: arrays; exports may be NULL. Below each row stands what is wrong with it, or what to know of its data;
 * below a schedule also how old its backups are.
 */
void ctl_snapshots_table(const struct ctl_text *how, const json_t *snapshots,
                         const json_t *exports, int64_t now_ms, struct dc_buf *out);

/* {"items": [...]}, a new reference; NULL: out of memory. */
json_t *ctl_snapshots_json(const json_t *snapshots, const json_t *exports, int64_t now_ms);
