// SPDX-License-Identifier: Apache-2.0
/* archive/unpack.c - extracts a tar archive. */
#include "archive/unpack.h"

#include <archive.h>
#include <archive_entry.h>
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <locale.h>
#include <string.h>

#include "archive/ceph_fuse.h"
#include "archive/entry_metadata.h"
#include "archive/entry_path.h"
#include "archive/entry_reader.h"
#include "archive/file_readback.h"
#include "archive/overrides.h"
#include "archive/unpack_log.h"

#include "base/err.h"
#include "base/num.h"
#include "base/system/files.h"
#include "decant/cleanup.h"

enum { BLOCK = 512 };

/*
 * Limits on one entry's headers, which keep memory below a fill's 64 MiB. libarchive limits
 * names and attributes to 1 MiB each, but not the sparse map, which takes about 100 bytes of
 * memory per extent. In the archive, an extent takes 24 bytes in the old GNU format, and two
 * possibly short lines in pax.
 */
#define SPARSE_EXTENTS_MAX 400000
#define HEADER_BYTES       (10 * DC_MIB)
/* Start writeback after this many bytes of a file, so that the final flush is short. */
#define WRITE_BEHIND (8 * DC_MIB)

struct unpack {
    const struct unpack_input *input;
    struct tree *tree;
    const struct dc_archive_options *options;
    struct unpack_counts *counts;
    struct archive *reader;
    struct entry_reader entries;
    struct deferred_dirs deferred;
    struct overrides overrides;
    struct file_readback *readback; /* NULL unless verification is enabled. */
    uint64_t entries_made;          /* Entries extracted, not counting skipped ones. */
    uint64_t dir_bytes;             /* Space that one directory takes in the target. */
    uint64_t bytes_read;            /* Archive bytes read so far. */
    uint64_t nonzero_end;           /* Offset just after the last non-zero byte read. */
    uint64_t header_from;           /* Archive bytes read when the current header started. */
    uint64_t header_lines;          /* Newlines read in the current header. */
    la_int64_t entry_at;            /* Offset of the last header read. */
    /* Whether a header is being read, and whether the input has ended. */
    bool in_header, ended;
    bool is_padded;      /* An end marker was synthesised after the end of an image layer. */
    struct dc_err cause; /* The error that stopped the read callback, if any. */
    struct ceph_fuse_files ceph_fuse;
};

/* --- Input --- */

/* Returns the buffer's length without trailing zeros. */
static size_t length_without_trailing_zeros(const char *p, size_t len)
{
    enum { PIECE = 4096 };

    while (len > 0) {
        size_t piece = len % PIECE ? len % PIECE : PIECE;

        if (!dc_all_zero(p + len - piece, piece))
            break;
        len -= piece;
    }
    while (len > 0 && p[len - 1] == 0)
        len--;
    return len;
}

static int read_input(struct unpack *u, const char **ret, size_t *ret_len, struct dc_err *err)
{
    const char *p = NULL;
    size_t len = 0;

    if (unpack_log_read(u->input->log, u->input, &p, &len, err) != 0)
        return -1;
    if (len == 0)
        u->ended = true;
    size_t filled = length_without_trailing_zeros(p, len);
    if (filled > 0)
        u->nonzero_end = u->bytes_read + filled;
    u->bytes_read += len;
    *ret = p;
    *ret_len = len;
    return 0;
}

static uint64_t count_newlines(const char *p, size_t len)
{
    const char *end = p + len;
    uint64_t n = 0;

    while (p < end && (p = memchr(p, '\n', (size_t)(end - p)))) {
        n++;
        p++;
    }
    return n;
}

static int refuse_header(struct dc_err *err)
{
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the headers of an entry take more than %llu MiB, or describe a sparse file "
                   "with more than %d data ranges; pack that file without --sparse",
                   HEADER_BYTES / DC_MIB, SPARSE_EXTENTS_MAX);
}

/* libarchive's read callback. */
static la_ssize_t on_archive_read(struct archive *a, void *arg, const void **ret)
{
    struct unpack *u = arg;
    const char *p = NULL;
    size_t len = 0;
    int rc = 0;

    if (u->cause.kind != DC_OK)
        return -1;
    if (u->in_header && (u->bytes_read - u->header_from > HEADER_BYTES ||
                         u->header_lines > 2 * (uint64_t)SPARSE_EXTENTS_MAX))
        rc = refuse_header(&u->cause);
    if (rc == 0)
        rc = read_input(u, &p, &len, &u->cause);
    if (rc == 0 && u->in_header && len > 0)
        u->header_lines += count_newlines(p, len);
    if (rc != 0) {
        archive_set_error(a, EIO, "%s", u->cause.msg);
        return -1;
    }
    if (len == 0 && u->options->choose && !u->is_padded) {
        /* Two end blocks, plus padding for the last entry. */
        static const char end_mark[3 * BLOCK];

        u->is_padded = true;
        p = end_mark;
        len = sizeof end_mark;
    }
    *ret = p;
    return (la_ssize_t)len;
}

