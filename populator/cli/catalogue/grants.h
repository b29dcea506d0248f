// SPDX-License-Identifier: Apache-2.0
/*
 * cli/catalogue/grants.h - the ReferenceGrants that decant publish creates and deletes.
 *
 * Each namespace gets a ReferenceGrant of its own for each DataSource. A shared one could list
 * only 16 namespaces, and concurrent commands would have to merge their changes.
 */
#pragma once
#include "cli/common/cluster_session.h"

struct cli_grant_changes {
    json_t *to_create; /* Manifests for the namespaces of --to that have none yet. */
    json_t *to_delete; /* The existing ReferenceGrants of the namespaces of --withdraw. */
};

/* Check the values of --to and --withdraw. Fails with DC_BAD_INPUT. */
int cli_check_grant_options(const struct cli_settings *o, struct dc_err *err);
/*
 * Find what --to and --withdraw change for the DataSource `name`. Fails if a ReferenceGrant
 * that this command does not manage would defeat --withdraw. *ret must be zeroed, and be freed
 * even after a failure.
 */
int cli_plan_grants(struct cli_session *s, const char *name, struct cli_grant_changes *ret,
                    struct dc_err *err);
void cli_grant_changes_done(struct cli_grant_changes *changes);

/* Have the API server validate the changes and the user's permissions. */
int cli_validate_grants(struct cli_session *s, const struct cli_grant_changes *changes,
                        struct dc_err *err);
int cli_delete_grants(struct cli_session *s, const struct cli_grant_changes *changes,
                      struct dc_err *err);
/* The DataSource owns its grants, so a later one with the same name does not inherit them. */
int cli_create_grants(struct cli_session *s, const struct cli_grant_changes *changes,
                      const json_t *datasource, struct dc_err *err);
