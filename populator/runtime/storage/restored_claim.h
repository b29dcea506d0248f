// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/restored_claim.h - PVCs that a backup tool restores.
 *
 * Such a PVC keeps the immutable dataSourceRef of its manifest, but must not get that source's
 * data. Instead it has an implicit source: a Clone or Import that exists only in memory.
 */
#pragma once
#include "runtime/names.h"

/*
 * Values of DC_ANNOTATION_RECOVER_FROM that select an implicit source. No Import can have such
 * a name, so an older controller waits instead of using dataSourceRef.
 */
#define DC_RECOVER_EMPTY    "EmptyVolume"
#define DC_RECOVER_SNAPSHOT "VolumeSnapshot/" /* The snapshot's name follows. */

/* On a restored PVC or DataVolume: it had a volume at the time of the backup. */
#define DC_ANNOTATION_HAD_DATA DC_PREFIX "had-data-in-backup"
/* On a PVC from `decant backups recover`: the UID of the workload that it was recovered for. */
#define DC_ANNOTATION_RECOVERED_FOR "protection.decant.dev/recovered-for"
/* On a backed-up or recovered PVC: the VM that owned it through dataVolumeTemplates. */
#define DC_ANNOTATION_OWNING_VM "protection.decant.dev/owning-vm"

bool dc_is_restored_by_velero(const json_t *object);
/* Whether Velero's data mover supplies the PVC's PV. */
bool dc_is_supplied_by_data_mover(const json_t *claim);
/*
 * Whether Decant must provide an empty volume, because the PVC has no data source and no
 * provisioner serves it: it uses a wrapper StorageClass (front class) or Decant's selector.
 */
bool dc_needs_empty_volume(const json_t *claim);
/*
 * Whether Decant must restore the VolumeSnapshot in dataSourceRef, because the PVC has Decant's
 * selector. Velero and older versions of KubeVirt copy it from the PVC that they backed up.
 */
bool dc_needs_snapshot_restored(const json_t *claim);

/* Returns the VolumeSnapshot that the PVC is restored from, or NULL. */
const char *dc_get_recovery_snapshot(const json_t *claim);
bool dc_has_implicit_source(const json_t *claim);
