// SPDX-License-Identifier: Apache-2.0
/* cli/doctor/storage_traits.c - shows and validates the storage traits of a StorageClass. */
#include "cli/doctor/storage_traits.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "base/text/text_list.h"
#include "kube/object.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/traits.h"

static const char *const trait_keys[] = {DC_ANNOTATION_OUTLIVES_NODES,
                                         DC_ANNOTATION_DETACH_STOPS_WRITES,
                                         DC_ANNOTATION_SNAPSHOTS_CROSS_ZONES,
                                         DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME,
                                         DC_ANNOTATION_MAX_SNAPSHOTS,
                                         DC_ANNOTATION_ACCESS_MODES,
                                         DC_ANNOTATION_EXACT_RESTORES,
                                         DC_ANNOTATION_SNAPSHOTS_RESTORABLE,
                                         DC_ANNOTATION_SNAPSHOTS_ATOMIC,
                                         DC_ANNOTATION_CHANGED_BLOCK_TRACKING,
                                         DC_ANNOTATION_READ_ONLY_VIEWS,
                                         DC_ANNOTATION_EXACT_CLONES,
                                         DC_ANNOTATION_SLOW_RESTORES,
                                         DC_ANNOTATION_SAFE_DUPLICATES,
                                         DC_ANNOTATION_ZEROED,
                                         DC_ANNOTATION_BACKGROUND_RESTORES,
                                         DC_ANNOTATION_SAFE_DIRECT_MODE,
                                         DC_ANNOTATION_FILL_MODE,
                                         DC_ANNOTATION_PER_TENANT,
                                         DC_ANNOTATION_ZERO_BEYOND_IMAGE,
                                         DC_ANNOTATION_PRIVATE};

/* Describe the valid values of an annotation. Returns NULL if it is already set to one. */
static const char *describe_expected_value(const json_t *object, const char *key,
                                           bool is_on_driver)
{
    unsigned limit;

    if (strcmp(key, DC_ANNOTATION_MAX_SNAPSHOTS) == 0)
        return dc_get_declared_snapshot_limit(object, &limit) ? NULL
                                                              : "a number, or 0 for no limit";
    if (strcmp(key, DC_ANNOTATION_ACCESS_MODES) == 0)
        return dc_parse_access_modes(dc_json_annotation(object, key))
                   ? NULL
                   : "a list such as ReadWriteOnce,ReadOnlyMany";
    if (strcmp(key, DC_ANNOTATION_FILL_MODE) == 0)
        return dc_annotation_equals(object, key, "direct") ||
                       dc_annotation_equals(object, key, "worker")
                   ? NULL
                   : "direct or worker";
    /* Only a StorageClass can declare that its volumes share storage. */
    if (is_on_driver && strcmp(key, DC_ANNOTATION_PRIVATE) == 0)
        return dc_annotation_equals(object, key, "true") ? NULL : "true";
    if (dc_annotation_equals(object, key, "true") || dc_annotation_equals(object, key, "false"))
        return NULL;
    if (strcmp(key, DC_ANNOTATION_EXACT_RESTORES) == 0)
        return dc_annotation_equals(object, key, "read-only") ? NULL
                                                              : "true, false or read-only";
    if (strcmp(key, DC_ANNOTATION_PER_TENANT) == 0)
        return dc_annotation_equals(object, key, "tags") ? NULL : "true, false or tags";
    return "true or false";
}

static bool is_known_annotation(const char *key, bool is_on_driver)
{
    return dc_strings_contain(trait_keys, DC_LEN(trait_keys), key) ||
           (is_on_driver && strcmp(key, DC_ANNOTATION_BUNDLE) == 0);
}

static void check_annotation_names(const char *kind, const json_t *object,
                                   struct cli_findings *f)
{
    const bool is_driver = strcmp(kind, "CSIDriver") == 0;
    const char *key;
    json_t *value;

    json_object_foreach (dc_json_at(object, "metadata.annotations"), key, value)
        if (dc_starts_with(key, DC_PREFIX) && !is_known_annotation(key, is_driver))
            cli_add_finding(f, CLI_NOTE, "drivers",
                            "correct or remove the annotation; see "
                            "deploy/docs/reference/storage.md#storageclass-annotations",
                            "%s %s: %s is not a known %s annotation, so Decant ignores it",
                            kind, dc_name(object), key, kind);
}

