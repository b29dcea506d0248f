// SPDX-License-Identifier: Apache-2.0
/* restores/messages.h - writes the reason and message of a plan. */
#pragma once
#include "restores/plan.h"

#define DC_WR_GIVE_UP "; to cancel, delete this restore"

/* Sets the reason and message. If `reason` is NULL, appends to the message instead. */
__attribute__((format(printf, 3, 4))) void dc_wr_report(struct dc_wr_plan *p,
                                                        const char *reason, const char *fmt,
                                                        ...);

void dc_wr_report_copying(const struct dc_wr_observed *o, struct dc_wr_plan *p);
/* Some volume must be at `step`. */
void dc_wr_report_replacing(const struct dc_wr_observed *o, enum dc_wr_step step,
                            struct dc_wr_plan *p);
void dc_wr_report_success(const struct dc_wr_observed *o, struct dc_wr_plan *p);

/* Appends the API server's last error, if there is one. */
void dc_wr_report_api_error(const struct dc_wr_observed *o, struct dc_wr_plan *p);
/* Begins the message with the current group, and the first of its PVCs. */
void dc_wr_report_group(const struct dc_wr_observed *o, struct dc_wr_plan *p);
