// SPDX-License-Identifier: Apache-2.0
/* files/staging.c - prepares, checkpoints, and publishes or discards the staging directory. */
#include "files/staging.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "archive/entry_path.h"
#include "base/num.h"
#include "base/system/file_system.h"
#include "base/system/files.h"
#include "files/file_options.h"
#include "files/layer_merge.h"
#include "files/name_conflicts.h"

#define TREE          "tree"
#define REPLACED      "replaced"
#define NEW_DIRECTORY "new"
/* A low estimate of any file system's overhead per file or directory. */
#define ENTRY_BYTES 512u

/* State of one pass over a file list. */
struct list_walk {
    struct staging *s;
    const struct file_list *list; /* NULL selects `s->list`. */
    /* Set while clearing the way for a layer, which cannot be cancelled. */
    struct layer_merge *merge;
    uint64_t position;   /* List position of the current entry. */
    char last[PATH_MAX]; /* The last name or directory processed. */
    unsigned found;      /* Journal positions that matched a list entry. */
    bool lacks_file;     /* A file that the journal lists as complete is missing. */
};

static int walk_list(struct list_walk *w,
                     int (*visit)(struct list_walk *w, const struct file_entry *e,
                                  struct dc_err *err),
                     struct dc_err *err)
{
    struct file_reader reader = {.list = w->list ? w->list : w->s->list};
    struct file_entry e;

    for (uint64_t at = 0; at < reader.list->length;) {
        w->position = at;
        if (w->s->stop && !w->merge)
            return dc_fail(err, DC_CANCELLED, 0, "the fill was cancelled");
        if (file_reader_next(&reader, &at, &e, err) != 0 || visit(w, &e, err) != 0)
            return -1;
    }
    return 0;
}

/* --- Checking the target for conflicts and free space --- */

static int check_absent(const struct staging *s, const char *name, struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW];
    struct stat st;

    if (strcmp(name, DC_FILES_STAGING) == 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the source contains " DC_FILES_STAGING
                       ", a name that Decant reserves; exclude it");
    if (fstatat(s->target.root, name, &st, AT_SYMLINK_NOFOLLOW) == 0)
        return dc_fail(err, DC_EXISTS, 0,
                       "the target already contains \"%s\", which is not overwritten; remove "
                       "it, exclude it, or use an empty directory",
                       entry_path_show(name, show));
    return errno == ENOENT
               ? 0
               : dc_fail(err, tree_target_error_kind(errno), errno,
                         "look for \"%s\" in the target", entry_path_show(name, show));
}

static int check_top_name(struct list_walk *w, const struct file_entry *e, struct dc_err *err)
{
    const size_t len = strcspn(e->path, "/");

    if (strncmp(w->last, e->path, len) == 0 && !w->last[len])
        return 0;
    memcpy(w->last, e->path, len);
    w->last[len] = '\0';
    return check_absent(w->s, w->last, err);
}

/*
 * Returns the free space, given that the fill has already used `used` bytes of the volume. A
 * file system that reports 0 total blocks has unknown capacity.
 */
static uint64_t count_free_bytes(const struct staging *s, uint64_t used)
{
    const uint64_t left =
        s->volume_bytes > 0 ? s->volume_bytes - DC_MIN(used, s->volume_bytes) : UINT64_MAX;
    struct statfs fs;

    if (fstatfs(s->target.root, &fs) != 0 || fs.f_blocks == 0 ||
        dc_fs_is_quota(&fs, s->volume_bytes))
        return left;
    return DC_MIN(left, (uint64_t)(geteuid() == 0 ? fs.f_bfree : fs.f_bavail) *
                            (uint64_t)fs.f_frsize);
}

