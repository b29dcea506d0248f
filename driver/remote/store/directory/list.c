// SPDX-License-Identifier: Apache-2.0
/* store/directory/list.c - lists a directory tree one page at a time. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/text/buf.h"
#include "base/text/text.h"
#include "decant/cleanup.h"
#include "decant/err.h"
#include "store/directory/directory.h"
#include "store/object.h"
#include "store/store.h"

enum { PAGE_NAMES = 1000 };

/*
 * One level in the stack of directories being listed. The call's private data points to the
 * deepest level.
 */
struct level {
    struct level *above;
    int fd;
    struct stat st;
    struct dirent **names;
    int n, next;
    char path[]; /* Relative to the directory that the call lists. */
};

static void leave_directory(struct dc_store_call *c)
{
    struct level *l = c->private_data;

    c->private_data = l->above;
    for (int i = 0; i < l->n; i++)
        free(l->names[i]);
    free(l->names);
    (void)close(l->fd);
    free(l);
}

void directory_end_list(struct dc_store_call *c)
{
    while (c->private_data)
        leave_directory(c);
}

static int may_be_object(const struct dirent *e)
{
    return strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0 &&
           strcmp(e->d_name, "lost+found") != 0 &&
           !dc_starts_with(e->d_name, DIRECTORY_UNFINISHED);
}

static int fail_to_list(const struct dc_store_call *c, const char *path, struct dc_err *err)
{
    const struct dc_store_call part = {
        .store = c->store, .directory = c->directory, .name = path};

    return directory_fail(&part, "list all of", err);
}

/*
 * Pushes a directory onto the stack, taking ownership of fd. If fd is -1, reports errno, except
 * that a missing directory counts as empty.
 */
static int enter_directory(struct dc_store_call *c, int fd, const char *path, size_t len,
                           struct dc_err *err)
{
    if (fd < 0)
        return errno == ENOENT ? 0 : fail_to_list(c, path, err);
    struct level *l = calloc(1, sizeof *l + len + 1);
    if (!l) {
        (void)close(fd);
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    }
    l->above = c->private_data;
    l->fd = fd;
    memcpy(l->path, path, len);
    c->private_data = l;
    l->n =
        fstat(fd, &l->st) == 0 ? scandirat(fd, ".", &l->names, may_be_object, alphasort) : -1;
    return l->n >= 0 ? 0 : fail_to_list(c, path, err);
}

/* Detects a symlink loop: returns whether the directory is already on the stack. */
static bool is_being_read(const struct level *l, const struct stat *st)
{
    while (l && (l->st.st_dev != st->st_dev || l->st.st_ino != st->st_ino))
        l = l->above;
    return l != NULL;
}

static bool is_link(const struct level *l, const char *name)
{
    struct stat st;

    return fstatat(l->fd, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISLNK(st.st_mode);
}

/*
 * Returns whether the listing descends into the subdirectory. A listing with a depth limit
 * searches for backups, and skips symbolic links so that no backup appears under two names.
 */
static bool wants_directory(const struct dc_store_call *c, const char *name)
{
    unsigned depth = 0;

    for (const struct level *l = c->private_data; l; l = l->above)
        depth++;
    return c->deep && (c->levels == 0 || (name[0] != '.' && depth <= c->levels &&
                                          !is_link(c->private_data, name)));
}

static int list_entry(struct dc_store_call *c, const char *name, struct dc_err *err)
{
    const struct level *l = c->private_data;
    dc_autofree char *path = dc_asprintf("%s%s/", l->path, name);
    struct stat st;

    if (!path)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    if (!dc_starts_with(path, c->name))
        return 0;
    if (fstatat(l->fd, name, &st, 0) != 0)
        return errno == ENOENT ? 0 : fail_to_list(c, path, err);
    if (S_ISDIR(st.st_mode) && wants_directory(c, name) && !is_being_read(l, &st))
        return enter_directory(c, openat(l->fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC), path,
                               strlen(path), err);
    if (!S_ISREG(st.st_mode))
        return 0;
    path[strlen(path) - 1] = '\0';
    struct dc_object *entry = dc_store_add_entry(c, path, err);
    if (!entry)
        return -1;
    directory_describe(&st, entry);
    return 0;
}

int directory_list(struct dc_store_call *c, struct dc_err *err)
{
    if (!c->private_data) {
        const char *rest;
        const int fd = directory_open_directory(c, false, &rest);

        if (enter_directory(c, fd, c->name, (size_t)(rest - c->name), err) != 0)
            return -1;
    }
    for (unsigned i = 0; c->private_data && i < PAGE_NAMES; i++) {
        struct level *l = c->private_data;

        if (l->next == l->n)
            leave_directory(c);
        else if (list_entry(c, l->names[l->next++]->d_name, err) != 0)
            return -1;
    }
    c->more = c->private_data != NULL;
    return 0;
}
