// SPDX-License-Identifier: Apache-2.0
/*
 * compare/tree_check.c - looks up each entry of a table in the restored tree.
 *
 * Extra files are found by listing each directory after its last entry. A Bloom filter of the
 * table's paths identifies them in constant memory. If the filter misses one, the number of
 * names still differs, and the directory is reported instead.
 */
#include "compare/tree_check.h"

#include <archive_entry.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "archive/entry_path.h"
#include "archive/file_record.h"
#include "archive/overrides.h"
#include "base/system/files.h"
#include "decant/cleanup.h"

#define FILTER_BITS (UINT32_C(1) << 24)
/* What stat(2) reports for an ID that the sandbox of an unprivileged user does not map. */
#define OVERFLOW_ID 65534
/* Progress for each entry, so that it advances for empty files too. */
#define ENTRY_BYTES 512

/* These mean that data was lost. */
#define FATAL_ASPECTS                                                           \
    (DC_ASPECT_MISSING | DC_ASPECT_TYPE | DC_ASPECT_SIZE | DC_ASPECT_CONTENTS | \
     DC_ASPECT_TARGET | DC_ASPECT_DEVICE)

/* A directory that exists, and contains the current entry. */
struct level {
    size_t path_len;
    uint64_t names;   /* The entries that were found in it. */
    bool is_unlocked; /* It has to get `mode` back. */
    mode_t mode;
};

struct walk {
    struct dc_tree_check *check;
    struct dc_table_cursor cursor;
    struct tree tree;
    struct dc_differences losses;
    struct level levels[PATH_MAX / 2 + 1];
    size_t depth;
    char directory[PATH_MAX]; /* The path of the innermost level. */
    struct level root;        /* Only for unlocking the root, which cannot be done by name. */
    struct dc_file_record record;
    char buffer[DC_RECORD_BUFFER];
    uint8_t filter[FILTER_BITS / 8];
};

static int fail_reading(const char *path, struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW];

    /* The functions that read files report errors as those of a source. */
    if (err->kind != DC_CANCELLED && err->kind != DC_NO_MEMORY)
        err->kind = err->sys ? tree_target_error_kind(err->sys) : DC_DEVICE;
    return dc_wrap(err, "read back %s", entry_path_show(path, show));
}

/* --- Names --- */

/* Returns whether the filter had the name in the directory, and adds it if `adds` is set. */
static bool test_filter(struct walk *w, size_t directory_len, const char *name, bool adds)
{
    uint64_t hash =
        XXH3_64bits_withSeed(name, strlen(name), XXH3_64bits(w->directory, directory_len));
    bool had = true;

    for (int i = 0; i < 2; i++, hash >>= 32) {
        uint8_t *byte = &w->filter[hash % FILTER_BITS / 8];
        const uint8_t bit = (uint8_t)(1u << hash % 8);

        had = had && (*byte & bit);
        *byte |= adds ? bit : 0;
    }
    return had;
}

static bool is_counted(const struct walk *w, const char *name)
{
    const struct dc_tree_check *c = w->check;

    return strcmp(name, ".") != 0 && strcmp(name, "..") != 0 &&
           !(w->depth == 1 && c->is_foreign && c->is_foreign(c->arg, name));
}

/* Opens the innermost level. */
static int open_listing(struct walk *w, DIR **ret, struct dc_err *err)
{
    dc_autoclose int fd = -1;

    if (tree_open_dir(&w->tree, w->directory, &fd, err) != 0)
        return -1;
    *ret = fdopendir(fd);
    if (!*ret)
        return dc_fail(err, DC_DEVICE, errno, "list it");
    (void)dc_steal_fd(&fd);
    return 0;
}

/* Storage that ignores case finds a file under a name that it does not list. */
static bool is_found_under_other_name(struct walk *w, const char *name)
{
    DC_AUTO(dc_dir_close_at) DIR *dir = NULL;
    const struct dirent *d;

    if (w->depth == 0 || open_listing(w, &dir, &(struct dc_err){0}) != 0)
        return false;
    while (errno = 0, (d = readdir(dir)) != NULL)
        if (strcmp(d->d_name, name) == 0)
            return false;
    return errno == 0;
}

