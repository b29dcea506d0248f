// SPDX-License-Identifier: Apache-2.0
/*
 * exports/volumes.h - which volumes an export has, and whose turn it is: agents are called for one after the other.
 *
 * A WorkloadSnapshot tells its volumes once. From then on they are in the status of the export, in the same order.
 */
#pragma once
#include "exports/observe.h"

/* What is known of one volume, and what is next for it. */
struct dc_ex_state {
    struct dc_ex_observation seen;
    const struct dc_ex_memory *memory;
    struct dc_ex_plan plan;
    json_t *kept[2]; /* references to the claim and its volume: caches keep only the last few */
};

struct dc_ex_volumes {
    struct dc_ex_volume *all;
    unsigned n; /* at least 1, after the first update */
};
/*
 * snapshot: the WorkloadSnapshot, or NULL. While the volumes are as before, what was known of them stays. False: out of
 * memory, and nothing has changed.
 */
bool dc_ex_volumes_update(struct dc_ex_volumes *v, const json_t *export,
                          const json_t *snapshot);

/* A state for each volume, for dc_ex_states_free(). Until the loop runs again. NULL: out of memory. */
struct dc_ex_state *dc_ex_states_make(const struct dc_ex_context *context,
                                      const struct dc_ex_subject *subject, unsigned n,
                                      int64_t now_s);
void dc_ex_states_free(struct dc_ex_state *all, unsigned n); /* NULL is allowed */

/* The volume that speaks for the export: the first that waits, or else that is not ready, or else the first. */
const struct dc_ex_state *dc_ex_speaker(const struct dc_ex_state *all, unsigned n);
/* Whether the status has to stay as it is, until an action has told more. */
bool dc_ex_is_unknown(const struct dc_ex_state *all, unsigned n);
/* The next volume with something to do, from `turn` on; n: none. While anything is unknown, that comes first. */
unsigned dc_ex_next_turn(const struct dc_ex_state *all, unsigned n, unsigned turn);
/* When to look again, if nothing happens. */
int64_t dc_ex_wake(const struct dc_ex_state *all, unsigned n);
