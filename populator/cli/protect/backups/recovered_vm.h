// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/recovered_vm.h - recovers a VM's instance type and preference so that the
 * user's manifest still applies afterwards.
 *
 * The backup has a ControllerRevision of each. The VM gets the first of these that is possible:
 * the original object, if it is unchanged; the ControllerRevision; or a namespaced copy, as
 * the roles `admin` and `edit` may not create ControllerRevisions. The VM owns either copy.
 */
#pragma once
#include "cli/common/cluster_session.h"

/* Rewrites the backup's manifests accordingly. The namespace need not exist yet. */
int backups_choose_instance_types(struct cli_session *s, json_t *documents, struct dc_err *err);

/*
 * Makes the existing VM the owner of the copies, and removes their names from its spec; see
 * workloads/vm_spec.h. It can be repeated.
 */
int backups_hand_over_instance_types(struct cli_session *s, const json_t *vm,
                                     struct dc_err *err);

/* Gives an existing VM the firmware UUID of `stored`, whose TPM state it is about to get. */
int backups_restore_uuid(struct cli_session *s, const json_t *vm, const json_t *stored,
                         struct dc_err *err);
