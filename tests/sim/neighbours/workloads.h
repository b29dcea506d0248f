// SPDX-License-Identifier: Apache-2.0
/* sim/neighbours/workloads.h - what the workload controllers, scheduler and kubelet share. */
#pragma once
#include "sim/neighbours/neighbours.h"

#define SIM_OWNERS "metadata.ownerReferences"

/* These return false after an error, and are then called again with a backoff. */
bool sim_sync_stateful_set(const json_t *set);
bool sim_sync_replica_set(const json_t *set);

void sim_sync_deployment(const json_t *deployment);
void sim_sync_budget(const json_t *budget);

/* Returns the owner reference with controller: true, or NULL. */
const json_t *sim_find_controller(const json_t *object);
json_t *sim_make_pod(const json_t *owner, const json_t *template);
const char *sim_hash_template(const json_t *template);
/* Replaces the status if it differs. Takes the reference. */
void sim_report_status(const json_t *object, json_t *status);
/* `value` is a number or a percentage of `total`. */
int64_t sim_resolve_percentage(const json_t *value, int64_t total, bool rounds_up);

/* Returns NULL if the pod's volume does not exist or is not a PVC. */
const char *sim_get_claim_name(const json_t *pod, size_t volume);
bool sim_are_claims_bound(const json_t *pod);

static inline bool sim_has_finished(const json_t *pod)
{
    return dc_json_text_is(pod, "status.phase", "Succeeded") ||
           dc_json_text_is(pod, "status.phase", "Failed");
}
