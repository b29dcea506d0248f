// SPDX-License-Identifier: Apache-2.0
/* kube/read_file.h - reads small files, such as tokens and kubeconfigs, into memory. */
#pragma once
#include <stddef.h>

#include "decant/err.h"

/*
 * Read a file of at most `max` bytes into a NUL-terminated buffer, which the caller frees.
 * Fails with DC_NOT_FOUND, DC_DENIED, DC_BAD_INPUT (too large, or a directory) or
 * DC_UNAVAILABLE.
 */
int dc_kube_file_read(const char *path, size_t max, char **ret, size_t *ret_len,
                      struct dc_err *err);
