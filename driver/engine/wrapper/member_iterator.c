// SPDX-License-Identifier: Apache-2.0
/* wrapper/member_iterator.c - iterates over the files in a tar or zip. */
#include "wrapper/member_iterator.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"

#define GZIP_FRAME 18u /* A gzip header (10 bytes) and trailer (8 bytes). See RFC 1952. */

/* Skips the rest of the current file, if its size is known. */
static void skip_sized_content(const struct wrapper_files *f, struct wrapper_reader *r)
{
    if (f->next > r->at + r->skip)
        reader_skip(r, f->next - r->at - r->skip);
}

/* --- tar --- */

static void describe_tar_member(struct dc_tar *t, uint64_t off, struct dc_archive_member *ret)
{
    memcpy(ret->name, t->path, sizeof ret->name);
    ret->off = off;
    ret->stored = ret->bytes = t->left;
    if (t->sparse.kind != DC_TAR_DENSE) {
        ret->sparse = t->sparse;
        ret->bytes = t->sparse.bytes;
        t->sparse = (struct dc_tar_sparse){0};
    }
    t->left = 0; /* The caller reads or skips the content. */
}

static enum dc_pull next_tar_member(struct wrapper_files *f, struct wrapper_reader *r,
                                    struct dc_archive_member *ret, struct dc_err *err)
{
    skip_sized_content(f, r);
    f->tar.accepts_sparse = true;
    while (!f->tar.ended) {
        const uint8_t *data = NULL;
        size_t len = 0, used = 0;
        enum dc_pull got = reader_peek(r, &data, &len, err);

        if (got == DC_PULL_END && (reader_is_truncated(r) || !dc_tar_is_complete(&f->tar))) {
            (void)dc_fail(err, DC_CORRUPT, 0, "the tar ends inside %.200s",
                          f->tar.path[0] ? f->tar.path : "a header");
            return DC_PULL_FAIL;
        }
        if (got != DC_PULL_SPAN)
            return got;
        enum dc_tar_event is = dc_tar_read(&f->tar, data, len, &used, err);
        if (is == DC_TAR_FAIL)
            return DC_PULL_FAIL;
        reader_consume(r, used);
        if (is == DC_TAR_ENTRY && f->tar.type == DC_TAR_FILE) {
            describe_tar_member(&f->tar, r->at, ret);
            f->next = ret->off + ret->stored;
            return DC_PULL_SPAN;
        }
    }
    return DC_PULL_END;
}

/* --- zip --- */

static enum dc_pull fail_truncated_zip(struct dc_err *err)
{
    (void)dc_fail(err, DC_CORRUPT, 0, "the zip ends too early");
    return DC_PULL_FAIL;
}

/* Reads the zip's end records and seeks to the central directory. */
static enum dc_pull find_directory(struct wrapper_files *f, struct wrapper_reader *r,
                                   struct dc_err *err)
{
    size_t tail = (size_t)DC_MIN(r->total, (uint64_t)ZIP_TAIL_BYTES);
    enum dc_pull got;

    if (f->at == ZIP_BEGIN) {
        if (reader_seek(r, r->total - tail, err) != 0)
            return DC_PULL_FAIL;
        f->at = ZIP_TAIL;
    }
    if (f->at == ZIP_TAIL) {
        got = reader_collect(r, f->bytes, tail, &f->have, err);
        if (got != DC_PULL_SPAN)
            return got == DC_PULL_END ? fail_truncated_zip(err) : got;
        if (zip_tail_parse(f->bytes, tail, &f->directory, err) != 0)
            return DC_PULL_FAIL;
        f->have = 0;
        f->at = ZIP_TAIL64;
        if (f->directory.end64 > 0 && reader_seek(r, f->directory.end64, err) != 0)
            return DC_PULL_FAIL;
    }
    if (f->directory.end64 > 0) {
        got = reader_collect(r, f->bytes, ZIP_END64_BYTES, &f->have, err);
        if (got != DC_PULL_SPAN)
            return got == DC_PULL_END ? fail_truncated_zip(err) : got;
        if (zip_end64_parse(f->bytes, &f->directory, err) != 0)
            return DC_PULL_FAIL;
    }
    f->have = 0;
    f->at = ZIP_DIRECTORY;
    return reader_seek(r, f->directory.off, err) == 0 ? DC_PULL_SPAN : DC_PULL_FAIL;
}

/* Reads the next file's complete header. Returns DC_PULL_END if there are no more files. */
static enum dc_pull read_header(struct wrapper_files *f, struct wrapper_reader *r,
                                struct dc_err *err)
{
    enum dc_pull got = reader_collect(r, f->bytes, 4, &f->have, err);

    if (got != DC_PULL_SPAN)
        return got;
    bool local = f->at == ZIP_FILES;
    /* Marks a split zip (APPNOTE 8.5.3). */
    if (local && r->at == 4 && memcmp(f->bytes, "PK\7\10", 4) == 0) {
        (void)dc_fail(err, DC_UNSUPPORTED, 0, ZIP_IN_PARTS);
        return DC_PULL_FAIL;
    }
    if (zip_record_of(f->bytes) != (local ? ZIP_LOCAL : ZIP_CENTRAL))
        return DC_PULL_END;
    got =
        reader_collect(r, f->bytes, local ? ZIP_LOCAL_BYTES : ZIP_CENTRAL_BYTES, &f->have, err);
    if (got == DC_PULL_SPAN)
        got = reader_collect(r, f->bytes, zip_record_bytes(f->bytes), &f->have, err);
    return got == DC_PULL_END ? fail_truncated_zip(err) : got;
}

