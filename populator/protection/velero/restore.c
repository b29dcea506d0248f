// SPDX-License-Identifier: Apache-2.0
/*
 * velero/restore.c - adjusts PVCs and DataVolumes for a Velero restore, and skips one-time
 * objects.
 */
#include "velero/restore.h"

#include <string.h>

#include "base/num.h"
#include "kube/resource.h"
#include "runtime/names.h"
#include "velero/related_objects.h"

/*
 * The selector label of a PVC whose PV the data mover creates. See Velero's
 * pkg/apis/velero/v1/labels_annotations.go.
 */
#define MOVED_LABEL "velero.io/dynamic-pv-restore"
/* This annotation makes a DataVolume adopt a restored PVC. */
#define POPULATED_FOR "cdi.kubevirt.io/storage.populatedFor"

/* The annotation that saves a backed-up PVC's dataSourceRef as JSON. */
#define SOURCE_ANNOTATION DC_PREFIX "source-in-backup"
/* The annotation on a backed-up PVC whose PV was not populated from its source. */
#define UNPOPULATED_ANNOTATION DC_PREFIX "unfilled-in-backup"

/* --- PVCs --- */

bool dc_velero_lacks_source(const json_t *claim)
{
    const json_t *entry;
    size_t i;

    if (!dc_json_text_is(claim, "kind", "PersistentVolumeClaim") ||
        dc_json_at(claim, "spec.dataSourceRef"))
        return false;
    json_array_foreach (dc_json_at(claim, "metadata.managedFields"), i, entry)
        if (json_object_get(json_object_get(json_object_get(entry, "fieldsV1"), "f:spec"),
                            "f:dataSourceRef"))
            return true;
    return false;
}

static bool annotate(json_t *claim, const char *key, const char *value)
{
    json_t *metadata = json_object_get(claim, "metadata");

    if (!json_object_get(metadata, "annotations") &&
        json_object_set_new(metadata, "annotations", json_object()) != 0)
        return false;
    return dc_json_put(json_object_get(metadata, "annotations"), key, json_string(value));
}

bool dc_velero_save_source(json_t *claim, const json_t *live)
{
    dc_autofree char *text = dc_json_text(dc_json_at(live, "spec.dataSourceRef"));

    return text && annotate(claim, SOURCE_ANNOTATION, text);
}

bool dc_velero_annotate_unpopulated(json_t *claim)
{
    return annotate(claim, UNPOPULATED_ANNOTATION, "true");
}

void dc_velero_restore_source(json_t *claim, json_t *from_backup)
{
    const char *text = dc_json_annotation(from_backup, SOURCE_ANNOTATION);
    struct dc_err ignored = {0};
    json_t *source = NULL;

    if (text && dc_json_parse(text, strlen(text), &source, &ignored) == 0)
        (void)json_object_set_new(json_object_get(from_backup, "spec"), "dataSourceRef",
                                  source);
    (void)json_object_del(dc_json_at(claim, "metadata.annotations"), SOURCE_ANNOTATION);
    (void)json_object_del(dc_json_at(claim, "metadata.annotations"), UNPOPULATED_ANNOTATION);
}

bool dc_velero_is_ours(const json_t *from_backup)
{
    return dc_json_text_is(from_backup, "kind", "PersistentVolumeClaim") &&
           dc_json_text_is(from_backup, "spec.dataSourceRef.apiGroup", DC_KUBE_GROUP);
}

static bool had_volume(const json_t *from_backup)
{
    return dc_json_text_is(from_backup, "status.phase", "Bound");
}

enum dc_velero_data dc_velero_data_of(const json_t *claim, const json_t *from_backup)
{
    if (!had_volume(from_backup))
        return DC_VELERO_NO_DATA;
    if (json_object_get(dc_json_at(claim, "spec.selector.matchLabels"), MOVED_LABEL))
        return DC_VELERO_MOVED;
    if (dc_json_text_is(claim, "spec.dataSource.kind", "VolumeSnapshot"))
        return DC_VELERO_SNAPSHOT;
    return DC_VELERO_UNKNOWN;
}

struct dc_velero_plan dc_velero_plan_claim(const json_t *from_backup, enum dc_velero_data data)
{
    switch (data) {
    case DC_VELERO_SNAPSHOT:
        return (struct dc_velero_plan){DC_VELERO_LEAVE, "its data are in a VolumeSnapshot"};
    case DC_VELERO_VOLUME:
        return (struct dc_velero_plan){DC_VELERO_KEEP, "its PersistentVolume exists"};
    case DC_VELERO_UNKNOWN:
        return (struct dc_velero_plan){DC_VELERO_KEEP, "the cluster has no record of its data"};
    case DC_VELERO_MOVED:
        return (struct dc_velero_plan){DC_VELERO_WITHOUT_SOURCE,
                                       "Velero's data mover fills its volume"};
    case DC_VELERO_FILES:
        return (struct dc_velero_plan){DC_VELERO_WITHOUT_SOURCE,
                                       "Velero copies its files into an empty volume"};
    case DC_VELERO_NO_DATA:
        break;
    }
    if (dc_velero_datavolume_of(from_backup))
        return (struct dc_velero_plan){
            DC_VELERO_SKIP, "its data is not in the backup: its DataVolume creates it again"};
    return (struct dc_velero_plan){
        DC_VELERO_FILL, "its data is not in the backup: it is filled from its source again"};
}

