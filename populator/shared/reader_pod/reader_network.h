// SPDX-License-Identifier: Apache-2.0
/*
 * shared/reader_pod/reader_network.h - the controller's call to a reader pod does not show that
 * worker pods can reach it too, because they run in another namespace.
 */
#pragma once
#include "shared/network/connection_verdict.h"

struct dc_runtime_config;

/*
 * Whether the NetworkPolicies of the reader's namespace admit the controller, but no worker
 * pod. Call this after the controller has reached the pod: if the policies do not admit the
 * controller either, they are not enforced, or something that Decant cannot see overrides them.
 */
bool dc_reader_admits_only_controller(const struct dc_cluster_network *cluster,
                                      const struct dc_runtime_config *config,
                                      const json_t *template, const char *ns);
