// SPDX-License-Identifier: Apache-2.0
/* importcrons/own_images.c - see own_images.h. */
#include "importcrons/own_images.h"

#include <string.h>

#include "importcrons/objects.h"

/* What follows "DATASOURCE-" in a name; NULL: it begins otherwise. */
static const char *find_digits(const json_t *cron, const char *name)
{
    const char *datasource = dc_json_text_or_empty(cron, "spec.managedDataSource");
    size_t length = strlen(datasource);

    return strncmp(name, datasource, length) == 0 && name[length] == '-' ? name + length + 1
                                                                         : NULL;
}

/* Snapshots, and images of CDI, do not note their digest. CDI takes the digits of a UID, with its dash. */
static bool has_image_name(const json_t *cron, const json_t *object, const char *class)
{
    const char *name = dc_json_text_or_empty(object, "metadata.name");
    const char *noted = dc_json_annotation(object, DC_IC_NOTE_DIGEST);
    const char *digits = find_digits(cron, name);
    char plain[DC_IC_IMAGE_NAME_SIZE], of_class[DC_IC_IMAGE_NAME_SIZE];

    if (!digits || strspn(digits, "0123456789abcdef-") < DC_IC_DIGITS)
        return false;
    (void)dc_ic_image_name(cron, noted ? noted : digits, "", plain);
    (void)dc_ic_image_name(cron, noted ? noted : digits, class, of_class);
    if (strcmp(name, plain) == 0 || strcmp(name, of_class) == 0)
        return true;
    /* Without a claim it has no class, and nothing to lose. */
    return !class[0] && noted && strncmp(name, plain, strlen(plain)) == 0 &&
           strlen(name) == strlen(plain) + 1 + DC_IC_CLASS_DIGITS;
}

/* Such as a virtual machine, or a WorkloadSnapshot. */
static bool has_other_owner(const json_t *object)
{
    const json_t *owner;
    size_t i;

    json_array_foreach (dc_json_at(object, "metadata.ownerReferences"), i, owner)
        if (!dc_json_text_is(owner, "kind", "DataImportCron"))
            return true;
    return false;
}

static bool may_be_copy(const json_t *cron, const json_t *object, enum dc_kube_kind kind)
{
    const char *taken_of = dc_json_str(object, "spec.source.persistentVolumeClaimName");

    if (kind == DC_KUBE_DATAVOLUME || dc_json_annotation(object, DC_IC_NOTE_DIGEST))
        return true;
    if (kind == DC_KUBE_SNAPSHOT)
        return !taken_of || find_digits(cron, taken_of) ||
               dc_json_annotation(object, DC_DV_NOTE_SOURCE_SIZE);
    return dc_json_at(object, "spec.dataSource") || dc_json_at(object, "spec.dataSourceRef") ||
           dc_json_annotation(object, DC_DV_NOTE_CREATED_FOR);
}

bool dc_ic_is_own_image(const json_t *cron, const json_t *object, enum dc_kube_kind kind,
                        const char *class)
{
    const char *label = dc_json_label(object, DC_DS_LABEL_CRON);

    if (!label || !dc_json_text_is(cron, "metadata.name", label) ||
        !dc_json_text_is(cron, "metadata.namespace",
                         dc_json_text_or_empty(object, "metadata.namespace")) ||
        has_other_owner(object))
        return false;
    return has_image_name(cron, object, class) || !may_be_copy(cron, object, kind);
}
