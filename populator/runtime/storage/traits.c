// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/traits.c - applies annotations and parameters to the traits of a driver.
 */
#include "runtime/storage/traits.h"

#include <limits.h>
#include <string.h>
#include <strings.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "kube/object.h"
#include "runtime/storage/volume_node.h"

static unsigned find_access_mode(const char *word, size_t length)
{
    static const struct {
        const char *name;
        enum dc_access_mode mode;
    } modes[] = {{"ReadWriteOnce", DC_RWO},    {"RWO", DC_RWO},
                 {"ReadWriteOncePod", DC_RWO}, {"RWOP", DC_RWO},
                 {"ReadOnlyMany", DC_ROX},     {"ROX", DC_ROX},
                 {"ReadWriteMany", DC_RWX},    {"RWX", DC_RWX}};

    for (size_t i = 0; i < DC_LEN(modes); i++)
        if (strlen(modes[i].name) == length && strncasecmp(word, modes[i].name, length) == 0)
            return modes[i].mode;
    return 0;
}

unsigned dc_parse_access_modes(const char *list)
{
    static const char separators[] = ", \t\r\n[]\"";
    const char *word = list ? list + strspn(list, separators) : "";
    unsigned modes = 0;

    while (word[0]) {
        const size_t length = strcspn(word, separators);
        const unsigned mode = find_access_mode(word, length);

        if (mode == 0)
            return 0;
        modes |= mode;
        word += length + strspn(word + length, separators);
    }
    return modes;
}

static void override_trait(const json_t *object, const char *annotation, enum dc_trait *trait)
{
    if (dc_annotation_equals(object, annotation, "true"))
        *trait = DC_TRAIT_YES;
    if (dc_annotation_equals(object, annotation, "false"))
        *trait = DC_TRAIT_NO;
}

static void override_volumes(const json_t *object, struct dc_storage_traits *t)
{
    const unsigned modes =
        dc_parse_access_modes(dc_json_annotation(object, DC_ANNOTATION_ACCESS_MODES));

    t->detach_stops_writes = dc_get_bool_annotation(object, DC_ANNOTATION_DETACH_STOPS_WRITES,
                                                    t->detach_stops_writes);
    override_trait(object, DC_ANNOTATION_SAFE_DUPLICATES, &t->safe_duplicates);
    override_trait(object, DC_ANNOTATION_SAFE_DIRECT_MODE, &t->safe_direct_mode);
    override_trait(object, DC_ANNOTATION_ZERO_BEYOND_IMAGE, &t->zero_beyond_image);
    if (dc_annotation_equals(object, DC_ANNOTATION_OUTLIVES_NODES, "true"))
        t->lifetime = DC_OUTLIVES_NODES;
    if (dc_annotation_equals(object, DC_ANNOTATION_OUTLIVES_NODES, "false"))
        t->lifetime = DC_LOST_WITH_NODE;
    if (dc_annotation_equals(object, DC_ANNOTATION_ZEROED, "true"))
        t->new_space = DC_SPACE_ZEROS;
    if (dc_annotation_equals(object, DC_ANNOTATION_ZEROED, "false") &&
        t->new_space == DC_SPACE_ZEROS)
        t->new_space = DC_SPACE_UNKNOWN;
    /* oldData is a StorageClass parameter of decant-csi. */
    if (dc_annotation_equals(object, DC_ANNOTATION_ZEROED, "false") ||
        dc_parameter_is_on(dc_class_parameter(object, "oldData")))
        t->clones_end_in_zeros = false;
    if (modes != 0)
        t->block_modes = t->filesystem_modes = modes;
}

bool dc_get_declared_snapshot_limit(const json_t *object, unsigned *ret)
{
    const char *limit = dc_json_annotation(object, DC_ANNOTATION_MAX_SNAPSHOTS);
    uint64_t count;

    if (!limit || !dc_parse_u64(limit, &count) || count > UINT_MAX)
        return false;
    *ret = (unsigned)count;
    return true;
}

