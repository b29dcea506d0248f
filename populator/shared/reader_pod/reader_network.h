// SPDX-License-Identifier: Apache-2.0
/*
 * shared/reader_pod/reader_network.h - a successful call to a reader pod does not show that
 * NetworkPolicies allow it. Some network plugins leave a new pod open for a moment, and worker
 * pods connect from another namespace than the controller.
 */
#pragma once
#include "shared/network/connection_verdict.h"

struct dc_runtime_config;

/* Whether the policies of `ns` let both the controller and worker pods reach a reader pod. */
bool dc_reader_is_reachable(const struct dc_cluster_network *cluster,
                            const struct dc_runtime_config *config, const json_t *template,
                            const char *ns);
