// SPDX-License-Identifier: Apache-2.0
/* shared/volumes/permitted_routes.c - applies storage/fast_paths.h to cached objects. */
#include "shared/volumes/permitted_routes.h"

#include "kube/object.h"
#include "runtime/storage/fast_paths.h"
#include "runtime/storage/traits.h"
#include "shared/agent_client/pod_lookup.h"
#include "shared/volumes/node_selection.h"

static struct dc_fast_path_facts gather_facts(struct dc_view *view,
                                              const struct dc_agent_settings *settings,
                                              const char *driver, const json_t *class)
{
    return (struct dc_fast_path_facts){.driver = driver,
                                       .class = class,
                                       .csi_drivers = dc_view_all(view, DC_KUBE_CSIDRIVER),
                                       .listed = dc_is_direct_driver(settings, driver),
                                       .listed_only = settings->listed_only};
}

enum dc_fill_mode dc_get_permitted_mode(struct dc_view *view,
                                        const struct dc_agent_settings *settings,
                                        const char *driver, const json_t *class,
                                        bool is_established)
{
    struct dc_fast_path_facts facts = gather_facts(view, settings, driver, class);

    facts.is_established = is_established;
    return dc_choose_fill_mode(&facts);
}

static enum dc_trait get_duplicate_safety(struct dc_view *view, const json_t *volume)
{
    return dc_lookup_volume_traits(view, volume, dc_class_of(view, volume)).safe_duplicates;
}

bool dc_may_duplicate_volume(struct dc_view *view, const json_t *volume, bool is_established)
{
    return dc_is_fast_path_permitted(get_duplicate_safety(view, volume), is_established);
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

/* --- Advice --- */

static unsigned want_direct_mode(struct dc_view *view)
{
    return dc_count_agents(view, DC_OWN_AGENTS, DC_ANY_NODE, false) > 0 ? DC_WANTS_DIRECT_MODE
                                                                        : 0;
}

/* Agents do not attach a user's volume, so direct mode helps only if none is needed. */
static bool advise_on_source(struct dc_view *view, const struct dc_agent_settings *settings,
                             const json_t *volume, struct dc_fast_path_advice *ret)
{
    struct dc_fast_path_facts facts =
        gather_facts(view, settings, dc_json_text_or_empty(volume, "spec.csi.driver"),
                     dc_class_of(view, volume));

    facts.volume = volume;
    return dc_advise_on_fast_paths(
        &facts,
        DC_WANTS_DUPLICATES | (dc_attach_needed(view, volume) ? 0 : want_direct_mode(view)),
        dc_json_str(volume, "spec.claimRef.namespace"), ret);
}

static bool advise_on_target(struct dc_view *view, const struct dc_agent_settings *settings,
                             const json_t *claim, struct dc_fast_path_advice *ret)
{
    const json_t *class = dc_class_of(view, claim);
    const struct dc_fast_path_facts facts =
        gather_facts(view, settings, dc_json_text_or_empty(class, "provisioner"), class);

    return dc_advise_on_fast_paths(&facts, want_direct_mode(view), dc_namespace(claim), ret);
}

void dc_report_untested_storage(struct dc_view *view, const struct dc_agent_settings *settings,
                                const json_t *source, const json_t *target,
                                struct dc_outcome *out)
{
    struct dc_fast_path_advice advice;

    if ((source && advise_on_source(view, settings, source, &advice)) ||
        (target && advise_on_target(view, settings, target, &advice)))
        dc_add_event(out, DC_KUBE_NORMAL, "FastPathAvailable", "%s: %s", advice.text,
                     advice.command);
}
