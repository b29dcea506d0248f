// SPDX-License-Identifier: Apache-2.0
/*
 * archive/virtual_entry.h - presents one file as an entry of a tar archive, with random access:
 *
 *   header and sparse map | data extents | zero padding to 512 bytes
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#include "archive/omitted_items.h"
#include "decant/err.h"

#define TAR_ENTRY_BLOCK 512u

struct tar_extent {
    uint64_t file_offset;
    uint64_t data_offset; /* The total length of the preceding extents. */
    uint64_t len;
};

struct tar_entry {
    struct archive_entry *entry;
    int fd; /* Open for a regular file or directory, otherwise -1. */
    struct stat stat;
    char *head;
    size_t head_len, head_cap;
    bool has_head;              /* The header is complete. */
    uint64_t data, size;        /* Size of the data alone, and with header and padding. */
    struct tar_extent *extents; /* NULL unless the entry has a sparse map. */
    size_t n_extents;
};

/*
 * Prepares the entry for `name` in dir, archived as `path`. `link` is the hard link target, or
 * NULL. Omitted attributes go to `left`, which may be NULL.
 *
 * Fails with DC_CHANGED, DC_UNSUPPORTED, DC_NO_MEMORY, or DC_REMOTE for a read error. Close the
 * entry even after a failure.
 */
int tar_entry_open(int dir, const char *name, const char *path, const char *link,
                   struct dc_left_out *left, struct tar_entry *ret, struct dc_err *err);
void tar_entry_close(struct tar_entry *e);

/* Reads len bytes at off. The range must lie within the entry. Thread-safe. */
int tar_entry_read(const struct tar_entry *e, uint64_t off, char *to, size_t len,
                   struct dc_err *err);
/* Returns whether the entry's file is open, and looks as it did when it was opened. */
bool tar_entry_is_current(const struct tar_entry *e);