const char *dc_trait_name(enum dc_trait trait)
{
    static const char *const names[] = {
        [DC_TRAIT_UNKNOWN] = "unknown", [DC_TRAIT_NO] = "false", [DC_TRAIT_YES] = "true"};

    return names[trait];
}

const char *dc_exactness_name(enum dc_exactness exactness)
{
    static const char *const names[] = {[DC_EXACTNESS_UNKNOWN] = "unknown",
                                        [DC_EXACT] = "true",
                                        [DC_EXACT_WHEN_READ_ONLY] = "read-only",
                                        [DC_LOSSY] = "false"};

    return names[exactness];
}

/*
 * Applies the exact-restores annotation. "false" describes only writable restores. Unless more
 * is known, mounting the snapshot read-only is then preferred, but does not count as exact.
 */
static void override_exactness(const json_t *object, struct dc_storage_traits *t)
{
    if (dc_annotation_equals(object, DC_ANNOTATION_EXACT_RESTORES, "true"))
        t->exact_restores = DC_EXACT;
    if (dc_annotation_equals(object, DC_ANNOTATION_EXACT_RESTORES, "false") &&
        (t->exact_restores == DC_EXACT || t->exact_restores == DC_EXACTNESS_UNKNOWN)) {
        t->exact_restores = DC_LOSSY;
        t->read_only_views = DC_TRAIT_YES;
    }
    override_trait(object, DC_ANNOTATION_READ_ONLY_VIEWS, &t->read_only_views);
    if (dc_annotation_equals(object, DC_ANNOTATION_EXACT_RESTORES, "read-only")) {
        t->exact_restores = DC_EXACT_WHEN_READ_ONLY;
        t->read_only_views = DC_TRAIT_YES;
    }
    if (t->exact_restores == DC_EXACT_WHEN_READ_ONLY && t->read_only_views == DC_TRAIT_NO)
        t->exact_restores = DC_LOSSY;
    override_trait(object, DC_ANNOTATION_EXACT_CLONES, &t->exact_clones);
}

static void override_snapshots(const json_t *object, struct dc_storage_traits *t)
{
    (void)dc_get_declared_snapshot_limit(object, &t->max_snapshots);
    t->snapshots_cross_zones = dc_get_bool_annotation(
        object, DC_ANNOTATION_SNAPSHOTS_CROSS_ZONES, t->snapshots_cross_zones);
    t->snapshots_outlive_volume = dc_get_bool_annotation(
        object, DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME, t->snapshots_outlive_volume);
    if (t->snapshots_outlive_volume)
        t->dependent_snapshots = NULL;
    else if (!t->dependent_snapshots &&
             dc_annotation_equals(object, DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME, "false"))
        t->dependent_snapshots = "";
    t->restores_at_once = !dc_get_bool_annotation(object, DC_ANNOTATION_BACKGROUND_RESTORES,
                                                  !t->restores_at_once);
    t->restores_slowly =
        dc_get_bool_annotation(object, DC_ANNOTATION_SLOW_RESTORES, t->restores_slowly);
    /* If snapshots are known to outlive their volume, they can evidently be restored. */
    if (t->snapshots_outlive_volume && t->snapshots_restorable == DC_TRAIT_UNKNOWN)
        t->snapshots_restorable = DC_TRAIT_YES;
    override_trait(object, DC_ANNOTATION_SNAPSHOTS_RESTORABLE, &t->snapshots_restorable);
    override_trait(object, DC_ANNOTATION_SNAPSHOTS_ATOMIC, &t->snapshots_atomic);
    override_trait(object, DC_ANNOTATION_CHANGED_BLOCK_TRACKING, &t->changed_block_tracking);
}

/* "tags" adds a need for the namespace. It does not deny that there are separate keys. */
static void override_tenancy(const json_t *object, struct dc_storage_traits *t)
{
    if (dc_annotation_equals(object, DC_ANNOTATION_PER_TENANT, "true"))
        t->tenancy = DC_TENANCY_KEYS;
    if (dc_annotation_equals(object, DC_ANNOTATION_PER_TENANT, "tags") &&
        t->tenancy == DC_TENANCY_NONE)
        t->tenancy = DC_TENANCY_NAMESPACE;
    if (dc_annotation_equals(object, DC_ANNOTATION_PER_TENANT, "false"))
        t->tenancy = DC_TENANCY_NONE;
}

