// SPDX-License-Identifier: Apache-2.0
/*
 * exports/reader/snapshot_copy.c - exports a VolumeSnapshot through a temporary PVC that the
 * export owns.
 *
 * When the VolumeSnapshot is ready, a Clone and then the PVC are created, and the PVC is
 * populated immediately. A WorkloadSnapshot provides a VolumeSnapshot and a PVC spec for each
 * volume.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "exports/bucket_layout.h"
#include "exports/reader/substitute_classes.h"
#include "exports/reader/volume.h"
#include "runtime/storage/new_claim.h"
#include "runtime/storage/snapshot_trust.h"
#include "runtime/storage/traits.h"
#include "runtime/storage/volume_snapshots.h"
#include "schedules/live_backup.h"

/* A copy that makes no progress for this long is reported as stalled. */
#define STALL_S (3 * 3600)

/* --- The source snapshot --- */

/*
 * Records why the snapshot cannot be exported, unless `volume` is NULL. Always returns false.
 */
__attribute__((format(printf, 3, 4))) static bool record_obstacle(struct dc_ex_volume *volume,
                                                                  const char *reason,
                                                                  const char *fmt, ...)
{
    va_list ap;

    if (!volume)
        return false;
    volume->observed.obstacle = reason;
    va_start(ap, fmt);
    (void)vsnprintf(volume->obstacle, sizeof volume->obstacle, fmt, ap);
    va_end(ap);
    return false;
}

static bool can_export(const json_t *export, const json_t *snapshot,
                       struct dc_ex_volume *volume)
{
    const char *uid = dc_json_str(export, "status.sourceUID");
    const json_t *ready = dc_json_condition(snapshot, "Ready");

    if (!snapshot)
        return record_obstacle(volume, "SourceNotFound",
                               "waiting for WorkloadSnapshot %s, which does not exist",
                               dc_ex_source_name(export));
    if (uid && !dc_json_text_is(snapshot, "metadata.uid", uid))
        return record_obstacle(
            volume, "SourceNotFound",
            "the WorkloadSnapshot was replaced by another one; create another export");
    if (dc_json_str(snapshot, "spec.schedule"))
        return record_obstacle(
            volume, "Unsupported",
            "the WorkloadSnapshot is a schedule: export one of the snapshots that it takes, "
            "or all of them to a bucket, with spec.destination");
    if (dc_snapshot_is_live(snapshot) && !dc_ex_stores_workload(export))
        return record_obstacle(volume, "Unsupported",
                               "a live WorkloadSnapshot can only be stored in a bucket; create "
                               "an export with spec.destination");
    return dc_json_bool(snapshot, "status.readyToUse") ||
           dc_get_live_phase(snapshot) != DC_LIVE_NONE ||
           record_obstacle(volume, "SourceNotReady",
                           "waiting for the WorkloadSnapshot to be ready to use: %s",
                           dc_json_text_or_empty(ready, "message"));
}

static const json_t *get_source(struct dc_view *v, enum dc_kube_kind kind, const json_t *export)
{
    return dc_view_get(v, kind, dc_namespace(export), dc_ex_source_name(export));
}

const json_t *dc_ex_find_workload(struct dc_view *v, const json_t *export)
{
    const json_t *snapshot = dc_ex_has_workload_source(export)
                                 ? get_source(v, DC_KUBE_WORKLOADSNAPSHOT, export)
                                 : NULL;

    return can_export(export, snapshot, NULL) ? snapshot : NULL;
}

static bool observe_workload(const struct dc_ex_export *x, struct dc_ex_volume *volume)
{
    const json_t *recorded =
        dc_json_find(dc_json_at(x->snapshot, "status.volumes"), "claimName", volume->name);

    if (!can_export(x->object, get_source(x->view, DC_KUBE_WORKLOADSNAPSHOT, x->object),
                    volume))
        return false;
    volume->copy.snapshot = dc_json_text_or_empty(recorded, "volumeSnapshotName");
    volume->copy.size = json_object_get(recorded, "restoreSize");
    volume->copy.claim = json_object_get(recorded, "claim");
    return recorded ||
           record_obstacle(volume, "SourceNotFound",
                           "the WorkloadSnapshot does not contain this volume any more");
}

