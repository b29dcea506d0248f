// SPDX-License-Identifier: Apache-2.0
/*
 * cli/populate/verify_content.h - checks that a Bound PVC has the data that a command
 * requested.
 */
#pragma once
#include "cli/common/wait.h"

/*
 * Compare the PVC's content record with `spec`, the spec of an Import or Clone. `was_bound`
 * means that the PVC was populated before this command. Returns CLI_WAITS until the controller
 * has written the record, and fails with DC_EXISTS if the PVC may contain other data.
 */
enum cli_progress cli_verify_content(struct cli_session *s, const json_t *claim,
                                     enum dc_kube_kind kind, json_t *spec, bool was_bound,
                                     struct dc_err *err);
/*
 * Fail with DC_EXISTS if the server has a version of the Import's URL that the PVC does not
 * contain.
 */
int cli_verify_version(struct cli_session *s, const json_t *claim, const json_t *spec,
                       struct dc_err *err);
/* Fail if the DataSource of the PVC's Clone has published another version since. */
int cli_verify_published_version(struct cli_session *s, const json_t *claim,
                                 struct dc_err *err);
