// SPDX-License-Identifier: Apache-2.0
/* spec/spec.c - from the spec of a DataVolume to an Import and a storage class. Field names: deploy/cdi/datavolumes.yaml. */
#include "spec/spec.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "profiles/profiles.h"

/* --- The import --- */

/* A copy of the member without empty texts, which an Import refuses and Go writes for fields that are not set. */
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
        (void)json_object_del(member, "insecureSkipVerify");
        if (!dc_json_str(member, "platform.architecture"))
            (void)json_object_del(member, "platform");
        (void)json_object_set_new(spec, members[i], member);
    }
    const char *checksum = dc_json_str(source, "http.checksum");
    if (!checksum)
        checksum = dc_json_annotation(dv, DC_NOTE_CHECKSUM);
    if (checksum)
        (void)json_object_set_new(spec, "checksum", json_string(checksum));
    if (dc_json_bool(dv, "spec.preallocation"))
        (void)json_object_set_new(spec, "preallocation", json_true());
    const char *content = dc_json_str(dv, "spec.contentType");
    if (content)
        (void)json_object_set_new(spec, "contentType", json_string(content));
    return spec;
}

/* --- The storage class --- */

#define NOTE_DEFAULT_VIRT_CLASS "storageclass.kubevirt.io/is-default-virt-class"
#define NOTE_DEFAULT_CLASS      "storageclass.kubernetes.io/is-default-class"

#define NAME_SIZE 254 /* of an object, RFC 1123 */
#define TIME_SIZE 32

/*
 * The newest one with this annotation, and of those the first by name, as Kubernetes chooses
 * (pkg/volume/util/storageclass.go, GetDefaultClass). False: there is none.
 */
static bool find_default(const struct dc_kube_cache *classes, const char *note,
                         char ret[NAME_SIZE])
{
    char since[TIME_SIZE] = "";

    ret[0] = '\0';
    for (void *it = dc_kube_cache_first(classes); it; it = dc_kube_cache_next(classes, it)) {
        const json_t *class = dc_kube_cache_object(it);
        const char *value = dc_json_annotation(class, note);
        const char *name = dc_json_text_or_empty(class, "metadata.name");
        const char *created = dc_json_text_or_empty(class, "metadata.creationTimestamp");
        int newer = strcmp(created, since);

        if (!value || strcmp(value, "true") != 0)
            continue;
        if (ret[0] && (newer < 0 || (newer == 0 && strcmp(name, ret) > 0)))
            continue;
        (void)snprintf(ret, NAME_SIZE, "%s", name);
        (void)snprintf(since, sizeof since, "%s", created);
    }
    return ret[0];
}

struct dc_dv_storage dc_dv_choose_storage(const struct dc_dv_class_caches *caches,
                                          const json_t *dv)
{
    const json_t *pvc = dc_json_at(dv, "spec.pvc");
    const char *given =
        dc_json_str(pvc ? pvc : dc_json_at(dv, "spec.storage"), "storageClassName");
    char found[NAME_SIZE];
    bool virt = !given && !pvc && find_default(caches->classes, NOTE_DEFAULT_VIRT_CLASS, found);

    if (!given && !virt)
        (void)find_default(caches->classes, NOTE_DEFAULT_CLASS, found);
    const char *name = given ? given : found;
    const json_t *class = dc_kube_cache_get(caches->classes, NULL, name);
    return (struct dc_dv_storage){
        .class_name = virt ? dc_json_text_or_empty(class, "metadata.name") : "",
        .class = class,
        .profile = dc_kube_cache_get(caches->profiles, NULL, name),
        .overhead =
            dc_cdi_overhead(dc_kube_cache_get(caches->configs, NULL, DC_CDI_CONFIG_NAME), name),
    };
}
