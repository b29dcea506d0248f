// SPDX-License-Identifier: Apache-2.0
/*
 * shared/source_spec/backup_source.h - resolves an Import with spec.backup to one specific
 * backup.
 *
 * An agent chooses the backup. The choice is converted into an ordinary Import spec, and stored
 * in an annotation of the temporary PVC. Each PVC chooses anew, because a choice stored in the
 * Import would give stale data to a PVC that is created months later.
 */
#pragma once

#include "chain/lineage.h"
#include "shared/source_spec/source_spec.h"

struct dc_view;

/*
 * The field of a resolved Import spec that holds the backup's name, or "" for an empty volume.
 */
#define DC_FROM_BACKUP "fromBackup"

/*
 * Returns the PVCs in `ns` whose Imports restore from this backup schedule, except those that
 * are being deleted. The view owns the array.
 */
const json_t *dc_backup_list_claims(struct dc_view *v, const char *ns, const char *schedule);
/*
 * Whether one of those PVCs is a copy, which means that it restores a volume of another name.
 */
bool dc_backup_is_copy(struct dc_view *v, const json_t *claim);
/*
 * Returns the lineage of one of those PVCs. Its `from` is the chosen backup, and is "" until
 * the PVC has chosen one.
 */
struct dc_lineage dc_backup_get_lineage(struct dc_view *v, const json_t *claim);

/* Return a schedule's Imports, and its VolumeExports that have stored a backup. */
const json_t *dc_backup_list_imports(struct dc_view *v, const char *ns, const char *schedule);
const json_t *dc_backup_list_exports(struct dc_view *v, const char *ns, const char *schedule);

#define DC_BACKUP_SIBLINGS 256 /* The maximum number of volumes in a backup. */

#define DC_BACKUP_EXPORTS 16 /* The most VolumeExports of one schedule that are considered. */

struct dc_backup_request {
    Decant__V1alpha1__FindBackupRequest message;
    char *siblings[DC_BACKUP_SIBLINGS], *own_exports[DC_BACKUP_EXPORTS];
};

/* Whether an Import with this spec restores a backup or an export. */
bool dc_import_reads_backup(const json_t *spec);

/*
 * Whether a WorkloadRestore has created this Import to learn what its backup contains. No other
 * Import of a backup is probed without a PVC.
 */
bool dc_backup_is_listing(const json_t *import);

/*
 * Builds the FindBackup request for a PVC, except for its `mark` field. For a listing, `claim`
 * is NULL. The request points to strings that the view owns.
 */
void dc_backup_make_request(struct dc_view *v, const json_t *claim, const json_t *spec,
                            struct dc_backup_request *request);

/*
 * Extracts the chosen backup and the PVC's volume from a successful FindBackup response, as a
 * new JSON object. Fails with DC_CORRUPT if the backup's manifests lack the volume.
 */
int dc_backup_parse_choice(const Decant__V1alpha1__FindBackupResponse *found, json_t **ret,
                           struct dc_err *err);
/* Like dc_backup_parse_choice(), but sets *ret to the value of a listing's status.backup. */
int dc_backup_parse_listing(const Decant__V1alpha1__FindBackupResponse *found, json_t **ret,
                            struct dc_err *err);
/* Returns the name of the chosen backup, or "" if the schedule has never stored one. */
const char *dc_backup_name(const json_t *choice);
bool dc_backup_is_block(const json_t *choice);
/* Returns the size that the backed-up PVC requested. */
uint64_t dc_backup_claim_bytes(const json_t *choice);

/*
 * Returns the PV size for a backup that needs more space than the PVC requests. Returns 0 if
 * the request is sufficient, or if the namespace's quota allows no more.
 */
uint64_t dc_backup_volume_bytes(struct dc_view *v, const json_t *claim, const json_t *choice);

/* Returns a new Import spec that restores the chosen backup, or NULL if that is malformed. */
json_t *dc_backup_resolve(const json_t *spec, const json_t *choice);

/*
 * Returns a new string for the DC_ANNOTATION_LINEAGE annotation, which records the backup that
 * a PVC and its PV were restored from. Returns NULL if the temporary PVC records no chosen
 * backup.
 */
json_t *dc_backup_make_lineage(const json_t *claim, const json_t *temporary_pvc);
