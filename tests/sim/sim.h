// SPDX-License-Identifier: Apache-2.0
/*
 * sim/sim.h - runs the real controllers against a simulated API server, in one thread, with a
 * virtual clock and a random seed.
 *
 * A scenario acts as the user: it writes objects and waits for the result. sim_main() first
 * runs it without faults (the "calm" run). It then repeats it with each fault at each write of
 * the controller, with each cache stale, with failing reads of each kind, and with random
 * delays and faults. Any failure, including a cmocka assertion, prints the trace and a command
 * that replays the run.
 *
 * Returned objects, strings and replies are immutable and live until the run ends, so tests
 * free nothing. Virtual time passes only in the functions under "Time". For an example, see
 * test_example.c.
 */
#pragma once
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/text/json.h"
#include "kube/client.h"
#include "runtime/frame/controller.h"

#define SIM_PRINTF(at) __attribute__((format(printf, at, (at) + 1)))
/*
 * Starts the definition of a function that replaces another at link time; see WRAP in
 * CMakeLists.txt.
 */
#define SIM_WRAP(type, name, ...)    \
    type __real_##name(__VA_ARGS__); \
    type __wrap_##name(__VA_ARGS__); \
    type __wrap_##name(__VA_ARGS__)

/* A kind is an enum dc_kube_kind, or one of these. */
enum {
    SIM_ROLE = DC_KUBE_KINDS,
    SIM_CLUSTERROLE,
    SIM_ROLEBINDING,
    SIM_CLUSTERROLEBINDING,
    SIM_GROUPSNAPSHOTCONTENT,
    SIM_KINDS,
};

/*
 * --- Objects ---
 *
 * These functions act immediately, as the administrator, and fail the run if the server rejects
 * the request.
 */

/* Returns NULL if the object does not exist. `ns` is NULL for cluster-scoped kinds. */
const json_t *sim_get(int kind, const char *ns, const char *name);
/* Returns the object's current version, or NULL if its UID is gone. */
const json_t *sim_latest(const json_t *object);
/* Iterates in the order of namespace and name. `ns` may be NULL for all. The body may write. */
#define sim_each(o, kind, ns) \
    for (const json_t *o = sim_next(kind, ns, NULL); o; o = sim_next(kind, ns, o))
const json_t *sim_next(int kind, const char *ns, const json_t *after);
size_t sim_count(int kind, const char *ns);
#define sim_name(o)      dc_json_str(o, "metadata.name")
#define sim_namespace(o) dc_json_str(o, "metadata.namespace")
#define sim_uid(o)       dc_json_str(o, "metadata.uid")
int sim_kind(const json_t *object);
bool sim_has_finalizer(const json_t *object, const char *finalizer);
bool sim_is_owned_by(const json_t *object, const json_t *owner);
/* Returns how often an Event with this reason was emitted for the object. */
int64_t sim_events(const json_t *object, const char *reason);
const char *sim_owner_reference(const json_t *controller); /* as YAML */

/*
 * These take YAML, such as "{spec: {replicas: 0}}". sim_create() accepts several documents and
 * returns the last. It creates a missing namespace, and supplies the apiVersion. Patches are
 * merge patches against the latest version.
 */
const json_t *sim_create(const char *format, ...) SIM_PRINTF(1);
const json_t *sim_create_json(const json_t *object);
/* The path is relative to the top of the repository. */
const json_t *sim_create_file(const char *path);
const json_t *sim_patch(const json_t *object, const char *format, ...) SIM_PRINTF(2);
/* The enclosing "status:" is optional. */
const json_t *sim_patch_status(const json_t *object, const char *format, ...) SIM_PRINTF(2);
void sim_set_finalizer(const json_t *object, const char *finalizer, bool present);
/* Deletes in the background. The object may be gone already. */
void sim_delete(const json_t *object);
void sim_delete_with(const json_t *object, enum dc_kube_propagation propagation);
void sim_delete_by(const json_t *object, const json_t *options); /* DeleteOptions, or NULL */

json_t *sim_yaml(const char *format, ...) SIM_PRINTF(1);
const char *sim_text(const char *format, ...) SIM_PRINTF(1);
/* Returns JSON, which is valid YAML, or "null" for NULL. */
const char *sim_dump(const json_t *value);
json_t *sim_keep(json_t *value); /* Takes the reference, and holds it until the run ends. */
/*
 * Sets the field at a dotted path, creating its parents. Takes the reference. NULL removes it.
 */
void sim_put(json_t *object, const char *path, json_t *value);
/* Also true if both lack the field. */
bool sim_equal(const json_t *a, const json_t *b, const char *path);
bool sim_contains(const json_t *array, const char *text);
bool sim_matches(const json_t *label_selector, const json_t *object);

