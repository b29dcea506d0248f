// SPDX-License-Identifier: Apache-2.0
/* cli/common/manifests.h - the objects that a command creates, or prints for --dry-run. */
#pragma once
#include "cli/common/cluster_session.h"

struct cli_manifest {
    enum dc_kube_kind kind;
    const json_t *object; /* NULL if an argument is not valid UTF-8. */
};

/* Have the API server validate the object and the user's permission, without storing it. */
int cli_validate_manifest(struct cli_session *s, struct cli_manifest m, struct dc_err *err);
/* Create the object, and print a confirmation. `ret` may be NULL. */
int cli_create_manifest(struct cli_session *s, struct cli_manifest m, json_t **ret,
                        struct dc_err *err);
/* Print YAML documents, or a List with -o json. */
int cli_print_manifests(struct cli_session *s, const struct cli_manifest *m, size_t n,
                        struct dc_err *err);
/* Like cli_print_manifests(), but leaves the validation for --dry-run=server to the caller. */
int cli_print_validated_manifests(const struct cli_session *s, const struct cli_manifest *m,
                                  size_t n, struct dc_err *err);
/* Apply a merge patch, which is consumed, to an object in the session's namespace. */
int cli_patch_object(struct cli_session *s, enum dc_kube_kind kind, const char *name,
                     json_t *patch, struct dc_err *err);
/*
 * Delete this very object, and not a later one with its name. Succeeds if it is already gone.
 */
int cli_delete_object(struct cli_session *s, enum dc_kube_kind kind, const json_t *object,
                      struct dc_err *err);
