// SPDX-License-Identifier: Apache-2.0
/*
 * claims/sources/secret_changes.h - notices that a user has corrected the Secret of a failed
 * import.
 *
 * The controller may get Secrets and ConfigMaps, but not watch them, so it polls. It contacts
 * the source only after a change, because repeating a wrong password can lock an account.
 */
#pragma once
#include "claims/apply/apply.h"

/*
 * Records the versions of the Secrets that an attempt uses. The view's first responses must be
 * those for dc_list_source_credential_refs().
 */
void dc_record_secret_versions(struct dc_action_run *run);
/* Whether editing a Secret or ConfigMap of the Import could fix a failure with this reason. */
bool dc_secrets_may_fix(const json_t *import, const char *reason);
/*
 * Polls the Secrets when that is due. Returns true if their versions differ from the recorded
 * ones.
 */
bool dc_poll_secrets(struct dc_action_run *run);

/* Whether the PVC has failed, and is retried when a Secret or ConfigMap changes. */
bool dc_claim_awaits_secrets(const struct dc_observation *s, const struct dc_action *action);
/* Polls the Secrets of a failed PVC, and sets its retry annotation if they have changed. */
void dc_retry_on_secret_change(struct dc_action_run *run);
