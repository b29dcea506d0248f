// SPDX-License-Identifier: Apache-2.0
/* importcrons/controller.h - CDI's kind DataImportCron, on clusters where nobody else serves it. */
#pragma once
#include "runtime/controller.h"

extern const struct dc_controller dc_importcrons_controller; /* without settings */
