// SPDX-License-Identifier: Apache-2.0
/*
 * archive/file_record.h - describes a file as an entry of a backup's table.
 *
 * It asks only the file system, and shares nothing with the code that writes or reads tar
 * headers and sparse maps, so that comparing records reveals their bugs.
 */
#pragma once
#include <sys/stat.h>

#include "chain/table.h"

#define DC_RECORD_BLOCK 4096u
/* The size of the buffer that these functions borrow. */
#define DC_RECORD_BUFFER (256 * DC_KIB)

struct dc_file_record {
    /* Complete once the contents are read, except for what concerns the archive. */
    struct dc_table_entry entry;
    struct stat stat;
    int fd;            /* Open for a regular file or a directory, and otherwise -1. */
    uint64_t at;       /* The contents are read up to here. */
    uint64_t data_end; /* The end of the data at `at`, if that is known. */
    uint64_t data;     /* The bytes before `at` that are not in holes, in whole blocks. */
    char link[PATH_MAX];
};

/*
 * Records the metadata of `name` in dir. `path` is borrowed, and is relative to the root, which
 * is "". Call dc_file_record_close() even after a failure.
 *
 * The checksums of attributes cover the `user.*` ones, and those of ACLs the kernel's format.
 */
int dc_file_record_open(int dir, const char *name, const char *path, char *buffer,
                        struct dc_file_record *ret, struct dc_err *err);
void dc_file_record_close(struct dc_file_record *r);

/* Returns whether the entry describes this version of this inode. */
bool dc_file_record_has_stat(const struct dc_table_entry *e, const struct stat *st);
/* Turns the archive's path "." into "", and "./a" into "a". */
const char *dc_file_record_get_path(const char *archive_path);
/* Makes the record a further name of `target`, which is borrowed. It then has no contents. */
void dc_file_record_set_hard_link(struct dc_file_record *r, const char *target);
/* Estimates the space that the file takes on ext4, once its contents are read. */
uint64_t dc_file_record_estimate_space(const struct dc_file_record *r, const char *name);

/*
 * Adds the next buffer of data to entry.content, skipping holes. Call it until `at` is
 * entry.size. The checksum is the low half of a dc_sum with blocks of DC_RECORD_BLOCK, so holes
 * and zeros are equal.
 */
int dc_file_record_read(struct dc_file_record *r, char *buffer, struct dc_err *err);

/* Returns what an attribute adds to its checksum. ACLs have the name of their attribute. */
uint64_t dc_file_record_hash_attribute(const char *name, const void *value, size_t len);

/*
 * Computes entry.content from data that need not be aligned to blocks. Initialise it to zero.
 */
struct dc_record_checksum {
    uint64_t sum;
    /* The block at `block_at`, of which the data has covered only a part so far. */
    bool has_block;
    uint64_t block_at;
    char block[DC_RECORD_BLOCK];
};

/* Offsets must ascend. Gaps are holes. */
void dc_record_checksum_add(struct dc_record_checksum *c, const void *data, size_t len,
                            uint64_t off);
/* Returns the checksum, and prepares for another file. */
uint64_t dc_record_checksum_finish(struct dc_record_checksum *c);