/* Parameters can show that a driver needs the namespace, but not that it does not. */
static void apply_tenancy_parameters(const json_t *class, struct dc_storage_traits *t)
{
    const enum dc_tenancy detected = dc_detect_tenancy(class);

    if (detected > t->tenancy)
        t->tenancy = detected;
}

static enum dc_declared_mode parse_fill_mode(const json_t *object)
{
    if (dc_annotation_equals(object, DC_ANNOTATION_FILL_MODE, "worker"))
        return DC_DECLARED_WORKER;
    return dc_annotation_equals(object, DC_ANNOTATION_FILL_MODE, "direct")
               ? DC_DECLARED_DIRECT
               : DC_DECLARED_NO_MODE;
}

/*
 * Any PV can reference any StorageClass. So every class can choose worker pods, but only the
 * driver's own class can choose agents. A CSIDriver cannot choose them for a class that has
 * failed its test.
 */
static enum dc_declared_mode judge_fill_mode(const char *driver, const json_t *class,
                                             const json_t *csi_drivers)
{
    const enum dc_declared_mode of_class = parse_fill_mode(class);
    const enum dc_declared_mode of_driver =
        parse_fill_mode(dc_json_find(csi_drivers, "metadata.name", driver));

    if (of_class == DC_DECLARED_WORKER ||
        (of_class == DC_DECLARED_DIRECT && dc_json_text_is(class, "provisioner", driver)))
        return of_class;
    if (of_driver == DC_DECLARED_DIRECT &&
        dc_annotation_equals(class, DC_ANNOTATION_SAFE_DIRECT_MODE, "false"))
        return DC_DECLARED_NO_MODE;
    return of_driver;
}

static void apply_sharing_parameters(const json_t *class, struct dc_storage_traits *t)
{
    const char *shares = dc_class_parameter(class, "maxShares");
    const char *type = dc_class_parameter(class, "type");
    uint64_t count;

    if (t->needs_max_shares && !(shares && dc_parse_u64(shares, &count) && count >= 2))
        t->block_modes = DC_RWO;
    if (t->has_hyperdisks && type && strcasestr(type, "hyperdisk"))
        t->block_modes = t->filesystem_modes = 0;
}

static bool has_parameter(const json_t *class, const char *name, const char *value)
{
    const char *actual = dc_class_parameter(class, name);

    return actual && strcasecmp(actual, value) == 0;
}

static void apply_snapshot_parameters(const json_t *class, struct dc_storage_traits *t)
{
    if (t->thin_parameter.name &&
        !has_parameter(class, t->thin_parameter.name, t->thin_parameter.value))
        t->snapshots_restorable = class ? DC_TRAIT_NO : DC_TRAIT_UNKNOWN;
    /* With this parameter, ceph-csi makes a full clone in place of a view. */
    if (has_parameter(class, "backingSnapshot", "false"))
        t->read_only_views = DC_TRAIT_NO;
    /*
     * An SMB share takes its owners and modes from the mount options, so it has none to lose.
     */
    if (strcmp(t->driver, "file.csi.azure.com") == 0 && has_parameter(class, "protocol", "nfs"))
        t->exact_restores = DC_LOSSY;
}

/* What a PV, or else its StorageClass, shows about a volume. */
struct volume_facts {
    const char *driver, *encrypted;
    bool is_block;
    /* The volume is a block device with a file system, instead of a directory on a server. */
    bool is_formatted_disk;
};

/*
 * Snapshots of a block device are taken below the file system, so they keep all file metadata.
 */
static void apply_disk_traits(struct dc_storage_traits *t)
{
    t->exact_restores = DC_EXACT;
    t->read_only_views = DC_TRAIT_NO;
}

