// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/storage_class.h - interprets a StorageClass, to find out how its volumes must
 * be requested.
 *
 * A provisioner without CSI ignores dataSourceRef, and gives the PVC an empty volume. So such
 * PVCs use a front class, which has no real provisioner, and only their temporary PVCs use the
 * real StorageClass. All functions accept NULL for `class`.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "runtime/names.h"
#include "runtime/storage/drivers.h"

struct dc_view;

/* Keep these two values in sync with deploy/rbac/admission-classes.yaml. */
#define DC_FRONT_PROVISIONER DC_PREFIX "front"
#define DC_FRONT_SUFFIX      "-decant"
#define DC_CLASS_NAME_SIZE   (254 + sizeof DC_FRONT_SUFFIX)

/* On a PVC, for local-path-provisioner: "local" requests a PV to which fsGroup applies. */
#define DC_ANNOTATION_VOLUME_TYPE "volumeType"

#define DC_ANNOTATION_CLONE_STRATEGY "cdi.kubevirt.io/clone-strategy"
#define DC_ANNOTATION_DEFAULT_CLASS  "storageclass.kubernetes.io/is-default-class"

/*
 * Returns the default StorageClass, or NULL. Like Kubernetes (GetDefaultClass in
 * pkg/volume/util/storageclass.go), it chooses the newest class with the annotation, and then
 * the first by name.
 */
const json_t *dc_default_class(const json_t *classes, const char *annotation);

/* Whether the annotation equals `word`, ignoring case. */
bool dc_annotation_equals(const json_t *object, const char *annotation, const char *word);
/* Returns the value of a "true" or "false" annotation, or `otherwise` if it is neither. */
bool dc_get_bool_annotation(const json_t *object, const char *annotation, bool otherwise);

/* Returns a StorageClass parameter, or NULL. Like drivers, it ignores the case of the name. */
const char *dc_class_parameter(const json_t *class, const char *name);
/*
 * Returns the StorageClass's file system type, or ext4, which is the default of most drivers.
 */
const char *dc_class_fs_type(const json_t *class);

/*
 * Whether a boolean StorageClass parameter is set to anything but "false". ceph-csi accepts
 * every spelling of Go's ParseBool.
 */
bool dc_parameter_is_on(const char *value);

/* --- Classes without CSI --- */

/* Whether the StorageClass has only static PVs. */
bool dc_class_is_static(const json_t *class);
/* Whether the provisioner has a name that no CSI driver can have. */
bool dc_class_lacks_csi(const json_t *class);
/*
 * Returns the name of the real StorageClass behind a wrapper (front class), or NULL for any
 * other class.
 */
const char *dc_get_real_class_name(const json_t *class);
const char *dc_front_name(const char *class, char ret[DC_CLASS_NAME_SIZE]);

/*
 * Whether PVCs must use this StorageClass's front class. The controller must watch
 * StorageClasses for this function and the next two.
 */
bool dc_class_needs_front(struct dc_view *view, const json_t *class);
/*
 * Returns the name of the PVC's real StorageClass, resolving a front class. Returns NULL if it
 * is unset.
 */
const char *dc_claim_class_name(struct dc_view *view, const json_t *claim);
/* Returns the real StorageClass of a PVC or PV, or NULL. */
const json_t *dc_class_of(struct dc_view *view, const json_t *claim);

/* --- StorageClasses whose parameters depend on the PVC --- */

/* Whether a parameter's value contains a template for the PVC's namespace. */
bool dc_has_namespace_template(const char *value);
/* Returns what the parameters alone show. traits.c combines that with the annotations. */
enum dc_tenancy dc_detect_tenancy(const json_t *class);
/*
 * Whether the StorageClass derives a Secret from the PVC in a way that fails for temporary
 * PVCs. If so, `ret` gets the parameter as "KEY: VALUE".
 */
bool dc_class_has_per_pvc_secret(const json_t *class, enum dc_tenancy tenancy, char *ret,
                                 size_t size);
/* Whether the provisioner or a template reads this key of a PVC's "labels" or "annotations". */
bool dc_class_uses_metadata_key(const json_t *class, const char *where, const char *key);