static int check_free_space(const struct staging *s, struct dc_err *err)
{
    const uint64_t entries = s->list->files + s->list->directories;
    const uint64_t room = count_free_bytes(s, entries * ENTRY_BYTES);
    char needed[DC_SIZE_TEXT], has[DC_SIZE_TEXT];
    struct statfs fs;

    if (s->list->bytes > room || room == 0)
        return dc_fail(err, DC_NO_SPACE, 0,
                       "the files need %" PRIu64
                       " bytes (%s) but the file system has room for %s; use a larger volume",
                       s->list->bytes, dc_size_text(s->list->bytes, needed),
                       dc_size_text(room, has));
    if (fstatfs(s->target.root, &fs) == 0 && fs.f_files > 0 && entries > fs.f_ffree)
        return dc_fail(err, DC_NO_SPACE, 0,
                       "there are %" PRIu64 " files and %" PRIu64
                       " directories, but the file system has %" PRIu64
                       " free inodes; use a larger volume",
                       s->list->files, s->list->directories, (uint64_t)fs.f_ffree);
    return 0;
}

/* --- The staging directory --- */

/*
 * Opens and locks the staging directory, leaving `s->dir` at -1 if it does not exist. Missing
 * lock support is tolerated, assuming that only one node fills such a file system.
 */
static int lock_directory(struct staging *s, struct dc_err *err)
{
    dc_autoclose int fd = openat(s->target.root, DC_FILES_STAGING,
                                 O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

    if (fd < 0)
        return errno == ENOENT
                   ? 0
                   : dc_fail(err, DC_DEVICE, errno, "open " DC_FILES_STAGING " in the target");
    if (flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
        return dc_fail(err, DC_BUSY, 0,
                       "another copy is writing to the target; wait until it has finished");
    s->dir = dc_steal_fd(&fd);
    return 0;
}

static int create_staging_directory(struct staging *s, struct dc_err *err)
{
    if (s->dir >= 0)
        return 0;
    if (mkdirat(s->target.root, DC_FILES_STAGING, 0700) != 0)
        return dc_fail(err, errno == EEXIST ? DC_BUSY : DC_DEVICE, errno,
                       "create " DC_FILES_STAGING " in the target");
    return lock_directory(s, err);
}

static int open_subdirectory(struct staging *s, const char *name, struct tree *ret,
                             struct dc_err *err)
{
    if (mkdirat(s->dir, name, 0700) != 0 && errno != EEXIST)
        return dc_fail(err, tree_target_error_kind(errno), errno,
                       "create a directory in the target");
    return tree_open_below(s->dir, name, ret, err);
}

static int open_tree(struct staging *s, struct dc_err *err)
{
    return open_subdirectory(s, TREE, &s->tree, err);
}

/*
 * Empties the staging directory. The journal is durably removed first, so that it never lists
 * deleted files.
 */
static int empty_directory(struct staging *s, struct dc_err *err)
{
    if (unlinkat(s->dir, DC_FILES_JOURNAL, 0) != 0 && errno != ENOENT)
        return dc_fail(err, DC_DEVICE, errno, "remove the journal in " DC_FILES_STAGING);
    s->has_journal = false;
    return dc_dir_sync(s->dir, err) == 0 ? tree_clear(s->dir, NULL, err) : -1;
}

static bool keeps_layer_modes(const struct staging *s)
{
    return s->list->has_tar_layers && s->meta.keeps_private_directories;
}

/*
 * Creates a directory unless it exists, in which case it keeps the mode that a layer gave it.
 * It is prepared elsewhere, so that a crash cannot leave it with the wrong owner or mode.
 */
static int make_missing_directory(struct staging *s, const char *path, struct dc_err *err)
{
    DC_AUTO(tree_close) struct tree made = {.root = -1, .cached_dir = -1};
    const char *name = NULL;
    struct stat st;
    int dir = -1;

    if (tree_make_parent(&s->tree, path, &dir, &name, err) != 0)
        return -1;
    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0)
        return 0;
    if (open_subdirectory(s, NEW_DIRECTORY, &made, err) != 0 ||
        file_meta_apply(&s->meta, made.root, s->meta.directory_mode, err) != 0 ||
        tree_flush_entry(&s->tree, made.root, err) != 0)
        return -1;
    tree_close(&made); /* SMB cannot rename an open directory. */
    return renameat(s->dir, NEW_DIRECTORY, dir, name) == 0
               ? 0
               : dc_fail(err, tree_target_error_kind(errno), errno, "create it");
}

static int make_directory(struct staging *s, const char *path, struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW];
    dc_autoclose int fd = -1;

    if (keeps_layer_modes(s))
        return make_missing_directory(s, path, err) == 0
                   ? 0
                   : dc_wrap(err, "folder %s", entry_path_show(path, show));
    if (tree_make_dir(&s->tree, path, err) != 0 ||
        tree_open_dir(&s->tree, path, &fd, err) != 0 ||
        file_meta_apply(&s->meta, fd, s->meta.directory_mode, err) != 0 ||
        tree_flush_entry(&s->tree, fd, err) != 0)
        return dc_wrap(err, "folder %s", entry_path_show(path, show));
    return 0;
}

