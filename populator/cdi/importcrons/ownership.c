// SPDX-License-Identifier: Apache-2.0
/* importcrons/ownership.c - tells a DataImportCron's own images from users' copies of them. */
#include "importcrons/images.h"

#include <string.h>

/* Returns the part of a name after "DATASOURCE-", or NULL if it lacks that prefix. */
static const char *get_name_suffix(const json_t *cron, const char *name)
{
    const char *datasource = dc_json_text_or_empty(cron, "spec.managedDataSource");
    size_t length = strlen(datasource);

    return strncmp(name, datasource, length) == 0 && name[length] == '-' ? name + length + 1
                                                                         : NULL;
}

/*
 * CDI's images and older snapshots have no digest annotation. CDI may also use the start of a
 * UID, including a dash, as the suffix.
 */
static bool has_image_name(const json_t *cron, const json_t *object, const char *class)
{
    const char *name = dc_name(object);
    const char *noted = dc_json_annotation(object, DC_IC_ANNOTATION_DIGEST);
    const char *digits = get_name_suffix(cron, name);
    const char *given = dc_json_annotation(object, DC_ANNOTATION_IMAGE_NAME);
    char plain[DC_IC_IMAGE_NAME_SIZE], of_class[DC_IC_IMAGE_NAME_SIZE];

    /* The recorded name stays valid even if spec.managedDataSource has changed. */
    if (given && strcmp(given, name) == 0)
        return true;
    if (!digits || strspn(digits, "0123456789abcdef-") < DC_IC_DIGITS)
        return false;
    (void)dc_ic_image_name(cron, noted ? noted : digits, "", plain);
    (void)dc_ic_image_name(cron, noted ? noted : digits, class, of_class);
    if (strcmp(name, plain) == 0 || strcmp(name, of_class) == 0)
        return true;
    /*
     * An unknown StorageClass means that there is no PVC, and so no data to lose. Accept any
     * class suffix.
     */
    return !class[0] && noted && strncmp(name, plain, strlen(plain)) == 0 &&
           strlen(name) == strlen(plain) + 1 + DC_IC_CLASS_DIGITS;
}

/* Returns true if something other than a DataImportCron, such as a VM, owns the object. */
static bool has_other_owner(const json_t *object)
{
    const json_t *owner;
    size_t i;

    json_array_foreach (dc_json_at(object, "metadata.ownerReferences"), i, owner)
        if (!dc_json_text_is(owner, "kind", "DataImportCron"))
            return true;
    return false;
}

/* A restored (prePopulated) DataVolume imports nothing, regardless of its spec. */
static bool imports_source_of(const json_t *cron, const json_t *dv)
{
    const char *member = dc_dv_import_member(dv);
    const json_t *own = json_object_get(dc_json_at(dv, "spec.source"), member);
    const json_t *wanted =
        json_object_get(dc_json_at(cron, "spec.template.spec.source"), member);

    return json_equal(json_object_get(own, "url"), json_object_get(wanted, "url")) &&
           !dc_json_annotation(dv, DC_ANNOTATION_CDI_PRE_POPULATED);
}

static bool may_be_copy(const json_t *cron, const json_t *object, enum dc_kube_kind kind)
{
    const char *taken_of = dc_json_str(object, "spec.source.persistentVolumeClaimName");

    if (dc_json_annotation(object, DC_IC_ANNOTATION_DIGEST))
        return true;
    if (kind == DC_KUBE_DATAVOLUME)
        return !imports_source_of(cron, object);
    if (kind == DC_KUBE_SNAPSHOT)
        return !taken_of || get_name_suffix(cron, taken_of) ||
               dc_json_annotation(object, DC_DV_ANNOTATION_SOURCE_SIZE);
    return dc_json_at(object, "spec.dataSource") || dc_json_at(object, "spec.dataSourceRef") ||
           dc_json_annotation(object, DC_DV_ANNOTATION_CREATED_FOR);
}

bool dc_ic_is_own_image(const json_t *cron, const json_t *object, enum dc_kube_kind kind,
                        const char *class)
{
    const char *label = dc_json_label(object, DC_DS_LABEL_CRON);

    if (!label || !dc_json_text_is(cron, "metadata.name", label) ||
        !dc_json_text_is(cron, "metadata.namespace", dc_namespace(object)) ||
        has_other_owner(object))
        return false;
    return has_image_name(cron, object, class) || !may_be_copy(cron, object, kind);
}

bool dc_ic_may_delete_datavolume(struct dc_view *v, const json_t *cron, const json_t *dv)
{
    const json_t *creator = dc_view_get(v, DC_KUBE_IMPORTCRON, dc_namespace(cron),
                                        dc_json_label(dv, DC_DS_LABEL_CRON));

    return !has_other_owner(dv) &&
           (!creator || json_equal(dc_json_at(creator, "spec.managedDataSource"),
                                   dc_json_at(cron, "spec.managedDataSource")));
}
