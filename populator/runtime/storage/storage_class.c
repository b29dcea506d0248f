// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/storage_class.c - reads the provisioner, parameters and annotations of a
 * class.
 */
#include "runtime/storage/storage_class.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text/json.h"
#include "kube/object.h"

const json_t *dc_default_class(const json_t *classes, const char *annotation)
{
    const json_t *class, *newest = NULL;
    size_t i;

    json_array_foreach (classes, i, class) {
        const char *value = dc_json_annotation(class, annotation);

        if (value && strcmp(value, "true") == 0 &&
            (!newest || dc_json_compare_creation(class, newest) > 0))
            newest = class;
    }
    return newest;
}

bool dc_annotation_equals(const json_t *object, const char *annotation, const char *word)
{
    const char *said = dc_json_annotation(object, annotation);

    return said && strcasecmp(said, word) == 0;
}

bool dc_get_bool_annotation(const json_t *object, const char *note, bool otherwise)
{
    return otherwise ? !dc_annotation_equals(object, note, "false")
                     : dc_annotation_equals(object, note, "true");
}

const char *dc_class_parameter(const json_t *class, const char *name)
{
    const char *key;
    json_t *value;

    json_object_foreach (json_object_get(class, "parameters"), key, value) {
        if (strcasecmp(key, name) == 0)
            return json_string_value(value);
    }
    return NULL;
}

bool dc_parameter_is_on(const char *value)
{
    return value && strcasecmp(value, "false") != 0;
}

const char *dc_class_fs_type(const json_t *class)
{
    const char *type = dc_class_parameter(class, "csi.storage.k8s.io/fstype");

    if (!type) /* external-provisioner also accepts this older name. */
        type = dc_class_parameter(class, "fstype");
    return type && type[0] ? type : "ext4";
}

/* --- Classes without CSI --- */

bool dc_class_is_static(const json_t *class)
{
    return dc_json_text_is(class, "provisioner", "kubernetes.io/no-provisioner");
}

/* A CSI driver's name cannot contain a slash (CSI specification, GetPluginInfoResponse). */
bool dc_class_lacks_csi(const json_t *class)
{
    return strchr(dc_json_text_or_empty(class, "provisioner"), '/') &&
           !dc_get_real_class_name(class);
}

const char *dc_get_real_class_name(const json_t *class)
{
    return dc_json_text_is(class, "provisioner", DC_FRONT_PROVISIONER)
               ? dc_json_text_or_empty(class, "parameters.storageClassName")
               : NULL;
}

const char *dc_front_name(const char *class, char ret[DC_CLASS_NAME_SIZE])
{
    (void)snprintf(ret, DC_CLASS_NAME_SIZE, "%s" DC_FRONT_SUFFIX, class);
    return ret;
}

/* --- StorageClasses whose parameters depend on the PVC --- */

/*
 * Matches the template syntax of external-provisioner and local-path, of the NFS driver, and of
 * EBS tags.
 */
bool dc_has_namespace_template(const char *value)
{
    return strcasestr(value, "pvc.namespace") || strcasestr(value, "pvc.metadata.namespace") ||
           strstr(value, ".PVCNamespace");
}

/* Returns the name of a Secret parameter that contains this template, or NULL. */
static const char *find_secret_with(const json_t *class, const char *template)
{
    const char *key;
    json_t *value;

    json_object_foreach (json_object_get(class, "parameters"), key, value) {
        if (json_is_string(value) && strcasestr(key, "secret") &&
            strstr(json_string_value(value), template))
            return key;
    }
    return NULL;
}

enum dc_tenancy dc_detect_tenancy(const json_t *class)
{
    const char *key;
    json_t *value;

    /* ceph-csi passes the PVC's namespace to every KMS as the tenant (internal/kms). */
    if (find_secret_with(class, "${pvc.") || dc_class_parameter(class, "encryptionKMSID"))
        return DC_TENANCY_KEYS;
    json_object_foreach (json_object_get(class, "parameters"), key, value)
        if (json_is_string(value) && dc_has_namespace_template(json_string_value(value)))
            return DC_TENANCY_NAMESPACE;
    return DC_TENANCY_NONE;
}

bool dc_class_has_per_pvc_secret(const json_t *class, enum dc_tenancy tenancy, char *ret,
                                 size_t size)
{
    const char *key =
        find_secret_with(class, tenancy == DC_TENANCY_NONE ? "${pvc." : "${pvc.name}");

    ret[0] = '\0';
    if (key)
        (void)snprintf(ret, size, "%s: %s", key, dc_class_parameter(class, key));
    return key;
}

/* Whether a template references `key`, either after a dot or in quotes. */
static bool references_key(const char *text, const char *key)
{
    for (const char *at = text + 1; key[0] && (at = strstr(at, key)) != NULL; at++)
        if (strchr(".'\"", at[-1]) && strchr("}'\" ", at[strlen(key)]))
            return true;
    return false;
}

bool dc_class_uses_metadata_key(const json_t *class, const char *where, const char *key)
{
    const char *name;
    json_t *value;

    /* The name of local-path-provisioner depends on how it is installed. */
    if (dc_class_lacks_csi(class) && strcmp(where, "annotations") == 0 &&
        strcmp(key, DC_ANNOTATION_VOLUME_TYPE) == 0)
        return true;
    json_object_foreach (json_object_get(class, "parameters"), name, value) {
        const char *text =
            json_is_string(value) ? strcasestr(json_string_value(value), where) : NULL;

        if (text && references_key(text, key))
            return true;
    }
    return false;
}
