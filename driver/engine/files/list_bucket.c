// SPDX-License-Identifier: Apache-2.0
/*
 * files/list_bucket.c - the objects below a prefix, in an S3 store or in Google Cloud Storage.
 *
 * S3: ListObjectsV2. An object is read with the ETag of the list as If-Match. That is its MD5 if it was uploaded in one part, and is
 * not encrypted with a key of KMS or of the customer ("Object" in Amazon's S3 API reference). For others see files/s3_checksum.h.
 * Google: "Objects: list" of the JSON API. An object is read by its generation; composite objects have no MD5, but all have a CRC-32C.
 */
#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "bucket/object_url.h"
#include "bucket/xml.h"
#include "files/file_digest.h"
#include "files/lister.h"
#include "net/url.h"

#define URL_MAX     (32 * DC_KIB)
#define TOKEN_MAX   4096
#define S3_PAGE_MAX (4 * DC_MIB) /* 1,000 keys of 1,024 bytes, each of which may be escaped */

struct bucket_lister {
    struct lister l;
    struct dc_object_url folder;
    size_t key_at; /* where in folder.path the key begins */
    char *prefix;  /* that key, not escaped */
    struct dc_err
        by_path; /* why the bucket was not found in the path; DC_OK: it is not known yet */
};

static struct bucket_lister *bucket_of(struct lister *l)
{
    return (struct bucket_lister *)(void *)l;
}

/* --- Urls, as bucket/object_url.h has them --- */

static struct dc_buf begin_url(const struct dc_object_url *u)
{
    struct dc_buf url = DC_BUF(URL_MAX);

    if (u->origin)
        (void)dc_buf_addf(&url, "%s+%s", u->store == DC_STORE_S3 ? "s3" : "gs", u->origin);
    else
        (void)dc_buf_addf(&url, "s3+https://%s.s3.amazonaws.com", u->bucket);
    return url;
}

static char *end_url(const struct dc_object_url *u, struct dc_buf *url)
{
    if (u->region[0])
        (void)dc_buf_addf(url, "#%s", u->region);
    return dc_buf_steal(url);
}

static void add_parameter(struct dc_buf *url, const char *before, const char *value,
                          const char *after)
{
    (void)dc_buf_adds(url, before);
    (void)dc_buf_add_escaped(url, value, "");
    (void)dc_buf_adds(url, after);
}

/* token "": the first page. The parameters are in the order in which they are signed. */
static int ask_page(struct bucket_lister *b, const char *token, struct dc_err *err)
{
    dc_autobuf struct dc_buf url = begin_url(&b->folder);
    const int bucket = (int)b->key_at - 1;

    if (b->folder.store == DC_STORE_S3) {
        (void)dc_buf_addf(&url, "%.*s?", DC_MAX(bucket, 1), b->folder.path);
        if (token[0])
            add_parameter(&url, "continuation-token=", token, "&");
        add_parameter(&url, "encoding-type=url&list-type=2&prefix=", b->prefix, "");
    } else {
        (void)dc_buf_addf(&url, "/storage/v1/b%.*s/o?", bucket, b->folder.path);
        if (token[0])
            add_parameter(&url, "pageToken=", token, "&");
        add_parameter(
            &url, "fields=", "nextPageToken,items(name,size,generation,md5Hash,crc32c)", "&");
        add_parameter(&url, "prefix=", b->prefix, "");
    }
    return lister_ask(&b->l, end_url(&b->folder, &url), err);
}

static int begin_list(struct bucket_lister *b, bool in_host, struct dc_err *err)
{
    const char *slash = strchr(b->folder.path + 1, '/');

    b->key_at = slash && !in_host ? (size_t)(slash - b->folder.path) + 1 : 1;
    free(b->prefix);
    b->prefix = dc_url_unescape(b->folder.path + b->key_at);
    return b->prefix
               ? ask_page(b, "", err)
               : dc_fail(err, DC_BAD_INPUT, 0, "the url holds %%00, which no key may have");
}

static void address_object(struct lister *l, const struct file_entry *e,
                           struct file_address *ret)
{
    const struct dc_object_url *folder = &bucket_of(l)->folder;
    dc_autobuf struct dc_buf url = begin_url(folder);

