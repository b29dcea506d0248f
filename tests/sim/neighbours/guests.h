// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/guests.h - simulates freezing and thawing the application in a pod or VM.
 *
 * In a pod, the commands "freeze" and "thaw" behave like fsfreeze(8): they fail if there is
 * nothing to do, and continue if their caller disconnects. A VM is frozen through KubeVirt's
 * subresources, and KubeVirt thaws it after unfreezeTimeout.
 */
#pragma once
#include "sim/sim.h"

/* The contents of a guest's PVC. */
#define SIM_SETTLED "settled"
#define SIM_WRITING "writing"

/* Times are those of sim_now(). */
struct sim_guest {
    const char *name;
    const json_t *claim;
    uint64_t freeze_ms; /* The duration of a freeze, which takes effect at its end. */
    bool cannot_freeze;
    bool thaws_blindly; /* A thaw also succeeds if nothing is frozen, as with a database. */
    uint64_t jammed_until_ms; /* Thaws fail until this time. */

    bool frozen;
    unsigned freezing, freezes; /* The numbers of running and of successful freezes. */
    uint64_t frozen_at_ms, longest_ms;
    uint64_t timer; /* KubeVirt's unfreeze timer. */
};

extern const struct sim_neighbour sim_guests;
/* Adds a guest for the pod or VMI with this name. It lasts until the run ends. */
struct sim_guest *sim_add_guest(const char *name, const json_t *claim);
/* Returns NULL after the last guest. */
struct sim_guest *sim_guest_at(size_t i);
