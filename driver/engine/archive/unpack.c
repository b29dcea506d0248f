// SPDX-License-Identifier: Apache-2.0
/* archive/unpack.c - read a tar archive and make what it names. */
#include "archive/unpack.h"

#include <archive.h>
#include <archive_entry.h>
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <locale.h>
#include <string.h>

#include "archive/ceph_fuse.h"
#include "archive/entry_path.h"
#include "archive/file_readback.h"
#include "archive/meta.h"
#include "archive/overrides.h"

#include "base/err.h"
#include "base/num.h"
#include "base/system/files.h"
#include "decant/cleanup.h"

enum { BLOCK = 512 };

/*
 * The headers of one entry: names and attributes are each below 1 MiB in the library, but a list
 * of holes has no end of its own, and is kept in memory: some 100 bytes for each piece of the file.
 * All in all that is to stay below the 64 MiB of a fill. GNU's first form of the list has 24 bytes a
 * piece, that of pax two lines, which may be short.
 */
#define PIECES_MOST  400000
#define HEADER_BYTES (10 * DC_MIB)
/* So much of a file is handed to the disk while the rest comes: the flush at the end is short. */
#define WRITE_BEHIND (8 * DC_MIB)

struct unpack {
    const struct unpack_input *input;
    struct tree *tree;
    const struct dc_archive_options *options;
    struct unpack_counts *counts;
    struct archive *reader;
    struct deferred_dirs deferred;
    struct overrides overrides;
    struct file_readback *readback; /* NULL: nothing is read back */
    uint64_t entries_made; /* a layer may have many more, which are not taken          */
    uint64_t dir_bytes;    /* that a directory takes in the target                     */
    uint64_t given;        /* bytes of the archive that were read                      */
    uint64_t filled;       /* where the last one that is not zero ends                 */
    uint64_t header_from;  /* what was given when the header at hand began             */
    uint64_t header_lines; /* that it has                                              */
    la_int64_t entry_at;   /* where the header begins that was read last               */
    bool in_header, ended; /* the input has no more                                     */
    bool is_padded;        /* the library was given zeros after the end of a layer */
    struct dc_err cause;   /* why reading stopped, when it was not the archive's fault */
    struct ceph_fuse_files ceph_fuse;
};

/* --- Bytes in --- */

/* Where the last byte that is not zero ends; 0: there is none. */
static size_t filled_len(const char *p, size_t len)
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

static int bytes_next(struct unpack *u, const char **ret, size_t *ret_len, struct dc_err *err)
{
    const char *p = NULL;
    size_t len = 0;

    if (u->input->next(u->input->arg, &p, &len, err) != 0)
        return -1;
    if (len == 0)
        u->ended = true;
    size_t filled = filled_len(p, len);
    if (filled > 0)
        u->filled = u->given + filled;
    u->given += len;
    *ret = p;
    *ret_len = len;
    return 0;
}

static uint64_t lines_in(const char *p, size_t len)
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
                   "the headers of an entry take more than %llu MiB, or name a sparse file in "
                   "more than %d pieces; pack that file without --sparse",
                   HEADER_BYTES / DC_MIB, PIECES_MOST);
}

/* The library's side of it. */
static la_ssize_t reader_more(struct archive *a, void *arg, const void **ret)
{
    struct unpack *u = arg;
    const char *p = NULL;
    size_t len = 0;
    int rc = 0;

    if (u->cause.kind != DC_OK)
        return -1;
    if (u->in_header && (u->given - u->header_from > HEADER_BYTES ||
                         u->header_lines > 2 * (uint64_t)PIECES_MOST))
        rc = refuse_header(&u->cause);
    if (rc == 0)
        rc = bytes_next(u, &p, &len, &u->cause);
    if (rc == 0 && u->in_header && len > 0)
        u->header_lines += lines_in(p, len);
    if (rc != 0) {
        archive_set_error(a, EIO, "%s", u->cause.msg);
        return -1;
    }
    if (len == 0 && u->options->choose && !u->is_padded) {
        static const char end_mark[3 * BLOCK]; /* with the rest of the last entry's block */

        u->is_padded = true;
        p = end_mark;
        len = sizeof end_mark;
    }
    *ret = p;
    return (la_ssize_t)len;
}

