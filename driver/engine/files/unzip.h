// SPDX-License-Identifier: Apache-2.0
/* files/unzip.h - extracts a zip archive, with the same checks and limits as a tar archive. */
#pragma once
#include "archive/unpack.h"

/*
 * Like unpack_run(), for a zip. A temporary copy of the zip takes space in `t` until the
 * function returns.
 */
int dc_unzip_run(const struct unpack_input *input, struct tree *t,
                 const struct dc_archive_options *options, struct unpack_counts *counts,
                 struct dc_err *err);
