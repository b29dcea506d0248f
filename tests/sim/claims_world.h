// SPDX-License-Identifier: Apache-2.0
/* sim/claims_world.h - what the scenarios of the volume populator share: objects, an attacher, the invariants. */
#pragma once
#include "runtime/names.h"
#include "sim/neighbours/agent.h"
#include "sim/neighbours/neighbours.h"

#define HIDDEN "decant-volumes"
#define URL    "http://images.example.org/disk.img"

/* In the namespace "app". */
const json_t *create_import(const char *name, const char *url);
const json_t *create_clone(const char *name, const char *spec);
const json_t *create_upload(const char *name);
/* `more` is YAML with further members of the spec. The default StorageClass is "fast". */
const json_t *create_claim(const char *name, const json_t *source, const char *more);
/* Like create_claim(), with members of the metadata, which may include a namespace. */
const json_t *create_claim_with(const char *name, const json_t *source, const char *metadata,
                                const char *more);
/* Creates a pod that can write to the PVC. `node` may be NULL. */
const json_t *create_user(const char *name, const json_t *claim, const char *node);
void allow_worker_pods(void);
void require_attachments(void);

/* These return the current object, or NULL. */
const json_t *hidden_claim_of(const json_t *claim);
const json_t *population_of(const json_t *claim);
const char *reason_of(const json_t *object); /* The reason of its first condition, or "". */
bool is_waiting_for(const json_t *claim, const char *reason);
bool is_filling(const json_t *claim);
bool is_bound(const json_t *claim);
/*
 * Waits until the PVC is bound with this content, its Population has succeeded, and the
 * temporary objects are gone.
 */
void await_filled(const json_t *claim, const char *content);

/* Attaches volumes immediately, and keeps each VolumeAttachment until it is detached. */
extern const struct sim_neighbour attacher;
extern struct attacher_state {
    unsigned detaches;
    bool refuses_read_only, refuses_all;
} attacher_state;
/* I1, I3 and I4, after each change. The agent checks I2. */
void check_invariants(const struct sim_change *change);

/* claims_reports.c */
void write_the_population_once_for_a_fast_import(void);
void replace_older_population(void);
bool serve_refusals(const struct sim_request *request, struct sim_reply *ret);
void survive_refused_populations(void);
void defer_status_writes_while_pvcs_keep_arriving(void);
void report_failing_webhook(void);
void report_refused_token(void);
void await_long_listing(void);
void refuse_large_certificates(void);
void probe_imports_once_an_agent_is_ready(void);
void skip_counting_layers_for_a_pvc(void);
void download_layers_once_for_all_probes(void);
void share_probe_slots_fairly_between_namespaces(void);
void close_uploads_when_their_pvcs_are_deleted(void);
void close_uploads_whose_pvcs_were_deleted_during_a_restart(void);

/* claims_mistakes.c */
void retry_after_the_secret_is_corrected(void);
void retry_after_the_secret_is_corrected_during_a_restart(void);

/* claims_drivers.c */
void clone_a_source_whose_size_the_driver_rounded_up(void);
void restore_a_snapshot_and_expand_the_volume(void);
void copy_without_expansion(void);
void copy_without_resizer(void);
void find_pool_of_snapshot(void);
void copy_without_snapshot(void);
void copy_without_snapshotter(void);
void copy_by_pod_after_use(void);
void zero_the_extra_space_of_a_larger_clone(void);
void zero_the_extra_space_with_a_worker_pod(void);
void ignore_used_size_of_snapshot(void);
void refuse_a_failing_restore_if_the_strategy_is_csi(void);

/* claims_placement.c */
void populate_only_on_nodes_that_the_cdi_object_allows(void);
void run_worker_pods_only_on_allowed_nodes(void);