/* What the library says, as an error of ours. */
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
                       "the archive is cut: it ends at byte %llu, within an entry",
                       (unsigned long long)u->given);
    return dc_fail(err, DC_CORRUPT, 0, "the archive is damaged after byte %lld: %s",
                   (long long)u->entry_at, text ? text : "no reason given");
}

/* --- Entries out --- */

/*
 * An entry counts as much as its header. A directory counts what the file system takes for it;
 * but not in a backup, which has to fit a volume of the size of its tar file.
 */
static int check_room(const struct unpack *u, struct dc_err *err)
{
    const uint64_t room = u->options->room_bytes;
    char text[DC_SIZE_TEXT];

    if (room == 0 ||
        u->counts->bytes + u->entries_made * BLOCK + u->tree->dirs_made * u->dir_bytes <= room)
        return 0;
    return dc_fail(err, DC_NO_SPACE, 0,
                   "the files and folders of the archive need more than the %s that the volume "
                   "has for them",
                   dc_size_text(room, text));
}

static uint64_t measure_directory(const struct unpack *u)
{
    struct stat st;

    if (u->options->of_volume || u->tree->root < 0 || fstat(u->tree->root, &st) != 0)
        return 0;
    return DC_MIN((uint64_t)DC_MAX(st.st_blocks, 1) * BLOCK, 4 * DC_KIB);
}

static int count_bytes(struct unpack *u, size_t len, struct dc_err *err)
{
    uint64_t bytes = u->counts->bytes;

    if (u->options->max_bytes > 0 && len > u->options->max_bytes - bytes)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the files of the archive hold more than the %llu bytes that are "
                       "allowed; allow more",
                       (unsigned long long)u->options->max_bytes);
    u->counts->bytes = bytes + len;
    return check_room(u, err);
}

static int write_at(int fd, const char *p, size_t len, uint64_t off, struct dc_err *err)
{
    size_t done = dc_file_write_at(fd, p, len, off);

    if (done < len)
        return dc_fail(err, tree_kind(errno), errno, "write its bytes at %llu",
                       (unsigned long long)(off + done));
    return 0;
}

/* Pieces where the archive has them; what lies between stays a hole. */
static int content_write(struct unpack *u, int fd, uint64_t size, struct dc_err *err)
{
    const void *p = NULL;
    size_t len = 0;
    la_int64_t at = 0;
    uint64_t behind = 0;
    int rc;

    while ((rc = archive_read_data_block(u->reader, &p, &len, &at)) == ARCHIVE_OK) {
        if (u->is_padded && len > 0)
            return reader_fail(u, err);
        if (at < 0 || (uint64_t)at > size || len > size - (uint64_t)at)
            return dc_fail(err, DC_CORRUPT, 0, "it has bytes beyond its size");
        if (count_bytes(u, len, err) != 0 || write_at(fd, p, len, (uint64_t)at, err) != 0)
            return -1;
        if (u->readback && file_readback_add(u->readback, p, len, (uint64_t)at, err) != 0)
            return -1;
        behind += len;
        if (behind >= WRITE_BEHIND) {
            (void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE); /* the flush tells */
            behind = 0;
        }
    }
    return rc == ARCHIVE_EOF ? 0 : reader_fail(u, err);
}

static int entry_file(struct unpack *u, const char *path, struct archive_entry *e,
                      struct dc_err *err)
{
    la_int64_t size = archive_entry_size(e);
    dc_autoclose int fd = -1;

    if (size < 0)
        return dc_fail(err, DC_CORRUPT, 0, "its size is below zero");
    if (tree_make_file(u->tree, path, &fd, err) != 0)
        return -1;
    /* First, so that a size that does not fit is known at once. */
    if (ftruncate(fd, size) != 0)
        return dc_fail(err, tree_kind(errno == EINVAL ? EFBIG : errno), errno,
                       "make it %lld bytes long", (long long)size);
    if ((u->readback && file_readback_begin(u->readback, path, err) != 0) ||
        content_write(u, fd, (uint64_t)size, err) != 0 ||
        meta_file(fd, e, u->options, &u->counts->left, err) != 0 ||
        tree_close_file(u->tree, &fd, err) != 0)
        return -1;
    return ceph_fuse_add_file(&u->ceph_fuse, path, err);
}

static int entry_dir(struct unpack *u, const char *path, struct archive_entry *e,
                     struct dc_err *err)
{
    dc_autoclose int fd = -1;

