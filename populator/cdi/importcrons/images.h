// SPDX-License-Identifier: Apache-2.0
/* importcrons/images.h - the images of a DataImportCron: which they are, how far each is, and who needs it. */
#pragma once
#include "importcrons/objects.h"
#include "runtime/frame/view.h"

/*
 * Whether an object with the label of a cron is its image, and may be deleted as such. The label alone does not say so:
 * restores and people copy it with the rest of an image. An image has the name that the cron gives it, or has noted on it.
 * People may also give a claim, a snapshot or an import of the cron's source to it by the label, if nothing shows that it
 * is a copy.
 *
 * object: a DataVolume, claim or VolumeSnapshot, as kind says. class: its storage class; "": not known.
 */
bool dc_ic_is_own_image(const json_t *cron, const json_t *object, enum dc_kube_kind kind,
                        const char *class);

/*
 * Of the objects with this name and the label of any cron: the VolumeSnapshot, if it is ready or all that there is, or else
 * the DataVolume, or else a claim without one: earlier releases of CDI deleted theirs. NULL: there is none of them.
 */
const json_t *dc_ic_find_image(struct dc_view *v, const char *ns, const char *name,
                               enum dc_kube_kind *ret_kind);
/* False: there is none. Who needs it is not looked for. */
bool dc_ic_observe_image(struct dc_view *v, const char *ns, const char *name,
                         struct dc_ic_image *ret);
/*
 * For an image that is a snapshot, and should be a claim: its DataVolume takes its place in *image once that is complete,
 * provided that one of the two was created from the other. False: there is no DataVolume.
 */
bool dc_ic_prefer_claim(struct dc_view *v, const char *ns, struct dc_ic_image *image);
/* The name of the image with this digest. class: that new claims get; "": not known. */
void dc_ic_choose_image_name(struct dc_view *v, const json_t *cron, const char *digest,
                             const char *class, char ret[DC_IC_IMAGE_NAME_SIZE]);

#define DC_IC_IMAGES 64 /* looked at in one go: when some are removed, more of them come */
/* The cron's own, and whether they are needed. How many. */
size_t dc_ic_list_images(struct dc_view *v, const json_t *cron,
                         struct dc_ic_image ret[DC_IC_IMAGES]);
