// SPDX-License-Identifier: Apache-2.0
/* importcrons/objects.h - the objects that a DataImportCron leads to. Pure functions; the CRD has checked the spec. */
#pragma once
#include "base/crypto/digest.h"
#include "base/text/json.h"
#include "datasources/datasources.h"
#include "importcrons/plan.h"
#include "runtime/source_version.h"
#include "spec/spec.h"

/* Annotations of CDI. On a cron: what the image is to be, and when the source is to be read next. */
#define DC_IC_NOTE_DIGEST DC_NOTE_DESIRED_DIGEST
#define DC_IC_NOTE_NEXT   "cdi.kubevirt.io/storage.import.nextCronTime"
/* On an image: when it became the current one. */
#define DC_IC_NOTE_USED "cdi.kubevirt.io/storage.import.lastUseTime"
/* On a snapshot: the storage class of its claim. */
#define DC_IC_NOTE_CLASS "cdi.kubevirt.io/storage.import.storageClass"

/* On a cron: the digest that the last poll found. The desired digest differs during a rollback. */
#define DC_IC_NOTE_POLLED DC_PREFIX "polled-digest"
/* On the DataVolume and PVC of an image: the UID of the stored image that it is a clone of. */
#define DC_IC_NOTE_CLONED_FROM DC_PREFIX "cloned-from-image"

/* RFC 3339 as seconds since 1970. 0: it is NULL, or no time. */
int64_t dc_ic_parse_time(const char *text);
int64_t dc_ic_created_s(const json_t *object);

/* "dataimportcron-UID": the Import of a poll. */
#define DC_IC_POLL_PREFIX    "dataimportcron-"
#define DC_IC_POLL_NAME_SIZE (DC_UID_SIZE + 16)
const char *dc_ic_poll_name(const json_t *cron, char ret[DC_IC_POLL_NAME_SIZE]);
json_t *dc_ic_poll_make(const json_t *cron);
/*
 * The same for polls that have the same answer: a hash of what they read, and of the namespace, unless the source can be
 * read without any object of that. "": out of memory.
 */
void dc_ic_poll_key(const json_t *import, char ret[DC_DIGEST_TEXT]);
/* What a poll has found, as a digest; "": nothing that tells versions apart. */
void dc_ic_digest_of(const json_t *import, char ret[DC_DIGEST_TEXT]);
/* The same of the claim that a cron follows. */
void dc_ic_digest_of_claim(const json_t *claim, char ret[DC_DIGEST_TEXT]);

/*
 * "DATASOURCE-" and the first 12 digits of the digest. class: "", or the storage class, if the image of that name has
 * another one; then 6 digits follow that stand for it.
 */
#define DC_IC_IMAGE_NAME_SIZE 96
#define DC_IC_DIGITS          12
#define DC_IC_CLASS_DIGITS    6
const char *dc_ic_image_name(const json_t *cron, const char *digest, const char *class,
                             char ret[DC_IC_IMAGE_NAME_SIZE]);
/* The DataVolume that imports what has this digest. now: see DC_IC_NOTE_USED. */
json_t *dc_ic_image_make(const json_t *cron, const char *name, const char *digest,
                         const char *now);

/*
 * Change that DataVolume so that it clones `origin`, a PVC or VolumeSnapshot with the same version.
 * Takes `image` and returns it, or NULL if out of memory.
 */
json_t *dc_ic_image_set_origin(json_t *image, const json_t *origin);

/* Takes an image's DataVolume, and returns it with the access mode that the StorageProfile, which may be NULL, wants of images. */
json_t *dc_ic_image_fit(json_t *image, const json_t *profile);
/* The VolumeSnapshotClass for images; "": there is none. */
const char *dc_ic_snapshot_class(const json_t *profile);

/* The VolumeSnapshot of an image, with the name of the image, which is its claim's. class: the VolumeSnapshotClass. */
json_t *dc_ic_snapshot_make(const json_t *cron, const char *image, const json_t *claim,
                            const char *class, const char *now);

/* image: that it names; its name "": none yet. */
json_t *dc_ic_datasource_make(const json_t *cron, const struct dc_ic_image *image);
/* A merge patch that makes it the cron's, and name that image. */
json_t *dc_ic_datasource_patch(const json_t *cron, const json_t *datasource,
                               const struct dc_ic_image *image);

/*
 * The controller writes the DataVolume of an image, and may clone everything. So before each image from a claim of another
 * namespace it asks the API server about the cron's ServiceAccount, as CDI does: deploy/cdi/admission.yaml asks only when
 * the cron is created. Any of these rights is enough, for the claim in its namespace.
 */
enum dc_ic_right { DC_IC_MAY_CLONE, DC_IC_MAY_RUN_PODS, DC_IC_RIGHTS };

/* The namespace of the source, if nobody has to be asked for it: NULL. Borrowed. */
const char *dc_ic_foreign_namespace(const json_t *cron);
/* The SubjectAccessReview. NULL: out of memory. */
json_t *dc_ic_right_make(const json_t *cron, enum dc_ic_right right);
/* For people: who lacks which right. */
void dc_ic_right_describe(const json_t *cron, char *ret, size_t size);

/* A merge patch of the cron after a poll. */
json_t *dc_ic_note_patch(const char *digest, int64_t next_s);

/* The status; previous may be NULL. NULL: out of memory. */
json_t *dc_ic_status_make(const struct dc_ic_observed *o, const struct dc_ic_plan *plan,
                          const json_t *cron, const char *now);