/* Converts a libarchive failure to *err. */
static int reader_fail(struct unpack *u, struct dc_err *err)
{
    const char *text = archive_error_string(u->reader);

    if (u->cause.kind != DC_OK) {
        *err = u->cause;
        return -1;
    }
    if (archive_errno(u->reader) == ENOMEM)
        return dc_fail(err, DC_NO_MEMORY, 0, "read the archive");
    if (u->ended)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the archive is truncated: it ends at byte %llu, within an entry",
                       (unsigned long long)u->bytes_read);
    return dc_fail(err, DC_CORRUPT, 0, "the archive is damaged after byte %lld: %s",
                   (long long)u->entry_at, text ? text : "no reason given");
}

/* --- Creating entries --- */

/*
 * Checks the estimated space against the limit. Each entry counts as one tar block. Directories
 * also count their size on disk, except in a backup, which must fit into a volume the size of
 * its tar file.
 */
static int check_space_limit(const struct unpack *u, struct dc_err *err)
{
    const uint64_t room = u->options->room_bytes;
    char text[DC_SIZE_TEXT];

    if (room == 0 ||
        u->counts->bytes + u->entries_made * BLOCK + u->tree->dirs_made * u->dir_bytes <= room)
        return 0;
    return dc_fail(err, DC_NO_SPACE, 0,
                   "the files and directories in the archive need more than the %s available "
                   "on the volume",
                   dc_size_text(room, text));
}

static uint64_t measure_directory(const struct unpack *u)
{
    struct stat st;

    if (u->options->is_volume_copy || u->tree->root < 0 || fstat(u->tree->root, &st) != 0)
        return 0;
    return DC_MIN((uint64_t)DC_MAX(st.st_blocks, 1) * BLOCK, 4 * DC_KIB);
}

static int count_bytes(struct unpack *u, size_t len, struct dc_err *err)
{
    uint64_t bytes = u->counts->bytes;

    if (u->options->max_bytes > 0 && len > u->options->max_bytes - bytes)
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the files in the archive exceed the limit of %llu bytes; raise the limit",
            (unsigned long long)u->options->max_bytes);
    u->counts->bytes = bytes + len;
    return check_space_limit(u, err);
}

static int write_at(struct unpack *u, int fd, const char *p, size_t len, uint64_t off,
                    struct dc_err *err)
{
    size_t done = dc_file_write_at(fd, p, len, off);

    /* The files may fit without the log. */
    if (done < len && u->input->log && tree_target_error_kind(errno) == DC_NO_SPACE) {
        if (unpack_log_remove(u->input->log, err) != 0)
            return -1;
        done = dc_file_write_at(fd, p, len, off);
    }
    if (done < len)
        return dc_fail(err, tree_target_error_kind(errno), errno, "write its data at byte %llu",
                       (unsigned long long)(off + done));
    return 0;
}

