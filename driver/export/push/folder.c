// SPDX-License-Identifier: Apache-2.0
/*
 * push/folder.c - look at, read, write, list and delete the objects of one folder. Sources: "HeadObject", "ListObjectsV2"
 * and "DeleteObject" in Amazon's S3 API reference.
 */
#include "push/folder.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "bucket/xml.h"
#include "decant/cleanup.h"
#include "push/lock.h"
#include "push/versions.h"

#define QUERY_MAX (16 * DC_KIB)
#define KEY_MAX   1025 /* bytes, and the NUL */
#define TOKEN_MAX 4096

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_"
enum { STATUS_BEHIND_THE_END = 416 };

bool dc_folder_is_plain_name(const char *name)
{
    return name[strspn(name, ".")] && !name[strspn(name, NAME_CHARACTERS)];
}

static struct dc_bucket_call new_call(struct dc_bucket *b, const char *method)
{
    return (struct dc_bucket_call){.call = {.server = &b->server, .method = method},
                                   .query = strdup("")};
}

/* --- One object --- */

static int choose_version(struct dc_bucket *b, struct dc_err *err)
{
    return b->sees_oldest && !b->version[0] ? dc_versions_turn_to_oldest(b, err) : 0;
}

int dc_folder_head(struct dc_bucket *b, struct dc_object_head *ret, struct dc_err *err)
{
    DC_AUTO(dc_bucket_call_end) struct dc_bucket_call c = new_call(b, "HEAD");

    if (choose_version(b, err) != 0)
        return -1;
    if (dc_bucket_call_run(&c, err) != 0) {
        if (err->kind != DC_NOT_FOUND && err->kind != DC_DENIED)
            return -1;
        /* The answer has no body that could explain it. */
        const enum dc_err_kind kind = err->kind;
        dc_err_clear(err);
        return dc_fail(err, kind, 0, "%s: %s", b->name,
                       kind == DC_DENIED ? "the store denies access; allow s3:GetObject"
                                         : "the bucket has no such object");
    }
    ret->size = c.call.length;
    memcpy(ret->etag, c.call.etag, sizeof ret->etag);
    memcpy(ret->modified, c.call.modified, sizeof ret->modified);
    return 0;
}

int dc_folder_has(struct dc_bucket *b, const char *name, bool *ret, struct dc_err *err)
{
    struct dc_object_head head;

    if (dc_bucket_turn_beside(b, name, err) != 0)
        return -1;
    bool has = dc_folder_head(b, &head, err) == 0;
    if (!has && err->kind != DC_NOT_FOUND && err->kind != DC_DENIED)
        return -1;
    dc_err_clear(err);
    *ret = has;
    return 0;
}

int dc_folder_load(struct dc_bucket *b, const char *name, struct dc_buf *ret,
                   struct dc_err *err)
{
    return dc_folder_load_version(b, name, "", ret, err);
}

int dc_folder_load_version(struct dc_bucket *b, const char *name, const char *version,
                           struct dc_buf *ret, struct dc_err *err)
{
    DC_AUTO(dc_bucket_call_end) struct dc_bucket_call c = new_call(b, "GET");

    c.header = "Range: bytes=0-1048575";
    if (dc_bucket_turn_beside(b, name, err) != 0)
        return -1;
    (void)snprintf(b->version, sizeof b->version, "%s", version);
    if (choose_version(b, err) != 0)
        return -1;
    int rc = dc_bucket_call_run(&c, err);
    if (rc != 0 && c.call.status != STATUS_BEHIND_THE_END) /* which is of an empty one */
        return -1;
    dc_err_clear(err);
    return dc_buf_add(ret, dc_call_text(&c.call), rc == 0 ? c.call.text.len : 0)
               ? 0
               : dc_fail(err, DC_NO_MEMORY, 0, "%s", b->name);
}

int dc_folder_read(struct dc_bucket *b, const char *name, char **ret, struct dc_err *err)
{
    dc_autobuf struct dc_buf data = DC_BUF(DC_MIB);

    if (dc_folder_load(b, name, &data, err) != 0)
        return -1;
    char *text = dc_buf_steal(&data);
    if (!text)
        return dc_fail(err, DC_NO_MEMORY, 0, "%s", b->name);
    *ret = text;
    return 0;
}

int dc_folder_remove(struct dc_bucket *b, const char *name, struct dc_err *err)
{
    DC_AUTO(dc_bucket_call_end) struct dc_bucket_call c = new_call(b, "DELETE");

    if (dc_bucket_turn_beside(b, name, err) != 0)
        return -1;
    if (dc_bucket_call_run(&c, err) != 0 && strcmp(c.code, "NoSuchKey") != 0)
        return -1;
    dc_err_clear(err);
    return 0;
}

/* --- Lists --- */

struct listing {
    struct dc_bucket *bucket;
    char *folder; /* from malloc, while a page is read */
    const char *prefix;
    dc_folder_each_fn *each;
    dc_folder_below_fn *below; /* in place of each: also what is in folders below */
    void *arg;
    char token[TOKEN_MAX]; /* of the next page; "": it is the first, or there is none */
};