static int find_extra_names(struct walk *w, const struct level *level, struct dc_err *err)
{
    struct dc_differences *differences = &w->check->differences;
    DC_AUTO(dc_dir_close_at) DIR *dir = NULL;
    char path[PATH_MAX + NAME_MAX + 2];
    const struct dirent *d;
    uint64_t known = 0;

    if (open_listing(w, &dir, err) != 0)
        return -1;
    while (errno = 0, (d = readdir(dir)) != NULL) {
        if (!is_counted(w, d->d_name))
            continue;
        if (test_filter(w, level->path_len, d->d_name, false)) {
            known++;
            continue;
        }
        (void)snprintf(path, sizeof path, "%s%s%s", w->directory, w->depth > 1 ? "/" : "",
                       d->d_name);
        dc_differences_add(differences, path, DC_ASPECT_EXTRA);
    }
    if (errno != 0)
        return dc_fail(err, DC_DEVICE, errno, "list it");
    dc_differences_add(differences, w->directory, known == level->names ? 0 : DC_ASPECT_NAME);
    return 0;
}

/* --- Directories --- */

static int set_mode(struct walk *w, const char *path, mode_t mode, struct dc_err *err)
{
    const char *name;
    int dir;

    if (tree_find_parent(&w->tree, path, &dir, &name, err) != 0)
        return -1;
    return tree_set_mode(dir, name, mode & 07777) == 0
               ? 0
               : dc_fail(err, DC_DEVICE, errno, "change its permissions");
}

/* Leaves the innermost level, even if that fails. */
static int leave_directory(struct walk *w, bool lists, struct dc_err *err)
{
    const struct level *level = &w->levels[w->depth - 1];
    struct dc_err ignored = {0};
    int rc = lists ? find_extra_names(w, level, err) : 0;

    if (level->is_unlocked &&
        set_mode(w, w->directory, level->mode, rc == 0 ? err : &ignored) != 0)
        rc = -1;
    if (rc != 0)
        (void)fail_reading(w->directory, err);
    if (--w->depth > 0)
        w->directory[w->levels[w->depth - 1].path_len] = '\0';
    return rc;
}

static bool is_below_directory(const struct walk *w, const char *path)
{
    const size_t len = w->levels[w->depth - 1].path_len;

    return len == 0 || (strncmp(path, w->directory, len) == 0 && path[len] == '/');
}

/* --- One entry --- */

/* Opens w->record, and returns 0 only if a directory can also be searched. */
static int open_record(struct walk *w, int dir, const char *name, struct dc_err *err)
{
    struct dc_file_record *r = &w->record;
    struct stat st;

    dc_file_record_close(r);
    if (dc_file_record_open(dir, name, w->cursor.entry->path, w->buffer, r, err) != 0)
        return -1;
    if (S_ISDIR(r->stat.st_mode) && fstatat(r->fd, ".", &st, 0) != 0)
        return dc_fail(err, DC_DEVICE, errno, "search it");
    return 0;
}

/* Makes w->record describe an unlocked entry as it was with `mode`. */
static void hide_unlocking(struct walk *w, mode_t mode)
{
    const uint64_t recorded_acl = w->cursor.entry->access_acl;

    w->record.entry.mode = mode;
    /* An ACL contains the owner's permissions, so only its presence can be compared. */
    if (w->record.entry.access_acl != 0 && recorded_acl != 0)
        w->record.entry.access_acl = recorded_acl;
}

/* Like open_record(), after adding the owner's permissions. A directory keeps them for now. */
static int unlock_and_open_record(struct walk *w, int dir, const char *name,
                                  struct level *level, struct dc_err *err)
{
    if (tree_set_mode(dir, name, (level->mode & 07777) | S_IRUSR | S_IXUSR) != 0)
        return dc_fail(err, DC_DEVICE, errno, "make it readable");
    const int rc = open_record(w, dir, name, err);
    level->is_unlocked = rc == 0 && S_ISDIR(level->mode);
    if (!level->is_unlocked && tree_set_mode(dir, name, level->mode & 07777) != 0 && rc == 0)
        return dc_fail(err, DC_DEVICE, errno, "change its permissions");
    hide_unlocking(w, level->mode);
    return rc;
}

