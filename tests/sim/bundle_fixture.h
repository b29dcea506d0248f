// SPDX-License-Identifier: Apache-2.0
/* sim/bundle_fixture.h - helpers for the scenarios with bundled agents. */
#pragma once
#include "sim/claims_world.h"

#define SYSTEM "decant-system"

void delete_pods(const char *ns);
/* Annotates the CSIDriver, which is created if necessary. `bundle` is YAML: null removes it. */
const json_t *name_bundle(const char *driver, const char *bundle);
/* Creates the bundle "NS/plugin" for the driver. */
void install_bundle(const char *driver, const char *ns);
