// SPDX-License-Identifier: Apache-2.0
/*
 * sim/sim.h - controllers run whole against a simulated API server: one thread, a virtual clock, a seed.
 *
 * A scenario plays the user: it writes objects and waits for what has to come of them. sim_main() runs it
 * calmly, then again with each fault at each write of the controller, with each cache stale, with failing
 * reads of each kind, and under seeded lags and faults.
 * Any failure, cmocka's assertions included, prints the trace and how to repeat it.
 *
 * Objects, texts and replies that come from here never change, and live until the run ends: nothing is freed
 * by a test. Virtual time passes only in the functions under "Time". test_example.c shows a scenario.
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
/* Begins the function that the linker puts in place of another: see WRAP in CMakeLists.txt. */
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
    SIM_REPLICASET,
    SIM_GROUPSNAPSHOTCONTENT,
    SIM_KINDS,
};

/* --- Objects. These act at once, as the administrator, and fail the run when the server refuses. --- */

/* NULL: there is none. ns NULL: the kind has no namespaces. */
const json_t *sim_get(int kind, const char *ns, const char *name);
/* What has become of an object: NULL when it is gone, even if another has its name. */
const json_t *sim_latest(const json_t *object);
/* By namespace and name; ns NULL: of all. The body may write. */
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
/* How often an Event with this reason was told about the object. */
int64_t sim_events(const json_t *object, const char *reason);
const char *sim_owner_reference(const json_t *controller); /* as YAML */

/*
 * Texts are YAML, so "{spec: {replicas: 0}}" will do. Creating takes several documents, answers the last, makes
 * a missing namespace, and knows the apiVersion of each kind. Patches are merge patches of the latest version.
 */
const json_t *sim_create(const char *format, ...) SIM_PRINTF(1);
const json_t *sim_create_json(const json_t *object);
const json_t *sim_create_file(const char *path); /* from the top of the repository */
const json_t *sim_patch(const json_t *object, const char *format, ...) SIM_PRINTF(2);
/* With or without "status:" around it. */
const json_t *sim_patch_status(const json_t *object, const char *format, ...) SIM_PRINTF(2);
void sim_set_finalizer(const json_t *object, const char *finalizer, bool present);
void sim_delete(const json_t *object); /* in the background; one that is gone is no failure */
void sim_delete_with(const json_t *object, enum dc_kube_propagation propagation);
void sim_delete_by(const json_t *object, const json_t *options); /* DeleteOptions, or NULL */

json_t *sim_yaml(const char *format, ...) SIM_PRINTF(1);
const char *sim_text(const char *format, ...) SIM_PRINTF(1);
const char *sim_dump(const json_t *value); /* JSON, which is YAML; NULL: "null" */
json_t *sim_keep(json_t *value);           /* takes the reference, until the run ends */
/* Set what a dotted path names, and make what leads there. Takes the reference; NULL removes. */
void sim_put(json_t *object, const char *path, json_t *value);
bool sim_equal(const json_t *a, const json_t *b, const char *path); /* or absent in both */
bool sim_contains(const json_t *array, const char *text);
bool sim_matches(const json_t *label_selector, const json_t *object);

/* --- Requests: for what may be refused, and to see or answer the controller's --- */

struct sim_request {
    const char *user; /* NULL: the administrator, whom no admission policy holds back */
    enum dc_kube_verb verb;
    int kind;
    const char *ns, *name, *subresource;
    const json_t *body; /* of a delete: DeleteOptions, or NULL */
    const char *label_selector, *field_selector, *page;
    uint32_t limit;
    bool metadata_only, dry_run;
};
#define SIM_CONTROLLER "system:serviceaccount:decant-system:decant-controller"

struct sim_reply {
    int status; /* of HTTP */
    const json_t *body;
    uint64_t delay_ms; /* the controller gets it so much later */
};

