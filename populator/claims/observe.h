// SPDX-License-Identifier: Apache-2.0
/*
 * claims/observe.h - from the caches and an entry's memory to what the plan reads.
 */
#pragma once
#include <stddef.h>
#include <stdint.h>

#include "agents/cluster.h"
#include "agents/nodes.h"
#include "agents/pods.h"
#include "base/json.h"
#include "base/opts.h"
#include "claims/claim_entry.h"
#include "claims/placement.h"
#include "kube/cache.h"
#include "plan/observed.h"

struct dc_observe_config {
    const char *volumes_ns;
    const struct dc_agent_settings *agents;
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

/* Both pods and the template as the plan sees them, in s->seen.worker; after P. Learns in e. */
void dc_observe_worker(struct dc_observation *s, struct dc_entry *e);
