// SPDX-License-Identifier: Apache-2.0
/*
 * store/s3/lists.c - ListObjectsV2, ListObjectVersions, ListMultipartUploads, and
 * "Objects: list" of Google's JSON API.
 */
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "bucket/object_url.h"
#include "decant/cleanup.h"
#include "decant/err.h"
#include "net/retrying_call.h"
#include "net/url.h"
#include "store/object.h"
#include "store/s3/s3.h"
#include "store/store.h"
#include "xml/xml.h"

/* Guards against a listing that never ends. */
#define PAGES_MAX 1000000u
/* Limit on entries per page. Stores normally send 1,000. */
#define ENTRIES_MAX 20000u

static void add_prefix(const struct s3_call *s, struct dc_buf *query)
{
    s3_add_parameter(query, "prefix", s3_directory_key(s));
    (void)dc_buf_add_escaped(query, s->call->name, "");
}

static int fail_invalid_listing(const struct s3_call *s, struct dc_err *err)
{
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "%s: the server's response is not a listing of the prefix; expected a url "
                   "like https://ENDPOINT/BUCKET/PREFIX/",
                   dc_store_show(s->call));
}

/* Adds a listed key to the call's entries. Returns NULL and sets *err on failure. */
static struct dc_object *add_key(struct s3_call *s, const char *key, struct dc_err *err)
{
    const char *directory = s3_directory_key(s);

    if (key && key[0] && dc_starts_with(key, directory) && s->call->n_entries < ENTRIES_MAX)
        return dc_store_add_entry(s->call, key + strlen(directory), err);
    (void)fail_invalid_listing(s, err);
    return NULL;
}

/* Copies text, or "" if it does not fit, because a truncated value would be wrong. */
static void copy_if_fits(char *to, size_t size, const char *text)
{
    (void)snprintf(to, size, "%s", strlen(text) < size ? text : "");
}

static void parse_modified_time(struct dc_object *o, const char *text)
{
    copy_if_fits(o->modified, sizeof o->modified, text);
    if (!dc_clock_parse(text, &o->modified_ms))
        o->modified_ms = 0;
}

static int advance_page(struct s3_call *s, const char *marker, const char *version,
                        struct dc_err *err)
{
    const bool stays =
        s->marker && strcmp(marker, s->marker) == 0 && strcmp(version, s->version_marker) == 0;

    if (!marker[0] || stays || ++s->pages > PAGES_MAX)
        return dc_fail(err, DC_REMOTE, 0,
                       "%s: the store's listing is incomplete, but has no continuation token",
                       dc_store_show(s->call));
    free(s->marker);
    free(s->version_marker);
    s->version_marker = strdup(version);
    s->marker = s->version_marker ? strdup(marker) : NULL;
    s->call->more = true;
    return s->marker ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "list of objects");
}

static bool is_last_page(const struct s3_call *s)
{
    return strcmp(dc_xml_text(s->response.root, "IsTruncated"), "false") == 0;
}

/* --- Objects and versions --- */

/* Returns the decoded, malloc'ed key, or NULL if it is invalid or memory runs out. */
static char *decode_key(const char *text, bool is_escaped)
{
    dc_autofree char *key = strdup(text);

    if (!key || !is_escaped)
        return dc_steal(key);
    for (char *plus = key; (plus = strchr(plus, '+'));)
        *plus = ' ';
    return dc_url_unescape(key);
}

/* The names in a list of versions. */
struct version_names {
    const char *id, *next_key, *next_id; /* Elements of the response. */
    const char *key_marker, *id_marker;  /* Query parameters. */
};

/*
 * Google uses Amazon's names only if asked with x-goog-interop-list-objects-format, a header
 * that it reportedly rejects next to an x-amz signature.
 */
static const struct version_names *get_version_names(const struct s3_call *s)
{
    static const struct version_names amazon = {
        "VersionId", "NextKeyMarker", "NextVersionIdMarker", "key-marker", "version-id-marker"};
    static const struct version_names google = {
        "Generation", "NextMarker", "NextGenerationMarker", "marker", "generation-marker"};

    return s->lists_generations ? &google : &amazon;
}

static const char *get_version(const struct s3_call *s, const struct dc_xml_element *e)
{
    return dc_xml_text(e, get_version_names(s)->id);
}

/* Versity's server begins a page with the version that the last one ended with. */
static bool is_repeated(const struct s3_call *s, const struct dc_xml_element *e)
{
    return s->marker && strcmp(dc_xml_text(e, "Key"), s->marker) == 0 &&
           strcmp(get_version(s, e), s->version_marker) == 0;
}

static int parse_entries(struct s3_call *s, const char *element, enum dc_object_kind kind,
                         struct dc_err *err)
{
    const bool is_escaped = strcmp(dc_xml_text(s->response.root, "EncodingType"), "url") == 0;
    const bool has_version =
        s->call->op == DC_STORE_LIST_VERSIONS && kind != DC_OBJECT_DIRECTORY;

