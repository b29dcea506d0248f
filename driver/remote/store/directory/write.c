// SPDX-License-Identifier: Apache-2.0
/*
 * store/directory/write.c - writes parts into a temporary file at their offsets, then flushes
 * and renames it.
 *
 * The upload ID is the temporary file's name, which includes a hash of the object name. A lock
 * on the file stops a second push from resuming an upload that is still running.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/system/files.h"
#include "base/text/text.h"
#include "decant/cleanup.h"
#include "decant/err.h"
#include "store/directory/directory.h"
#include "store/object.h"
#include "store/store.h"

#define PIECE ((size_t)DC_MIB)

enum { PREFIX_SIZE = sizeof DIRECTORY_UNFINISHED + 17 };

static struct directory_store *store_of(const struct dc_store_call *c)
{
    return dc_container_of(c->store, struct directory_store, base);
}

/* --- Temporary files --- */

static int make_prefix(const char *name, char ret[PREFIX_SIZE], struct dc_err *err)
{
    char hex[DC_SHA256_HEX];

    if (dc_sha256_hex(name, strlen(name), hex, err) != 0)
        return -1;
    (void)snprintf(ret, PREFIX_SIZE, DIRECTORY_UNFINISHED "%.16s.", hex);
    return 0;
}

/* Creates and locks a temporary file. Returns its descriptor, or -1. */
static int create_temp_file(const struct dc_store_call *c, char ret_id[64], struct dc_err *err)
{
    const char *name;
    dc_autoclose int dir = directory_open_directory(c, true, &name);
    char prefix[PREFIX_SIZE];
    struct stat st;

    if (dir < 0)
        return directory_fail(c, "create the directory of", err);
    if (!name[0] || (fstatat(dir, name, &st, 0) == 0 && !S_ISREG(st.st_mode)))
        return dc_fail(err, DC_PRECONDITION, 0,
                       "%s is a directory or a device; specify a file, or use decant copy",
                       dc_store_show(c));
    if (make_prefix(name, prefix, err) != 0)
        return -1;
    (void)snprintf(ret_id, 64, "%s%08x%08x", prefix, arc4random(), arc4random());
    const int fd = openat(dir, ret_id, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return directory_fail(c, "create", err);
    /* If locks are unsupported, no other push can resume this file either. */
    (void)flock(fd, LOCK_EX | LOCK_NB);
    return fd;
}

/*
 * Opens and locks a temporary file that is not in use. Returns the descriptor, or -1 with errno
 * set.
 */
static int lock_temp_file(int dir, const char *id)
{
    dc_autoclose int fd = openat(dir, id, O_RDWR | O_NOFOLLOW | O_CLOEXEC);

    return fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0 ? dc_steal_fd(&fd) : -1;
}

struct temp_file_search {
    /* The call that lists the temporary files, or NULL to delete abandoned ones. */
    struct dc_store_call *call;
    int dir;
    char prefix[PREFIX_SIZE];
};

static int visit_temp_file(void *arg, const char *id, struct dc_err *err)
{
    const struct temp_file_search *s = arg;
    struct stat st;

    if (!dc_starts_with(id, s->prefix) || fstatat(s->dir, id, &st, 0) != 0)
        return 0;
    if (!s->call) {
        dc_autoclose int left = lock_temp_file(s->dir, id);

        return left >= 0 ? unlinkat(s->dir, id, 0) : 0;
    }
    struct dc_object *entry = dc_store_add_entry(s->call, id, err);
    if (entry)
        directory_describe(&st, entry);
    return entry ? 0 : -1;
}

static int scan_temp_files(struct temp_file_search *s, const char *name, struct dc_err *err)
{
    return make_prefix(name, s->prefix, err) == 0 ? dc_dir_each(s->dir, visit_temp_file, s, err)
                                                  : -1;
}

/* Tries two methods, because NFS lacks RENAME_NOREPLACE and FAT lacks hard links. */
static int rename_if_absent(const struct dc_store_call *c, int dir, const char *id,
                            const char *name, struct dc_err *err)
{
    if (renameat2(dir, id, dir, name, RENAME_NOREPLACE) == 0 ||
        (errno == EINVAL && linkat(dir, id, dir, name, 0) == 0))
        return 0;
    return dc_fail(err, errno == EEXIST ? DC_EXISTS : DC_UNSUPPORTED, errno, "cannot create %s",
                   dc_store_show(c));
}

/*
 * Flushes the temporary file and renames it. The file is deleted on failure, because after a
 * failed flush the page cache could still make it look intact.
 */
static int publish_file(struct dc_store_call *c, int *fd, const char *id, struct dc_err *err)
{
    const char *name;
    dc_autoclose int dir = directory_open_directory(c, false, &name);
    struct stat st;

    if (err->kind == DC_OK &&
        (dir < 0 || fsync(*fd) != 0 || (!c->if_absent && renameat(dir, id, dir, name) != 0)))
        (void)directory_fail(c, "write", err);
    if (err->kind == DC_OK && c->if_absent)
        (void)rename_if_absent(c, dir, id, name, err);
    (void)unlinkat(dir, id, 0);
    if (err->kind != DC_OK)
        return -1;
    /* Drop cached pages, so that verification reads from the storage. */
    (void)posix_fadvise(*fd, 0, 0, POSIX_FADV_DONTNEED);
    dc_fd_close(fd); /* Close before stat, since file servers may update the mtime on close. */
    if (dc_dir_sync(dir, &(struct dc_err){0}) != 0 || fstatat(dir, name, &st, 0) != 0)
        return directory_fail(c, "flush", err);
    directory_describe(&st, &c->object);
    if (c->upload)
        (void)scan_temp_files(&(struct temp_file_search){.dir = dir}, name,
                              &(struct dc_err){0});
    return 0;
}

/*
 * Writes the call's body at `start`. If the file is blank there, zeros stay a hole, except for
 * the last byte, which gives the file its size.
 */
static int write_body(struct dc_store_call *c, int fd, uint64_t start, bool is_blank,
                      struct dc_err *err)
{
    const struct dc_store_body *body = &c->body;
    dc_autofree char *made = body->stream ? malloc(PIECE) : NULL;

    if (body->stream && !made)
        return dc_fail(err, DC_NO_MEMORY, 0, "buffer");
    for (size_t at = 0, len; at < body->len; at += len) {
        const char *piece = made ? made : (const char *)body->data + at;

        len = DC_MIN(PIECE, body->len - at);
        if (made && body->stream->read(body->stream, at, made, len, &len, err) != 0)
            return -1;
        const size_t n = is_blank && dc_all_zero(piece, len) ? at + len == body->len : len;
        if (dc_file_write_at(fd, piece + len - n, n, start + at + len - n) < n)
            return directory_fail(c, "write", err);
    }
    return 0;
}

int directory_write(struct dc_store_call *c, struct dc_err *err)
{
    char id[64];
    dc_autoclose int fd = create_temp_file(c, id, err);

    if (fd < 0)
        return -1;
    (void)write_body(c, fd, 0, false, err);
    return publish_file(c, &fd, id, err);
}

/* --- Uploads --- */

int directory_list_uploads(struct dc_store_call *c, struct dc_err *err)
{
    const char *name;
    dc_autoclose int dir = directory_open_directory(c, false, &name);

    if (dir < 0)
        return errno == ENOENT ? 0 : directory_fail(c, "list the directory of", err);
    return scan_temp_files(&(struct temp_file_search){.call = c, .dir = dir}, name, err);
}

int directory_begin(struct dc_store_call *c, struct dc_err *err)
{
    struct directory_store *s = store_of(c);

    dc_fd_close(&s->upload);
    s->upload = create_temp_file(c, s->upload_id, err);
    if (s->upload < 0)
        return -1;
    s->is_blank = true;
    dc_multipart_done(c->upload);
    c->upload->has_sha256 = true;
    c->upload->id = strdup(s->upload_id);
    return c->upload->id ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "upload");
}

