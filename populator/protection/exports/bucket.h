// SPDX-License-Identifier: Apache-2.0
/*
 * exports/bucket.h - the login of a destination, and calls about what is in a bucket beside the volumes, which any agent can make.
 *
 * spec.destination names bucket or registry as the spec of an Import does, with the same Secrets.
 *
 * The folder of a backup is for ever that of the VolumeExport that marks it first; of a schedule, that of the one that follows
 * it. This alone protects the data. Agents keep the marks: driver/export/push/owner.h.
 */
#pragma once
#include "agents/source.h"
#include "base/text/buf.h"
#include "exports/controller.h"

/* The reason of an export that may not write where its url says. */
#define DC_EX_FOLDER_TAKEN "FolderTaken"
#define DC_EX_AGENT_OUTDATED                                                                  \
    "waiting for a decant-node agent of the controller's version: finish the upgrade of the " \
    "decant-node DaemonSet"

struct dc_ex_bucket {
    struct dc_credentials login;
    bool has_login;    /* it was read, and nothing has failed since */
    unsigned agent;    /* which of the ready ones is asked          */
    unsigned outdated; /* in a row that did not know the method     */
};

/* An agent speaks of sources; this is its reason in the words of a destination. */
const char *dc_ex_push_reason(const char *reason);

/* In each reconcile, after its answers: a temporary login that is due is no login. */
void dc_ex_age_login(const struct dc_view *v, struct dc_ex_bucket *bucket);
/* Read the Secret and the ConfigMap that the destination names, and log its ServiceAccount in; and take the answers. */
void dc_ex_read_login(const struct dc_view *v, const json_t *export,
                      struct dc_ex_bucket *bucket, struct dc_ex_failure *failure,
                      struct dc_outcome *out);
void dc_ex_note_login(const struct dc_view *v, const json_t *export,
                      struct dc_ex_bucket *bucket, struct dc_ex_failure *failure);

struct dc_ex_object_call {
    enum dc_ex_step step;
    const char *method;
    const ProtobufCMessage *request;
    Decant__V1alpha1__Source **where; /* the member of request that is to name ...     */
    const char *object;               /* ... this object below the url of the export */
};
void dc_ex_call_any_agent(struct dc_view *v, const json_t *export, struct dc_ex_bucket *bucket,
                          const struct dc_ex_object_call *call, struct dc_ex_failure *failure,
                          struct dc_outcome *out);
/*
 * Its reply. NULL: the next call goes to another agent; a failure is noted, unless this one did not know the method.
 * ret_unknown: whether no ready agent does; NULL: then that is a failure.
 */
const ProtobufCMessage *dc_ex_note_call(struct dc_view *v, struct dc_ex_bucket *bucket,
                                        bool *ret_unknown, struct dc_ex_failure *failure);

/* LoadObject of this object below the url. */
void dc_ex_load(struct dc_view *v, const json_t *export, struct dc_ex_bucket *bucket,
                enum dc_ex_step step, const char *object, struct dc_ex_failure *failure,
                struct dc_outcome *out);
/* The text of manifests in its reply. DC_DENIED: they have another key. *ret is the caller's, also after a failure. */
int dc_ex_open_loaded(bool is_encrypted, const struct dc_ex_bucket *bucket,
                      const ProtobufCMessage *reply, struct dc_buf *ret, struct dc_err *err);

/* An array of texts for a message: from malloc, and the texts are borrowed. */
char **dc_ex_list_texts(const json_t *array, size_t *ret_n);

/* For people who read a mark; answers ret. */
#define DC_EX_OWNER_NAME_SIZE (sizeof "VolumeExport /" + 63 + 253)
char *dc_ex_name_owner(const json_t *owner, char ret[DC_EX_OWNER_NAME_SIZE]);

/* ReserveFolder for owner, a VolumeExport, with the object `mark`. request has its objects, and whom it replaces. */
void dc_ex_reserve(struct dc_view *v, const json_t *export, struct dc_ex_bucket *bucket,
                   const json_t *owner, const char *mark,
                   Decant__V1alpha1__ReserveFolderRequest *request,
                   struct dc_ex_failure *failure, struct dc_outcome *out);