struct sim_reply sim_send(const struct sim_request *request);
struct sim_reply sim_refusal(int status, const char *reason, const char *format, ...)
    SIM_PRINTF(3);
/*
 * Play the other servers that the controller asks, in this run. The body of a reply is JSON, or a JSON string with another text;
 * status 0 is a connection that fails. Without it, such a request fails the run.
 */
struct dc_http_spec;
void sim_serve_web(struct sim_reply (*serve)(const struct dc_http_spec *request));
/* How many the controller has sent in this run. */
size_t sim_requests(enum dc_kube_verb verb, int kind);

/* --- Time. A run begins on Monday, 2026-01-05, at 00:00:00 UTC. --- */

#define SIM_SECOND UINT64_C(1000)
#define SIM_MINUTE (60 * SIM_SECOND)
#define SIM_HOUR   (60 * SIM_MINUTE)
#define SIM_DAY    (24 * SIM_HOUR)

uint64_t sim_now(void);          /* ms since the run began */
const char *sim_timestamp(void); /* the wall clock, as objects have it */
void sim_run_for(uint64_t ms);
/* Until nothing was asked or changed for a minute; fails after an hour. */
void sim_settle(void);
/* Fails when it takes longer. Only a calm run is held to ms: others get a quarter of an hour more. */
#define sim_within(ms, condition)                             \
    for (uint64_t sim_end_ = sim_deadline(ms); !(condition);) \
    sim_step(sim_end_, #condition, __FILE__, __LINE__)
#define sim_await(condition) sim_within(SIM_HOUR, condition)
uint64_t sim_deadline(uint64_t ms);
void sim_step(uint64_t deadline, const char *awaited, const char *file, int line);
/* Call back later, unless the run ends first. The id is never 0; cancelling 0 or a past one does nothing. */
uint64_t sim_after(uint64_t ms, void (*fire)(void *arg), void *arg);
void sim_cancel(uint64_t id);
void sim_shift_wall_clock(int64_t ms);

/* --- Trouble --- */

enum sim_fault {
    SIM_NO_FAULT,
    SIM_CRASH,        /* it is done; the controller dies before it hears so, and starts again */
    SIM_ANSWER_LOST,  /* it is done; the controller gets an error                             */
    SIM_REQUEST_LOST, /* it is not done; the controller gets the same error                   */
};
/* For who simulates another server: count a call as a write, and learn its fate. A crash follows by itself. */
enum sim_fault sim_draw_fault(const char *what);
/* Off while a scenario prepares what others explore: those requests get no faults. On at the start. */
void sim_allow_faults(bool allowed);
bool sim_is_calm(void);
/* For counts of requests and exact times, which a fault rightly changes. */
#define sim_require_if_calm(condition)                                          \
    sim_require(!sim_is_calm() || (condition), "%s:%d: %s", __FILE__, __LINE__, \
                #condition) /* this run has no faults and no lags */
uint32_t sim_random(uint32_t below);

/* The controller runs from the start. Stopping is a crash; args NULL: the scenario's. */
void sim_stop_controller(void);
void sim_start_controller(const char *const *args);
struct dc_runtime *sim_runtime(void); /* NULL while it is down */
const char *sim_metrics(void);        /* its page /metrics; time passes until it runs */
/* The controller's watches of this kind tell nothing until they are let go; then all, in order. */
void sim_hold_watches(int kind, bool hold);
/* The controller's requests fail and its watches break, for so long. It keeps its Lease. */
void sim_cut_off(uint64_t ms);
/* Take a kind out of the cluster with its objects, or bring it back. */
void sim_install_kind(int kind, bool installed);

_Noreturn void sim_fail(const char *format, ...) SIM_PRINTF(1);
#define sim_require(condition, ...) ((condition) ? (void)0 : sim_fail(__VA_ARGS__))
void sim_note(const char *format, ...) SIM_PRINTF(1); /* a line of the trace */

/* --- Neighbours: others who act. The garbage collector and the namespace controller always do. --- */

struct sim_change {
    int kind;
    const json_t *before, *after; /* NULL: it is new; it is gone */
    const char *by;               /* "controller", "test", or a neighbour's name */
};

/* All but the name is optional. */
struct sim_neighbour {
    const char *name;
    /* A little after any change, and once at the start: take each object one write further. */
    void (*act)(void);
    /* At once, for each change. It must not write. */
    void (*changed)(const struct sim_change *change);
    /*
     * Before the server gets a request that the controller may send: true, and *ret is the answer. So are
     * webhooks, quotas and other servers played. An exec is a create of the pod's subresource "exec" with the
     * body {container, command}; its reply has the body {exitCode, output}.
     */
    bool (*serve)(const struct sim_request *request, struct sim_reply *ret);
    void (*begin)(void); /* of each run: reset what is static */
    void (*end)(void);   /* after the controller is freed     */
};
void sim_pause(const struct sim_neighbour *neighbour, bool paused); /* its act() */
void sim_wake(const struct sim_neighbour *neighbour, uint64_t ms);  /* act() then, too */

/* --- Scenarios --- */

/* What holds for every controller, unless a scenario allows otherwise. */
enum sim_allowance {
    SIM_FORBIDDEN = 1 << 0, /* it sends nothing that its roles or policies forbid             */
    SIM_INVALID = 1 << 1,   /* nor anything invalid, nor a field that a schema drops          */
    SIM_BLIND_DELETE =
        1 << 2,             /* each delete names a UID                                        */
    SIM_HOT_LOOP = 1 << 3,  /* at most 100 requests about one object in 10 s                  */
    SIM_POLLING = 1 << 4,   /* left alone after run(), it repeats no list and no idle write  */
    SIM_LEFTOVERS = 1 << 5, /* then the scenario's namespaces are deleted: they go, and so does
                                  all that the controller has made in decant-volumes             */
    SIM_EXIT = 1 << 6,      /* it does not end by itself                                      */
};

struct sim_scenario {
    const char *name;
    const struct dc_controller_entry *controllers;
    const char *const *args;                       /* of decant-controller; NULL ends them */
    const struct sim_neighbour *const *neighbours; /* NULL ends them                       */
    void (*run)(void);                             /* it resets what is static first       */
    /* Optional, until the namespaces are deleted: the invariants, after each change; and as for a neighbour. */
    void (*check)(const struct sim_change *change);
    bool (*serve)(const struct sim_request *request, struct sim_reply *ret);
    /* Optional. False: this write gets no faults, such as that of a controller with scenarios of its own. */
    bool (*explores)(const struct sim_request *request);
    unsigned allows; /* enum sim_allowance                                              */
    /* At least 3, including the calm run; 0 for all. Runs with failing reads are added. */
    unsigned max_runs;
    bool calm_only;    /* It takes long, and has its own restarts: no other runs.          */
    bool certificates; /* the controller makes its own; else it has a --tls-dir           */
};

/*
 * The cluster has the CRDs, namespaces and roles of deploy/, and the CRDs of snapshots and KubeVirt. Arguments
 * name the scenarios to run; none: all. In the environment, SIM_REPLAY=SCENARIO:RUN repeats one run with its
 * whole trace and the controller's log; SIM_SEEDS=N asks for N seeded runs and lifts max_runs; SIM_RUNS=N allows
 * at most N beside the calm one. SIM_SAMPLE=N picks other runs than the number in tests/seed.
 * SIM_ONLY_READS=1 selects all runs with failing reads, and no other faults.
 */
int sim_main(const struct sim_scenario *scenarios, size_t n, int argc, char **argv);
#define SIM_MAIN(scenarios)                                                              \
    int main(int argc, char **argv)                                                      \
    {                                                                                    \
        return sim_main(scenarios, sizeof(scenarios) / sizeof *(scenarios), argc, argv); \
    }
