// SPDX-License-Identifier: Apache-2.0
/*
 * spec/spec.h - what the spec of a DataVolume asks for: its import, its storage class, and the annotations that belong to
 * it. Pure functions; the CRD has checked the spec. The template of a DataImportCron has the same form.
 */
#pragma once
#include "base/text/json.h"
#include "runtime/frame/view.h"
#include "runtime/names.h"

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
    const json_t *config;  /* the CDIConfig; NULL */
    unsigned overhead;     /* of its file systems, in thousandths */
};
struct dc_dv_storage dc_dv_choose_storage(struct dc_view *v, const json_t *dv);
/* The same without a view. get lends the object of this name, or NULL; without a name, an array of all of the kind. */
typedef const json_t *dc_dv_get_fn(void *arg, enum dc_kube_kind kind, const char *name);
struct dc_dv_storage dc_dv_find_storage(dc_dv_get_fn *get, void *arg, const json_t *dv);

/* What the spec leaves open. */
struct dc_dv_defaults {
    struct dc_dv_storage storage;
    uint64_t bytes; /* of what is cloned, or of the disk in the image             */
    bool untold;    /* what is cloned is ready, and its size is not known         */
    bool block;     /* what is cloned is Block                                    */
    bool files;     /* ... or Filesystem                                          */
    bool image;     /* they are of an image                                       */
};
/* The size that the claim asks for is in the spec. */
bool dc_dv_has_size(const json_t *dv);
/* The spec leaves a mode to the storage class, and there is none yet: modes of a claim cannot be changed. */
bool dc_dv_lacks_class(const json_t *dv, const struct dc_dv_defaults *defaults);
/* The class is there, and neither the spec nor a StorageProfile tells the access mode of a new claim. */
bool dc_dv_guesses_modes(const json_t *dv, const struct dc_dv_defaults *defaults);
/* All the space of the disk is to be allocated: by the spec or, where that does not say, by the CDIConfig. */
bool dc_dv_preallocates(const json_t *dv, const struct dc_dv_defaults *defaults);
/* The size that disk.img is to have in a Filesystem claim, in whole MiB. 0: as large as the claim allows. */
uint64_t dc_dv_disk_bytes(const json_t *dv, const struct dc_dv_defaults *defaults);
/* The spec of the claim for spec.storage, without a source. NULL: out of memory. */
json_t *dc_dv_storage_spec_make(const json_t *dv, const struct dc_dv_defaults *defaults);