/* `object` is a CSIDriver or a StorageClass. */
static void apply_annotations(const json_t *object, bool is_block, struct dc_storage_traits *t)
{
    override_volumes(object, t);
    override_tenancy(object, t);
    override_snapshots(object, t);
    if (!is_block)
        override_exactness(object, t);
}

const json_t *dc_find_csi_driver(const json_t *class, const json_t *csi_drivers)
{
    return dc_json_find(csi_drivers, "metadata.name",
                        dc_json_text_or_empty(class, "provisioner"));
}

static struct dc_storage_traits resolve_traits(struct volume_facts volume, const json_t *class,
                                               const json_t *csi_drivers)
{
    struct dc_storage_traits traits = *dc_driver_traits(volume.driver);
    const json_t *csi_driver = dc_json_find(csi_drivers, "metadata.name", volume.driver);

    if (csi_driver)
        apply_annotations(csi_driver, volume.is_block, &traits);
    /* Zeros on the device decrypt to noise, and the LUKS header shifts the offsets. */
    if (traits.encrypts_with_luks && dc_parameter_is_on(volume.encrypted)) {
        traits.new_space = DC_SPACE_ERASED;
        traits.changed_block_tracking = DC_TRAIT_UNKNOWN;
    }
    if (volume.is_block ||
        (volume.is_formatted_disk && traits.exact_restores == DC_EXACTNESS_UNKNOWN))
        apply_disk_traits(&traits);
    apply_sharing_parameters(class, &traits);
    apply_snapshot_parameters(class, &traits);
    apply_tenancy_parameters(class, &traits);
    apply_annotations(class, volume.is_block, &traits);
    /* Nothing is provisioned for a class of static PVs. */
    if (dc_class_is_static(class))
        traits.tenancy = DC_TENANCY_NONE;
    traits.fill_mode = judge_fill_mode(volume.driver, class, csi_drivers);
    return traits;
}

static bool is_disk_file_system(const char *type)
{
    static const char *const types[] = {"ext2", "ext3", "ext4", "xfs", "btrfs"};

    return type && dc_strings_contain(types, DC_LEN(types), type);
}

bool dc_class_formats_disks(const json_t *class)
{
    return is_disk_file_system(dc_class_parameter(class, "csi.storage.k8s.io/fstype")) ||
           is_disk_file_system(dc_class_parameter(class, "fstype"));
}

struct dc_storage_traits dc_former_volume_traits(const char *driver, bool block,
                                                 const json_t *class, const json_t *csi_drivers)
{
    const json_t *own = dc_json_text_is(class, "provisioner", driver) ? class : NULL;
    const struct volume_facts facts = {.driver = driver,
                                       .encrypted = dc_class_parameter(own, "encrypted"),
                                       .is_block = block,
                                       .is_formatted_disk = dc_class_formats_disks(own)};
    struct dc_storage_traits traits = resolve_traits(facts, own, csi_drivers);

    traits.fill_mode = judge_fill_mode(driver, class, csi_drivers);
    return traits;
}

struct dc_storage_traits dc_class_traits(const json_t *class, const json_t *csi_drivers)
{
    const struct volume_facts facts = {.driver = dc_json_text_or_empty(class, "provisioner"),
                                       .encrypted = dc_class_parameter(class, "encrypted"),
                                       .is_formatted_disk = dc_class_formats_disks(class)};

    return resolve_traits(facts, class, csi_drivers);
}

/*
 * external-provisioner's --default-fstype also gives file shares an fsType, so a volume that
 * names a share, or that several nodes can write, does not count.
 */
static bool is_formatted_disk(const json_t *volume)
{
    static const char *const share_attributes[] = {"server", "share", "shareName",
                                                   "subvolumePath"};
    const json_t *mode;
    size_t i;

    for (i = 0; i < DC_LEN(share_attributes); i++)
        if (json_object_get(dc_json_at(volume, "spec.csi.volumeAttributes"),
                            share_attributes[i]))
            return false;
    json_array_foreach (dc_json_at(volume, "spec.accessModes"), i, mode)
        if (dc_parse_access_modes(json_string_value(mode)) == DC_RWX)
            return false;
    return is_disk_file_system(dc_json_str(volume, "spec.csi.fsType"));
}

