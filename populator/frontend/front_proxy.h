// SPDX-License-Identifier: Apache-2.0
/*
 * frontend/front_proxy.h - authenticates requests that the API server forwards to our
 * aggregated API.
 *
 * The API server presents a client certificate, and passes the user and groups in headers. The
 * ConfigMap kube-system/extension-apiserver-authentication lists the CA, allowed names and
 * headers. See "Configure the Aggregation Layer" in the Kubernetes documentation.
 */
#pragma once
#include <civetweb.h>
#include <openssl/x509.h>

#include "base/text/json.h"
#include "decant/err.h"

/*
 * Verifies the client's `cert` (NULL if none) against the authentication ConfigMap `config`,
 * and extracts the user. Does no I/O. `*ret` has "username", "groups", "uid" and "extra", as in
 * a TokenReview.
 *
 * Fails with DC_DENIED if the request is not from the API server or has no user, and with
 * DC_UNSUPPORTED if the cluster has no front proxy CA.
 */
int dc_gw_front_proxy_user(const json_t *config, X509 *cert, const struct mg_header *headers,
                           size_t n, json_t **ret, struct dc_err *err);
