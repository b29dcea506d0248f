// SPDX-License-Identifier: Apache-2.0
/*
 * frontend/front_proxy.h - who a request is from that the API server forwards, as to any aggregated API.
 *
 * The API server shows a client certificate and puts user and groups into headers. Which authority, names
 * and headers these are is in ConfigMap kube-system/extension-apiserver-authentication. Source: Kubernetes,
 * "Configure the Aggregation Layer".
 */
#pragma once
#include <civetweb.h>
#include <openssl/x509.h>

#include "base/text/json.h"
#include "decant/err.h"

/*
 * Pure but for the time, which certificates are checked against. config: that ConfigMap; cert: of the
 * client, or NULL. *ret: {"username", "groups", "uid", "extra"}, as in the status of a TokenReview.
 * DC_DENIED: it is not from the API server, or names nobody; DC_UNSUPPORTED: the cluster has no front proxy.
 */
int dc_gw_front_proxy_user(const json_t *config, X509 *cert, const struct mg_header *headers,
                           size_t n, json_t **ret, struct dc_err *err);
