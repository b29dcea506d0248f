// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/gitops_markers.h - the tracking labels and annotations of kubectl apply, Argo CD and
 * kapp.
 *
 * These tools prune a tracked object that is not in their manifests, so an object must never
 * inherit such a marker from another.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"

bool dc_is_prune_mark(const char *key);
/*
 * Remove the tracking markers in place; the label and annotation maps must not be shared.
 * Returns `object`, which may be NULL.
 */
json_t *dc_remove_prune_marks(json_t *object);
/* Return a merge patch that removes the tracking markers, or NULL if there are none. */
json_t *dc_prune_marks_patch(const json_t *object);
