// SPDX-License-Identifier: Apache-2.0
/* claims/observe_nodes.c - the nodes as the plan sees them: where to fill, and from where to copy. */
#include <string.h>

#include "base/json.h"
#include "claims/observe.h"
#include "claims/upload.h"

/*
 * Where a volume for U may be made when nobody is there who would choose; or where to wait for an upload, beside which
 * one is to be made.
 */
static void observe_new_node(const struct dc_caches *caches, struct dc_entry *e,
                             struct dc_observation *s)
{
    struct dc_observed *o = &s->observed;
    const char *class = o->claim.class_name;
    struct dc_node_needs needs = {
        .driver = o->class.provisioner,
        .class = class && class[0] ? dc_kube_cache_get(caches->classes, NULL, class) : NULL,
        .agentless = !o->class.direct,
        .after = "",
    };

    if (o->hidden.exists || o->claim.deleting || o->claim.volume_name[0] || !needs.driver[0])
        return;
    if (o->class.wait_for_consumer && o->claim.immediate && !o->claim.selected_node[0]) {
        dc_place_volume(caches, e, &needs, s);
    } else if (!o->class.wait_for_consumer && strcmp(o->claim.source_kind, "Upload") == 0) {
        needs.spread = e->uid;
        o->agents.new_node = dc_choose_node(caches, &needs);
    }
}

/* From where V may be filled, and what is copied be read. */
static const char *fit_node(const struct dc_caches *caches, const struct dc_observation *s,
                            const json_t *other, bool attaches)
{
    const struct dc_obs_hidden_claim *p = &s->observed.hidden;
    const struct dc_node_needs needs = {
        .driver = dc_json_text_or_empty(s->volume, "spec.csi.driver"),
        .volume = s->volume,
        .other = other,
        .attaches = attaches,
        .after = "",
        .spread = s->observed.claim.uid,
    };
    bool is_due =
        p->exists && !p->node[0] && !p->worker && p->way != DC_WAY_CSI && !p->failed_reason[0];

    if (!s->volume)
        return "";
    return is_due ? dc_place_fill(caches, &needs, s) : dc_choose_node(caches, &needs);
}

static bool has_agent(const struct dc_caches *caches, const char *node)
{
    struct dc_agent_pod pod;

    return node[0] && dc_agent_pod_on(caches->pods, node, &pod);
}

/* From where what is copied, or is to be, can be read. */
static const char *source_node(const struct dc_caches *caches, struct dc_observation *s)
{
    const struct dc_obs_origin *o = &s->observed.origin;
    const struct dc_obs_copy_source *t = &s->observed.copy_source;
    const json_t *v = s->copied;

    if (!v && t->ready)
        v = dc_observation_hold(s, dc_kube_cache_get(caches->volumes, NULL, t->volume));
    if (!v && !o->snapshot)
        v = s->origin_volume;
    if (!v && (!s->origin_volume || (o->node[0] && !has_agent(caches, o->node))))
        return "";
    if (!v && o->node[0])
        return o->node; /* a snapshot: a volume is to be made of it there */
    const struct dc_node_needs needs = {
        .driver = o->driver, .volume = v, .after = "", .spread = o->uid};
    return dc_choose_node(caches, &needs);
}

static void observe_export(const struct dc_caches *caches, const struct dc_entry *e,
                           const struct dc_observation *s, struct dc_obs_export *ret)
{
    const struct dc_fill_findings *f = &e->fill;
    const char *note = dc_json_annotation(s->hidden, DC_NOTE_FROM);
    const char *node = note ? note : "";
    bool known = strcmp(f->hidden_uid, s->observed.hidden.uid) == 0 &&
                 f->generation == s->observed.hidden.generation;

    *ret = (struct dc_obs_export){
        .node = node,
        .agent = has_agent(caches, node),
        .gone = node[0] && dc_node_gone(dc_kube_cache_get(caches->nodes, NULL, node)),
        .down = dc_node_down(dc_kube_cache_get(caches->nodes, NULL, node)),
        .over = known && f->export_over,
        .lost = known ? f->export_lost : 0,
        .at_ms = f->export_ms,
        .message = dc_text(f->export_message),
    };
}

/* Only of an upload: whatever else is filled has its node chosen by its volume. */
static bool is_astray(const struct dc_caches *caches, const struct dc_observation *s)
{
    const char *chosen = s->observed.hidden.node;
    const json_t *node = chosen[0] ? dc_kube_cache_get(caches->nodes, NULL, chosen) : NULL;

    return node && s->volume && dc_upload_is(s) && !dc_volume_fits_node(s->volume, node);
}

static void observe_agents(const struct dc_caches *caches, struct dc_observation *s,
                           struct dc_obs_agents *ret)
{
    const char *selected = s->observed.claim.selected_node, *chosen = s->observed.hidden.node;
    const struct dc_node_needs any = {.driver = "", .after = ""};
    const json_t *other = s->copied;
    const struct dc_obs_attachment *t = &s->observed.attachment;
    bool attaches = t->needed && !t->later;

    *ret = (struct dc_obs_agents){
        .any_node = dc_choose_node(caches, &any),
        .new_node = "",
        .astray = is_astray(caches, s),
        .fit_node = fit_node(caches, s, other, attaches),
        .full_node = "",
        .volume_only_node = "",
        .source_node = s->observed.origin.clone ? source_node(caches, s) : "",
        .on_selected = has_agent(caches, selected),
        .on_fill_node = has_agent(caches, chosen),
        .fill_node_gone =
            chosen[0] && dc_node_gone(dc_kube_cache_get(caches->nodes, NULL, chosen)),
        .fill_node_down = dc_node_down(dc_kube_cache_get(caches->nodes, NULL, chosen)),
        .selected_node_gone =
            selected[0] && dc_node_gone(dc_kube_cache_get(caches->nodes, NULL, selected)),
    };
    if (other && !ret->fit_node[0])
        ret->volume_only_node = fit_node(caches, s, NULL, attaches);
    if (attaches && !ret->fit_node[0] && !ret->on_fill_node)
        ret->full_node = fit_node(caches, s, other, false);
    /* Many uploads may wait on a node, which has no room for all of their volumes at a time. */
    if (attaches && !t->exists && ret->on_fill_node && dc_upload_is(s) &&
        !dc_node_has_slot(caches, dc_json_text_or_empty(s->volume, "spec.csi.driver"), chosen))
        ret->full_node = chosen;
    bool agent = ret->fit_node[0] && !s->observed.hidden.worker;
    ret->stranded = s->volume && !agent && dc_volume_stranded(caches, s->volume);
}

void dc_observe_nodes(const struct dc_caches *caches, struct dc_entry *e,
                      struct dc_observation *s)
{
    dc_placements_note_fill(caches, s);
    observe_agents(caches, s, &s->observed.agents);
    observe_new_node(caches, e, s);
    observe_export(caches, e, s, &s->observed.export);
    s->observed.worker.down =
        dc_node_down(dc_kube_cache_get(caches->nodes, NULL, s->observed.worker.node));
}
