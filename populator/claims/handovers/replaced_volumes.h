// SPDX-License-Identifier: Apache-2.0
/*
 * claims/handovers/replaced_volumes.h - the only place that frees a PV which a restore or a
 * move has replaced (I20).
 *
 * The PV gets its own reclaim policy back once its user has given it up, nothing depends on its
 * storage, and the agents confirm that it has not been in use since. A PV that they know to
 * have been reused is reported at once, while its undo snapshot can still bring it back.
 */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_replaced_volume_reconciler;
