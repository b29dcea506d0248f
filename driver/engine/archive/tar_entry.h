// SPDX-License-Identifier: Apache-2.0
/*
 * archive/tar_entry.h - one file of a tree as the bytes that it has in a tar file.
 *
 *     header and list of holes | what the file has between its holes | zeros up to 512 bytes
 */
#pragma once
#include <archive_entry.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "archive/left_out.h"
#include "decant/err.h"

struct tar_entry {
    struct archive_entry *entry;
    int fd; /* of a regular file */
    char *head;
    size_t head_len, head_cap;
    bool has_head;       /* all of it */
    uint64_t data, size; /* without and with all around it */
};

/*
 * name: in dir. path: what the archive calls it. link: another path that the same file had before; NULL: none. left: gets
 * what it lacks; may be NULL. Close it also after a failure: CHANGED, UNSUPPORTED, NO_MEMORY, REMOTE (what the disk says).
 */
int tar_entry_open(int dir, const char *name, const char *path, const char *link,
                   struct dc_left_out *left, struct tar_entry *ret, struct dc_err *err);
/* len bytes from off on, within its size. */
int tar_entry_read(const struct tar_entry *e, uint64_t off, char *to, size_t len,
                   struct dc_err *err);
void tar_entry_close(struct tar_entry *e);
