// SPDX-License-Identifier: Apache-2.0
/*
 * claims/sources/imports.h - probes each Import and reports its format and size, even if no PVC
 * uses it.
 *
 * An Import has an entry only while its status is missing or outdated. The agents take turns to
 * probe, and PVCs reuse the result for a few seconds. Probes for PVCs have their own slots, and
 * update the Import's status too.
 */
#pragma once
#include "claims/context.h"

extern const struct dc_reconciler dc_import_reconciler, dc_import_health_reconciler;

/*
 * Lets a PVC use its Import's probe. Returns true if the PVC got a recent result or is waiting
 * for a running probe, and false if it needs its own.
 */
bool dc_import_share_probe(struct dc_claims *c, const struct dc_view *view,
                           struct dc_entry *claim, const struct dc_observation *s,
                           struct dc_outcome *out);
/* Passes the result of a PVC's probe on to the status of its Import. */
void dc_import_record_probe(struct dc_claims *c, struct dc_view *view,
                            const struct dc_entry *claim);
/*
 * Cancels the download with which the Import of a new PVC counts its files, because the PVC has
 * its size already. The Import is then probed without the count.
 */
void dc_import_stop_counting(struct dc_claims *c, const json_t *claim);
/* Fills in an Import's status from a finished fill, in case it could not be probed. */
void dc_import_record_fill(struct dc_claims *c, const struct dc_entry *claim,
                           const struct dc_observation *s);
