// SPDX-License-Identifier: Apache-2.0
/* exports/stored_manifests.c - write and check the checksum of stored manifests, and find their Imports and claims. */
#include "exports/stored_manifests.h"

#include <stdlib.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "chain/manifests_head.h"
#include "kube/object.h"
#include "kube/yaml_tree.h"

#define LEFT_OUT "# Not in this backup: "
/* As a WorkloadSnapshot can have. */
#define VOLUMES_MAX 256

void dc_ex_text_done(struct dc_buf *text)
{
    if (text->data)
        explicit_bzero(text->data, text->len);
    dc_buf_free(text);
}

void dc_ex_manifests_add_left_out(struct dc_buf *text, const json_t *left_out)
{
    const json_t *line;
    size_t i;

    json_array_foreach (left_out, i, line)
        (void)dc_buf_addf(text, LEFT_OUT "%s\n", json_string_value(line));
}

json_t *dc_ex_manifests_read_left_out(const char *text)
{
    const size_t len = strlen(LEFT_OUT);
    json_t *lines = json_array();

    for (const char *end; text[0] == '#' && (end = strchr(text, '\n')); text = end + 1)
        if (strncmp(text, LEFT_OUT, len) == 0 && json_array_size(lines) < DC_EX_LEFT_OUT_MAX &&
            end - text < DC_EX_LEFT_OUT_LINE)
            (void)json_array_append_new(lines,
                                        json_stringn(text + len, (size_t)(end - text) - len));
    return lines;
}

int dc_ex_manifests_add_checked(struct dc_buf *text, const struct dc_buf *documents,
                                struct dc_err *err)
{
    char hex[DC_SHA256_HEX];

    if (dc_sha256_hex(documents->data, documents->len, hex, err) != 0)
        return -1;
    return dc_buf_addf(text, DC_MANIFESTS_CHECKSUM "%s\n", hex) &&
                   dc_buf_add(text, documents->data, documents->len)
               ? 0
               : dc_fail(err, DC_NO_MEMORY, 0, "manifests");
}

static int fail_damaged(struct dc_err *err, const char *why)
{
    dc_err_clear(err);
    return dc_fail(err, DC_CORRUPT, 0, "its manifests %s", why);
}

/* Others are not parsed: they may be Secrets, or deeper than the parser goes. A document ends with a line break. */
static int add_document(json_t *found, const char *document, size_t len, struct dc_err *err)
{
    static const char *const kinds[] = {"\nkind: Import\n", "\nkind: PersistentVolumeClaim\n"};
    dc_autojson json_t *object = NULL;

    if (!memmem(document, len, kinds[0], strlen(kinds[0])) &&
        !memmem(document, len, kinds[1], strlen(kinds[1])))
        return 0;
    if (dc_yaml_parse(document, len, &object, err) != 0)
        return err->kind == DC_NO_MEMORY ? -1 : fail_damaged(err, "are not valid YAML");
    const char *group = dc_json_text_is(object, "kind", "Import") ? "imports" : "claims";
    return dc_json_append(found, group, dc_steal(object))
               ? 0
               : dc_fail(err, DC_NO_MEMORY, 0, "manifests");
}

/*
 * The last part of the url, with the version that a locked backup names, and without a region. NULL: it is no name that Decant
 * gives.
 */
static json_t *name_object(const char *url)
{
    const size_t end = strcspn(url, "#?");
    size_t start = end;

    while (start > 0 && url[start - 1] != '/')
        start--;
    const size_t plain = strspn(url + start, "abcdefghijklmnopqrstuvwxyz0123456789.-");
    const bool has_version = strncmp(url + end, "?versionId=", strlen("?versionId=")) == 0;
    const size_t query = has_version ? strcspn(url + end, "#&") : 0;
    return plain > 0 && plain == end - start && url[start] != '.'
               ? json_stringn(url + start, plain + query)
               : NULL;
}

static int pair_volumes(const json_t *found, json_t **ret, struct dc_err *err)
{
    const json_t *imports = json_object_get(found, "imports"), *import;
    const json_t *claims = json_object_get(found, "claims");
    dc_autojson json_t *volumes = json_array();
    size_t i;

    if (json_array_size(imports) == 0 || json_array_size(imports) > VOLUMES_MAX ||
        json_array_size(imports) != json_array_size(claims))
        return fail_damaged(err, "do not have an Import and a claim for each volume");
    json_array_foreach (imports, i, import) {
        const json_t *claim = dc_json_find(claims, "metadata.name", dc_name(import));
        dc_autojson json_t *object = name_object(dc_json_text_or_empty(import, "spec.s3.url"));

        if (!object || !dc_json_str(import, "spec.checksum") ||
            dc_json_quantity(claim, "spec.resources.requests.storage") == 0)
            return fail_damaged(err, "lack the object, the checksum or the size of a volume");
        if (json_array_append_new(volumes,
                                  json_pack("{ss sO sO sO}", "name", dc_name(import), "object",
                                            object, "import", json_object_get(import, "spec"),
                                            "claim", json_object_get(claim, "spec"))) != 0)
            return dc_fail(err, DC_NO_MEMORY, 0, "manifests");
    }
    *ret = dc_steal(volumes);
    return 0;
}

static int read_documents(const char *text, json_t **ret, struct dc_err *err)
{
    dc_autojson json_t *found = json_object();

    if (dc_manifests_check_head(text, &text, err) != 0)
        return -1;
    while (*text) {
        const char *document = text + strlen(DC_MANIFESTS_SEPARATOR) - 1;
        const char *next = strstr(document, "\n" DC_MANIFESTS_SEPARATOR);

        text = next ? next + 1 : document + strlen(document);
        if (add_document(found, document, (size_t)(text - document), err) != 0)
            return -1;
    }
    return pair_volumes(found, ret, err);
}

int dc_ex_manifests_read_volumes(const char *text, size_t len, json_t **ret, struct dc_err *err)
{
    if (len == 0 || memchr(text, '\0', len))
        return fail_damaged(err, "are not a text");
    dc_autofree char *copy = strndup(text, len);
    if (!copy)
        return dc_fail(err, DC_NO_MEMORY, 0, "manifests");
    const int rc = read_documents(copy, ret, err);
    explicit_bzero(copy, len);
    return rc;
}
