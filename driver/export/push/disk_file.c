// SPDX-License-Identifier: Apache-2.0
/* push/disk_file.c - reads a disk or file tree sequentially in one of the export formats. */
#include "push/disk_file.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "export/digest_file.h"

struct dc_piece_sums {
    struct dc_age_sum_key key;
    uint8_t of_zeros[DC_AGE_KEY];
    char unpacked[DC_PACKING_PIECE];
};

int dc_disk_file_open(const char *path, const char *spill_dir, enum dc_export_format format,
                      enum dc_push_content content, const struct dc_export_cancel_hook *watch,
                      struct dc_disk_file *ret, struct dc_err *err)
{
    const struct dc_tree_opener opener = {.spill_dir = spill_dir};
    struct dc_disk_file f = {.format = format};

    if (dc_exported_init(&f.disk, err) != 0 ||
        (content == DC_PUSH_IMAGE ? dc_export_disk_open_image : dc_export_disk_open)(
            path, &opener, watch, &f.disk.disk, err) != 0)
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
    else if (dc_exported_piece_count(&f.disk, format) > 0 &&
             !(f.piece = malloc(DC_PACKING_MAX)))
        (void)dc_fail(err, DC_NO_MEMORY, 0, "export");
    if (err->kind != DC_OK) {
        dc_exported_close(&f.disk);
        return -1;
    }
    *ret = f;
    return 0;
}

void dc_disk_file_close(struct dc_disk_file *f)
{
    if (f->disk.disk.size > 0)
        dc_exported_close(&f->disk);
    free(f->piece);
    if (f->sums)
        explicit_bzero(&f->sums->key, sizeof f->sums->key);
    free(f->sums);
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

    if (f->piece)
        return dc_exported_piece_start(&f->disk, f->at);
    uint64_t file = dc_exported_size(&f->disk, f->format);
    return (uint64_t)((double)size * ((double)f->at / (double)file));
}

static int read_packed(struct dc_disk_file *f, void *to, size_t cap, size_t *ret,
                       struct dc_err *err)
{
    if (f->piece_used == f->piece_len) {
        f->piece_used = f->piece_len = 0;
        if (f->at == dc_exported_piece_count(&f->disk, f->format)) {
            *ret = 0;
            return 0;
        }
        if (dc_exported_read_piece(&f->disk, f->format, f->at++, f->piece, &f->piece_len,
                                   err) != 0)
            return -1;
    }
    *ret = DC_MIN(cap, f->piece_len - f->piece_used);
    memcpy(to, f->piece + f->piece_used, *ret);
    f->piece_used += *ret;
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
    char digest[DC_DIGEST_TEXT];

    if (!f->begun && f->format == DC_EXPORT_QCOW2 &&
        dc_exported_digest(&f->disk, DC_EXPORT_RAW, watch, digest, err) != 0)
        return -1;
    f->begun = true;
    return 0;
}

int dc_disk_file_read(void *arg, const struct dc_export_cancel_hook *watch, void *to,
                      size_t cap, size_t *ret, struct dc_err *err)
{
    struct dc_disk_file *f = arg;

    if (dc_disk_file_begin(f, watch, err) != 0 ||
        (f->piece ? read_packed(f, to, cap, ret, err)
                  : read_plain(f, &f->at, to, cap, ret, err)) != 0)
        return -1;
    return *ret > 0 ? 0 : dc_export_disk_check_unchanged(&f->disk.disk, err);
}

struct dc_file_position dc_disk_file_position(const void *arg)
{
    const struct dc_disk_file *f = arg;

    if (f->piece_used < f->piece_len)
        return (struct dc_file_position){f->at - 1, f->piece_used};
    return (struct dc_file_position){f->at, 0};
}

/* --- Keyed checksums --- */

int dc_disk_file_set_key(struct dc_disk_file *f, const struct dc_age_identity *id,
                         struct dc_err *err)
{
    struct dc_piece_sums *s = f->sums = calloc(1, sizeof *s);

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "export");
    if (dc_age_sum_key_make(id, &s->key, err) != 0)
        return -1;
    return dc_age_keyed_checksum(&s->key, s->unpacked, sizeof s->unpacked, s->of_zeros, err);
}

