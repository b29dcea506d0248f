// SPDX-License-Identifier: Apache-2.0
/*
 * velero/api_client.h - asks the API server about a PVC's data. These functions are thread-safe
 * and blocking, with timeouts.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "decant/err.h"
#include "velero/verdict.h"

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
 * Completes `f`, whose first three fields are set. After a failure, the remaining facts are
 * unknown. Free them with dc_velero_facts_done() in either case.
 */
int dc_velero_read_facts(const struct dc_velero_account *account, struct dc_velero_facts *f,
                         struct dc_err *err);
void dc_velero_facts_done(struct dc_velero_facts *f);

/* Reads the live PVC. *ret is NULL if it does not exist. */
int dc_velero_read_claim(const struct dc_velero_account *account, const json_t *claim,
                         json_t **ret, struct dc_err *err);

/* Reads the PV that the PVC references. *ret is NULL if it does not exist. */
int dc_velero_read_volume(const struct dc_velero_account *account, const json_t *claim,
                          json_t **ret, struct dc_err *err);
