// SPDX-License-Identifier: Apache-2.0
/* datavolumes/controller.h - CDI's kind DataVolume, on clusters where nobody else serves it. */
#pragma once
#include "runtime/controller.h"

extern const struct dc_controller dc_datavolumes_controller; /* without settings */