    (void)dc_buf_adds(&url, folder->path);
    (void)dc_buf_add_escaped(&url, e->path, "/");
    if (folder->store == DC_STORE_GOOGLE)
        (void)dc_buf_addf(&url, "?generation=%s", e->version);
    else if (e->version[0] == '"')
        ret->validator = e->version;
    ret->url = end_url(folder, &url);
}

/* --- Pages --- */

static int refuse_page(struct dc_err *err)
{
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "the server's answer is not the list of the folder; expected a url like "
                   "https://ENDPOINT/BUCKET/FOLDER/");
}

/* Consoles make an empty object whose key ends with a slash for a folder. */
static int add_object(struct bucket_lister *b, const char *key, struct file_entry *e,
                      struct dc_err *err)
{
    const size_t len = strlen(b->prefix);

    if (strncmp(key, b->prefix, len) != 0)
        return refuse_page(err);
    e->path = key + len;
    if (e->size == 0 && !e->path[0])
        return 0;
    e->kind = e->size == 0 && dc_ends_with(key, "/") ? FILE_DIRECTORY : FILE_REGULAR;
    if (e->size == 0)
        e->digest = "";
    return file_list_add(b->l.list, e, err);
}

/* False: it is not there, or too long. */
static bool find_text(const char *element, const char *name, char *ret, size_t size)
{
    return dc_xml_text(element, NULL, name, ret, size) && strlen(ret) + 1 < size;
}

/* Some stores list ETags without quotes, and some have none for files that were not uploaded. */
static void take_etag(const char *element, char version[FILE_VERSION_SIZE],
                      char digest[DC_DIGEST_TEXT])
{
    char text[FILE_VERSION_SIZE - 2];

    if (!find_text(element, "ETag", text, sizeof text))
        text[0] = '\0';
    char *tag = text + (text[0] == '"');
    tag[strcspn(tag, "\"")] = '\0';
    digest[0] = '\0';
    if (lister_is_hex(tag, 32))
        (void)snprintf(digest, DC_DIGEST_TEXT, "md5:%.32s", tag);
    if (tag[0])
        (void)snprintf(version, FILE_VERSION_SIZE, "\"%s\"", tag);
    else
        (void)find_text(element, "LastModified", version, FILE_VERSION_SIZE);
}

static int take_s3_object(struct bucket_lister *b, const char *element, bool escaped,
                          struct dc_err *err)
{
    char text[3 * PATH_MAX], size[24], version[FILE_VERSION_SIZE], digest[DC_DIGEST_TEXT];
    struct file_entry e = {.version = version, .digest = digest};

    if (!find_text(element, "Key", text, sizeof text) ||
        !find_text(element, "Size", size, sizeof size) || !dc_parse_u64(size, &e.size))
        return refuse_page(err);
    for (char *plus = text; escaped && (plus = strchr(plus, '+'));)
        *plus = ' ';
    dc_autofree char *key = escaped ? dc_url_unescape(text) : strdup(text);
    take_etag(element, version, digest);
    return key ? add_object(b, key, &e, err) : refuse_page(err);
}

static int take_s3_page(struct lister *l, char *page, struct dc_err *err)
{
    char more[8], encoding[8], token[TOKEN_MAX];
    const bool escaped = find_text(page, "EncodingType", encoding, sizeof encoding) &&
                         strcmp(encoding, "url") == 0;
    const bool has_token =
        find_text(page, "NextContinuationToken", token, sizeof token) && token[0];
    const char *end = NULL;

    if (!dc_xml_is_whole(page, "ListBucketResult") ||
        !find_text(page, "IsTruncated", more, sizeof more))
        return refuse_page(err);
    for (const char *at = page; (at = dc_xml_element(at, "Contents", &end)); at = end + 1) {
        page[end - page + 1] = '\0'; /* so that nothing is looked for behind it */
        int rc = take_s3_object(bucket_of(l), at, escaped, err);
        page[end - page + 1] = '/';
        if (rc != 0)
            return -1;
    }
    l->ended = strcmp(more, "false") == 0;
    if (!l->ended && !has_token)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the store does not say where its list continues; expected one that "
                       "knows ListObjectsV2");
    return l->ended ? 0 : ask_page(bucket_of(l), token, err);
}

