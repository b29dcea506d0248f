// SPDX-License-Identifier: Apache-2.0
/*
 * claims/status/catalogue.h - lists the DataSources that a namespace may clone. See
 * runtime/query_names.h.
 */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_catalogue_reconciler;
