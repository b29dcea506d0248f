// SPDX-License-Identifier: Apache-2.0
/*
 * fill/probe.h - probe functions for the node agent that are not in the public decant/fill.h.
 */
#pragma once
#include "decant/fill.h"

#define DC_SOURCE_VERSION_SIZE 288

/*
 * Makes the probe write a version string to `ret` before it completes. The string changes
 * whenever the source does, and is "" if versions cannot be distinguished reliably. If it has
 * two lines, the first is the `variant` of ProbeSourceResponse. Call right after
 * dc_probe_start().
 */
void dc_probe_request_version(struct dc_probe *p, char ret[DC_SOURCE_VERSION_SIZE]);
