// SPDX-License-Identifier: Apache-2.0
/* datavolumes/observe.h - reads the state of a DataVolume, its PVC and its source. */
#pragma once
#include "datavolumes/objects.h"
#include "runtime/frame/view.h"

/*
 * In-memory state of one DataVolume. Correctness does not depend on it, since a restart zeroes
 * it.
 */
struct dc_dv_state {
    bool observed;               /* The DataVolume has been observed at least once. */
    bool reported;               /* This process has changed the status. */
    char claim_uid[DC_UID_SIZE]; /* The PVC to which `before` and `retries` apply. */
    enum dc_dv_step before;
    int64_t retries;          /* Number of retries after source errors. */
    uint64_t failed_since_ms; /* When the current failure was first seen, or 0. */
    enum dc_dv_refusal refusal;
    char refused[DC_DV_TEXT_SIZE]; /* The API server's message for the last rejected request. */
    char event[64];                /* Reason of the last Event. */
};

/* The result of dc_dv_observe(). Pointers are borrowed from the view and the state. */
struct dc_dv_observation {
    struct dc_dv_observed observed;
    const json_t *dv;
    const json_t *claim;     /* The PVC, or NULL. */
    const json_t *source;    /* The Import, Clone or Upload, or NULL. */
    struct dc_ds_ref origin; /* The source for a new Clone, or DC_DS_NOTHING if unknown. */
    struct dc_dv_defaults defaults;
    /* An existing PV for the new PVC, or NULL; see static_volume.h. */
    const json_t *static_volume;
    /* The PVC or snapshot being cloned, or NULL, as after the Clone is deleted. */
    const json_t *cloned;
    /* The object whose annotations configure caching, or NULL; see cache_annotations.h. */
    const json_t *cache_of;
    /* The clone strategy, or "" if this is no clone or it is not known yet. */
    const char *clone_type;
    /* Buffer for the messages in observed.reference and observed.population. */
    char why[2 * DC_DS_TEXT_SIZE];
};

void dc_dv_observe(struct dc_view *v, const json_t *dv, struct dc_dv_state *state,
                   struct dc_dv_observation *ret);
