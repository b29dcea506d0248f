// SPDX-License-Identifier: Apache-2.0
/* push/disk_file.c - reads a disk or file tree sequentially in one of the export formats. */
#include "push/disk_file.h"

#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "export/digest_file.h"
#include "format/format.h"

/* One piece is sent while the next one is compressed. */
#define REREADER_SLOTS 2

void dc_piece_cursor_set(struct dc_piece_cursor *c, const struct dc_piece *p, uint64_t number)
{
    *c = (struct dc_piece_cursor){.data = p->data, .left = p->len, .position.at = number};
}

size_t dc_piece_cursor_read(struct dc_piece_cursor *c, void *to, size_t cap)
{
    const size_t len = DC_MIN(cap, c->left);

    if (len == 0)
        return 0;
    memcpy(to, c->data, len);
    c->data += len;
    c->left -= len;
    c->position.skip += len;
    if (c->left == 0)
        c->position = (struct dc_file_position){.at = c->position.at + 1};
    return len;
}

int dc_disk_file_open(const char *path, const struct dc_tree_opener *opener,
                      enum dc_export_format format, enum dc_push_content content,
                      const struct dc_export_cancel_hook *watch, struct dc_disk_file *ret,
                      struct dc_err *err)
{
    struct dc_disk_file f = {.format = format};

    if (dc_exported_init(&f.disk, err) != 0 ||
        (content == DC_PUSH_IMAGE ? dc_export_disk_open_image : dc_export_disk_open)(
            path, opener, watch, &f.disk.disk, err) != 0)
        return -1;
    if (strcmp(path, ".") == 0) /* A sandboxed process sees its source as ".". */
        path = "the source";
    bool has_tree = f.disk.disk.tree;
    if (content != DC_PUSH_ANY && has_tree != (content == DC_PUSH_TREE))
        (void)dc_fail(err, DC_PRECONDITION, 0, "%s is %s; expected the format %s", path,
                      has_tree ? "a directory of files" : "a disk",
                      has_tree ? "tar, tar.gz or tar.zst" : "raw, qcow2, gzip or zstd");
    else if (has_tree && format == DC_EXPORT_QCOW2)
        (void)dc_fail(err, DC_PRECONDITION, 0, "%s is a directory of files, not a disk", path);
    else if (f.disk.disk.size == 0)
        (void)dc_fail(err, DC_CORRUPT, 0, "%s is empty", path);
    if (err->kind != DC_OK) {
        dc_exported_close(&f.disk);
        return -1;
    }
    *ret = f;
    return 0;
}

int dc_disk_file_check_unambiguous(const struct dc_disk_file *f, struct dc_err *err)
{
    const struct dc_export_disk *disk = &f->disk.disk;
    uint8_t head[DC_IMAGE_HEAD_BYTES], tail[DC_IMAGE_TAIL_BYTES];
    const size_t len = (size_t)DC_MIN(disk->size, sizeof head);
    const bool has_tail = disk->size > sizeof tail;
    struct dc_source_info info = {0};

    if (disk->tree || f->format == DC_EXPORT_QCOW2)
        return 0;
    if (dc_export_disk_read_isolated(disk, 0, head, len, err) != 0 ||
        (has_tail && dc_export_disk_read_isolated(disk, disk->size - sizeof tail, tail,
                                                  sizeof tail, err) != 0))
        return -1;
    dc_format_recognise(head, len, &info);
    const bool begins_raw = strcmp(info.format, "raw") == 0;

    if (begins_raw &&
        (!has_tail || dc_trailer_check(tail, disk->size, &(struct dc_err){0}) == 0))
        return 0;
    return dc_with_problem(
        err, AMBIGUOUS_DISK,
        dc_fail(err, DC_PRECONDITION, 0,
                "the raw disk %s%s, so it would be misread when it is restored",
                begins_raw ? "ends like an image or archive" : "begins like the format ",
                begins_raw ? "" : info.format));
}

int dc_disk_file_start_compressors(struct dc_disk_file *f, unsigned threads, struct dc_err *err)
{
    const uint64_t pieces = dc_exported_piece_count(&f->disk, f->format);

    if (pieces == 0)
        return 0;
    if (dc_compressors_new(&f->disk, f->format, threads, &f->compressors, err) != 0)
        return -1;
    f->pieces = (struct dc_piece_queue){.compressors = f->compressors,
                                        .n_slots = dc_compressors_count_slots(f->compressors)};
    dc_piece_queue_start(&f->pieces, 0, pieces);
    return 0;
}

void dc_disk_file_close(struct dc_disk_file *f)
{
    dc_piece_queue_done(&f->pieces);
    dc_compressors_free(f->compressors);
    if (f->disk.disk.size > 0)
        dc_exported_close(&f->disk);
    *f = (struct dc_disk_file){0};
}

uint64_t dc_disk_file_max_size(const struct dc_disk_file *f)
{
    uint64_t pieces = dc_exported_piece_count(&f->disk, f->format), size = f->disk.disk.size;

    if (f->disk.cuts.blocks > 0)
        return size + pieces * (DC_PACKING_MAX - DC_PACKING_PIECE);
    if (pieces > 0)
        return pieces * DC_PACKING_MAX;
    /* Allow for the qcow2 metadata. */
    return f->format == DC_EXPORT_RAW ? size : size + size / 1024 + DC_MIB;
}