    dc_xml_foreach (s->response.root, element, e) {
        if (has_version && is_repeated(s, e))
            continue;
        dc_autofree char *key = decode_key(
            dc_xml_text(e, kind == DC_OBJECT_DIRECTORY ? "Prefix" : "Key"), is_escaped);

        /* An import must report such a key instead of silently leaving it out. */
        if (key && dc_key_has_dot_segment(key) && !s->store->base.access.is_source)
            continue;
        struct dc_object *o = add_key(s, key, err);
        if (!o)
            return -1;
        o->kind = kind;
        o->is_archived = strcmp(dc_xml_text(e, "StorageClass"), "GLACIER") == 0 ||
                         strcmp(dc_xml_text(e, "StorageClass"), "DEEP_ARCHIVE") == 0;
        parse_modified_time(o, dc_xml_text(e, "LastModified"));
        copy_if_fits(o->etag, sizeof o->etag, dc_xml_text(e, "ETag"));
        if ((kind == DC_OBJECT_DATA && !dc_parse_u64(dc_xml_text(e, "Size"), &o->size)) ||
            (has_version && !s3_escape_version(get_version(s, e), o->version)))
            return fail_invalid_listing(s, err);
    }
    return 0;
}

static void add_objects_query(const struct s3_call *s, struct dc_buf *query)
{
    s3_add_parameter(query, "continuation-token", s->marker);
    s3_add_parameter(query, "delimiter", s->call->deep ? NULL : "/");
    s3_add_parameter(query, "encoding-type", "url");
    s3_add_parameter(query, "list-type", "2");
    s3_add_parameter(query, "max-keys", S3_PAGE_ENTRIES);
    add_prefix(s, query);
}

static int parse_object_list(struct s3_call *s, struct dc_err *err)
{
    const char *token = dc_xml_text(s->response.root, "NextContinuationToken");

    if (parse_entries(s, "Contents", DC_OBJECT_DATA, err) != 0)
        return -1;
    if (is_last_page(s))
        return 0;
    if (!token[0])
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "%s: the store's listing is incomplete, but has no continuation token; "
                       "expected a store that supports ListObjectsV2",
                       dc_store_show(s->call));
    return advance_page(s, token, "", err);
}

const struct s3_action s3_list = {
    .method = "GET",
    .flags = S3_BUCKET_LEVEL,
    .permission = "s3:ListBucket",
    .document = "ListBucketResult",
    .add_query = add_objects_query,
    .on_success = parse_object_list,
};

static void add_versions_query(const struct s3_call *s, struct dc_buf *query)
{
    s3_add_parameter(query, "delimiter", "/");
    s3_add_parameter(query, get_version_names(s)->key_marker, s->marker);
    s3_add_parameter(query, "max-keys", "200");
    add_prefix(s, query);
    s3_add_parameter(query, get_version_names(s)->id_marker,
                     s->marker && s->version_marker[0] ? s->version_marker : NULL);
    s3_add_parameter(query, "versions", "");
}

/* Returns the index of the first of the entries before `end` that share the last one's name. */
static size_t find_first_version(const struct dc_object *entries, size_t end)
{
    size_t first = end - 1;

    while (first > 0 && strcmp(entries[first - 1].name, entries[end - 1].name) == 0)
        first--;
    return first;
}

static int add_held_generations(struct s3_call *s, struct dc_err *err)
{
    for (size_t i = 0; i < s->n_held; i++) {
        struct dc_object *o = dc_store_add_entry(s->call, "", err);

        if (!o)
            return -1;
        free(o->name);
        *o = s->held[i];
        s->held[i].name = NULL;
    }
    s->n_held = 0;
    return 0;
}

/*
 * Google lists the generations of a key oldest first, so reverse them. Those of the last key
 * are held back until it is known that the next page has no more of them.
 */
static int sort_generations(struct s3_call *s, struct dc_err *err)
{
    struct dc_store_call *c = s->call;

    if (c->n_entries > 0 && !is_last_page(s)) {
        const size_t first = find_first_version(c->entries, c->n_entries);

        free(s->held);
        s->held = calloc(c->n_entries - first, sizeof *s->held);
        if (!s->held)
            return dc_fail(err, DC_NO_MEMORY, 0, "list of versions");
        s->n_held = c->n_entries - first;
        memcpy(s->held, c->entries + first, s->n_held * sizeof *s->held);
        c->n_entries = first;
    }
    for (size_t end = c->n_entries, first; end > 0; end = first) {
        first = find_first_version(c->entries, end);
        for (size_t a = first, b = end - 1; a < b; a++, b--) {
            const struct dc_object older = c->entries[a];

            c->entries[a] = c->entries[b];
            c->entries[b] = older;
        }
    }
    return 0;
}

