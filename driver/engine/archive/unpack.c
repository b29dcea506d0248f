// SPDX-License-Identifier: Apache-2.0
/* archive/unpack.c - extracts a tar archive. */
#include "archive/unpack.h"

#include <archive.h>
#include <archive_entry.h>
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <locale.h>
#include <stdio.h>
#include <string.h>

#include "archive/background_flush.h"
#include "archive/ceph_fuse.h"
#include "archive/entry_metadata.h"
#include "archive/entry_path.h"
#include "archive/entry_reader.h"
#include "archive/file_content.h"
#include "archive/file_readback.h"
#include "archive/overrides.h"
#include "archive/tree_fingerprint.h"
#include "archive/unpack_log.h"

#include "base/num.h"
#include "base/text/text.h"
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
/* An estimate of the space that a work directory and its list of names take, if small. */
#define WORK_DIRECTORY_BYTES (64 * DC_KIB)
/* The least that a name takes in a directory. */
#define NAME_BYTES 12

struct unpack {
    const struct unpack_input *input;
    struct tree *tree;
    const struct dc_archive_options *options;
    struct unpack_counts *counts;
    struct archive *reader;
    struct entry_reader entries;
    struct meta_writer meta;
    struct deferred_dirs deferred;
    struct tree_fingerprint found; /* Of the directory, if it had files of an earlier run. */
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
    struct background_flush flush;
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

static int count_bytes(struct unpack *u, uint64_t len, struct dc_err *err)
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

static int write_at(const struct file_content *file, const char *p, size_t len, uint64_t off,
                    struct dc_err *err)
{
    size_t done = file_content_write(file, p, len, off);

    if (done < len)
        return dc_fail(err, tree_target_error_kind(errno), errno, "write its data at byte %llu",
                       (unsigned long long)(off + done));
    return 0;
}

/* Takes the bytes written since the last writeback, and returns them, or 0 after a new one. */
static uint64_t start_writeback(int fd, uint64_t behind)
{
    if (behind < WRITE_BEHIND)
        return behind;
    (void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE); /* The flush reports any error. */
    return 0;
}

/*
 * With its size set first, an oversized file fails immediately, a hole needs no write, and a
 * resumed restore can check the file. Other files get their size from their data.
 */
static bool needs_size_first(const struct unpack *u, uint64_t size)
{
    return size >= WRITE_BEHIND || u->entries.allocation != DC_FILE_DENSE || u->input->log;
}

static int set_size(int fd, uint64_t size, struct dc_err *err)
{
    if (ftruncate(fd, (off_t)size) == 0)
        return 0;
    return dc_fail(err, tree_target_error_kind(errno == EINVAL ? EFBIG : errno), errno,
                   "set its size to %llu bytes", (unsigned long long)size);
}

/* An archive may store less than a file's size without describing a hole. */
static int complete_size(const struct unpack *u, int fd, uint64_t stored, uint64_t size,
                         struct dc_err *err)
{
    return stored < size && !needs_size_first(u, size) ? set_size(fd, size, err) : 0;
}

/* Writes each data extent at its offset, leaving holes in between. */
static int write_content(struct unpack *u, int fd, uint64_t size, struct dc_err *err)
{
    const void *p = NULL;
    size_t len = 0;
    la_int64_t at = 0;
    const uint64_t written = unpack_log_get_written(u->input->log);
    const struct dc_archive_checker *checker = written == 0 ? u->options->checker : NULL;
    uint64_t behind = 0, stored = 0;
    const bool is_preallocated = u->entries.allocation == DC_FILE_PREALLOCATED;
    int rc;

    if (is_preallocated && count_bytes(u, size, err) != 0)
        return -1;
    const struct file_content file = file_content_begin(fd, u->entries.allocation, size);
    while ((rc = archive_read_data_block(u->reader, &p, &len, &at)) == ARCHIVE_OK) {
        if (u->is_padded && len > 0)
            return reader_fail(u, err);
        if (at < 0 || (uint64_t)at > size || len > size - (uint64_t)at)
            return dc_fail(err, DC_CORRUPT, 0, "it has more data than its declared size");
        if (!is_preallocated &&
            count_bytes(u, file_content_count_bytes(&file, p, len, (uint64_t)at), err) != 0)
            return -1;
        stored += len;
        /* A block never spans the end of the replayed input, since that ends a buffer. */
        if (stored <= written)
            continue;
        if (write_at(&file, p, len, (uint64_t)at, err) != 0)
            return -1;
        if (u->readback && file_readback_add(u->readback, p, len, (uint64_t)at, err) != 0)
            return -1;
        if (checker)
            checker->add_data(checker->arg, p, len, (uint64_t)at);
        unpack_log_add_content(u->input->log, stored, (const char *)p + len);
        behind = start_writeback(fd, behind + len);
    }
    if (rc != ARCHIVE_EOF)
        return reader_fail(u, err);
    if (complete_size(u, fd, stored, size, err) != 0)
        return -1;
    return checker ? checker->end_data(checker->arg, err) : 0;
}

static int open_file(struct unpack *u, const char *path, la_int64_t size, int *ret_fd,
                     struct dc_err *err)
{
    struct stat st;

