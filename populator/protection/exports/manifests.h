// SPDX-License-Identifier: Apache-2.0
/* exports/manifests.h - the document that stands beside the volumes of a WorkloadSnapshot in a bucket, and imports them on any cluster. */
#pragma once
#include "exports/control.h"

/*
 * An Import and a claim for each volume, and the workload. It has the names of Secrets and ConfigMaps, not what is in them.
 * export: with all volumes in its status. From malloc; DC_UNSUPPORTED: it is too long.
 */
char *dc_ex_manifests_make(const json_t *export, struct dc_err *err);
/* Store it. The answer queues the export again. */
void dc_ex_store_manifests(struct dc_ex_entry *e, const json_t *export);
