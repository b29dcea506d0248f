// SPDX-License-Identifier: Apache-2.0
/*
 * rpc/released_export.h - exports as version 0.1 has spelled them: StartFill with `lend.export`, and a FillStatus.
 *
 * An agent needs one direction for a controller of that version, a controller the other one for such an agent.
 * All results are views: they point into the message that they are made of, and into themselves, and are not freed.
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

/* from has lend.export. DC_BAD_INPUT: it is no export that StartExport could ask for. */
int dc_export_request_from_released(const Decant__V1alpha1__StartFillRequest *from,
                                    struct dc_export_request_view *ret, struct dc_err *err);

struct dc_released_status_view {
    Decant__V1alpha1__FillStatus status;
    Decant__V1alpha1__ExportState state;
};

void dc_export_status_to_released(const Decant__V1alpha1__ExportStatus *from,
                                  struct dc_released_status_view *ret);

/* --- For controllers --- */

struct dc_released_request_view {
    Decant__V1alpha1__StartFillRequest request;
    Decant__V1alpha1__Source source, to;
    Decant__V1alpha1__VolumeSource volume;
    Decant__V1alpha1__Lend lend;
    Decant__V1alpha1__Export export;
    Decant__V1alpha1__Push push;
};

/* from has a volume, an action and, for a push or chain, a destination. */
void dc_export_request_to_released(const Decant__V1alpha1__StartExportRequest *from,
                                   struct dc_released_request_view *ret);

/* serves: that was the action. Also for what CancelFill and ListFills answer. */
void dc_export_status_from_released(const Decant__V1alpha1__FillStatus *from, bool serves,
                                    Decant__V1alpha1__ExportStatus *ret);
