// SPDX-License-Identifier: Apache-2.0
/* exports/reader/substitute_classes.c - finds the StorageClasses that can stand in for none. */
#include "exports/reader/substitute_classes.h"

#include "runtime/storage/traits.h"
#include "shared/volumes/scratch_class.h"

bool dc_ex_needs_substitute_class(struct dc_view *v, const json_t *claim)
{
    const json_t *class = dc_class_of(v, claim);

    return !class || dc_class_is_static(class);
}

/*
 * Drivers copy parameters such as the pool or the cluster into a PV's attributes, and often
 * cannot restore a snapshot elsewhere.
 */
static bool contradicts_volume(const json_t *class, const json_t *volume)
{
    const char *key;
    json_t *value;

    json_object_foreach (dc_json_at(volume, "spec.csi.volumeAttributes"), key, value) {
        const json_t *parameter = json_object_get(json_object_get(class, "parameters"), key);

        if (parameter && !json_equal(parameter, value))
            return true;
    }
    return false;
}

const json_t *dc_ex_list_substitute_classes(struct dc_view *v, const char *driver,
                                            const json_t *volume)
{
    const struct dc_scratch_source source = {
        .driver = driver, .volume = volume, .target_class = "", .is_snapshot = true};
    const json_t *usable = dc_scratch_classes(v, &source);
    json_t *classes = json_array(), *class;
    size_t i, n_similar = 0;

    json_array_foreach (usable, i, class)
        if (dc_lookup_class_traits(v, class).snapshots_restorable != DC_TRAIT_NO)
            (void)json_array_insert(classes,
                                    contradicts_volume(class, volume) ? json_array_size(classes)
                                                                      : n_similar++,
                                    class);
    return dc_view_hold(v, classes);
}
