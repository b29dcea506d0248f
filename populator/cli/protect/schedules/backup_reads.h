// SPDX-License-Identifier: Apache-2.0
/* cli/protect/schedules/backup_reads.h - describes how much a stored backup had to read. */
#pragma once
#include "base/text/buf.h"
#include "base/text/json.h"

/* Appends sentences from the first of `exports` whose last backup is `name`, if any. */
void cli_describe_backup_reads(const json_t *exports, const char *name, struct dc_buf *text);
