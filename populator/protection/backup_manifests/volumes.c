// SPDX-License-Identifier: Apache-2.0
/*
 * backup_manifests/volumes.c - matches each Import in a backup with its PVC, and builds new
 * Import specs.
 */
#include "backup_manifests/volumes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "base/text/secret_text.h"
#include "base/text/text.h"
#include "bucket/object_url.h"
#include "chain/lineage.h"
#include "chain/manifests_header.h"
#include "chain/names.h"
#include "kube/object.h"
#include "kube/resource.h"
#include "kube/yaml_parse.h"

/* The same limit as for a WorkloadSnapshot. */
#define VOLUMES_MAX 256
#define CLAIM       "PersistentVolumeClaim"

json_t *dc_recovery_original(const json_t *document)
{
    const char *text = dc_json_annotation(document, DC_ANNOTATION_ORIGINAL);
    struct dc_err ignored = {0};
    json_t *original = NULL;

    return text && dc_json_parse(text, strlen(text), &original, &ignored) == 0 ? original
                                                                               : NULL;
}

json_t *dc_recovery_lineage(const json_t *claim, const char *backup, const char *latest)
{
    dc_autojson json_t *original = dc_recovery_original(claim);
    const struct dc_lineage parent = dc_lineage_parse(dc_json_str(original, "lineage"));
    const struct dc_lineage l = dc_lineage_derive(&parent, backup, latest);
    char text[DC_LINEAGE_SIZE];

    return json_string(dc_lineage_format(&l, text));
}

static int fail_damaged(struct dc_err *err, const char *why)
{
    dc_err_clear(err);
    return dc_fail(err, DC_CORRUPT, 0, "its manifests %s", why);
}

static int add_volume(const json_t *documents, json_t *import, json_t *volumes,
                      struct dc_err *err)
{
    const char *url = dc_json_text_or_empty(import, "spec.s3.url");
    const char *end = url + strcspn(url, "#?"), *slash = memrchr(url, '/', (size_t)(end - url));
    dc_autofree char *object = slash ? dc_xstrndup(slash + 1, (size_t)(end - slash - 1)) : NULL;
    const size_t query = dc_starts_with(end, "?versionId=") ? strcspn(end, "#&") : 0;
    json_t *claim = dc_json_find(documents, "spec.dataSourceRef.name", dc_name(import));

    if (!dc_json_text_is(claim, "kind", CLAIM) || !dc_kube_is_name(dc_name(import)))
        return fail_damaged(err, "do not have a PVC for each Import");
    if (!object || !dc_chain_is_name(object) || !dc_json_str(import, "spec.checksum"))
        return fail_damaged(err, "lack the object or the checksum of a volume");
    (void)json_array_append_new(volumes, json_pack("{ss ss ss% sO sO}", "name", dc_name(import),
                                                   "object", object, "version", end, query,
                                                   "import", import, "claim", claim));
    return 0;
}

int dc_recovery_find_volumes(const json_t *documents, json_t **ret, struct dc_err *err)
{
    dc_autojson json_t *volumes = json_array();
    size_t i, claims = 0;
    json_t *document;

    json_array_foreach (documents, i, document) {
        claims += dc_json_text_is(document, "kind", CLAIM);
        if (dc_json_text_is(document, "kind", "Import") &&
            add_volume(documents, document, volumes, err) != 0)
            return -1;
        if (json_array_size(volumes) > VOLUMES_MAX)
            return fail_damaged(err, "have more volumes than a backup can have");
    }
    if (claims == 0 || json_array_size(volumes) != claims)
        return fail_damaged(err, "do not have an Import and a PVC for each volume");
    *ret = dc_steal(volumes);
    return 0;
}

/* --- Parsing the manifests --- */

static bool has_kind(const char *text, size_t len, const char *kind)
{
    char line[64];

    (void)snprintf(line, sizeof line, "\nkind: %s\n", kind);
    return memmem(text, len, line, strlen(line)) != NULL;
}

/* A workload that exceeds the parser's limits must not keep its volumes from being restored. */
static void add_workload_document(json_t *documents, const char *text, size_t len)
{
    static const char *const kinds[] = {"StatefulSet", "Deployment", "VirtualMachine",
                                        "ControllerRevision"};
    dc_autojson json_t *parsed = NULL;
    struct dc_err ignored = {0};
    bool is_wanted = false;

    for (size_t i = 0; i < DC_LEN(kinds); i++)
        is_wanted |= has_kind(text, len, kinds[i]);
    if (is_wanted && dc_yaml_parse(text, len, &parsed, &ignored) == 0)
        (void)json_array_append(documents, parsed);
}

/*
 * Parses and appends a document if it is an Import, a PVC or part of the workload. Other kinds
 * are skipped, because they may be Secrets.
 */