static int read_contents(struct walk *w, struct dc_err *err)
{
    struct dc_file_record *r = &w->record;

    /* Drop the cached pages, so that the reads reach the storage. */
    (void)posix_fadvise(r->fd, 0, 0, POSIX_FADV_DONTNEED);
    while (r->at < r->entry.size) {
        const uint64_t before = r->data;

        if (dc_table_cursor_check_cancelled(&w->cursor, err) != 0 ||
            dc_file_record_read(r, w->buffer, err) != 0)
            return -1;
        w->check->bytes += r->data - before;
    }
    return 0;
}

/* The sandbox cannot read the ACL of a FIFO or a device node, which must not be opened. */
static struct dc_table_entry describe_node(const struct dc_table_entry *e,
                                           const struct stat *st)
{
    struct dc_table_entry found = *e;

    found.mode = st->st_mode;
    found.uid = st->st_uid;
    found.gid = st->st_gid;
    found.device = S_ISFIFO(st->st_mode) ? 0 : st->st_rdev;
    return found;
}

/* Describes an entry of the recorded type. `level` is for a directory, and has its mode. */
static int describe_entry(struct walk *w, int dir, const char *name, struct level *level,
                          struct dc_table_entry *ret, struct dc_err *err)
{
    int rc = open_record(w, dir, name, err);

    if (rc != 0 && err->sys == EACCES) {
        dc_err_clear(err);
        rc = unlock_and_open_record(w, dir, name, level, err);
    }
    if (w->depth == 0 && w->root.is_unlocked)
        hide_unlocking(w, w->root.mode);
    if (rc == 0 && w->record.entry.size == w->cursor.entry->size && w->record.entry.size > 0)
        rc = read_contents(w, err);
    *ret = w->record.entry;
    dc_file_record_close(&w->record);
    return rc;
}

static bool is_linked(struct walk *w, const struct stat *st)
{
    struct dc_err err = {0};
    char path[PATH_MAX];
    struct stat first;
    const char *name;
    int dir;

    if (entry_path_clean(w->cursor.entry->link, path, &err) == 0 &&
        tree_find_parent(&w->tree, path, &dir, &name, &err) == 0) {
        if (fstatat(dir, name, &first, AT_SYMLINK_NOFOLLOW) == 0)
            return first.st_ino == st->st_ino;
        err.sys = errno;
    }
    /* The first name is in a directory that has got its permissions back. */
    return err.sys == EACCES && st->st_nlink > 1;
}

static int compare_entry(struct walk *w, int dir, const char *name, const struct stat *st,
                         unsigned *ret, struct dc_err *err)
{
    const struct dc_table_entry *e = w->cursor.entry;
    struct level level = {.path_len = strlen(e->path), .mode = st->st_mode};
    struct dc_table_entry found = describe_node(e, st);
    const bool has_type = (e->mode & S_IFMT) == (st->st_mode & S_IFMT);

    if (e->is_hard_link) {
        *ret = is_linked(w, st) ? 0 : DC_ASPECT_HARD_LINK;
        return 0;
    }
    if (has_type && (S_ISREG(e->mode) || S_ISDIR(e->mode) || S_ISLNK(e->mode)) &&
        describe_entry(w, dir, name, &level, &found, err) != 0)
        return -1;
    if (geteuid() != 0) {
        found.uid = found.uid == OVERFLOW_ID ? e->uid : found.uid;
        found.gid = found.gid == OVERFLOW_ID ? e->gid : found.gid;
    }
    *ret = dc_compare_entries(e, &found);
    if ((*ret & FATAL_ASPECTS) && is_found_under_other_name(w, name))
        *ret = DC_ASPECT_NAME;
    if (has_type && S_ISDIR(e->mode)) {
        w->levels[w->depth++] = level;
        memcpy(w->directory, e->path, level.path_len + 1);
    }
    return 0;
}

/* Returns whether the current entry, which does not exist, was left out on purpose. */
static bool is_left_out(const struct walk *w)
{
    const struct dc_table_entry *e = w->cursor.entry;
    struct overrides overrides = {.wanted = &w->check->overrides};

    if (w->check->lacks_devices && (S_ISCHR(e->mode) || S_ISBLK(e->mode)))
        return true;
    struct archive_entry *header = archive_entry_new();
    if (!header)
        return false;
    archive_entry_set_mode(header, e->mode);
    const bool is_selected = overrides_select_entry(&overrides, e->path, header);
    archive_entry_free(header);
    return !is_selected;
}

