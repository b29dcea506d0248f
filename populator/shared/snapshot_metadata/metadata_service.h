// SPDX-License-Identifier: Apache-2.0
/*
 * shared/snapshot_metadata/metadata_service.h - finds a CSI driver's SnapshotMetadataService,
 * and obtains a token for it. This needs only the API server, and no gRPC.
 *
 *     read the object -> request a token for its audience -> review the token twice
 *
 * Whoever creates that object chooses both the audience and the server that gets the token. So
 * the token is short-lived, belongs to an account that may only get VolumeSnapshots, and is
 * released only after the API server has shown that it does not accept it.
 */
#pragma once
#include "kube/client.h"

/* The ServiceAccount in Decant's namespace as which the service is called. */
#define DC_METADATA_ACCOUNT "decant-snapshot-metadata"

struct dc_metadata_service {
    const char *address; /* HOST:PORT */
    const char *ca_pem;
    const char *token; /* Secret. It is valid for ten minutes. */
};

struct dc_metadata_lookup;

/*
 * Called once, on the loop's thread. `service` is NULL after an error, and is valid until the
 * lookup is freed. The callback may free the lookup, which invalidates both arguments.
 */
typedef void dc_metadata_lookup_fn(void *arg, const struct dc_metadata_service *service,
                                   const struct dc_err *err);

/*
 * Starts the lookup, copying the strings. `account_ns` is Decant's namespace. The client needs
 * permission to get SnapshotMetadataServices, and to create TokenReviews and the account's
 * tokens. The error for a driver without a service is DC_NOT_FOUND.
 */
int dc_metadata_lookup_start(struct dc_kube *kube, const char *driver, const char *account_ns,
                             dc_metadata_lookup_fn *done, void *arg,
                             struct dc_metadata_lookup **ret, struct dc_err *err);
/* Cancels the lookup without a callback, and wipes the token. Accepts NULL. */
void dc_metadata_lookup_free(struct dc_metadata_lookup *lookup);
