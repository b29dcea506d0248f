// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/collector.c - the garbage collector, the namespace controller and the CRD
 * finalizer, which run in every scenario. Based on pkg/controller/garbagecollector and
 * pkg/controller/namespace/deletion in Kubernetes 1.36, and pkg/controller/finalizer in
 * apiextensions-apiserver.
 */
#include <string.h>

#include "sim/core/core.h"

#define OWNERS     "metadata.ownerReferences"
#define FOREGROUND "foregroundDeletion"
#define CLEANUP    "customresourcecleanup.apiextensions.k8s.io"

static bool needed; /* A change may have left garbage. */

static bool is_finalized_by(const json_t *object, const char *finalizer)
{
    return dc_json_is_deleting(object) && sim_has_finalizer(object, finalizer);
}

/* A namespaced owner is looked up only in its dependent's namespace. */
static const json_t *find_owner(const json_t *dependent, const json_t *reference, int kind)
{
    const json_t *owner =
        sim_get(kind, sim_kind_info(kind)->namespaced ? sim_namespace(dependent) : NULL,
                dc_json_str(reference, "name"));

    return owner && dc_json_text_is(reference, "uid", sim_uid(owner)) ? owner : NULL;
}

/* A reference that cannot be looked up keeps its dependent for ever. */
static bool can_resolve(const json_t *dependent, int kind)
{
    return kind >= 0 && (sim_namespace(dependent) || !sim_kind_info(kind)->namespaced);
}

static const json_t *find_dependent(const json_t *owner, bool blocking)
{
    for (int kind = 0; kind < SIM_KINDS; kind++) {
        sim_each (o, kind, sim_namespace(owner)) {
            const json_t *reference =
                dc_json_find(dc_json_at(o, OWNERS), "uid", sim_uid(owner));

            if (reference && (!blocking || dc_json_bool(reference, "blockOwnerDeletion")))
                return o;
        }
    }
    return NULL;
}

static void collect_dependent(const json_t *object)
{
    const json_t *owners = dc_json_at(object, OWNERS);
    json_t *reference;
    bool awaited = false, orphaned = false;
    size_t i;

    if (!owners)
        return;
    dc_autojson json_t *solid = json_array();
    json_array_foreach (owners, i, reference) {
        int kind = sim_find_kind(reference);

        if (!can_resolve(object, kind))
            return;
        const json_t *owner = find_owner(object, reference, kind);
        if (is_finalized_by(owner, "orphan"))
            orphaned = true;
        else if (is_finalized_by(owner, FOREGROUND))
            awaited = true;
        else if (owner)
            json_array_append(solid, reference);
    }
    if (json_array_size(solid) == json_array_size(owners) ||
        (dc_json_is_deleting(object) && !orphaned))
        return;
    if (orphaned || json_array_size(solid) > 0)
        sim_patch(object, "{metadata: {ownerReferences: %s}}", sim_dump(solid));
    else if (awaited && find_dependent(object, false))
        sim_delete_with(object, DC_KUBE_FOREGROUND);
    else
        sim_delete_by(object, NULL); /* Its finalizers determine the propagation policy. */
}

static void finalize_owner(const json_t *object)
{
    if (is_finalized_by(object, "orphan") && !find_dependent(object, false))
        sim_set_finalizer(object, "orphan", false);
    if (is_finalized_by(object, FOREGROUND) && !find_dependent(object, true))
        sim_set_finalizer(object, FOREGROUND, false);
}

/* Returns true if none is left. */
static bool delete_all(int kind, const char *ns, const json_t *options)
{
    sim_each (o, kind, ns)
        if (!dc_json_is_deleting(o) || (options && sim_has_finalizer(o, "orphan")))
            sim_delete_by(o, options);
    return !sim_next(kind, ns, NULL);
}

/* Pods are deleted first. */
static void empty_namespace(const json_t *ns)
{
    const json_t *background = sim_yaml("{propagationPolicy: Background}");
    bool empty = true;

    if (!delete_all(DC_KUBE_POD, sim_name(ns), background))
        return;
    for (int kind = 0; kind < SIM_KINDS; kind++)
        empty &= delete_all(kind, sim_name(ns), background);
    if (empty)
        sim_send(&(struct sim_request){.verb = DC_KUBE_MERGE_PATCH,
                                       .kind = DC_KUBE_NAMESPACE,
                                       .name = sim_name(ns),
                                       .subresource = "finalize",
                                       .body = sim_yaml("{spec: {finalizers: null}}")});
}

static void visit_all(void (*visit)(const json_t *object))
{
    for (int kind = 0; kind < SIM_KINDS; kind++)
        sim_each (o, kind, NULL)
            visit(o);
}

static void collect_all(void)
{
    if (!needed)
        return;
    needed = false;
    visit_all(collect_dependent);
    visit_all(finalize_owner);
    sim_each (ns, DC_KUBE_NAMESPACE, NULL)
        if (dc_json_is_deleting(ns))
            empty_namespace(ns);
    sim_each (crd, DC_KUBE_CRD, NULL)
        if (is_finalized_by(crd, CLEANUP) && delete_all(sim_kind_of_crd(crd), NULL, NULL))
            sim_set_finalizer(crd, CLEANUP, false);
}

static void note_change(const struct sim_change *change)
{
    needed |= !change->after || dc_json_is_deleting(change->after) ||
              !sim_equal(change->before, change->after, OWNERS);
}

static void begin_run(void)
{
    needed = false;
}

const struct sim_neighbour sim_collector = {
    .name = "collector", .act = collect_all, .changed = note_change, .begin = begin_run};
