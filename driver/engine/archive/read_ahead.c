// SPDX-License-Identifier: Apache-2.0
/*
 * archive/read_ahead.c - threads that look files up and call posix_fadvise(2) on them.
 *
 * The advice does not wait for the data, so one thread keeps a local disk busy. But a lookup
 * waits for an uncached inode, and open(2) for a file server. A thread that had to wait
 * therefore wakes another. Where the files are cached anyway, the threads only take samples.
 */
#include "archive/read_ahead.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "archive/dir_trail.h"
#include "base/system/file_system.h"
#include "base/system/thread.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"

/* Waking a thread costs more than loading a cached file. */
#define BATCH_FILES 32u
/* A file that takes longer than this has waited for the storage. */
#define SLOW_NS UINT64_C(150000)
/* After this many cached files, only one in SAMPLE_DISTANCE is loaded, until one is not. */
#define CACHED_FILES    32u
#define SAMPLE_DISTANCE 16u

struct read_ahead {
    int root;
    dev_t dev;
    enum read_ahead_mode mode;
    unsigned fs_traits;
    struct dc_threads threads;
    bool has_started;
    uint64_t flushed; /* The value of `added` when a thread was last woken. */
    uint64_t asked;   /* The parent has been asked about the files before this one. */
    struct plain_files plain;

    struct dc_monitor monitor; /* Protects the fields below. */
    bool is_stopping;
    uint64_t cached_in_a_row;
    uint64_t added, taken; /* File n is in paths[n % READ_AHEAD_FILES]. */
    char paths[READ_AHEAD_FILES][PATH_MAX];
};

/* --- The threads --- */

