// SPDX-License-Identifier: Apache-2.0
/*
 * velero/related_objects.c - finds the objects that a PVC, DataVolume or source depends on.
 * Field names are defined in deploy/crds and deploy/catalogue/crds.
 */
#include "velero/related_objects.h"

#include <string.h>

#include "base/num.h"
#include "base/text/uid_name.h"
#include "kube/object.h"
#include "kube/resource.h"
#include "runtime/names.h"

static void add_object(json_t *list, const char *group, const char *resource, const char *ns,
                       const char *name)
{
    if (!name || !name[0])
        return;
    (void)json_array_append_new(list, json_pack("{ss ss ss ss}", "group", group, "resource",
                                                resource, "namespace", ns, "name", name));
}

static const char *get_namespace(const json_t *object)
{
    return dc_json_text_or_empty(object, "metadata.namespace");
}

/* --- PVCs --- */

/* Requires a UID, because a user may name an Import "datavolume-fedora". */
bool dc_velero_is_temporary_source(const char *name)
{
    return dc_is_prefix_and_uid(name, DC_DATAVOLUME_SOURCE_PREFIX) ||
           dc_is_prefix_and_uid(name, DC_CLAIM_SOURCE_PREFIX);
}

const char *dc_velero_datavolume_of(const json_t *claim)
{
    const char *name = dc_json_str(dc_find_owner(claim, "DataVolume"), "name");

    /* A DataVolume with a different name would never recreate this PVC. */
    return name && dc_json_text_is(claim, "metadata.name", name) ? name : NULL;
}

bool dc_velero_is_managed_by_decant(const json_t *object)
{
    return dc_json_find(dc_json_at(object, "metadata.managedFields"), "manager",
                        DC_CONTROLLER) != NULL;
}

/* After a restore, a DataVolume's PVC references a VolumeSnapshot or nothing. */
bool dc_velero_is_ours(const json_t *claim)
{
    return dc_json_text_is(claim, "kind", "PersistentVolumeClaim") &&
           (dc_json_text_is(claim, "spec.dataSourceRef.apiGroup", DC_KUBE_GROUP) ||
            (dc_references_cdi_source(claim) &&
             dc_json_annotation(claim, DC_ANNOTATION_TRANSLATED)) ||
            (dc_velero_datavolume_of(claim) && dc_velero_is_managed_by_decant(claim)));
}

const struct dc_kube_resource *dc_velero_source_resource(const json_t *claim)
{
    static const enum dc_kube_kind kinds[] = {DC_KUBE_IMPORT,      DC_KUBE_CLONE,
                                              DC_KUBE_UPLOAD,      DC_KUBE_IMPORTSOURCE,
                                              DC_KUBE_CLONESOURCE, DC_KUBE_UPLOADSOURCE};

    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        const struct dc_kube_resource *r = dc_kube_resource(kinds[i]);

        if (dc_json_text_is(claim, "spec.dataSourceRef.apiGroup", r->group) &&
            dc_json_text_is(claim, "spec.dataSourceRef.kind", r->kind))
            return r;
    }
    return NULL;
}

static void add_pvc_dependencies(const json_t *claim, json_t *list)
{
    const struct dc_kube_resource *r = dc_velero_source_resource(claim);
    const char *name = dc_json_text_or_empty(claim, "spec.dataSourceRef.name");
    const char *ns = dc_json_str(claim, "spec.dataSourceRef.namespace");

    if (!dc_velero_is_ours(claim))
        return;
    add_object(list, "cdi.kubevirt.io", "datavolumes", get_namespace(claim),
               dc_velero_datavolume_of(claim));
    if (r && !dc_velero_is_temporary_source(name))
        add_object(list, r->group, r->plural, ns ? ns : get_namespace(claim), name);
}

static void add_datavolume_dependencies(const json_t *dv, json_t *list)
{
    add_object(list, "", "persistentvolumeclaims", get_namespace(dv),
               dc_json_str(dv, "metadata.name"));
}

/* --- Sources --- */

static void add_source_dependencies(const json_t *spec, const char *ns, json_t *list)
{
    const char *kind;
    const json_t *source, *name;
    size_t i;

    /* Visit every spec field. Those that are not sources have none of these references. */
    json_object_foreach ((json_t *)spec, kind, source) {
        add_object(list, "", "secrets", ns, dc_json_str(source, "secretRef"));
        add_object(list, "", "serviceaccounts", ns, dc_json_str(source, "serviceAccountName"));
        add_object(list, "", "configmaps", ns, dc_json_str(source, "certConfigMap"));
        json_array_foreach (json_object_get(source, "secretExtraHeaders"), i, name)
            add_object(list, "", "secrets", ns, json_string_value(name));
    }
}

static void add_import_dependencies(const json_t *import, json_t *list)
{
    const json_t *directory;
    size_t i;

    json_array_foreach (dc_json_at(import, "spec.folders"), i, directory)
        add_source_dependencies(directory, get_namespace(import), list);
    add_source_dependencies(dc_json_at(import, "spec"), get_namespace(import), list);
}

/* The kinds that a Clone or a DataSource can reference. */
static const struct {
    enum dc_kube_kind kind;
    const char *datasource_field;
} clone_sources[] = {{DC_KUBE_PVC, "spec.source.pvc"},
                     {DC_KUBE_SNAPSHOT, "spec.source.snapshot"},
                     {DC_KUBE_DATASOURCE, "spec.source.dataSource"}};

static void add_clone_dependencies(const json_t *clone, json_t *list)
{
    const char *ns = dc_json_str(clone, "spec.source.namespace");

    for (size_t i = 0; i < DC_LEN(clone_sources); i++) {
        const struct dc_kube_resource *r = dc_kube_resource(clone_sources[i].kind);

        if (dc_json_text_is(clone, "spec.source.kind", r->kind))
            add_object(list, r->group, r->plural, ns ? ns : get_namespace(clone),
                       dc_json_str(clone, "spec.source.name"));
    }
}

/* Skips a target in another namespace, which no Clone may use. */
static void add_datasource_dependencies(const json_t *datasource, json_t *list)
{
    const char *ns = get_namespace(datasource);

    for (size_t i = 0; i < DC_LEN(clone_sources); i++) {
        const struct dc_kube_resource *r = dc_kube_resource(clone_sources[i].kind);
        const json_t *target = dc_json_at(datasource, clone_sources[i].datasource_field);
        const char *target_ns = dc_json_text_or_empty(target, "namespace");

        if (!target_ns[0] || strcmp(target_ns, ns) == 0)
            add_object(list, r->group, r->plural, ns, dc_json_str(target, "name"));
    }
}

json_t *dc_velero_list_related(const json_t *object)
{
    static const struct {
        const char *group, *kind;
        void (*add)(const json_t *object, json_t *list);
    } kinds[] = {
        {"", "PersistentVolumeClaim", add_pvc_dependencies},
        {"cdi.kubevirt.io/", "DataVolume", add_datavolume_dependencies},
        {"cdi.kubevirt.io/", "DataSource", add_datasource_dependencies},
        {DC_KUBE_GROUP "/", "Import", add_import_dependencies},
        {DC_KUBE_GROUP "/", "Clone", add_clone_dependencies},
    };
    const char *version = dc_json_text_or_empty(object, "apiVersion");
    json_t *list = json_array();

    for (size_t i = 0; i < DC_LEN(kinds); i++)
        if (dc_json_text_is(object, "kind", kinds[i].kind) &&
            strncmp(version, kinds[i].group, strlen(kinds[i].group)) == 0)
            kinds[i].add(object, list);
    return list;
}
