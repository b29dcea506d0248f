// SPDX-License-Identifier: Apache-2.0
/*
 * cli/preflight.h - checks that a command runs before it creates anything.
 *
 * A check fails only on a definite answer. It passes if the user is not allowed to ask.
 */
#pragma once
#include "cli/cluster_session.h"

/* The object exists, or name is NULL. */
int cli_require_object(struct cli_session *s, enum dc_kube_kind kind, const char *name,
                       struct dc_err *err);
/* The StorageClass exists. If name is NULL, the cluster has a default StorageClass. */
int cli_require_class(struct cli_session *s, const char *name, struct dc_err *err);
/* The controller has a permission in the namespace. role is the ClusterRole that grants it. */
int cli_require_role(struct cli_session *s, const char *role, const char *verb,
                     enum dc_kube_kind kind, struct dc_err *err);