static int take_google_object(struct bucket_lister *b, const json_t *item, struct dc_err *err)
{
    char digest[DC_DIGEST_TEXT] = "";
    struct file_entry e = {.version = dc_json_text_or_empty(item, "generation"),
                           .digest = digest};
    uint64_t generation = 0;

    if (!dc_json_str(item, "name") ||
        !dc_parse_u64(dc_json_text_or_empty(item, "size"), &e.size) ||
        strlen(e.version) >= FILE_VERSION_SIZE || !dc_parse_u64(e.version, &generation))
        return refuse_page(err);
    if (!file_digest_from_base64("md5", dc_json_str(item, "md5Hash"), digest))
        (void)file_digest_from_base64("crc32c", dc_json_str(item, "crc32c"), digest);
    return add_object(b, dc_json_str(item, "name"), &e, err);
}

static int take_google_page(struct lister *l, char *page, struct dc_err *err)
{
    dc_autojson json_t *list = NULL;
    struct dc_err ignored = {0};
    const json_t *item;
    size_t i;

    if (dc_json_parse(page, strlen(page), &list, &ignored) != 0 || !json_is_object(list))
        return refuse_page(err);
    json_array_foreach (json_object_get(list, "items"), i, item)
        if (take_google_object(bucket_of(l), item, err) != 0)
            return -1;
    const char *token = dc_json_text_or_empty(list, "nextPageToken");
    l->ended = !token[0];
    return l->ended ? 0 : ask_page(bucket_of(l), token, err);
}

/* --- Failures --- */

/* The name of the host may be that of the bucket: the store has then taken the first folder for a key. */
static void explain_s3_page(struct lister *l, struct dc_err *err)
{
    struct bucket_lister *b = bucket_of(l);

    if (l->pages == 1 && b->key_at > 1 && err->kind == DC_NOT_FOUND) {
        b->by_path = *err;
        dc_err_clear(err);
        (void)begin_list(b, true, err);
    } else if (l->pages == 2 && b->by_path.kind != DC_OK && l->list->offered == 0) {
        *err = b->by_path;
    } else if (err->kind == DC_DENIED && dc_err_http_status(err) > 0) {
        dc_err_append(err, "; to list a folder needs s3:ListBucket");
    }
}

static void explain_google_page(struct lister *l, struct dc_err *err)
{
    (void)l;
    if (err->kind == DC_DENIED && dc_err_http_status(err) > 0)
        dc_err_append(err, "; to list a folder needs storage.objects.list");
}

static void explain_object(struct dc_err *err)
{
    if (err->kind != DC_NOT_FOUND)
        return;
    dc_err_clear(err);
    (void)dc_fail(err, DC_CHANGED, 0, "it was deleted or replaced after the folder was listed");
}

static void close_bucket(struct lister *l)
{
    dc_object_url_done(&bucket_of(l)->folder);
    free(bucket_of(l)->prefix);
}

static const struct lister_ops s3_ops = {
    .name = "s3",
    .range_most = 16 * DC_MIB,
    .take_page = take_s3_page,
    .explain_page = explain_s3_page,
    .address = address_object,
    .explain_file = explain_object,
    .close = close_bucket,
};

static const struct lister_ops google_ops = {
    .name = "google",
    .range_most = 16 * DC_MIB,
    .take_page = take_google_page,
    .explain_page = explain_google_page,
    .address = address_object,
    .explain_file = explain_object,
    .close = close_bucket,
};

int lister_open_bucket(const struct lister_access *access, struct file_list *list,
                       struct lister **ret, struct dc_err *err)
{
    DC_AUTO(lister_close_at)
    struct lister *l = lister_new(sizeof(struct bucket_lister), &s3_ops, access, list);

    if (!l)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    struct bucket_lister *b = bucket_of(l);
    if (dc_folder_url_parse(access->spec->url, &b->folder, err) != 0)
        return -1;
    if (b->folder.store == DC_STORE_GOOGLE)
        l->ops = &google_ops;
    else
        l->text.max = S3_PAGE_MAX;
    if (begin_list(b, b->folder.bucket != NULL, err) != 0)
        return -1;
    *ret = dc_steal(l);
    return 0;
}
