// SPDX-License-Identifier: Apache-2.0
/*
 * claims/observe.h - from the caches and an entry's memory to what the plan reads.
 */
#pragma once
#include <stddef.h>
#include <stdint.h>

#include "base/json.h"
#include "base/opts.h"
#include "claims/claim_entry.h"
#include "claims/nodes.h"
#include "claims/placement.h"
#include "kube/cache.h"
#include "plan/observed.h"

/* The objects that the controller watches. None is NULL. */
struct dc_caches {
    const struct dc_kube_cache *claims, *volumes, *classes, *drivers, *attachments;
    const struct dc_kube_cache *imports, *clones, *uploads;
    const struct dc_kube_cache *csinodes;
    /* For Clones. Kinds that may be missing in a cluster: then they are empty, and known is false. */
    const struct dc_kube_cache *snapshots, *contents, *snapshot_classes, *grants;
    bool snapshots_known, grants_known;
    /* Who writes a DataVolume is asked for the right to its source: see datavolume_right.h. */
    const struct dc_kube_cache *datavolumes, *policies, *policy_bindings;
    const struct dc_kube_cache *cdi_configs;
    const struct dc_kube_cache *problems;  /* warnings in the hidden namespace */
    const struct dc_kube_cache *nodes;     /* metadata, spec and the versions on them */
    const struct dc_kube_cache *pods;      /* the agents'                            */
    const struct dc_kube_cache *workers;   /* ours in the hidden namespace        */
    const struct dc_kube_cache *templates; /* that of workers, or none            */
    const struct dc_kube_cache *users;     /* all pods: what of them dc_pod_trim() leaves */
    struct dc_placements
        *placements; /* counted from claims; observing a claim adds its choice */
};

struct dc_observe_config {
    const char *volumes_ns;
    const struct dc_opt_list *direct_drivers;
    bool listed_only;                   /* agents call no other drivers                  */
    const struct dc_refusals *refusals; /* drivers that are not called now; NULL: none  */
};

#define DC_OBSERVATION_OBJECTS 22

/* A snapshot and the objects it was made from. Borrowed: only until the loop runs again. */
struct dc_observation {
    struct dc_observed observed;
    json_t *claim, *hidden, *volume, *source; /* NULL: not there                  */
    json_t *attachment;                       /* the same                         */
    json_t *origin;                           /* what a Clone names                 */
    json_t *origin_volume;                /* of a claim: its PersistentVolume; of a snapshot:
                                                its content                        */
    json_t *grant;                        /* of another namespace: the ReferenceGrant or
                                                DataVolume that lets U have it */
    json_t *snapshot, *content;           /* ours, in the hidden namespace      */
    json_t *worker, *template;            /* U's pod; from what pods are made   */
    json_t *export_pod;                   /* the pod that reads for it what is copied   */
    json_t *copy_source;                  /* the hidden claim from which is copied      */
    json_t *second_volume;                /* its PersistentVolume, when it is a twin    */
    json_t *copy_source_volume;           /* the PersistentVolume of stand, or for it   */
    json_t *returned;                     /* one that was given back for U              */
    json_t *copied;                       /* the PersistentVolume that P is a copy of;
                                                NULL also when that one is gone    */
    json_t *held[DC_OBSERVATION_OBJECTS]; /* references to these; owned       */
    unsigned n_held;
    json_t *used;   /* P's note of S; owned             */
    json_t *failed; /* P's note of its failure; owned   */
    char drivers[256], refusal[512], user[320];
    char why[512];                    /* the pod does not run */
    char made_from[DC_UID_SIZE];      /* of a Clone: seen.prime.origin */
    char secret[256], classless[320]; /* seen.class.secret, seen.origin.classless */
};

/* Learns names and basis in e. *ret must be released. DC_NO_MEMORY. */
int dc_observe_claim(const struct dc_observe_config *config, const struct dc_caches *caches,
                     struct dc_entry *e, uint64_t now_ms, uint8_t jitter,
                     struct dc_observation *ret, struct dc_err *err);
/*
 * The same of an Import that no claim need name: source, secrets and probe, and as agents.any_node one behind
 * `after` if there is one.
 */
int dc_observe_import(const struct dc_caches *caches, struct dc_entry *e, const char *after,
                      uint64_t now_ms, uint8_t jitter, struct dc_observation *ret,
                      struct dc_err *err);
void dc_observation_done(struct dc_observation *s);
/* Objects of a packed cache go when others are looked at: those of an observation stay. Answers object. */
json_t *dc_observation_hold(struct dc_observation *s, json_t *object);
/* observe_nodes.c: the part about nodes and agents; all else is seen already. */
void dc_observe_nodes(const struct dc_caches *caches, struct dc_entry *e,
                      struct dc_observation *s);

/* The spec of S to work with: P's note of it when there is a P, else S's. NULL: none. */
const json_t *dc_observation_source_spec(const struct dc_observation *s);

/* What an agent's Pod says. Borrowed from it. */
struct dc_agent_pod {
    const char *node, *address;
    int port;
    const char *hidden_uid; /* of a worker: its certificate is for that P's; NULL: an agent */
    const json_t *pod;
};
/* False: not ready, going, or not (yet) told where it is. */
bool dc_agent_pod_ready(const json_t *pod, struct dc_agent_pod *ret);
/* The same of a worker's; false also: its container does not run. */
bool dc_worker_pod_runs(const json_t *pod, struct dc_agent_pod *ret);
/* The ready agent on node; false: none. */
bool dc_agent_pod_on(const struct dc_kube_cache *pods, const char *node,
                     struct dc_agent_pod *ret);

/* Leave of a pod what tells which claims it uses, and where. */
void dc_pod_trim(json_t *pod);
/* Whether it has, or may have, volumes mounted: on a node, and not ended. */
bool dc_pod_runs(const json_t *pod);
/* The next claim that it uses behind *at (from 0); NULL: no more. */
const char *dc_pod_claim(const json_t *pod, size_t *at);
/*
 * A pod on a node that uses the claim; NULL: there is none. ended: also one that has ended, of which kubelet
 * may still have volumes to unmount. Borrowed from the cache of all pods.
 */
const json_t *dc_pod_of_claim(const struct dc_kube_cache *pods, const char *ns,
                              const char *claim, bool ended);
/* The same, of pods that have not ended and can write to it. */
const json_t *dc_pod_writing_claim(const struct dc_kube_cache *pods, const char *ns,
                                   const char *claim);

/* Whether a pod that has no node yet names the claim. */
bool dc_pod_awaits_node(const struct dc_kube_cache *pods, const char *ns, const char *claim);

/* Whether a driver needs a VolumeAttachment before a node can use this volume of it. */
bool dc_attach_needed(const struct dc_caches *caches, const json_t *volume);
/* The node of a VolumeAttachment of it that is not ours; NULL: there is none. */
const char *dc_attached_to(const struct dc_kube_cache *attachments, const char *volume);
/*
 * The parameter of a StorageClass by which its volumes' Secrets depend on the claim, "KEY: VALUE", as
 * external-provisioner resolves them; false: none.
 */
bool dc_class_names_claim(const json_t *class, char *ret, size_t size);
