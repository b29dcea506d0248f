// SPDX-License-Identifier: Apache-2.0
/*
 * spec/spec.h - interprets a DataVolume's spec and annotations: its import source and its
 * storage.
 *
 * These are pure functions, which rely on the CRD's validation. They also apply to a
 * DataImportCron's template.
 */
#pragma once
#include "base/text/json.h"
#include "runtime/frame/view.h"
#include "runtime/names.h"

#define DC_DV_PREFIX "cdi.kubevirt.io/"

/* Annotation on a DataVolume. With "true", it may adopt an existing PVC of the same name. */
#define DC_DV_ANNOTATION_ADOPTION DC_DV_PREFIX "allowClaimAdoption"
/* Annotation on a PVC: the UID of the DataVolume that created it. */
#define DC_DV_ANNOTATION_CREATED_FOR DC_DV_PREFIX "createdForDataVolume"
/*
 * Annotations on a VolumeSnapshot: the volume mode of its PVC, and its size for drivers that do
 * not report status.restoreSize.
 */
#define DC_DV_ANNOTATION_SOURCE_MODE DC_DV_PREFIX "storage.import.sourceVolumeMode"
#define DC_DV_ANNOTATION_SOURCE_SIZE DC_PREFIX "source-size"

/*
 * Return the imported field of spec.source as a static string, such as "http", or "" if there
 * is none.
 */
const char *dc_dv_import_member(const json_t *dv);
/* Build the spec of the DataVolume's Import. */
json_t *dc_dv_import_spec_make(const json_t *dv);

/*
 * The storage settings for a new PVC, borrowed from the view. The controller must watch
 * StorageClasses, StorageProfiles and CDIConfigs.
 */
struct dc_dv_storage {
    /*
     * KubeVirt's default StorageClass, to set in the PVC; "" if the DataVolume or Kubernetes
     * chooses.
     */
    const char *class_name;
    const json_t *class;   /* The PVC's StorageClass, or NULL if it does not exist. */
    const json_t *profile; /* The StorageProfile, or NULL. */
    const json_t *config;  /* The CDIConfig, or NULL. */
    unsigned overhead;     /* File system overhead, in thousandths. */
    /* All CSIDrivers, whose annotations can declare access modes. */
    const json_t *csi_drivers;
};
struct dc_dv_storage dc_dv_choose_storage(struct dc_view *v, const json_t *dv);
/*
 * dc_dv_find_storage() is like dc_dv_choose_storage(), but reads through a callback. That
 * returns the borrowed object or NULL; for a NULL name, an array of all objects of the kind.
 */
typedef const json_t *dc_dv_get_fn(void *arg, enum dc_kube_kind kind, const char *name);
struct dc_dv_storage dc_dv_find_storage(dc_dv_get_fn *get, void *arg, const json_t *dv);

/* Defaults for the fields that a DataVolume's spec omits. */
struct dc_dv_defaults {
    struct dc_dv_storage storage;
    uint64_t bytes;       /* Size of the clone's source, or the image's virtual size. */
    bool size_unreported; /* The clone's source is ready, but its size is unknown. */
    bool block;           /* The clone's source has volumeMode Block. */
    bool files;           /* The clone's source has volumeMode Filesystem. */
    bool image;           /* `bytes` is the virtual size of an image. */
    /* The StorageProfile, and not the clone's source, decides the default volumeMode. */
    bool uses_profile_mode;
};
/* Whether the DataVolume's spec sets the PVC's size. */
bool dc_dv_has_size(const json_t *dv);
/*
 * Whether the PVC must wait for a missing StorageClass to supply a mode that the spec omits. A
 * PVC's modes are immutable.
 */
bool dc_dv_lacks_class(const json_t *dv, const struct dc_dv_defaults *defaults);
/*
 * Whether the StorageClass exists, but neither the spec nor its StorageProfile gives an access
 * mode.
 */
bool dc_dv_guesses_modes(const json_t *dv, const struct dc_dv_defaults *defaults);
/* Whether to preallocate the disk, according to the spec or else the CDIConfig. */
bool dc_dv_preallocates(const json_t *dv, const struct dc_dv_defaults *defaults);
/*
 * Return the size in bytes of disk.img in a Filesystem PVC, a multiple of 1 MiB, or 0 for as
 * large as the PVC allows.
 */
uint64_t dc_dv_disk_bytes(const json_t *dv, const struct dc_dv_defaults *defaults);
/*
 * Convert spec.storage to a PVC spec without a data source. Returns NULL if the size is too
 * large.
 */
json_t *dc_dv_storage_spec_make(const json_t *dv, const struct dc_dv_defaults *defaults);