static bool observe_snapshot(const struct dc_ex_export *x, struct dc_ex_volume *volume)
{
    const json_t *snapshot = get_source(x->view, DC_KUBE_SNAPSHOT, x->object);
    const char *claim =
        dc_json_text_or_empty(snapshot, "spec.source.persistentVolumeClaimName");

    if (!snapshot)
        return record_obstacle(volume, "SourceNotFound",
                               "waiting for VolumeSnapshot %s, which does not exist",
                               volume->name);
    if (!dc_json_bool(snapshot, "status.readyToUse"))
        return record_obstacle(volume, "SourceNotReady",
                               "waiting for the VolumeSnapshot to be ready to use");
    volume->copy.snapshot = volume->name;
    volume->copy.size = dc_json_at(snapshot, "status.restoreSize");
    volume->copy.claim = dc_view_get(x->view, DC_KUBE_PVC, dc_namespace(snapshot), claim);
    return volume->copy.claim ||
           record_obstacle(
               volume, "Unsupported",
               "PVC %.253s, from which the snapshot was taken, has been deleted, so the "
               "volume's settings are unknown: create a PVC from the snapshot, and export that",
               claim);
}

/* --- A substitute for the StorageClass --- */

/* Returns the index of the StorageClass that follows `name`, or 0. */
static size_t find_next_class(const json_t *classes, const char *name)
{
    for (size_t i = 1; i < json_array_size(classes); i++)
        if (strcmp(dc_name(json_array_get(classes, i - 1)), name) == 0)
            return i;
    return 0;
}

/* Tries the substitutes in turn. The error of the last one is reported. */
static void choose_substitute_class(struct dc_view *v, const char *ns,
                                    struct dc_ex_volume *volume)
{
    const json_t *snapshot = dc_view_get(v, DC_KUBE_SNAPSHOT, ns, volume->copy.snapshot);
    const json_t *content =
        dc_view_get(v, DC_KUBE_SNAPSHOTCONTENT, NULL,
                    dc_json_str(snapshot, "status.boundVolumeSnapshotContentName"));
    const char *driver = dc_json_str(content, "spec.driver");
    const char *used = dc_json_text_or_empty(volume->claim, "spec.storageClassName");
    struct dc_ex_observed *o = &volume->observed;
    struct dc_ex_memory *m = volume->memory;

    if (!driver) {
        (void)record_obstacle(volume, "SourceNotFound",
                              "waiting for VolumeSnapshot %s, which is missing or not bound",
                              volume->copy.snapshot);
        return;
    }
    const json_t *classes =
        dc_ex_list_substitute_classes(v, driver, dc_find_snapshot_source(v, content));

    o->needs_other_class = o->has_own_copy && (o->copy_has_failed || o->copy_is_late) &&
                           find_next_class(classes, used) > 0;
    if (o->needs_other_class)
        (void)snprintf(m->failed_class, sizeof m->failed_class, "%s", used);
    volume->copy.class = json_array_get(classes, find_next_class(classes, m->failed_class));
    if (!volume->copy.class)
        (void)record_obstacle(
            volume, "Unsupported",
            "the snapshot of %s cannot be restored: the PVC has no StorageClass that "
            "provisions "
            "volumes, and CSI driver %s has none that can restore it. Create a StorageClass "
            "for that driver, with the same Secrets as the PV",
            volume->name, driver);
}

/* --- The temporary PVC --- */

/* Ignores a Population left by an earlier PVC of the same name. */
static const json_t *find_population(struct dc_view *v, const json_t *claim)
{
    const json_t *population =
        dc_view_get(v, DC_KUBE_POPULATION, dc_namespace(claim), dc_name(claim));

    return dc_is_owned_by(population, claim) ? population : NULL;
}

int64_t dc_ex_get_copy_progress_time(struct dc_view *v, const json_t *export)
{
    const json_t *server;
    int64_t latest_s = 0;
    size_t i;

    json_array_foreach (dc_json_at(export, "status.servers"), i, server) {
        const json_t *claim = dc_view_get(v, DC_KUBE_PVC, dc_namespace(export),
                                          dc_json_text_or_empty(server, "id"));

        if (claim)
            latest_s = DC_MAX(latest_s,
                              dc_time_s(find_population(v, claim), "status.lastProgressTime"));
    }
    return latest_s;
}

