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
/* more: further members of its spec, in YAML; it has the class "fast" unless they say otherwise. */
const json_t *create_claim(const char *name, const json_t *source, const char *more);
/* The same in any namespace, with members of its metadata. */
const json_t *create_claim_with(const char *name, const json_t *source, const char *metadata,
                                const char *more);
/* A pod that can write to the claim, on any node or on this one. */
const json_t *create_user(const char *name, const json_t *claim, const char *node);
void allow_worker_pods(void);
void require_attachments(void);

/* As they are now; NULL: there is none. */
const json_t *hidden_claim_of(const json_t *claim);
const json_t *population_of(const json_t *claim);
const char *reason_of(const json_t *object); /* of its first condition; "" */
bool is_waiting_for(const json_t *claim, const char *reason);
bool is_filling(const json_t *claim);
bool is_bound(const json_t *claim);
/* Until it is bound with this content, its Population says so, and nothing else is left of its fill. */
void await_filled(const json_t *claim, const char *content);

/* Attaches at once what is asked for, and holds an attachment until it is detached. */
extern const struct sim_neighbour attacher;
extern struct attacher_state {
    unsigned detaches;
    bool refuses_read_only, refuses_all;
} attacher_state;
/* I1, I3 and I4, after each change. The agent checks I2. */
void check_invariants(const struct sim_change *change);

/* claims_reports.c */
void show_progress_once(void);
void replace_older_population(void);
bool serve_refusals(const struct sim_request *request, struct sim_reply *ret);
void survive_refused_populations(void);
void defer_in_backlog(void);
void report_failing_webhook(void);
void report_refused_token(void);
void await_long_listing(void);
void refuse_large_certificates(void);
void probe_imports(void);
void count_layers_once(void);
void probe_fairly(void);
void withdraw_uploads(void);
void recall_uploads(void);

/* claims_mistakes.c */
void correct_secret(void);
void correct_secret_during_restart(void);

/* claims_drivers.c */
void clone_rounded_source(void);
void restore_and_expand(void);
void copy_without_expansion(void);
void copy_without_resizer(void);
void find_pool_of_snapshot(void);
void copy_without_snapshot(void);
void copy_without_snapshotter(void);
void copy_by_pod_after_use(void);
void zero_added_space(void);
void zero_added_space_by_pod(void);
void ignore_used_size_of_snapshot(void);
void refuse_pinned_restore(void);

/* claims_placement.c */
void place_fills(void);
void place_worker_pods(void);
