// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/private_storage.c - interprets the StorageClass parameters that select a PV's
 * directory.
 */
#include "runtime/storage/private_storage.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "runtime/storage/drivers.h"
#include "runtime/storage/storage_class.h"

/*
 * The parameters that select a directory or share. Without its parameter, each driver names the
 * directory after the PV.
 */
static const struct directory_parameter {
    const char *parameter; /* Case-insensitive. */
    const char *driver;
    bool of_any_driver; /* The parameter has the same meaning for other drivers. */
    /* Another parameter, which makes the directories unique unless it is "false". */
    const char *only_if_false;
} directory_parameters[] = {
    {"subDir", "nfs.csi.k8s.io", true, NULL},
    {"subDir", "smb.csi.k8s.io", true, NULL},
    {"pathPattern", "rancher.io/local-path", true, NULL},
    {"subPathPattern", "efs.csi.aws.com", false, "ensureUniqueDirectory"},
    {"shareName", "file.csi.azure.com", false, NULL},
    {"containerName", "blob.csi.azure.com", false, NULL},
};

/* Whether the pattern has this variable, as opposed to a longer one such as "namespace". */
static bool has_variable(const char *pattern, const char *variable)
{
    for (const char *at = pattern; (at = strcasestr(at, variable)) != NULL;) {
        at += strlen(variable);
        if (*at && !isalpha((unsigned char)*at))
            return true;
    }
    return false;
}

static bool has_volume_name(const char *pattern)
{
    return has_variable(pattern, "${pv.metadata.name") || has_variable(pattern, ".PV.name") ||
           has_variable(pattern, ".PVName");
}

static bool has_claim_name(const char *pattern)
{
    return has_variable(pattern, "${pvc.metadata.name") || has_variable(pattern, ".PVC.name");
}

static bool is_of_driver(const struct directory_parameter *p, const json_t *class)
{
    return dc_json_text_is(class, "provisioner", p->driver);
}

static bool is_shared_directory(const struct directory_parameter *p, const json_t *class,
                                const char *value)
{
    const char *unique = p->only_if_false ? dc_class_parameter(class, p->only_if_false) : NULL;

    if (!value || !(p->of_any_driver || is_of_driver(p, class)) || has_volume_name(value) ||
        has_claim_name(value))
        return false;
    return p->only_if_false ? unique && strcasecmp(unique, "true") != 0 : value[0] != '\0';
}

static bool is_declared(const json_t *object, const char *word)
{
    return dc_annotation_equals(object, DC_ANNOTATION_PRIVATE, word);
}

bool dc_class_shares_storage(const json_t *class, char *ret, size_t size)
{
    (void)snprintf(ret, size, "%s",
                   is_declared(class, "false") ? DC_ANNOTATION_PRIVATE ": false" : "");
    for (size_t i = 0; i < DC_LEN(directory_parameters) && !is_declared(class, "true"); i++) {
        const char *value = dc_class_parameter(class, directory_parameters[i].parameter);

        if (is_shared_directory(&directory_parameters[i], class, value))
            (void)snprintf(ret, size, "%s: %s", directory_parameters[i].parameter, value);
    }
    return ret[0];
}

bool dc_class_names_storage_after_claim(const json_t *class)
{
    for (size_t i = 0; i < DC_LEN(directory_parameters); i++) {
        const char *value = dc_class_parameter(class, directory_parameters[i].parameter);

        if (value && has_claim_name(value) && !has_volume_name(value))
            return true;
    }
    return false;
}

bool dc_class_is_private(const json_t *class, bool is_isolated)
{
    bool is_known = is_isolated || is_declared(class, "true");
    char ignored[64];

    for (size_t i = 0; i < DC_LEN(directory_parameters); i++)
        is_known = is_known || is_of_driver(&directory_parameters[i], class);
    return is_known && !dc_class_shares_storage(class, ignored, sizeof ignored);
}

bool dc_class_mixes_namespaces(const json_t *class, enum dc_tenancy tenancy)
{
    char place[512];

    return dc_class_shares_storage(class, place, sizeof place) &&
           !(tenancy != DC_TENANCY_NONE && dc_has_namespace_template(place));
}

bool dc_volume_is_private(const json_t *volume, const json_t *class, bool driver_isolates)
{
    const bool is_isolated = driver_isolates || is_declared(volume, "true") ||
                             is_declared(class, "true") ||
                             dc_json_text_is(volume, "spec.volumeMode", "Block");
    /*
     * A StorageClass that is newer than the PV has been recreated, possibly with other
     * parameters.
     */
    const bool made_it = dc_json_compare_creation(class, volume) <= 0;

    return (is_isolated || made_it) && !is_declared(volume, "false") &&
           dc_class_is_private(class, is_isolated);
}

/* --- Evidence of a disk --- */

/* fsType is not enough, because csi-provisioner's --default-fstype also applies to shares. */
static bool is_attached_disk(const char *fs_type, const json_t *csi_driver)
{
    static const char *const types[] = {"ext3", "ext4", "xfs", "btrfs"};

    return fs_type && dc_strings_contain(types, DC_LEN(types), fs_type) &&
           dc_json_bool(csi_driver, "spec.attachRequired");
}

bool dc_volume_is_attached_disk(const json_t *volume, const json_t *csi_driver)
{
    return is_attached_disk(dc_json_str(volume, "spec.csi.fsType"), csi_driver) &&
           !dc_json_strings_contain(dc_json_at(volume, "spec.accessModes"), "ReadWriteMany");
}

bool dc_driver_isolates_volumes(const char *driver, const json_t *csi_driver)
{
    return dc_driver_traits(driver)->isolates_volumes || is_declared(csi_driver, "true");
}

bool dc_class_may_keep_copies(const json_t *class, const json_t *csi_driver)
{
    const bool is_isolated =
        dc_driver_isolates_volumes(dc_json_text_or_empty(class, "provisioner"), csi_driver) ||
        is_attached_disk(dc_class_parameter(class, "csi.storage.k8s.io/fstype"), csi_driver) ||
        is_attached_disk(dc_class_parameter(class, "fstype"), csi_driver);

    return dc_json_text_is(class, "reclaimPolicy", "Retain") &&
           !dc_class_is_private(class, is_isolated);
}
