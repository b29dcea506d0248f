// SPDX-License-Identifier: Apache-2.0
/*
 * uploadtargets/annotated_source.h - what a claim imports or clones that says so by annotations of CDI, and names no source.
 * Pure.
 *
 * Annotations: CDI, doc/annotations.md, pkg/controller/common/util.go.
 */
#pragma once
#include "base/json.h"

/* The spec of the Import or Clone. NULL: out of memory. */
json_t *dc_ut_import_spec_make(const json_t *claim);
json_t *dc_ut_clone_spec_make(const json_t *claim);
