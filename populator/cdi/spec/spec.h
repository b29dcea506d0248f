// SPDX-License-Identifier: Apache-2.0
/*
 * spec/spec.h - what the spec of a DataVolume asks for: its import, its storage class, and the annotations that belong to
 * it. Pure functions; the CRD has checked the spec. The template of a DataImportCron has the same form.
 */
#pragma once
#include "base/json.h"
#include "runtime/names.h"
#include "runtime/view.h"

#define DC_DV_PREFIX "cdi.kubevirt.io/"

/* On a DataVolume, "true": it may take over a claim of its name. */
#define DC_DV_NOTE_ADOPTION DC_DV_PREFIX "allowClaimAdoption"
/* On a claim: the UID of the DataVolume that created it. */
#define DC_DV_NOTE_CREATED_FOR DC_DV_PREFIX "createdForDataVolume"
/* On a VolumeSnapshot: the volume mode of its claim, and its size, for drivers that do not report status.restoreSize. */
#define DC_DV_NOTE_SOURCE_MODE DC_DV_PREFIX "storage.import.sourceVolumeMode"
#define DC_DV_NOTE_SOURCE_SIZE DC_PREFIX "source-size"

/* The member of spec.source that is imported: "http". "": none. Static. */
const char *dc_dv_import_member(const json_t *dv);
/* The spec of the Import that reads it. NULL: out of memory. */
json_t *dc_dv_import_spec_make(const json_t *dv);

/* The storage class of a new claim. Borrowed from the view, which has classes, StorageProfiles and CDIConfigs. */
struct dc_dv_storage {
    const char
        *class_name; /* for the claim's spec; "": leave it to the DataVolume and Kubernetes */
    const json_t *class;   /* that the claim gets; NULL: it does not exist */
    const json_t *profile; /* its StorageProfile; NULL */
    unsigned overhead;     /* of its file systems, in thousandths */
};
struct dc_dv_storage dc_dv_choose_storage(struct dc_view *v, const json_t *dv);
