// SPDX-License-Identifier: Apache-2.0
/* wrapper/files.h - the files of an archive, one after the other. */
#pragma once
#include "decode/tar_reader.h"
#include "wrapper/reader.h"
#include "wrapper/wrapper.h"
#include "wrapper/zip.h"

struct wrapper_files {
    bool zip;
    uint64_t next; /* where the content of the last one ends */
    struct dc_tar tar;

    /* For a zip. By range, the directory at its end lists the files; in a stream, each has a header in front. */
    enum {
        ZIP_BEGIN,     /* nothing has been read yet */
        ZIP_TAIL,      /* reading the end record, which has the place of the directory */
        ZIP_TAIL64,    /* reading the Zip64 end record, which large archives have */
        ZIP_DIRECTORY, /* reading the directory */
        ZIP_LOCATED,   /* reading the local header in front of the disk */
        ZIP_FILES,     /* in a stream: reading local headers */
    } at;
    struct zip_directory directory;
    uint8_t *bytes; /* the header that is being read; room for ZIP_HEADER_MOST */
    size_t have;
    bool is_unsized; /* in a stream: the last file has its sizes behind it */
    struct zip_unsized unsized;
};

/*
 * Find the next regular file. SPAN: *ret is the caller's. In a zip that is read by range, its `off` is the offset of the
 * local header; files_locate() replaces it with that of the content.
 */
enum dc_pull files_next(struct wrapper_files *f, struct wrapper_reader *r,
                        struct dc_wrapped *ret, struct dc_err *err);
/* Find the start of the content behind the local header, whose length the directory does not tell. */
enum dc_pull files_locate(struct wrapper_files *f, struct wrapper_reader *r,
                          struct dc_wrapped *disk, struct dc_err *err);
void files_done(struct wrapper_files *f);
