// SPDX-License-Identifier: Apache-2.0
/*
 * export/tree_file.h - serves a single file of an exported tree, or an HTML index of a
 * directory.
 *
 * The index resembles those of common web servers, so recursive downloaders find all files.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

struct dc_tar_file;

struct dc_tree_file {
    uint64_t size;
    uint64_t len;     /* Bytes read. */
    bool is_page;     /* The data is a directory's HTML index. */
    char version[56]; /* Hex digits and dots. Changes whenever the file is modified. */
};

/*
 * Reads up to cap bytes at off. path is relative, with "" for the root. Fails with
 * DC_UNSUPPORTED if it is missing or not downloadable (symlinks are not followed), and with
 * DC_BAD_INPUT if cap is non-zero and off is beyond the end.
 */
int dc_tree_file_read(const struct dc_tar_file *tar, const char *path, uint64_t off, void *to,
                      size_t cap, struct dc_tree_file *ret, struct dc_err *err);
