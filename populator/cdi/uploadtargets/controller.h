// SPDX-License-Identifier: Apache-2.0
/* uploadtargets/controller.h - claims to which virtctl image-upload and other clients of CDI send data, and those that name
 * their source in annotations. */
#pragma once
#include "runtime/controller.h"

extern const struct dc_controller dc_uploadtargets_controller; /* without settings */