    if (unpack_log_get_written(u->input->log) == 0)
        return tree_make_file(u->tree, path, ret_fd, err);
    if (tree_reopen_file(u->tree, path, ret_fd, err) != 0)
        return -1;
    if (fstat(*ret_fd, &st) != 0 || st.st_size != size)
        return dc_fail(err, DC_PRECONDITION, 0, "the file of the interrupted restore was cut");
    return 0;
}

static int extract_file(struct unpack *u, const char *path, struct archive_entry *e,
                        struct dc_err *err)
{
    la_int64_t size = archive_entry_size(e);
    dc_autoclose int fd = -1;

    if (size < 0)
        return dc_fail(err, DC_CORRUPT, 0, "its size is negative");
    if (open_file(u, path, size, &fd, err) != 0)
        return -1;
    if (needs_size_first(u, (uint64_t)size) && set_size(fd, (uint64_t)size, err) != 0)
        return -1;
    if ((u->readback && file_readback_begin(u->readback, path, err) != 0) ||
        write_content(u, fd, (uint64_t)size, err) != 0 ||
        meta_apply_to_file(&u->meta, fd, path, e, err) != 0 ||
        tree_close_file(u->tree, &fd, err) != 0)
        return -1;
    /* write_content() has started the writeback of the rest. */
    if (background_flush_add(&u->flush, u->tree->root, (uint64_t)size % WRITE_BEHIND, err) != 0)
        return -1;
    return ceph_fuse_add_file(&u->ceph_fuse, path, err);
}

static int extract_directory(struct unpack *u, const char *path, struct archive_entry *e,
                             struct dc_err *err)
{
    dc_autoclose int fd = -1;

    if (tree_make_dir(u->tree, path, err) != 0 ||
        (u->meta.reuses_directories && tree_unlock_dir(u->tree, path, err) != 0) ||
        tree_open_dir(u->tree, path, &fd, err) != 0)
        return -1;
    return meta_apply_to_dir(&u->meta, fd, path, e, &u->deferred, err);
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
    return meta_apply_by_name(&u->meta, u->tree, path, e, err);
}

/* A run that continued after the node would not create it, so there are no more checkpoints. */
static void skip_node(struct unpack *u, const char *path)
{
    char *list = u->counts->skipped_nodes, show[ENTRY_PATH_SHOW];
    const size_t len = strlen(list), room = sizeof u->counts->skipped_nodes - len;

    unpack_log_stop(u->input->log);
    u->counts->nodes_skipped++;
    if (dc_ends_with(list, " and others"))
        return;
    if (strlen(entry_path_show(path, show)) + sizeof ",  and others" <= room)
        (void)snprintf(list + len, room, "%s%s", len > 0 ? ", " : "", show);
    else
        (void)snprintf(list + len, room, " and others");
}

static int extract_hard_link(struct unpack *u, const char *path, const char *target,
                             struct dc_err *err)
{
    char to[PATH_MAX], show[ENTRY_PATH_SHOW];

