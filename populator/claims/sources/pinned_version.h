// SPDX-License-Identifier: Apache-2.0
/*
 * claims/sources/pinned_version.h - ensures that an Import reads the version it is pinned to.
 * See runtime/source_version.h.
 */
#pragma once
#include "observe/entry.h"

/* Whether the Import is pinned to one version of its source. Accepts NULL. */
bool dc_import_is_pinned(const json_t *import);

/* Turn a successful probe into a temporary failure if it found another version. */
void dc_probe_enforce_pin(struct dc_probe_findings *probe, const json_t *import);

/*
 * Fail unless a probe has confirmed the pinned version. Without a probe there is no validator,
 * and a worker pod would read any version.
 */
int dc_require_pinned_version(const struct dc_probe_findings *probe, const json_t *import,
                              struct dc_err *err);
