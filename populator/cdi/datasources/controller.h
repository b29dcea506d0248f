// SPDX-License-Identifier: Apache-2.0
/* datasources/controller.h - CDI's kind DataSource, on clusters where nobody else serves it. */
#pragma once
#include "runtime/controller.h"

extern const struct dc_controller dc_datasources_controller; /* without settings */
