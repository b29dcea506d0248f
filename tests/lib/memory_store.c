// SPDX-License-Identifier: Apache-2.0
/*
 * lib/memory_store.c - keeps all versions in one sorted list. Pages are short, so that every
 * listing needs several.
 */
#include "lib/memory_store.h"

#include <assert.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "net/retrying_call.h"

enum { PAGE_ENTRIES = 7 };

static struct memory_bucket *bucket_of(const struct dc_store_call *c)
{
    return c->store->access.arg;
}

/* --- Versions --- */

static void drop_version(struct memory_version **at)
{
    struct memory_version *v = *at;

    *at = v->next;
    free(v->object.name);
    dc_buf_free(&v->data);
    json_decref(v->notes);
    free(v);
}

void memory_bucket_done(struct memory_bucket *b)
{
    while (b->versions)
        drop_version(&b->versions);
    while (b->uploads)
        drop_version(&b->uploads);
}

/* Returns the link to that version, or to the latest for "". It points to NULL if none. */
static struct memory_version **find_place(struct memory_version **at, const char *path,
                                          const char *version)
{
    while (*at && (strcmp((*at)->object.name, path) != 0 ||
                   (version[0] && strcmp((*at)->object.version, version) != 0)))
        at = &(*at)->next;
    return at;
}

struct memory_version *memory_bucket_find(const struct memory_bucket *b, const char *path,
                                          const char *version)
{
    struct memory_version *first = b->versions, *v = *find_place(&first, path, version);

    return v && v->object.kind == DC_OBJECT_DATA ? v : NULL;
}

void memory_bucket_erase(struct memory_bucket *b, const char *path)
{
    for (struct memory_version **at; *(at = find_place(&b->versions, path, ""));)
        drop_version(at);
}

static struct memory_version *add_version(struct memory_bucket *b, struct memory_version **at,
                                          const char *path)
{
    struct memory_version *v = malloc(sizeof *v);

    assert(v);
    while (*at && strcmp((*at)->object.name, path) < 0)
        at = &(*at)->next;
    *v = (struct memory_version){
        .next = *at,
        .object = {.name = strdup(path), .modified_ms = dc_clock_wall_ms()},
        .data = DC_BUF(DC_GIB),
        .notes = json_object()};
    (void)snprintf(v->object.version, sizeof v->object.version, "v%08u", ++b->serial);
    return *at = v;
}

struct memory_version *memory_bucket_put(struct memory_bucket *b, const char *path,
                                         const void *data, size_t len)
{
    if (!b->has_versions)
        memory_bucket_erase(b, path);
    struct memory_version *v = add_version(b, &b->versions, path);
    (void)dc_buf_add(&v->data, data, len);
    (void)dc_sha256_hex(data, len, v->object.etag, &(struct dc_err){0});
    v->object.size = len;
    return v;
}

/* --- Objects --- */

static int show_version(struct dc_store_call *c, const struct memory_version *v,
                        struct dc_err *err)
{
    if (!v)
        return dc_fail(err, DC_NOT_FOUND, 0, "%s: there is no such object", dc_store_show(c));
    c->object = v->object;
    c->object.name = NULL;
    if (!bucket_of(c)->has_versions)
        c->object.version[0] = '\0';
    return 0;
}

static int read_object(struct dc_store_call *c, const char *path, struct dc_err *err)
{
    static const char zeros[4096];
    const struct memory_version *v = memory_bucket_find(bucket_of(c), path, c->version);
    struct dc_call_range *r = c->range;

    if (show_version(c, v, err) != 0)
        return -1;
    if (!r)
        return 0;
    if (v->object.is_archived)
        return dc_fail(err, DC_UNSUPPORTED, 0, "%s is archived", path);
    if (r->etag[0] && strcmp(r->etag, v->object.etag) != 0)
        return dc_fail(err, DC_CHANGED, 0, "%s was replaced while it was read", path);
    memcpy(r->etag, v->object.etag, sizeof r->etag);
    r->total = v->object.size;
    for (uint64_t len, end = DC_MIN(r->end, r->total); r->at < end; r->at += len) {
        const bool is_data = r->at < v->data.len;

        len = DC_MIN(end - r->at, is_data ? v->data.len - r->at : sizeof zeros);
        if (r->take(r, is_data ? v->data.data + r->at : zeros, len, err) != 0) {
            assert(err->kind != DC_OK);
            return -1;
        }
    }
    return 0;
}

/* Returns a malloc'ed copy of the body, or NULL if its stream fails. */
static char *read_body(const struct dc_store_body *body, struct dc_err *err)
{
    dc_autofree char *data = malloc(body->len + 1);

    if (!body->stream && body->len > 0)
        memcpy(data, body->data, body->len);
    for (size_t at = 0, got; body->stream && at < body->len; at += got)
        if (body->stream->read(body->stream, at, data + at, body->len - at, &got, err) != 0)
            return NULL;
    return dc_steal(data);
}

