// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/pending_clones.h - whether a PVC still waits to be cloned from an object. */
#pragma once
#include "runtime/frame/view.h"

#define DC_SOURCE_KEY_SIZE 320

/* Writes "KIND/NAME" to ret, and returns it. */
const char *dc_source_key(const char *kind, const char *name, char ret[DC_SOURCE_KEY_SIZE]);

/*
 * Whether an unbound PVC references the object with this key, directly or through a Clone. Only
 * PVCs in target_ns count, unless it is NULL. The controller must watch PVCs and Clones.
 */
bool dc_has_pending_clone(struct dc_view *v, const char *ns, const char *key,
                          const char *target_ns);
