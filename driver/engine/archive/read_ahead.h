// SPDX-License-Identifier: Apache-2.0
/*
 * archive/read_ahead.h - loads the next files of a tree into the kernel's caches, so that a
 * reader of many small files does not wait for the storage once for each.
 *
 * The reader announces files in the order in which it will need them, at most READ_AHEAD_FILES
 * before it does. It still opens, reads and checks every file itself, so errors are ignored
 * here. Symlinks are not followed, and FIFOs and devices are not opened.
 *
 * One thread owns the object. Every function accepts NULL, which means no read-ahead.
 */
#pragma once
#include <sys/stat.h>

#include "archive/plain_files.h"
#include "archive/safe_paths.h"
#include "base/num.h"

/* With READ_AHEAD_FILE_BYTES, this limits the data that waits in the page cache to 32 MiB. */
#define READ_AHEAD_FILES 128u
/* The kernel's own read-ahead serves the rest of a larger file. */
#define READ_AHEAD_FILE_BYTES (256 * DC_KIB)
/* Each has at most five descriptors open. */
#define READ_AHEAD_THREADS 8u

enum read_ahead_mode {
    READ_AHEAD_NONE,
    READ_AHEAD_METADATA, /* Inodes, and the first names in directories. Opens no other file. */
    READ_AHEAD_CONTENTS, /* Also the start of each regular file, up to its first hole. */
};

struct read_ahead;

/* Borrows the descriptor of `root`. Returns NULL for READ_AHEAD_NONE, or without memory. */
struct read_ahead *read_ahead_new(const struct tree *root, enum read_ahead_mode mode);
/* Drops the remaining files, and waits for those that are being loaded. */
void read_ahead_free_at(struct read_ahead **r);

/*
 * Announces the file at `path`, such as "./a/b". Never waits: if the threads fall behind by
 * READ_AHEAD_FILES, the oldest file is dropped, since the reader has reached it.
 */
void read_ahead_add(struct read_ahead *r, const char *path);
/* Files are loaded in batches. This starts an incomplete one, if no more files follow soon. */
void read_ahead_flush(struct read_ahead *r);

/*
 * Returns what is known about the attributes of this version of an announced file.
 * In a sandbox, this asks the parent about all announced files at once. Elsewhere, reading a
 * file's attributes is cheap, and they stay unknown.
 */
enum file_attributes read_ahead_find_attributes(struct read_ahead *r, const char *path,
                                                const struct stat *st);
