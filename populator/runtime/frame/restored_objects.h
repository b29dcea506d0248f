// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/restored_objects.h - keeps one-time operations from running again when a backup
 * tool or a saved manifest recreates their objects (I24).
 *
 * Such tools keep annotations, but the object gets a new UID and usually loses its status. So
 * the framework records the UID in an annotation before an operation starts. An object that
 * carries another UID gets a final status, and never reaches its controller's reconcilers.
 */
#pragma once
#include "runtime/frame/reconciler.h"

/* "NAME/UID" of the object that first had this annotation. A renamed copy is a new request. */
#define DC_ANNOTATION_IDENTITY "protection.decant.dev/identity"

/*
 * Whether a snapshot, restore or export was recreated from a saved copy of an earlier object.
 */
bool dc_is_restored_object(const json_t *object);

/* Whether the framework may pass the object, which can be NULL, to this reconciler. */
bool dc_may_reconcile(struct dc_view *v, const struct dc_reconciler *r, const json_t *object);

/*
 * These reconcilers write DC_ANNOTATION_IDENTITY, and the final status of a restored object.
 * With that annotation, a new backup gets its default spec.include.
 * Each kind's controller must list its own, or its objects are never reconciled.
 */
extern const struct dc_reconciler dc_snapshot_guard, dc_restore_guard, dc_export_guard,
    dc_vmexport_guard;
