// SPDX-License-Identifier: Apache-2.0
/* archive/dir_scout.c - threads that take directories from a stack, and push their children. */
#include "archive/dir_scout.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "archive/dir_trail.h"
#include "base/num.h"
#include "base/system/file_system.h"
#include "base/system/files.h"
#include "base/system/thread.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"

#define THREADS 4u
/* The scout starts after so many directories in a row have taken the walk this long. */
#define SLOW_DIRECTORIES 3u
#define SLOW_NS          UINT64_C(60000)
/* The rest of a larger directory is left to read_ahead.c, and to the walk. */
#define NAMES_BYTES (32 * DC_KIB)
#define FILES_MAX   32u
/* A shorter directory entry does not exist. */
#define ENTRIES_MAX (NAMES_BYTES / 24)
#define PENDING_MAX 4096u

struct dir_scout {
    int root;
    dev_t dev;
    bool is_sorted, has_started;
    unsigned slow_in_a_row;
    struct dc_threads threads;

    struct dc_monitor monitor; /* Protects the fields below. */
    bool is_stopping;
    uint64_t walked, taken;
    unsigned n_pending;
    char *pending[PENDING_MAX]; /* Owned paths. The last one comes first in the walk. */
};

/* One thread's buffers. */
struct scouting {
    struct dir_trail trail;
    _Alignas(struct dirent64) char entries[NAMES_BYTES];
    const char *children[ENTRIES_MAX];
};

/* Returns the next path, which the caller frees, or NULL if the thread is to exit. */
static char *take_directory(struct dir_scout *s)
{
    char *path = NULL;

    dc_monitor_lock(&s->monitor);
    while (!s->is_stopping && (s->n_pending == 0 || s->taken >= s->walked + DIR_SCOUT_LEAD))
        dc_monitor_wait(&s->monitor);
    if (!s->is_stopping) {
        path = s->pending[--s->n_pending];
        s->taken++;
    }
    dc_monitor_unlock(&s->monitor);
    return path;
}

static void push_children(struct dir_scout *s, const char *path, const char *const *names,
                          size_t n)
{
    dc_monitor_lock(&s->monitor);
    n = DC_MIN(n, (size_t)(PENDING_MAX - s->n_pending));
    for (size_t i = n; i-- > 0;) {
        s->pending[s->n_pending] = dc_asprintf("%s/%s", path, names[i]);
        s->n_pending += s->pending[s->n_pending] != NULL;
    }
    dc_monitor_unlock(&s->monitor);
    if (n > 1) /* This thread takes the first one. */
        dc_monitor_wake_all(&s->monitor);
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static bool is_left_out(const char *path, const char *name)
{
    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0 ||
           (strcmp(path, ".") == 0 && dc_fs_is_system_entry(name));
}

static void load_directory(struct dir_scout *s, struct scouting *own, const char *path)
{
    const int found = dir_trail_open(&own->trail, path, strlen(path));
    size_t children = 0, files = 0;
    struct stat st;

    if (found < 0 || fstat(found, &st) != 0 || st.st_dev != s->dev)
        return;
    dc_autoclose int dir = openat(found, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const ssize_t len = dir < 0 ? 0 : getdents64(dir, own->entries, sizeof own->entries);

    for (ssize_t at = 0; at < len;) {
        const struct dirent64 *e = (const void *)(own->entries + at);

        at += e->d_reclen;
        if (is_left_out(path, e->d_name))
            continue;
        if (e->d_type == DT_DIR)
            own->children[children++] = e->d_name;
        else if (files++ < FILES_MAX)
            (void)fstatat(dir, e->d_name, &st, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT);
    }
    if (s->is_sorted)
        qsort((void *)own->children, children, sizeof *own->children, compare_names);
    push_children(s, path, own->children, children);
}

static void run_thread(void *arg, unsigned index)
{
    struct dir_scout *s = arg;
    dc_autofree struct scouting *own = calloc(1, sizeof *own);

    (void)index;
    if (!own)
        return;
    own->trail.root = s->root;
    for (char *path; (path = take_directory(s)); free(path))
        load_directory(s, own, path);
    dir_trail_done(&own->trail);
}

/* --- The walk's side --- */

struct dir_scout *dir_scout_new(const struct tree *root, bool is_sorted)
{
    struct dir_scout *s = calloc(1, sizeof *s);

    if (!s)
        return NULL;
    s->root = root->root;
    s->dev = root->dev;
    s->is_sorted = is_sorted;
    s->threads = (struct dc_threads){.run = run_thread, .arg = s};
    s->pending[0] = strdup(".");
    s->n_pending = s->pending[0] != NULL;
    dc_monitor_init(&s->monitor);
    return s;
}

void dir_scout_free_at(struct dir_scout **s)
{
    if (!*s)
        return;
    dc_monitor_lock(&(*s)->monitor);
    (*s)->is_stopping = true;
    dc_monitor_wake_all(&(*s)->monitor);
    dc_monitor_unlock(&(*s)->monitor);
    dc_threads_join(&(*s)->threads);
    for (unsigned i = 0; i < (*s)->n_pending; i++)
        free((*s)->pending[i]);
    dc_monitor_done(&(*s)->monitor);
    free(dc_steal(*s));
}

void dir_scout_follow(struct dir_scout *s, uint64_t took_ns)
{
    if (!s)
        return;
    dc_monitor_lock(&s->monitor);
    const uint64_t walked = ++s->walked;
    dc_monitor_unlock(&s->monitor);
    if (walked % (DIR_SCOUT_LEAD / 4) == 0)
        dc_monitor_wake_all(&s->monitor);
    s->slow_in_a_row = took_ns > SLOW_NS ? s->slow_in_a_row + 1 : 0;
    if (s->has_started || s->slow_in_a_row < SLOW_DIRECTORIES)
        return;
    s->has_started = true;
    (void)dc_threads_start(&s->threads, THREADS); /* Without them, the walk is only slower. */
}