/* --- Requests that may be rejected, and observing or serving those of the controller --- */

struct sim_request {
    const char *user; /* NULL for the administrator, who bypasses admission policies. */
    enum dc_kube_verb verb;
    int kind;
    const char *ns, *name, *subresource;
    const json_t *body; /* For a delete, DeleteOptions or NULL. */
    const char *label_selector, *field_selector, *page;
    uint32_t limit;
    bool metadata_only, dry_run;
};
#define SIM_CONTROLLER "system:serviceaccount:decant-system:decant-controller"

struct sim_reply {
    int status; /* The HTTP status. */
    const json_t *body;
    uint64_t delay_ms; /* Delays the reply to the controller. */
};

struct sim_reply sim_send(const struct sim_request *request);
struct sim_reply sim_refusal(int status, const char *reason, const char *format, ...)
    SIM_PRINTF(3);
/*
 * Serves the controller's requests to other servers during this run. Without it, they fail the
 * run. A reply's body is JSON, or a JSON string for any other text. Status 0 fails the
 * connection.
 */
struct dc_http_spec;
void sim_serve_web(struct sim_reply (*serve)(const struct dc_http_spec *request));
/* Counts the controller's requests in this run. */
size_t sim_requests(enum dc_kube_verb verb, int kind);

/* --- Time. A run begins on Monday, 2026-01-05, at 00:00:00 UTC. --- */

#define SIM_SECOND UINT64_C(1000)
#define SIM_MINUTE (60 * SIM_SECOND)
#define SIM_HOUR   (60 * SIM_MINUTE)
#define SIM_DAY    (24 * SIM_HOUR)

