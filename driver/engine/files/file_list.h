// SPDX-License-Identifier: Apache-2.0
/*
 * files/file_list.h - the files selected from a source, in listing order.
 *
 * A list is built once and may then be read by any thread. Up to 4 MiB are kept in memory. A
 * longer list goes to an unnamed temporary file.
 */
#pragma once
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "archive/spool.h"
#include "base/crypto/digest.h"
#include "base/text/buf.h"
#include "decant/source.h"
#include "registry/manifest.h"

#define FILE_LIST_MAX     10000000u
#define FILE_VERSION_SIZE 256
/* The size of a file that is being downloaded without a Content-Length. Never in a list. */
#define FILE_SIZE_UNKNOWN UINT64_MAX

enum file_kind {
    FILE_REGULAR,
    FILE_DIRECTORY, /* Created even if it is empty. */
    FILE_TEXT,      /* A generated file for a cache layout. Its content is in `version`. */
    /* A generated index of the preceding entries. The lister supplies its content. */
    FILE_INDEX,
};

static inline bool file_is_generated(enum file_kind kind)
{
    return kind == FILE_TEXT || kind == FILE_INDEX;
}

/* One entry of a file list. The strings are borrowed. */
struct file_entry {
    enum file_kind kind;
    uint64_t size;
    /*
     * Relative to the target. A directory's path ends with a slash, which file_list_add()
     * removes.
     */
    const char *path;
    size_t name_at;      /* Offset in `path` where the source's name for the file begins. */
    const char *version; /* Lister-specific version, or "". */
    /*
     * Expected checksum: "ALGORITHM:HEX" (base/crypto/digest.h or base/crypto/crc.h), "git:HEX"
     * for a git blob, or "".
     */
    const char *digest;
};

struct file_list {
    const char *const *include, *const *exclude;
    uint64_t included, excluded; /* One bit for each pattern that has matched. */
    uint64_t offered;            /* Files in the source, including those filtered out. */
    uint64_t entries, files, bytes;
    /* May overcount, if the list returns to a directory that it had left. */
    uint64_t directories;
    char last_directory[PATH_MAX]; /* Directory of the last entry, with a trailing slash. */
    struct dc_digest *digest;
    struct dc_buf largest; /* Record of the largest file. Empty if all files are empty. */
    uint64_t largest_bytes;
    /*
     * Layers that are tar archives, lowest first. Their files are not listed, and are known
     * only after unpacking.
     */
    struct dc_oci_blob *archives;
    size_t n_archives;
    uint64_t archive_bytes; /* Total download size of the archives. */
    /* The archives are image layers, which may replace and delete files of lower ones. */
    bool is_image;
    /* Some layers are tars, whose entries have modes. That includes tars with a single file. */
    bool has_tar_layers;

    struct spool records;
    uint64_t length;  /* Total size of all records. */
    bool only_counts; /* Entries are counted but not stored. */
};

/*
 * Creates an empty list, which borrows `spec`. A long list is stored in `dir`, or is only
 * counted if `dir` is -1.
 */
int file_list_init(struct file_list *l, const struct dc_source_spec *spec, int dir,
                   struct dc_err *err);
void file_list_done(struct file_list *l); /* Accepts a zeroed struct. */

/*
 * Adds an entry unless the patterns filter it out. Fails with DC_BAD_INPUT for an invalid path,
 * and with DC_UNSUPPORTED for too many files.
 */
int file_list_add(struct file_list *l, const struct file_entry *e, struct dc_err *err);
/*
 * Adds a tar layer unless an exclude pattern matches `name` as a file or directory. `name` may
 * be NULL.
 */
int file_list_add_archive(struct file_list *l, const char *name, const char *digest,
                          uint64_t bytes, struct dc_err *err);
/* Returns true if an exclude pattern matches the layer's name. */
bool file_list_excludes_archive(const struct file_list *l, const char *name);
static inline bool file_list_has_patterns(const struct file_list *l)
{
    return (l->include && l->include[0]) || (l->exclude && l->exclude[0]);
}
/* Returns true if the include and exclude patterns select `name`. */
bool file_list_selects(const struct file_list *l, const char *name);
/* Fails with DC_NOT_FOUND if no file is selected or if any pattern matched nothing. */
int file_list_check_patterns(const struct file_list *l, struct dc_err *err);
/*
 * Gets the largest file, even if entries are only counted. `*ret` is valid until the list
 * changes. Returns false if all files are empty.
 */
bool file_list_find_largest(const struct file_list *l, struct file_entry *ret);
/* Finishes the list, and stores a digest of its entries in `ret`. */
int file_list_end(struct file_list *l, char ret[DC_DIGEST_TEXT], struct dc_err *err);

/* --- Reading. A position is a record's byte offset, from 0 up to the list's `length`. --- */

#define FILE_RECORD_MAX (16 + PATH_MAX + FILE_VERSION_SIZE + DC_DIGEST_TEXT)

/* Set `list` and zero the other fields. */
struct file_reader {
    const struct file_list *list;
    struct spool_window window;
    char buf[4 * FILE_RECORD_MAX];
};

/* Reads the entry at `*at` and advances `*at`. `*ret` is valid until the next call. */
int file_reader_next(struct file_reader *r, uint64_t *at, struct file_entry *ret,
                     struct dc_err *err);