/* Parameters are signed in their order. */
static char *make_list_query(void *arg)
{
    struct listing *l = arg;
    dc_autobuf struct dc_buf q = DC_BUF(QUERY_MAX);

    free(l->folder);
    l->folder = dc_bucket_folder(l->bucket);
    if (!l->folder)
        return NULL;
    if (l->token[0]) {
        (void)dc_buf_adds(&q, "continuation-token=");
        (void)dc_buf_add_escaped(&q, l->token, "");
        (void)dc_buf_adds(&q, "&");
    }
    (void)dc_buf_addf(&q,
                      "%slist-type=2&max-keys=200&prefix=", l->below ? "" : "delimiter=%2F&");
    (void)dc_buf_add_escaped(&q, l->folder, "");
    (void)dc_buf_add_escaped(&q, l->prefix, "");
    return dc_buf_steal(&q);
}

/* 0: the store does not tell. */
static int64_t find_modified(const char *at, const char *end)
{
    char text[48];
    int64_t ms;

    return dc_xml_text(at, end, "LastModified", text, sizeof text) && dc_clock_parse(text, &ms)
               ? ms / 1000
               : 0;
}

static int take_objects(const struct listing *l, const char *page, struct dc_err *err)
{
    const char *at = page, *end = NULL;
    const size_t len = strlen(l->folder);
    char key[KEY_MAX], bytes[24];

    while ((at = dc_xml_element(at, "Contents", &end))) {
        const char *object = at;
        const int64_t modified_s = find_modified(at, end);
        uint64_t size;

        at = end;
        if (!dc_xml_text(object, end, "Key", key, sizeof key) ||
            strncmp(key, l->folder, len) != 0 ||
            !dc_xml_text(object, end, "Size", bytes, sizeof bytes) ||
            !dc_parse_u64(bytes, &size))
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "%s: the store lists other objects than asked; expected a url like "
                           "https://ENDPOINT/BUCKET/FOLDER",
                           l->bucket->name);
        if ((l->below ? l->below(l->arg, key + len, size, modified_s, err)
                      : l->each(l->arg, key + len, size, err)) != 0)
            return -1;
    }
    return 0;
}

static int take_token(struct listing *l, const char *page, struct dc_err *err)
{
    char more[8], token[TOKEN_MAX] = "";

    (void)dc_xml_text(page, NULL, "IsTruncated", more, sizeof more);
    if (strcmp(more, "false") != 0 &&
        (!dc_xml_text(page, NULL, "NextContinuationToken", token, sizeof token) || !token[0] ||
         strcmp(token, l->token) == 0))
        return dc_fail(err, DC_REMOTE, 0,
                       "%s: the store's list of the folder neither ends nor continues",
                       l->bucket->name);
    memcpy(l->token, token, sizeof token);
    return 0;
}

static int list_pages(struct listing *l, struct dc_err *err)
{
    bool failed;

    do {
        DC_AUTO(dc_bucket_call_end)
        struct dc_bucket_call c = {.call = {.server = &l->bucket->server, .method = "GET"},
                                   .about_bucket = true,
                                   .make_query = make_list_query,
                                   .arg = l,
                                   .document = "ListBucketResult"};

        failed = dc_bucket_call_run(&c, err) != 0 ||
                 take_token(l, dc_call_text(&c.call), err) != 0 ||
                 take_objects(l, dc_call_text(&c.call), err) != 0;
        free(dc_steal(l->folder));
    } while (!failed && l->token[0]);
    return failed ? -1 : 0;
}

/* The oldest version of a name is known when the next name comes. */
struct oldest_listing {
    const struct listing *to;
    char name[KEY_MAX]; /* "": none has come */
    uint64_t size;
};

static int pass_oldest(const struct oldest_listing *o, struct dc_err *err)
{
    return o->name[0] ? o->to->each(o->to->arg, o->name, o->size, err) : 0;
}

static int note_version(void *arg, const struct dc_object_version *v, struct dc_err *err)
{
    struct oldest_listing *o = arg;

    if (v->is_folder || v->is_marker)
        return 0;
    if (strcmp(v->name, o->name) != 0 && pass_oldest(o, err) != 0)
        return -1;
    (void)snprintf(o->name, sizeof o->name, "%s", v->name);
    o->size = v->size;
    return 0;
}

static int list_oldest(const struct listing *l, struct dc_err *err)
{
    struct oldest_listing o = {.to = l};

    if (dc_versions_list(l->bucket, l->prefix, note_version, &o, err) != 0)
        return -1;
    return pass_oldest(&o, err);
}

int dc_folder_list(struct dc_bucket *b, const char *prefix, dc_folder_each_fn *each, void *arg,
                   struct dc_err *err)
{
    struct listing l = {.bucket = b, .prefix = prefix, .each = each, .arg = arg};

    if (b->sees_oldest)
        return list_oldest(&l, err);
    return list_pages(&l, err);
}

int dc_folder_list_below(struct dc_bucket *b, dc_folder_below_fn *each, void *arg,
                         struct dc_err *err)
{
    struct listing l = {.bucket = b, .prefix = "", .below = each, .arg = arg};