void cli_check_trait_annotations(const char *kind, const json_t *object, struct cli_findings *f)
{
    check_annotation_names(kind, object, f);
    for (size_t i = 0; i < DC_LEN(trait_keys); i++) {
        const char *value = dc_json_annotation(object, trait_keys[i]);
        const char *expected =
            describe_expected_value(object, trait_keys[i], strcmp(kind, "CSIDriver") == 0);

        if (value && expected)
            cli_add_finding(f, CLI_NOTE, "drivers", "correct or remove the annotation",
                            "%s %s: %s is \"%.40s\"; expected %s", kind, dc_name(object),
                            trait_keys[i], value, expected);
    }
}

static bool is_valid_on_driver(const json_t *class, const char *key)
{
    return dc_strings_contain(trait_keys, DC_LEN(trait_keys), key) &&
           !describe_expected_value(class, key, true);
}

/* Returns a new object. */
static json_t *merge_traits(const json_t *class, const json_t *advice, const json_t *csi_driver)
{
    json_t *annotations = json_object();
    const char *key;
    json_t *value;
    size_t i;

    /* Where both declare a trait, the StorageClass is an exception to the driver's rule. */
    json_object_foreach (dc_json_at(class, "metadata.annotations"), key, value)
        if (!dc_json_annotation(csi_driver, key))
            (void)json_object_set(annotations, key, value);
    json_array_foreach (advice, i, value)
        if (dc_json_bool(value, "measured"))
            (void)json_object_set(annotations, dc_json_str(value, "annotation"),
                                  json_object_get(value, "value"));
    return annotations;
}

json_t *cli_select_driver_annotations(const json_t *tested_class, const json_t *advice,
                                      const json_t *csi_driver)
{
    dc_autojson json_t *annotations =
        csi_driver ? merge_traits(tested_class, advice, csi_driver) : json_object();
    dc_autojson json_t *class = json_pack("{s{sO}}", "metadata", "annotations", annotations);
    json_t *selected = json_object();
    const char *key;
    json_t *value;

    json_object_foreach (annotations, key, value)
        if (is_valid_on_driver(class, key) &&
            !dc_annotation_equals(csi_driver, key, json_string_value(value)))
            (void)json_object_set(selected, key, value);
    return selected;
}

struct trait {
    const char *name, *value;
    /* Whether the value differs from that of an unknown driver. */
    bool is_set;
    const char *source, *annotation;
};

static struct trait make_trait(const char *annotation, enum dc_trait value)
{
    return (struct trait){annotation + strlen(DC_PREFIX), dc_trait_name(value),
                          value != DC_TRAIT_UNKNOWN, NULL, annotation};
}

/* Whether the trait has its value from this object's annotation. */
static bool is_declared_by(const json_t *object, const struct trait *trait)
{
    if (!trait->annotation)
        return false;
    /* Other evidence can overrule these two. */
    if (strcmp(trait->annotation, DC_ANNOTATION_PER_TENANT) == 0 ||
        strcmp(trait->annotation, DC_ANNOTATION_FILL_MODE) == 0)
        return dc_annotation_equals(object, trait->annotation, trait->value);
    return !describe_expected_value(object, trait->annotation, false);
}

static json_t *describe_source(const json_t *class, const json_t *csi_driver,
                               const struct trait *trait, const char *driver_source)
{
    if (is_declared_by(class, trait))
        return json_sprintf("annotation %s", trait->annotation);
    if (is_declared_by(csi_driver, trait))
        return json_sprintf("annotation %s of the CSIDriver", trait->annotation);
    if (trait->source)
        return json_string(trait->source);
    return json_string(trait->is_set && driver_source ? driver_source : "default");
}

static const char *format_bool(bool value)
{
    return value ? "true" : "false";
}

