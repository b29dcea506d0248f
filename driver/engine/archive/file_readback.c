// SPDX-License-Identifier: Apache-2.0
/* archive/file_readback.c - verifies unpacked files by reading them back from storage. */
#include "archive/file_readback.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

/* Inline xxHash to avoid a run-time dependency. */
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "archive/entry_path.h"
#include "base/num.h"
#include "base/system/files.h"
#include "decant/cleanup.h"

/*
 * Files per batch. Each holds a descriptor, but a lower limit would mean more flushes for small
 * files.
 */
#define FILES_MAX 128u
/* Limits a batch to 256 MiB, because cancellation has to wait for it. */
#define PIECES_MAX  1024u
#define PIECE_BYTES ((size_t)256 * 1024)

struct open_file {
    int fd;
    char name[ENTRY_PATH_SHOW];
};

struct piece {
    uint64_t off, hash;
    size_t len;
    const struct open_file *file;
};

struct file_readback {
    struct tree *tree;
    struct open_file files[FILES_MAX]; /* the last one is being written */
    struct piece pieces[PIECES_MAX];
    size_t n_files, n_pieces;
    char buffer[PIECE_BYTES];
};

struct file_readback *file_readback_new(struct tree *t)
{
    struct file_readback *r = calloc(1, sizeof *r);

    if (r)
        r->tree = t;
    return r;
}

void file_readback_free(struct file_readback **r)
{
    for (size_t i = 0; *r && i < (*r)->n_files; i++)
        dc_close_at(&(*r)->files[i].fd);
    free(dc_steal(*r));
}

static int compare_piece(struct file_readback *r, const struct piece *p, struct dc_err *err)
{
    errno = 0;
    const size_t len = dc_file_read_at(p->file->fd, r->buffer, p->len, p->off);

    if (len < p->len)
        return dc_fail(err, DC_DEVICE, errno, "read back %zu bytes of %s at %llu", p->len,
                       p->file->name, (unsigned long long)p->off);
    if (XXH3_64bits(r->buffer, len) == p->hash)
        return 0;
    return dc_fail(err, DC_DEVICE, 0,
                   "the data read back differs from the data written: %zu bytes of %s at %llu; "
                   "do not use the volume, and check its storage",
                   p->len, p->file->name, (unsigned long long)p->off);
}

int file_readback_compare(struct file_readback *r, struct dc_err *err)
{
    if (r->n_pieces > 0 && syncfs(r->tree->root) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "flush before reading back");
    if (r->n_pieces > 0 && tree_flush_entry(r->tree, r->files[r->n_files - 1].fd, err) != 0)
        return -1;
    /*
     * Drop the cached pages so that the reads hit the storage. This is only a hint and may have
     * no effect.
     */
    for (size_t i = 0; i < r->n_files; i++)
        (void)posix_fadvise(r->files[i].fd, 0, 0, POSIX_FADV_DONTNEED);
    for (size_t i = 0; i < r->n_pieces; i++)
        if (compare_piece(r, &r->pieces[i], err) != 0)
            return -1;
    r->n_pieces = 0;
    return 0;
}

int file_readback_begin(struct file_readback *r, const char *path, struct dc_err *err)
{
    const char *name = NULL;
    int dir = -1;

    if (r->n_files == FILES_MAX && file_readback_compare(r, err) != 0)
        return -1;
    while (r->n_pieces == 0 && r->n_files > 0)
        dc_close_at(&r->files[--r->n_files].fd);
    if (tree_make_parent(r->tree, path, &dir, &name, err) != 0)
        return -1;
    struct open_file *file = &r->files[r->n_files];
    file->fd = openat(dir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOATIME | O_CLOEXEC);
    /* O_NOATIME fails if a file server assigned the file to another user. */
    if (file->fd < 0 && errno == EPERM)
        file->fd = openat(dir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (file->fd < 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "open it to read it back");
    (void)entry_path_show(path, file->name);
    r->n_files++;
    return 0;
}

int file_readback_add(struct file_readback *r, const void *data, size_t len, uint64_t off,
                      struct dc_err *err)
{
    for (size_t done = 0, n; done < len; done += n) {
        if (r->n_pieces == PIECES_MAX && file_readback_compare(r, err) != 0)
            return -1;
        n = DC_MIN(len - done, PIECE_BYTES);
        r->pieces[r->n_pieces++] =
            (struct piece){.off = off + done,
                           .hash = XXH3_64bits((const char *)data + done, n),
                           .len = n,
                           .file = &r->files[r->n_files - 1]};
    }
    return 0;
}
