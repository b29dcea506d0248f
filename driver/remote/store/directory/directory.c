// SPDX-License-Identifier: Apache-2.0
/* store/directory/directory.c - defines the directory store, and reads and deletes files. */
#include "store/directory/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/files.h"
#include "base/text/buf.h"
#include "base/text/text.h"
#include "decant/cleanup.h"
#include "decant/source.h"
#include "location/source_kinds.h"
#include "net/retrying_call.h"

#define PIECE ((size_t)DC_MIB)

bool dc_is_explicit_path(const char *word)
{
    return word[0] == '/' || dc_starts_with(word, "file:") || dc_starts_with(word, "./") ||
           dc_starts_with(word, "../");
}

static int read_range(const struct dc_store_call *c, int fd, struct dc_err *err)
{
    struct dc_call_range *r = c->range;
    dc_autofree char *piece = malloc(PIECE);

    if (!piece)
        return dc_fail(err, DC_NO_MEMORY, 0, "buffer");
    if (r->etag[0] && strcmp(r->etag, c->object.etag) != 0)
        return dc_fail(err, DC_CHANGED, 0, "%s was replaced while it was read",
                       dc_store_show(c));
    memcpy(r->etag, c->object.etag, sizeof r->etag);
    r->total = c->object.size;
    for (uint64_t len, end = DC_MIN(r->end, r->total); r->at < end; r->at += len) {
        len = DC_MIN((uint64_t)PIECE, end - r->at);
        if (dc_file_read_at(fd, piece, len, r->at) < len)
            return directory_fail(c, "read all of", err);
        if (r->take(r, piece, len, err) != 0)
            return -1;
    }
    return 0;
}

/*
 * Opens the file even if only its metadata is wanted, because that makes an NFS client
 * revalidate its cache.
 */
static int read_file(struct dc_store_call *c, struct dc_err *err)
{
    const char *name;
    dc_autoclose int dir = directory_open_directory(c, false, &name);
    dc_autoclose int fd = dir >= 0 ? openat(dir, name, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;
    struct stat st;

    if (fd < 0 || fstat(fd, &st) != 0)
        return directory_fail(c, "open", err);
    if (!S_ISREG(st.st_mode))
        return dc_fail(err, DC_NOT_FOUND, 0, "%s is not a file", dc_store_show(c));
    directory_describe(&st, &c->object);
    return c->range ? read_range(c, fd, err) : 0;
}

/*
 * Flushes each deletion, so that a backup's manifests disappear before the objects that they
 * reference.
 */
static int delete_file(struct dc_store_call *c, struct dc_err *err)
{
    dc_autobuf struct dc_buf directory = DC_BUF(PATH_MAX);
    const char *name;
    dc_autoclose int dir = directory_open_directory(c, false, &name);

    if (dir < 0 || unlinkat(dir, name, 0) != 0 || dc_dir_sync(dir, &(struct dc_err){0}) != 0)
        return errno == ENOENT ? 0 : directory_fail(c, "delete", err);
    /* Like a bucket prefix, the directory disappears with its last object. */
    if (c->directory[0] && dc_store_add_directory(c, &directory) && directory.data)
        (void)rmdir(directory.data);
    return 0;
}

/* --- The store type --- */

/* Decide by the source kind, never by the URL, which an agent receives from untrusted users. */
static bool is_path_spec(const struct dc_source_spec *spec)
{
    return dc_source_has_trait(spec, DC_TRAIT_PATH);
}

/* Like realpath(3), but the last components need not exist. The result ends with a slash. */
static char *resolve_directory(char *path)
{
    dc_autofree char *real = realpath(path, NULL);

    if (real || errno != ENOENT || strcmp(path, ".") == 0)
        return real ? dc_asprintf("%s/", real + (real[1] == '\0')) : NULL;
    dc_autofree char *copy = strdup(path),
                     *above = copy ? resolve_directory(dirname(copy)) : NULL;
    return above ? dc_asprintf("%s%s/", above, basename(path)) : NULL;
}

char *dc_store_resolve_links(const struct dc_store_call *c)
{
    dc_autobuf struct dc_buf path = DC_BUF(PATH_MAX);
    char real[PATH_MAX];

    if (c->store->type != &dc_store_directory || !dc_store_add_directory(c, &path))
        return NULL;
    const size_t len = path.len;
    if (!dc_buf_adds(&path, c->name) || !realpath(path.data, real) ||
        strcmp(path.data, real) == 0)
        return NULL;
    return strdup(strncmp(real, path.data, len) == 0 ? real + len : real);
}

struct link_search {
    struct dc_store_call call;
    json_t *links;
};

static int add_link(void *arg, const char *name, struct dc_err *err)
{
    struct link_search *search = arg;

    (void)err;
    search->call.name = name;
    dc_autofree char *target = dc_store_resolve_links(&search->call);
    if (target)
        (void)json_object_set_new(search->links, name, json_string(target));
    return 0;
}

json_t *dc_store_list_links(const struct dc_store_call *c)
{
    const char *name;

    if (c->store->type != &dc_store_directory)
        return NULL;
    dc_autoclose int fd = directory_open_directory(c, false, &name);
    dc_autojson json_t *links = json_object();
    struct link_search search = {*c, links};

    return fd >= 0 && dc_dir_each(fd, add_link, &search, &(struct dc_err){0}) == 0
               ? dc_steal(links)
               : NULL;
}

static int open_store(struct dc_store *s, struct dc_err *err)
{
    const char *url = s->access.spec->url, *slash = strrchr(url, '/');
    const char *name = s->access.is_directory ? url + strlen(url) : slash ? slash + 1 : url;
    dc_autofree char *directory = name > url ? strndup(url, (size_t)(name - url)) : strdup(".");

    dc_container_of(s, struct directory_store, base)->upload = -1;
    s->name = strdup(name);
    s->bucket_len = strlen("/");
    s->path = directory ? resolve_directory(directory) : NULL;
    return s->path ? 0
                   : dc_fail(err, DC_NOT_FOUND, errno, "cannot find the directory of %s", url);
}

static void close_store(struct dc_store *s)
{
    dc_fd_close(&dc_container_of(s, struct directory_store, base)->upload);
}

const struct dc_store_type dc_store_directory = {
    .name = "a directory",
    .size = sizeof(struct directory_store),
    .handles_spec = is_path_spec,
    .open = open_store,
    .close = close_store,
    .run = {[DC_STORE_STAT] = read_file,
            [DC_STORE_READ] = read_file,
            [DC_STORE_WRITE] = directory_write,
            [DC_STORE_DELETE] = delete_file,
            [DC_STORE_LIST] = directory_list,
            [DC_STORE_LIST_UPLOADS] = directory_list_uploads,
            [DC_STORE_LIST_PARTS] = directory_list_parts,
            [DC_STORE_BEGIN] = directory_begin,
            [DC_STORE_PART] = directory_write_part,
            [DC_STORE_COMPLETE] = directory_complete,
            [DC_STORE_ABORT] = directory_abort},
    .end = directory_end_list,
};
