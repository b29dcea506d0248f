// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/data_sources.h - resolves the target of a DataSource, and decides whether
 * that can be cloned. It reads only the spec and annotations, so CDI's DataSources work too.
 *
 * A DataSource references a PVC or a VolumeSnapshot, directly or through one other DataSource
 * in its namespace. The condition reasons are CDI's, because clients compare them
 * (pkg/controller/datasource-controller.go and its tests).
 */
#pragma once
#include <stdbool.h>

#include "runtime/frame/view.h"

/* Label on a DataSource or image, with the name of the DataImportCron that manages it. */
#define DC_DS_LABEL_CRON "cdi.kubevirt.io/dataImportCron"
/*
 * On a DataSource: the creation time and name of the WorkloadSnapshot that was published last.
 * Only a later one is published, so a rollback stays in force.
 */
#define DC_ANNOTATION_PUBLISHED "protection.decant.dev/published"

enum dc_ds_kind { DC_DS_NOTHING, DC_DS_CLAIM, DC_DS_SNAPSHOT, DC_DS_DATASOURCE };

/* A reference to an object. Strings are borrowed, and are "" for DC_DS_NOTHING. */
struct dc_ds_ref {
    enum dc_ds_kind kind;
    const char *ns, *name;
};

/* The observed state of a DataSource. Strings are borrowed. */
struct dc_ds_observed {
    struct dc_ds_ref self;       /* The DataSource itself. */
    struct dc_ds_ref referenced; /* The object that its spec references. */
    bool next_exists;            /* The spec references another DataSource, which exists. */
    struct dc_ds_ref next;       /* The object that this second DataSource references. */
    /* The PVC or snapshot that the DataSource resolves to. */
    struct {
        bool exists;       /* False if it is being deleted. */
        bool ready;        /* The PVC is populated, or the snapshot is ready to use. */
        const char *phase; /* Phase of the DataVolume with the PVC's name, or "". */
        bool unfilled;     /* The PVC is bound to a volume that was not populated. */
    } origin;
};

/* Fits a sentence with two namespaces and two names of 253 characters. */
#define DC_DS_TEXT_SIZE 768

/* The reason of a DataSource that references nothing, directly or through another one. */
#define DC_DS_NO_SOURCE "NoSource"

struct dc_ds_plan {
    bool ready;
    const char *reason; /* A static string, or the DataVolume's borrowed phase. */
    char message[DC_DS_TEXT_SIZE];
    /* The resolved PVC or snapshot, which may not exist; or DC_DS_NOTHING. */
    struct dc_ds_ref origin;
};

/* The result of dc_ds_observe(). All pointers are borrowed from the view. */
struct dc_ds_observation {
    struct dc_ds_observed observed;
    const json_t *origin; /* The resolved PVC or snapshot, or NULL. */
};

/* Parse spec.source of a DataVolume or DataSource. `ns` is the default namespace. */
struct dc_ds_ref dc_ds_read_source(const json_t *source, const char *ns);
/*
 * Resolve a DataSource. The controller must watch DataSources, DataVolumes, PVCs, PVs and
 * VolumeSnapshots.
 */
void dc_ds_observe(struct dc_view *v, const json_t *datasource, struct dc_ds_observation *ret);
/* Decide whether the DataSource is ready, and why. *ret borrows from `o`. */
void dc_ds_plan_next(const struct dc_ds_observed *o, struct dc_ds_plan *ret);

/* Build a spec.source that references this PVC or snapshot, or an empty one. */
json_t *dc_ds_make_source(const struct dc_ds_ref *origin);
/* Return "PersistentVolumeClaim" or "VolumeSnapshot". */
const char *dc_ds_get_kind_name(const struct dc_ds_ref *origin);

/* Return the PVC or snapshot that is being prepared to replace the DataSource's target. */
struct dc_ds_ref dc_ds_read_next(const json_t *datasource);
/*
 * Whether a DataSource in the object's own namespace references it or is about to, or a PVC is
 * still cloning it as an earlier version. `key` is from dc_source_key(). The controller must
 * watch DataSources and PVCs.
 */
bool dc_ds_is_published(struct dc_view *v, const char *ns, const char *key);
