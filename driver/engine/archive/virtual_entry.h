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
#include "archive/pax_header.h"
#include "archive/read_ahead.h"
#include "decant/err.h"

#define TAR_ENTRY_BLOCK 512u

struct tar_entry {
    struct archive_entry *entry;
    int fd; /* Open for a regular file or directory, otherwise -1. */
    struct stat stat;
    enum file_attributes attributes; /* Valid as long as its ctime stays the same. */
    struct sparse_map map;
    struct dc_buf head;
    uint64_t data, size; /* Size of the data alone, and with header and padding. */
};

struct tar_entry_spec {
    int dir;
    const char *name;
    const char *path;         /* The name in the archive. */
    const char *link;         /* The target of a hard link, or NULL. */
    const struct stat *stat;  /* NULL if the caller has not read it. */
    struct dc_left_out *left; /* Records omitted attributes. May be NULL. */
    /* If `path` was announced to this read-ahead, its attributes cost less. May be NULL. */
    struct read_ahead *ahead;
    enum file_attributes attributes; /* What the caller knows about them already. */
};

/*
 * Opens the file and reads its metadata. Fails with DC_CHANGED, DC_UNSUPPORTED, DC_NO_MEMORY,
 * or DC_REMOTE for a read error. Close the entry even after a failure.
 */
int tar_entry_open(const struct tar_entry_spec *spec, struct tar_entry *ret,
                   struct dc_err *err);
void tar_entry_close(struct tar_entry *e);

/* Makes an open entry readable, with the `map` that the caller has put into it. */
int tar_entry_write_header(struct tar_entry *e, struct pax_writer *w, struct dc_err *err);
/* Like tar_entry_write_header(), but first finds the map with sparse_map_find(). */
int tar_entry_map_and_write_header(struct tar_entry *e, struct pax_writer *w,
                                   unsigned fs_traits, struct dc_err *err);

/* Returns the rest of the extent that has byte `off` of the entry's data, which must exist. */
struct sparse_extent tar_entry_find_data(const struct tar_entry *e, uint64_t off);
/* Reads len bytes at off. The range must lie within the entry. Thread-safe. */
int tar_entry_read(const struct tar_entry *e, uint64_t off, char *to, size_t len,
                   struct dc_err *err);
/* Fails with DC_CHANGED if a regular file has changed since it was opened. */
int tar_entry_check_unchanged(const struct tar_entry *e, struct dc_err *err);
/* Reports that a file has changed. Returns -1. */
int tar_entry_fail_changed(struct dc_err *err);
