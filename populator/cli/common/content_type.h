// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/content_type.h - detects whether a source is a disk image, an archive or a plain
 * file, and handles the options for files.
 */
#pragma once
#include "cli/common/cluster_session.h"
#include "decant/source.h"

/* Guess the content type from the file extension. Returns CLI_CONTENT_AUTO if unknown. */
enum cli_content cli_guess_content(const char *name);

/* Extensions that raw disk images share with ordinary files. */
#define CLI_AMBIGUOUS_EXTENSIONS ".bin .dat"
/*
 * Whether a probe with `probe_bytes` set has found an image header, a partition table or a file
 * system.
 */
bool cli_is_evidently_disk(const struct dc_source_info *info);
/* Whether the source has no known format, and is not a whole number of sectors. */
bool cli_is_unlike_disk(const struct dc_source_info *info);

/*
 * Read the header of a source in a sandbox. *ret may be partly set even after a failure. A
 * `timeout_ms` of 0 means no limit.
 */
int cli_probe_source(struct cli_session *s, const struct dc_source_spec *spec,
                     unsigned timeout_ms, struct dc_source_info *ret, struct dc_err *err);

/* Whether --owner, --include or --exclude is given. */
bool cli_has_file_options(const struct cli_settings *s);
/* Fail with DC_BAD_INPUT if an option is invalid, or does not apply to this content type. */
int cli_check_content_options(const struct cli_settings *s, enum cli_content content,
                              struct dc_err *err);
/*
 * Set spec.files and spec.deviceNodes from the options. Returns false if `spec` is NULL or an
 * option is invalid.
 */
bool cli_add_file_options(const struct cli_settings *s, json_t *spec);
