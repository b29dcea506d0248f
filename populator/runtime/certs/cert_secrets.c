// SPDX-License-Identifier: Apache-2.0
/* runtime/certs/cert_secrets.c - converts between Secret objects and struct dc_rotation. */
#include "runtime/certs/cert_secrets.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/base64.h"
#include "runtime/names.h"

#define VALUE_MAX (256u << 10)

/*
 * Annotation with the Secret's write time in seconds since the epoch, which shows whether it
 * has had time to propagate.
 */
#define ANNOTATION_WRITTEN DC_PREFIX "written"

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
    const char *written = dc_json_annotation(object, ANNOTATION_WRITTEN);

    r->leaf[i].owner = get_secret_owner(object);
    decode_member(object, "ca.crt", &r->leaf[i].bundle);
    decode_member(object, "tls.crt", &r->leaf[i].pair.crt);
    decode_member(object, "tls.key", &r->leaf[i].pair.key);
    r->leaf[i].written_s = written ? strtoll(written, NULL, 10) : 0;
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
    char written[24];

    (void)snprintf(written, sizeof written, "%" PRId64, r->leaf[i].written_s);
    json_t *metadata = json_pack("{s{ss}}", "annotations", ANNOTATION_WRITTEN, written);
    json_t *data = json_pack("{ss ss ss}", "ca.crt", r->leaf[i].bundle, "tls.crt",
                             r->leaf[i].pair.crt, "tls.key", r->leaf[i].pair.key);

    return json_pack("{ss ss ss so so}", "apiVersion", "v1", "kind", "Secret", "type",
                     "kubernetes.io/tls", "metadata", metadata, "stringData", data);
}

/*
 * Set metadata[key] to a copy of `theirs`, overridden by `ours`. Returns -1 if out of memory.
 */
static int merge_metadata(json_t *metadata, const char *key, const json_t *theirs, json_t *ours)
{
    json_t *all = theirs ? json_deep_copy(theirs) : json_object();
    int rc = all ? 0 : -1;

    if (rc == 0 && ours)
        rc = json_object_update(all, ours);
    return rc == 0 ? json_object_set_new(metadata, key, all) : (json_decref(all), -1);
}

int dc_secret_set_metadata(json_t *body, const char *ns, const char *name,
                           const json_t *current)
{
    const json_t *was = json_object_get(current, "metadata");
    const char *type = dc_json_str(current, "type");
    dc_autojson json_t *labels =
        json_pack("{s:s, s:s, s:s}", DC_LABEL_MANAGED_BY, DC_CONTROLLER, DC_LABEL_NO_BACKUP,
                  "true", "app.kubernetes.io/part-of", "decant");
    json_t *annotations = json_object_get(json_object_get(body, "metadata"), "annotations");
    json_t *metadata = json_pack("{s:s, s:s, s:s*}", "name", name, "namespace", ns,
                                 "resourceVersion", dc_json_str(was, "resourceVersion"));

    if (!labels || !metadata ||
        merge_metadata(metadata, "labels", json_object_get(was, "labels"), labels) != 0 ||
        merge_metadata(metadata, "annotations", json_object_get(was, "annotations"),
                       annotations) != 0) {
        json_decref(metadata);
        return -1;
    }
    if (type && json_object_set_new(body, "type", json_string(type)) != 0) {
        json_decref(metadata);
        return -1;
    }
    return json_object_set_new(body, "metadata", metadata);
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
