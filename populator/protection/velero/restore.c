// SPDX-License-Identifier: Apache-2.0
/* velero/restore.c - changes PVCs and DataVolumes on their way into and out of a backup. */
#include "velero/restore.h"

#include <string.h>

#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "kube/object.h"
#include "runtime/storage/claim_selector.h"
#include "runtime/storage/restored_claim.h"
#include "velero/related_objects.h"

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

static bool set_annotation(json_t *claim, const char *key, const char *value)
{
    json_t *metadata = json_object_get(claim, "metadata");

    return dc_json_put(dc_json_object_at(metadata, "annotations"), key, json_string(value));
}

bool dc_velero_save_source(json_t *claim, const json_t *live)
{
    dc_autofree char *text = dc_json_text(dc_json_at(live, "spec.dataSourceRef"));

    return !dc_json_at(live, "spec.dataSourceRef") ||
           (text && set_annotation(claim, SOURCE_ANNOTATION, text));
}

bool dc_velero_annotate_unpopulated(json_t *claim)
{
    return set_annotation(claim, UNPOPULATED_ANNOTATION, "true");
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
    json_t *source = dc_json_at(from_backup, "spec.dataSourceRef");

    (void)json_object_del(spec, "dataSource");
    return !source || json_object_set(spec, "dataSourceRef", source) == 0;
}

/* Removes a finalizer of ours, which would block deletion in a cluster without Decant. */
static void drop_finalizer(json_t *object, const char *finalizer)
{
    json_t *list = dc_json_at(object, "metadata.finalizers");

    for (size_t i = json_array_size(list); i-- > 0;) {
        const char *name = json_string_value(json_array_get(list, i));

        if (name && strcmp(name, finalizer) == 0)
            (void)json_array_remove(list, i);
    }
}

static void remove_annotation(json_t *object, const char *key)
{
    (void)json_object_del(dc_json_at(object, "metadata.annotations"), key);
}

/*
 * Removes the PVC's references to its former volume. If it was Bound, annotates it so that the
 * controller warns that its data was not restored.
 */
static bool prepare_population(json_t *claim, const json_t *from_backup)
{
    (void)json_object_del(json_object_get(claim, "spec"), "volumeName");
    if (!dc_json_text_is(from_backup, "status.phase", "Bound"))
        return true;
    if (dc_has_implicit_source(claim))
        remove_annotation(claim, DC_ANNOTATION_RECOVER_FROM);
    remove_annotation(claim, DC_PROTECTION_GROUP "/lineage");
    return set_annotation(claim, DC_ANNOTATION_HAD_DATA, "true");
}

/*
 * A PV from an earlier restore lacks Decant's record of its source, so it is accepted by name.
 * Velero may still discard the PV, in which case the PVC must get a warning.
 */
static bool prepare_binding(json_t *claim, const json_t *from_backup)
{
    const char *volume = dc_json_str(claim, "spec.volumeName");

    if (dc_has_implicit_source(claim))
        remove_annotation(claim, DC_ANNOTATION_RECOVER_FROM);
    if (!volume || dc_json_annotation(from_backup, UNPOPULATED_ANNOTATION))
        return true;
    return set_annotation(claim, DC_ANNOTATION_ACCEPT_VOLUME, volume) &&
           set_annotation(claim, DC_ANNOTATION_HAD_DATA, "true");
}

static bool annotate_snapshot(json_t *claim)
{
    dc_autofree char *from = dc_xasprintf(DC_RECOVER_SNAPSHOT "%s",
                                          dc_json_text_or_empty(claim, "spec.dataSource.name"));

    return set_annotation(claim, DC_ANNOTATION_RECOVER_FROM, from);
}

static bool set_data_origin(json_t *claim, const json_t *from_backup,
                            enum dc_velero_verdict verdict)
{
    switch (verdict) {
    case DC_VELERO_FILL:
        return put_source(claim, from_backup) && prepare_population(claim, from_backup);
    case DC_VELERO_KEEP:
        return put_source(claim, from_backup) && prepare_binding(claim, from_backup);
    case DC_VELERO_FROM_SNAPSHOT:
        return annotate_snapshot(claim) && put_source(claim, from_backup);
    case DC_VELERO_EMPTY:
        return set_annotation(claim, DC_ANNOTATION_RECOVER_FROM, DC_RECOVER_EMPTY) &&
               put_source(claim, from_backup);
    case DC_VELERO_WITHOUT_SOURCE:
        drop_source(claim);
        break;
    case DC_VELERO_FAIL:
    case DC_VELERO_SKIP:
    case DC_VELERO_LEAVE:
        break;
    }
    return true;
}

bool dc_velero_change_claim(json_t *claim, const json_t *from_backup,
                            enum dc_velero_verdict verdict)
{
    const char *datavolume = dc_velero_datavolume_of(from_backup);

    drop_finalizer(claim, DC_CLAIM_FINALIZER);
    if (!set_data_origin(claim, from_backup, verdict))
        return false;
    if (verdict == DC_VELERO_WITHOUT_SOURCE || verdict == DC_VELERO_LEAVE ||
        dc_is_supplied_by_data_mover(claim))
        dc_remove_own_selector(claim);
    return !datavolume || dc_json_annotation(from_backup, UNPOPULATED_ANNOTATION) ||
           set_annotation(claim, DC_ANNOTATION_CDI_POPULATED_FOR, datavolume);
}

/* --- DataVolumes --- */

/*
 * Earlier restores and KubeVirt's plugin set prePopulated, which makes a DataVolume wait for
 * its PVC. A PVC that the DataVolume creates inherits DC_ANNOTATION_HAD_DATA.
 */
bool dc_velero_change_datavolume(json_t *datavolume, const json_t *from_backup,
                                 bool has_failed_claim)
{
    drop_finalizer(datavolume, DC_DATAVOLUME_FINALIZER);
    if (has_failed_claim)
        return set_annotation(datavolume, DC_ANNOTATION_CDI_PRE_POPULATED, dc_name(datavolume));
    if (!dc_velero_is_managed_by_decant(datavolume))
        return true;
    remove_annotation(datavolume, DC_ANNOTATION_CDI_PRE_POPULATED);
    return !dc_json_text_is(from_backup, "status.phase", "Succeeded") ||
           set_annotation(datavolume, DC_ANNOTATION_HAD_DATA, "true");
}