/* Creates the directories in the entry's path that the previous entry did not share. */
static int make_directories(struct list_walk *w, const struct file_entry *e, struct dc_err *err)
{
    size_t len = strlen(e->path), same = 0;

    if (e->kind != FILE_DIRECTORY)
        (void)entry_path_basename(e->path, &len);
    while (same < len && w->last[same] == e->path[same])
        same++;
    const bool ended_there = w->last[same] == '\0' || w->last[same] == '/';
    for (size_t end = DC_MAX(same + ended_there, (size_t)1); end <= len; end++) {
        if (end < len && e->path[end] != '/')
            continue;
        memcpy(w->last, e->path, end);
        w->last[end] = '\0';
        if ((w->merge && layer_merge_remove_conflict(w->merge, w->last, true, err) != 0) ||
            make_directory(w->s, w->last, err) != 0)
            return -1;
    }
    return 0;
}

/* --- Resuming an earlier run --- */

/*
 * Returns true if a completed file still exists with the right size. A user may have deleted it
 * to free space.
 */
static bool is_file_present(struct staging *s, const struct file_entry *e)
{
    struct dc_err ignored = {0};
    const char *name = NULL;
    struct stat st;
    int dir = -1;

    return tree_make_parent(&s->tree, e->path, &dir, &name, &ignored) == 0 &&
           fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode) &&
           (file_is_generated(e->kind) || (uint64_t)st.st_size == e->size);
}

static int count_resumed(struct list_walk *w, const struct file_entry *e, struct dc_err *err)
{
    struct staging *s = w->s;
    const struct partial_file *begun = NULL;

    (void)err;
    w->found += w->position == s->point.next;
    if (w->position >= s->point.next)
        return 0;
    for (unsigned i = 0; i < s->point.n_begun; i++)
        begun = s->point.begun[i].position == w->position ? &s->point.begun[i] : begun;
    if (!begun && e->kind != FILE_DIRECTORY && !s->point.complete && !w->lacks_file)
        w->lacks_file = !is_file_present(s, e);
    s->resumed_bytes += e->size;
    s->resumed_files += !begun && e->kind == FILE_REGULAR;
    if (!begun || e->kind == FILE_DIRECTORY ||
        (begun->n_gaps > 0 && begun->gaps[begun->n_gaps - 1].to > e->size))
        return 0;
    w->found++;
    for (unsigned i = 0; i < begun->n_gaps; i++)
        s->resumed_bytes -= begun->gaps[i].to - begun->gaps[i].from;
    return 0;
}

/*
 * Checks that the files from merged archives still exist. They are not listed, so their count
 * and total size are compared.
 */
