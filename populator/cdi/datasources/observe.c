// SPDX-License-Identifier: Apache-2.0
/* datasources/observe.c - see observe.h. */
#include "datasources/observe.h"

#include "base/num.h"
#include "runtime/claim_data.h"

struct dc_ds_ref dc_ds_read_source(const json_t *source, const char *ns)
{
    static const struct {
        const char *member;
        enum dc_ds_kind kind;
    } members[] = {
        {"pvc", DC_DS_CLAIM}, {"snapshot", DC_DS_SNAPSHOT}, {"dataSource", DC_DS_DATASOURCE}};

    for (size_t i = 0; i < DC_LEN(members); i++) {
        const json_t *named = json_object_get(source, members[i].member);
        const char *its = dc_json_text_or_empty(named, "namespace");

        if (named)
            return (struct dc_ds_ref){members[i].kind, its[0] ? its : ns,
                                      dc_json_text_or_empty(named, "name")};
    }
    return (struct dc_ds_ref){DC_DS_NOTHING, "", ""};
}

/* What is being deleted is not for new clones. */
static const json_t *find_object(const struct dc_kube_cache *cache, const struct dc_ds_ref *ref)
{
    const json_t *object = dc_kube_cache_get(cache, ref->ns, ref->name);

    return dc_json_is_deleting(object) ? NULL : object;
}

static void observe_next(const struct dc_ds_caches *caches, struct dc_ds_observed *o)
{
    const json_t *next =
        o->named.kind == DC_DS_DATASOURCE ? find_object(caches->datasources, &o->named) : NULL;

    o->next_exists = next != NULL;
    o->next = dc_ds_read_source(dc_json_at(next, "spec.source"), o->named.ns);
}

static void observe_origin(const struct dc_ds_caches *caches, struct dc_ds_observation *s)
{
    struct dc_ds_observed *o = &s->observed;
    const struct dc_ds_ref origin = dc_ds_find_origin(o);

    o->origin.phase = "";
    if (origin.kind == DC_DS_CLAIM) {
        const json_t *dv = find_object(caches->datavolumes, &origin);

        s->origin = find_object(caches->claims, &origin);
        enum dc_claim_data data = dc_claim_data_find(caches->volumes, s->origin);
        o->origin.ready = data == DC_DATA_THERE;
        o->origin.unfilled = data == DC_DATA_MISSING;
        if (dv)
            o->origin.phase = dc_json_text_is(dv, "status.phase", "")
                                  ? "Pending"
                                  : dc_json_text_or_empty(dv, "status.phase");
    } else if (origin.kind == DC_DS_SNAPSHOT) {
        s->origin = find_object(caches->snapshots, &origin);
        o->origin.ready = dc_json_bool(s->origin, "status.readyToUse");
    }
    o->origin.exists = s->origin != NULL;
}

void dc_ds_observe(const struct dc_ds_caches *caches, const json_t *datasource,
                   struct dc_ds_observation *ret)
{
    const char *ns = dc_json_text_or_empty(datasource, "metadata.namespace");

    *ret = (struct dc_ds_observation){
        .observed = {.self = {DC_DS_DATASOURCE, ns,
                              dc_json_text_or_empty(datasource, "metadata.name")},
                     .named = dc_ds_read_source(dc_json_at(datasource, "spec.source"), ns)},
    };
    observe_next(caches, &ret->observed);
    observe_origin(caches, ret);
}
