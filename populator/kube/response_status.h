// SPDX-License-Identifier: Apache-2.0
/*
 * kube/response_status.h - classifies the API server's responses, for the client and for
 * watches. Does no I/O.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text/json.h"
#include "decant/err.h"
#include "kube/client.h"

/* A summary of the request, for classifying its response and for error messages. */
struct dc_kube_request_summary {
    const char *verb; /* The RBAC verb, such as "get", "watch" or "update". */
    struct dc_kube_ref ref;
    bool json_patch;
};

const char *dc_kube_verb_name(enum dc_kube_verb verb);

/* A PodDisruptionBudget refuses an eviction with 429, and the caller decides when to retry. */
bool dc_kube_is_eviction(const struct dc_kube_request_summary *asked);

/* Classify a response by its HTTP status and its Status object, which may be NULL. */
enum dc_kube_answer dc_kube_classify_response(const struct dc_kube_request_summary *asked,
                                              int http, const json_t *body);

/*
 * Wrap the start of a non-JSON response in a Status, for dc_kube_status_fail(). Returns NULL if
 * it has no printable text.
 */
json_t *dc_kube_status_of_text(const char *text, size_t len);

/* Set `err` for an unsuccessful response. Returns -1. */
int dc_kube_status_fail(const struct dc_kube_request_summary *asked, int http,
                        const json_t *body, struct dc_err *err);

/*
 * Whether a 403 was caused by a missing RBAC permission, and not by a quota or another
 * admission check.
 */
bool dc_kube_status_is_rbac_denial(const json_t *body);

/* Whether the server did not process the request and invites a retry. */
bool dc_kube_status_is_retryable(int http, uint32_t retry_after_s);
