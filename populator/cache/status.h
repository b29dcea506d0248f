// SPDX-License-Identifier: Apache-2.0
/* cache/status.h - writes status.cache of Imports, and the same for DataSources on request. */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_cache_status_reconciler;
/* Answers DC_QUERY_CACHES; see runtime/query_names.h. */
extern const struct dc_reconciler dc_cache_query_reconciler;
