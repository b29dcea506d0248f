// SPDX-License-Identifier: Apache-2.0
/* archive/live_pack.c - walks a tree that is in use, and repeats the files that change. */
#include "archive/live_pack.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "archive/hard_links.h"
#include "archive/live_file.h"
#include "archive/live_frames.h"
#include "archive/member_scan.h"
#include "archive/pack_entry.h"
#include "base/system/file_system.h"
#include "base/system/files.h"
#include "decant/cleanup.h"

/* The pause before a file's third attempt. It quadruples each time, to 1.7 s in total. */
#define FIRST_PAUSE_MS 20u
/* All pauses together, since a pre hook may keep the workload frozen meanwhile. */
#define PAUSES_MAX_MS 30000u
/* A pax header with a precise mtime, and the ustar header. */
#define USUAL_HEADER (3 * TAR_ENTRY_BLOCK)

// NOLINTNEXTLINE(misc-redundant-expression): the two limits are independent
_Static_assert(DC_LIVE_FRAME_MAX <= DC_RECORD_BUFFER, "frames are built in the record buffer");

/* --- Estimating --- */

struct estimate {
    dev_t dev;
    unsigned fs_traits;
    bool has_image;
    struct moved_files *moved;
    struct dc_live_estimate total;
};

/* A file that takes little space is sparse or compressed. Only its map shows which. */
static uint64_t count_data_bytes(const struct walk_entry *file, unsigned fs_traits)
{
    DC_AUTO(sparse_map_done) struct sparse_map map = {0};
    struct stat st = file->stat;
    struct dc_err ignored = {0};
    dc_autoclose int fd = -1;

    if ((uint64_t)st.st_blocks * 512 + DC_MIB < (uint64_t)st.st_size &&
        pack_open(file->dir, file->name, &st, &fd, &ignored) == 0 && st.st_size > 0)
        (void)sparse_map_find(fd, &st, fs_traits, &map, &ignored);
    return sparse_map_get_data_bytes(&map, (uint64_t)st.st_size);
}

static int add_to_estimate(void *arg, struct walk_entry *file, struct dc_err *err)
{
    struct estimate *e = arg;
    const struct stat *st = &file->stat;

    if (moved_files_expect(e->moved, st, err) != 0)
        return -1;
    file->is_entered &= st->st_dev == e->dev;
    e->total.entries++;
    e->total.bytes += USUAL_HEADER;
    if (!S_ISREG(st->st_mode) || st->st_size == 0)
        return 0;
    e->total.bytes += dc_align_up(count_data_bytes(file, e->fs_traits), TAR_ENTRY_BLOCK) /
                      DC_MAX(st->st_nlink, 1u);
    e->has_image |= strcmp(file->path, "./" DC_IMAGE_NAME) == 0;
    return 0;
}

int dc_live_pack_estimate(const char *directory, const struct dc_export_cancel_hook *watch,
                          struct moved_files *moved, struct dc_live_estimate *ret,
                          struct dc_err *err)
{
    struct tree root;

    if (tree_open(directory, &root, err) != 0)
        return tree_convert_to_source_error(err);
    struct estimate e = {
        .dev = root.dev, .fs_traits = dc_fs_get_traits(root.root), .moved = moved};
    const struct walk_spec walk = {.root = &root,
                                   .visit = add_to_estimate,
                                   .arg = &e,
                                   .watch = watch,
                                   .is_in_use = true,
                                   .reads_ahead = READ_AHEAD_METADATA};
    const int rc = tree_walk(&walk, err);

    tree_close(&root);
    if (rc != 0)
        return tree_mark_read_error(err);
    if (e.has_image && e.total.entries == 2)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the volume is a VM disk (" DC_IMAGE_NAME "), which a live backup "
                       "cannot read. Use --stop instead");
    *ret = e.total;
    return 0;
}

/* --- One attempt --- */

struct live_pack {
    const struct dc_pack_out *out;
    const struct dc_export_cancel_hook *watch;
    struct tree root;
    unsigned fs_traits;
    struct pax_writer writer;
    struct hard_links links; /* Positions are offsets in `link_paths`. */
    struct spool link_paths; /* NUL-terminated. */
    struct dc_left_out left;
    struct moved_files *moved;
    unsigned paused_ms;
    bool has_begun; /* The current entry is neither committed nor discarded. */
    struct live_file file;
    char link[PATH_MAX];
    char buffer[DC_RECORD_BUFFER];
};

static int put_frame(const struct live_pack *p, enum dc_live_frame_type type, const void *data,
                     size_t len, struct dc_err *err)
{
    const struct dc_live_frame frame = {htole32(type), htole32((uint32_t)len)};

    if (p->out->put(p->out->arg, &frame, sizeof frame) &&
        (len == 0 || p->out->put(p->out->arg, data, len)))
        return 0;
    return dc_fail(err, DC_CANCELLED, 0, "packing was stopped");
}

