// SPDX-License-Identifier: Apache-2.0
/* profiles/controller.h - CDI's kinds StorageProfile, CDIConfig and CDI, on clusters where nobody else serves them. */
#pragma once
#include "runtime/controller.h"

extern const struct dc_controller dc_profiles_controller; /* without settings */
