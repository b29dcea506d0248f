// SPDX-License-Identifier: Apache-2.0
/*
 * exports/reader/validity.h - decides whether an export's PVC has the right data, and which of
 * its temporary PVCs, worker objects and jobs may be removed.
 */
#pragma once
#include "exports/reader/volume.h"

/*
 * Checks whether the PVC to export is usable, and whether Decant may delete it. Sets `exists`,
 * `bound`, `has_own_copy` and `is_broken_view` in volume->observed.
 */
void dc_ex_judge_claim(const struct dc_ex_export *x, struct dc_ex_volume *volume);
/*
 * Returns true if the PVC was populated from our Clone. Its name is not enough: anybody can use
 * that name, and Kubernetes may bind any Available PV.
 */
bool dc_ex_is_filled_copy(const struct dc_ex_volume *volume);

/* Returns true if the worker's pod, PVC and PV must all be deleted. */
bool dc_ex_is_worker_stale(struct dc_view *v, const struct dc_ex_volume *volume);

/*
 * Returns the UID of the export that a worker's pod, PVC or PV belongs to, or NULL. The
 * namespace is checked because a labelled PV may belong to another Decant installation.
 */
const char *dc_ex_get_export_uid(const struct dc_runtime_config *config, const json_t *object);

/* Finds the live export for an ID of the form "UID" or "UID.VOLUME-INDEX". */
const json_t *dc_ex_find_live_export(struct dc_view *v, const char *id);
/*
 * Returns true if the job's VolumeExport exists, and its status assigns the volume to the agent
 * on `node`. `id` is as for dc_ex_find_live_export().
 */
bool dc_ex_is_job_wanted(struct dc_view *v, const char *node, const char *id);
