// SPDX-License-Identifier: Apache-2.0
/* cache/status.h - writes status.cache of Imports. */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_cache_status_reconciler;
