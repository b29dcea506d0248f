// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/traits.c - applies a StorageClass's annotations to the traits of its driver.
 */
#include "runtime/storage/traits.h"

#include <limits.h>
#include <string.h>
#include <strings.h>

#include "base/num.h"
#include "kube/object.h"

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

static void override_volumes(const json_t *class, struct dc_storage_traits *t)
{
    const unsigned modes =
        dc_parse_access_modes(dc_json_annotation(class, DC_ANNOTATION_ACCESS_MODES));

    t->detach_stops_writes = dc_get_bool_annotation(class, DC_ANNOTATION_DETACH_STOPS_WRITES,
                                                    t->detach_stops_writes);
    if (dc_annotation_equals(class, DC_ANNOTATION_OUTLIVES_NODES, "true"))
        t->lifetime = DC_OUTLIVES_NODES;
    if (dc_annotation_equals(class, DC_ANNOTATION_OUTLIVES_NODES, "false"))
        t->lifetime = DC_LOST_WITH_NODE;
    if (dc_annotation_equals(class, DC_ANNOTATION_ZEROED, "true"))
        t->new_space = DC_SPACE_ZEROS;
    if (dc_annotation_equals(class, DC_ANNOTATION_ZEROED, "false") &&
        t->new_space == DC_SPACE_ZEROS)
        t->new_space = DC_SPACE_UNKNOWN;
    /* oldData is a parameter of decant-csi. */
    if (dc_annotation_equals(class, DC_ANNOTATION_ZEROED, "false") ||
        dc_parameter_is_on(dc_class_parameter(class, "oldData")))
        t->clones_end_in_zeros = false;
    if (modes != 0)
        t->block_modes = t->filesystem_modes = modes;
}

bool dc_get_declared_snapshot_limit(const json_t *class, unsigned *ret)
{
    const char *limit = dc_json_annotation(class, DC_ANNOTATION_MAX_SNAPSHOTS);
    uint64_t count;

    if (!limit || !dc_parse_u64(limit, &count) || count > UINT_MAX)
        return false;
    *ret = (unsigned)count;
    return true;
}

static void override_snapshots(const json_t *class, struct dc_storage_traits *t)
{
    (void)dc_get_declared_snapshot_limit(class, &t->max_snapshots);
    t->snapshots_cross_zones = dc_get_bool_annotation(
        class, DC_ANNOTATION_SNAPSHOTS_CROSS_ZONES, t->snapshots_cross_zones);
    t->snapshots_outlive_volume = dc_get_bool_annotation(
        class, DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME, t->snapshots_outlive_volume);
    t->restores_at_once =
        !dc_get_bool_annotation(class, DC_ANNOTATION_BACKGROUND_RESTORES, !t->restores_at_once);
    t->restores_lose_metadata = !dc_get_bool_annotation(class, DC_ANNOTATION_EXACT_RESTORES,
                                                        !t->restores_lose_metadata);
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

static struct dc_storage_traits resolve_traits(const char *driver, const char *encrypted,
                                               const json_t *class)
{
    struct dc_storage_traits traits = *dc_driver_traits(driver);

    /* Zeros on the device decrypt to noise. */
    if (traits.encrypts_with_luks && dc_parameter_is_on(encrypted))
        traits.new_space = DC_SPACE_ERASED;
    apply_sharing_parameters(class, &traits);
    override_volumes(class, &traits);
    override_snapshots(class, &traits);
    return traits;
}

struct dc_storage_traits dc_class_traits(const json_t *class)
{
    return resolve_traits(dc_json_text_or_empty(class, "provisioner"),
                          dc_class_parameter(class, "encrypted"), class);
}

struct dc_storage_traits dc_volume_traits(const json_t *volume, const json_t *class)
{
    const char *driver = dc_json_str(volume, "spec.csi.driver");
    struct dc_storage_traits traits =
        resolve_traits(driver ? driver : dc_json_text_or_empty(class, "provisioner"),
                       dc_json_str(volume, "spec.csi.volumeAttributes.encrypted"), class);

    /*
     * The PV's own StorageClass is gone, and may have declared that snapshots need their
     * volume.
     */
    if (driver && dc_json_str(volume, "spec.storageClassName") &&
        !dc_json_text_is(class, "provisioner", driver))
        traits.snapshots_outlive_volume = false;
    return traits;
}
