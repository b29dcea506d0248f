// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/storage_classes.h - chooses the StorageClasses of PVCs that are recovered
 * from a backup.
 */
#pragma once

#include "base/text/json.h"
#include "cli/protect/backups/options.h"

/*
 * Set the StorageClass of each PVC, volumeClaimTemplate, spec.drill and spec.copy in
 * `documents`. The order of preference is NEW of --storage-class OLD=NEW, a plain
 * --storage-class NAME, the original StorageClass, and the cluster's default, for which a
 * notice is printed.
 *
 * `classes` lists the cluster's StorageClasses, or is NULL if they are unknown. Fails with
 * DC_BAD_INPUT if no object used an OLD.
 */
int backups_choose_classes(const struct dc_opt_list *given, const json_t *classes,
                           json_t *documents, struct dc_err *err);

/*
 * Fail with DC_NOT_FOUND if the PVC's StorageClass is not in `classes`. The field cannot be
 * corrected once the PVC exists.
 */
int backups_check_class(const json_t *claim, const json_t *classes, struct dc_err *err);

/*
 * For a ReadWriteMany PVC, fail with DC_UNSUPPORTED if its StorageClass is known to lack that
 * mode, and print a warning if it usually does. `csi_drivers` may be NULL.
 */
int backups_check_many_writers(const json_t *claim, const json_t *classes,
                               const json_t *csi_drivers, struct dc_err *err);
