// SPDX-License-Identifier: Apache-2.0
/*
 * restores/machine_storage.h - what KubeVirt needs besides the restored claims: DataVolumes, and one claim with the state of
 * TPM and UEFI. Pure functions.
 *
 * KubeVirt creates the missing DataVolume of a template only if its source still exists and may be cloned. It takes over one
 * that exists without asking. Of the claims with the label DC_WS_LABEL_STATE_OF it uses whichever it finds first.
 */
#pragma once
#include "base/json.h"

/* volume: one of status.volumes. What makes an object or a patch answers NULL when out of memory. */

/* Its entry in the dataVolumeTemplates of the restored machine. NULL: it has none. Borrowed. */
const json_t *dc_wr_find_data_volume_template(const json_t *restore, const json_t *volume);
/* One that takes over the restored claim, and reads no source. */
json_t *dc_wr_data_volume_make(const json_t *template);
/* A merge patch: an existing one is not to create its claim again, but to take the restored one. */
json_t *dc_wr_data_volume_patch(const json_t *data_volume);

/* Whether claim has the state of a machine whose state is restored into another claim. */
bool dc_wr_is_other_state(const json_t *restore, const json_t *claim);
/* Whether claim has the state of machine, and would stay when that is deleted. */
bool dc_wr_is_unowned_state(const json_t *claim, const json_t *machine);
/* A merge patch after which KubeVirt does not find the claim. Its data stays. */
json_t *dc_wr_state_unlabel_patch(const json_t *claim);
