// SPDX-License-Identifier: Apache-2.0
/* node/service/service.h - decant.v1alpha1.Fills: what the controller calls. */
#pragma once
#include "node/agent.h"

/* fills.c: all methods; those below are in watch.c, probe.c, handovers.c and objects.c. */
const struct dc_rpc_method *dc_node_methods(void);
int dc_node_watch(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                  struct dc_err *err);
int dc_node_watch_all(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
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

/* UNIMPLEMENTED tells the caller that an agent does not know the method: no other failure may have that code. -1. */
static inline int dc_fail_known_method(struct dc_err *err)
{
    if (err->kind == DC_UNSUPPORTED)
        err->kind = DC_BAD_INPUT;
    return -1;
}

/* --- status.c: from malloc; NULL when out of memory --- */

/* Of any job. */
Decant__V1alpha1__FillStatus *dc_fill_status_new(struct dc_agent *agent,
                                                 const struct dc_job *job);
/* Of DC_JOB_EXPORT. */
Decant__V1alpha1__ExportStatus *dc_export_status_new(struct dc_agent *agent,
                                                     const struct dc_job *job);
/* As dc_checkpoint_read(), but NULL also when a large one was reported a moment ago. */
char *dc_checkpoint_report(struct dc_agent *agent, const struct dc_job *job);
