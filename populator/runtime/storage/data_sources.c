// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/data_sources.c - resolves a DataSource to its PVC or snapshot, and decides
 * whether that is ready.
 */
#include "runtime/storage/data_sources.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "runtime/names.h"
#include "runtime/planned_condition.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/claim_data.h"
#include "runtime/storage/pending_clones.h"

/* How long a team's unfinished clone keeps the publisher's old version from being deleted. */
#define READ_MS 86400000

/* --- Resolving the reference --- */

static const struct dc_ds_ref nothing = {DC_DS_NOTHING, "", ""};

static bool is_origin(const struct dc_ds_ref *ref)
{
    return ref->kind == DC_DS_CLAIM || ref->kind == DC_DS_SNAPSHOT;
}

static struct dc_ds_ref find_origin(const struct dc_ds_observed *o)
{
    if (is_origin(&o->referenced))
        return o->referenced;
    if (o->referenced.kind == DC_DS_DATASOURCE && strcmp(o->referenced.ns, o->self.ns) == 0 &&
        o->next_exists && is_origin(&o->next))
        return o->next;
    return nothing;
}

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

json_t *dc_ds_make_source(const struct dc_ds_ref *origin)
{
    if (origin->kind == DC_DS_NOTHING)
        return json_object();
    return json_pack("{s{ss ss}}", origin->kind == DC_DS_CLAIM ? "pvc" : "snapshot",
                     "namespace", origin->ns, "name", origin->name);
}

const char *dc_ds_get_kind_name(const struct dc_ds_ref *origin)
{
    return origin->kind == DC_DS_CLAIM ? "PersistentVolumeClaim" : "VolumeSnapshot";
}

struct dc_ds_ref dc_ds_read_next(const json_t *datasource)
{
    return dc_ds_read_source(dc_json_at(datasource, "status.next.source"),
                             dc_namespace(datasource));
}

static void add_target_keys(const json_t *datasource, struct dc_keys *ret)
{
    const char *ns = dc_namespace(datasource);
    const struct dc_ds_ref refs[] = {
        dc_ds_read_source(dc_json_at(datasource, "spec.source"), ns),
        dc_ds_read_next(datasource)};
    char key[DC_SOURCE_KEY_SIZE];

    for (size_t i = 0; i < DC_LEN(refs); i++)
        if (is_origin(&refs[i]) && strcmp(refs[i].ns, ns) == 0)
            dc_keys_add(ret, ns,
                        dc_source_key(dc_ds_get_kind_name(&refs[i]), refs[i].name, key));
}

/* Indexes a temporary PVC by the version that it reads; see shared/volumes/clone_origin.h. */
static void add_recorded_target(const json_t *claim, struct dc_keys *ret)
{
    const char *text = dc_json_annotation_or_empty(claim, DC_ANNOTATION_SOURCE);
    dc_autojson json_t *source = strstr(text, "\"target\"") ? json_loads(text, 0, NULL) : NULL;
    const json_t *target = dc_json_at(source, "spec.target");
    char key[DC_SOURCE_KEY_SIZE];

    if (target && !dc_json_is_deleting(claim))
        dc_keys_add(ret, dc_json_text_or_empty(target, "namespace"),
                    dc_source_key(dc_json_text_or_empty(target, "kind"),
                                  dc_json_text_or_empty(target, "name"), key));
}

bool dc_ds_is_published(struct dc_view *v, const char *ns, const char *key)
{
    static const struct dc_index by_target = {DC_KUBE_DATASOURCE, add_target_keys},
                                 by_record = {DC_KUBE_PVC, add_recorded_target};
    const json_t *readers = dc_view_find(v, &by_record, ns, key), *reader;
    size_t i;

    json_array_foreach (readers, i, reader)
        if (dc_is_temporary_pvc(reader, v->config->volumes_ns) &&
            v->wall_ms - dc_time_ms(reader, "metadata.creationTimestamp") < READ_MS)
            return true;
    return dc_view_count(v, &by_target, ns, key) > 0;
}

/*
 * Look up an object. One that is being deleted counts as missing, since it must not be cloned.
 */
static const json_t *find_object(struct dc_view *v, enum dc_kube_kind kind,
                                 const struct dc_ds_ref *ref)
{
    const json_t *object = dc_view_get(v, kind, ref->ns, ref->name);

    return dc_json_is_deleting(object) ? NULL : object;
}

static void observe_referenced_datasource(struct dc_view *v, struct dc_ds_observed *o)
{
    const json_t *next = o->referenced.kind == DC_DS_DATASOURCE
                             ? find_object(v, DC_KUBE_DATASOURCE, &o->referenced)
                             : NULL;

    o->next_exists = next != NULL;
    o->next = dc_ds_read_source(dc_json_at(next, "spec.source"), o->referenced.ns);
}

