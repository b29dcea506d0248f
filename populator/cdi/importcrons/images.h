// SPDX-License-Identifier: Apache-2.0
/* importcrons/images.h - finds a DataImportCron's images, their state and their users. */
#pragma once
#include "importcrons/objects.h"
#include "runtime/frame/view.h"

/*
 * Returns true if a DataVolume, PVC or VolumeSnapshot is an image of this DataImportCron, which
 * may then delete it. `class` is its StorageClass, or "" if unknown.
 *
 * The label is not enough, because restores and users copy it. The object must also have the
 * name that the DataImportCron generates or recorded on it, or else show no sign of being a
 * copy. The latter lets users hand over an existing object by labelling it.
 */
bool dc_ic_is_own_image(const json_t *cron, const json_t *object, enum dc_kube_kind kind,
                        const char *class);
/*
 * Returns true if the DataImportCron may delete a labelled DataVolume that has failed, or that
 * a snapshot has replaced. The label must identify a DataImportCron that manages the same
 * DataSource, or a deleted one, whose failed import would otherwise block its successor.
 */
bool dc_ic_may_delete_datavolume(struct dc_view *v, const json_t *cron, const json_t *dv);

/*
 * Returns the object with a DataImportCron label that represents the named image, or NULL. In
 * order of preference: a ready VolumeSnapshot, the DataVolume, an unready VolumeSnapshot, or a
 * PVC without a DataVolume (older CDI releases deleted theirs).
 */
const json_t *dc_ic_find_image(struct dc_view *v, const char *ns, const char *name,
                               enum dc_kube_kind *ret_kind);
/* Observes the named image, except for ret->needed. Returns false if it does not exist. */
bool dc_ic_observe_image(struct dc_view *v, const json_t *cron, const char *name,
                         struct dc_ic_image *ret);
/*
 * For an image that is being converted from a VolumeSnapshot to a PVC: makes *image describe
 * the DataVolume once that is complete and has the snapshot's data. Returns false if the
 * DataVolume does not exist.
 */
bool dc_ic_prefer_claim(struct dc_view *v, const char *ns, struct dc_ic_image *image);
/*
 * Chooses the name of the image with this digest. `class` is the StorageClass for new PVCs, or
 * "" if unknown.
 */
void dc_ic_choose_image_name(struct dc_view *v, const json_t *cron, const char *digest,
                             const char *class, char ret[DC_IC_IMAGE_NAME_SIZE]);

/* The most images per reconcile beyond those to keep. Others follow as these are deleted. */
#define DC_IC_SURPLUS_IMAGES 64
/*
 * Lists the DataImportCron's own images, including whether each is in use. Returns their
 * number. The view owns the list.
 */
size_t dc_ic_list_images(struct dc_view *v, const json_t *cron, size_t keep,
                         const struct dc_ic_image **ret);
