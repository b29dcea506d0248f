// SPDX-License-Identifier: Apache-2.0
/*
 * claims/direct_mode.h - whether agents fill the volumes of a CSI driver, or worker pods.
 *
 * Agents do for drivers that are listed, and for those that are known to allow it (plan/known_drivers.h)
 * where there is an agent. A known driver that has refused an agent is left to worker pods for a while.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text.h"

struct dc_caches;
struct dc_observe_config;

/* Drivers of a cluster that may be refusing agents at a time; a further one takes the place of the oldest. */
#define DC_REFUSALS_MAX 8

/* In memory alone: a new controller tries again. */
struct dc_refusals {
    struct dc_refusal {
        char driver[DC_CSI_NAME_MAX + 1]; /* "": free */
        uint64_t until_ms;
    } item[DC_REFUSALS_MAX];
};

/* This driver has refused an agent: it is not called by agents for a while. */
void dc_refusals_add(struct dc_refusals *r, const char *driver, uint64_t now_ms);
bool dc_refusals_has(const struct dc_refusals *r, const char *driver, uint64_t now_ms);

/* Whether agents are to fill its volumes. node: where the volume is to be; "": that is open. */
bool dc_is_direct(const struct dc_observe_config *config, const struct dc_caches *caches,
                  const char *driver, const char *node, uint64_t now_ms);
