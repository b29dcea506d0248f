// SPDX-License-Identifier: Apache-2.0
/* runtime/certs/cert_secrets.c - converts between Secret objects and struct dc_rotation. */
#include "runtime/certs/cert_secrets.h"

#include <inttypes.h>
#include <string.h>

#include "base/num.h"
#include "base/text/base64.h"
#include "runtime/names.h"

#define VALUE_MAX (256u << 10)

/*
 * Annotation with the Secret's write time in seconds since the epoch, which shows whether it
 * has had time to propagate.
 */
#define ANNOTATION_WRITTEN DC_PREFIX "written"
/* Annotation with `renamed_s` of struct dc_rotation. */
#define ANNOTATION_RENAMED DC_PREFIX "renamed"

/* --- Reading --- */

static enum dc_owner get_secret_owner(const json_t *object)
{
    const char *by = dc_json_label(object, DC_LABEL_MANAGED_BY);

    return by && strcmp(by, DC_CONTROLLER) == 0 ? DC_OWNER_US : DC_OWNER_OTHER;
}

static void decode_member(const json_t *object, const char *key, char **ret)
{
    const char *coded =
        json_string_value(json_object_get(json_object_get(object, "data"), key));
    struct dc_err unused = {0}; /* An invalid value counts as missing. */
    char *text;

    if (coded && strlen(coded) <= VALUE_MAX &&
        dc_base64_decode(coded, &text, NULL, &unused) == 0)
        *ret = text;
}

static int64_t read_time(const json_t *object, const char *annotation)
{
    uint64_t time_s;

    return dc_parse_u64(dc_json_annotation_or_empty(object, annotation), &time_s) &&
                   time_s <= UINT32_MAX
               ? (int64_t)time_s
               : 0;
}

void dc_secret_read_ca(struct dc_rotation *r, const json_t *object)
{
    r->ca.owner = get_secret_owner(object);
    decode_member(object, "tls.crt", &r->ca.now.crt);
    decode_member(object, "tls.key", &r->ca.now.key);
    if (r->ca.owner != DC_OWNER_US)
        return;
    decode_member(object, "next.crt", &r->ca.next.crt);
    decode_member(object, "next.key", &r->ca.next.key);
    decode_member(object, "previous.crt", &r->ca.previous);
}

void dc_secret_read_leaf(struct dc_rotation *r, enum dc_leaf i, const json_t *object)
{
    r->leaf[i].owner = get_secret_owner(object);
    decode_member(object, "ca.crt", &r->leaf[i].bundle);
    decode_member(object, "tls.crt", &r->leaf[i].pair.crt);
    decode_member(object, "tls.key", &r->leaf[i].pair.key);
    r->leaf[i].written_s = read_time(object, ANNOTATION_WRITTEN);
    r->leaf[i].renamed_s = read_time(object, ANNOTATION_RENAMED);
}

/* --- Writing --- */

json_t *dc_make_ca_secret(const struct dc_rotation *r)
{
    json_t *data = json_pack("{ss ss ss* ss* ss*}", "tls.crt", r->ca.now.crt, "tls.key",
                             r->ca.now.key, "next.crt", r->ca.next.crt, "next.key",
                             r->ca.next.key, "previous.crt", r->ca.previous);

    return json_pack("{ss ss ss so}", "apiVersion", "v1", "kind", "Secret", "type", "Opaque",
                     "stringData", data);
}

json_t *dc_make_leaf_secret(const struct dc_rotation *r, enum dc_leaf i)
{
    const int64_t renamed_s = r->leaf[i].renamed_s;
    json_t *metadata =
        json_pack("{s{so so*}}", "annotations", ANNOTATION_WRITTEN,
                  json_sprintf("%" PRId64, r->leaf[i].written_s), ANNOTATION_RENAMED,
                  renamed_s ? json_sprintf("%" PRId64, renamed_s) : NULL);
    json_t *data = json_pack("{ss ss ss}", "ca.crt", r->leaf[i].bundle, "tls.crt",
                             r->leaf[i].pair.crt, "tls.key", r->leaf[i].pair.key);

    return json_pack("{ss ss ss so so}", "apiVersion", "v1", "kind", "Secret", "type",
                     "kubernetes.io/tls", "metadata", metadata, "stringData", data);
}

/* Return a copy of `theirs`, overridden by `ours`. Either may be NULL. */
static json_t *merge_maps(const json_t *theirs, json_t *ours)
{
    json_t *all = json_is_object(theirs) ? json_deep_copy(theirs) : json_object();

    (void)json_object_update(all, ours);
    return all;
}

void dc_secret_set_metadata(json_t *body, const char *ns, const char *name,
                            const json_t *current)
{
    const json_t *was = json_object_get(current, "metadata");
    const char *type = dc_json_str(current, "type");
    dc_autojson json_t *labels =
        json_pack("{s:s, s:s, s:s}", DC_LABEL_MANAGED_BY, DC_CONTROLLER, DC_LABEL_NO_BACKUP,
                  "true", "app.kubernetes.io/part-of", "decant");
    json_t *annotations = dc_json_at(body, "metadata.annotations");

    (void)dc_json_put(body, "metadata",
                      json_pack("{ss ss ss* so so}", "name", name, "namespace", ns,
                                "resourceVersion", dc_json_str(was, "resourceVersion"),
                                "labels", merge_maps(json_object_get(was, "labels"), labels),
                                "annotations",
                                merge_maps(json_object_get(was, "annotations"), annotations)));
    if (type)
        (void)dc_json_put(body, "type", json_string(type));
}

json_t *dc_secret_without_data(const json_t *object)
{
    json_t *bare = json_pack("{s:O*, s:O*}", "metadata", json_object_get(object, "metadata"),
                             "type", json_object_get(object, "type"));

    (void)json_object_del(json_object_get(bare, "metadata"), "managedFields");
    return bare;
}

static void wipe_values(json_t *values)
{
    const char *key;
    json_t *value;

    json_object_foreach (values, key, value)
        /* json_string_value() returns jansson's own buffer, not a copy. */
        if (json_is_string(value))
            explicit_bzero((char *)(uintptr_t)json_string_value(value),
                           json_string_length(value));
}

void dc_secret_wipe(json_t *object)
{
    wipe_values(json_object_get(object, "data"));
    wipe_values(json_object_get(object, "stringData"));
}