static void observe_origin(struct dc_view *v, struct dc_ds_observation *s)
{
    struct dc_ds_observed *o = &s->observed;
    const struct dc_ds_ref origin = find_origin(o);

    o->origin.phase = "";
    if (origin.kind == DC_DS_CLAIM) {
        const json_t *dv = find_object(v, DC_KUBE_DATAVOLUME, &origin);

        s->origin = find_object(v, DC_KUBE_PVC, &origin);
        enum dc_claim_data data = dc_observe_claim_data(v, s->origin);
        o->origin.ready = data == DC_DATA_PRESENT;
        o->origin.unfilled = data == DC_DATA_MISSING;
        if (dv)
            o->origin.phase = dc_json_text_is(dv, "status.phase", "")
                                  ? "Pending"
                                  : dc_json_text_or_empty(dv, "status.phase");
    } else if (origin.kind == DC_DS_SNAPSHOT) {
        s->origin = find_object(v, DC_KUBE_SNAPSHOT, &origin);
        o->origin.ready = dc_json_bool(s->origin, "status.readyToUse");
    }
    o->origin.exists = s->origin != NULL;
}

void dc_ds_observe(struct dc_view *v, const json_t *datasource, struct dc_ds_observation *ret)
{
    const char *ns = dc_namespace(datasource);

    *ret = (struct dc_ds_observation){
        .observed = {.self = {DC_DS_DATASOURCE, ns, dc_name(datasource)},
                     .referenced =
                         dc_ds_read_source(dc_json_at(datasource, "spec.source"), ns)},
    };
    observe_referenced_datasource(v, &ret->observed);
    observe_origin(v, ret);
}

/* --- Readiness --- */

/* Explain why the DataSource does not resolve to a PVC or snapshot. */
static void plan_unresolved(const struct dc_ds_observed *o, struct dc_ds_plan *p)
{
    const struct dc_ds_ref *named = &o->referenced;

    if (named->kind != DC_DS_DATASOURCE)
        dc_set_reason(p, DC_DS_NO_SOURCE,
                      "spec.source is empty; expected pvc, snapshot or dataSource");
    else if (strcmp(named->ns, o->self.ns) != 0)
        dc_set_reason(p, "CrossNamespaceReference",
                      "spec.source.dataSource is in namespace %s; expected a DataSource in %s",
                      named->ns, o->self.ns);
    else if (strcmp(named->name, o->self.name) == 0)
        dc_set_reason(
            p, "SelfReference",
            "spec.source.dataSource references this DataSource itself; expected another one");
    else if (!o->next_exists)
        dc_set_reason(p, "NotFound", "DataSource %s/%s does not exist", named->ns, named->name);
    else if (o->next.kind == DC_DS_DATASOURCE)
        dc_set_reason(p, "MaxReferenceDepthReached",
                      "DataSource %s references another DataSource, %s; expected one that "
                      "references a PVC or snapshot",
                      named->name, o->next.name);
    else
        dc_set_reason(p, DC_DS_NO_SOURCE, "spec.source of DataSource %s is empty", named->name);
}

static void plan_claim(const struct dc_ds_observed *o, struct dc_ds_plan *p)
{
    const char *ns = p->origin.ns, *name = p->origin.name, *phase = o->origin.phase;
    /* Do not report Succeeded, since the DataVolume's phase may lag behind its PVC. */
    bool follows = phase[0] && strcmp(phase, "Succeeded") != 0;

    if (o->origin.unfilled)
        dc_set_reason(p, "Failed",
                      "PVC %s/%s is bound to a volume that was not populated from its source",
                      ns, name);
    else if (follows)
        dc_set_reason(p, phase,
                      "PVC %s/%s is not populated yet: its DataVolume has the phase %s", ns,
                      name, phase);
    else if (o->origin.exists || phase[0])
        dc_set_reason(p, "Pending", "PVC %s/%s has no volume yet", ns, name);
    else
        dc_set_reason(p, "NotFound", "PVC %s/%s does not exist", ns, name);
}

static void plan_snapshot(const struct dc_ds_observed *o, struct dc_ds_plan *p)
{
    if (o->origin.exists)
        dc_set_reason(p, "SnapshotNotReady", "VolumeSnapshot %s/%s is not ready to use",
                      p->origin.ns, p->origin.name);
    else
        dc_set_reason(p, "NotFound", "VolumeSnapshot %s/%s does not exist", p->origin.ns,
                      p->origin.name);
}

void dc_ds_plan_next(const struct dc_ds_observed *o, struct dc_ds_plan *ret)
{
    *ret = (struct dc_ds_plan){.origin = find_origin(o)};
    if (ret->origin.kind == DC_DS_NOTHING) {
        plan_unresolved(o, ret);
    } else if (o->origin.exists && o->origin.ready) {
        ret->ready = true;
        /* Keep CDI's exact message, which scripts compare. */
        dc_set_reason(ret, "Ready", "DataSource is ready to be consumed");
    } else if (ret->origin.kind == DC_DS_CLAIM) {
        plan_claim(o, ret);
    } else {
        plan_snapshot(o, ret);
    }
}
