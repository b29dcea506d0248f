// SPDX-License-Identifier: Apache-2.0
/*
 * rpc/legacy_export.h - compatibility with version 0.1, where an export was a StartFill with
 * `lend.export` and reported a FillStatus.
 *
 * Agents use this for old controllers, and controllers for old agents. All results are views:
 * they point into their input and into themselves, and need no freeing.
 */
#pragma once
#include <stdbool.h>

#include "decant/err.h"
#include "proto/decant.pb-c.h"

/* --- For agents --- */

struct dc_export_request_view {
    Decant__V1alpha1__StartExportRequest request;
    Decant__V1alpha1__ServeExport serve;
    Decant__V1alpha1__PushExport push;
    Decant__V1alpha1__ChainExport chain;
    Decant__V1alpha1__Destination destination;
};

/*
 * Converts a request that has `lend.export` set. Fails with DC_BAD_INPUT if it has no
 * StartExport equivalent.
 */
int dc_export_request_from_legacy(const Decant__V1alpha1__StartFillRequest *from,
                                  struct dc_export_request_view *ret, struct dc_err *err);

struct dc_legacy_status_view {
    Decant__V1alpha1__FillStatus status;
    Decant__V1alpha1__ExportState state;
};

void dc_export_status_to_legacy(const Decant__V1alpha1__ExportStatus *from,
                                struct dc_legacy_status_view *ret);

/* --- For controllers --- */

struct dc_legacy_request_view {
    Decant__V1alpha1__StartFillRequest request;
    Decant__V1alpha1__Source source, to;
    Decant__V1alpha1__VolumeSource volume;
    Decant__V1alpha1__Lend lend;
    Decant__V1alpha1__Export export;
    Decant__V1alpha1__Push push;
};

/* `from` must have a volume, an action and, for a push or chain, a destination. */
void dc_export_request_to_legacy(const Decant__V1alpha1__StartExportRequest *from,
                                 struct dc_legacy_request_view *ret);

/*
 * Converts a FillStatus, including those from CancelFill and ListFills. Set `serves` if the
 * export's action was `serve`.
 */
void dc_export_status_from_legacy(const Decant__V1alpha1__FillStatus *from, bool serves,
                                  Decant__V1alpha1__ExportStatus *ret);
