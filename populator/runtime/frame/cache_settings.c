// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/cache_settings.c - the cache settings of each kind, and the fields that are
 * dropped to save memory.
 */
#include "runtime/frame/cache_settings.h"

#include <string.h>

#include "base/num.h"
#include "kube/object.h"
#include "runtime/frame/cached_pod.h"
#include "runtime/move_names.h"
#include "runtime/names.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/kept_inventory.h"

/* List page size. For each kind, a whole page is in memory both as text and parsed. */
#define PAGE 100
/* CRD metadata is large, because kubectl's last-applied annotation contains the schema. */
#define PAGE_OF_CRDS 10
/* Pods can use larger pages, since they are streamed and few fields are kept. */
#define PAGE_OF_PODS 500
/*
 * Number of parsed objects to keep for kinds stored as text, so that active ones are not parsed
 * repeatedly.
 */
#define WARM 64

/* --- Dropping unneeded fields --- */

static void trim_claim(json_t *claim)
{
    if (dc_dropped_source(claim) == DC_DROPPED_NOTHING) {
        (void)json_object_del(dc_json_at(claim, "metadata.annotations"),
                              DC_ANNOTATION_MANIFEST);
        (void)json_object_del(json_object_get(claim, "metadata"), "managedFields");
    }
    (void)json_object_del(json_object_get(claim, "status"), "conditions");
}

static void trim_annotations(json_t *object)
{
    (void)json_object_del(json_object_get(object, "metadata"), "annotations");
}

/* Delete all fields except those in the NULL-terminated list `keys`. */
static void keep_members(json_t *object, const char *const *keys)
{
    const char *key;
    json_t *value;
    void *next;

    json_object_foreach_safe (object, next, key, value) {
        const char *const *kept = keys;

        while (*kept && strcmp(*kept, key) != 0)
            kept++;
        if (!*kept)
            (void)json_object_del(object, key);
    }
}

static void trim_namespace(json_t *ns)
{
    keep_members(dc_json_at(ns, "metadata.annotations"),
                 (const char *const[]){DC_ANNOTATION_KEPT_VOLUMES, DC_ANNOTATION_KEPT_USAGE,
                                       DC_WR_ANNOTATION_PROTECTED_OWNERS, NULL});
}

/* Trim Nodes instead of storing them as text, because placing a volume reads all of them. */
static void trim_node(json_t *node)
{
    json_t *info = dc_json_at(node, "status.nodeInfo");
    json_t *status = json_pack(
        "{s{sO*sO*}}", "nodeInfo", "kubeletVersion", json_object_get(info, "kubeletVersion"),
        "containerRuntimeVersion", json_object_get(info, "containerRuntimeVersion"));

    (void)json_object_set_new(node, "status", status);
    keep_members(json_object_get(node, "spec"),
                 (const char *const[]){"taints", "unschedulable", NULL});
    trim_annotations(node);
}

static void trim_event(json_t *event)
{
    static const char *const unread[] = {"source", "firstTimestamp", "lastTimestamp",
                                         "reportingComponent", "reportingInstance"};

    for (size_t i = 0; i < DC_LEN(unread); i++)
        (void)json_object_del(event, unread[i]);
}

/* --- Settings of each kind --- */

#define NAMED(name) "metadata.name=" name

