// SPDX-License-Identifier: Apache-2.0
/* claims/front_classes.h - keeps a front class for each storage class without CSI. */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_front_reconciler;