    if (entry_path_clean(target, to, err) != 0)
        return dc_wrap(err, "a hard link to %s", entry_path_show(target, show));
    if (tree_make_link(u->tree, path, to, err) == 0)
        return 0;
    if (err->kind != DC_BAD_INPUT)
        return -1;
    /* Its target may be a skipped node, or a file that was deleted after an interruption. */
    if (u->counts->nodes_skipped > 0) {
        dc_err_clear(err);
        skip_node(u, path);
        return 0;
    }
    if (u->options->from.stream.at > 0)
        err->kind = DC_PRECONDITION;
    return -1;
}

static int extract_node(struct unpack *u, const char *path, struct archive_entry *e,
                        struct dc_err *err)
{
    const mode_t type = archive_entry_filetype(e);

    if (type == AE_IFIFO || u->options->device_nodes) {
        if (tree_make_node(u->tree, path, type, archive_entry_rdev(e), err) == 0)
            return meta_apply_by_name(&u->meta, u->tree, path, e, err);
        if (type == AE_IFIFO || err->sys != EPERM)
            return -1;
        dc_err_clear(err);
    }
    skip_node(u, path);
    return 0;
}

static int create_entry(struct unpack *u, struct archive_entry *e, const char *path,
                        const char *link, struct dc_err *err)
{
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

static int extract_entry(struct unpack *u, struct archive_entry *e, const char *name,
                         const char *link, struct dc_err *err)
{
    const uint64_t skipped = u->counts->nodes_skipped;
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
    if (create_entry(u, e, path, link, err) != 0)
        return -1;
    if (u->options->is_volume_copy && u->counts->nodes_skipped == skipped)
        u->counts->fingerprint =
            tree_fingerprint_add_entry(u->counts->fingerprint, u->tree, path, e);
    return 0;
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
                                    .mode = archive_entry_mode(e),
                                    .gid = (uint32_t)archive_entry_gid(e)};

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
    const struct dc_archive_checker *checker = u->options->checker;
    char show[ENTRY_PATH_SHOW];

    if (u->options->max_entries > 0 && u->counts->entries >= u->options->max_entries)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the archive exceeds the limit of %llu entries; raise the limit",
                       (unsigned long long)u->options->max_entries);
    u->counts->entries++;
    if (checker && checker->add_entry(checker->arg, e, err) != 0)
        return -1;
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

/*
 * After the disk became full, reads on without writing. Returns true if the rest of the archive
 * is smaller than the log and a work directory, whose entries need space in the target again.
 */
static bool is_rest_small(struct unpack *u)
{
    struct archive_entry *e = NULL;
    struct stat root;
    const void *p = NULL;
    la_int64_t at = 0;
    size_t len = 0;

    if (fstat(u->tree->root, &root) != 0)
        return false;
    const uint64_t most =
        unpack_log_get_bytes(u->input->log) + (uint64_t)root.st_size + WORK_DIRECTORY_BYTES;
    for (uint64_t rest = 0; rest <= most;) {
        int rc = archive_read_data_block(u->reader, &p, &len, &at);

        rest += rc == ARCHIVE_OK ? len : NAME_BYTES;
        if (rc == ARCHIVE_EOF)
            rc = entry_reader_next(&u->entries, &e);
        if (rc != ARCHIVE_OK && rc != ARCHIVE_WARN)
            return rc == ARCHIVE_EOF;
    }
    return false;
}

static int fail_unpacking(struct unpack *u, bool has_read_all, const struct dc_err *err)
{
    unpack_log_stop(u->input->log);
    if (u->options->measures_shortfall && (err->sys == ENOSPC || err->sys == EDQUOT))
        u->counts->almost_fits = has_read_all || is_rest_small(u);
    return -1;
}

/* Checks that nobody has deleted or added files since an earlier run. */
static int check_fingerprint(struct unpack *u, struct dc_err *err)
{
    if (!u->deferred.visit)
        return 0;
    /* An archive need not have an entry for its root. */
    if (!u->found.has_root &&
        tree_fingerprint_add_directory(&u->found, "", u->tree->root, err) != 0)
        return -1;
    if (u->found.sum == u->counts->fingerprint)
        return 0;
    if (u->options->from.stream.at > 0)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "files of the interrupted restore were removed or added");
    return dc_fail(err, DC_EXISTS, 0,
                   "the target contains files that are not in the backup; restore into an "
                   "empty directory");
}