/* vSphere's CSI driver also manages in-tree volumes that have no StorageClass. */
static const char *find_provisioner(const json_t *volume, const json_t *class)
{
    return dc_json_at(volume, "spec.vsphereVolume")
               ? "kubernetes.io/vsphere-volume"
               : dc_json_text_or_empty(class, "provisioner");
}

const char *dc_find_volume_manager(const json_t *volume)
{
    static const struct {
        const char *type, *provisioner;
    } in_tree[] = {{"awsElasticBlockStore", "kubernetes.io/aws-ebs"},
                   {"azureDisk", "kubernetes.io/azure-disk"},
                   {"azureFile", "kubernetes.io/azure-file"},
                   {"cinder", "kubernetes.io/cinder"},
                   {"gcePersistentDisk", "kubernetes.io/gce-pd"},
                   {"portworxVolume", "kubernetes.io/portworx-volume"},
                   {"vsphereVolume", "kubernetes.io/vsphere-volume"}};
    const json_t *spec = json_object_get(volume, "spec");
    const char *provisioner = dc_json_annotation(volume, DC_ANNOTATION_PROVISIONED_BY);

    for (size_t i = 0; i < DC_LEN(in_tree); i++)
        if (json_object_get(spec, in_tree[i].type))
            return in_tree[i].provisioner;
    if (json_object_get(spec, "hostPath") || json_object_get(spec, "local") ||
        json_object_get(spec, "nfs"))
        return provisioner ? provisioner : "";
    return dc_json_str(spec, "csi.driver");
}

/*
 * Any PV can reference any StorageClass, and a class can be replaced. So every class can forbid
 * duplicates, but only the driver's own class, or a class of static PVs, can allow them.
 */
static enum dc_trait judge_duplicates(const json_t *volume, const json_t *class,
                                      const json_t *csi_drivers)
{
    const char *manager = dc_find_volume_manager(volume);
    enum dc_trait declared = DC_TRAIT_UNKNOWN;

    override_trait(class, DC_ANNOTATION_SAFE_DUPLICATES, &declared);
    if (declared == DC_TRAIT_NO)
        return DC_TRAIT_NO;
    if (!manager)
        return DC_TRAIT_UNKNOWN;
    if (!manager[0])
        return DC_TRAIT_YES;
    const enum dc_trait known =
        dc_former_volume_traits(manager, false, class, csi_drivers).safe_duplicates;

    return known == DC_TRAIT_UNKNOWN && dc_class_is_static(class) ? declared : known;
}

struct dc_storage_traits dc_volume_traits(const json_t *volume, const json_t *class,
                                          const json_t *csi_drivers)
{
    const char *driver = dc_json_str(volume, "spec.csi.driver");
    const struct volume_facts facts = {
        .driver = driver ? driver : find_provisioner(volume, class),
        .encrypted = dc_json_str(volume, "spec.csi.volumeAttributes.encrypted"),
        .is_block = dc_json_text_is(volume, "spec.volumeMode", "Block"),
        .is_formatted_disk = is_formatted_disk(volume)};
    struct dc_storage_traits traits = resolve_traits(facts, class, csi_drivers);

    traits.safe_duplicates = judge_duplicates(volume, class, csi_drivers);
    if (traits.lifetime == DC_LIFETIME_UNKNOWN && dc_volume_selects_nodes_by_name(volume))
        traits.lifetime = DC_LOST_WITH_NODE;
    /*
     * The PV's own StorageClass is gone, and may have declared that snapshots need their
     * volume.
     */
    if (driver && dc_json_str(volume, "spec.storageClassName") &&
        !dc_json_text_is(class, "provisioner", driver))
        traits.snapshots_outlive_volume = false;
    /* A StorageClass of another driver has shown nothing about this one. */
    if (traits.changed_block_tracking == DC_TRAIT_YES &&
        !dc_json_text_is(class, "provisioner", facts.driver))
        traits.changed_block_tracking =
            resolve_traits(facts, NULL, csi_drivers).changed_block_tracking;
    return traits;
}
