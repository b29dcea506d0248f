// SPDX-License-Identifier: Apache-2.0
/* archive/tar_header.c - writes tar headers for content that does not come from a directory. */
#include "archive/tar_header.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/num.h"

struct header {
    char name[100];
    char mode[8];
    char uid[8];
    char gid[8];
    char size[12];
    char mtime[12];
    char checksum[8];
    char type;
    char link[100];
    char magic[8];
    char unused[247];
};
_Static_assert(sizeof(struct header) == DC_TAR_BLOCK_BYTES, "a header is one block");

/* Writes a number in octal or, if it does not fit, in GNU's base-256 encoding. */
static void put_number(char *field, size_t len, int64_t value)
{
    uint64_t n = (uint64_t)DC_MAX(value, 0);

    if (n >> 3 * (len - 1) == 0) {
        for (size_t i = len - 1; i-- > 0; n >>= 3)
            field[i] = (char)('0' + (n & 7));
        return;
    }
    for (size_t i = len; i-- > 1; n >>= 8)
        field[i] = (char)n;
    field[0] = (char)0x80;
}

static bool add_block(struct dc_buf *out, const struct dc_tar_entry *e, char type)
{
    struct header h = {.type = type, .magic = "ustar  "};
    int64_t sum = 0;

    memcpy(h.name, e->path, DC_MIN(strlen(e->path), sizeof h.name));
    if (e->symlink)
        memcpy(h.link, e->symlink, DC_MIN(strlen(e->symlink), sizeof h.link));
    put_number(h.mode, sizeof h.mode, e->mode & 07777);
    put_number(h.uid, sizeof h.uid, e->uid);
    put_number(h.gid, sizeof h.gid, e->gid);
    put_number(h.size, sizeof h.size, e->size);
    put_number(h.mtime, sizeof h.mtime, e->modified_s);
    memset(h.checksum, ' ', sizeof h.checksum);
    for (size_t i = 0; i < sizeof h; i++)
        sum += ((const unsigned char *)&h)[i];
    put_number(h.checksum, sizeof h.checksum, sum);
    return dc_buf_add(out, &h, sizeof h);
}

/* A name that does not fit the header precedes it as an entry of its own. */
static bool add_long_name(struct dc_buf *out, const char *name, char type)
{
    static const char zeros[DC_TAR_BLOCK_BYTES];
    const size_t len = name ? strlen(name) + 1 : 0;
    const struct dc_tar_entry e = {.path = "././@LongLink", .size = (int64_t)len};

    return len <= sizeof((struct header *)0)->name ||
           (add_block(out, &e, type) && dc_buf_add(out, name, len) &&
            dc_buf_add(out, zeros, -len % sizeof zeros));
}

bool dc_tar_add_header(struct dc_buf *out, const struct dc_tar_entry *e)
{
    return add_long_name(out, e->symlink, 'K') && add_long_name(out, e->path, 'L') &&
           add_block(out, e,
                     (char)(e->symlink         ? '2'
                            : S_ISDIR(e->mode) ? '5'
                                               : '0'));
}
