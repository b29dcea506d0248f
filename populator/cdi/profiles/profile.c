// SPDX-License-Identifier: Apache-2.0
/* profiles/profile.c - computes the StorageProfile of a StorageClass. */
#include "profiles/profiles.h"

#include <string.h>

#include "base/num.h"
#include "runtime/condition.h"
#include "runtime/ignored_settings.h"
#include "runtime/storage/drivers.h"
#include "runtime/storage/storage_class.h"
#include "runtime/storage/traits.h"

#define ANNOTATION_DEFAULT_SNAPSHOT_CLASS "snapshot.storage.kubernetes.io/is-default-class"

/* --- Volumes --- */

static const char *expand_access_mode(char letter)
{
    return letter == 'X' ? "ReadWriteMany" : letter == 'R' ? "ReadOnlyMany" : "ReadWriteOnce";
}

/*
 * Build claimPropertySets from pairs of letters, as in struct dc_profile_defaults. Omits modes
 * that the storage does not support.
 */
static json_t *make_claim_property_sets(const char *pairs,
                                        const struct dc_storage_traits *traits)
{
    json_t *sets = json_array();

    for (const char *m = pairs; m[0]; m += 2) {
        const unsigned possible = m[1] == 'b' ? traits->block_modes : traits->filesystem_modes;

        if (possible != 0 && !(possible & dc_parse_access_modes(expand_access_mode(m[0]))))
            continue;
        (void)json_array_append_new(sets, json_pack("{s[s] ss}", "accessModes",
                                                    expand_access_mode(m[0]), "volumeMode",
                                                    m[1] == 'b' ? "Block" : "Filesystem"));
    }
    return sets;
}

static bool declares_access_modes(const json_t *object)
{
    return dc_parse_access_modes(dc_json_annotation(object, DC_ANNOTATION_ACCESS_MODES)) != 0;
}

json_t *dc_profile_get_property_sets(const json_t *class, const json_t *csi_drivers,
                                     const json_t *profile)
{
    json_t *given = dc_json_at(profile, "spec.claimPropertySets");
    const struct dc_storage_traits traits = dc_class_traits(class, csi_drivers);
    const struct dc_profile_defaults *driver;

    if (json_array_size(given) > 0)
        return json_incref(given);
    (void)dc_find_profile_defaults(class, &driver);
    dc_autojson json_t *sets = make_claim_property_sets(driver ? driver->modes : "", &traits);
    if (json_array_size(sets) > 0 ||
        !(declares_access_modes(class) ||
          declares_access_modes(dc_find_csi_driver(class, csi_drivers))))
        return dc_steal(sets);
    /* None of the driver's defaults applies, so offer the modes from the annotation. */
    return make_claim_property_sets(driver && driver->modes[1] == 'b' ? "ObXbRb" : "OfXfRf",
                                    &traits);
}

static bool has_access_mode(const json_t *set, const json_t *wanted)
{
    const json_t *mode;
    size_t i;

    json_array_foreach (json_object_get(set, "accessModes"), i, mode)
        if (json_equal(mode, wanted))
            return true;
    return !wanted;
}

const json_t *dc_profile_choose(const json_t *sets, const char *volume_mode,
                                const json_t *access_mode)
{
    const json_t *set;
    size_t i;

    json_array_foreach (sets, i, set)
        if ((!volume_mode || dc_json_text_is(set, "volumeMode", volume_mode)) &&
            has_access_mode(set, access_mode))
            return set;
    return NULL;
}

uint64_t dc_profile_min_bytes(const json_t *class, const json_t *profile)
{
    const char *annotation = dc_json_annotation(profile, DC_CDI_ANNOTATION_MIN_SIZE);
    const struct dc_profile_defaults *driver;
    uint64_t bytes = 0;

    (void)dc_find_profile_defaults(class, &driver);
    if (!annotation && driver)
        annotation = driver->min_size;
    return annotation && dc_parse_quantity(annotation, &bytes) ? bytes : 0;
}

/* --- Clones and snapshots --- */

const char *dc_profile_strategy(const json_t *class, const json_t *profile)
{
    const char *given = dc_json_str(profile, "spec.cloneStrategy");
    const char *annotation = dc_json_annotation(class, DC_ANNOTATION_CLONE_STRATEGY);
    const struct dc_profile_defaults *driver;

    (void)dc_find_profile_defaults(class, &driver);
    return given ? given : annotation ? annotation : driver ? driver->clone : NULL;
}

const char *dc_clone_strategy(const json_t *class, const json_t *profile, const json_t *config)
{
    const char *override = dc_json_str(config, "status.cloneStrategyOverride");

    return override ? override : dc_profile_strategy(class, profile);
}

static bool is_default(const json_t *snapshot_class)
{
    const char *annotation =
        dc_json_annotation(snapshot_class, ANNOTATION_DEFAULT_SNAPSHOT_CLASS);

    return annotation && strcmp(annotation, "true") == 0;
}

