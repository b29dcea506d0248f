// SPDX-License-Identifier: Apache-2.0
/*
 * exports/reader/substitute_classes.h - StorageClasses for the temporary PVC of a volume whose
 * own class provisions nothing, as is usual for a static PV.
 */
#pragma once
#include "runtime/frame/view.h"

/* Whether the PVC has no StorageClass, one that does not exist, or one for static PVs. */
bool dc_ex_needs_substitute_class(struct dc_view *v, const json_t *claim);

/*
 * Returns the StorageClasses of the driver that may be able to restore a snapshot of the PV, in
 * the order in which to try them. `volume` is NULL if the PV is gone. The view owns the array.
 */
const json_t *dc_ex_list_substitute_classes(struct dc_view *v, const char *driver,
                                            const json_t *volume);
