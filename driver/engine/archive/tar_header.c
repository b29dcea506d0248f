// SPDX-License-Identifier: Apache-2.0
/* archive/tar_header.c - writes tar headers for content that does not come from a directory. */
#include "archive/tar_header.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "archive/ustar_block.h"
#include "base/num.h"

static bool add_block(struct dc_buf *out, const struct dc_tar_entry *e, char type)
{
    struct ustar_block h = {.type = type, .magic = "ustar  "};

    memcpy(h.name, e->path, DC_MIN(strlen(e->path), sizeof h.name));
    if (e->symlink)
        memcpy(h.link, e->symlink, DC_MIN(strlen(e->symlink), sizeof h.link));
    ustar_put_number(h.mode, sizeof h.mode, e->mode & 07777);
    ustar_put_number(h.uid, sizeof h.uid, e->uid);
    ustar_put_number(h.gid, sizeof h.gid, e->gid);
    ustar_put_number(h.size, sizeof h.size, e->size);
    ustar_put_number(h.mtime, sizeof h.mtime, e->modified_s);
    ustar_set_checksum(&h);
    return dc_buf_add(out, &h, sizeof h);
}

/* A name that does not fit the header precedes it as an entry of its own. */
static bool add_long_name(struct dc_buf *out, const char *name, char type)
{
    static const char zeros[DC_TAR_BLOCK_BYTES];
    const size_t len = name ? strlen(name) + 1 : 0;
    const struct dc_tar_entry e = {.path = "././@LongLink", .size = (int64_t)len};

    return len <= sizeof((struct ustar_block *)0)->name ||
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
