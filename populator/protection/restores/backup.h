// SPDX-License-Identifier: Apache-2.0
/*
 * restores/backup.h - how a restore learns what its backup contains.
 *
 * Only agents and worker pods can reach the bucket. A new restore therefore creates an Import
 * without a PVC, the "listing", whose probe reports the backup's manifests in its status. The
 * restore begins when that status is there, and the listing is then deleted.
 */
#pragma once
#include "restores/sources.h"
#include "runtime/frame/reconciler.h"

#define DC_WR_LISTING_NAME_SIZE 80

/* --- backup_listing.c --- */

enum dc_wr_listing {
    DC_WR_LISTING_REFUSED,
    DC_WR_LISTING_MISSING,
    DC_WR_LISTING_AWAITED,
    DC_WR_LISTING_READY,
};

extern const struct dc_reconciler dc_wr_listing_reconciler;

const char *dc_wr_format_listing_name(const json_t *restore, char ret[DC_WR_LISTING_NAME_SIZE]);
/* Returns the restore's listing in an array of Imports, or NULL. */
const json_t *dc_wr_find_listing(const json_t *restore, const json_t *imports);
/* Returns why the listing's last probe has failed, or NULL. */
const char *dc_wr_get_listing_error(const json_t *listing);
/*
 * Returns the state of the listing. `is_overdue` means that its probes have failed for too
 * long. DC_WR_LISTING_REFUSED comes without a reason if memory has run out.
 */
enum dc_wr_listing dc_wr_check_listing(const json_t *restore, const struct dc_wr_findings *f,
                                       bool is_overdue, struct dc_ws_refusal *r);
/* Builds the listing. The VolumeExport or Import that leads to the backup must exist. */
json_t *dc_wr_build_listing(const json_t *restore, const struct dc_wr_findings *f);
/* Returns the spec of an Import that reads the restore's backup. */
json_t *dc_wr_build_backup_spec(const json_t *restore, const struct dc_wr_findings *f,
                                struct dc_ws_refusal *r);

/* --- backup_contents.c --- */

/* Describes the backup in the form of a WorkloadSnapshot. The listing must be ready. */
json_t *dc_wr_describe_backup(const json_t *restore, const struct dc_wr_findings *f,
                              struct dc_ws_refusal *r);