static void observe_fill(struct dc_view *v, struct dc_ex_volume *volume)
{
    const json_t *population = find_population(v, volume->claim);
    const int64_t progress_s = DC_MAX(dc_time_s(volume->claim, "metadata.creationTimestamp"),
                                      dc_time_s(population, "status.lastProgressTime"));
    const char *message =
        dc_json_text_or_empty(dc_json_condition(population, "Populated"), "message");

    volume->observed.copy_is_late = dc_ex_now(v) - progress_s > STALL_S;
    volume->observed.copy_has_failed = dc_json_text_is(population, "status.phase", "Failed");
    if (volume->observed.copy_has_failed ||
        dc_json_text_is(population, "status.lastError", message))
        volume->observed.copy_trouble = message;
}

void dc_ex_observe_copy(const struct dc_ex_export *x, struct dc_ex_volume *volume)
{
    const bool has_source = dc_ex_has_workload_source(x->object) ? observe_workload(x, volume)
                                                                 : observe_snapshot(x, volume);

    if (volume->observed.exists)
        observe_fill(x->view, volume);
    if (has_source && dc_ex_needs_substitute_class(x->view, volume->copy.claim))
        choose_substitute_class(x->view, dc_namespace(x->object), volume);
}

static json_t *make_metadata(const json_t *export, const char *id)
{
    return dc_ex_owned_metadata(export, id,
                                json_pack("{ss ss}", "app.kubernetes.io/managed-by",
                                          DC_CONTROLLER, DC_LABEL_TEMPORARY, "true"));
}

static json_t *make_clone(const json_t *export, const struct dc_ex_volume *volume)
{
    json_t *spec = json_pack("{s{ss ss}}", "source", "kind", "VolumeSnapshot", "name",
                             volume->copy.snapshot);

    return dc_assemble_object(DC_KUBE_CLONE, make_metadata(export, volume->id), spec);
}

/*
 * Requests ReadOnlyMany if the snapshot must be mounted in place to keep its metadata, which
 * avoids a copy. The volume populator decides whether the PVC really is such a view.
 */
static const char *choose_access_mode(struct dc_view *v, const struct dc_ex_volume *volume)
{
    const json_t *source = volume->copy.claim;
    const struct dc_storage_traits traits = dc_lookup_class_traits(
        v, volume->copy.class ? volume->copy.class : dc_class_of(v, source));

    return !dc_json_text_is(source, "spec.volumeMode", "Block") &&
                   dc_should_read_through_view(&traits, true)
               ? "ReadOnlyMany"
               : "ReadWriteOnce";
}

/* The PVC is like the snapshot's original, enlarged to restoreSize if necessary. */
json_t *dc_ex_build_copy(const struct dc_ex_export *x, const struct dc_ex_volume *volume)
{
    const json_t *source = volume->copy.claim, *size = volume->copy.size;
    const json_t *requests = dc_json_at(source, "spec.resources.requests");
    dc_autojson json_t *metadata = make_metadata(x->object, volume->id);
    json_t *class = volume->copy.class ? dc_json_at(volume->copy.class, "metadata.name")
                                       : dc_json_at(source, "spec.storageClassName");
    const char *least = json_string_value(size);
    uint64_t bytes = 0;

    if (!least || !dc_parse_quantity(least, &bytes) ||
        bytes <= dc_json_quantity(requests, "storage"))
        size = json_object_get(requests, "storage");
    (void)dc_json_put(metadata, "annotations",
                      json_pack("{ss}", DC_ANNOTATION_IMMEDIATE, "true"));
    json_t *spec = json_pack("{sO* sO* s[s] so so}", "storageClassName", class, "volumeMode",
                             dc_json_at(source, "spec.volumeMode"), "accessModes",
                             choose_access_mode(x->view, volume), "resources",
                             dc_build_storage_request(json_deep_copy(size)), "dataSourceRef",
                             dc_build_data_source(DC_KUBE_CLONE, volume->id));

    return dc_assemble_object(DC_KUBE_PVC, dc_steal(metadata), spec);
}

void dc_ex_copy_snapshot(const struct dc_ex_export *x, const struct dc_ex_volume *volume,
                         struct dc_outcome *out)
{
    out->step = DC_EX_STEP_COPY;
    if (dc_view_get(x->view, DC_KUBE_CLONE, dc_namespace(x->object), volume->id))
        dc_create_claim(x->view, volume->copy.claim, dc_ex_build_copy(x, volume), out);
    else
        dc_create(out, DC_KUBE_CLONE, make_clone(x->object, volume));
}