/* Writes each data extent at its offset, leaving holes in between. */
static int write_content(struct unpack *u, int fd, uint64_t size, struct dc_err *err)
{
    const void *p = NULL;
    size_t len = 0;
    la_int64_t at = 0;
    const uint64_t written = unpack_log_get_written(u->input->log);
    uint64_t behind = 0, stored = 0;
    int rc;

    while ((rc = archive_read_data_block(u->reader, &p, &len, &at)) == ARCHIVE_OK) {
        if (u->is_padded && len > 0)
            return reader_fail(u, err);
        if (at < 0 || (uint64_t)at > size || len > size - (uint64_t)at)
            return dc_fail(err, DC_CORRUPT, 0, "it has more data than its declared size");
        if (count_bytes(u, len, err) != 0)
            return -1;
        stored += len;
        /* A block never spans the end of the replayed input, since that ends a buffer. */
        if (stored <= written)
            continue;
        if (write_at(u, fd, p, len, (uint64_t)at, err) != 0)
            return -1;
        if (u->readback && file_readback_add(u->readback, p, len, (uint64_t)at, err) != 0)
            return -1;
        unpack_log_add_content(u->input->log, stored, (const char *)p + len);
        behind += len;
        if (behind >= WRITE_BEHIND) {
            /* The final flush reports any error. */
            (void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
            behind = 0;
        }
    }
    return rc == ARCHIVE_EOF ? 0 : reader_fail(u, err);
}

static int open_file(struct unpack *u, const char *path, int *ret_fd, struct dc_err *err)
{
    if (unpack_log_get_written(u->input->log) == 0)
        return tree_make_file(u->tree, path, ret_fd, err);
    if (tree_reopen_file(u->tree, path, ret_fd, err) == 0)
        return 0;
    /* Without the log, the next attempt starts over. */
    (void)unpack_log_remove(u->input->log, &(struct dc_err){0});
    return -1;
}

static int extract_file(struct unpack *u, const char *path, struct archive_entry *e,
                        struct dc_err *err)
{
    la_int64_t size = archive_entry_size(e);
    dc_autoclose int fd = -1;

    if (size < 0)
        return dc_fail(err, DC_CORRUPT, 0, "its size is negative");
    if (open_file(u, path, &fd, err) != 0)
        return -1;
    /* Set the size first, so that an oversized file fails immediately. */
    if (ftruncate(fd, size) != 0)
        return dc_fail(err, tree_target_error_kind(errno == EINVAL ? EFBIG : errno), errno,
                       "set its size to %lld bytes", (long long)size);
    if ((u->readback && file_readback_begin(u->readback, path, err) != 0) ||
        write_content(u, fd, (uint64_t)size, err) != 0 ||
        meta_apply_to_file(fd, e, u->options, &u->counts->left, err) != 0 ||
        tree_close_file(u->tree, &fd, err) != 0)
        return -1;
    return ceph_fuse_add_file(&u->ceph_fuse, path, err);
}

static int extract_directory(struct unpack *u, const char *path, struct archive_entry *e,
                             struct dc_err *err)
{
    dc_autoclose int fd = -1;

    if (tree_make_dir(u->tree, path, err) != 0 || tree_open_dir(u->tree, path, &fd, err) != 0)
        return -1;
    return meta_apply_to_dir(fd, path, e, u->options, &u->counts->left, &u->deferred, err);
}

/* Applies metadata by name, for symlinks and nodes, which are never opened. */
static int apply_metadata_by_name(struct unpack *u, const char *path, struct archive_entry *e,
                                  struct dc_err *err)
{
    const char *name = NULL;
    int dir = -1;

    if (tree_make_parent(u->tree, path, &dir, &name, err) != 0)
        return -1;
    return meta_apply_by_name(dir, name, e, u->options, &u->counts->left, err);
}

/* Creates a symlink with any target. This is safe because extraction never follows symlinks. */
static int extract_symlink(struct unpack *u, const char *path, struct archive_entry *e,
                           struct dc_err *err)
{
    const char *target = archive_entry_symlink(e);

    if (!target || !*target)
        return dc_fail(err, DC_CORRUPT, 0, "a symbolic link with an empty target");
    if (tree_make_symlink(u->tree, path, target, err) != 0)
        return -1;
    return apply_metadata_by_name(u, path, e, err);
}

static int extract_hard_link(struct unpack *u, const char *path, const char *target,
                             struct dc_err *err)
{
    char to[PATH_MAX], show[ENTRY_PATH_SHOW];

    if (entry_path_clean(target, to, err) != 0)
        return dc_wrap(err, "a hard link to %s", entry_path_show(target, show));
    return tree_make_link(u->tree, path, to, err);
}

static int extract_node(struct unpack *u, const char *path, struct archive_entry *e,
                        struct dc_err *err)
{
    if (!u->options->device_nodes)
        return dc_with_problem(err, DEVICE_NODES,
                               dc_fail(err, DC_UNSUPPORTED, 0, "a device node or FIFO"));
    if (tree_make_node(u->tree, path, archive_entry_filetype(e), archive_entry_rdev(e), err) !=
        0)
        return -1;
    return apply_metadata_by_name(u, path, e, err);
}

static int extract_entry(struct unpack *u, struct archive_entry *e, const char *name,
                         const char *link, struct dc_err *err)
{
    char path[PATH_MAX];

    if (entry_path_clean(name, path, err) != 0)
        return -1;
    if (!overrides_select_entry(&u->overrides, path, e))
        return 0;
    if (overrides_adjust_parents(&u->overrides, u->tree, path, err) != 0)
        return -1;
    u->entries_made++;
    /* A user's file named lost+found replaces the empty directory that mkfs created. */
    if (u->options->is_volume_copy && strcmp(path, "lost+found") == 0 &&
        archive_entry_filetype(e) != AE_IFDIR)
        /* If this fails, creating the entry reports the error. */
        (void)unlinkat(u->tree->root, path, AT_REMOVEDIR);
    if (link)
        return extract_hard_link(u, path, link, err);
    switch (archive_entry_filetype(e)) {
    case AE_IFREG:
        return extract_file(u, path, e, err);
    case AE_IFDIR:
        return extract_directory(u, path, e, err);
    case AE_IFLNK:
        return extract_symlink(u, path, e, err);
    case AE_IFCHR:
    case AE_IFBLK:
    case AE_IFIFO:
        return extract_node(u, path, e, err);
    default:
        return dc_fail(err, DC_UNSUPPORTED, 0, "an unsupported file type");
    }
}

static const char *skip_root(const char *name)
{
    if (!name || *name != '/')
        return name;
    name += strspn(name, "/");
    return *name ? name : ".";
}

static int extract_layer_entry(struct unpack *u, struct archive_entry *e, struct dc_err *err)
{
    const char *name = skip_root(archive_entry_pathname(e));
    const char *link = skip_root(archive_entry_hardlink(e));
    char path[PATH_MAX], to[PATH_MAX], show[ENTRY_PATH_SHOW];
    struct dc_layer_entry chosen = {.path = path,
                                    .link = link ? to : NULL,
                                    .size = (uint64_t)archive_entry_size(e),
                                    .mode = archive_entry_mode(e)};

    if (entry_path_clean(name, path, err) != 0)
        return -1;
    if (link && entry_path_clean(link, to, err) != 0)
        return dc_wrap(err, "a hard link to %s", entry_path_show(link, show));
    if (u->options->choose(u->options->arg, &chosen, err) != 0)
        return -1;
    if (!chosen.is_selected || u->tree->root < 0)
        return 0;
    archive_entry_set_perm(e, chosen.mode & 07777);
    archive_entry_set_uid(e, chosen.uid);
    archive_entry_set_gid(e, chosen.gid);
    return extract_entry(u, e, path, chosen.link, err);
}

/*
 * Treats libarchive's warnings as errors: it continues after, say, an unknown sparse map, which
 * would corrupt the file. Only warnings about name encoding are accepted, since names are kept
 * as raw bytes.
 */
static int check_header(struct unpack *u, int rc, struct archive_entry *e, struct dc_err *err)
{
    const char *name = archive_entry_pathname(e), *text = archive_error_string(u->reader);
    char show[ENTRY_PATH_SHOW];

    /* The read callback misses a sparse map that exceeds the limit in its last buffer. */
    if (archive_entry_sparse_count(e) > SPARSE_EXTENTS_MAX)
        return refuse_header(err);
    if (rc == ARCHIVE_OK || archive_errno(u->reader) == EILSEQ) /* EILSEQ is about a name. */
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "entry %s: part of its header was not understood: %s",
                   entry_path_show(name ? name : "", show), text ? text : "no reason given");
}

