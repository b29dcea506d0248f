// SPDX-License-Identifier: Apache-2.0
/*
 * spec/storage.c - derives a PVC's StorageClass, modes and size from a DataVolume's
 * spec.storage.
 */
#include "spec/spec.h"

#include <string.h>

#include "base/num.h"
#include "base/volume/claim_size.h"
#include "profiles/profiles.h"
#include "runtime/storage/storage_class.h"

/* --- The StorageClass --- */

#define ANNOTATION_DEFAULT_VIRT_CLASS "storageclass.kubevirt.io/is-default-virt-class"

struct dc_dv_storage dc_dv_find_storage(dc_dv_get_fn *get, void *arg, const json_t *dv)
{
    const json_t *pvc = dc_json_at(dv, "spec.pvc");
    const char *name =
        dc_json_str(pvc ? pvc : dc_json_at(dv, "spec.storage"), "storageClassName");
    const json_t *classes = name ? NULL : get(arg, DC_KUBE_STORAGECLASS, NULL);
    const json_t *virt = pvc ? NULL : dc_default_class(classes, ANNOTATION_DEFAULT_VIRT_CLASS);
    const json_t *config = get(arg, DC_KUBE_CDICONFIG, DC_CDI_CONFIG_NAME);

    if (!name)
        name = dc_name(virt ? virt : dc_default_class(classes, DC_ANNOTATION_DEFAULT_CLASS));
    const char *behind = dc_get_real_class_name(get(arg, DC_KUBE_STORAGECLASS, name));
    if (behind)
        name = behind;
    return (struct dc_dv_storage){
        .class_name = dc_name(virt),
        .class = get(arg, DC_KUBE_STORAGECLASS, name),
        .csi_drivers = get(arg, DC_KUBE_CSIDRIVER, NULL),
        .profile = get(arg, DC_KUBE_STORAGEPROFILE, name),
        .config = config,
        .overhead = dc_cdi_overhead(config, name),
    };
}

/* --- Size and modes --- */

static const json_t *get_requested_size(const json_t *dv)
{
    const json_t *pvc = dc_json_at(dv, "spec.pvc.resources.requests.storage");

    return pvc ? pvc : dc_json_at(dv, "spec.storage.resources.requests.storage");
}

bool dc_dv_has_size(const json_t *dv)
{
    return get_requested_size(dv) != NULL;
}

static bool parse_size(const json_t *size, uint64_t *ret)
{
    if (json_is_integer(size) && json_integer_value(size) > 0) {
        *ret = (uint64_t)json_integer_value(size);
        return true;
    }
    return json_is_string(size) && dc_parse_quantity(json_string_value(size), ret);
}

/*
 * Add the file system overhead to a disk size. Never go below dc_claim_needed_bytes(), or
 * Decant would reject the PVC.
 */
static uint64_t add_overhead(const struct dc_dv_defaults *d, uint64_t bytes, bool block)
{
    uint64_t least = !block && strcmp(dc_class_fs_type(d->storage.class), "xfs") == 0
                         ? dc_claim_needed_in_xfs(bytes)
                         : dc_claim_needed_bytes(bytes, block);
    uint64_t wanted;

    /*
     * CDI and KubeVirt multiply the disk size by 1 + overhead (GetSizeIncludingFSOverhead in
     * pkg/storage/types).
     */
    if (block ||
        !dc_mul(dc_claim_needed_bytes(bytes, true), 1000 + d->storage.overhead, &wanted))
        return least;
    wanted = dc_claim_needed_bytes(wanted / 1000, true);
    return wanted > least ? wanted : least;
}

/*
 * Return the PVC's storage request. spec.storage gives the size of the disk, so a Filesystem
 * PVC needs more.
 */
static json_t *make_size(const json_t *dv, const struct dc_dv_defaults *d, bool block)
{
    uint64_t least = dc_profile_min_bytes(d->storage.class, d->storage.profile), given, bytes;
    bool is_given = parse_size(get_requested_size(dv), &given);

    if (is_given)
        bytes = block ? given : add_overhead(d, given, false);
    else
        bytes = d->image || (d->block && !block) ? add_overhead(d, d->bytes, block) : d->bytes;
    if (bytes < least)
        bytes = least;
    if (is_given && (bytes == given || bytes > INT64_MAX))
        return json_deep_copy(get_requested_size(dv));
    if (is_given && bytes % DC_MIB == 0)
        return json_sprintf("%lluMi", (unsigned long long)(bytes / DC_MIB));
    return bytes <= INT64_MAX ? json_integer((json_int_t)bytes) : NULL;
}

/*
 * The guest's disk excludes the overhead, which is added to the size in spec.storage but
 * included in that of spec.pvc.
 */
