// SPDX-License-Identifier: Apache-2.0
/* observe/clone.h - a Clone as the plan sees it: what it names, who uses that, and what is copied from. */
#pragma once
#include "agents/device_clone.h"
#include "observe/observation.h"

enum dc_strategy dc_strategy_of(const char *name); /* of anything else: DC_STRATEGY_NONE */
const char *dc_strategy_name(enum dc_strategy strategy);

/* Everything about a Clone in *s. */
void dc_observe_clone(struct dc_view *view, struct dc_entry *e, struct dc_observation *s);

/*
 * The UID of the claim or snapshot whose data a hidden object has: a temporary source volume; the hidden claim of a Clone.
 * "" when it cannot be told any more.
 */
void dc_copy_source_origin(struct dc_view *view, const json_t *copy_source,
                           char ret[DC_UID_SIZE]);
void dc_hidden_claim_origin(struct dc_view *view, const struct dc_observation *s,
                            char ret[DC_UID_SIZE]);

/* The one node whose name says where a volume is, by its affinity; "": any may do. */
const char *dc_clone_node(struct dc_view *view, const json_t *origin_volume, bool snapshot);

/* The device clone of a Clone which is copied; without a claim where that is not read by a second PersistentVolume. */
struct dc_device_clone_spec dc_device_clone_of_copy(struct dc_view *view,
                                                    const struct dc_observation *s);

/* For a temporary source volume: the node that was asked for, or that of the snapshot; some node if the class waits for a consumer. "": any. */
const char *dc_copy_source_node(struct dc_view *view, const struct dc_observed *o,
                                const char *asked);
