// SPDX-License-Identifier: Apache-2.0
/*
 * exports/transfer/failing_volumes.h - keeps a volume that fails again and again from holding
 * up the rest of its backup, or the namespace's quota.
 *
 * A volume is overdue once it has been failing for a while without getting further. Under a
 * quota, it then loses its temporary PVC and pauses. If all other volumes are stored or overdue
 * too, it gets a last attempt. Then it is skipped, and the backup is partial. A volume is never
 * skipped because of the destination, or while no volume is stored.
 *
 * Only the skip is recorded in the status. After a restart, the other volumes get the full
 * time.
 */
#pragma once
#include "exports/transfer/push.h"

/* Adjusts the finished plans of a WorkloadSnapshot's volumes, and sets observed.is_skipped. */
void dc_ex_handle_failing_volumes(struct dc_ex_export *x, const struct dc_ex_pushing *p);
