// SPDX-License-Identifier: Apache-2.0
/*
 * exports/backups/backup_readers.h - the PVCs that wait for a schedule's backups, and what the
 * schedule has to leave alone for them.
 */
#pragma once
#include "runtime/frame/view.h"

/* The view owns both values. */
struct dc_ex_backup_readers {
    /*
     * A PVC that waits to get its own data back, or NULL. The workload is incomplete until
     * then, so no backup is stored or deleted.
     */
    const json_t *recovering;
    /* The names of the backups that copies read or will read, which must not be deleted. */
    const json_t *copied;
};

struct dc_ex_backup_readers dc_ex_find_backup_readers(struct dc_view *v, const json_t *export);
