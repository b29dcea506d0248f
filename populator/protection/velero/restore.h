// SPDX-License-Identifier: Apache-2.0
/*
 * velero/restore.h - what becomes of an object that Velero restores. Pure functions.
 *
 * A claim whose data are in the backup must not name the source that it was filled from: it would be filled from there
 * once more, or wait for a source that is gone. One whose data are not there has to, or it stays empty.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"

/* What a restored claim has its data from. */
enum dc_velero_data {
    DC_VELERO_NO_DATA,  /* they are not in the backup, or not to be restored            */
    DC_VELERO_SNAPSHOT, /* Velero has put a VolumeSnapshot in the place of the source   */
    DC_VELERO_MOVED,    /* Velero's data mover fills a volume, and the claim waits for it */
    DC_VELERO_FILES,    /* Velero copies the files when a pod mounts the volume         */
    DC_VELERO_VOLUME,   /* the PersistentVolume that the claim names is there           */
    DC_VELERO_UNKNOWN,  /* the cluster does not tell                                    */
};

enum dc_velero_verdict {
    DC_VELERO_LEAVE,          /* restore it as Velero has it                             */
    DC_VELERO_FILL,           /* with its source and a new volume: Decant fills it again */
    DC_VELERO_KEEP,           /* with its source and its volume, if Velero keeps that    */
    DC_VELERO_WITHOUT_SOURCE, /* with a volume that others fill                          */
    DC_VELERO_SKIP,           /* do not restore it                                       */
};

struct dc_velero_plan {
    enum dc_velero_verdict verdict;
    const char *why; /* for the log; static */
};

/*
 * Velero takes the source out of a Bound claim before other plugins see it. Whether this one may have had one; then what
 * live, the claim in the cluster, names is noted on the claim for the restore. False: out of memory.
 */
bool dc_velero_lacks_source(const json_t *claim);
bool dc_velero_note_source(json_t *claim, const json_t *live);
/* The claim is Bound to a volume that was not filled. It is restored as it is, but not as the disk of a DataVolume. */
bool dc_velero_note_unfilled(json_t *claim);
/* Put what was noted where it was, in from_backup, and remove the notes from the claim. */
void dc_velero_recall_source(json_t *claim, json_t *from_backup);

/* Whether Decant has filled the claim, or was to do so. from_backup: as it was in the backup. */
bool dc_velero_is_ours(const json_t *from_backup);
/* What the claim itself says of its data; UNKNOWN: only the cluster knows. claim: as Velero has it by now. */
enum dc_velero_data dc_velero_data_of(const json_t *claim, const json_t *from_backup);

/* Of a claim that is ours. */
struct dc_velero_plan dc_velero_plan_claim(const json_t *from_backup, enum dc_velero_data data);
/* Of any other object. */
struct dc_velero_plan dc_velero_plan_object(const json_t *from_backup);

/*
 * A DataVolume that was restored before, or that KubeVirt's plugin has backed up, waits for its claim to be restored as
 * well. One that Decant serves fills a new claim if there is none. Our finalizer is left out, as CDI may serve the
 * kind where it is restored. Whether it was changed.
 */
bool dc_velero_change_datavolume(json_t *datavolume);

/* Change the claim as planned. False: out of memory. */
bool dc_velero_change_claim(json_t *claim, const json_t *from_backup,
                            enum dc_velero_verdict verdict);