    return list_pages(&l, err);
}

/* --- Whether an object of a bucket is what was sent --- */

struct reading {
    struct dc_call_range range;
    const struct dc_read_back *what;
    struct dc_digest *digest;
};

static int add_to_digest(struct dc_call_range *range, const void *data, size_t len,
                         struct dc_err *err)
{
    struct reading *r = dc_container_of(range, struct reading, range);

    if (range->total > r->what->bytes)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the store has an object of %" PRIu64 " bytes; %" PRIu64 " were sent",
                       range->total, r->what->bytes);
    return dc_digest_add(r->digest, data, len, err);
}

static int read_piece(struct dc_bucket *b, struct reading *r, struct dc_err *err)
{
    r->range.end = DC_MIN(r->range.at + DC_BUCKET_READ_BYTES, r->what->bytes);
    if (dc_bucket_read(b, &r->range, err) != 0)
        return -1;
    if (r->range.at == r->range.end)
        return 0;
    return dc_fail(err, DC_CHANGED, 0,
                   "%s: the object ends after %" PRIu64 " bytes; %" PRIu64 " were sent",
                   b->name, r->range.at, r->what->bytes);
}

static int compare_digest(const struct dc_bucket *b, const struct reading *r,
                          struct dc_err *err)
{
    char digest[DC_DIGEST_TEXT];

    if (dc_digest_finish(r->digest, digest, err) != 0)
        return -1;
    if (strcmp(digest, r->what->digest) == 0)
        return 0;
    return dc_fail(
        err, DC_CHANGED, 0,
        "%s: what the store sends back has the checksum %s; expected %s. Store it again",
        b->name, digest, r->what->digest);
}

int dc_read_back(struct dc_bucket *b, const struct dc_read_back *what, struct dc_err *err)
{
    struct reading r = {.range.take = add_to_digest, .what = what};

    if (dc_digest_new("sha256", &r.digest, err) != 0)
        return -1;
    while (r.range.at < what->bytes && read_piece(b, &r, err) == 0) {
        if (what->progress)
            what->progress(what->arg, r.range.at);
    }
    if (err->kind == DC_OK)
        (void)compare_digest(b, &r, err);
    dc_digest_free(r.digest);
    return err->kind == DC_OK ? 0 : -1;
}

int dc_finish_object(struct dc_bucket *b, const struct dc_read_back *what, struct dc_err *err)
{
    char written[DC_VERSION_SIZE];

    memcpy(written, b->answered, sizeof written);
    if (dc_lock_version(b, written, err) != 0)
        return -1;
    if (b->lock.until_s > 0) /* else the credentials need not allow reading versions */
        memcpy(b->version, written, sizeof written);
    if (what && dc_read_back(b, what, err) != 0)
        return -1;
    memcpy(b->answered, written, sizeof written);
    return 0;
}

/* --- An object of a bucket from memory, with one request --- */

enum {
    STATUS_BAD_REQUEST = 400,
    STATUS_PRECONDITION_FAILED = 412,
    STATUS_NOT_IMPLEMENTED = 501
};

/* c is zeroed but for its header. */
static int put_object(struct dc_bucket *b, const void *data, size_t len,
                      struct dc_bucket_call *c, struct dc_err *err)
{
    char hex[DC_SHA256_HEX];

    c->call = (struct dc_call){.server = &b->server, .method = "PUT", .body = data, .len = len};
    c->query = strdup("");
    c->checked = c->creates = true;
    if (dc_sha256_hex(data, len, hex, err) != 0)
        return -1;
    (void)snprintf(c->digest, sizeof c->digest, "sha256:%s", hex);
    return dc_bucket_call_run(c, err);
}

int dc_put_text(struct dc_bucket *b, const void *data, size_t len, bool read_back,
                char ret_digest[DC_DIGEST_TEXT], struct dc_err *err)
{
    const struct dc_read_back what = {.bytes = len, .digest = ret_digest};
    DC_AUTO(dc_bucket_call_end) struct dc_bucket_call c = {0};

    if (put_object(b, data, len, &c, err) != 0)
        return -1;
    memcpy(ret_digest, c.digest, sizeof c.digest);
    return dc_finish_object(b, read_back ? &what : NULL, err);
}

int dc_put_text_if_absent(struct dc_bucket *b, const void *data, size_t len,
                          enum dc_put_created *ret, struct dc_err *err)
{
    DC_AUTO(dc_bucket_call_end) struct dc_bucket_call c = {.header = "If-None-Match: *"};

    if (put_object(b, data, len, &c, err) == 0)
        *ret = DC_PUT_TAKEN;
    else if (c.call.status == STATUS_PRECONDITION_FAILED)
        *ret = DC_PUT_EXISTS;
    else if (c.call.status == STATUS_NOT_IMPLEMENTED || c.call.status == STATUS_BAD_REQUEST)
        *ret = DC_PUT_UNKNOWN;
    else
        return -1;
    dc_err_clear(err);
    return 0;
}