static void describe_zip_member(const struct zip_file *z, uint64_t off,
                                struct dc_archive_member *ret)
{
    *ret = (struct dc_archive_member){.off = off,
                                      .zipped = true,
                                      .deflated = z->method == ZIP_DEFLATED,
                                      .codec = zip_find_codec(z->method),
                                      .unsized = z->unsized};
    memcpy(ret->name, z->name, sizeof ret->name);
    if (!z->unsized) {
        ret->stored = ret->bytes = z->stored;
        ret->unpacked = z->bytes;
        ret->crc = z->crc;
    }
    if (ret->deflated)
        ret->bytes += GZIP_FRAME;
    if (z->encrypted)
        ret->unsupported_reason = "encrypted; unpack it first with: 7z x";
    else if (z->method != ZIP_STORED && !ret->deflated && !ret->codec)
        ret->unsupported_reason =
            "compressed with an unsupported method; unpack it first with: 7z x";
}

static int parse_zip_header(struct wrapper_files *f, const struct wrapper_reader *r,
                            bool *ret_file, struct dc_archive_member *ret, struct dc_err *err)
{
    struct zip_file z = {0};

    f->have = 0;
    if (zip_record_parse(f->bytes, &z, err) != 0)
        return -1;
    describe_zip_member(&z, f->at == ZIP_FILES ? r->at : z.header, ret);
    f->next = f->at == ZIP_FILES ? ret->off + ret->stored : 0;
    *ret_file = !z.name[0] || z.name[strlen(z.name) - 1] != '/';
    f->is_unsized = z.unsized;
    f->unsized = (struct zip_unsized){0};
    return 0;
}

/* Skips to the next header. Even a directory entry may have content. */
static enum dc_pull skip_content(struct wrapper_files *f, struct wrapper_reader *r,
                                 struct dc_err *err)
{
    enum dc_pull got = DC_PULL_SPAN;
    size_t len = 0;

    skip_sized_content(f, r);
    if (!f->is_unsized)
        return got;
    while (got == DC_PULL_SPAN)
        got = zip_unsized_read(&f->unsized, r, NULL, SIZE_MAX, &len, err);
    if (got != DC_PULL_END)
        return got;
    f->is_unsized = false;
    f->have = f->unsized.n_held;
    memcpy(f->bytes, f->unsized.held, f->have);
    return DC_PULL_SPAN;
}

static enum dc_pull next_zip_member(struct wrapper_files *f, struct wrapper_reader *r,
                                    struct dc_archive_member *ret, struct dc_err *err)
{
    enum dc_pull got = DC_PULL_SPAN;
    bool file = false;

    if (!f->bytes)
        f->bytes = malloc(ZIP_HEADER_MAX);
    if (!f->bytes) {
        (void)dc_fail(err, DC_NO_MEMORY, 0, "directory of a zip");
        return DC_PULL_FAIL;
    }
    if (f->at == ZIP_BEGIN && r->total == 0)
        f->at = ZIP_FILES;
    if (f->at < ZIP_DIRECTORY)
        got = find_directory(f, r, err);
    while (got == DC_PULL_SPAN && !file) {
        got = skip_content(f, r, err);
        if (got == DC_PULL_SPAN)
            got = read_header(f, r, err);
        if (got == DC_PULL_SPAN && parse_zip_header(f, r, &file, ret, err) != 0)
            got = DC_PULL_FAIL;
    }
    return got;
}

enum dc_pull files_locate(struct wrapper_files *f, struct wrapper_reader *r,
                          struct dc_archive_member *disk, struct dc_err *err)
{
    if (f->at != ZIP_DIRECTORY && f->at != ZIP_LOCATED)
        return DC_PULL_SPAN;
    if (f->at == ZIP_DIRECTORY && reader_seek(r, disk->off, err) != 0)
        return DC_PULL_FAIL;
    if (f->at == ZIP_DIRECTORY)
        f->have = 0;
    f->at = ZIP_LOCATED;
    enum dc_pull got = reader_collect(r, f->bytes, ZIP_LOCAL_BYTES, &f->have, err);
    if (got != DC_PULL_SPAN)
        return got == DC_PULL_END ? fail_truncated_zip(err) : got;
    if (zip_record_of(f->bytes) != ZIP_LOCAL) {
        (void)dc_fail(err, DC_CORRUPT, 0, "the zip has no file where %.200s should be",
                      disk->name);
        return DC_PULL_FAIL;
    }
    disk->off += zip_record_bytes(f->bytes);
    return DC_PULL_SPAN;
}

/* --- Common entry points --- */

enum dc_pull files_next(struct wrapper_files *f, struct wrapper_reader *r,
                        struct dc_archive_member *ret, struct dc_err *err)
{
    return (f->zip ? next_zip_member : next_tar_member)(f, r, ret, err);
}

void files_done(struct wrapper_files *f)
{
    dc_tar_done(&f->tar);
    free(f->bytes);
    f->bytes = NULL;
}