/*
 * Velero restores managedFields. A leftover entry would make Decant think that the API server
 * had dropped the PVC's source.
 */
static void remove_managed_field(json_t *claim, const char *field)
{
    json_t *entry;
    size_t i;

    json_array_foreach (dc_json_at(claim, "metadata.managedFields"), i, entry)
        (void)json_object_del(json_object_get(json_object_get(entry, "fieldsV1"), "f:spec"),
                              field);
}

static void drop_source(json_t *claim)
{
    json_t *spec = json_object_get(claim, "spec");

    (void)json_object_del(spec, "dataSource");
    (void)json_object_del(spec, "dataSourceRef");
    remove_managed_field(claim, "f:dataSource");
    remove_managed_field(claim, "f:dataSourceRef");
}

/*
 * Restores dataSourceRef, which Velero removes if it does not restore volumes. The API server
 * fills in dataSource.
 */
static bool put_source(json_t *claim, const json_t *from_backup)
{
    json_t *spec = json_object_get(claim, "spec");

    (void)json_object_del(spec, "dataSource");
    return json_object_set(spec, "dataSourceRef",
                           dc_json_at(from_backup, "spec.dataSourceRef")) == 0;
}

/*
 * Removes a finalizer of ours, which would block deletion in a cluster without Decant. Returns
 * true if it was present.
 */
static bool drop_finalizer(json_t *object, const char *finalizer)
{
    json_t *list = dc_json_at(object, "metadata.finalizers");
    size_t before = json_array_size(list);

    for (size_t i = json_array_size(list); i-- > 0;) {
        const char *name = json_string_value(json_array_get(list, i));

        if (name && strcmp(name, finalizer) == 0)
            (void)json_array_remove(list, i);
    }
    return json_array_size(list) < before;
}

bool dc_velero_change_claim(json_t *claim, const json_t *from_backup,
                            enum dc_velero_verdict verdict)
{
    const char *datavolume = dc_velero_datavolume_of(from_backup);

    (void)drop_finalizer(claim, DC_CLAIM_FINALIZER);
    if (verdict == DC_VELERO_WITHOUT_SOURCE)
        drop_source(claim);
    if (verdict == DC_VELERO_FILL)
        (void)json_object_del(json_object_get(claim, "spec"), "volumeName");
    if ((verdict == DC_VELERO_FILL || verdict == DC_VELERO_KEEP) &&
        !put_source(claim, from_backup))
        return false;
    return !datavolume || dc_json_annotation(from_backup, UNPOPULATED_ANNOTATION) ||
           annotate(claim, POPULATED_FOR, datavolume);
}

/* --- Other objects --- */

/* Returns true if Decant rather than CDI has managed the DataVolume. */
static bool is_served_by_decant(const json_t *datavolume)
{
    return dc_json_find(dc_json_at(datavolume, "metadata.managedFields"), "manager",
                        DC_CONTROLLER) != NULL;
}

bool dc_velero_change_datavolume(json_t *datavolume)
{
    if (!dc_json_text_is(datavolume, "kind", "DataVolume"))
        return false;
    bool released = drop_finalizer(datavolume, DC_DATAVOLUME_FINALIZER);
    bool fills = is_served_by_decant(datavolume) &&
                 json_object_del(dc_json_at(datavolume, "metadata.annotations"),
                                 DC_ANNOTATION_CDI_PRE_POPULATED) == 0;

    return released || fills;
}

struct dc_velero_plan dc_velero_plan_object(const json_t *from_backup)
{
    static const struct {
        const char *group, *kind, *why;
    } skipped[] = {
        {DC_KUBE_GROUP, "Population", "Decant creates it for the claim"},
        {DC_PROTECTION_GROUP, "VolumeExport", "an export lasts for hours: create another one"},
        {DC_PROTECTION_GROUP, "WorkloadRestore", "it would replace volumes once more"},
        {DC_PROTECTION_GROUP, "WorkloadSnapshot",
         "it would be taken again, with what is in the volumes now"},
    };
    const char *version = dc_json_text_or_empty(from_backup, "apiVersion");

    if (dc_velero_is_temporary_source(dc_json_text_or_empty(from_backup, "metadata.name")) &&
        strncmp(version, DC_KUBE_GROUP, strlen(DC_KUBE_GROUP)) == 0)
        return (struct dc_velero_plan){DC_VELERO_SKIP, "Decant creates it for the DataVolume"};
    for (size_t i = 0; i < DC_LEN(skipped); i++)
        if (dc_json_text_is(from_backup, "kind", skipped[i].kind) &&
            strncmp(version, skipped[i].group, strlen(skipped[i].group)) == 0 &&
            !dc_json_at(from_backup, "spec.schedule"))
            return (struct dc_velero_plan){DC_VELERO_SKIP, skipped[i].why};
    return (struct dc_velero_plan){DC_VELERO_LEAVE, "nothing to change"};
}