static void load_directory(int dir, const char *name)
{
    dc_autoclose int fd = openat(dir, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    struct dirent64 first[2];

    if (fd >= 0)
        (void)!getdents64(fd, first, sizeof first);
}

/* Returns true if the data was in the page cache already. */
static bool load_contents(const struct read_ahead *r, int dir, const char *name, off_t size)
{
    dc_autoclose int fd =
        openat(dir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    char byte;

    if (fd < 0)
        return false;
    /* Preallocated space would count as data once it is in the page cache. */
    const off_t end = r->fs_traits & DC_FS_SEEKS_IN_PAGE_CACHE ? lseek(fd, 0, SEEK_HOLE) : size;
    if (end <= 0 || posix_fadvise(fd, 0, DC_MIN(end, (off_t)READ_AHEAD_FILE_BYTES),
                                  POSIX_FADV_WILLNEED) != 0)
        return false;
    /* Data that the advice has just requested is not there yet. Keep the atime. */
    return fcntl(fd, F_SETFL, O_NOATIME | O_NONBLOCK) == 0 &&
           preadv2(fd, &(struct iovec){&byte, 1}, 1, 0, RWF_NOWAIT) == 1;
}

/* Returns false if the file was, or may have been, missing from the caches. */
static bool load_file(const struct read_ahead *r, struct dir_trail *t, const char *path)
{
    const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
    const int dir = dir_trail_open(t, path, slash ? (size_t)(slash - path) : strlen(path));
    struct stat st;

    /* The reader may leave out what is mounted in the tree. */
    if (dir < 0 || fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0 || st.st_dev != r->dev)
        return false;
    if (S_ISDIR(st.st_mode))
        load_directory(dir, name);
    else if (r->mode == READ_AHEAD_CONTENTS && S_ISREG(st.st_mode) && st.st_size > 0)
        return load_contents(r, dir, name, st.st_size);
    return true;
}

enum outcome { OUTCOME_CACHED, OUTCOME_REQUESTED, OUTCOME_WAITED };

/* Takes the outcome of the previous file, and waits for the next. Returns false to exit. */
static bool take_path(struct read_ahead *r, enum outcome previous, char ret[PATH_MAX])
{
    dc_monitor_lock(&r->monitor);
    r->cached_in_a_row = previous == OUTCOME_CACHED ? r->cached_in_a_row + 1 : 0;
    while (!r->is_stopping && r->taken == r->added)
        dc_monitor_wait(&r->monitor);
    const bool has_path = !r->is_stopping;
    if (has_path) {
        const char *path = r->paths[r->taken % READ_AHEAD_FILES];
        const uint64_t step = r->cached_in_a_row > CACHED_FILES ? SAMPLE_DISTANCE : 1;

        memcpy(ret, path, strlen(path) + 1);
        r->taken = DC_MIN(r->taken + step, r->added);
    }
    const bool has_more = r->taken < r->added;
    dc_monitor_unlock(&r->monitor);
    if (previous == OUTCOME_WAITED && has_more)
        dc_monitor_wake_one(&r->monitor);
    return has_path;
}

static void run_thread(void *arg, unsigned index)
{
    struct read_ahead *r = arg;
    struct dir_trail t = {.root = r->root};
    char path[PATH_MAX];

    (void)index;
    for (enum outcome outcome = OUTCOME_REQUESTED; take_path(r, outcome, path);) {
        const uint64_t start_ns = dc_clock_ns();

        outcome = load_file(r, &t, path) ? OUTCOME_CACHED : OUTCOME_REQUESTED;
        if (dc_clock_ns() - start_ns > SLOW_NS)
            outcome = OUTCOME_WAITED;
    }
    dir_trail_done(&t);
}

/* --- The reader's side --- */

struct read_ahead *read_ahead_new(const struct tree *root, enum read_ahead_mode mode)
{
    struct read_ahead *r = mode == READ_AHEAD_NONE ? NULL : calloc(1, sizeof *r);

    if (!r)
        return NULL;
    r->root = root->root;
    r->dev = root->dev;
    r->mode = mode;
    r->fs_traits = dc_fs_get_traits(root->root);
    r->threads = (struct dc_threads){.run = run_thread, .arg = r};
    dc_monitor_init(&r->monitor);
    return r;
}

void read_ahead_free_at(struct read_ahead **r)
{
    if (!*r)
        return;
    dc_monitor_lock(&(*r)->monitor);
    (*r)->is_stopping = true;
    dc_monitor_wake_all(&(*r)->monitor);
    dc_monitor_unlock(&(*r)->monitor);
    dc_threads_join(&(*r)->threads);
    dc_monitor_done(&(*r)->monitor);
    free(dc_steal(*r));
}

void read_ahead_add(struct read_ahead *r, const char *path)
{
    const size_t size = strlen(path) + 1;

    if (!r || size > PATH_MAX)
        return;
    dc_monitor_lock(&r->monitor);
    r->taken += r->added - r->taken == READ_AHEAD_FILES;
    memcpy(r->paths[r->added++ % READ_AHEAD_FILES], path, size);
    dc_monitor_unlock(&r->monitor);
    if (r->added - r->flushed == BATCH_FILES)
        read_ahead_flush(r);
}

void read_ahead_flush(struct read_ahead *r)
{
    if (!r || r->flushed == r->added)
        return;
    r->flushed = r->added;
    /* Without threads, the reader is only slower. */
    if (!r->has_started)
        (void)dc_threads_start(&r->threads, READ_AHEAD_THREADS);
    r->has_started = true;
    dc_monitor_wake_one(&r->monitor);
}

/* --- Attributes --- */

/* Needs no lock, because only the caller's thread changes `added` and `paths`. */
static void ask_about_next_files(struct read_ahead *r)
{
    struct dc_file_batch batch = {0};
    size_t len = 0;

    _Static_assert(READ_AHEAD_FILES <= DC_LEN(batch.keys), "each path has room for its key");
    r->asked = r->added - DC_MIN(r->added - r->asked, READ_AHEAD_FILES);
    for (; r->asked < r->added && len + PATH_MAX < sizeof batch.paths; r->asked++) {
        const char *path = r->paths[r->asked % READ_AHEAD_FILES];
        const size_t size = strlen(path) + 1;

        memcpy(batch.paths + len, path, size);
        len += size;
    }
    dc_broker()->find_plain_files(&batch);
    plain_files_add(&r->plain, &batch);
}

enum file_attributes read_ahead_find_attributes(struct read_ahead *r, const char *path,
                                                const struct stat *st)
{
    if (!r || !dc_broker())
        return FILE_ATTRIBUTES_UNKNOWN;
    const enum file_attributes known = plain_files_look_up(&r->plain, path, st);
    if (known != FILE_ATTRIBUTES_UNKNOWN || r->asked == r->added)
        return known;
    ask_about_next_files(r);
    return plain_files_look_up(&r->plain, path, st);
}
