// SPDX-License-Identifier: Apache-2.0
/* claims/apply.h - one action under way, between the files that do actions. */
#pragma once
#include "claims/control.h"
#include "runtime/ca.h"

struct dc_volume_message;

/* Objects are those that were planned on, kept alive. Ends with dc_run_end(). */
struct dc_action_run {
    struct dc_control *control;
    struct dc_entry *entry;
    enum dc_action_kind kind;
    enum dc_phase phase;
    int64_t generation;
    bool discards, rejects;
    bool later;                      /* START_FILL: without V */
    json_t *claim, *hidden, *volume; /* owned; NULL where there is none */
    json_t *copied;                  /* what is copied to V; owned      */
    json_t *attachment;              /* our VolumeAttachment of V; owned */
    /* START_FILL of what is lent elsewhere: the reader's certificate, and whom it may trust; owned. */
    struct dc_key_pair reader;
    char *bundle;
    struct dc_err refused; /* the lending itself is */
    bool stays_refused;    /* ... and that is no matter of time */
    json_t *spec;          /* of S; owned                     */
    json_t *source;        /* PROBE: S itself; owned          */
    json_t
        *basis[3]; /* REBIND: S, what it names, and the grant for that, as planned on; owned */
    struct dc_kube_call *call[6];
    struct dc_agent_call *agent_call;
    struct dc_action_run *next_probe; /* PROBE: see probes.h */
    char node
        [256]; /* START_FILL; HAND_OVER: our snapshot; CREATE_WORKER: the claim that it reads, "": the usual one */
    json_t *body; /* the second object that is made, or deleted; CREATE_WORKER: for which
                     other hidden claims the pod is; owned */
    enum dc_kube_kind second; /* HAND_OVER: its kind                          */
    unsigned step;            /* READ_SECRETS: which need; REBIND: answers still to come;
                                 CREATE_WORKER: which pod */
    bool stale;               /* REBIND: something is not as planned */
    bool attaches;            /* REBIND: V's driver needs a VolumeAttachment */
    bool by_pod;   /* DELETE_PRIME: agents cannot fill it, and the next one is for a pod */
    bool worker;   /* a pod of ours fills                          */
    bool replays;  /* CREATE_WORKER: what is copied is to be writable */
    bool two_pods; /* ... and another one lends it what is copied  */
    struct dc_credentials found;
};

/*
 * Do what the plan says (apply.c). The entry is RUNNING in the queue; it leaves that state at
 * once or when an answer comes.
 */
void dc_apply_action(struct dc_control *c, struct dc_entry *e,
                     const struct dc_observation *observation, const struct dc_action *action);
/* End what is being done for e without waiting for it. */
void dc_apply_abandon(struct dc_entry *e);
/* The claim is going: end what only looks, so that its deletion need not wait for an answer. */
void dc_apply_interrupt(struct dc_control *c, struct dc_entry *e);

/* --- action_run.c: how an action ends --- */

/* Free it and look at the entry again: at once, or after a back-off. */
void dc_run_end(struct dc_action_run *run, bool ok);
void dc_run_free(struct dc_action_run *run);
/* Log why it failed, and tell the claim's owner where that is worth it. */
void dc_run_refused(struct dc_action_run *run, const struct dc_err *err);
/* Start a request; when it cannot be started the run has ended. */
void dc_run_send(struct dc_action_run *run, unsigned slot,
                 const struct dc_kube_request *request, dc_kube_done_fn *done);
/* What was asked for is there, or gone: the watch brings it. Uncounted; frees run. */
void dc_run_await(struct dc_action_run *run);
/* It cannot be done now, and err tells why. Frees run. */
void dc_run_fail(struct dc_action_run *run, const struct dc_err *err);
/* Answers to the last request of an action: the object is there, or was; it is gone, or goes. */
void dc_run_on_made(void *arg, const struct dc_kube_reply *reply);
void dc_run_on_dropped(void *arg, const struct dc_kube_reply *reply);

/* --- apply_agent.c: the agent on node, or the worker pod that there is --- */

bool dc_run_find_pod(const struct dc_action_run *run, const char *node,
                     struct dc_agent_pod *ret);
/* The pod of ours of this name, in the hidden namespace; false: it does not run. */
bool dc_run_worker_pod(const struct dc_action_run *run, const char *name,
                       struct dc_agent_pod *ret);
/* Call it; false: it could not be called, *err says why, and nothing is pending. */
bool dc_run_call(struct dc_action_run *run, const char *node, const char *method,
                 const ProtobufCMessage *req, uint32_t timeout_ms,
                 const struct dc_agent_events *events, struct dc_err *err);
/* What the claim is filled from, as agents have to know it; borrowed from the run. */
void dc_run_source(const struct dc_action_run *run, struct dc_source_message *ret);
/* A volume as the agent on that node has to know it. */
int dc_run_describe(const struct dc_action_run *run, const json_t *volume, const char *node,
                    struct dc_volume_message *ret, struct dc_err *err);

/* --- apply_start.c --- */

/* Have the volume filled where run->node is. remote NULL: what is copied, if anything is, is there too. */
void dc_run_start_here(struct dc_action_run *run, const struct dc_observation *s,
                       Decant__V1alpha1__RemoteSource *remote);
/* Told, and watched where it runs. Frees run. */
void dc_run_started(struct dc_action_run *run, const struct dc_err *err);

/* --- apply_remote_copy.c --- */

/* Have it exported, and then dc_run_start_here(). */
void dc_run_remote_copy(struct dc_action_run *run);
void dc_run_end_export(struct dc_action_run *run, const char *node);
/* From where the hidden claim is copied; "": from where it is filled. */
const char *dc_run_source_node(const struct dc_action_run *run);

/* --- What apply.c chooses from, a file each --- */

void dc_run_probe(struct dc_action_run *run, const char *node);

void dc_run_start_fill(struct dc_action_run *run, const struct dc_observation *s,
                       const char *node);
void dc_run_cancel_fill(struct dc_action_run *run, const char *node);
/* Let the agent forget an ended fill; not waited for. */
void dc_run_release_fill(struct dc_action_run *run);

/* Patch object as the plan says. */
void dc_run_patch(struct dc_action_run *run, enum dc_kube_kind kind, const json_t *object,
                  const struct dc_action *a);
void dc_run_rebind(struct dc_action_run *run, json_t *body); /* steals body */
void dc_run_create_hidden_claim(struct dc_action_run *run, const struct dc_observation *s,
                                const struct dc_action *a);
void dc_run_delete_hidden_claim(struct dc_action_run *run);

void dc_run_check_and_rebind(struct dc_action_run *run, const struct dc_observation *s);
void dc_run_read_secrets(struct dc_action_run *run);

void dc_run_attach(struct dc_action_run *run, const char *node);
void dc_run_detach(struct dc_action_run *run, const json_t *attachment);

void dc_run_create_worker(struct dc_action_run *run, const struct dc_observation *s);
void dc_run_delete_worker(struct dc_action_run *run, const struct dc_observation *s);

void dc_run_share_snapshot(struct dc_action_run *run, const struct dc_observation *s);
void dc_run_delete_snapshot(struct dc_action_run *run, const struct dc_observation *s);
/* CREATE_STAND (for node), CREATE_TWIN, CLONE_DEVICE, DROP_STAND */
void dc_run_copy_source(struct dc_action_run *run, const struct dc_observation *s,
                        const char *node);
/* BIND_HIDDEN, RETURN_VOLUME, FREE_VOLUME */
void dc_run_patch_binding(struct dc_action_run *run, const struct dc_observation *s);