    if (tree_make_dir(u->tree, path, err) != 0 || tree_open_dir(u->tree, path, &fd, err) != 0)
        return -1;
    return meta_dir(fd, path, e, u->options, &u->counts->left, &u->deferred, err);
}

/* What is made by its name alone gets its owner and time by it as well. */
static int entry_named(struct unpack *u, const char *path, struct archive_entry *e,
                       struct dc_err *err)
{
    const char *name = NULL;
    int dir = -1;

    if (tree_place(u->tree, path, &dir, &name, err) != 0)
        return -1;
    return meta_name(dir, name, e, u->options, &u->counts->left, err);
}

/* As it is, wherever it leads: the tree goes through none. */
static int entry_symlink(struct unpack *u, const char *path, struct archive_entry *e,
                         struct dc_err *err)
{
    const char *target = archive_entry_symlink(e);

    if (!target || !*target)
        return dc_fail(err, DC_CORRUPT, 0, "a symbolic link to nothing");
    if (tree_make_symlink(u->tree, path, target, err) != 0)
        return -1;
    return entry_named(u, path, e, err);
}

static int entry_link(struct unpack *u, const char *path, const char *target,
                      struct dc_err *err)
{
    char to[PATH_MAX], show[ENTRY_PATH_SHOW];

    if (entry_path_clean(target, to, err) != 0)
        return dc_wrap(err, "a hard link to %s", entry_path_show(target, show));
    return tree_make_link(u->tree, path, to, err);
}

static int entry_node(struct unpack *u, const char *path, struct archive_entry *e,
                      struct dc_err *err)
{
    if (!u->options->device_nodes)
        return dc_with_problem(err, DEVICE_NODES,
                               dc_fail(err, DC_UNSUPPORTED, 0, "a device node or fifo"));
    if (tree_make_node(u->tree, path, archive_entry_filetype(e), archive_entry_rdev(e), err) !=
        0)
        return -1;
    return entry_named(u, path, e, err);
}

static int entry_make(struct unpack *u, struct archive_entry *e, const char *name,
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
    /* A user's file of this name takes the place of the empty directory that mkfs has made. */
    if (u->options->of_volume && strcmp(path, "lost+found") == 0 &&
        archive_entry_filetype(e) != AE_IFDIR)
        (void)unlinkat(u->tree->root, path, AT_REMOVEDIR); /* if it stays, the entry says so */
    if (link)
        return entry_link(u, path, link, err);
    switch (archive_entry_filetype(e)) {
    case AE_IFREG:
        return entry_file(u, path, e, err);
    case AE_IFDIR:
        return entry_dir(u, path, e, err);
    case AE_IFLNK:
        return entry_symlink(u, path, e, err);
    case AE_IFCHR:
    case AE_IFBLK:
    case AE_IFIFO:
        return entry_node(u, path, e, err);
    default:
        return dc_fail(err, DC_UNSUPPORTED, 0, "a kind of file that is not unpacked");
    }
}

static const char *skip_root(const char *name)
{
    if (!name || *name != '/')
        return name;
    name += strspn(name, "/");
    return *name ? name : ".";
}

static int entry_of_layer(struct unpack *u, struct archive_entry *e, struct dc_err *err)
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
    if (!chosen.is_taken || u->tree->root < 0)
        return 0;
    archive_entry_set_perm(e, chosen.mode & 07777);
    archive_entry_set_uid(e, chosen.uid);
    archive_entry_set_gid(e, chosen.gid);
    return entry_make(u, e, path, chosen.link, err);
}

/*
 * The library goes on where it did not understand something: a list of holes, say, so that the
 * file would not be what was packed. Names alone may be strange: they stay the bytes they are.
 */
static int header_check(struct unpack *u, int rc, struct archive_entry *e, struct dc_err *err)
{
    const char *name = archive_entry_pathname(e), *text = archive_error_string(u->reader);
    char show[ENTRY_PATH_SHOW];

    if (archive_entry_sparse_count(e) >
        PIECES_MOST) /* the end of the list came with the rest */
        return refuse_header(err);
    if (rc == ARCHIVE_OK || archive_errno(u->reader) == EILSEQ) /* of a name */
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "entry %s: its header is not understood in all its details: %s",
                   entry_path_show(name ? name : "", show), text ? text : "no reason given");
}

