// SPDX-License-Identifier: Apache-2.0
/* archive/dir_trail.c - resolves a path from the nearest directory that is still open. */
#include "archive/dir_trail.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>

static size_t get_innermost_len(const struct dir_trail *t)
{
    return t->first < t->end ? t->open[(t->end - 1) % DIR_TRAIL_LEVELS].path_len : strlen(".");
}

static int get_innermost_fd(const struct dir_trail *t)
{
    return t->first < t->end ? t->open[(t->end - 1) % DIR_TRAIL_LEVELS].fd : t->root;
}

static bool is_innermost_above(const struct dir_trail *t, const char *path, size_t len)
{
    const size_t own = get_innermost_len(t);

    return own <= len && (own == len || path[own] == '/') && memcmp(t->path, path, own) == 0;
}

static void close_innermost(struct dir_trail *t)
{
    (void)close(t->open[--t->end % DIR_TRAIL_LEVELS].fd);
}

/* Opens the next component of t->path. */
static int descend(struct dir_trail *t)
{
    char *name = t->path + get_innermost_len(t) + 1, *end = strchrnul(name, '/');
    const char separator = *end;

    *end = '\0';
    errno = EXDEV;
    const int fd =
        strcmp(name, "..") == 0
            ? -1
            : openat(get_innermost_fd(t), name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    *end = separator;
    if (fd < 0)
        return -1;
    if (t->end - t->first == DIR_TRAIL_LEVELS)
        (void)close(t->open[t->first++ % DIR_TRAIL_LEVELS].fd);
    t->open[t->end % DIR_TRAIL_LEVELS].fd = fd;
    t->open[t->end++ % DIR_TRAIL_LEVELS].path_len = (size_t)(end - t->path);
    return 0;
}

int dir_trail_open(struct dir_trail *t, const char *path, size_t len)
{
    errno = EINVAL;
    if (len == 0 || len >= sizeof t->path || path[0] != '.' || (len > 1 && path[1] != '/'))
        return -1;
    while (t->first < t->end && !is_innermost_above(t, path, len))
        close_innermost(t);
    memcpy(t->path, path, len);
    t->path[len] = '\0';
    while (get_innermost_len(t) < len)
        if (descend(t) != 0)
            return -1;
    return get_innermost_fd(t);
}

void dir_trail_done(struct dir_trail *t)
{
    while (t->first < t->end)
        close_innermost(t);
}
