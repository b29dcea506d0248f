// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/objects.h - pure functions that build the objects for a DataVolume, whose spec
 * the CRD has validated.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text/json.h"
#include "datasources/datasources.h"
#include "datavolumes/plan.h"
#include "kube/patch.h"
#include "kube/resource.h"
#include "runtime/ignored_settings.h"
#include "spec/spec.h"

/*
 * Annotation on a PVC: it uses a volume populator, so it is bound only after it has its data.
 */
#define DC_DV_ANNOTATION_POPULATOR DC_DV_PREFIX "storage.usePopulator"
/* Annotation on a PVC: the number of retries. */
#define DC_DV_ANNOTATION_RESTARTS DC_DV_PREFIX "storage.pod.restarts"
/* Annotation on a DataVolume: the clone strategy, named as in a StorageProfile. */
#define DC_DV_ANNOTATION_CLONE_TYPE DC_DV_PREFIX "cloneType"
/*
 * Annotation on a DataVolume cloned from another namespace. Its value is empty: admission has
 * authorised the clone, so no token is needed.
 */
#define DC_DV_ANNOTATION_CLONE_TOKEN DC_DV_PREFIX "storage.extended.clone.token"

/*
 * Return the dataSourceRef or dataSource in the DataVolume's PVC spec, or NULL if it has none
 * or uses `source` or `sourceRef`.
 */
json_t *dc_dv_given_source(const json_t *dv);
/* Return the type of the DataVolume's source. Another populator's kind counts as an import. */
enum dc_dv_source dc_dv_source(const json_t *dv);
/* Return the API kind for a type of source, such as DC_KUBE_IMPORT. */
enum dc_kube_kind dc_dv_source_kind(enum dc_dv_source source);

/*
 * Return the missing annotations that CDI's clients expect on a populated DataVolume: its
 * `clone_type` ("" if not cloned), and whether its PVC was restored with data. NULL if none are
 * missing.
 */
json_t *dc_dv_annotations_make(const json_t *dv, const json_t *claim, const char *clone_type);
/*
 * Return the labels from which KubeVirt infers the instance type and preference, or NULL if the
 * DataVolume already has any. They come from the PVC, which has those of a container image, or
 * else from the clone source `origin`, which may be NULL.
 */
json_t *dc_dv_labels_make(const json_t *dv, const json_t *claim, const json_t *origin);

/* Return a PVC merge patch that requests a retry and records the retry count. */
json_t *dc_dv_make_retry_patch(int64_t retries);
/* Return the PVC's count of automatic retries, or 0 if a user has set the retry annotation. */
int64_t dc_dv_retries(const json_t *claim);

/*
 * Label that exempts a PVC from OpenShift's alerts, because a disk image fills its file system
 * from the start.
 */
#define DC_DV_LABEL_FULL "alerts.k8s.io/KubePersistentVolumeFillingUp"

/* A DataVolume's source is named "datavolume-UID", which cannot clash with a user's object. */
#define DC_DV_SOURCE_PREFIX    DC_DATAVOLUME_SOURCE_PREFIX
#define DC_DV_SOURCE_NAME_SIZE (DC_UID_SIZE + 12)
const char *dc_dv_source_name(const json_t *dv, char ret[DC_DV_SOURCE_NAME_SIZE]);

/* Build the DataVolume's Import, Clone or Upload. `origin` is the source of a Clone. */
json_t *dc_dv_source_make(const json_t *dv, const struct dc_ds_ref *origin,
                          const struct dc_dv_defaults *defaults);

/*
 * Build the DataVolume's PVC, which references the source, or return NULL if its size is too
 * large.
 */
json_t *dc_dv_claim_make(const json_t *dv, const struct dc_dv_defaults *defaults);

/*
 * Return a merge patch that removes the GitOps tracking markers (runtime/gitops_markers.h) that
 * CDI and older releases copied to the PVC. NULL if it has none, or was not created for a
 * DataVolume and may have its own manifest.
 */
json_t *dc_dv_make_untrack_patch(const json_t *claim);

/* List the DataVolume's settings that Decant ignores. */
void dc_dv_list_ignored(const json_t *dv, const struct dc_dv_defaults *defaults,
                        struct dc_ignored *ret);

/*
 * Annotation on a DataVolume: Decant, not the user, added the "orphan" finalizer in place of
 * its own.
 */
#define DC_DV_ANNOTATION_ORPHAN DC_PREFIX "added-orphan"
/*
 * Return a merge patch that adds our finalizer, or one that replaces it with "orphan" before
 * Decant is uninstalled; see pvc_protection.c.
 */
json_t *dc_dv_make_finalizer_patch(const json_t *dv);
json_t *dc_dv_make_orphan_patch(const json_t *dv);
/*
 * Append operations that remove the PVC's owner reference with this UID. Returns false, leaving
 * the patch unchanged, if there is none.
 */
bool dc_dv_release_claim(struct dc_kube_patch *patch, const json_t *claim, const char *uid);

/*
 * Build the DataVolume's status. `previous`, which may be NULL, supplies the timestamps of
 * unchanged conditions.
 */
json_t *dc_dv_status_make(const struct dc_dv_observed *o, const struct dc_dv_plan *plan,
                          const json_t *previous, const char *now);
