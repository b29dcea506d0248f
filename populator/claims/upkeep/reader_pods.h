// SPDX-License-Identifier: Apache-2.0
/* claims/upkeep/reader_pods.h - runs the reader pods that clones and exports have requested. */
#pragma once
#include "runtime/frame/reconciler.h"

/* Its key is the UID of an anchor; see shared/reader_pod/reader_request.h. */
extern const struct dc_reconciler dc_reader_pod_reconciler;
