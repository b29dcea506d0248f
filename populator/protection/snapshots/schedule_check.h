// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/schedule_check.h - runs a snapshot's checks for a schedule that has taken none, so
 * that a mistake shows when the schedule is created.
 */
#pragma once

#include "snapshots/controller.h"

/* A zeroed one is due. */
struct dc_ws_check {
    json_t *source; /* answers between two steps; owned */
    bool has_passed;
    unsigned tries;
    uint64_t due_ms;
    char problem[DC_WS_TEXT_SIZE]; /* "": none is known */
};

/* Takes the view's answers, if they are the check's. True: out has further reads. */
bool dc_ws_check_continue(const struct dc_view *v, const json_t *schedule,
                          struct dc_ws_check *check, struct dc_outcome *out);
/* Starts the next try, or asks to be woken for it. */
void dc_ws_check_start(const struct dc_view *v, const json_t *schedule,
                       struct dc_ws_check *check, struct dc_outcome *out);
