// SPDX-License-Identifier: Apache-2.0
/*
 * importcrons/own_images.h - which objects with the label of a cron are its images, and may be deleted as such. Pure.
 *
 * The label alone does not say so: restores and people copy it with the rest of an image. An image has the name that the
 * cron gives it. People may also hand over a claim or snapshot by the label, if nothing shows that it is a copy.
 */
#pragma once
#include <stdbool.h>

#include "base/json.h"
#include "kube/resource.h"

/* object: a DataVolume, claim or VolumeSnapshot, as kind says. class: its storage class; "": not known. */
bool dc_ic_is_own_image(const json_t *cron, const json_t *object, enum dc_kube_kind kind,
                        const char *class);
