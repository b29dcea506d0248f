// SPDX-License-Identifier: Apache-2.0
/*
 * chain/table.h - the table beside a backup's index. It records what the backup is, and each
 * file as the source's file system showed it.
 *
 *   head | files | pages | blocks
 *
 * The head is text, and gives the length and checksum of the three sections. `files` consists
 * of pages, which are zstd frames with the entries in archive order. `pages` and `blocks` are
 * one frame each, and locate a file in the table and in the backup. An encrypted table is all
 * this in an age file. See "Table of files" in reference/backup-format.md.
 */
#pragma once
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/text/buf.h"
#include "base/volume/volume_content.h"

enum dc_backup_kind {
    DC_BACKUP_RAW_DISK, /* Restored byte for byte, whatever its first bytes look like. */
    DC_BACKUP_IMAGE,    /* An image file, such as qcow2, which a restore converts. */
    DC_BACKUP_FILES,    /* A tar archive. */
};

struct dc_backup_record {
    enum dc_backup_kind kind;
    bool is_gzip;  /* Otherwise zstd. */
    uint64_t size; /* Uncompressed bytes. */
    /* For files. The root counts. Each further name of a hard-linked file is only an entry. */
    uint64_t entries, inodes;
    /* The bytes that restored files, directories and attributes take in blocks of 4 KiB. */
    uint64_t space;
    /* The source was a directory with only disk.img. */
    bool has_disk_file;
    struct dc_file_stat file, directory;
};

/* Where a backup's contents come from. The IDs are hashes, and are 0 if they are unknown. */
struct dc_capture {
    /* No later than the moment at which the contents were captured, in seconds since 1970. */
    int64_t time;
    uint64_t source;   /* The storage that the workload writes to. */
    uint64_t snapshot; /* The CSI snapshot that was read. */
    uint64_t reader;   /* What decides the bytes of a tar header, apart from its file. */
    /* The number of pieces in each block of a tar archive. */
    uint32_t block_pieces;
    /* Selects the data that this backup has read although it seemed unchanged. */
    uint32_t turn;
};

enum dc_table_section { DC_TABLE_FILES, DC_TABLE_PAGES, DC_TABLE_BLOCKS, DC_TABLE_SECTIONS };

struct dc_table_head {
    char index_sha256[DC_SHA256_HEX]; /* Of the index that the table belongs to, as stored. */
    struct dc_backup_record record;
    struct dc_capture capture; /* Stored only if its source is known. */
    /* `files` and `pages` are empty for a disk, and if there were too many files to list. */
    struct {
        uint64_t len;
        char sha256[DC_SHA256_HEX];
    } sections[DC_TABLE_SECTIONS];
};

#define DC_TABLE_HEAD_MAX (4 * DC_KIB)
/* The first bytes of a stored table that suffice to read its head, even if it is encrypted. */
#define DC_TABLE_HEAD_STORED (68 * DC_KIB)
/* A page ends with the entry that takes it to this many uncompressed bytes. */
#define DC_TABLE_PAGE      (64 * DC_KIB)
#define DC_TABLE_ENTRY_MAX (2 * PATH_MAX + 256)
#define DC_TABLE_PAGE_MAX  (DC_TABLE_PAGE + DC_TABLE_ENTRY_MAX)

struct dc_table_entry {
    const char *path; /* Relative to the root, which is "". */
    const char *link; /* The target of a symbolic link, the path of a hard link's, or "". */
    bool is_hard_link;
    uint32_t mode; /* st_mode, with the type. With an ACL, the group bits are its mask. */
    uint32_t uid, gid;
    uint64_t size;   /* 0 unless it is a regular file. */
    uint64_t device; /* st_rdev of a device node. */
    uint64_t inode;
    int64_t mtime_s, ctime_s;
    uint32_t mtime_ns, ctime_ns;
    /* Checksums that are 0 for none. A hard link has none. See archive/file_record.h. */
    uint64_t content, access_acl, default_acl, attributes;
    uint64_t archive_bytes; /* The length of its header, data and padding in the archive. */
    uint64_t space;         /* Its share of the record's `space`. */
    /* Both are 0 if a later backup must read the file again. See archive/member_list.h. */
    uint32_t header_bytes;
    uint64_t fingerprint;
};

/* Appends the head's text. */
int dc_table_head_write(const struct dc_table_head *h, struct dc_buf *ret, struct dc_err *err);
/*
 * Parses the head at the start of `text`, which is NUL-terminated, and returns its length.
 * Fails with DC_UNSUPPORTED for a newer version, and otherwise with DC_CORRUPT.
 */
int dc_table_head_parse(const char *text, struct dc_table_head *ret, size_t *ret_len,
                        struct dc_err *err);

/* Append an unsigned LEB128 number, or an entry. A failure shows in to->failed. */
void dc_table_add_number(struct dc_buf *to, uint64_t n);
void dc_table_add_entry(struct dc_buf *to, const struct dc_table_entry *e);
/*
 * Parse the number, path or entry at *at, and advance it. Strings point into the input.
 * They return false if the input is malformed.
 */
bool dc_table_take_number(const char **at, const char *end, uint64_t *ret);
bool dc_table_take_path(const char **at, const char *end, const char **ret);
bool dc_table_take_entry(const char **at, const char *end, struct dc_table_entry *ret);

/* Compares paths by component, which is the order of entries. */
int dc_table_compare_paths(const char *a, const char *b);

/* Fails with DC_CORRUPT, and gives `what` as the cause. */
int dc_table_fail_damaged(const char *what, struct dc_err *err);
