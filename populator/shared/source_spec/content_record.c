// SPDX-License-Identifier: Apache-2.0
/*
 * shared/source_spec/content_record.c - builds content records, and compares them with sources.
 */
#include "shared/source_spec/content_record.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "kube/object.h"
#include "net/http.h"
#include "runtime/source_version.h"
#include "shared/source_spec/import_kinds.h"
#include "shared/source_spec/renewed_url.h"

/* Keeps the annotation small if an Import has many folders. */
#define DESCRIPTION_MAX 4096
/* A file that is dated longer than this before its PVC was populated was not new then. */
#define FRESH_IMPORT_MAX_S 3600

static void add_public_url(struct dc_buf *out, const char *url)
{
    const char *separator = strstr(url, "://");

    if (!separator)
        return;
    const char *authority = separator + 3;
    const char *at = memrchr(authority, '@', strcspn(authority, "/?#"));
    /* In hf://NAME@REVISION and docker://NAME@DIGEST, the @ does not end a password. */
    const bool has_user = at && strncmp(url, "hf:", 3) != 0 && strncmp(at, "@sha256:", 8) != 0;
    const char *host = has_user ? at + 1 : authority;

    (void)dc_buf_addf(out, "%s%.*s%.*s", out->len > 0 ? ", " : "", (int)(authority - url), url,
                      (int)strcspn(host, "?#"), host);
}

static const char *abbreviate_kind(const json_t *ref)
{
    const char *kind = dc_json_str(ref, "kind");

    return !kind || strcmp(kind, "PersistentVolumeClaim") == 0 ? "PVC" : kind;
}

json_t *dc_describe_clone_version(const json_t *clone)
{
    const json_t *target = dc_json_at(clone, "spec.target");

    return target ? json_sprintf("%s %s", abbreviate_kind(target),
                                 dc_json_text_or_empty(target, "name"))
                  : NULL;
}

json_t *dc_describe_content_source(const json_t *source)
{
    const json_t *spec = json_object_get(source, "spec"), *folder;
    const char *ns = dc_json_str(source, "spec.source.namespace");
    dc_autobuf struct dc_buf urls = DC_BUF(DESCRIPTION_MAX);
    size_t i;

    if (dc_json_str(source, "spec.source.name"))
        return json_sprintf("%s %s/%s", abbreviate_kind(dc_json_at(source, "spec.source")),
                            ns ? ns : dc_namespace(source),
                            dc_json_str(source, "spec.source.name"));
    add_public_url(&urls, dc_json_text_or_empty(dc_import_source(spec), "url"));
    json_array_foreach (json_object_get(spec, "folders"), i, folder)
        add_public_url(&urls, dc_json_text_or_empty(dc_import_source(folder), "url"));
    return urls.len > 0
               ? json_stringn(urls.data, urls.len)
               : json_sprintf("%s %s", dc_json_text_or_empty(source, "kind"), dc_name(source));
}

/* Removes the fields that affect how the data is fetched, but not which data it is. */
static void remove_transfer_fields(json_t *spec)
{
    static const char *const of_spec[] = {"cache", "decryption", "preallocation", "strategy",
                                          "trustSystemCAs"};
    static const char *const of_source[] = {
        "certConfigMap",      "extraHeaders", "insecureSkipVerify", "pullMethod",
        "secretExtraHeaders", "secretRef",    "serviceAccountName", "singleRequest"};
    const char *key;
    json_t *member;

    for (size_t i = 0; i < DC_LEN(of_spec); i++)
        (void)json_object_del(spec, of_spec[i]);
    json_object_foreach (spec, key, member)
        for (size_t i = 0; i < DC_LEN(of_source); i++)
            (void)json_object_del(member, of_source[i]);
}

/* Existing records contain this hash, so it must not change for a released spec. */
static const char *hash_spec(const json_t *source, char ret[DC_DIGEST_TEXT])
{
    dc_autojson json_t *spec = dc_copy_unsigned_spec(source);
    json_t *folder;
    size_t i;

    remove_transfer_fields(spec);
    /* Remove what the controller adds to a Clone of a DataSource. */
    if (dc_json_text_is(spec, "source.kind", "DataSource")) {
        dc_autojson json_t *resolved = dc_steal(spec);

        spec = json_pack("{sO}", "source", json_object_get(resolved, "source"));
    }
    json_array_foreach (json_object_get(spec, "folders"), i, folder)
        remove_transfer_fields(folder);
    if (dc_json_text_is(spec, "contentType", "kubevirt"))
        (void)json_object_del(spec, "contentType");
    dc_autofree char *text = json_dumps(spec, JSON_COMPACT | JSON_SORT_KEYS);
    dc_hash_version(text ? text : "", ret);
    return ret;
}

json_t *dc_make_content_record(const json_t *source, const char *version)
{
    char hash[DC_DIGEST_TEXT];

    if (dc_json_at(source, "spec.ifNone") && dc_json_at(source, "spec.blank"))
        version = "empty";
    return json_pack("{so so* ss}", "source", dc_describe_content_source(source), "version",
                     version[0] ? json_string(version) : dc_describe_clone_version(source),
                     "specHash", hash_spec(source, hash));
}

json_t *dc_read_content_record(const json_t *object)
{
    const char *text = dc_json_annotation(object, DC_ANNOTATION_CONTENT_RECORD);
    dc_autojson json_t *record = text ? json_loads(text, 0, NULL) : NULL;

    return dc_json_str(record, "source") ? dc_steal(record) : NULL;
}

static bool is_shortly_before(uint64_t date_s, uint64_t populated_s)
{
    return date_s <= populated_s && populated_s - date_s <= FRESH_IMPORT_MAX_S;
}

/*
 * A web server's file is identified by its ETag during its first minute, and by its date after
 * that. The ETags of nginx begin with that date.
 */
static enum dc_content_match compare_etag_with_date(const json_t *record, const char *etag,
                                                    int64_t date_s)
{
    const uint64_t etag_s = strtoull(etag + 1, NULL, 16);
    const uint64_t populated_s = (uint64_t)dc_time_s(record, "time");

    if (etag_s == (uint64_t)date_s)
        return DC_CONTENT_CURRENT;
    const bool etag_has_other_date = is_shortly_before(etag_s, populated_s);

    return !etag_has_other_date && is_shortly_before((uint64_t)date_s, populated_s)
               ? DC_CONTENT_UNKNOWN
               : DC_CONTENT_OTHER_VERSION;
}

enum dc_content_match dc_compare_content(const json_t *record, const json_t *source)
{
    const char *version = dc_json_str(record, "version");
    const char *offered = dc_json_text_or_empty(source, dc_json_text_is(source, "kind", "Clone")
                                                            ? "status.version"
                                                            : "status.validator");
    char hash[DC_DIGEST_TEXT];

    if (!record || !source)
        return DC_CONTENT_UNKNOWN;
    if (!dc_json_text_is(record, "specHash", hash_spec(source, hash)))
        return DC_CONTENT_OTHER_SPEC;
    /* A checksum identifies the data, whatever ETag or date a mirror reports. */
    if (!version || !offered[0] || dc_json_str(source, "spec.checksum") ||
        strcmp(version, offered) == 0)
        return DC_CONTENT_CURRENT;
    const int64_t date_s = offered[0] == '"' ? 0 : dc_http_parse_date(offered);

    return version[0] == '"' && date_s > 0 ? compare_etag_with_date(record, version, date_s)
                                           : DC_CONTENT_OTHER_VERSION;
}
