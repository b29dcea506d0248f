// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/references.h - what a workload needs besides its volumes: Secrets, ConfigMaps and ServiceAccounts. Pure.
 *
 * Only their names are recorded: a Secret in a status could be read by all who may see snapshots.
 */
#pragma once
#include "base/json.h"

#define DC_WS_REFERENCES 256

/*
 * Of the pods that a workload names or is, or of a virtual machine: [{"kind", "name"}], each once, without those that are
 * optional. At most DC_WS_REFERENCES. NULL: out of memory.
 */
json_t *dc_ws_find_references(const json_t *workload);
