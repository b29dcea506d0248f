// SPDX-License-Identifier: Apache-2.0
/* exports/objects.h - calls about what stands in a bucket beside the volumes, which any agent can make. */
#pragma once
#include "exports/control.h"

/*
 * One call, after which the export is queued again. Failures are in the memory of the volume whose turn it is, and the next
 * call goes to another agent.
 */
struct dc_ex_object_call {
    const char *method;
    void (*reply)(struct dc_ex_entry *e, const ProtobufCMessage *msg);
    /* No ready agent knows the method; this has to end the step. NULL: that is a failure. */
    void (*unknown)(struct dc_ex_entry *e);
};
/* how is borrowed until the end. */
void dc_ex_call_any_agent(struct dc_ex_entry *e, const struct dc_ex_object_call *how,
                          const ProtobufCMessage *req);

/* With the login of the export; destination: of an object, which is not replaced. done: it is there. */
void dc_ex_store_text(struct dc_ex_entry *e, const json_t *destination, const char *text,
                      void (*done)(struct dc_ex_entry *e));
