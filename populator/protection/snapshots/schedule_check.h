// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/schedule_check.h - validates the source of a schedule that has no snapshots yet, so
 * that mistakes are reported before its first run.
 */
#pragma once

#include "snapshots/controller.h"

/* When zero-initialised, the check runs immediately. */
struct dc_ws_check {
    struct dc_ws_source_reads source;
    struct dc_ws_refusal
        hooks; /* The result if Decant turns out to lack permission for hooks. */
    bool has_passed;
    bool has_result; /* The check has passed, or has failed repeatedly. */
    unsigned tries;
    uint64_t due_ms;
    char problem[DC_WS_TEXT_SIZE]; /* "" if no problem is known. */
    char warning[DC_WS_TEXT_SIZE]; /* Describes a PVC that snapshots will lack, or is "". */
    unsigned losses;               /* The losses that are the problem, if any. */
    int64_t generation;            /* The generation of the schedule that was checked. */
};

/*
 * Handles the view's responses if they belong to this check. Returns true if it added further
 * reads to `out`.
 */
bool dc_ws_check_continue(struct dc_view *v, const json_t *schedule, struct dc_ws_check *check,
                          struct dc_outcome *out);
/* Withdraws a refusal because of losses once the spec changes, since it may accept them. */
void dc_ws_check_follow_spec(const json_t *schedule, struct dc_ws_check *check);
/* Starts the next attempt, or sets a timer for it. */
void dc_ws_check_start(struct dc_view *v, const json_t *schedule, struct dc_ws_check *check,
                       struct dc_outcome *out);
