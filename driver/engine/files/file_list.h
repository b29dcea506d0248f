// SPDX-License-Identifier: Apache-2.0
/*
 * files/file_list.h - the files that are taken of a source, in the order in which it lists them.
 *
 * A list is written once and then only read, by any thread. Its first 4 MiB are in memory; a longer one is in a file without a name.
 */
#pragma once
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "base/text/buf.h"
#include "decant/source.h"
#include "registry/manifest.h"

#define FILE_LIST_MAX     10000000u
#define FILE_VERSION_SIZE 256

enum file_kind {
    FILE_REGULAR,
    FILE_DIRECTORY, /* that is made even if nothing is in it */
    FILE_TEXT,      /* part of a layout, not of the source: its content is its version */
    FILE_INDEX, /* the same, with content that its lister makes from the entries before it */
};

static inline bool file_is_of_layout(enum file_kind kind)
{
    return kind == FILE_TEXT || kind == FILE_INDEX;
}

/* The strings are borrowed. */
struct file_entry {
    enum file_kind kind;
    uint64_t size;
    const char *
        path; /* below the target; of a directory with a slash at its end, until it is in a list */
    size_t name_at;      /* where in path the source's name for it begins */
    const char *version; /* for its lister; "": none */
    const char *
        digest; /* "ALGORITHM:HEX" of base/crypto/digest.h or base/crypto/crc.h, "git:HEX" of a blob; "": none */
};

struct file_list {
    const char *const *include, *const *exclude;
    uint64_t included, excluded; /* a bit for each pattern that has matched */
    uint64_t offered;            /* files of the source, taken or not */
    uint64_t entries, files, bytes;
    uint64_t folders;           /* one counts again if the list comes back to it */
    char last_folder[PATH_MAX]; /* of the last entry, with a slash at its end */
    struct dc_digest *digest;
    struct dc_buf largest; /* the record of the largest file; empty: none has a byte */
    uint64_t largest_bytes;
    /* Layers that are tar archives, from the lowest up. What is in them is not in the list, and shows when they are unpacked. */
    struct dc_oci_blob *archives;
    size_t n_archives;
    uint64_t archive_bytes; /* as served */
    bool is_image;          /* they replace and delete what those below have */

    int dir, spool; /* borrowed, -1: none; -1: not needed so far */
    struct dc_buf held;
    uint64_t length;  /* of all records */
    bool only_counts; /* the records are not kept */
};

/* dir: for what does not fit into memory; -1: a list that long is only counted. spec is borrowed. */
int file_list_init(struct file_list *l, const struct dc_source_spec *spec, int dir,
                   struct dc_err *err);
void file_list_done(struct file_list *l); /* a zeroed one is allowed */

/* Unless the patterns leave it out. DC_BAD_INPUT: its name is no path. DC_UNSUPPORTED: there are too many. */
int file_list_add(struct file_list *l, const struct file_entry *e, struct dc_err *err);
/* Unless a pattern to exclude matches name, as that of a file or of a folder; name NULL: it has none. */
int file_list_add_archive(struct file_list *l, const char *name, const char *digest,
                          uint64_t bytes, struct dc_err *err);
/* Whether such a pattern matches. */
bool file_list_excludes_archive(const struct file_list *l, const char *name);
/* Whether the patterns take this name. */
bool file_list_takes(const struct file_list *l, const char *name);
/* DC_NOT_FOUND: there are no files, or a pattern has matched none. */
int file_list_check_patterns(const struct file_list *l, struct dc_err *err);
/* Also of a list that only counts. *ret is valid until the list changes. False: no file has a byte. */
bool file_list_find_largest(const struct file_list *l, struct file_entry *ret);
/* No more entries come. ret: the same for the same entries. */
int file_list_end(struct file_list *l, char ret[DC_DIGEST_TEXT], struct dc_err *err);

/* --- Reading. A position is that of a record in the list; the first is 0, and `length` is behind the last. --- */

#define FILE_RECORD_MAX (16 + PATH_MAX + FILE_VERSION_SIZE + DC_DIGEST_TEXT)

/* Set list; the rest begins as zero. */
struct file_reader {
    const struct file_list *list;
    uint64_t from;
    size_t len;
    char buf[4 * FILE_RECORD_MAX];
};

/* The entry at *at, which moves to the next. *ret is valid until the next call. */
int file_reader_next(struct file_reader *r, uint64_t *at, struct file_entry *ret,
                     struct dc_err *err);
