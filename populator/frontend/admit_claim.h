// SPDX-License-Identifier: Apache-2.0
/*
 * frontend/admit_claim.h - admission webhooks for the PVCs of CDI clients. They do no I/O
 * themselves. The paths match deploy/cdi/virtctl/webhook.yaml.
 *
 * Each function returns the response to an admission.k8s.io/v1 AdmissionReview, or NULL if the
 * review is invalid.
 */
#pragma once
#include "base/text/json.h"
#include "kube/resource.h"

#define DC_GW_UPLOAD_TARGETS   "/upload-targets"
#define DC_GW_STORAGE_PROFILES "/storage-profiles"
#define DC_GW_DATAVOLUMES      "/datavolumes"

/* Admits the object without changes. */
json_t *dc_gw_admit_unchanged(const json_t *review);

/*
 * Adds a dataSourceRef to a new PVC whose CDI annotations request an upload (as virtctl
 * image-upload does), an import or a clone. That field cannot be set after creation.
 *
 * It refers to an Upload with the PVC's name, or to an Import or Clone with a generated name. A
 * label tells the controller to create that object. The upload annotation is rejected on an
 * existing PVC whose source is not an Upload.
 */
json_t *dc_gw_admit_claim(const json_t *review);

/*
 * Reads a cluster-scoped object, or an array of all objects of the kind if `name` is NULL.
 * `*ret` is a new reference, or NULL if the object does not exist.
 */
typedef int dc_gw_read_fn(void *arg, enum dc_kube_kind kind, const char *name, json_t **ret,
                          struct dc_err *err);
/*
 * Sets the StorageClass, modes and size of a new PVC labelled
 * cdi.kubevirt.io/applyStorageProfile, as for a DataVolume with spec.storage. Never rejects the
 * PVC: if a read fails, it is admitted unchanged with a warning.
 */
json_t *dc_gw_apply_profile(const json_t *review, dc_gw_read_fn *read_object, void *arg);
