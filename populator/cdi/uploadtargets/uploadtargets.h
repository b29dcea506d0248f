// SPDX-License-Identifier: Apache-2.0
/*
 * uploadtargets/uploadtargets.h - serves PVCs that CDI's clients create directly, without a
 * DataVolume.
 */
#pragma once
#include "runtime/frame/controller.h"

/* These two controllers take no settings. */
extern const struct dc_controller dc_uploadtargets_controller, dc_volumesources_controller;
extern const struct dc_reconciler dc_upload_targets, dc_ca_bundles;

/* Build an Import, Clone or Upload owned by the PVC, consuming `spec`. */
json_t *dc_ut_source_make(const json_t *claim, enum dc_kube_kind kind, const char *name,
                          json_t *spec);
/* Build the Import or Clone spec that a PVC's annotations describe. */
json_t *dc_ut_import_spec_make(const json_t *claim);
json_t *dc_ut_clone_spec_make(const json_t *claim);
/* Return JSON true if the PVC's annotation requests preallocation, or else NULL. */
json_t *dc_ut_preallocation(const json_t *claim);
