// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/paused_deployment.h - recovers a paused Deployment with its pods.
 * Kubernetes creates no ReplicaSet while it is paused, so it is paused only afterwards.
 */
#pragma once
#include "cli/common/cluster_session.h"

/* Removes spec.paused from the backup's Deployment. Returns whether it was paused. */
bool backups_unpause_manifest(json_t *documents);
/* Pauses the recovered Deployment, unless its spec has changed since it was created. */
int backups_pause_deployment(struct cli_session *s, const json_t *deployment,
                             struct dc_err *err);