static bool has_merged_files(struct staging *s)
{
    const struct merged_layers *l = &s->point.layers;
    struct tree_size found = {0};
    struct dc_err ignored = {0};

    if (l->n > s->list->n_archives ||
        (l->n > 0 && (s->point.n_begun > 0 || s->point.next < s->list->length)))
        return false;
    if (s->point.complete || s->list->n_archives == 0 ||
        (l->n == 0 && (s->point.n_begun > 0 || s->point.next < s->list->length)))
        return true;
    return tree_size_add(s->dir, TREE, &found, &ignored) == 0 &&
           tree_size_add(s->dir, s->point.step == LAYER_MOVE ? STAGING_LAYER : REPLACED, &found,
                         &ignored) == 0 &&
           found.files == (l->n > 0 ? l->files : s->list->files) &&
           found.bytes == (l->n > 0 ? l->bytes : s->list->bytes);
}

/*
 * Resumes the copy of an archive. If it is missing or invalid, only that archive is downloaded
 * again.
 */
static void resume_copy(struct staging *s)
{
    const struct partial_file *copy = &s->point.copy;
    const uint64_t n = s->point.layers.n;
    struct stat st;

    if (n == s->list->n_archives ||
        fstatat(s->dir, STAGING_COPY, &st, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(st.st_mode) ||
        (uint64_t)st.st_size != s->list->archives[n].bytes ||
        (copy->n_gaps > 0 && copy->gaps[copy->n_gaps - 1].to > (uint64_t)st.st_size)) {
        s->point.step = LAYER_UNDECIDED;
        return;
    }
    s->resumed_copy = (uint64_t)st.st_size;
    for (unsigned i = 0; i < copy->n_gaps; i++)
        s->resumed_copy -= copy->gaps[i].to - copy->gaps[i].from;
    s->resumed_bytes += s->resumed_copy;
}

static bool is_usable_journal(const struct staging *s, const char *fill, bool may_be_partial)
{
    return strcmp(fill, s->point.fill) == 0 && (may_be_partial || s->point.complete);
}

/*
 * Loads the journal. Sets `has_journal` if it belongs to this fill, its positions match the
 * list and its completed files exist.
 */
static int load_journal(struct staging *s, struct dc_err *err)
{
    struct list_walk walk = {.s = s};
    dc_autofree char *text = NULL;
    char fill[DC_SHA256_HEX];

    if (dc_file_read(s->dir, DC_FILES_JOURNAL, DC_MIB, &text, err) != 0)
        return -1;
    memcpy(fill, s->point.fill, sizeof fill);
    const bool parsed = text && resume_point_parse(text, &s->point);
    const bool same = parsed && (is_usable_journal(s, fill, s->resumes_fill) ||
                                 is_usable_journal(s, s->older_fill, s->resumes_older_fill));
    memcpy(s->point.fill, fill, sizeof fill);
    if (parsed && !same && s->point.complete)
        return dc_fail(err, DC_EXISTS, 0,
                       "the target contains an incomplete copy of another source or version; "
                       "remove them, and " DC_FILES_STAGING);
    if (same && (open_tree(s, err) != 0 || walk_list(&walk, count_resumed, err) != 0))
        return -1;
    s->has_journal = same && !walk.lacks_file &&
                     walk.found + (s->point.next == s->list->length) == s->point.n_begun + 1 &&
                     has_merged_files(s);
    s->restarted = text && !s->has_journal;
    if (s->has_journal && s->point.layers.n > 0) {
        s->resumed_files = s->point.layers.files;
        s->resumed_bytes = s->point.layers.bytes;
    }
    if (s->has_journal && s->point.step == LAYER_COPY)
        resume_copy(s);
    if (s->has_journal)
        return 0;
    s->point = (struct resume_point){0};
    memcpy(s->point.fill, fill, sizeof fill);
    s->resumed_files = s->resumed_bytes = 0;
    return 0;
}

static int reset_staging(struct staging *s, struct dc_err *err)
{
    tree_close(&s->tree);
    if ((s->dir >= 0 && empty_directory(s, err) != 0) || check_free_space(s, err) != 0 ||
        create_staging_directory(s, err) != 0)
        return -1;
    return open_tree(s, err);
}

int staging_prepare(struct staging *s, struct dc_err *err)
{
    struct list_walk walk = {.s = s};

    if (name_conflicts_check(s->list, &s->stop, err) != 0 || lock_directory(s, err) != 0)
        return -1;
    if ((s->dir >= 0 && load_journal(s, err) != 0) ||
        (!s->point.complete && walk_list(&walk, check_top_name, err) != 0)) {
        /* Closing the directory keeps staging_discard() from deleting it. */
        dc_close_at(&s->dir);
        return -1;
    }
    s->has_moved = s->point.complete;
    if (!s->has_journal && reset_staging(s, err) != 0)
        return -1;
    walk = (struct list_walk){.s = s};
    return s->point.complete ? 0 : walk_list(&walk, make_directories, err);
}

/* --- Checkpoints --- */

/*
 * Flushes a partly written file. A missing file has no data yet, and a read-only one is already
 * complete and flushed.
 */
static int flush_partial_file(const struct staging *s, int dir, const char *name,
                              struct dc_err *err)
{
    dc_autoclose int fd = openat(dir, name, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

    if (fd >= 0)
        return tree_close_file(&s->tree, &fd, err);
    return errno == ENOENT || errno == EACCES
               ? 0
               : dc_fail(err, tree_target_error_kind(errno), errno,
                         "cannot open a file of the target to flush it");
}

/*
 * Flushes the unfinished files individually, where syncfs() is not enough. Completed files were
 * flushed on close.
 */
static int flush_partial_files(struct staging *s, struct dc_err *err)
{
    struct file_reader reader = {.list = s->list};

    for (unsigned i = 0; i < s->point.n_begun; i++) {
        uint64_t at = s->point.begun[i].position;
        const char *name = NULL;
        struct file_entry e;
        int dir = -1;

        if (file_reader_next(&reader, &at, &e, err) != 0 ||
            tree_make_parent(&s->tree, e.path, &dir, &name, err) != 0 ||
            flush_partial_file(s, dir, name, err) != 0)
            return -1;
    }
    if (s->point.step == LAYER_COPY && flush_partial_file(s, s->dir, STAGING_COPY, err) != 0)
        return -1;
    return tree_flush_cached_dir(&s->tree, err);
}

int staging_checkpoint(struct staging *s, struct dc_err *err)
{
    dc_autofree char *text = resume_point_print(&s->point);

    if (!text)
        return dc_fail(err, DC_NO_MEMORY, 0, "journal");
    if (s->tree.flushes_each && flush_partial_files(s, err) != 0)
        return -1;
    if (dc_file_write_after_syncfs(s->dir, DC_FILES_JOURNAL, text, err) != 0) {
        err->kind = tree_target_error_kind(err->sys);
        return dc_wrap(err, "flush the files");
    }
    s->has_journal = true;
    return 0;
}

int staging_save(struct staging *s, struct dc_err *err)
{
    return staging_checkpoint(s, err) == 0 ? dc_dir_sync(s->dir, err) : -1;
}

/* --- Archives --- */

static int empty_subdirectory(struct staging *s, const char *name, struct dc_err *err)
{
    DC_AUTO(tree_close) struct tree directory = {.root = -1, .cached_dir = -1};

    return open_subdirectory(s, name, &directory, err) == 0
               ? tree_clear(directory.root, NULL, err)
               : -1;
}

int staging_clear_layer(struct staging *s, struct dc_err *err)
{
    if (s->point.step != LAYER_COPY && unlinkat(s->dir, STAGING_COPY, 0) != 0 &&
        errno != ENOENT)
        return dc_fail(err, DC_DEVICE, errno, "remove the copy of a layer");
    return empty_subdirectory(s, s->point.step == LAYER_MOVE ? REPLACED : STAGING_LAYER, err);
}

/*
 * Returns true if the archive is large and there is room to copy it. Without patterns, its
 * files need at least as much space again.
 */
static bool is_worth_copying(const struct staging *s, uint64_t bytes)
{
    const struct file_list *l = s->list;
    const uint64_t used = s->point.layers.n > 0 ? s->point.layers.bytes : l->bytes;

    return bytes > STAGING_STREAM_MAX &&
           count_free_bytes(s, used) > (file_list_has_patterns(l) ? bytes : 2 * bytes);
}

int staging_begin_layer(struct staging *s, struct dc_err *err)
{
    struct resume_point *p = &s->point;
    const uint64_t bytes =
        p->layers.n < s->list->n_archives ? s->list->archives[p->layers.n].bytes : 0;

    if (p->step == LAYER_MOVE) {
        if (staging_clear_layer(s, err) != 0 ||
            layer_merge_move(s->dir, STAGING_LAYER, &s->tree, err) != 0)
            return -1;
        p->step = LAYER_UNDECIDED;
    }
    if (staging_clear_layer(s, err) != 0)
        return -1;
    if (p->step == LAYER_UNDECIDED && is_worth_copying(s, bytes)) {
        p->step = LAYER_COPY;
        p->copy = (struct partial_file){.gaps[0].to = bytes, .n_gaps = 1};
    }
    return staging_save(s, err);
}

static int delete_entry(struct list_walk *w, const struct file_entry *e, struct dc_err *err)
{
    return layer_merge_delete(w->merge, e, err);
}

static int remove_conflicts(struct list_walk *w, const struct file_entry *e, struct dc_err *err)
{
    if (make_directories(w, e, err) != 0)
        return -1;
    return e->kind == FILE_DIRECTORY
               ? 0
               : layer_merge_remove_conflict(w->merge, e->path, false, err);
}

/*
 * Gives a directory its mode from the layer. A private one is created even if the patterns do
 * not select it, because a later layer may put selected files into it.
 */
static int set_directory_mode(struct list_walk *w, const struct file_entry *e,
                              struct dc_err *err)
{
    struct staging *s = w->s;
    char show[ENTRY_PATH_SHOW];
    dc_autoclose int fd = -1;
    struct stat st;
    mode_t mode;

    if (!layer_entry_get_mode(e, &mode))
        return 0;
    const bool is_private = mode != s->meta.directory_mode;
    if (is_private && make_directories(w, e, err) != 0)
        return -1;
    if (tree_open_dir(&s->tree, e->path, &fd, err) != 0) {
        if (is_private || err->kind != DC_BAD_INPUT)
            return -1;
        dc_err_clear(err); /* It is not selected, and has no selected files yet. */
        return 0;
    }
    if (fstat(fd, &st) == 0 && (st.st_mode & 0777) == mode)
        return 0;
    if (file_meta_apply(&s->meta, fd, mode, err) != 0 ||
        tree_flush_entry(&s->tree, fd, err) != 0)
        return dc_wrap(err, "folder %s", entry_path_show(e->path, show));
    return 0;
}

static int save_layer(struct staging *s, const struct file_list *taken, struct dc_err *err)
{
    const struct merged_layers l = s->point.layers;
    const enum layer_step step = s->point.step;
    struct tree_size gone = {0}, all = {.files = l.n > 0 ? l.files : s->list->files,
                                        .bytes = l.n > 0 ? l.bytes : s->list->bytes};
    const uint64_t files = all.files + taken->files;

    if (tree_size_add(s->dir, STAGING_LAYER, &all, err) != 0 ||
        tree_size_add(s->dir, REPLACED, &gone, err) != 0)
        return -1;
    if (all.files != files)
        return dc_fail(err, DC_DEVICE, 0, "unpacked files are missing in " DC_FILES_STAGING);
    if (files - gone.files > FILE_LIST_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the source has more than %u files; use patterns", FILE_LIST_MAX);
    s->point.layers = (struct merged_layers){.n = l.n + 1,
                                             .files = files - gone.files,
                                             .bytes = all.bytes - gone.bytes,
                                             .offered = l.offered + taken->offered,
                                             .included = l.included | taken->included,
                                             .excluded = l.excluded | taken->excluded};
    s->point.step = LAYER_MOVE;
    if (staging_save(s, err) == 0)
        return 0;
    s->point.layers = l;
    s->point.step = step;
    return -1;
}

int staging_accept_layer(struct staging *s, struct layer_entries *layer, struct dc_err *err)
{
    DC_AUTO(tree_close) struct tree replaced = {.root = -1, .cached_dir = -1};
    struct list_walk walk = {.s = s, .list = &layer->taken};

    tree_close(&s->tree); /* The tree caches a directory that the layer may delete. */
    if (open_tree(s, err) != 0 || layer_entries_end(layer, err) != 0 ||
        name_conflicts_check(&layer->taken, &s->stop, err) != 0 ||
        walk_list(&walk, check_top_name, err) != 0 ||
        open_subdirectory(s, REPLACED, &replaced, err) != 0)
        return -1;
    struct layer_merge merge = {
        .to = &s->tree, .replaces = s->list->is_image, .aside = replaced.root};
    walk = (struct list_walk){.s = s, .list = &layer->deleted, .merge = &merge};
    if ((merge.replaces && walk_list(&walk, delete_entry, err) != 0) ||
        walk_list(&walk, set_directory_mode, err) != 0)
        return -1;
    walk = (struct list_walk){.s = s, .list = &layer->taken, .merge = &merge};
    if (walk_list(&walk, remove_conflicts, err) != 0)
        return -1;
    return walk_list(&walk, set_directory_mode, err) == 0 ? save_layer(s, &layer->taken, err)
                                                          : -1;
}

/* --- Publishing and discarding --- */

static int move_to_target(void *arg, const char *name, struct dc_err *err)
{
    struct staging *s = arg;
    char show[ENTRY_PATH_SHOW];

    if (check_absent(s, name, err) != 0)
        return -1;
    if (renameat(s->tree.root, name, s->target.root, name) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno,
                       "move \"%s\" to its final location", entry_path_show(name, show));
    return 0;
}

static int remove_directory(const struct staging *s, struct dc_err *err)
{
    if (unlinkat(s->target.root, DC_FILES_STAGING, AT_REMOVEDIR) != 0)
        return dc_fail(err, DC_DEVICE, errno, "remove " DC_FILES_STAGING " from the target");
    return dc_dir_sync(s->target.root, err);
}

int staging_discard(struct staging *s, struct dc_err *err)
{
    if (s->dir < 0)
        return 0;
    return empty_directory(s, err) == 0 ? remove_directory(s, err) : -1;
}

int staging_publish(struct staging *s, struct dc_err *err)
{
    if (!s->point.complete && keeps_layer_modes(s) &&
        layer_merge_prune(&s->tree, s->list, err) != 0)
        return -1;
    s->point.complete = true;
    s->point.next = s->list->length;
    s->point.n_begun = 0;
    if (staging_save(s, err) != 0)
        return -1;
    s->has_moved = true;
    if (dc_dir_each(s->tree.root, move_to_target, s, err) != 0 ||
        dc_dir_sync(s->target.root, err) != 0)
        return -1;
    /*
     * SMB cannot flush a directory. Flushing a file makes the server's file system journal
     * commit the earlier renames.
     */
    if (s->tree.flushes_each && staging_checkpoint(s, err) != 0)
        return -1;
    if (unlinkat(s->dir, TREE, AT_REMOVEDIR) != 0) /* Fails if any file was missed. */
        return dc_fail(err, DC_DEVICE, errno, "move all files to their final location");
    /*
     * Remove the journal last, since only it shows that the published files are ours. One flush
     * covers it and the staging directory.
     */
    if (tree_clear(s->dir, (const char *[]){DC_FILES_JOURNAL, NULL}, err) != 0 ||
        tree_clear(s->dir, NULL, err) != 0)
        return -1;
    s->has_journal = false;
    return remove_directory(s, err);
}

void staging_close(struct staging *s)
{
    tree_close(&s->tree);
    dc_close_at(&s->dir);
    tree_close(&s->target);
}