uint64_t dc_disk_file_progress(const void *arg)
{
    const struct dc_disk_file *f = arg;
    uint64_t size = f->disk.disk.size;

    if (f->compressors)
        return dc_exported_piece_start(&f->disk, f->cursor.position.at);
    uint64_t file = dc_exported_size(&f->disk, f->format);
    return (uint64_t)((double)size * ((double)f->at / (double)file));
}

static int read_packed(struct dc_disk_file *f, void *to, size_t cap, size_t *ret,
                       struct dc_err *err)
{
    const struct dc_piece *p = NULL;

    if (f->cursor.left == 0 && dc_piece_queue_take(&f->pieces, &p, err) != 0)
        return -1;
    if (p)
        dc_piece_cursor_set(&f->cursor, p, p->number);
    *ret = dc_piece_cursor_read(&f->cursor, to, cap);
    return 0;
}

/* Reads from an uncompressed format and advances *at. */
static int read_plain(const struct dc_disk_file *f, uint64_t *at, void *to, size_t cap,
                      size_t *ret, struct dc_err *err)
{
    struct dc_export_piece p;

    if (dc_exported_read(&f->disk, f->format, *at, cap, to, cap, &p, err) != 0)
        return -1;
    memmove((char *)to + p.zeros, to, p.len);
    memset(to, 0, (size_t)p.zeros);
    *ret = (size_t)p.zeros + p.len;
    *at += *ret;
    return 0;
}

int dc_disk_file_begin(struct dc_disk_file *f, const struct dc_export_cancel_hook *watch,
                       struct dc_err *err)
{
    return f->format == DC_EXPORT_QCOW2 ? dc_exported_map_data(&f->disk, watch, err) : 0;
}

int dc_disk_file_read(void *arg, const struct dc_export_cancel_hook *watch, void *to,
                      size_t cap, size_t *ret, struct dc_err *err)
{
    struct dc_disk_file *f = arg;

    if (dc_disk_file_begin(f, watch, err) != 0 ||
        (f->compressors ? read_packed(f, to, cap, ret, err)
                        : read_plain(f, &f->at, to, cap, ret, err)) != 0)
        return -1;
    return *ret > 0 ? 0 : dc_export_disk_check_unchanged(&f->disk.disk, err);
}

struct dc_file_position dc_disk_file_position(const void *arg)
{
    const struct dc_disk_file *f = arg;

    return f->compressors ? f->cursor.position : (struct dc_file_position){.at = f->at};
}

/* --- Re-reading a part --- */

int dc_fail_disk_changed(struct dc_err *err)
{
    return dc_fail(err, DC_CHANGED, 0, "the disk was modified while it was exported");
}

int dc_part_rereader_begin(struct dc_part_rereader *r, const struct dc_part *part,
                           struct dc_err *err)
{
    const struct dc_disk_file *f = r->file;

    r->at = part->position.at;
    r->skip = part->position.skip;
    r->cursor.left = 0;
    if (!r->pieces.compressors)
        r->pieces = (struct dc_piece_queue){
            .compressors = f->compressors, .n_slots = REREADER_SLOTS, .only = r->only};
    if (f->compressors)
        dc_piece_queue_start(&r->pieces, r->at, dc_exported_piece_count(&f->disk, f->format));
    dc_digest_free(dc_steal(r->digest));
    return dc_digest_new("sha256", &r->digest, err);
}

static int recompress_next_piece(struct dc_part_rereader *r, struct dc_err *err)
{
    const struct dc_piece *p = NULL;

    if (dc_piece_queue_take(&r->pieces, &p, err) != 0)
        return -1;
    if (!p || p->len <= r->skip)
        return dc_fail_disk_changed(err);
    r->cursor = (struct dc_piece_cursor){.data = p->data + r->skip, .left = p->len - r->skip};
    r->skip = 0;
    return 0;
}

/*
 * Empty pieces compress to a few bytes, so read several per call, but not so many that the loop
 * thread stalls.
 */
int dc_part_rereader_next(struct dc_part_rereader *r, void *to, size_t cap, size_t *ret,
                          struct dc_err *err)
{
    enum { MAX_PIECES = 32 };

    *ret = 0;
    for (unsigned i = 0; i < MAX_PIECES && *ret < cap; i++) {
        if (r->cursor.left == 0 && recompress_next_piece(r, err) != 0)
            return -1;
        *ret += dc_piece_cursor_read(&r->cursor, (char *)to + *ret, cap - *ret);
    }
    return 0;
}

int dc_part_rereader_read(struct dc_part_rereader *r, const struct dc_part *part, uint64_t at,
                          void *to, size_t cap, size_t *ret, struct dc_err *err)
{
    char digest[DC_DIGEST_TEXT];

    if ((at == 0 && dc_part_rereader_begin(r, part, err) != 0) ||
        (r->file->compressors ? dc_part_rereader_next(r, to, cap, ret, err)
                              : read_plain(r->file, &r->at, to, cap, ret, err)) != 0 ||
        dc_digest_add(r->digest, to, *ret, err) != 0)
        return -1;
    if (*ret > 0 && at + *ret < part->len)
        return 0;
    if (dc_digest_finish(r->digest, digest, err) != 0)
        return -1;
    return strcmp(digest, part->digest) == 0 ? 0 : dc_fail_disk_changed(err);
}

void dc_part_rereader_done(struct dc_part_rereader *r)
{
    dc_piece_queue_done(&r->pieces);
    dc_digest_free(r->digest);
    *r = (struct dc_part_rereader){0};
}
