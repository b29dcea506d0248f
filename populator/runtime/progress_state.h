// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/progress_state.h - classifies an object as progressing, waiting for a user, or stuck.
 *
 * Decant retries without limit, so a phase does not show the difference. The metrics, decant
 * status and decant doctor all derive it from the stored status with these pure functions.
 */
#pragma once
#include <stdint.h>

#include "base/text/json.h"
#include "kube/resource.h"

/* After failing for this long, an object counts as stuck. */
#define DC_STUCK_MS 300000

enum dc_state {
    DC_STATE_DONE,
    DC_STATE_PROGRESSING,
    DC_STATE_WAITING,
    DC_STATE_STUCK,
    DC_STATES
};
/* Return the state's lower-case name, such as "stuck". */
const char *dc_state_name(enum dc_state state);

struct dc_activity {
    enum dc_state state; /* Never STUCK, which depends on the time: see dc_state_at(). */
    /* Wall-clock time from which the object counts as failing, or 0. May be in the future. */
    int64_t failing_ms;
    const char *reason, *message; /* Borrowed from the object. */
};

/*
 * The kinds that dc_activity_of() supports, besides Populations, which are reported as their
 * PVCs.
 */
#define DC_ACTIVE_KINDS 7
extern const enum dc_kube_kind dc_active_kinds[DC_ACTIVE_KINDS];

struct dc_activity dc_activity_of(const json_t *object);
enum dc_state dc_state_at(const struct dc_activity *a, int64_t now_ms, int64_t timeout_ms);

/* Whether a PVC with this reason makes no progress until its user acts. */
bool dc_claim_reason_needs_user(const char *reason);
