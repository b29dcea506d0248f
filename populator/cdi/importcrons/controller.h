// SPDX-License-Identifier: Apache-2.0
/*
 * importcrons/controller.h - implements CDI's DataImportCron on clusters without CDI.
 *
 *   controller.c   the controller's definition, and the requests for a plan
 *   observe.c      observes a DataImportCron, its poll and its DataSource
 *   images.c       finds its images and their users
 *   ownership.c    decides which objects are its images
 *   retention.c    decides which images may be deleted
 *   plan.c         decides the next action and the conditions
 *   objects.c      builds polls, images, the DataSource and the status
 */
#pragma once
#include "runtime/frame/controller.h"

extern const struct dc_controller dc_importcrons_controller; /* Takes no settings. */