static int compress_buffered_piece(struct dc_disk_file *f, size_t len, size_t *ret,
                                   struct dc_err *err)
{
    const struct dc_packed_disk *p = &f->disk.packed[f->format];

    if (len > 0)
        return p->packing->pack(f->sums->unpacked, len, f->piece, ret, err);
    if (p->zeros_len == 0) {
        memset(f->sums->unpacked, 0, DC_PACKING_PIECE);
        return p->packing->pack(f->sums->unpacked, DC_PACKING_PIECE, f->piece, ret, err);
    }
    memcpy(f->piece, p->zeros, p->zeros_len);
    *ret = p->zeros_len;
    return 0;
}

int dc_disk_file_sum_piece(struct dc_disk_file *f, uint64_t piece, struct dc_digest *block,
                           size_t *ret_packed, struct dc_err *err)
{
    const char *format = dc_export_format_name(f->format);
    struct dc_piece_sums *s = f->sums;
    uint8_t sum[DC_AGE_KEY];
    size_t len;

    memcpy(sum, s->of_zeros, sizeof sum);
    if (dc_exported_read_unpacked(&f->disk, piece, s->unpacked, &len, err) != 0 ||
        (len > 0 && dc_age_keyed_checksum(&s->key, s->unpacked, len, sum, err) != 0) ||
        dc_digest_add(block, sum, sizeof sum, err) != 0 ||
        dc_digest_add(block, format, strlen(format), err) != 0)
        return -1;
    return ret_packed ? compress_buffered_piece(f, len, ret_packed, err) : 0;
}

/* --- Re-reading a part --- */

int dc_fail_disk_changed(struct dc_err *err)
{
    return dc_fail(err, DC_CHANGED, 0, "the disk was modified while it was exported");
}

int dc_part_rereader_begin(struct dc_part_rereader *r, const struct dc_part *part,
                           struct dc_err *err)
{
    r->next = part->position;
    r->piece_len = r->piece_used = 0;
    if (r->file->piece && !r->piece)
        r->piece = malloc(DC_PACKING_MAX);
    if (r->file->piece && !r->piece)
        return dc_fail(err, DC_NO_MEMORY, 0, "export");
    dc_digest_free(dc_steal(r->digest));
    return dc_digest_new("sha256", &r->digest, err);
}

static int recompress_next_piece(struct dc_part_rereader *r, struct dc_err *err)
{
    const struct dc_disk_file *f = r->file;
    const uint64_t pieces = dc_exported_piece_count(&f->disk, f->format);

    while (r->next.at < pieces && r->has_block && !r->has_block[r->next.at / r->block_pieces])
        r->next.at += r->block_pieces - r->next.at % r->block_pieces;
    if (r->next.at >= pieces)
        return dc_fail_disk_changed(err);
    if (dc_exported_read_piece(&f->disk, f->format, r->next.at++, r->piece, &r->piece_len,
                               err) != 0)
        return -1;
    r->piece_used = r->next.skip;
    r->next.skip = 0;
    return r->piece_used < r->piece_len ? 0 : dc_fail_disk_changed(err);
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
        if (r->piece_used == r->piece_len && recompress_next_piece(r, err) != 0)
            return -1;
        const size_t n = DC_MIN(cap - *ret, r->piece_len - r->piece_used);

        memcpy((char *)to + *ret, r->piece + r->piece_used, n);
        r->piece_used += n;
        *ret += n;
    }
    return 0;
}

int dc_part_rereader_read(struct dc_part_rereader *r, const struct dc_part *part, uint64_t at,
                          void *to, size_t cap, size_t *ret, struct dc_err *err)
{
    char digest[DC_DIGEST_TEXT];

    if ((at == 0 && dc_part_rereader_begin(r, part, err) != 0) ||
        (r->piece ? dc_part_rereader_next(r, to, cap, ret, err)
                  : read_plain(r->file, &r->next.at, to, cap, ret, err)) != 0 ||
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
    free(r->piece);
    dc_digest_free(r->digest);
    *r = (struct dc_part_rereader){0};
}