static int entry_take(struct unpack *u, struct archive_entry *e, struct dc_err *err)
{
    const char *name = archive_entry_pathname(e);
    char show[ENTRY_PATH_SHOW];

    if (u->options->max_entries > 0 && u->counts->entries >= u->options->max_entries)
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the archive has more than the %llu entries that are allowed; allow more",
            (unsigned long long)u->options->max_entries);
    u->counts->entries++;
    if ((u->options->choose ? entry_of_layer(u, e, err)
                            : entry_make(u, e, name, archive_entry_hardlink(e), err)) == 0)
        return check_room(u, err);
    if (err->kind == DC_CANCELLED)
        return -1;
    return dc_wrap(err, "entry %s", entry_path_show(name ? name : "", show));
}

/* --- The whole --- */

static int head_fail(struct unpack *u, struct dc_err *err)
{
    if (u->cause.kind != DC_OK || archive_errno(u->reader) == ENOMEM)
        return reader_fail(u, err);
    if (u->given == 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the source has no bytes; a tar archive was expected");
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "this is not a tar archive; tar (ustar, pax, GNU or v7) can be unpacked, "
                   "plain or compressed");
}

static int entries_read(struct unpack *u, struct dc_err *err)
{
    struct archive_entry *e = NULL;

    for (;;) {
        u->header_from = u->given;
        u->header_lines = 0;
        u->in_header = true;
        int rc = archive_read_next_header(u->reader, &e);
        u->in_header = false;
        if (rc == ARCHIVE_EOF)
            return 0;
        if ((rc != ARCHIVE_OK && rc != ARCHIVE_WARN) || u->is_padded)
            return reader_fail(u, err);
        u->entry_at = archive_read_header_position(u->reader);
        if (header_check(u, rc, e, err) != 0 || entry_take(u, e, err) != 0)
            return -1;
        /* What an entry has beyond what was wanted of it. */
        if (archive_read_data_skip(u->reader) < ARCHIVE_WARN)
            return reader_fail(u, err);
    }
}

/* After the end mark there may be zeros, and there must be the end mark. */
static int tail_check(struct unpack *u, struct dc_err *err)
{
    uint64_t end = (uint64_t)archive_read_header_position(u->reader);
    const char *p = NULL;
    size_t len = 0;

    while (!u->ended)
        if (bytes_next(u, &p, &len, err) != 0)
            return -1;
    if (u->given < end + BLOCK && !u->options->choose)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the archive has no end mark: it was cut at byte %llu, between two "
                       "entries",
                       (unsigned long long)u->given);
    if (u->filled > end)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the archive ends at byte %llu, and what follows is not zeros: another "
                       "archive, or damage; fill from one archive",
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
        return dc_fail(err, DC_NO_MEMORY, 0, "set the tar reader up");
    if (archive_read_open(u->reader, u, NULL, reader_more, NULL) != ARCHIVE_OK)
        return head_fail(u, err);
    return 0;
}

static int archive_unpack(struct unpack *u, struct dc_err *err)
{
    DC_AUTO(reader_free_at) struct archive *reader = archive_read_new();
    DC_AUTO(file_readback_free)
    struct file_readback *readback = u->options->verify ? file_readback_new(u->tree) : NULL;

    if (!reader || (u->options->verify && !readback))
        return dc_fail(err, DC_NO_MEMORY, 0, "set the tar reader up");
    u->reader = reader;
    u->readback = readback;
    ceph_fuse_init(&u->ceph_fuse, u->tree);
    u->dir_bytes = measure_directory(u);
    if (reader_open(u, err) != 0 || entries_read(u, err) != 0 || tail_check(u, err) != 0 ||
        overrides_check_patterns(&u->overrides, err) != 0 ||
        (readback && file_readback_compare(readback, err) != 0) ||
        tree_flush_names(u->tree, err) != 0)
        return -1;
    file_readback_free(&readback); /* it holds files open */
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
    /* The library converts names to the locale: in this one they stay as they are. */
    locale_t plain = newlocale(LC_ALL_MASK, "C", (locale_t)0);
    locale_t before = plain ? uselocale(plain) : (locale_t)0;

    int rc = archive_unpack(&u, err);
    deferred_dirs_done(&u.deferred);
    ceph_fuse_done(&u.ceph_fuse);
    if (plain) {
        (void)uselocale(before);
        freelocale(plain);
    }
    return rc;
}
