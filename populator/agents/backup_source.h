// SPDX-License-Identifier: Apache-2.0
/*
 * agents/backup_source.h - an Import with spec.backup, which each claim resolves for itself.
 *
 *   an agent chooses a backup -> the hidden claim notes the ordinary Import of its volume
 *
 * A choice that the Import kept would give old data to a claim that is made months later.
 */
#pragma once

#include "agents/source.h"
#include "chain/lineage.h"

struct dc_view;

/* The member of a resolved spec with the name of its backup; "" for an empty volume. */
#define DC_FROM_BACKUP "fromBackup"

/* The claims of a namespace that wait for a backup of this schedule: an array of the view's. */
const json_t *dc_backup_waiting_claims(struct dc_view *v, const char *ns, const char *schedule);

#define DC_BACKUP_SIBLINGS 256 /* as many volumes as a backup can have */

struct dc_backup_request {
    Decant__V1alpha1__FindBackupRequest message;
    char *siblings[DC_BACKUP_SIBLINGS];
};

/* All of the request but its mark. It borrows from the view. */
void dc_backup_make_request(struct dc_view *v, const json_t *claim, const json_t *spec,
                            struct dc_backup_request *request);

/* What a claim needs of an answer without an obstacle; a new object. DC_CORRUPT. */
int dc_backup_take_choice(const Decant__V1alpha1__FindBackupResponse *found, json_t **ret,
                          struct dc_err *err);
const char *dc_backup_name(const json_t *choice); /* "": there has never been one */
bool dc_backup_is_block(const json_t *choice);
uint64_t dc_backup_claim_bytes(const json_t *choice); /* that its claim had asked for */

/*
 * The size of the PV for a backup that needs more than the PVC requests. 0: the request applies,
 * because it is enough or because the namespace's quota allows no more.
 */
uint64_t dc_backup_volume_bytes(struct dc_view *v, const json_t *claim, const json_t *choice);

/* The spec with which the volume is filled. NULL: out of memory. */
json_t *dc_backup_resolve(const json_t *spec, const json_t *choice);

/* DC_NOTE_LINEAGE for a PVC and its PV: a new string. NULL: the temporary PVC has no choice. */
json_t *dc_backup_make_lineage(const json_t *claim, const json_t *hidden);
