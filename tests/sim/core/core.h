// SPDX-License-Identifier: Apache-2.0
/*
 * sim/core/core.h - the internal interfaces of the simulation. A controller's request passes
 * through
 *
 *     process.c (its loop) -> wire.c -> rights.c
 *         -> server.c (patch.c, rules.c, schema.c, admission.c, cel.c, eviction.c) -> store.c
 *
 * Each change goes from store.c to the watches in wire.c, and through explore.c to the
 * neighbours and the invariant checks.
 */
#pragma once
#include <stdio.h>

#include "sim/sim.h"

/* --- values.c --- */

/* Values kept before this call last for all runs. Later ones are freed when their run ends. */
void sim_keep_for_good(void);
void sim_forget_run(void);
const char *sim_vtext(const char *format, va_list args) __attribute__((format(printf, 1, 0)));
/* For printf-like functions: declares `text`, and formats the arguments into it. */
#define SIM_FORMAT(text, format)                \
    va_list args;                               \
    va_start(args, format);                     \
    const char *text = sim_vtext(format, args); \
    va_end(args)
json_t *sim_documents(const char *yaml); /* Returns an array. */
json_t *sim_documents_in(const char *path);

struct sim_kind {
    const char *group, *plural, *name, *api_version;
    bool namespaced;
};
const struct sim_kind *sim_kind_info(int kind);
int sim_find_kind(const json_t *object); /* Returns -1 for an unknown kind. */

/* --- store.c --- */

struct sim_record {
    struct sim_change change;
    uint64_t at;
};
uint64_t sim_version(void); /* the latest resourceVersion */
/* Returns NULL unless the version belongs to this run. */
const struct sim_record *sim_record(uint64_t version);
/* Stores `after` with a new resourceVersion, and notifies the watchers. */
void sim_commit(int kind, const json_t *before, json_t *after);
void sim_store_save(void);    /* Each run starts from the saved state. */
void sim_store_restore(void); /* Also initialises an empty store. */
bool sim_is_custom(int kind);
const json_t *sim_crd(int kind); /* Returns NULL if the kind is built in or not installed. */
int sim_kind_of_crd(const json_t *crd); /* Returns -1 for an unknown kind. */
bool sim_is_selected(const json_t *object, const struct sim_request *request);
json_t *sim_metadata_of(const json_t *object);

/* --- patch.c. Both functions modify `target`. --- */

/* Takes the reference to `target`, and returns one. */
json_t *sim_merge_patch(json_t *target, const json_t *patch);
bool sim_json_patch(json_t *target, const json_t *operations);

/*
 * --- rules.c and schema.c ---
 *
 * `old` is NULL for a new object. Checks return "field: reason", or NULL if it is valid.
 */

bool sim_has_status(int kind);
bool sim_has_generation(int kind);
const json_t *sim_default_class(void); /* Returns NULL if there is none. */
void sim_set_defaults(int kind, json_t *object, const json_t *old);
const char *sim_validate(int kind, const json_t *object, const json_t *old);
/* Prunes the object and applies defaults. Returns a field that was dropped, or NULL. */
const char *sim_fit_schema(const json_t *crd, json_t *object);
const char *sim_check_schema(const json_t *crd, const json_t *object, const json_t *old);

/* --- cel.c --- */

/* `variables` maps names to values. Returns NULL if the evaluation fails. */
json_t *sim_evaluate(const char *expression, json_t *variables);
bool sim_matches_pattern(const char *pattern, const char *text);

/* --- admission.c --- */

void sim_admission_begin(void);
/* A ValidatingAdmissionPolicy or its binding, which is in force without being in the store. */
void sim_add_policy(const json_t *object);
/*
 * Returns {policy, message} if a policy refuses the request, or NULL. `old` is NULL for a
 * creation, and `object` for a deletion.
 */
const json_t *sim_admit(const struct sim_request *request, const json_t *object,
                        const json_t *old);