static int parse_version_list(struct s3_call *s, struct dc_err *err)
{
    const struct dc_xml_element *list = s->response.root;

    /* A store that ignores ?versions returns its current objects, and may hide deleted ones. */
    if (dc_xml_child(list, "Contents"))
        return fail_invalid_listing(s, err);
    s->lists_generations = dc_xml_is(list, "ListBucketResult");
    s->store->bucket.session->has_generations |=
        s->lists_generations && dc_xml_child(list, "Version");
    if (add_held_generations(s, err) != 0 ||
        parse_entries(s, "Version", DC_OBJECT_DATA, err) != 0 ||
        (s->lists_generations && sort_generations(s, err) != 0) ||
        parse_entries(s, "DeleteMarker", DC_OBJECT_DELETE_MARKER, err) != 0 ||
        parse_entries(s, "CommonPrefixes", DC_OBJECT_DIRECTORY, err) != 0)
        return -1;
    if (is_last_page(s))
        return 0;
    return advance_page(s, dc_xml_text(list, get_version_names(s)->next_key),
                        dc_xml_text(list, get_version_names(s)->next_id), err);
}

/* Cloudflare R2 and Garage do not support versioning. */
static void handle_versioning_error(struct s3_call *s, struct dc_err *err)
{
    if (s->http.status == S3_NOT_IMPLEMENTED)
        err->kind = DC_UNSUPPORTED;
}

const struct s3_action s3_list_versions = {
    .on_error = handle_versioning_error,
    .method = "GET",
    .flags = S3_BUCKET_LEVEL,
    .permission = "s3:ListBucketVersions",
    .document = "ListVersionsResult",
    .other_document = "ListBucketResult",
    .add_query = add_versions_query,
    .on_success = parse_version_list,
};

/* --- Uploads. Those for the exact key sort first, so one page is enough. --- */

static void add_uploads_query(const struct s3_call *s, struct dc_buf *query)
{
    s3_add_parameter(query, "max-uploads", S3_PAGE_ENTRIES);
    add_prefix(s, query);
    s3_add_parameter(query, "uploads", "");
}

static int parse_upload_list(struct s3_call *s, struct dc_err *err)
{
    const char *directory = s3_directory_key(s);

    dc_xml_foreach (s->response.root, "Upload", e) {
        const char *key = dc_xml_text(e, "Key"), *id = dc_xml_text(e, "UploadId");

        if (!id[0] || !dc_starts_with(key, directory) ||
            strcmp(key + strlen(directory), s->call->name) != 0)
            continue;
        struct dc_object *o = dc_store_add_entry(s->call, id, err);
        if (!o)
            return -1;
        parse_modified_time(o, dc_xml_text(e, "Initiated"));
    }
    return 0;
}

const struct s3_action s3_list_uploads = {
    .method = "GET",
    .flags = S3_BUCKET_LEVEL,
    .permission = "s3:ListBucketMultipartUploads",
    .document = "ListMultipartUploadsResult",
    .add_query = add_uploads_query,
    .on_success = parse_upload_list,
};

/* --- Google --- */

static void add_google_query(const struct s3_call *s, struct dc_buf *query)
{
    s3_add_parameter(query, "pageToken", s->marker);
    s3_add_parameter(query, "maxResults", S3_PAGE_ENTRIES);
    s3_add_parameter(query, "delimiter", s->call->deep ? NULL : "/");
    s3_add_parameter(
        query, "fields",
        "nextPageToken,items(name,size,generation,md5Hash,crc32c,contentEncoding)");
    add_prefix(s, query);
}

/* Composite objects have no MD5, but all have a CRC-32C. */
static int parse_google_object(struct s3_call *s, const json_t *item, struct dc_err *err)
{
    struct dc_object *o = add_key(s, dc_json_str(item, "name"), err);
    const char *md5 = dc_json_text_or_empty(item, "md5Hash");
    uint64_t generation;

    if (!o)
        return -1;
    copy_if_fits(o->version, sizeof o->version, dc_json_text_or_empty(item, "generation"));
    copy_if_fits(o->checksum, sizeof o->checksum,
                 md5[0] ? md5 : dc_json_text_or_empty(item, "crc32c"));
    o->algorithm = md5[0] ? "md5" : "crc32c";
    o->is_transcoded = dc_json_text_is(item, "contentEncoding", "gzip");
    if (!dc_parse_u64(dc_json_text_or_empty(item, "size"), &o->size) ||
        !dc_parse_u64(o->version, &generation))
        return fail_invalid_listing(s, err);
    return 0;
}

static int parse_google_page(struct s3_call *s, struct dc_err *err)
{
    dc_autojson json_t *list = NULL;
    struct dc_err ignored = {0};
    const json_t *item;
    size_t i;

    if (dc_json_parse(dc_call_text(&s->http), s->http.text.len, &list, &ignored) != 0 ||
        !json_is_object(list))
        return fail_invalid_listing(s, err);
    json_array_foreach (json_object_get(list, "items"), i, item)
        if (parse_google_object(s, item, err) != 0)
            return -1;
    const char *token = dc_json_text_or_empty(list, "nextPageToken");
    return token[0] ? advance_page(s, token, "", err) : 0;
}

const struct s3_action s3_list_google = {
    .method = "GET",
    .flags = S3_BUCKET_LEVEL | S3_GOOGLE_API,
    .permission = "storage.objects.list",
    .add_query = add_google_query,
    .on_success = parse_google_page,
};
