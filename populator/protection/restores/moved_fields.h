// SPDX-License-Identifier: Apache-2.0
/*
 * restores/moved_fields.h - tracks the immutable fields in which a PVC differs from its
 * manifest after a move, restore, undo or recovery.
 *
 * A forced apply of that manifest would delete the PVC. The policies decant-moved-pvcs and
 * decant-moved-pvc-owners deny that for as long as DC_WR_ANNOTATION_MOVED lists a field.
 */
#pragma once
#include "runtime/frame/reconciler.h"
#include "runtime/move_names.h"

/* --- moved_fields.c: pure functions --- */

/* The paths of the fields of a PVC that a swap can change, apart from its volume. */
#define DC_WR_MOVED_FIELDS 4
extern const char *const dc_wr_moved_fields[DC_WR_MOVED_FIELDS];
/* Only a recovery changes this field. */
#define DC_WR_FIELD_SOURCE "spec.dataSourceRef"

/* Whether two PVCs are equal in all of these fields. */
bool dc_wr_are_moved_fields_equal(const json_t *a, const json_t *b);
/* Whether the PVC's annotation lists the field. */
bool dc_wr_has_moved_field(const json_t *claim, const char *field);
/* Whether the annotation lists any field, and the PVC is not being deleted. */
bool dc_wr_is_protected(const json_t *claim);
/* Whether a move, restore or undo has created the PVC. */
bool dc_wr_was_swapped(const json_t *claim);
/*
 * Annotates `claim`, the manifest of a new PVC, with the fields that differ from `old` or that
 * `old` lists. `old` is NULL for a copy, which has no manifest.
 */
void dc_wr_record_moved_fields(json_t *claim, const json_t *old);
/* Returns the StatefulSet's volumeClaimTemplate for the PVC of this name, or NULL. */
const json_t *dc_wr_find_claim_template(const json_t *workload, const char *claim);

/* --- applied_manifests.c --- */

/* Removes the annotation once a manifest that matches the PVC has been applied. */
extern const struct dc_reconciler dc_wr_applied_manifest_reconciler;

/* --- protected_owners.c --- */

/* Maintains DC_WR_ANNOTATION_PROTECTED_OWNERS. */
extern const struct dc_reconciler dc_wr_protected_owners_reconciler;
