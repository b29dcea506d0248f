// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/preflight.h - checks that a command runs before it creates anything.
 *
 * A check fails only on a definite result. If it cannot be performed, it passes, and the
 * controller reports the problem later.
 */
#pragma once
#include "cli/common/cluster_session.h"

/*
 * Lets a command report everything that it lacks at once. Run each check with the empty error
 * `found`, and then call this function. It prints the failure that `err` holds, if any, and
 * moves the new one there. Returns 0 if no check has failed so far.
 */
int cli_collect_failure(const struct cli_session *s, struct dc_err *found, struct dc_err *err);

/* Fail if the namespace does not exist. NULL passes. */
int cli_require_namespace(struct cli_session *s, const char *ns, struct dc_err *err);
/* Fail if the object does not exist. A NULL name passes. */
int cli_require_object(struct cli_session *s, enum dc_kube_kind kind, const char *name,
                       struct dc_err *err);
/*
 * Fail if the StorageClass does not exist or, for a NULL name, if the cluster has no default
 * one.
 */
int cli_require_class(struct cli_session *s, const char *name, struct dc_err *err);

/* Whether a PVC or volumeClaimTemplate is known to use a StorageClass without a CSI driver. */
bool cli_claim_lacks_csi(struct cli_session *s, const json_t *claim);
/* Whether the cluster is known to have no VolumeSnapshotClass. */
bool cli_lacks_snapshot_classes(struct cli_session *s);

enum cli_grant { CLI_GRANT_UNKNOWN, CLI_GRANT_PRESENT, CLI_GRANT_MISSING };
#define CLI_GRANT_COMMAND_SIZE 512
/*
 * Check whether the controller may use `verb` on `kind` in the session's namespace. With
 * CLI_GRANT_MISSING, `ret_command` receives the command that binds the ClusterRole `role`.
 */
enum cli_grant cli_check_role(struct cli_session *s, const char *role, const char *verb,
                              enum dc_kube_kind kind, char ret_command[CLI_GRANT_COMMAND_SIZE]);
/*
 * Fail if the controller may not use `verb` on `kind` in the session's namespace. The error
 * suggests binding the ClusterRole `role`.
 */
int cli_require_role(struct cli_session *s, const char *role, const char *verb,
                     enum dc_kube_kind kind, struct dc_err *err);
