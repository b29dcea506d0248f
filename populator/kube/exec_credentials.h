// SPDX-License-Identifier: Apache-2.0
/*
 * kube/exec_credentials.h - credentials from a program that a kubeconfig names, as cloud providers have it.
 *
 * Format: client.authentication.k8s.io/v1 and v1beta1 ExecCredential, Kubernetes v1.36.
 */
#pragma once
#include "base/text/json.h"
#include "decant/err.h"
#include "kube/config.h"

/*
 * Run users[].user.exec, once and at most for a minute, and take token or certificate and key, and
 * until when they hold (expires_ms), from what it prints. dir: of the kubeconfig, for a command with a path. cluster: clusters[].cluster,
 * told to the program when it asks for it. DC_NOT_FOUND: no such program, with the kubeconfig's
 * own hint. DC_DENIED: it has failed, or has nobody to ask. DC_TIMEOUT. DC_BAD_INPUT: exec is not as it should be.
 * DC_CORRUPT: its answer is not.
 */
int dc_kube_exec(const char *dir, const json_t *exec, const json_t *cluster,
                 struct dc_kube_config *ret, struct dc_err *err);
