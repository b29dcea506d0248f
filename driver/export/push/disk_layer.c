// SPDX-License-Identifier: Apache-2.0
/* push/disk_layer.c - see disk_layer.h. */
#include "push/disk_layer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"

#define BLOCK 512u
#define END   (2u * BLOCK)
#define QEMU  "0000153"    /* user and group 107 */
#define LARGE (1ull << 33) /* a size with 12 octal digits */

/* The fields of a header: POSIX.1-2017 pax, "ustar Interchange Format"; the magic is GNU's, for sizes in binary. */
struct header {
    char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], checksum[8], type, link[100];
    char magic[8], user[32], group[32], device[16], prefix[155], padding[12];
};
_Static_assert(sizeof(struct header) == BLOCK, "a header is a block");

static void set_size(char field[12], uint64_t size)
{
    char digits[13];

    if (size < LARGE) {
        (void)snprintf(digits, sizeof digits, "%011llo", (unsigned long long)size);
        memcpy(field, digits, 12);
        return;
    }
    field[0] = '\x80';
    for (unsigned i = 11; i > 0; i--, size >>= 8)
        field[i] = (char)(size & 0xff);
}

static void make_header(char to[BLOCK], const char *name, const char *mode, char type,
                        uint64_t size)
{
    struct header h = {.uid = QEMU, .gid = QEMU, .mtime = "00000000000", .type = type};
    const unsigned char *bytes = (const unsigned char *)&h;
    unsigned sum = 0;

    (void)snprintf(h.name, sizeof h.name, "%s", name);
    memcpy(h.mode, mode, sizeof h.mode);
    memcpy(h.magic, "ustar  ", sizeof h.magic);
    memset(h.checksum, ' ', sizeof h.checksum);
    set_size(h.size, size);
    for (size_t i = 0; i < sizeof h; i++)
        sum += bytes[i];
    (void)snprintf(h.checksum, sizeof h.checksum, "%06o", sum);
    h.checksum[7] = ' ';
    memcpy(to, &h, sizeof h);
}

int dc_disk_layer_open(const char *path, enum dc_export_format format, const char *name,
                       const struct dc_export_watch *watch, struct dc_disk_layer *ret,
                       struct dc_err *err)
{
    struct dc_disk_layer l = {.name = name};

    if (dc_disk_file_open(path, format, DC_PUSH_DISK, watch, &l.file, err) != 0)
        return -1;
    l.plain = malloc(DC_PACKING_PIECE);
    l.packed = malloc(DC_PACKING_MAX);
    if (!l.plain || !l.packed)
        (void)dc_fail(err, DC_NO_MEMORY, 0, "layer");
    else
        (void)dc_digest_new("sha256", &l.digest, err);
    *ret = l;
    if (err->kind == DC_OK)
        return 0;
    dc_disk_layer_close(ret);
    return -1;
}

void dc_disk_layer_close(struct dc_disk_layer *l)
{
    dc_disk_file_close(&l->file);
    dc_digest_free(l->digest);
    free(l->plain);
    free(l->packed);
    *l = (struct dc_disk_layer){0};
}

uint64_t dc_disk_layer_done(const void *arg)
{
    const struct dc_disk_layer *l = arg;

    return dc_disk_file_done(&l->file);
}

static int begin_tar(struct dc_disk_layer *l, const struct dc_export_watch *watch,
                     struct dc_err *err)
{
    char name[sizeof "disk/" + 32];

    if (dc_disk_file_begin(&l->file, watch, err) != 0)
        return -1;
    uint64_t size = dc_exported_size(&l->file.disk, l->file.format);
    (void)snprintf(name, sizeof name, "disk/%s", l->name);
    make_header(l->head, "disk/", "0000755", '5', 0);
    make_header(l->head + BLOCK, name, "0000440", '0', size);
    l->size = DC_LAYER_HEAD + dc_align_up(size, BLOCK) + END;
    return 0;
}

/* The next bytes of the tar, of which there are some. */
static int read_tar(struct dc_disk_layer *l, const struct dc_export_watch *watch, char *to,
                    size_t cap, size_t *ret, struct dc_err *err)
{
    uint64_t size = dc_exported_size(&l->file.disk, l->file.format);

    if (l->at < DC_LAYER_HEAD) {
        *ret = DC_MIN(cap, (size_t)(DC_LAYER_HEAD - l->at));
        memcpy(to, l->head + l->at, *ret);
    } else if (l->at < DC_LAYER_HEAD + size) {
        if (dc_disk_file_read(&l->file, watch, to, cap, ret, err) != 0)
            return -1;
    } else {
        *ret = (size_t)DC_MIN((uint64_t)cap, l->size - l->at);
        memset(to, 0, *ret);
    }
    l->at += *ret;
    return 0;
}

static int pack_piece(struct dc_disk_layer *l, const struct dc_export_watch *watch,
                      struct dc_err *err)
{
    size_t len = 0, got = 0;

    while (len < DC_PACKING_PIECE && l->at < l->size) {
        if (read_tar(l, watch, l->plain + len, DC_PACKING_PIECE - len, &got, err) != 0)
            return -1;
        len += got;
    }
    l->packed_len = l->packed_used = 0;
    if (len == 0)
        return dc_export_disk_check(&l->file.disk.disk, err);
    return dc_digest_add(l->digest, l->plain, len, err) == 0
               ? dc_packing_gzip.pack(l->plain, len, l->packed, &l->packed_len, err)
               : -1;
}

int dc_disk_layer_read(void *arg, const struct dc_export_watch *watch, void *to, size_t cap,
                       size_t *ret, struct dc_err *err)
{
    struct dc_disk_layer *l = arg;

    if (l->size == 0 && begin_tar(l, watch, err) != 0)
        return -1;
    if (l->packed_used == l->packed_len && pack_piece(l, watch, err) != 0)
        return -1;
    *ret = DC_MIN(cap, l->packed_len - l->packed_used);
    memcpy(to, l->packed + l->packed_used, *ret);
    l->packed_used += *ret;
    return 0;
}
