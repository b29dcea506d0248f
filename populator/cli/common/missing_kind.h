// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/missing_kind.h - recognises requests for a feature that the installation leaves
 * out.
 */
#pragma once
#include "cli/common/cluster_session.h"

/*
 * If the request failed because its kind is not installed, replace the error with one that
 * explains this. The result becomes DC_KUBE_NOT_FOUND for a list, and DC_KUBE_INVALID
 * otherwise, so that callers do not mistake the missing kind for a missing object.
 */
void cli_explain_missing_kind(struct cli_session *s, struct cli_api_call *q);
/* Fail with DC_NOT_FOUND and a remedy if the kind is definitely not installed. */
int cli_require_kind(struct cli_session *s, enum dc_kube_kind kind, struct dc_err *err);
/* Whether the API server definitely does not serve this API group. Any user can find out. */
bool cli_is_group_missing(struct cli_session *s, const char *group);
