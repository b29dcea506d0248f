// SPDX-License-Identifier: Apache-2.0
/* velero/service.h - the gRPC services through which Velero calls the plugin. */
#pragma once
#include <pthread.h>

#include "rpc/rpc.h"
#include "velero/api_client.h"

struct dc_velero_plugin {
    const char *command; /* The path with which Velero started this program. */
    struct dc_velero_account account;
    void (*stop)(void); /* Called on a worker thread when Velero asks the plugin to exit. */

    /*
     * The set of PVCs whose restore has failed, for their DataVolumes, which Velero sends
     * later.
     */
    json_t *failed_claims;
    pthread_mutex_t lock; /* Guards failed_claims. */
};

#define DC_VELERO_SERVICES 6
/* Fills in the service table. `plugin` must outlive the server. */
void dc_velero_services(struct dc_velero_plugin *plugin,
                        struct dc_rpc_service ret[DC_VELERO_SERVICES]);
