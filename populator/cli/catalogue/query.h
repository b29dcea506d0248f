// SPDX-License-Identifier: Apache-2.0
/* cli/catalogue/query.h - asks the controller about DataSources, through a temporary Clone. */
#pragma once
#include "cli/common/cluster_session.h"
#include "runtime/query_names.h"

/*
 * Ask a query of runtime/query_names.h about namespace `ns`, and set *ret to a new array of the
 * answer's items. Their fields are defined in deploy/crds/clones.yaml.
 */
int cli_query_controller(struct cli_session *s, const char *ns, const char *query, json_t **ret,
                         struct dc_err *err);
