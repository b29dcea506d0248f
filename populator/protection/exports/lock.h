// SPDX-License-Identifier: Apache-2.0
/*
 * exports/lock.h - spec.destination.s3.objectLock: what agents are told of it.
 *
 * All objects of a backup get one date, which counts from the creation of the VolumeExport that stores it. So each try, on any
 * agent, asks for the same. Agents extend the locks of earlier objects that the backup needs: driver/export/push/lock.h.
 * A schedule extends those of the backups that it keeps: lock_renewal.h.
 */
#pragma once
#include "agents/source.h"
#include "exports/controller.h"
#include "runtime/schedule/scheduled_snapshot.h"

/* In seconds; 0: the export has no lock. */
int64_t dc_ex_lock_duration(const json_t *export);
/* The same as its end, in seconds since 1970. */
int64_t dc_ex_locked_until(const json_t *export);
/* Give `to` the export's lock, if it has one; room has to live as long. */
void dc_ex_lock_message(const json_t *export, Decant__V1alpha1__ObjectLock *room,
                        Decant__V1alpha1__HttpSource *to);
