// SPDX-License-Identifier: Apache-2.0
/*
 * exports/transfer/object_lock.h - passes spec.destination.s3.objectLock to the node agents.
 *
 * All objects of a backup get the same retention date, counted from the creation of its
 * VolumeExport, so retries on any agent agree. Agents also extend the locks of earlier objects
 * that the backup depends on (driver/backup/push/ownership/object_lock.h). A schedule renews
 * the locks of the backups that it keeps (lock_renewal.h).
 */
#pragma once
#include "exports/controller.h"
#include "schedules/scheduled_snapshot.h"
#include "shared/source_spec/source_spec.h"

/* Returns the object lock's duration in seconds, or 0 if there is no lock. */
int64_t dc_ex_lock_duration(const json_t *export);
/* Returns when the object lock ends in Unix seconds, or 0 if there is no lock. */
int64_t dc_ex_locked_until(const json_t *export);
/* Sets to->lock if the export has an object lock. `room` stores it, and must outlive `to`. */
void dc_ex_lock_message(const json_t *export, Decant__V1alpha1__ObjectLock *room,
                        Decant__V1alpha1__HttpSource *to);
