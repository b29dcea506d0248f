// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/view_protection.h - decides how to keep a volume while one of its snapshots
 * is mounted in place (a read-only view; see views.h).
 *
 * The volume's PVC gets a finalizer. When the PVC is deleted, its PV is retained and the
 * finalizer is removed, so a deletion is not delayed. The PV is not retained any earlier,
 * because an administrator's own change to Retain would then be invisible, and later undone.
 */
#pragma once
#include "base/text/json.h"
#include "runtime/names.h"

#define DC_VIEW_SOURCE_FINALIZER DC_PREFIX "view-source"

enum dc_source_state {
    /* The volume is deleted, or its deletion cannot be prevented. */
    DC_VIEW_SOURCE_GONE,
    /*
     * The volume is not protected from deletion yet, so a view may be created but not mounted.
     */
    DC_VIEW_SOURCE_UNPROTECTED,
    DC_VIEW_SOURCE_PROTECTED,
};

enum dc_protection_step {
    DC_PROTECTION_NO_CHANGE,
    DC_PROTECTION_ADD_FINALIZER,
    DC_PROTECTION_RETAIN_VOLUME,
    DC_PROTECTION_REMOVE_FINALIZER,
    DC_PROTECTION_RESTORE_POLICY,
};

/*
 * Returns whether the PV is protected from deletion, as mounting its snapshots requires.
 * `claim` is the PVC that it is bound to. Either may be NULL.
 */
enum dc_source_state dc_judge_view_source(const json_t *volume, const json_t *claim);
enum dc_protection_step dc_choose_protection_step(const json_t *volume, const json_t *claim,
                                                  bool has_views, bool is_uninstalling);

bool dc_is_kept_for_views(const json_t *volume);
