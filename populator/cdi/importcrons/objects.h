// SPDX-License-Identifier: Apache-2.0
/*
 * importcrons/objects.h - pure functions that build a DataImportCron's objects. They assume
 * that the CRD has validated the spec.
 */
#pragma once
#include "base/crypto/digest.h"
#include "base/text/json.h"
#include "datasources/datasources.h"
#include "importcrons/plan.h"
#include "runtime/source_version.h"
#include "spec/spec.h"

/* CDI's annotations on a DataImportCron: the desired digest, and the time of the next poll. */
#define DC_IC_ANNOTATION_DIGEST    DC_ANNOTATION_DESIRED_DIGEST
#define DC_IC_ANNOTATION_NEXT_POLL "cdi.kubevirt.io/storage.import.nextCronTime"
/* The annotation with the time when an image last became the current one. */
#define DC_IC_ANNOTATION_LAST_USE "cdi.kubevirt.io/storage.import.lastUseTime"
/* The annotation on a snapshot with its PVC's StorageClass. */
#define DC_IC_ANNOTATION_CLASS "cdi.kubevirt.io/storage.import.storageClass"

/*
 * The annotation with the digest that the last poll found. The desired digest differs from it
 * during a rollback.
 */
#define DC_IC_ANNOTATION_POLLED DC_PREFIX "polled-digest"
/* The annotation on a cloned image's DataVolume and PVC with the UID of the original image. */
#define DC_IC_ANNOTATION_CLONED_FROM DC_PREFIX "cloned-from-image"

int64_t dc_ic_created_s(const json_t *object);

/* A poll is an Import named "dataimportcron-UID". */
#define DC_IC_POLL_PREFIX    "dataimportcron-"
#define DC_IC_POLL_NAME_SIZE (DC_UID_SIZE + 16)
const char *dc_ic_poll_name(const json_t *cron, char ret[DC_IC_POLL_NAME_SIZE]);
json_t *dc_ic_build_poll(const json_t *cron);
/*
 * Computes a key that is equal for polls that can share a result: a hash of the source, plus
 * the namespace if the source may reference objects in it.
 */
void dc_ic_poll_key(const json_t *import, char ret[DC_DIGEST_TEXT]);
/*
 * Gets the digest of the version that a poll found, or "" if the source offers no way to
 * identify versions.
 */
void dc_ic_digest_of(const json_t *import, char ret[DC_DIGEST_TEXT]);
/* Derives a digest from a source PVC's UID. */
void dc_ic_digest_of_claim(const json_t *claim, char ret[DC_DIGEST_TEXT]);

/*
 * An image is named "DATASOURCE-" plus the first 12 digits of its digest. If that name is taken
 * in another StorageClass, pass `class` to append 6 digits of its hash; otherwise pass "".
 */
#define DC_IC_IMAGE_NAME_SIZE 96
#define DC_IC_DIGITS          12
#define DC_IC_CLASS_DIGITS    6
const char *dc_ic_image_name(const json_t *cron, const char *digest, const char *class,
                             char ret[DC_IC_IMAGE_NAME_SIZE]);
/*
 * Builds the DataVolume that imports the version with this digest. `now` becomes its last-use
 * time.
 */
json_t *dc_ic_build_image(const json_t *cron, const char *name, const char *digest,
                          const char *now);

/*
 * Changes an image's DataVolume to clone `origin`, a PVC or VolumeSnapshot of the same version.
 * Takes ownership of `image` and returns it, or NULL if the template is malformed.
 */
json_t *dc_ic_image_set_origin(json_t *image, const json_t *origin);

/*
 * Sets the access mode that the StorageProfile (which may be NULL) requests for images. Takes
 * ownership of `image` and returns it, or NULL if the template is malformed.
 */
json_t *dc_ic_apply_profile_access_mode(json_t *image, const json_t *profile);
/* Returns the VolumeSnapshotClass for images, or "". */
const char *dc_ic_snapshot_class(const json_t *profile);

/* Builds an image's VolumeSnapshot, named like its PVC. `class` is the VolumeSnapshotClass. */
json_t *dc_ic_build_snapshot(const json_t *cron, const char *image, const json_t *claim,
                             const char *class, const char *now);

/* Builds the managed DataSource. It points to `image`, unless the image's name is "". */
json_t *dc_ic_build_datasource(const json_t *cron, const struct dc_ic_image *image);
/* Builds a merge patch that labels the DataSource as managed and points it to `image`. */
json_t *dc_ic_datasource_patch(const json_t *cron, const json_t *datasource,
                               const struct dc_ic_image *image);

/*
 * The permissions that allow cloning a PVC from another namespace; either one is enough.
 *
 * The controller itself may clone anything, and deploy/cdi/admission.yaml checks only when the
 * DataImportCron is created. So, like CDI, it checks the DataImportCron's ServiceAccount before
 * each such clone.
 */
enum dc_ic_permission { DC_IC_MAY_CLONE, DC_IC_MAY_RUN_PODS, DC_IC_PERMISSIONS };

/*
 * Returns the source PVC's namespace (borrowed) if it differs from the DataImportCron's, or
 * NULL.
 */
const char *dc_ic_foreign_namespace(const json_t *cron);
/* Builds the SubjectAccessReview for one permission. */
json_t *dc_ic_build_access_review(const json_t *cron, enum dc_ic_permission right);
/* Formats the message that says which permission the ServiceAccount lacks. */
void dc_ic_describe_missing_permission(const json_t *cron, char *ret, size_t size);

/* Builds the merge patch that records a poll's result on the DataImportCron. */
json_t *dc_ic_build_digest_patch(const char *digest, int64_t next_s);

/* Builds the status. Returns NULL if a message is not valid UTF-8. */
json_t *dc_ic_build_status(const struct dc_ic_observed *o, const struct dc_ic_plan *plan,
                           const json_t *cron, const char *now);
