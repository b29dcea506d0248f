// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/read_only_users.h - which pods keep running during a snapshot's stop, because they
 * cannot write (I30). Pure functions.
 *
 * Such pods stay if the PVC's entry in status.volumes has "keepsReaders". The policies in
 * deploy/rbac/admission-stops.yaml and the exact copy read the same field. A restore or move
 * never sets it. In all functions, `volume` is such an entry, and pods are listed pods (see
 * runtime/frame/listed_pods.h).
 */
#pragma once
#include "base/text/json.h"
#include "runtime/storage/drivers.h"

/* Sets "keepsReaders" if a pod that stays cannot spoil the snapshot or copy of the PV. */
void dc_stop_record_readers(json_t *volume, const json_t *pv,
                            const struct dc_storage_traits *traits, const json_t *pods,
                            int64_t now_s);
/* Whether a writer has appeared since "keepsReaders" was set, so that readers have to stop. */
bool dc_stop_has_unexpected_writer(const json_t *status, const json_t *pods, int64_t now_s);
/*
 * Whether a reader keeps a disk mounted whose last writes may still be in the page cache. A
 * writer that was deleted just before the snapshot began has left no trace.
 */
bool dc_stop_awaits_writeback(const json_t *status, const json_t *pods, int64_t now_s);

/* Whether the pod may use the PVC during the stop. */
bool dc_stop_tolerates_pod(const json_t *volume, const json_t *pod);
/* Whether the pod has to end before the PVC can be captured. */
bool dc_stop_is_blocked_by(const json_t *volume, const json_t *pod);
/* Removes from the array `names` the PVCs that a pod or workload may use during the stop. */
void dc_stop_remove_tolerated_claims(const json_t *volumes, const json_t *user, json_t *names);
