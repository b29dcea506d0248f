// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/instance_type.h - the instance type and the preference of a virtual machine. Pure functions.
 *
 * KubeVirt runs a machine by copies of both, in ControllerRevisions that are deleted with the machine. The originals may
 * have changed since, or be gone, so the copies are recorded.
 */
#pragma once
#include "base/json.h"

/* The members of a machine's spec that name them: "instancetype", "preference". */
#define DC_WS_MATCHERS 2
const char *dc_ws_matcher(size_t i);

/* The ControllerRevision by which the machine runs; NULL: none. Borrowed. */
const char *dc_ws_revision_name(const json_t *machine, const char *matcher);

/*
 * Record them in status.revisions, or say in an indication that one could not be. found: ControllerRevisions by their
 * names. False: out of memory.
 */
bool dc_ws_add_revisions(json_t *status, const json_t *machine, const json_t *found);
