// SPDX-License-Identifier: Apache-2.0
/* node/service/service.h - the decant.v1alpha1.Fills service, which the controller calls. */
#pragma once
#include "node/agent.h"

/*
 * Returns the method table. The handlers below are in info.c, watch.c, connections.c,
 * probe.c, handovers.c and backup/service.c.
 */
const struct dc_rpc_method *dc_node_methods(void);
int dc_node_get_info(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                     ProtobufCMessage *reply, struct dc_err *err);
int dc_node_watch_all(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                      struct dc_err *err);
int dc_node_watch_connections(void *service, struct dc_rpc_call *call,
                              const ProtobufCMessage *msg, struct dc_err *err);
int dc_node_answer_connection(void *service, struct dc_rpc_call *call,
                              const ProtobufCMessage *msg, ProtobufCMessage *reply,
                              struct dc_err *err);
int dc_node_probe(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                  ProtobufCMessage *reply, struct dc_err *err);
int dc_node_record_handover(void *service, struct dc_rpc_call *call,
                            const ProtobufCMessage *msg, ProtobufCMessage *reply,
                            struct dc_err *err);
int dc_node_find_handovers(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                           ProtobufCMessage *reply, struct dc_err *err);
int dc_node_serve_object(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                         ProtobufCMessage *reply, struct dc_err *err);

/*
 * Changes DC_UNSUPPORTED to DC_BAD_INPUT and returns -1. Clients take the gRPC code
 * UNIMPLEMENTED to mean that the agent lacks the method, so no other error may use it.
 */
static inline int dc_fail_known_method(struct dc_err *err)
{
    if (err->kind == DC_UNSUPPORTED)
        err->kind = DC_BAD_INPUT;
    return -1;
}

/* --- status.c: the caller frees each result, which is NULL if out of memory --- */

/* Builds the FillStatus for a job of any kind. */
Decant__V1alpha1__FillStatus *dc_fill_status_new(struct dc_agent *agent,
                                                 const struct dc_job *job);
/* Builds the ExportStatus for a DC_JOB_EXPORT. */
Decant__V1alpha1__ExportStatus *dc_export_status_new(struct dc_agent *agent,
                                                     const struct dc_job *job);
/*
 * Like dc_checkpoint_read(), but returns NULL for a large checkpoint if one was reported
 * recently.
 */
char *dc_checkpoint_report(struct dc_agent *agent, const struct dc_job *job);
