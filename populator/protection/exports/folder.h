// SPDX-License-Identifier: Apache-2.0
/*
 * exports/folder.h - who may write and delete in the folders of a bucket. Agents keep the marks: driver/export/push/owner.h.
 *
 * The folder of a backup is for ever that of the VolumeExport that marks it first; of a schedule, that of the one that follows it.
 * This alone protects the data.
 *
 * A schedule also marks its url, so that the backups of two workloads are not mixed. After a disaster another VolumeExport has to
 * go on there, so it takes this mark over, unless its owner exists in this cluster or has taken it back before.
 *
 * Each function is one step, with the login of the export. A refusal is a failure with the reason FolderTaken.
 */
#pragma once
#include "exports/control.h"

/* Afterwards all its volumes have the folder. */
void dc_ex_reserve_folder(struct dc_ex_entry *e, const json_t *export);
/* Afterwards e->schedule.url says how it went. */
void dc_ex_reserve_url(struct dc_ex_entry *e, const json_t *export);
/* Delete the backup of a snapshot that the status has; afterwards e->schedule.removed is its name. */
void dc_ex_remove_backup(struct dc_ex_entry *e, const json_t *export, const char *snapshot);