static int put_entry(struct live_pack *p, const char *path, struct dc_err *err)
{
    const struct tar_entry *e = &p->file.entry;
    const struct dc_live_entry begin = {htole64(e->head.len), htole64(e->size),
                                        htole64(member_hash_path(path))};

    if (put_frame(p, DC_LIVE_BEGIN, &begin, sizeof begin, err) != 0)
        return -1;
    p->has_begun = true;
    for (uint64_t at = 0, n; at < e->size; at += n) {
        n = DC_MIN(e->size - at, DC_LIVE_FRAME_MAX);
        if (live_file_read(&p->file, at, p->buffer, (size_t)n, err) != 0 ||
            put_frame(p, DC_LIVE_DATA, p->buffer, (size_t)n, err) != 0)
            return -1;
    }
    return 0;
}

static int commit_entry(struct live_pack *p, const char *name, struct dc_err *err)
{
    dc_autobuf struct dc_buf text = DC_BUF(DC_LIVE_FRAME_MAX);
    struct dc_file_record *record = &p->file.record;

    record->entry.archive_bytes = p->file.entry.size;
    record->entry.space = dc_file_record_estimate_space(record, name);
    dc_table_add_entry(&text, &record->entry);
    if (text.failed)
        return dc_fail(err, DC_NO_MEMORY, 0, "table of files");
    p->has_begun = false;
    return put_frame(p, DC_LIVE_COMMIT, text.data, text.len, err);
}

/*
 * Identifies one version of an inode. Since the first name was stored, the file may have been
 * written, or a new file may have got its number.
 */
static struct stat make_link_key(const struct stat *st)
{
    const uint64_t times = (uint64_t)st->st_ctim.tv_sec << 30 ^ (uint64_t)st->st_ctim.tv_nsec;

    return (struct stat){.st_ino = st->st_ino,
                         .st_dev =
                             st->st_dev ^ times ^ (uint64_t)member_hash_version(st) << 32};
}

/* Sets p->link to the path under which this version of the inode is stored, or to "". */
static int find_link_target(struct live_pack *p, const struct stat *st, struct dc_err *err)
{
    const struct stat key = make_link_key(st);
    const uint64_t end = spool_length(&p->link_paths);
    uint64_t at = end;

    p->link[0] = '\0';
    if (is_hard_linked(st) && hard_links_find(&p->links, &key, &at, err) != 0)
        return -1;
    return at < end ? spool_read(&p->link_paths, at, p->link, DC_MIN(PATH_MAX, end - at), err)
                    : 0;
}

static int record_link_target(struct live_pack *p, const char *path, struct dc_err *err)
{
    const struct stat key = make_link_key(&p->file.entry.stat);
    uint64_t first;

    if (p->link[0] || !is_hard_linked(&p->file.entry.stat))
        return 0;
    if (hard_links_track(&p->links, &key, spool_length(&p->link_paths), &first, err) != 0)
        return -1;
    return spool_append(&p->link_paths, path, strlen(path) + 1, err);
}

/* What an attempt omits counts only if it succeeds. */
static int send_file(struct live_pack *p, const struct walk_entry *file, struct dc_err *err)
{
    struct dc_left_out left = p->left;
    struct live_file *f = &p->file;

    if (find_link_target(p, &file->stat, err) != 0)
        return -1;
    const struct tar_entry_spec spec = {.dir = file->dir,
                                        .name = file->name,
                                        .path = file->path,
                                        .link = p->link[0] ? p->link : NULL,
                                        .stat = &file->stat,
                                        .left = &left,
                                        .ahead = file->ahead};
    if (live_file_open(&spec, p->buffer, f, err) == 0 &&
        live_file_checksum(f, p->watch, p->buffer, err) == 0 &&
        tar_entry_map_and_write_header(&f->entry, &p->writer, p->fs_traits, err) == 0 &&
        put_entry(p, file->path, err) == 0 && live_file_check(f, err) == 0 &&
        commit_entry(p, file->name, err) == 0 && record_link_target(p, file->path, err) == 0)
        p->left = left;
    live_file_close(f);
    return err->kind == DC_OK ? 0 : -1;
}

/* The name may have come to mean another file, of any type, or none. */
static int pack_current_version(struct live_pack *p, struct walk_entry *file,
                                struct dc_err *err)
{
    if (live_file_revalidate(file->dir, file->name, err) == 0 &&
        fstatat(file->dir, file->name, &file->stat, AT_SYMLINK_NOFOLLOW) != 0)
        (void)dc_fail(err, tree_source_error_kind(errno), errno, "stat it");
    if (err->sys == ENOENT && file->depth > 0) {
        dc_err_clear(err);
        return 0;
    }
    if (err->kind != DC_OK)
        return -1;
    if (S_ISSOCK(file->stat.st_mode)) {
        dc_left_out_add(&p->left, DC_LEFT_SOCKET, NULL, file->path);
        return 0;
    }
    if (send_file(p, file, err) != 0 ||
        moved_files_mark_visited(p->moved, &file->stat, err) != 0)
        return -1;
    file->is_entered = S_ISDIR(file->stat.st_mode) && file->stat.st_dev == p->root.dev;
    if (S_ISDIR(file->stat.st_mode) && !file->is_entered)
        dc_left_out_add(&p->left, DC_LEFT_DIRECTORY, NULL, file->path);
    return 0;
}

