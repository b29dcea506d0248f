// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/read_cache.c - stores the cache as compressed JSON:
 *
 *   {SCOPE: {BACKUP: {"all": STAMP, "texts": {...}, "data": STAMP,
 *                     "needs": [...], "key": KEY, "losses": BITS}}}
 *
 * A STAMP is a hash of the backup's listing. SCOPE is the format version and a hash of the
 * encryption keys. Only complete backups have "needs".
 */
#include "catalogue/read_cache.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <zstd.h>

#include "base/num.h"
#include "chain/backup_names.h"

#define FORMAT   '2'
#define TEXT_MAX (16 * DC_MIB)
/* The cache and the list of backups must fit into one 1 MiB message. */
#define PACKED_MAX (256 * DC_KIB)
/* The hashes of more backups would not fit. */
#define ENTRIES_MAX 4096u

static bool make_scope(const struct dc_catalogue *c, char ret[DC_SHA256_HEX + 1])
{
    const char *key = c->top.key ? c->top.key : "";

    ret[0] = FORMAT;
    return dc_sha256_hex(key, strlen(key), ret + 1, &(struct dc_err){0}) == 0;
}

/* The hold and the restore test result do not affect dependent backups. */
enum stamp { ALL_OBJECTS, WITHOUT_HOLD_AND_DRILL };

/*
 * Hashes a listing. Returns NULL if an object has no ETag, since a change could then go
 * unnoticed.
 */
static json_t *hash_listing(const struct dc_backup *b, enum stamp stamp)
{
    dc_autobuf struct dc_buf text = DC_BUF(TEXT_MAX);
    char hex[DC_SHA256_HEX];

    dc_directory_foreach (b->objects, o) {
        if (stamp == WITHOUT_HOLD_AND_DRILL && (strcmp(o->name, DC_BACKUP_HOLD) == 0 ||
                                                strcmp(o->name, DC_BACKUP_DRILL_FILE) == 0))
            continue;
        if (!dc_listed_object_etag(o)[0] ||
            !dc_buf_addf(&text, "%s %" PRIu64 " %" PRId64 " %d %s\n", o->name, o->size,
                         o->modified_s, o->is_archived, dc_listed_object_etag(o)))
            return NULL;
    }
    return dc_sha256_hex(text.data, text.len, hex, &(struct dc_err){0}) == 0
               ? json_stringn(hex, 32)
               : NULL;
}

static json_t *unpack_summary(const void *data, size_t len)
{
    const unsigned long long size = len > 0 ? ZSTD_getFrameContentSize(data, len) : 0;
    dc_autofree char *text = size > 0 && size <= TEXT_MAX ? malloc(size) : NULL;

    return text && ZSTD_decompress(text, size, data, len) == size
               ? json_loadb(text, size, 0, NULL)
               : NULL;
}

static bool are_dependencies_unchanged(const json_t *unchanged, const json_t *entry)
{
    const json_t *needs = json_object_get(entry, "needs"), *name;
    size_t i;

    json_array_foreach (needs, i, name)
        if (!json_object_get(unchanged, json_string_value(name)))
            return false;
    return json_is_array(needs);
}

void dc_summary_apply(struct dc_catalogue *c, const void *data, size_t len)
{
    dc_autojson json_t *summary = unpack_summary(data, len), *unchanged = json_object();
    char scope[DC_SHA256_HEX + 1];
    const json_t *entries = make_scope(c, scope) ? json_object_get(summary, scope) : NULL;

    dc_catalogue_foreach (c, b) {
        json_t *entry = json_object_get(entries, b->name);
        dc_autojson json_t *all = entry ? hash_listing(b, ALL_OBJECTS) : NULL;
        dc_autojson json_t *stamp = entry ? hash_listing(b, WITHOUT_HOLD_AND_DRILL) : NULL;

        b->cached_objects = json_equal(all, json_object_get(entry, "all"))
                                ? json_incref(json_object_get(entry, "texts"))
                                : json_object();
        if (json_equal(stamp, json_object_get(entry, "data")))
            (void)json_object_set(unchanged, b->name, entry);
    }
    dc_catalogue_foreach (c, b)
        if (are_dependencies_unchanged(unchanged, json_object_get(unchanged, b->name)))
            b->summary = json_incref(json_object_get(unchanged, b->name));
}

static json_t *make_entry(const struct dc_backup *b)
{
    const bool is_complete =
        b->state == DC_BACKUP_COMPLETE && b->has_manifests && !b->is_archived;
    const bool is_passed_on = b->state == DC_BACKUP_UNREAD && b->summary;

    return json_pack(
        "{so sO so sO* ss sI}", "all", hash_listing(b, ALL_OBJECTS), "texts", b->cached_objects,
        "data", hash_listing(b, WITHOUT_HOLD_AND_DRILL), "needs",
        is_passed_on  ? json_object_get(b->summary, "needs")
        : is_complete ? b->needs
                      : NULL,
        "key", is_passed_on ? dc_json_text_or_empty(b->summary, "key") : b->key, "losses",
        is_passed_on ? (json_int_t)dc_json_int(b->summary, "losses") : (json_int_t)b->losses);
}

/* Packs the entries of the n newest backups. */
static void *pack_summary(const struct dc_catalogue *c, const char *scope, size_t n,
                          size_t *ret_len)
{
    dc_autojson json_t *summary = json_pack("{s{}}", scope);

    for (const struct dc_backup *b = c->backups + c->n - n; b < c->backups + c->n; b++)
        if (b->objects && b->state != DC_BACKUP_GONE)
            (void)json_object_set_new(json_object_get(summary, scope), b->name, make_entry(b));
    dc_autofree char *text = summary ? dc_json_text(summary) : NULL,
                     *packed = malloc(PACKED_MAX);
    if (!text || !packed || strlen(text) > TEXT_MAX)
        return NULL;
    const size_t len = ZSTD_compress(packed, PACKED_MAX, text, strlen(text), 1);
    if (ZSTD_isError(len))
        return NULL;
    *ret_len = len;
    return dc_steal(packed);
}

void *dc_summary_make(const struct dc_catalogue *c, size_t *ret_len)
{
    char scope[DC_SHA256_HEX + 1];
    void *packed = NULL;

    if (!make_scope(c, scope))
        return NULL;
    for (size_t n = DC_MIN(c->n, (size_t)ENTRIES_MAX); !packed && n > 0; n = n * 2 / 3)
        packed = pack_summary(c, scope, n, ret_len);
    return packed;
}
