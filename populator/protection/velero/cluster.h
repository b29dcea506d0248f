// SPDX-License-Identifier: Apache-2.0
/* velero/cluster.h - what only the cluster tells of a restored claim's data. Any thread; blocks for seconds at most. */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "decant/err.h"
#include "velero/restore.h"

/* Where the API server is and who asks: Velero's own account, as each pod has it. */
struct dc_velero_account {
    const char *host, *port;
    const char *dir; /* with the files token and ca.crt */
};
/* By the environment of a pod. $DECANT_VELERO_ACCOUNT names the folder where Velero runs outside of the cluster. */
struct dc_velero_account dc_velero_account_of_pod(void);

/* FILES, VOLUME or NO_DATA. On failure the data are UNKNOWN. */
int dc_velero_ask_cluster(const struct dc_velero_account *account, const json_t *from_backup,
                          const json_t *restore, enum dc_velero_data *ret, struct dc_err *err);

/* The claim as it is in the cluster. *ret NULL: it is gone. */
int dc_velero_read_claim(const struct dc_velero_account *account, const json_t *claim,
                         json_t **ret, struct dc_err *err);

/* The PersistentVolume that the claim names. *ret NULL: there is none. */
int dc_velero_read_volume(const struct dc_velero_account *account, const json_t *claim,
                          json_t **ret, struct dc_err *err);

/* Whether one of Velero's PodVolumeBackups belongs to this backup. */
bool dc_velero_has_files(const json_t *list, const char *backup);
/* Whether there is a PersistentVolume that is not about to be deleted. */
bool dc_velero_has_volume(const json_t *list);