static int finish_tree(struct unpack *u, struct dc_err *err)
{
    const struct dc_archive_checker *checker = u->options->checker;

    if (background_flush_wait(&u->flush, err) != 0 ||
        (checker && checker->end_archive(checker->arg, err) != 0) ||
        overrides_check_patterns(&u->overrides, err) != 0 ||
        (u->readback && file_readback_compare(u->readback, err) != 0) ||
        tree_flush_cached_dir(u->tree, err) != 0)
        return -1;
    file_readback_free(&u->readback); /* Close the files that verification kept open. */
    if (ceph_fuse_flush(&u->ceph_fuse, err) != 0 ||
        deferred_dirs_apply(&u->deferred, u->tree, err) != 0)
        return -1;
    return check_fingerprint(u, err);
}

/* A backup replaces nothing, unless an earlier run has unpacked a part of it. */
static void choose_replacement(struct unpack *u)
{
    const struct dc_archive_options *o = u->options;
    const bool has_earlier_files = o->from.stream.at > 0 || o->replaces_earlier_run;

    u->tree->keeps_entries = o->is_volume_copy && !has_earlier_files;
    u->deferred.rejects_duplicates = u->tree->keeps_entries;
    u->meta.reuses_directories = has_earlier_files;
    if (!has_earlier_files)
        return;
    u->found.is_foreign = o->is_foreign;
    u->found.arg = o->arg;
    u->deferred.visit = tree_fingerprint_add_directory;
    u->deferred.visit_arg = &u->found;
}

static int unpack_archive(struct unpack *u, struct dc_err *err)
{
    DC_AUTO(reader_free_at) struct archive *reader = archive_read_new();
    const struct dc_archive_checker *checker = u->options->checker;
    bool is_read_later = false;

    if (checker && checker->begin(checker->arg, u->options, &is_read_later, err) != 0)
        return -1;
    const bool reads_back = u->options->verify && !is_read_later;
    u->readback = reads_back ? file_readback_new(u->tree) : NULL;
    if (!reader || (reads_back && !u->readback))
        return dc_fail(err, DC_NO_MEMORY, 0, "set up the tar reader");
    u->reader = reader;
    ceph_fuse_init(&u->ceph_fuse, u->tree);
    u->dir_bytes = measure_directory(u);
    choose_replacement(u);
    const struct unpack_log_subject logged = {u->counts, &u->entries_made, &u->deferred,
                                              u->readback};
    if (unpack_log_begin(u->input->log, &logged, err) != 0 || reader_open(u, err) != 0)
        return -1;
    u->found.sum = unpack_log_get_seed(u->input->log);
    if (read_entries(u, err) != 0)
        return fail_unpacking(u, false, err);
    if (check_end_marker(u, err) != 0)
        return -1;
    return finish_tree(u, err) == 0 ? 0 : fail_unpacking(u, true, err);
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
                       .meta = {.options = options, .left = &counts->left},
                       .deferred = {.root = t->root, .writer = &u.meta}};
    /* libarchive converts names to the current locale. The C locale leaves them unchanged. */
    locale_t plain = newlocale(LC_ALL_MASK, "C", (locale_t)0);
    locale_t before = plain ? uselocale(plain) : (locale_t)0;

    int rc = unpack_archive(&u, err);
    background_flush_done(&u.flush);
    unpack_log_end(input->log);
    file_readback_free(&u.readback);
    deferred_dirs_done(&u.deferred);
    ceph_fuse_done(&u.ceph_fuse);
    entry_reader_done(&u.entries);
    if (plain) {
        (void)uselocale(before);
        freelocale(plain);
    }
    return rc;
}
