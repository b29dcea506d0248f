// SPDX-License-Identifier: Apache-2.0
/*
 * frontend/api_client.h - blocking Kubernetes calls: token reviews, access reviews and reading
 * objects.
 */
#pragma once
#include "base/text/json.h"
#include "decant/err.h"
#include "gateway/locate_agent.h"
#include "kube/client.h"
#include "kube/watch.h"

struct dc_gw_api_client;

/*
 * Starts the client. See kube/config.h for `kubeconfig`. Fails with DC_NOT_FOUND if no API
 * server is configured.
 */
int dc_gw_api_client_new(const char *kubeconfig, struct dc_gw_api_client **ret,
                         struct dc_err *err);
/* No call may be running. Accepts NULL. */
void dc_gw_api_client_free(struct dc_gw_api_client *r);

/*
 * Starts the client's only watch, which lasts until the client is freed. Its callbacks run on
 * the client's thread. Blocks until the watch is set up.
 */
int dc_gw_api_client_watch(struct dc_gw_api_client *r, const struct dc_kube_watch_spec *spec,
                           const struct dc_kube_watch_events *events, struct dc_err *err);

enum dc_gw_review {
    DC_GW_REVIEW_YES,
    DC_GW_REVIEW_UNKNOWN, /* The token is not valid. */
    DC_GW_REVIEW_NO,      /* The user lacks permission. */
    DC_GW_REVIEW_FAILED,  /* The review could not be made. See `err`. */
};
/*
 * Checks whether the token's user may update the Upload "namespace/name", with a TokenReview
 * and a SubjectAccessReview. Blocks. Sets `err` unless access is granted.
 */
enum dc_gw_review dc_gw_review(struct dc_gw_api_client *r, const char *token,
                               const char *upload, struct dc_err *err);

/* The resource attributes of an access review. `version` and `name` may be NULL. */
struct dc_gw_permission {
    const char *verb, *group, *version, *resource, *ns, *name;
};
/*
 * Runs a SubjectAccessReview. `user` has the form of a TokenReview's status.user. Blocks. Sets
 * `err` only for DC_GW_REVIEW_FAILED.
 */
enum dc_gw_review dc_gw_check_permission(struct dc_gw_api_client *r, const json_t *user,
                                         const struct dc_gw_permission *right,
                                         struct dc_err *err);

/*
 * Fetches the object "namespace/name". `*ret` is a new reference, or NULL with `err` set.
 * Blocks.
 */
enum dc_kube_answer dc_gw_object_get(struct dc_gw_api_client *r, enum dc_kube_kind kind,
                                     const char *object, json_t **ret, struct dc_err *err);
/* Implements dc_gw_read_fn (see admit_claim.h). Blocks. */
int dc_gw_read_cluster_object(void *client, enum dc_kube_kind kind, const char *name,
                              json_t **ret, struct dc_err *err);
/* Implements get() of struct dc_gw_objects. */
int dc_gw_get_upload_or_export(void *client, enum dc_gw_kind kind, const char *name,
                               json_t **ret, struct dc_err *err);
