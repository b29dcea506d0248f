// SPDX-License-Identifier: Apache-2.0
/* observe/published_clone.h - resolves a Clone of a DataSource to the current version. */
#pragma once
#include "runtime/frame/view.h"

/*
 * For a permitted Clone of a DataSource, returns a copy that the view owns. Its spec also has:
 *
 *     target    the current version (see shared/volumes/clone_origin.h), and `cache` if the
 *               DataSource requests one
 *     blank     if nothing is published yet, and spec.ifNone is Empty
 *     problem   otherwise: why there is no version
 *
 * Returns any other `clone` as it is, even NULL.
 */
const json_t *dc_resolve_clone(struct dc_view *view, const json_t *clone);
