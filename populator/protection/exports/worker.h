// SPDX-License-Identifier: Apache-2.0
/*
 * exports/worker.h - create and delete the worker pod that serves a volume which no agent can read.
 *
 *     a second PersistentVolume for the same storage -> its claim in the hidden namespace -> a certificate -> the pod
 *
 * Pods see only claims of their own namespace, and in the user's one the pod's key would be theirs. All are named as agents
 * know the volume, and have the label DC_LABEL_EXPORT_UID. They go in the opposite order. The second PersistentVolume is
 * retained, so nothing that happens to it reaches the data.
 */
#pragma once
#include "exports/control.h"

/* CREATE_WORKER, REPLACE_POD and REMOVE_WORKER. The answer queues the export again. */
void dc_ex_apply_worker(struct dc_ex_entry *e, const struct dc_ex_observation *s,
                        const struct dc_ex_plan *plan);
/* Delete the next object of an export that is gone. False: there is none, and no request was started. */
bool dc_ex_remove_leftover(struct dc_ex_entry *e);
