// SPDX-License-Identifier: Apache-2.0
/*
 * archive/tar_entries.h - a blocking iterator over a tar archive's entries, which can extract
 * individual files.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "archive/unpack.h"

struct archive_entry;

/* The strings and the header are valid until the next entry. */
struct dc_tar_entry {
    const char *path;    /* As stored in the archive, not normalised. */
    const char *symlink; /* The symlink's target, or NULL. */
    /* For a hard link, the earlier entry with the contents. Otherwise NULL. */
    const char *hard_link;
    uint32_t mode; /* Like st_mode. A hard link has no type bits. */
    int64_t uid, gid, size, modified_s;
    struct archive_entry *header; /* The same entry, with its attributes and ACLs. */
    /*
     * The offsets of its first header and of its data in the input. At the end, `header_at` is
     * that of the end marker.
     */
    uint64_t header_at, data_at;
};

struct dc_tar_entries;

/*
 * Opens an archive. input is borrowed, and its errors are passed through. A malformed archive
 * fails with DC_CORRUPT.
 */
int dc_tar_entries_open(const struct unpack_input *input, struct dc_tar_entries **ret,
                        struct dc_err *err);
/* Usable with DC_AUTO(). *t may be NULL. */
void dc_tar_entries_close(struct dc_tar_entries **t);
/* Reads the next entry. ret->path is NULL at the end. */
int dc_tar_entries_next(struct dc_tar_entries *t, struct dc_tar_entry *ret, struct dc_err *err);
/*
 * Reads the next piece of the current entry's contents, and its offset. *ret_len is 0 at the
 * end.
 */
int dc_tar_entries_read(struct dc_tar_entries *t, const void **ret, size_t *ret_len,
                        uint64_t *ret_off, struct dc_err *err);
/* Writes the current entry's contents into an empty file, preserving holes. */
int dc_tar_entries_save(struct dc_tar_entries *t, int fd, struct dc_err *err);

/* Passes every piece that is read or saved to `observer`, including the empty last one. */
typedef void dc_tar_observer_fn(void *arg, const void *data, size_t len, uint64_t off);
void dc_tar_entries_observe(struct dc_tar_entries *t, dc_tar_observer_fn *observer, void *arg);

/* Returns st_mode. libarchive puts an ACL's group entry in place of its mask. */
uint32_t dc_tar_get_mode(struct archive_entry *e);