static int process_entry(struct unpack *u, struct archive_entry *e, struct dc_err *err)
{
    const char *name = archive_entry_pathname(e);
    char show[ENTRY_PATH_SHOW];

    if (u->options->max_entries > 0 && u->counts->entries >= u->options->max_entries)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the archive exceeds the limit of %llu entries; raise the limit",
                       (unsigned long long)u->options->max_entries);
    u->counts->entries++;
    if ((u->options->choose ? extract_layer_entry(u, e, err)
                            : extract_entry(u, e, name, archive_entry_hardlink(e), err)) == 0)
        return check_space_limit(u, err);
    if (err->kind == DC_CANCELLED)
        return -1;
    return dc_wrap(err, "entry %s", entry_path_show(name ? name : "", show));
}

/* --- The whole archive --- */

static int fail_not_tar(struct unpack *u, struct dc_err *err)
{
    if (u->cause.kind != DC_OK || archive_errno(u->reader) == ENOMEM)
        return reader_fail(u, err);
    if (u->bytes_read == 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "the source is empty; expected a tar archive");
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "this is not a tar archive; expected ustar, pax, GNU or v7 format, "
                   "optionally compressed");
}

static int read_entries(struct unpack *u, struct dc_err *err)
{
    struct archive_entry *e = NULL;

    for (;;) {
        u->header_from = u->bytes_read;
        u->header_lines = 0;
        u->in_header = true;
        unpack_log_begin_header(u->input->log, (uint64_t)archive_filter_bytes(u->reader, 0));
        int rc = entry_reader_next(&u->entries, &e);
        u->in_header = false;
        if (rc == ARCHIVE_EOF)
            return 0;
        if ((rc != ARCHIVE_OK && rc != ARCHIVE_WARN) || u->is_padded)
            return reader_fail(u, err);
        u->entry_at = archive_read_header_position(u->reader);
        unpack_log_end_header(u->input->log, (uint64_t)u->entry_at,
                              (uint64_t)archive_filter_bytes(u->reader, 0),
                              (uint64_t)archive_entry_size(e));
        if (check_header(u, rc, e, err) != 0 || process_entry(u, e, err) != 0)
            return -1;
        /* Skip any unread data of this entry. */
        if (entry_reader_skip_data(&u->entries) != ARCHIVE_OK)
            return reader_fail(u, err);
    }
}