json_t *cli_describe_traits(const json_t *class, const json_t *csi_drivers)
{
    static const char *const lifetimes[] = {[DC_LIFETIME_UNKNOWN] = "unknown",
                                            [DC_OUTLIVES_NODES] = "true",
                                            [DC_LOST_WITH_NODE] = "false"};
    static const char *const spaces[] = {[DC_SPACE_UNKNOWN] = "unknown",
                                         [DC_SPACE_ERASED] = "erased",
                                         [DC_SPACE_ZEROS] = "zeros"};
    static const char *const tenancies[] = {[DC_TENANCY_NONE] = "false",
                                            [DC_TENANCY_NAMESPACE] = "tags",
                                            [DC_TENANCY_KEYS] = "true"};
    static const char *const fill_modes[] = {[DC_DECLARED_NO_MODE] = "unset",
                                             [DC_DECLARED_WORKER] = "worker",
                                             [DC_DECLARED_DIRECT] = "direct"};
    /* Indexed by the bits of enum dc_access_mode. */
    static const char *const modes[] = {"unknown", "RWO",     "ROX",     "RWO,ROX",
                                        "RWX",     "RWO,RWX", "ROX,RWX", "RWO,ROX,RWX"};
    const struct dc_storage_traits t = dc_class_traits(class, csi_drivers);
    const json_t *csi_driver = dc_find_csi_driver(class, csi_drivers);
    json_t *items = json_array();
    char limit[16] = "none";

    if (t.max_snapshots > 0)
        (void)snprintf(limit, sizeof limit, "%u", t.max_snapshots);
    const struct trait traits[] = {
        {"outlives-nodes", lifetimes[t.lifetime], t.lifetime != DC_LIFETIME_UNKNOWN,
         t.sources.lifetime, DC_ANNOTATION_OUTLIVES_NODES},
        {"detach-stops-writes", format_bool(t.detach_stops_writes), t.detach_stops_writes, NULL,
         DC_ANNOTATION_DETACH_STOPS_WRITES},
        {"new-space", spaces[t.new_space], t.new_space != DC_SPACE_UNKNOWN, t.sources.new_space,
         DC_ANNOTATION_ZEROED},
        {"block-access-modes", modes[t.block_modes], t.block_modes != 0, t.sources.modes,
         DC_ANNOTATION_ACCESS_MODES},
        {"filesystem-access-modes", modes[t.filesystem_modes], t.filesystem_modes != 0,
         t.sources.modes, DC_ANNOTATION_ACCESS_MODES},
        {"snapshots-cross-zones", format_bool(t.snapshots_cross_zones), t.snapshots_cross_zones,
         t.sources.cross_zones, DC_ANNOTATION_SNAPSHOTS_CROSS_ZONES},
        {"snapshots-outlive-volume", format_bool(t.snapshots_outlive_volume),
         t.snapshots_outlive_volume, t.sources.outlive_volume,
         DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME},
        {"max-snapshots", limit, t.max_snapshots > 0, t.sources.max_snapshots,
         DC_ANNOTATION_MAX_SNAPSHOTS},
        {"background-restores", format_bool(!t.restores_at_once), t.restores_at_once,
         t.sources.restores, DC_ANNOTATION_BACKGROUND_RESTORES},
        {"same-size-restores", format_bool(t.restores_same_size), t.restores_same_size,
         t.sources.restores, NULL},
        {"exact-restores", dc_exactness_name(t.exact_restores),
         t.exact_restores != DC_EXACTNESS_UNKNOWN, t.sources.exactness,
         DC_ANNOTATION_EXACT_RESTORES},
        make_trait(DC_ANNOTATION_EXACT_CLONES, t.exact_clones),
        make_trait(DC_ANNOTATION_READ_ONLY_VIEWS, t.read_only_views),
        make_trait(DC_ANNOTATION_SNAPSHOTS_RESTORABLE, t.snapshots_restorable),
        make_trait(DC_ANNOTATION_SNAPSHOTS_ATOMIC, t.snapshots_atomic),
        make_trait(DC_ANNOTATION_CHANGED_BLOCK_TRACKING, t.changed_block_tracking),
        {"slow-restores", format_bool(t.restores_slowly), t.restores_slowly, NULL,
         DC_ANNOTATION_SLOW_RESTORES},
        make_trait(DC_ANNOTATION_SAFE_DIRECT_MODE, t.safe_direct_mode),
        {"safe-duplicate-pvs", dc_trait_name(t.safe_duplicates),
         t.safe_duplicates != DC_TRAIT_UNKNOWN, t.sources.duplicates,
         DC_ANNOTATION_SAFE_DUPLICATES},
        {"fill-mode", fill_modes[t.fill_mode], false, NULL, DC_ANNOTATION_FILL_MODE},
        {"provision-in-namespace", tenancies[t.tenancy], false,
         t.tenancy != DC_TENANCY_NONE ? "parameters of the StorageClass" : NULL,
         DC_ANNOTATION_PER_TENANT},
        {"zero-beyond-image", format_bool(t.zero_beyond_image != DC_TRAIT_NO), false, NULL,
         DC_ANNOTATION_ZERO_BEYOND_IMAGE},
    };

    for (size_t i = 0; i < DC_LEN(traits); i++)
        (void)json_array_append_new(
            items,
            json_pack("{ss ss so}", "trait", traits[i].name, "value", traits[i].value, "source",
                      describe_source(class, csi_driver, &traits[i], t.source)));
    return items;
}
