// SPDX-License-Identifier: Apache-2.0
/* cli/common/confirm_retention.h - the user's consent to stricter retention of backups. */
#pragma once
#include "base/text/json.h"
#include "cli/options.h"

/*
 * Call this before applying `patch`, a merge patch, to the stored VolumeExport. If backups
 * would expire, it lists them and calls cli_confirm(). It then adds the annotation to `patch`
 * that lets the controller delete them without waiting.
 */
int cli_confirm_retention(const struct cli_settings *s, const json_t *export, json_t *patch,
                          struct dc_err *err);
