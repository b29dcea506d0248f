// SPDX-License-Identifier: Apache-2.0
/*
 * importcrons/controller.h - CDI's kind DataImportCron, on clusters where nobody else serves it.
 *
 *     controller.c    the table, and the outcome of a plan
 *     observe.c       what there is of a cron, its poll and its DataSource
 *     images.c        which images it has, and who needs them
 *     plan.c          what happens next, and what the status says
 *     objects.c       polls, images, the DataSource and the status
 */
#pragma once
#include "runtime/frame/controller.h"

extern const struct dc_controller dc_importcrons_controller; /* without settings */