/* Returns the descriptor of the upload's file, which the store owns, or -1. */
static int open_upload_file(const struct dc_store_call *c, struct dc_err *err)
{
    struct directory_store *s = store_of(c);
    const char *name;

    if (s->upload >= 0 && strcmp(s->upload_id, c->upload->id) == 0)
        return s->upload;
    dc_fd_close(&s->upload);
    dc_autoclose int dir = directory_open_directory(c, false, &name);
    (void)snprintf(s->upload_id, sizeof s->upload_id, "%s", c->upload->id);
    s->is_blank = false;
    s->upload = dir >= 0 ? lock_temp_file(dir, s->upload_id) : -1;
    return s->upload >= 0
               ? s->upload
               : dc_fail(err, DC_EXISTS, errno, "another push is writing %s", dc_store_show(c));
}

static void free_digest(struct dc_digest **d)
{
    dc_digest_free(*d);
}

/*
 * Each page reports one part, hashed from the file's contents. Unwritten parts read as zeros.
 */
int directory_list_parts(struct dc_store_call *c, struct dc_err *err)
{
    DC_AUTO(free_digest) struct dc_digest *digest = NULL;
    const uint64_t whole = c->upload->part_bytes, start = c->part++ * whole;
    dc_autofree char *piece = malloc(PIECE);
    char text[DC_DIGEST_TEXT];
    uint64_t len = 0;

    if (!piece)
        return dc_fail(err, DC_NO_MEMORY, 0, "buffer");
    const int fd = open_upload_file(c, err);
    if (fd < 0 || dc_digest_new("sha256", &digest, err) != 0)
        return -1;
    /* Report what the storage holds, not what is in the page cache. */
    if (start == 0 && fdatasync(fd) != 0)
        return directory_fail(c, "flush", err);
    if (start == 0)
        (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    for (size_t got = 1; got > 0 && len < whole; len += got) {
        got = dc_file_read_at(fd, piece, (size_t)DC_MIN((uint64_t)PIECE, whole - len),
                              start + len);
        if (dc_digest_add(digest, piece, got, err) != 0)
            return -1;
    }
    c->upload->has_sha256 = true;
    c->more = len == whole && c->part < DC_PARTS_MAX;
    if (len == 0)
        return 0;
    if (dc_digest_finish(digest, text, err) != 0)
        return -1;
    return dc_multipart_set_part(c->upload, c->part, len, "", text, err);
}

int directory_write_part(struct dc_store_call *c, struct dc_err *err)
{
    const uint64_t start = (c->part - 1) * c->upload->part_bytes;
    const int fd = open_upload_file(c, err);

    if (fd < 0 || write_body(c, fd, start, store_of(c)->is_blank, err) != 0)
        return -1;
    return dc_multipart_set_part(c->upload, c->part, c->body.len, "", c->body.sha256, err);
}

int directory_complete(struct dc_store_call *c, struct dc_err *err)
{
    const struct dc_multipart *u = c->upload;

    if (open_upload_file(c, err) < 0)
        return -1;
    dc_autoclose int fd = dc_steal_fd(&store_of(c)->upload);
    if (ftruncate(fd, (off_t)((c->part - 1) * u->part_bytes + u->parts[c->part - 1].bytes)) !=
        0)
        (void)directory_fail(c, "write", err);
    return publish_file(c, &fd, u->id, err);
}

int directory_abort(struct dc_store_call *c, struct dc_err *err)
{
    const char *name;

    dc_fd_close(&store_of(c)->upload);
    dc_autoclose int dir = directory_open_directory(c, false, &name);
    return dir >= 0 && unlinkat(dir, c->upload->id, 0) == 0
               ? 0
               : directory_fail(c, "remove the unfinished copy of", err);
}