/*
 * Checks that the end marker is present, except in image layers, and that only zeros follow it.
 */
static int check_end_marker(struct unpack *u, struct dc_err *err)
{
    uint64_t end = (uint64_t)archive_read_header_position(u->reader);
    const char *p = NULL;
    size_t len = 0;

    while (!u->ended)
        if (read_input(u, &p, &len, err) != 0)
            return -1;
    if (u->bytes_read < end + BLOCK && !u->options->choose)
        return dc_fail(
            err, DC_CORRUPT, 0,
            "the archive has no end marker: it was truncated at byte %llu, between two entries",
            (unsigned long long)u->bytes_read);
    if (u->nonzero_end > end)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the archive ends at byte %llu, but more data follows; use a source "
                       "that contains exactly one archive",
                       (unsigned long long)end);
    return 0;
}

static void reader_free_at(struct archive **a)
{
    if (*a)
        (void)archive_read_free(*a);
}

static int reader_open(struct unpack *u, struct dc_err *err)
{
    if (archive_read_support_format_tar(u->reader) != ARCHIVE_OK)
        return dc_fail(err, DC_NO_MEMORY, 0, "set up the tar reader");
    if (entry_reader_open(&u->entries, u->reader, on_archive_read, u) != ARCHIVE_OK)
        return fail_not_tar(u, err);
    return 0;
}

static int unpack_archive(struct unpack *u, struct dc_err *err)
{
    DC_AUTO(reader_free_at) struct archive *reader = archive_read_new();
    DC_AUTO(file_readback_free)
    struct file_readback *readback = u->options->verify ? file_readback_new(u->tree) : NULL;

    if (!reader || (u->options->verify && !readback))
        return dc_fail(err, DC_NO_MEMORY, 0, "set up the tar reader");
    u->reader = reader;
    u->readback = readback;
    ceph_fuse_init(&u->ceph_fuse, u->tree);
    u->dir_bytes = measure_directory(u);
    const struct unpack_log_subject logged = {u->counts, &u->entries_made, &u->deferred,
                                              readback};
    if (unpack_log_begin(u->input->log, &logged, err) != 0 || reader_open(u, err) != 0 ||
        read_entries(u, err) != 0 || check_end_marker(u, err) != 0 ||
        unpack_log_remove(u->input->log, err) != 0 ||
        overrides_check_patterns(&u->overrides, err) != 0 ||
        (readback && file_readback_compare(readback, err) != 0) ||
        tree_flush_cached_dir(u->tree, err) != 0)
        return -1;
    file_readback_free(&readback); /* Close the files that verification kept open. */
    u->readback = readback = NULL;
    if (ceph_fuse_flush(&u->ceph_fuse, err) != 0)
        return -1;
    return deferred_dirs_apply(&u->deferred, u->tree, err);
}

int unpack_run(const struct unpack_input *input, struct tree *t,
               const struct dc_archive_options *options, struct unpack_counts *counts,
               struct dc_err *err)
{
    struct unpack u = {.input = input,
                       .tree = t,
                       .options = options,
                       .counts = counts,
                       .overrides.wanted = &options->overrides,
                       .deferred.root = t->root};
    /* libarchive converts names to the current locale. The C locale leaves them unchanged. */
    locale_t plain = newlocale(LC_ALL_MASK, "C", (locale_t)0);
    locale_t before = plain ? uselocale(plain) : (locale_t)0;

    int rc = unpack_archive(&u, err);
    unpack_log_end(input->log);
    deferred_dirs_done(&u.deferred);
    ceph_fuse_done(&u.ceph_fuse);
    entry_reader_done(&u.entries);
    if (plain) {
        (void)uselocale(before);
        freelocale(plain);
    }
    return rc;
}