static int write_object(struct dc_store_call *c, const char *path, struct dc_err *err)
{
    if (c->if_absent && memory_bucket_find(bucket_of(c), path, ""))
        return dc_fail(err, DC_EXISTS, 0, "%s is there", path);
    dc_autofree char *data = read_body(&c->body, err);
    if (!data)
        return -1;
    struct memory_version *v = memory_bucket_put(bucket_of(c), path, data, c->body.len);
    v->lock = c->lock;
    return show_version(c, v, err);
}

static bool is_locked(const struct memory_version *v)
{
    return v->lock.until_s * 1000 > dc_clock_wall_ms();
}

static int delete_object(struct dc_store_call *c, const char *path, struct dc_err *err)
{
    struct memory_bucket *b = bucket_of(c);
    struct memory_version **at = find_place(&b->versions, path, c->version);

    if (b->has_versions && !c->version[0])
        add_version(b, &b->versions, path)->object.kind = DC_OBJECT_DELETE_MARKER;
    else if (*at && (is_locked(*at) || (*at)->has_legal_hold))
        return dc_fail(err, DC_DENIED, 0, "%s is locked", path);
    else if (*at)
        drop_version(at);
    return 0;
}

/* --- Lists. The `private_data` of a call is the last version that a page has passed. --- */

struct cursor {
    char path[PATH_MAX], version[DC_VERSION_SIZE];
};

static bool is_after(const struct memory_version *v, const struct cursor *at, bool of_versions)
{
    const int order = strcmp(v->object.name, at->path);

    return order > 0 ||
           (order == 0 && of_versions && strcmp(v->object.version, at->version) < 0);
}

static int add_entry(struct dc_store_call *c, struct dc_object object, const char *name,
                     struct dc_err *err)
{
    struct dc_object *entry = dc_store_add_entry(c, name, err);

    if (!entry)
        return -1;
    object.name = entry->name;
    *entry = object;
    return 0;
}

/* Moves the cursor past the version, or past the whole subdirectory that contains it. */
static int list_version(struct dc_store_call *c, const struct memory_version *v, size_t folder,
                        struct dc_err *err)
{
    const char *slash = c->deep ? NULL : strchr(v->object.name + folder + strlen(c->name), '/');
    struct dc_object object =
        slash ? (struct dc_object){.kind = DC_OBJECT_DIRECTORY} : v->object;
    struct cursor *at = c->private_data;
    const int len = slash ? (int)(slash + 1 - v->object.name) : (int)strlen(v->object.name);

    (void)snprintf(at->path, sizeof at->path, "%.*s", len, v->object.name);
    memcpy(at->version, object.version, sizeof at->version);
    if (c->op == DC_STORE_LIST)
        object.version[0] = '\0';
    if ((c->op != DC_STORE_LIST || object.kind == DC_OBJECT_DATA) &&
        add_entry(c, object, at->path + folder, err) != 0)
        return -1;
    if (slash)
        memcpy(at->path + len, "\xff", 2);
    return 0;
}

static int list_page(struct dc_store_call *c, const char *prefix, struct dc_err *err)
{
    c->private_data = c->private_data ? c->private_data : calloc(1, sizeof(struct cursor));
    assert(c->private_data);
    for (const struct memory_version *v = bucket_of(c)->versions; v && !c->more; v = v->next) {
        if (!dc_starts_with(v->object.name, prefix) ||
            !is_after(v, c->private_data, c->op == DC_STORE_LIST_VERSIONS))
            continue;
        c->more = c->n_entries == PAGE_ENTRIES;
        if (!c->more && list_version(c, v, strlen(prefix) - strlen(c->name), err) != 0)
            return -1;
    }
    return 0;
}

/* --- Uploads. `notes` maps each part number to its bytes. --- */

static int list_uploads(struct dc_store_call *c, const char *path, struct dc_err *err)
{
    for (const struct memory_version *u = bucket_of(c)->uploads; u; u = u->next)
        if (strcmp(u->object.name, path) == 0 &&
            add_entry(c, u->object, u->object.version, err) != 0)
            return -1;
    return 0;
}

static int begin_upload(struct dc_store_call *c, const char *path, struct dc_err *err)
{
    struct memory_version *u = add_version(bucket_of(c), &bucket_of(c)->uploads, path);

    (void)err;
    u->lock = c->lock;
    dc_multipart_done(c->upload);
    c->upload->id = strdup(u->object.version);
    c->upload->has_sha256 = true;
    return 0;
}

static int list_parts(struct dc_store_call *c, const struct memory_version *u,
                      struct dc_err *err)
{
    char digest[DC_DIGEST_TEXT] = "sha256:";
    const char *number;
    json_t *part;

    c->upload->has_sha256 = true;
    json_object_foreach (u->notes, number, part) {
        const size_t len = json_string_length(part);

        if (dc_sha256_hex(json_string_value(part), len, digest + strlen("sha256:"), err) != 0 ||
            dc_multipart_set_part(c->upload, strtoul(number, NULL, 10), len, number, digest,
                                  err) != 0)
            return -1;
    }
    return 0;
}

