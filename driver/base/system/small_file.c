// SPDX-License-Identifier: Apache-2.0
/* base/system/small_file.c - reads a small file into memory. */
#include "base/system/small_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"

#define FIRST_CAPACITY ((size_t)8192)

struct contents {
    char *data;
    size_t len;
    size_t capacity; /* Does not count the NUL. */
};

static void contents_done(struct contents *c)
{
    if (c->data)
        explicit_bzero(c->data, c->len);
    free(c->data);
}

/* Does not use realloc(), which would leave the old block unwiped. */
static bool grow_contents(struct contents *c, size_t limit)
{
    const size_t capacity = DC_MIN(DC_MAX(2 * c->capacity, FIRST_CAPACITY), limit);
    char *data = malloc(capacity + 1);

    if (!data)
        return false;
    if (c->data)
        memcpy(data, c->data, c->len);
    contents_done(c);
    c->data = data;
    c->capacity = capacity;
    return true;
}

static enum dc_err_kind error_kind_for_errno(int sys)
{
    switch (sys) {
    case ENOENT:
    case ENOTDIR:
        return DC_NOT_FOUND;
    case EACCES:
    case EPERM:
        return DC_DENIED;
    case EISDIR:
        return DC_BAD_INPUT;
    default:
        return DC_UNAVAILABLE;
    }
}

int dc_small_file_read(const char *path, size_t max, char **ret, size_t *ret_len,
                       struct dc_err *err)
{
    dc_autoclose int fd = open(path, O_RDONLY | O_CLOEXEC);
    DC_AUTO(contents_done) struct contents c = {0};

    if (fd < 0)
        return dc_fail(err, error_kind_for_errno(errno), errno, "open %s", path);
    for (;;) {
        if (c.len == c.capacity && !grow_contents(&c, max + 1))
            return dc_fail(err, DC_NO_MEMORY, 0, "read %s", path);
        const ssize_t got = read(fd, c.data + c.len, c.capacity - c.len);

        if (got < 0 && errno == EINTR)
            continue;
        if (got < 0)
            return dc_fail(err, error_kind_for_errno(errno), errno, "read %s", path);
        if (got == 0)
            break;
        c.len += (size_t)got;
        if (c.len > max)
            return dc_fail(err, DC_BAD_INPUT, 0, "%s is larger than %zu bytes", path, max);
    }
    c.data[c.len] = '\0';
    if (ret_len)
        *ret_len = c.len;
    *ret = dc_steal(c.data);
    return 0;
}

int dc_small_file_read_text(const char *dir, const char *name, size_t max, char **ret,
                            struct dc_err *err)
{
    dc_autofree char *path = dc_asprintf("%s/%s", dir, name);
    DC_AUTO(contents_done) struct contents c = {0};

    if (!path)
        return dc_fail(err, DC_NO_MEMORY, 0, "read %s/%s", dir, name);
    if (dc_small_file_read(path, max, &c.data, &c.len, err) != 0)
        return -1;
    if (c.len == 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s is empty", path);
    *ret = dc_steal(c.data);
    return 0;
}
