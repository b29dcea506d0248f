// SPDX-License-Identifier: Apache-2.0
/* sim/neighbours/backup_tool.h - saves and recreates objects, as Velero 1.16 does. */
#pragma once
#include "sim/sim.h"

/* Returns the namespace's objects in the order of a restore, without the excluded ones. */
const json_t *sim_back_up_namespace(const char *ns);
/* Returns a copy without status, owners, and the metadata that the API server assigns. */
json_t *sim_strip_object(const json_t *saved);
/* Creates a stripped object with Velero's label. Returns NULL if its name is in use. */
const json_t *sim_restore_object(json_t *stripped);