static int keep_part(struct dc_store_call *c, struct memory_version *u, struct dc_err *err)
{
    const struct dc_store_body *body = &c->body;
    dc_autofree char *data = read_body(body, err), *number = dc_asprintf("%u", c->part);

    if (!data)
        return -1;
    (void)json_object_set_new(u->notes, number, json_stringn_nocheck(data, body->len));
    return dc_multipart_set_part(c->upload, c->part, body->len, number, body->sha256, err);
}

static int join_parts(struct dc_store_call *c, struct memory_version *u, struct dc_err *err)
{
    for (unsigned i = 0; i < c->part; i++) {
        const json_t *part = json_object_get(u->notes, c->upload->parts[i].etag);

        (void)dc_buf_add(&u->data, json_string_value(part), json_string_length(part));
    }
    struct memory_version *v =
        memory_bucket_put(bucket_of(c), u->object.name, u->data.data, u->data.len);
    v->lock = u->lock;
    return show_version(c, v, err);
}

static int use_upload(struct dc_store_call *c, const char *path, struct dc_err *err)
{
    struct memory_version **at = find_place(&bucket_of(c)->uploads, path, c->upload->id);

    if (!*at)
        return dc_fail(err, DC_NOT_FOUND, 0, "%s has no such upload", path);
    if (c->op == DC_STORE_LIST_PARTS)
        return list_parts(c, *at, err);
    if (c->op == DC_STORE_PART)
        return keep_part(c, *at, err);
    const int rc = c->op == DC_STORE_COMPLETE ? join_parts(c, *at, err) : 0;
    drop_version(at);
    return rc;
}

/* --- Locks --- */

static int check_locks(struct dc_store_call *c, const char *path, struct dc_err *err)
{
    (void)path;
    return bucket_of(c)->has_locks
               ? 0
               : dc_fail(err, DC_PRECONDITION, 0, "the bucket has no Object Lock");
}

static int use_lock(struct dc_store_call *c, const char *path, struct dc_err *err)
{
    struct memory_version *v = memory_bucket_find(bucket_of(c), path, c->version);

    if (show_version(c, v, err) != 0)
        return -1;
    if (c->op != DC_STORE_SET_LOCK) {
        c->has_legal_hold = v->has_legal_hold;
        c->lock = v->lock;
        return 0;
    }
    if (check_locks(c, path, err) != 0)
        return -1;
    if (is_locked(v) &&
        (c->lock.until_s < v->lock.until_s || c->lock.compliance != v->lock.compliance))
        return dc_fail(err, DC_DENIED, 0, "the lock of %s can only be extended", path);
    v->lock = c->lock;
    return 0;
}

/* --- The type --- */

static void start_call(struct dc_store_call *c)
{
    static int (*const serve[DC_STORE_OPS])(struct dc_store_call *, const char *,
                                            struct dc_err *) = {
        [DC_STORE_STAT] = read_object,
        [DC_STORE_READ] = read_object,
        [DC_STORE_WRITE] = write_object,
        [DC_STORE_DELETE] = delete_object,
        [DC_STORE_LIST] = list_page,
        [DC_STORE_LIST_VERSIONS] = list_page,
        [DC_STORE_LIST_UPLOADS] = list_uploads,
        [DC_STORE_LIST_PARTS] = use_upload,
        [DC_STORE_BEGIN] = begin_upload,
        [DC_STORE_PART] = use_upload,
        [DC_STORE_COMPLETE] = use_upload,
        [DC_STORE_ABORT] = use_upload,
        [DC_STORE_CHECK_LOCKS] = check_locks,
        [DC_STORE_GET_LOCK] = use_lock,
        [DC_STORE_SET_LOCK] = use_lock,
        [DC_STORE_GET_HOLD] = use_lock,
    };
    dc_autobuf struct dc_buf path = DC_BUF(PATH_MAX - 2);
    const struct memory_bucket *b = bucket_of(c);

    if (!dc_store_add_directory(c, &path) || !dc_buf_adds(&path, c->name))
        (void)dc_fail(&c->err, DC_BAD_INPUT, 0, "%s is no path", dc_store_show(c));
    else if (!b->admit || b->admit(c, path.data, &c->err) == 0)
        (void)serve[c->op](c, path.data, &c->err);
    dc_store_finish(c, false);
}

static void end_call(struct dc_store_call *c)
{
    free(c->private_data);
}

static int open_store(struct dc_store *s, struct dc_err *err)
{
    const char *url = s->access.spec->url, *name = strrchr(url, '/') + 1;

    (void)err;
    s->name = strdup(name);
    s->path = strndup(url, (size_t)(name - url));
    return 0;
}

static void close_store(struct dc_store *s)
{
    (void)s;
}

const struct dc_store_type memory_store = {
    .name = "memory",
    .size = sizeof(struct dc_store),
    .open = open_store,
    .close = close_store,
    .start = start_call,
    .end = end_call,
};