uint64_t sim_now(void);          /* ms since the run began */
const char *sim_timestamp(void); /* The wall clock in RFC 3339. */
void sim_run_for(uint64_t ms);
/* Runs until a minute passes without a request or change. Fails after an hour. */
void sim_settle(void);
/* Waits for the condition, and fails after `ms`. Runs with faults get 15 minutes more. */
#define sim_within(ms, condition)                             \
    for (uint64_t sim_end_ = sim_deadline(ms); !(condition);) \
    sim_step(sim_end_, #condition, __FILE__, __LINE__)
#define sim_await(condition) sim_within(SIM_HOUR, condition)
uint64_t sim_deadline(uint64_t ms);
void sim_step(uint64_t deadline, const char *awaited, const char *file, int line);
/*
 * Calls back later, unless the run ends first. The ID is never 0. Cancelling 0 or an expired
 * timer does nothing.
 */
uint64_t sim_after(uint64_t ms, void (*fire)(void *arg), void *arg);
void sim_cancel(uint64_t id);
void sim_shift_wall_clock(int64_t ms);

/* --- Faults --- */

enum sim_fault {
    SIM_NO_FAULT,
    /* The write succeeds, but the controller dies before the response, and restarts. */
    SIM_CRASH,
    SIM_ANSWER_LOST,  /* The write succeeds, but the controller gets an error. */
    SIM_REQUEST_LOST, /* The write is not performed, and the controller gets the same error. */
};
/*
 * For simulated servers: counts a call as a write, and returns its fault. The simulation itself
 * carries out a crash.
 */
enum sim_fault sim_draw_fault(const char *what);
/* Faults are allowed at the start. Disable them during setup that other scenarios cover. */
void sim_allow_faults(bool allowed);
bool sim_is_calm(void);
/* For request counts and exact times, which faults may legitimately change. */
#define sim_require_if_calm(condition) \
    sim_require(!sim_is_calm() || (condition), "%s:%d: %s", __FILE__, __LINE__, #condition)
uint32_t sim_random(uint32_t below);

/*
 * The controller runs from the start. Stopping it is a crash. NULL `args` are the scenario's.
 */
void sim_stop_controller(void);
void sim_start_controller(const char *const *args);
struct dc_runtime *sim_runtime(void); /* NULL while it is down */
const char *sim_metrics(void); /* Returns /metrics, after waiting for the controller to run. */
/* Holds back the controller's watch events of this kind, or delivers them in order. */
void sim_hold_watches(int kind, bool hold);
/* Fails the controller's requests and breaks its watches for this long. It keeps its Lease. */
void sim_cut_off(uint64_t ms);
/* Removes a CRD and its objects from the cluster, or installs it again. */
void sim_install_kind(int kind, bool installed);
/* Likewise for a ValidatingAdmissionPolicy of deploy/, by its name. */
void sim_install_policy(const char *name, bool installed);

_Noreturn void sim_fail(const char *format, ...) SIM_PRINTF(1);
#define sim_require(condition, ...) ((condition) ? (void)0 : sim_fail(__VA_ARGS__))
void sim_note(const char *format, ...) SIM_PRINTF(1); /* Adds a line to the trace. */

/*
 * --- Neighbours ---
 *
 * These simulate the other controllers of a cluster. The garbage collector and the namespace
 * controller always run.
 */

struct sim_change {
    int kind;
    /* `before` is NULL for a creation, and `after` for a deletion. */
    const json_t *before, *after;
    const char *by; /* "controller", "test", or a neighbour's name */
};

/* All but the name is optional. */
struct sim_neighbour {
    const char *name;
    /* Called at the start and shortly after any change. Advances each object by one write. */
    void (*act)(void);
    /* Called immediately for each change. It must not write. */
    void (*changed)(const struct sim_change *change);
    /*
     * Gets each authorized request of the controller before the server does, and returns true
     * if it has set *ret. This simulates webhooks, quotas and aggregated APIs. An exec is a
     * create of the pod's subresource "exec" with the body {container, command}, and its reply
     * has the body {exitCode, output}.
     */
    bool (*serve)(const struct sim_request *request, struct sim_reply *ret);
    void (*begin)(void); /* Called before each run, to reset static variables. */
    void (*end)(void);   /* Called after the controller is freed. */
};
/* Pauses or resumes its act(). */
void sim_pause(const struct sim_neighbour *neighbour, bool paused);
/* Schedules an additional act(). */
void sim_wake(const struct sim_neighbour *neighbour, uint64_t ms);

/* --- Scenarios --- */

/* The controller behaviour that fails a run, unless the scenario allows it. */
enum sim_allowance {
    SIM_FORBIDDEN = 1 << 0,    /* A request that its roles or admission policies forbid. */
    SIM_INVALID = 1 << 1,      /* An invalid request, or a field that a schema drops. */
    SIM_BLIND_DELETE = 1 << 2, /* A delete or eviction without a UID precondition. */
    SIM_HOT_LOOP = 1 << 3,     /* More than 100 requests about one object in 10 s. */
    SIM_POLLING = 1 << 4,      /* Repeating a list or a no-op write while idle after run(). */
    /*
     * At the end, blocking the deletion of the scenario's namespaces, or leaving objects in
     * decant-volumes.
     */
    SIM_LEFTOVERS = 1 << 5,
    SIM_EXIT = 1 << 6, /* Exiting by itself. */
};

struct sim_scenario {
    const char *name;
    const struct dc_controller_entry *controllers;
    const char *const *args;                       /* For decant-controller. Ends with NULL. */
    const struct sim_neighbour *const *neighbours; /* Ends with NULL. */
    void (*run)(void); /* Has to reset its static variables first. */
    /*
     * Optional, and called until the namespaces are deleted. check() tests the invariants after
     * each change, and serve() works like a neighbour's.
     */
    void (*check)(const struct sim_change *change);
    bool (*serve)(const struct sim_request *request, struct sim_reply *ret);
    /*
     * Optional. Returns false to exempt a write from faults, for example because other
     * scenarios cover it.
     */
    bool (*explores)(const struct sim_request *request);
    unsigned allows; /* enum sim_allowance                                              */
    /* At least 3, including the calm run; 0 for all. Runs with failing reads are added. */
    unsigned max_runs;
    bool calm_only; /* Only the calm run, for long scenarios with their own restarts. */
    /* The controller creates its certificates, instead of using --tls-dir. */
    bool certificates;
    bool renews_leases; /* Leases have their real duration, instead of weeks. */
};

/*
 * Runs the scenarios that the arguments select, or all. The cluster has the CRDs, namespaces
 * and roles of deploy/, and the CRDs of snapshots and KubeVirt. Environment variables:
 *
 *     SIM_REPLAY=SCENARIO:RUN  repeat one run, with its trace and the controller's log
 *     SIM_SEEDS=N              perform N seeded runs, and ignore max_runs
 *     SIM_RUNS=N               perform at most N runs besides the calm one
 *     SIM_SAMPLE=N             choose the sample by N instead of tests/seed
 *     SIM_ONLY_READS=1         perform all runs with failing reads, and no other faults
 */
int sim_main(const struct sim_scenario *scenarios, size_t n, int argc, char **argv);
#define SIM_MAIN(scenarios)                                                              \
    int main(int argc, char **argv)                                                      \
    {                                                                                    \
        return sim_main(scenarios, sizeof(scenarios) / sizeof *(scenarios), argc, argv); \
    }