static int find_and_compare_entry(struct walk *w, unsigned *ret, struct dc_err *err)
{
    const char *path = w->cursor.entry->path, *name;
    struct level *parent = w->depth > 0 ? &w->levels[w->depth - 1] : NULL;
    char clean[PATH_MAX];
    size_t parent_len;
    struct stat st;
    int dir;

    *ret = DC_ASPECT_MISSING;
    (void)entry_path_basename(path, &parent_len);
    /* A table's paths are untrusted. An entry is also missing if its directory is. */
    if (path[0] && (entry_path_clean(path, clean, &(struct dc_err){0}) != 0 ||
                    strcmp(clean, path) != 0 || !parent || parent->path_len != parent_len))
        return 0;
    if (tree_find_parent(&w->tree, path, &dir, &name, err) != 0)
        return -1;
    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return errno == ENOENT ? 0 : dc_fail(err, DC_DEVICE, errno, "stat it");
    if (parent && is_counted(w, name)) {
        parent->names++;
        (void)test_filter(w, parent_len, name, true);
    }
    return compare_entry(w, dir, name, &st, ret, err);
}

/* --- The tree --- */

static int compare_entries(struct walk *w, struct dc_err *err)
{
    struct dc_tree_check *c = w->check;

    while (w->cursor.entry) {
        const char *path = w->cursor.entry->path;
        unsigned aspects;

        while (w->depth > 0 && !is_below_directory(w, path))
            if (leave_directory(w, true, err) != 0)
                return -1;
        if (find_and_compare_entry(w, &aspects, err) != 0)
            return fail_reading(path, err);
        if (aspects == DC_ASPECT_MISSING && is_left_out(w))
            aspects = DC_ASPECT_LEFT_OUT;
        dc_differences_add(aspects & FATAL_ASPECTS ? &w->losses : &c->differences, path,
                           aspects);
        c->entries++;
        c->bytes += ENTRY_BYTES;
        if (dc_table_cursor_advance(&w->cursor, err) != 0)
            return -1;
    }
    while (w->depth > 0)
        if (leave_directory(w, true, err) != 0)
            return -1;
    return 0;
}

static int open_root(struct walk *w, struct dc_err *err)
{
    const int root = w->check->root;
    struct stat st;

    if (tree_open_below(root, ".", &w->tree, err) == 0)
        return 0;
    if (err->sys != EACCES || fstat(root, &st) != 0 ||
        fchmod(root, (st.st_mode & 07777) | S_IRUSR | S_IXUSR) != 0)
        return -1;
    dc_err_clear(err);
    w->root = (struct level){.is_unlocked = true, .mode = st.st_mode};
    return tree_open_below(root, ".", &w->tree, err);
}

static void walk_free_at(struct walk **w)
{
    if (!*w)
        return;
    while ((*w)->depth > 0)
        (void)leave_directory(*w, false, &(struct dc_err){0});
    if ((*w)->root.is_unlocked)
        (void)fchmod((*w)->check->root, (*w)->root.mode & 07777);
    dc_table_cursor_close(&(*w)->cursor);
    tree_close(&(*w)->tree);
    free(dc_steal(*w));
}

int dc_tree_check_run(struct dc_tree_check *c, struct dc_err *err)
{
    DC_AUTO(walk_free_at) struct walk *w = calloc(1, sizeof *w);
    char text[DC_DIFFERENCES_TEXT];

    if (!w)
        return dc_fail(err, DC_NO_MEMORY, 0, "comparison of the files");
    w->check = c;
    w->tree.root = w->tree.cached_dir = w->record.fd = -1;
    if (open_root(w, err) != 0 || dc_table_cursor_open(&w->cursor, c->table, err) != 0 ||
        compare_entries(w, err) != 0)
        return -1;
    if (w->losses.files == 0)
        return 0;
    return dc_fail(err, DC_DEVICE, 0,
                   "the files read back differ from those in the backup: %s; do not use the "
                   "volume, and check its storage",
                   dc_differences_format(&w->losses, text));
}
