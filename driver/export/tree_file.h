// SPDX-License-Identifier: Apache-2.0
/*
 * export/tree_file.h - one file of an exported tree, or a page that links to what a directory holds.
 *
 * A page is as that of other web servers, so that programs that follow links get all files.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

struct dc_tar_file;

struct dc_tree_file {
    uint64_t size;
    uint64_t len;     /* that were read */
    bool is_page;     /* of a directory */
    char version[56]; /* another one whenever it was written: hex digits and dots */
};

/*
 * At most cap bytes from off on. path: relative; "" is the tree itself. UNSUPPORTED: there is nothing, or nothing that can be read, as
 * links are not followed. BAD_INPUT: it ends before off, and cap is not 0.
 */
int dc_tree_file_read(const struct dc_tar_file *tar, const char *path, uint64_t off, void *to,
                      size_t cap, struct dc_tree_file *ret, struct dc_err *err);
