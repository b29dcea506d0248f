// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/permitted_routes.c - combines the traits of a driver with the controller's
 * options.
 */
#include "shared/volumes/permitted_routes.h"

#include "runtime/storage/traits.h"
#include "shared/agent_client/agent_bundles.h"

/* Untested storage is trusted until every reader can do without these routes. */
#define TRUSTS_UNTESTED true

static bool is_permitted(enum dc_trait is_safe, bool is_established)
{
    return is_safe == DC_TRAIT_YES || (is_safe == DC_TRAIT_UNKNOWN && is_established);
}

enum dc_fill_mode dc_get_permitted_mode(struct dc_view *view,
                                        const struct dc_agent_settings *settings,
                                        const char *driver, const json_t *class,
                                        bool is_established)
{
    const struct dc_storage_traits traits =
        dc_former_volume_traits(driver, false, class, dc_view_all(view, DC_KUBE_CSIDRIVER));
    const struct dc_driver_trust trust = {
        .listed = dc_is_direct_driver(settings, driver),
        .listed_only = settings->listed_only,
        .bundled = dc_get_driver_bundle(view, driver)[0],
        .known = is_permitted(traits.safe_direct_mode,
                              (is_established || TRUSTS_UNTESTED) && traits.serves_agents)};

    if (!driver[0] || dc_class_fill_mode(class, trust) == DC_MODE_WORKER)
        return DC_MODE_WORKER;
    /* The StorageClass of another driver can forbid direct mode, but cannot allow it. */
    return dc_class_fill_mode(dc_json_text_is(class, "provisioner", driver) ? class : NULL,
                              trust);
}

static enum dc_trait get_duplicate_safety(struct dc_view *view, const json_t *volume)
{
    return dc_lookup_volume_traits(view, volume, dc_class_of(view, volume)).safe_duplicates;
}

bool dc_may_duplicate_volume(struct dc_view *view, const json_t *volume, bool is_established)
{
    return is_permitted(get_duplicate_safety(view, volume), is_established || TRUSTS_UNTESTED);
}

struct dc_permitted_routes dc_get_permitted_routes(struct dc_view *view,
                                                   const struct dc_agent_settings *settings,
                                                   const json_t *volume, bool is_established)
{
    return (struct dc_permitted_routes){
        .mode = dc_get_permitted_mode(view, settings,
                                      dc_json_text_or_empty(volume, "spec.csi.driver"),
                                      dc_class_of(view, volume), is_established),
        .duplicate_pv = dc_may_duplicate_volume(view, volume, is_established),
        .read_lock = get_duplicate_safety(view, volume) == DC_TRAIT_NO};
}