/* --- rights.c --- */

/* Whether the list at `key` of an RBAC or admission rule contains the value, or "*". */
bool sim_rule_covers(const json_t *rule, const char *key, const char *value);
const char *sim_name_resource(const char *plural, const char *subresource);
bool sim_may(const struct sim_request *request, const char *verb);
const char *sim_verb_name(enum dc_kube_verb verb);
struct sim_reply sim_review_access(const json_t *review);

/* --- server.c --- */

void sim_server_begin(void);
/* Like sim_send(), but without authorization. *ret_dropped is a field that the schema lacks. */
struct sim_reply sim_serve(const struct sim_request *request, const char **ret_dropped);

/* --- eviction.c --- */

bool sim_budget_covers(const json_t *budget, const json_t *pod);
struct sim_reply sim_serve_eviction(const struct sim_request *request, const json_t *pod);

/* --- wire.c --- */

#define SIM_SERVER "https://simulated.invalid"
void sim_wire_begin(void);
void sim_wire_end(void);
void sim_wire_changed(const struct sim_change *change);

/* --- process.c --- */

void sim_time_begin(uint64_t seed);
/*
 * Runs one event, or advances the clock up to `limit`. Returns false once the limit is reached
 * and nothing is left to do.
 */
bool sim_advance(uint64_t limit);
void sim_crash_soon(uint64_t down_ms);
int64_t sim_wall_ms(void);

/* --- explore.c --- */

/* The current run. */
struct sim_run {
    const struct sim_scenario *scenario;
    const char *actor;       /* Who is writing at this moment. */
    uint64_t active_at;      /* The time of the latest request or change. */
    bool watched[SIM_KINDS]; /* A watch has delivered a change of this kind. */
    unsigned read_faults;    /* injected so far */
};
extern struct sim_run sim_run;

/* For a program that chooses its own runs. Returns the seed of the sample. */
unsigned long sim_prepare(void);
/*
 * Performs the run seed-N, or the calm run for seed 0, in a child process, and adds its CPU
 * time to *seconds. trace_to may be NULL. Returns why the run failed, or NULL.
 */
const char *sim_try_run(const struct sim_scenario *scenario, unsigned seed, FILE *trace_to,
                        double *seconds);

uint64_t sim_latency(void);  /* The delay of a request or a response. */
uint64_t sim_lag(int kind);  /* The delay of a watch event. */
bool sim_breaks_watch(void); /* Draws whether a watch expires with 410. */
/* Counts a GET, a LIST or the start of a watch, and returns whether it fails. */
bool sim_draw_read_fault(const struct sim_request *request, bool is_watch);
void sim_tell_change(const struct sim_change *change);
bool sim_ask_neighbours(const struct sim_request *request, struct sim_reply *ret);
void sim_trace(const struct sim_request *request);
void sim_trace_reply(const struct sim_reply *reply);

/* --- invariants.c --- */

void sim_invariants_begin(void);
void sim_violate(enum sim_allowance rule, const char *format, ...) SIM_PRINTF(2);
/* `reply` is NULL if a neighbour has responded. `changed` means that the store has changed. */
void sim_check_request(const struct sim_request *request, const struct sim_reply *reply,
                       bool changed);
void sim_check_idle(void);
void sim_check_leftovers(void);
const char *sim_describe(const struct sim_request *request);

/* --- install.c --- */

void sim_install(void);

/* These neighbours run in every scenario. */
extern const struct sim_neighbour sim_collector, sim_protection;
void sim_contents_begin(void);

/* --- user_data.c --- */

void sim_user_data_begin(void);
void sim_follow_user_data(const struct sim_change *change);
/* Records that the scenario has changed a volume's data, or has given it up with NULL. */
void sim_expect_content(const char *handle, const char *content);
/* Fails the run if the data of a user's PVC has been deleted or overwritten. */
void sim_check_user_data(void);
