// SPDX-License-Identifier: Apache-2.0
/*
 * uploadtargets/annotated_source.c - builds the Import or Clone for a PVC that specifies its
 * source with CDI's annotations.
 *
 * The annotations are defined in CDI's doc/annotations.md and pkg/controller/common/util.go,
 * and our fields in deploy/crds.
 */
#include <string.h>
#include <strings.h>

#include "base/num.h"
#include "runtime/names.h"
#include "uploadtargets/uploadtargets.h"

/*
 * Return an annotation, or NULL if it is missing or empty. Tools write empty strings for unset
 * values.
 */
static const char *get_annotation(const json_t *claim, const char *key)
{
    const char *value = dc_json_annotation(claim, key);

    return value && value[0] ? value : NULL;
}

/*
 * Return the Import field for the annotated source type. As in CDI, an unknown type means http.
 */
static const char *choose_source_field(const json_t *claim)
{
    static const char *const members[] = {"s3", "gcs", "registry"};
    const char *source = get_annotation(claim, DC_ANNOTATION_CDI_IMPORT "source");

    if (source && strcasecmp(source, "none") == 0)
        return "blank";
    for (size_t i = 0; source && i < DC_LEN(members); i++)
        if (strcasecmp(source, members[i]) == 0)
            return members[i];
    return "http";
}

/*
 * Return the values of all annotations that start with `key`, one for each HTTP header, or NULL
 * if there are none.
 */
static json_t *list_annotations(const json_t *claim, const char *key)
{
    json_t *list = json_array(), *value;
    const char *name;

    json_object_foreach (dc_json_at(claim, "metadata.annotations"), name, value)
        if (strncmp(name, key, strlen(key)) == 0)
            (void)json_array_append(list, value);
    if (json_array_size(list) > 0)
        return list;
    json_decref(list);
    return NULL;
}

static json_t *build_source_field(const json_t *claim, const char *member)
{
    bool http = strcmp(member, "http") == 0;

    if (strcmp(member, "blank") == 0)
        return json_object();
    return json_pack(
        "{ss* ss* ss* ss* so* so*}", "url",
        get_annotation(claim, DC_ANNOTATION_CDI_IMPORT "endpoint"), "secretRef",
        get_annotation(claim, DC_ANNOTATION_CDI_IMPORT "secretName"), "certConfigMap",
        strcmp(member, "gcs") == 0
            ? NULL
            : get_annotation(claim, DC_ANNOTATION_CDI_IMPORT "certConfigMap"),
        "pullMethod",
        strcmp(member, "registry") == 0
            ? get_annotation(claim, DC_ANNOTATION_CDI_IMPORT "registryImportMethod")
            : NULL,
        "extraHeaders",
        http ? list_annotations(claim, DC_ANNOTATION_CDI_IMPORT "extraHeaders") : NULL,
        "secretExtraHeaders",
        http ? list_annotations(claim, DC_ANNOTATION_CDI_IMPORT "secretExtraHeaders") : NULL);
}

json_t *dc_ut_preallocation(const json_t *claim)
{
    const char *wish = get_annotation(claim, DC_ANNOTATION_CDI_PREALLOCATION);

    return wish && strcmp(wish, "true") == 0 ? json_true() : NULL;
}

json_t *dc_ut_import_spec_make(const json_t *claim)
{
    const char *member = choose_source_field(claim);
    const char *content = get_annotation(claim, DC_ANNOTATION_CDI_CONTENT);
    json_t *source = build_source_field(claim, member);

    return json_pack("{so so* ss* ss* so*}", member, source, "trustSystemCAs",
                     json_object_get(source, "certConfigMap") ? json_true() : NULL, "checksum",
                     get_annotation(claim, DC_ANNOTATION_CDI_IMPORT "checksum"), "contentType",
                     content && strcmp(content, "archive") == 0 ? content : NULL,
                     "preallocation", dc_ut_preallocation(claim));
}

/* The annotation has the form "namespace/name". */
json_t *dc_ut_clone_spec_make(const json_t *claim)
{
    const char *source = dc_json_annotation(claim, DC_ANNOTATION_CDI_CLONE);
    size_t len = source ? strcspn(source, "/") : 0;
    const char *ns = dc_json_text_or_empty(claim, "metadata.namespace");
    bool own = source && strncmp(source, ns, len) == 0 && ns[len] == '\0';

    return json_pack("{s{ss so* ss} so*}", "source", "kind", "PersistentVolumeClaim",
                     "namespace", own ? NULL : json_stringn(source ? source : "", len), "name",
                     source && source[len] ? source + len + 1 : "", "preallocation",
                     dc_ut_preallocation(claim));
}
