// SPDX-License-Identifier: Apache-2.0
/*
 * spec/spec.c - derives an Import and a StorageClass from a DataVolume's spec, as defined in
 * deploy/cdi/crds/datavolumes.yaml.
 */
#include "spec/spec.h"

#include <string.h>

#include "base/num.h"

/* --- The import --- */

/*
 * Copy a field of spec.source without its empty strings, which Go clients write for unset
 * fields and an Import rejects.
 */
static json_t *copy_member(const json_t *source, const char *name)
{
    json_t *copy = json_deep_copy(json_object_get(source, name)), *value;
    const char *key;
    void *next;

    json_object_foreach_safe (copy, next, key, value)
        if (json_is_string(value) && json_string_length(value) == 0)
            (void)json_object_del(copy, key);
    return copy;
}

static const char *const members[] = {"http", "s3", "gcs", "registry", "blank"};

const char *dc_dv_import_member(const json_t *dv)
{
    const json_t *source = dc_json_at(dv, "spec.source");

    for (size_t i = 0; i < DC_LEN(members); i++)
        if (json_object_get(source, members[i]))
            return members[i];
    return "";
}

json_t *dc_dv_import_spec_make(const json_t *dv)
{
    const json_t *source = dc_json_at(dv, "spec.source");
    json_t *spec = json_object();

    for (size_t i = 0; i < DC_LEN(members); i++) {
        json_t *member = copy_member(source, members[i]);

        if (!member)
            continue;
        (void)json_object_del(member, "checksum");
        if (!dc_json_bool(member, "insecureSkipVerify"))
            (void)json_object_del(member, "insecureSkipVerify");
        if (!dc_json_str(member, "platform.architecture"))
            (void)json_object_del(member, "platform");
        /* CDI trusts the CAs in certConfigMap in addition to the system's. */
        if (json_object_get(member, "certConfigMap"))
            (void)json_object_set_new(spec, "trustSystemCAs", json_true());
        (void)json_object_set_new(spec, members[i], member);
    }
    const char *checksum = dc_json_str(source, "http.checksum");
    if (!checksum)
        checksum = dc_json_annotation(dv, DC_ANNOTATION_CHECKSUM);
    if (checksum)
        (void)json_object_set_new(spec, "checksum", json_string(checksum));
    if (dc_json_bool(dv, "spec.preallocation"))
        (void)json_object_set_new(spec, "preallocation", json_true());
    const char *content = dc_json_str(dv, "spec.contentType");
    if (content)
        (void)json_object_set_new(spec, "contentType", json_string(content));
    return spec;
}

/* --- The StorageClass --- */

static const json_t *get_from_view(void *view, enum dc_kube_kind kind, const char *name)
{
    return name ? dc_view_get(view, kind, NULL, name) : dc_view_all(view, kind);
}

struct dc_dv_storage dc_dv_choose_storage(struct dc_view *v, const json_t *dv)
{
    return dc_dv_find_storage(get_from_view, v, dv);
}
