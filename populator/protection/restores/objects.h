// SPDX-License-Identifier: Apache-2.0
/* restores/objects.h - the objects that a restore creates and changes. Pure functions. */
#pragma once
#include "base/text/json.h"
#include "kube/resource.h"
#include "restores/plan.h"

/* --- objects.c: claims, volumes and workloads --- */

/* The UID of the restore: a label of copies and of restored claims, and an annotation of a workload that it has created. */
#define DC_WR_LABEL_UID DC_PROTECTION_GROUP "/restore-uid"
/* On a WorkloadRestore that is at work. */
#define DC_WR_FINALIZER DC_PROTECTION_GROUP "/restore"
/* Of a StatefulSet. "Delete": stopping it would have Kubernetes delete its claims. */
#define DC_WR_WHEN_SCALED "spec.persistentVolumeClaimRetentionPolicy.whenScaled"

/* volume: one of status.volumes. NULL, in all of them: out of memory. */

/* The ownerReferences of what goes with the restore. */
json_t *dc_wr_owners_make(const json_t *restore);
json_t *dc_wr_clone_make(const json_t *restore, const json_t *volume);
/* The claim that is filled first. The restore owns it: it goes with a restore that is given up. */
json_t *dc_wr_copy_make(const json_t *restore, const json_t *volume);
/* The claim in the end, which nobody owns. */
json_t *dc_wr_claim_make(const json_t *restore, const json_t *volume);

/* JSON Patches of a PersistentVolume. */
json_t *dc_wr_volume_policy_patch(const json_t *restore, const json_t *pv, const char *policy);
json_t *dc_wr_volume_reserve_patch(const json_t *restore, const json_t *volume,
                                   const json_t *pv);
/* After it, the volume is deleted as soon as the copy is gone. */
json_t *dc_wr_volume_drop_patch(const json_t *restore, const json_t *volume, const json_t *pv);

/* The workload as the status has it; with its namespace. */
json_t *dc_wr_workload_make(const json_t *restore);
/* A JSON Patch that gives the workload the pods of the snapshot. */
json_t *dc_wr_template_patch(const json_t *restore, const json_t *workload);
/* How many pods it is to have; of a virtual machine 1, unless it is halted. */
int64_t dc_wr_count_replicas(const json_t *workload);
/*
 * A merge patch that holds only for this version of the workload. when_scaled NULL: of its subresource scale. Else of the
 * StatefulSet itself, whose controller never sees one change without the other.
 */
json_t *dc_wr_scale_patch(const json_t *workload, int64_t replicas, const char *when_scaled);

/* --- labels.c: what a restored object must not keep, as others would act on it --- */

/* Those by which a claim is filled, pruned, or taken for a temporary one. */
void dc_wr_clean_claim(json_t *claim);
/* Of a claim or a workload under a new name: those by which a tool takes it for one that it has created, and prunes it. */
void dc_wr_clean_copy(json_t *object);

/* --- machine.c: how a virtual machine is stopped, started, defined again and copied --- */

/*
 * Whether one runs is part of its spec: runStrategy, or running in older ones, never both. KubeVirt starts and stops it.
 */

#define DC_WR_HALTED "Halted"

bool dc_wr_is_machine(const json_t *workload);
/* Its run strategy; running is "Always". */
const char *dc_wr_machine_strategy(const json_t *machine);
/* Whether it runs, or will without anybody's help. */
bool dc_wr_machine_runs(const json_t *machine);

/* JSON Patches. NULL: out of memory. */
json_t *dc_wr_machine_run_patch(const json_t *machine, const char *strategy);
/* All but whether it runs becomes what it is in wanted. */
json_t *dc_wr_machine_define_patch(const json_t *machine, const json_t *wanted);
bool dc_wr_machine_is_defined(const json_t *machine, const json_t *wanted);

/* A merge patch, after which object is deleted with the machine. It holds only for this version of object. */
json_t *dc_wr_machine_owner_patch(const json_t *machine, const json_t *object);

/* Make a definition one of a machine that is off. False: out of memory. */
bool dc_wr_machine_halt(json_t *machine);
/* ... and one that can run beside the machine that it was taken of. */
void dc_wr_machine_renew(json_t *machine);

/* --- machine_storage.c: its DataVolumes, and the claim with the state of TPM and UEFI --- */

/*
 * KubeVirt creates the missing DataVolume of a template only if its source still exists and may be cloned. It takes over one
 * that exists without asking. Of the claims with the label DC_WS_LABEL_STATE_OF it uses whichever it finds first.
 */

/* volume: one of status.volumes. What makes an object or a patch answers NULL when out of memory. */

/* Its entry in the dataVolumeTemplates of the restored machine. NULL: it has none. Borrowed. */
const json_t *dc_wr_find_data_volume_template(const json_t *restore, const json_t *volume);
/* One that takes over the restored claim, and reads no source. */
json_t *dc_wr_data_volume_make(const json_t *template);
/* A merge patch: an existing one is not to create its claim again, but to take the restored one. */
json_t *dc_wr_data_volume_patch(const json_t *data_volume);

/* Whether claim has the state of a machine whose state is restored into another claim. */
bool dc_wr_is_other_state(const json_t *restore, const json_t *claim);
/* Whether claim has the state of machine, and would stay when that is deleted. */
bool dc_wr_is_unowned_state(const json_t *claim, const json_t *machine);
/* A merge patch after which KubeVirt does not find the claim. Its data stays. */
json_t *dc_wr_state_unlabel_patch(const json_t *claim);

/* --- revisions.c: its instance type and preference --- */

/*
 * KubeVirt refuses a machine whose revision does not exist, so they are created first. They belong to the restore until the
 * machine has them.
 */

/*
 * List those that are to be created in status.revisions, and name them in status.workload. machine: the target, if it
 * exists; what it has already stays. False: out of memory.
 */
bool dc_wr_add_revisions(json_t *status, const json_t *snapshot, const json_t *machine);

/* found: ControllerRevisions by their names. */
enum dc_wr_revisions dc_wr_revisions_state(const json_t *restore, const json_t *found,
                                           const json_t *machine);

/* revision: one of status.revisions. NULL: out of memory. */
json_t *dc_wr_revision_make(const json_t *restore, const json_t *revision);