/* Cache settings by kind. A kind that is not listed is cached in full, in all namespaces. */
static const struct {
    bool many;     /* There may be thousands, of which few are read, so store them as text. */
    bool optional; /* The cluster may not serve this kind. */
    void (*trim)(json_t *object);
    enum { EVERYWHERE, SYSTEM, HIDDEN } where;
    const char *fields;
} kinds[DC_KUBE_KINDS] = {
    [DC_KUBE_PVC] = {.many = true, .trim = trim_claim},
    [DC_KUBE_PV] = {.many = true},
    [DC_KUBE_VOLUMEATTACHMENT] = {.many = true},
    [DC_KUBE_POD] = {.many = true},
    [DC_KUBE_CRD] = {.many = true, .trim = trim_annotations},
    [DC_KUBE_NAMESPACE] = {.many = true, .trim = trim_namespace},
    [DC_KUBE_RESOURCEQUOTA] = {.many = true, .trim = trim_annotations},
    [DC_KUBE_LIMITRANGE] = {.many = true, .trim = trim_annotations},
    [DC_KUBE_NODE] = {.trim = trim_node},
    [DC_KUBE_CSINODE] = {.many = true, .trim = trim_annotations},
    [DC_KUBE_EVENT] = {.trim = trim_event, .where = HIDDEN, .fields = "type=Warning"},
    [DC_KUBE_PODTEMPLATE] = {.where = SYSTEM, .fields = NAMED("decant-worker")},
    [DC_KUBE_ADMISSIONPOLICY] = {.optional = true, .fields = NAMED("decant-datavolumes")},
    [DC_KUBE_ADMISSIONBINDING] = {.optional = true, .fields = NAMED("decant-datavolumes")},
    [DC_KUBE_APISERVICE] = {.fields = NAMED(DC_UPLOAD_API_SERVICE)},
    [DC_KUBE_MUTATINGWEBHOOK] = {.fields = NAMED(DC_UPLOAD_WEBHOOK)},
    [DC_KUBE_REFERENCEGRANT] = {.optional = true},
    [DC_KUBE_SNAPSHOT] = {.many = true, .optional = true},
    [DC_KUBE_SNAPSHOTCONTENT] = {.many = true, .optional = true},
    [DC_KUBE_SNAPSHOTCLASS] = {.optional = true},
    [DC_KUBE_GROUPSNAPSHOT] = {.many = true, .optional = true},
    [DC_KUBE_GROUPSNAPSHOTCLASS] = {.optional = true},
    [DC_KUBE_IMPORT] = {.many = true},
    [DC_KUBE_CLONE] = {.many = true},
    [DC_KUBE_UPLOAD] = {.many = true},
    [DC_KUBE_POPULATION] = {.many = true},
    [DC_KUBE_WORKLOADSNAPSHOT] = {.many = true, .optional = true},
    [DC_KUBE_WORKLOADRESTORE] = {.many = true, .optional = true},
    [DC_KUBE_VOLUMEEXPORT] = {.many = true, .optional = true},
    [DC_KUBE_VMEXPORT] = {.optional = true},
    [DC_KUBE_DATAVOLUME] = {.many = true, .optional = true},
    [DC_KUBE_DATASOURCE] = {.optional = true},
    [DC_KUBE_IMPORTCRON] = {.optional = true},
    [DC_KUBE_IMPORTSOURCE] = {.optional = true},
    [DC_KUBE_UPLOADSOURCE] = {.optional = true},
    [DC_KUBE_CLONESOURCE] = {.optional = true},
    [DC_KUBE_STORAGEPROFILE] = {.optional = true},
    [DC_KUBE_CDICONFIG] = {.optional = true},
    [DC_KUBE_CDI] = {.optional = true},
};

struct dc_kube_watch_spec dc_kind_spec(enum dc_kube_kind kind,
                                       const struct dc_runtime_config *config)
{
    struct dc_kube_watch_spec spec = {
        .kind = kind,
        .field_selector = kinds[kind].fields,
        /* During an uninstall, any CRD may already have been deleted. */
        .optional = kinds[kind].optional || (config && config->release),
        .packed = kinds[kind].many ? WARM : 0,
        .trim = kinds[kind].trim,
        .metadata_only = kind == DC_KUBE_CRD,
        .page = kind == DC_KUBE_CRD ? PAGE_OF_CRDS : PAGE,
    };

    if (kind == DC_KUBE_POD) {
        spec.reader = (struct dc_kube_reader){dc_read_pod, config};
        spec.stays_unpacked = dc_is_whole_pod;
        spec.page = PAGE_OF_PODS;
    }
    if (config && kinds[kind].where != EVERYWHERE)
        spec.ns = kinds[kind].where == SYSTEM ? config->ns : config->volumes_ns;
    return spec;
}
