// SPDX-License-Identifier: Apache-2.0
/*
 * velero/api_client.h - asks the API server about a PVC's data. These functions are thread-safe
 * and blocking, with timeouts.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "decant/err.h"
#include "velero/restore.h"

/* The API server's address, and the credentials of Velero's ServiceAccount. */
struct dc_velero_account {
    const char *host, *port;
    const char *dir; /* The directory with the files `token` and `ca.crt`. */
};
/*
 * Returns the in-cluster configuration. If Velero runs outside the cluster,
 * $DECANT_VELERO_ACCOUNT sets the credentials directory.
 */
struct dc_velero_account dc_velero_account_of_pod(void);

/*
 * Finds where a restored PVC's data comes from: DC_VELERO_FILES, DC_VELERO_VOLUME or
 * DC_VELERO_NO_DATA. On failure, *ret is unchanged.
 */
int dc_velero_find_data_origin(const struct dc_velero_account *account,
                               const json_t *from_backup, const json_t *restore,
                               enum dc_velero_data *ret, struct dc_err *err);

/* Reads the live PVC. *ret is NULL if it does not exist. */
int dc_velero_read_claim(const struct dc_velero_account *account, const json_t *claim,
                         json_t **ret, struct dc_err *err);

/* Reads the PV that the PVC references. *ret is NULL if it does not exist. */
int dc_velero_read_volume(const struct dc_velero_account *account, const json_t *claim,
                          json_t **ret, struct dc_err *err);

/* Returns true if a PodVolumeBackup in the list belongs to this backup. */
bool dc_velero_has_files(const json_t *list, const char *backup);
/* Returns true if the list has a PV that is not about to be deleted. */
bool dc_velero_has_volume(const json_t *list);
