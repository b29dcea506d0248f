// SPDX-License-Identifier: Apache-2.0
/* node/features.h - the agent's entry points into the features that a build can leave out. */
#pragma once
#include "node/export/export.h"
#include "rpc/rpc.h"

/*
 * The feature "protection": exports and backups. All members are NULL in a build without it.
 * See export/export.h, service/service.h and reader/content.h.
 */
struct dc_agent_features {
    const struct dc_rpc_method *(*get_export_methods)(void);
    int (*serve_export)(struct dc_agent *agent, struct dc_job *job,
                        const struct dc_request *req, const struct dc_source_volume *volume,
                        struct dc_err *err);
    int (*push_export)(struct dc_agent *agent, struct dc_job *job, const struct dc_request *req,
                       const struct dc_source_volume *volume, struct dc_err *err);
    int (*serve_object)(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                        ProtobufCMessage *reply, struct dc_err *err);
    const struct dc_reader_content_ops *reader_content;
};

extern const struct dc_agent_features dc_agent_features;
