// SPDX-License-Identifier: Apache-2.0
/* velero/service.h - the gRPC services by which Velero uses the plugin. */
#pragma once
#include "rpc/rpc.h"
#include "velero/cluster.h"

struct dc_velero_plugin {
    const char *command; /* the path by which Velero has started the program */
    struct dc_velero_account account;
    void (*stop)(void); /* Velero wants the program to end; called on a worker */
};

#define DC_VELERO_SERVICES 6
/* plugin outlives the server. */
void dc_velero_services(struct dc_velero_plugin *plugin,
                        struct dc_rpc_service ret[DC_VELERO_SERVICES]);
