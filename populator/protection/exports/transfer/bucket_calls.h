// SPDX-License-Identifier: Apache-2.0
/*
 * exports/transfer/bucket_calls.h - a destination's credentials, and bucket operations that
 * need no volume. They run on Decant's own agents, or else on the bundle that reads the
 * export's volumes, or else in a worker pod.
 *
 * spec.destination specifies a bucket or registry in the same way as an Import, with the same
 * Secrets.
 *
 * A backup's prefix belongs permanently to the VolumeExport that first writes an owner marker
 * there; for a scheduled backup, that is the parent export. Only this marker protects against
 * overwriting. The agents manage markers: see
 * driver/backup/push/ownership/prefix_ownership.h.
 */
#pragma once
#include "base/text/buf.h"
#include "exports/controller.h"
#include "shared/source_spec/source_spec.h"

/* The condition reason when the destination prefix is already in use. */
#define DC_EX_PREFIX_TAKEN "FolderTaken"
#define DC_EX_AGENT_OUTDATED                                                                  \
    "waiting for a decant-node agent of the controller's version: finish the upgrade of the " \
    "decant-node DaemonSet"

struct dc_ex_bucket {
    struct dc_credentials credentials;
    bool has_credentials; /* The credentials are loaded, and nothing has failed since. */
    unsigned agent;       /* The index of the ready agent to call. */
    /* A bundle that gets the credentials anyway, because it pushes a volume, or "". */
    char bundle[DC_BUNDLE_SIZE];
    /* Until when calls go to a worker pod, because an agent could not do one (Unix seconds). */
    int64_t pod_until_s;
    bool has_called_pod; /* The call in progress went to that pod. */
};

/*
 * Translates an agent's error reason from source to destination terms, such as SourceNotFound
 * to DestinationNotFound.
 */
const char *dc_ex_push_reason(const char *reason);

/*
 * Invalidates temporary credentials that are due for renewal. Call in every reconcile, after
 * handling the responses.
 */
void dc_ex_expire_credentials(const struct dc_view *v, struct dc_ex_bucket *bucket);
/*
 * The first function requests the destination's Secrets, ConfigMap and ServiceAccount
 * credentials. The second handles the responses.
 */
void dc_ex_read_credentials(const struct dc_view *v, const json_t *export,
                            struct dc_ex_bucket *bucket, struct dc_ex_failure *failure,
                            struct dc_outcome *out);
void dc_ex_handle_credentials_response(const struct dc_view *v, const json_t *export,
                                       struct dc_ex_bucket *bucket,
                                       struct dc_ex_failure *failure);

struct dc_ex_object_call {
    enum dc_ex_step step;
    const char *method;
    const ProtobufCMessage *request;
    /* The field of `request` that receives the object's location. */
    Decant__V1alpha1__Source **where;
    const char *object; /* The object's name, relative to the export's URL. */
};
void dc_ex_call_any_agent(struct dc_view *v, const json_t *export, struct dc_ex_bucket *bucket,
                          const struct dc_ex_object_call *call, struct dc_ex_failure *failure,
                          struct dc_outcome *out);
/*
 * Returns the reply to dc_ex_call_any_agent(), or NULL on failure, after which the next call
 * goes to another agent. Errors are recorded in `failure`.
 */
const ProtobufCMessage *dc_ex_get_agent_reply(struct dc_view *v, struct dc_ex_bucket *bucket,
                                              struct dc_ex_failure *failure);

/* Calls LoadObject for an object relative to the export's URL. */
void dc_ex_load_object(struct dc_view *v, const json_t *export, struct dc_ex_bucket *bucket,
                       enum dc_ex_step step, const char *object, struct dc_ex_failure *failure,
                       struct dc_outcome *out);
/*
 * Extracts, and if necessary decrypts, the manifests in a LoadObject reply. Fails with
 * DC_DENIED if the key does not match. The caller frees *ret, even after a failure.
 */
int dc_ex_decode_manifests(bool is_encrypted, const struct dc_ex_bucket *bucket,
                           const ProtobufCMessage *reply, struct dc_buf *ret,
                           struct dc_err *err);

/*
 * Converts a JSON array of strings for a protobuf message. The caller frees the array; the
 * strings are borrowed.
 */
char **dc_ex_to_string_array(const json_t *array, size_t *ret_n);

/* Formats the human-readable owner name for a marker, and returns `ret`. */
#define DC_EX_OWNER_NAME_SIZE (sizeof "VolumeExport /" + 63 + 253)
char *dc_ex_format_owner_name(const json_t *owner, char ret[DC_EX_OWNER_NAME_SIZE]);

/*
 * Calls ReserveFolder to write the marker object `mark` for the VolumeExport `owner`. The
 * caller sets the object names and any replaced owner in `request`.
 */
void dc_ex_reserve_prefix(struct dc_view *v, const json_t *export, struct dc_ex_bucket *bucket,
                          const json_t *owner, const char *mark,
                          Decant__V1alpha1__ReserveFolderRequest *request,
                          struct dc_ex_failure *failure, struct dc_outcome *out);
