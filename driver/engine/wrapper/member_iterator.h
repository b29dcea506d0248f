// SPDX-License-Identifier: Apache-2.0
/* wrapper/member_iterator.h - iterates over the files in a tar or zip. */
#pragma once
#include "decode/tar_reader.h"
#include "wrapper/archive_reader.h"
#include "wrapper/disk_in_archive.h"
#include "wrapper/zip.h"

struct wrapper_files {
    bool zip;
    uint64_t next; /* Archive offset where the current file's content ends. */
    struct dc_tar tar;

    /*
     * State of the zip parser. A seekable zip is listed from its central directory, and a
     * streamed one from the local headers.
     */
    enum {
        ZIP_BEGIN,     /* Nothing has been read yet. */
        ZIP_TAIL,      /* Reading the end record, which locates the central directory. */
        ZIP_TAIL64,    /* Reading the Zip64 end record of a large archive. */
        ZIP_DIRECTORY, /* Reading the central directory. */
        ZIP_LOCATED,   /* Reading the disk's local header. */
        ZIP_FILES,     /* Reading the local headers of a stream. */
    } at;
    struct zip_directory directory;
    uint8_t *bytes; /* Buffer of ZIP_HEADER_MAX bytes for the current header. */
    size_t have;
    bool is_unsized; /* The current file's sizes follow its content (streams only). */
    struct zip_unsized unsized;
};

/*
 * Finds the next regular file. On DC_PULL_SPAN, the caller owns `*ret`. In a seekable zip,
 * `ret->off` is the local header's offset until files_locate() is called.
 */
enum dc_pull files_next(struct wrapper_files *f, struct wrapper_reader *r,
                        struct dc_archive_member *ret, struct dc_err *err);
/*
 * Advances `disk->off` past a zip's local header, whose length the central directory does not
 * give.
 */
enum dc_pull files_locate(struct wrapper_files *f, struct wrapper_reader *r,
                          struct dc_archive_member *disk, struct dc_err *err);
void files_done(struct wrapper_files *f);
