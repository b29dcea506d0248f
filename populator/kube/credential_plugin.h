// SPDX-License-Identifier: Apache-2.0
/*
 * kube/credential_plugin.h - runs a kubeconfig's credential plugin, as used by cloud providers.
 *
 * Format: client.authentication.k8s.io/v1 and v1beta1 ExecCredential, Kubernetes v1.36.
 */
#pragma once
#include "base/text/json.h"
#include "decant/err.h"
#include "kube/config.h"

/*
 * Run the plugin in users[].user.exec once, for at most a minute. Store its token or
 * certificate and key, and their expiry time, in *ret. A relative command path is resolved
 * against `dir`, the kubeconfig's directory. `cluster` is passed to the plugin if
 * provideClusterInfo is set. Errors:
 *
 *     DC_NOT_FOUND   the program does not exist; the message includes installHint
 *     DC_DENIED      the plugin failed, or needs a terminal
 *     DC_TIMEOUT     the plugin took too long
 *     DC_BAD_INPUT   `exec` is invalid
 *     DC_CORRUPT     the plugin's output is invalid
 */
int dc_kube_run_credential_plugin(const char *dir, const json_t *exec, const json_t *cluster,
                                  struct dc_kube_config *ret, struct dc_err *err);