/* --- The walk --- */

static void pause_before_attempt(struct live_pack *p, unsigned attempt)
{
    if (attempt < 2 || p->paused_ms >= PAUSES_MAX_MS)
        return;
    const unsigned ms = FIRST_PAUSE_MS << 2 * (attempt - 2);

    p->paused_ms += ms;
    (void)poll(NULL, 0, (int)ms);
}

/*
 * Opening a file fails while another process holds a write lease, and asks it to release that.
 */
static bool is_file_busy(const struct dc_err *err)
{
    return tree_walk_is_caused_by_change(err) || err->sys == EWOULDBLOCK;
}

/* A symlink or socket that has replaced a file makes readlink(2) or open(2) fail like this. */
static bool is_worth_repeating(const struct dc_err *err)
{
    return is_file_busy(err) || err->sys == EINVAL || err->sys == ENXIO;
}

static int pack_file(void *arg, struct walk_entry *file, struct dc_err *err)
{
    struct live_pack *p = arg;

    file->is_entered = false;
    for (unsigned attempt = 0; attempt < DC_LIVE_ATTEMPTS; attempt++) {
        dc_err_clear(err);
        pause_before_attempt(p, attempt);
        if (dc_export_check_cancelled(p->watch, err) != 0)
            return -1;
        if (pack_current_version(p, file, err) == 0)
            return 0;
        if (!is_worth_repeating(err))
            return -1;
        struct dc_err stopped = {0};
        if (p->has_begun && put_frame(p, DC_LIVE_DISCARD, NULL, 0, &stopped) != 0) {
            *err = stopped;
            return -1;
        }
        p->has_begun = false;
    }
    if (file->depth == 0 || !is_file_busy(err))
        return -1;
    dc_err_clear(err);
    dc_left_out_add(&p->left, DC_LEFT_CHANGING, NULL, file->path);
    return moved_files_mark_visited(p->moved, &file->stat, err);
}

/* If the whole volume is gone, as when a share is removed, each file seems to be deleted. */
static int check_root(const struct tree *root, struct dc_err *err)
{
    struct stat st;

    if (live_file_revalidate(root->root, "", err) != 0)
        return dc_wrap(err, "the volume's directory");
    if (fstat(root->root, &st) == 0 && st.st_nlink > 0)
        return 0;
    return dc_fail(err, DC_DEVICE, 0, "the volume's directory was deleted while it was read");
}

static int pack_tree(struct live_pack *p, struct dc_err *err)
{
    DC_AUTO(spool_done) struct spool names = spool_in_spill_dir(NULL);
    const struct walk_spec walk = {.root = &p->root,
                                   .visit = pack_file,
                                   .arg = p,
                                   .sorted_names = &names,
                                   .watch = p->watch,
                                   .left = &p->left,
                                   .is_in_use = true,
                                   .reads_ahead = READ_AHEAD_CONTENTS};
    char left_out[DC_LEFT_OUT_SIZE];

    if (tree_walk(&walk, err) != 0 || check_root(&p->root, err) != 0 ||
        moved_files_report(p->moved, &p->root, p->watch, &p->left, err) != 0)
        return tree_mark_read_error(err);
    dc_left_out_text(&p->left, left_out);
    return put_frame(p, DC_LIVE_END, left_out, strlen(left_out), err);
}

int dc_live_pack_write(const char *directory, const struct dc_export_cancel_hook *watch,
                       struct moved_files *moved, const struct dc_pack_out *out,
                       struct dc_err *err)
{
    dc_autofree struct live_pack *p = calloc(1, sizeof *p);

    if (!p)
        return dc_fail(err, DC_NO_MEMORY, 0, "set up the tar writer");
    if (tree_open(directory, &p->root, err) != 0)
        return tree_convert_to_source_error(err);
    p->out = out;
    p->moved = moved;
    p->watch = watch;
    p->fs_traits = dc_fs_get_traits(p->root.root);
    p->links.inodes = spool_in_spill_dir(NULL);
    p->link_paths = spool_in_spill_dir(NULL);
    const int rc = pack_tree(p, err);
    pax_writer_done(&p->writer);
    hard_links_done(&p->links);
    spool_done(&p->link_paths);
    tree_close(&p->root);
    return rc;
}
