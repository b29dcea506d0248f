// SPDX-License-Identifier: Apache-2.0
/*
 * claims/claim_entry.h - what the controller keeps in memory about one claim, and all of them. The same
 * of Imports whose status does not say yet what they are: see import_probe.h.
 *
 * Nothing here is needed to be right: a new controller starts with empty entries and comes to
 * the same end from the objects in the cluster and what the agents tell.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/json.h"
#include "claims/attachment.h"
#include "claims/backlog.h"
#include "claims/claim_findings.h"
#include "decant/log.h"
#include "plan/plan.h"
#include "plan/stall.h"
#include "runtime/key_list.h"
#include "runtime/names.h"
#include "runtime/queue.h"

struct dc_entry;
struct dc_action_run;
struct dc_status;

/* The objects whose latest state may be in the answer to our own write. */
enum dc_own { DC_OWN_CLAIM, DC_OWN_HIDDEN, DC_OWN_VOLUME, DC_OWN_ATTACHMENT, DC_OWNS };

struct dc_entry {
    struct dc_queue_item item; /* first member */
    bool import;               /* of an Import alone: there is no U, and it is S itself */
    char uid[DC_UID_SIZE];
    char *ns, *name;           /* of U; NULL until it was seen                          */
    char *source_name;         /* of S, in ns                                           */
    json_t *own[DC_OWNS];      /* answers to our writes, until the caches have them     */
    char fill_id[DC_UID_SIZE]; /* UID of the last P that was seen: what agents call the fill */
    char gone[DC_UID_SIZE];    /* UID of the last P that is known to be gone            */
    bool ended;                /* U is gone, whatever the caches still have             */
    char attachment[DC_ATTACHMENT_NAME_SIZE]; /* of our VolumeAttachment; "": none known */
    char detached[DC_UID_SIZE];               /* UID of the last one that is gone        */
    char shared_snapshot
        [DC_SHARED_SNAPSHOT_NAME_SIZE]; /* our snapshot, which is for U too; "": none known */
    uint64_t shared_ms; /* when another claim's turn made it for U as well; 0: U's own        */
    char *origin_ns, *origin_name; /* texts: what a Clone names; NULL: S is none           */
    char origin[DC_UID_SIZE]; /* its UID while U may use it and has no snapshot and no P; "" */
    bool at_rest;             /* S takes its origin only while nothing writes to it    */
    bool spoilt;              /* ... and something could, since there is shared_snapshot */
    char *basis;              /* S and retry for which all below holds                 */
    unsigned restarts;
    uint64_t discarded_ms;
    uint64_t placing_ms; /* since when a node is being chosen for its volume; 0: none is */
    json_t *rejected;    /* nodes of our choice, and how often no volume could be made there */
    unsigned rejections;
    uint64_t rejected_ms;
    char *problem;                /* others' with P, or with its pod; NULL: none       */
    char problem_of[DC_UID_SIZE]; /* UID of that P, or pod                             */
    struct dc_probe_findings probe;
    uint64_t share_until_ms; /* how long it may use the probe of its Import; 0: not asked yet */
    struct dc_secrets_findings secrets;
    struct dc_fill_findings fill;
    struct dc_worker_findings worker;
    bool skips_journal;   /* a pod has found what is copied mounted without its journal */
    bool by_pod;          /* agents could not fill a volume for it                           */
    bool crowded;         /* it waits until some volume is detached from a node              */
    bool returned;        /* a volume that was given back may still be reserved              */
    uint64_t unheld_ms;   /* since when no hidden claim of ours names it; 0: one does        */
    uint64_t settle_ms;   /* since when success waits to be shown; 0: it does not */
    uint64_t yield_ms;    /* since when it waits for others, see burst.h; 0: it does not */
    uint64_t deleting_ms; /* since when U is seen to be deleting; 0: it is not */
    struct dc_stall stall;
    struct dc_backlog_claim backlog;
    struct dc_action_run *run; /* what is being done; NULL: nothing                   */
    struct dc_status *status;  /* what was told; NULL: nothing yet                    */
    char upload_uid
        [DC_UID_SIZE]; /* UID of the Upload that people are told to send to; "": none */
    struct dc_key_item in_list; /* by UID */
};

/* Borrowed; NULL: none. */
struct dc_entry *dc_entry_first(const struct dc_key_list *all);
struct dc_entry *dc_entry_next(const struct dc_entry *e);
struct dc_entry *dc_entry_find(const struct dc_key_list *all, const char *uid);
/* Find or make. NULL: out of memory, or a UID that is none. */
struct dc_entry *dc_entry_get(struct dc_key_list *all, const char *uid);
/* Not in the queue any more, without run, watch and status. */
void dc_entry_free(struct dc_key_list *all, struct dc_entry *e);

/* Remember where U is and what it names. False: out of memory. */
bool dc_entry_learn(struct dc_entry *e, const char *ns, const char *name, const char *source);
/* Forget what was found out about S when it is not the S of `basis`. False: out of memory. */
bool dc_entry_rebase(struct dc_entry *e, const char *basis);
/* No volume could be made for node. Out of memory: it is tried again. */
void dc_entry_reject(struct dc_entry *e, const char *node, uint64_t now_ms);
/* What the provisioner says of the P, or kubelet of the pod, with this UID. No memory: it stays unsaid. */
void dc_entry_problem(struct dc_entry *e, const char *uid, const char *text);

/* A volume has changed: the entry of the claim for which it was given back, which is told so; else NULL. */
struct dc_entry *dc_returned_note(struct dc_key_list *entries, const char *volumes_ns,
                                  const json_t *volume);

#define DC_ENTRY_FIELDS 5
/* What each log line about U has, with an end; borrows from e. Answers ret. */
const struct dc_field *dc_entry_fields(const struct dc_entry *e,
                                       struct dc_field ret[DC_ENTRY_FIELDS]);

/* Keep the answer to a write (NULL: nothing). */
void dc_entry_keep(struct dc_entry *e, enum dc_own which, json_t *object);
/* The cache has this object now (gone: it was deleted): drop what is older. */
void dc_entry_drop_older(struct dc_entry *e, enum dc_own which, const json_t *object,
                         bool gone);
/* Our VolumeAttachment is there, or was deleted. */
void dc_entry_attached(struct dc_entry *e, const json_t *attachment, bool gone);
/* The newer of what a cache and our own write say; borrowed, NULL when it is not there. */
json_t *dc_entry_newest(const struct dc_entry *e, enum dc_own which, json_t *cached);

/* metadata.resourceVersion as a number: comparable since Kubernetes 1.35 (KEP-5504). */
uint64_t dc_object_version(const json_t *object);
