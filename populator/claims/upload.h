// SPDX-License-Identifier: Apache-2.0
/* claims/upload.h - what is different for a claim whose source is an Upload. */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "agents/calls.h"
#include "agents/source.h"
#include "claims/observe.h"

/* By U, or by P's note when U is gone. */
bool dc_upload_is(const struct dc_observation *s);

/*
 * Of several claims that name one Upload, only one gets what is sent to it: the one that has a P
 * already, else the oldest. True: it is another one than e's, whose name is in ret.
 */
bool dc_upload_taken(const struct dc_caches *caches, const char *volumes_ns,
                     const struct dc_entry *e, char *ret, size_t size);

/* Where the fill is that takes an upload, for the gateway. */
struct dc_upload_target {
    bool pod;          /* a worker pod takes it                            */
    bool passing;      /* ... will: an agent waits, and a token may name no node */
    uint64_t capacity; /* of the volume                                    */
    char node[256];    /* "": nowhere yet                                  */
    char agent[DC_AGENT_TARGET_SIZE]; /* its address; "": a worker pod, or not known now  */
};
void dc_upload_target(const struct dc_caches *caches, const struct dc_observation *s,
                      struct dc_upload_target *ret);

/* Storage for the source of a StartFill. */
struct dc_upload_message {
    Decant__V1alpha1__UploadSource upload;
    char name[512];
};
/* m has been made of the spec; it becomes one of an upload. Nothing else of s is kept. */
void dc_upload_message(const struct dc_observation *s, const char *ns,
                       struct dc_upload_message *storage, struct dc_source_message *m);