uint64_t dc_dv_disk_bytes(const json_t *dv, const struct dc_dv_defaults *d)
{
    uint64_t given;

    if (!parse_size(get_requested_size(dv), &given))
        return d->image || d->block ? dc_claim_needed_bytes(d->bytes, true) : 0;
    if (!dc_json_at(dv, "spec.pvc"))
        return dc_align_down(given, DC_MIB);
    uint64_t disk = dc_align_down(
        (uint64_t)((unsigned __int128)given * 1000 / (1000 + d->storage.overhead)), DC_MIB);
    return disk < dc_claim_disk_bytes(given) ? disk : 0;
}

bool dc_dv_preallocates(const json_t *dv, const struct dc_dv_defaults *d)
{
    const json_t *own = dc_json_at(dv, "spec.preallocation");

    if (own)
        return json_is_true(own);
    return dc_json_bool(d->storage.config, "status.preallocation") &&
           !dc_json_text_is(dv, "spec.contentType", "archive");
}

/*
 * Return the clone source's volume mode, or NULL if it is unknown or the profile does not offer
 * it. Keeping the mode is safest, since the source may not be a disk.
 */
static const char *find_cloned_mode(const struct dc_dv_defaults *d)
{
    const char *mode = d->files ? "Filesystem" : d->block ? "Block" : NULL;
    dc_autojson json_t *sets = dc_profile_get_property_sets(
        d->storage.class, d->storage.csi_drivers, d->storage.profile);

    return json_array_size(sets) == 0 || dc_profile_choose(sets, mode, NULL) ? mode : NULL;
}

/* Return the required volume mode, or NULL to use the StorageProfile's preference. */
static const char *choose_mode(const json_t *dv, const struct dc_dv_defaults *d)
{
    const char *given = dc_json_text_or_empty(dv, "spec.storage.volumeMode");

    if (given[0] && strcmp(given, "FromStorageProfile") != 0)
        return given;
    if (dc_json_text_is(dv, "spec.contentType", "archive"))
        return "Filesystem";
    return given[0] || d->uses_profile_mode ? NULL : find_cloned_mode(d);
}

bool dc_dv_lacks_class(const json_t *dv, const struct dc_dv_defaults *d)
{
    const json_t *storage = dc_json_at(dv, "spec.storage");
    const char *class_name = dc_json_str(storage, "storageClassName");

    /* An empty name explicitly requests no StorageClass. */
    if (!storage || d->storage.class || (class_name && !class_name[0]))
        return false;
    return !choose_mode(dv, d) || json_array_size(json_object_get(storage, "accessModes")) == 0;
}

bool dc_dv_guesses_modes(const json_t *dv, const struct dc_dv_defaults *d)
{
    const json_t *storage = dc_json_at(dv, "spec.storage");
    dc_autojson json_t *sets = dc_profile_get_property_sets(
        d->storage.class, d->storage.csi_drivers, d->storage.profile);

    return storage && d->storage.class &&
           json_array_size(json_object_get(storage, "accessModes")) == 0 &&
           !dc_profile_choose(sets, choose_mode(dv, d), NULL);
}

json_t *dc_dv_storage_spec_make(const json_t *dv, const struct dc_dv_defaults *d)
{
    const json_t *storage = dc_json_at(dv, "spec.storage");
    const char *class_name = dc_json_str(storage, "storageClassName");
    const char *mode = choose_mode(dv, d);
    json_t *access = json_object_get(storage, "accessModes");
    dc_autojson json_t *sets = dc_profile_get_property_sets(
        d->storage.class, d->storage.csi_drivers, d->storage.profile);
    const json_t *set = dc_profile_choose(sets, mode, json_array_get(access, 0));

    if (!set)
        set = dc_profile_choose(sets, mode, NULL);
    if (!class_name && d->storage.class_name[0])
        class_name = d->storage.class_name;
    if (!mode)
        mode = set ? dc_json_text_or_empty(set, "volumeMode") : "Filesystem";
    if (json_array_size(access) == 0)
        access = json_object_get(set, "accessModes");
    json_t *resources =
        json_pack("{sO* s{so}}", "limits", dc_json_at(storage, "resources.limits"), "requests",
                  "storage", make_size(dv, d, strcmp(mode, "Block") == 0));

    return json_pack(
        "{so ss ss* sO* so}", "accessModes",
        access ? json_incref(access) : json_pack("[s]", "ReadWriteOnce"), "volumeMode", mode,
        "storageClassName", class_name, "volumeAttributesClassName",
        json_object_get(storage, "volumeAttributesClassName"), "resources", resources);
}
