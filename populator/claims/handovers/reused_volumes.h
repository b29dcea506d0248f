// SPDX-License-Identifier: Apache-2.0
/*
 * claims/handovers/reused_volumes.h - has the agents record that an undo or an administrator
 * has given a replaced PV to a PVC again, or that a restore has given its new PV to the user's
 * PVC. See handovers.h.
 *
 * An annotation of the PV counts its recorded reuses, and the key of the next record contains
 * that number. If an agent already has a record with that key, etcd has forgotten a reuse.
 */
#pragma once
#include "runtime/frame/reconciler.h"
#include "runtime/names.h"

#define DC_ANNOTATION_REUSES DC_PREFIX "reuses"
#define DC_REUSE_KEY_SIZE    (DC_UID_SIZE + 32)

/* Returns the key under which the PV's next reuse is recorded. */
char *dc_format_reuse_key(const json_t *volume, char ret[DC_REUSE_KEY_SIZE]);

/* A restore never waits for it (I21). It retries until an agent has stored the record. */
extern const struct dc_reconciler dc_reused_volume_reconciler;