static int add_document(json_t *documents, const char *text, size_t len, struct dc_err *err)
{
    dc_autojson json_t *parsed = NULL;

    if (!has_kind(text, len, "Import") && !has_kind(text, len, CLAIM)) {
        add_workload_document(documents, text, len);
        return 0;
    }
    if (dc_yaml_parse_all(text, len, &parsed, err) != 0 || json_array_size(parsed) != 1)
        return fail_damaged(err, "are not valid YAML");
    json_t *document = json_array_get(parsed, 0);
    if (dc_json_text_is(document, "kind", CLAIM) &&
        dc_json_quantity(document, "spec.resources.requests.storage") == 0)
        return fail_damaged(err, "lack the size of a volume");
    (void)json_array_append(documents, document);
    return 0;
}

int dc_recovery_parse_manifests(const char *text, size_t len, json_t **ret, struct dc_err *err)
{
    if (len == 0 || memchr(text, '\0', len))
        return fail_damaged(err, "are not text");
    DC_AUTO(dc_secret_free) char *copy = dc_xstrndup(text, len);
    dc_autojson json_t *documents = json_array();

    if (dc_manifests_check_head(copy, &text, err) != 0)
        return -1;
    while (*text) {
        const char *document = text + strlen(DC_MANIFESTS_SEPARATOR) - 1;
        const char *next = strstr(document, "\n" DC_MANIFESTS_SEPARATOR);

        text = next ? next + 1 : document + strlen(document);
        if (add_document(documents, document, (size_t)(text - document), err) != 0)
            return -1;
    }
    *ret = dc_steal(documents);
    return 0;
}

int dc_recovery_read_volumes(const char *text, size_t len, json_t **ret, struct dc_err *err)
{
    dc_autojson json_t *documents = NULL;

    if (dc_recovery_parse_manifests(text, len, &documents, err) != 0)
        return -1;
    return dc_recovery_find_volumes(documents, ret, err);
}

int dc_recovery_read_unbound_pvcs(const char *text, json_t **ret, struct dc_err *err)
{
    dc_autojson json_t *claims = json_array();

    for (const char *end; text[0] == '#' && (end = strchr(text, '\n')); text = end + 1) {
        if (!dc_starts_with(text, DC_MANIFESTS_UNBOUND))
            continue;
        const char *json = text + strlen(DC_MANIFESTS_UNBOUND);
        dc_autojson json_t *claim = NULL;

        if (dc_json_parse(json, (size_t)(end - json), &claim, err) != 0 ||
            !dc_json_text_is(claim, "kind", CLAIM) || !dc_kube_is_name(dc_name(claim)))
            return fail_damaged(err, "have an invalid unbound PVC");
        (void)json_array_append(claims, claim);
    }
    *ret = dc_steal(claims);
    return 0;
}

/* --- Building the Import --- */

json_t *dc_recovery_join_url(const char *prefix, const char *name)
{
    dc_autofree char *url = dc_xcheck(dc_object_url_resolve(prefix));
    size_t len = strcspn(url, "#"), end = len;

    while (end > 0 && strchr("/ \t\r\n", url[end - 1]))
        end--;
    return json_sprintf("%.*s/%s%s", (int)end, url, name, url + len);
}

json_t *dc_recovery_import(const json_t *volume, const struct dc_recovery_place *from)
{
    const json_t *stored = dc_json_at(volume, "import.spec"), *bucket = from->bucket;
    const json_t *exact = json_object_get(stored, "exact");
    const bool is_tree = dc_json_text_is(stored, "contentType", "archive");
    const bool decrypts = json_object_get(stored, "decryption") && from->key_secret;
    dc_autofree char *path = dc_xasprintf(
        "%s/%s%s", from->backup, dc_json_text_or_empty(volume, "object"), from->version);
    json_t *s3 = json_pack("{so sO* sO* sO*}", "url",
                           dc_recovery_join_url(dc_json_text_or_empty(bucket, "url"), path),
                           "serviceAccountName", json_object_get(bucket, "serviceAccountName"),
                           "secretRef", json_object_get(bucket, "secretRef"), "certConfigMap",
                           json_object_get(bucket, "certConfigMap"));
    json_t *exact_spec = json_is_object(exact)
                             ? json_deep_copy(exact)
                             : json_pack("{ss}", "compression", from->compression);
    json_t *decryption = decrypts ? json_pack("{ss}", "secretRef", from->key_secret) : NULL;

    return json_pack("{so sO ss ss* so so*}", "s3", s3, "checksum",
                     json_object_get(stored, "checksum"), "contentType",
                     is_tree ? "archive" : "kubevirt", "deviceNodes", is_tree ? "create" : NULL,
                     "exact", exact_spec, "decryption", decryption);
}