bool dc_profile_prefers_snapshot_class(const json_t *class, const json_t *profile,
                                       const json_t *snapshot_class, const json_t *before)
{
    const char *given = dc_json_str(profile, "spec.snapshotClass");
    const char *name = dc_json_text_or_empty(snapshot_class, "metadata.name");

    if (!dc_json_text_is(snapshot_class, "driver", dc_json_text_or_empty(class, "provisioner")))
        return false;
    if (given)
        return strcmp(given, name) == 0;
    if (!before || is_default(snapshot_class) != is_default(before))
        return !before || is_default(snapshot_class);
    return strcmp(name, dc_json_text_or_empty(before, "metadata.name")) < 0;
}

/* --- The status --- */

static json_t *make_condition(const json_t *class, const json_t *profile, const char *now)
{
    static const struct {
        const char *reason, *message;
    } matches[] = {
        [DC_DRIVER_KNOWN] = {"RecognizedProvisioner",
                             "Decant knows the capabilities of this driver"},
        [DC_DRIVER_UNKNOWN] = {"UnrecognizedProvisioner",
                               "Decant does not know the capabilities of this driver. Set "
                               "spec.claimPropertySets"},
        [DC_DRIVER_PARAMETERS_UNKNOWN] =
            {"UnrecognizedStorageClassParameters",
             "Decant does not know the capabilities of this driver with these parameters. Set "
             "spec.claimPropertySets"},
    };
    const struct dc_profile_defaults *ignored;
    enum dc_driver_match match = dc_find_profile_defaults(class, &ignored);

    return dc_condition_make("Recognized", match == DC_DRIVER_KNOWN, matches[match].reason,
                             matches[match].message, dc_json_at(profile, "status.conditions"),
                             now);
}

/*
 * Choose the clone strategy to report. An explicit setting is shown unchanged; a default of
 * "snapshot" becomes "copy" without a VolumeSnapshotClass.
 */
static const char *choose_strategy(const json_t *class, const json_t *profile, bool snapshots)
{
    const char *strategy = dc_profile_strategy(class, profile);

    if (dc_json_str(profile, "spec.cloneStrategy") ||
        dc_json_annotation(class, DC_ANNOTATION_CLONE_STRATEGY))
        return strategy;
    if (!strategy)
        strategy = "snapshot";
    return strcmp(strategy, "snapshot") == 0 && !snapshots ? "copy" : strategy;
}

static const char *choose_format(const json_t *class, const json_t *profile, bool snapshots)
{
    const char *given = dc_json_str(profile, "spec.dataImportCronSourceFormat");
    const struct dc_profile_defaults *driver;

    (void)dc_find_profile_defaults(class, &driver);
    if (given)
        return given;
    return driver && driver->snapshots && snapshots ? "snapshot" : "pvc";
}

static void list_ignored(const json_t *profile, const json_t *config, bool snapshots,
                         struct dc_ignored *ret)
{
    const char *strategy = dc_json_str(profile, "spec.cloneStrategy");
    const char *override = dc_json_str(config, "status.cloneStrategyOverride");
    const char *least = dc_json_annotation(profile, DC_CDI_ANNOTATION_MIN_SIZE);
    uint64_t bytes;

    if (strategy && override && strcmp(strategy, override) != 0)
        dc_ignored_add(ret, "spec.", "cloneStrategy",
                       "spec.cloneStrategyOverride of the CDI object takes precedence");
    if (!snapshots && dc_is_set(dc_json_at(profile, "spec.snapshotClass")))
        dc_ignored_add(ret, "spec.", "snapshotClass",
                       "the driver has no VolumeSnapshotClass of that name");
    if (!snapshots && dc_json_text_is(profile, "spec.dataImportCronSourceFormat", "snapshot"))
        dc_ignored_add(ret, "spec.", "dataImportCronSourceFormat",
                       "there is no VolumeSnapshotClass for this StorageClass");
    if (least && least[0] && !dc_parse_quantity(least, &bytes))
        dc_ignored_add(ret, "the annotation ", DC_CDI_ANNOTATION_MIN_SIZE,
                       "expected a quantity such as 4Gi");
}

json_t *dc_profile_status_make(const json_t *class, const json_t *csi_drivers,
                               const json_t *profile, const json_t *config,
                               const char *snapshot_class, const char *now)
{
    bool snapshots = snapshot_class[0];
    struct dc_ignored ignored = {0};
    json_t *status = json_pack(
        "{ss ss so ss ss ss* s[o]}", "storageClass",
        dc_json_text_or_empty(class, "metadata.name"), "provisioner",
        dc_json_text_or_empty(class, "provisioner"), "claimPropertySets",
        dc_profile_get_property_sets(class, csi_drivers, profile), "cloneStrategy",
        choose_strategy(class, profile, snapshots), "dataImportCronSourceFormat",
        choose_format(class, profile, snapshots), "snapshotClass",
        snapshots ? snapshot_class : NULL, "conditions", make_condition(class, profile, now));

    list_ignored(profile, config, snapshots, &ignored);
    return dc_ignored_report(&ignored, status, profile, now);
}
