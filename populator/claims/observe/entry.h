// SPDX-License-Identifier: Apache-2.0
/*
 * observe/entry.h - what the controller keeps in memory about one claim, or one Import.
 *
 * Nothing here is needed to be right: a new controller starts with empty entries, and comes to the same end from the
 * objects in the cluster and from what the agents report.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "observe/backlog.h"
#include "observe/findings.h"

/* The action that was begun last. */
struct dc_last_action {
    enum dc_action_kind kind;
    enum dc_phase phase;
    uint64_t basis; /* a hash of what it was begun for: a further step needs the same */
    bool discards, by_pod, later; /* as in struct dc_action */
    bool single_request;          /* StartFill was sent with single_request_url */
    unsigned handover_failures;   /* calls in a row that did not record the handover */
    enum dc_action_kind refused;  /* it, or one that is tried again after it */
    char *refusal;                /* a text: why the API server refuses that */
    char *rejected;               /* a text: the node that had no volume for the hidden claim */
    char *refused_by;             /* a text: the class for which that is left to a pod */
    char *export_node;            /* a text: where the export is that it ends */
    char *release_on;             /* a text: the agent on this node is to forget the fill */
    char *release_by;             /* a text: the bundle of that agent */
    json_t *others;               /* the hidden claims for which the pod is made, too */
    json_t *reader;               /* {certificate, key, ca} for a copy from another node */
};

/* So many sources are probed at a time: see claims/probe.h. */
enum dc_probe_turn { DC_TURN_NONE, DC_TURN_AWAITED, DC_TURN_GIVEN };

struct dc_entry {
    char uid[DC_UID_SIZE];
    bool import;     /* of an Import alone: the names are its own, and there is no claim */
    bool by_pod;     /* agents could not fill a volume for it */
    char *ns, *name; /* of the claim; NULL until it was seen */
    char *source_name;
    char fill_id[DC_UID_SIZE]; /* of the last hidden claim: what agents call the fill */
    /* The findings hold for this source, and this value of the claim's annotation "retry". */
    char source_uid[DC_UID_SIZE];
    int64_t source_generation;
    uint64_t retry_hash;
    struct dc_last_action last;

    struct dc_probe_findings probe;
    enum dc_probe_turn probe_turn;
    uint32_t probe_deadline_ms; /* from dc_probes_choose_deadline() in this turn, or 0 */
    TAILQ_ENTRY(dc_entry) probe_link;
    struct {               /* see claims/listings.h */
        uint64_t begun_ms; /* of its own, which others may wait for; 0: there is none */
        LIST_HEAD(, dc_entry) followers;
        const struct dc_entry *leader; /* whose it waits for; NULL: nobody's */
        LIST_ENTRY(dc_entry) link;
    } listing;
    uint64_t share_until_ms; /* how long it may use the probe of its Import; 0: not asked yet */
    struct dc_secrets_findings secrets;
    struct dc_secret_poll secret_poll;
    struct dc_fill_findings fill;
    struct dc_worker_findings worker;
    char unwritten[DC_UID_SIZE]; /* a hidden claim of this process that no fill has had */

    /* Of a Clone. */
    struct {
        char name[DC_SHARED_SNAPSHOT_NAME_SIZE]; /* our snapshot for it; "": none known */
        uint64_t promised_ms; /* when another PVC began to create it for this one too, or 0 */
        bool seen;            /* it has existed */
        bool watched; /* this process asked for it, and knows who used the source since */
        bool spoilt;  /* at_rest, and something could write to the source meanwhile */
    } snapshot;
    char origin[DC_UID_SIZE]; /* UID of the source whose snapshot it waits for, or "" */
    struct dc_fallback_findings fallback;
    bool at_rest;       /* it takes its origin only while nothing writes to it */
    bool skips_journal; /* a pod has found what is copied mounted without its journal */

    struct {
        unsigned asks;    /* for a cached volume */
        bool stays;       /* it has found no spare, and gets its volume from a local copy */
        uint64_t seen_ms; /* when there last was one */
        uint64_t tried;   /* hash of the UID of the cached volume that the trouble is with */
        struct dc_cache_trouble trouble;
    } cache;

    unsigned restarts, rejections;
    uint64_t discarded_ms, rejected_ms;
    json_t *rejected;     /* nodes of our choice, and how often no volume could be made there */
    json_t *replaced;     /* The UID of each temporary PVC that kept failing -> its node. */
    uint64_t placing_ms;  /* since when a node is being chosen for its volume; 0: none is */
    uint64_t unheld_ms;   /* since when no hidden claim names the returned volume, or 0 */
    uint64_t settle_ms;   /* since when success waits to be shown; 0: it does not */
    uint64_t yield_ms;    /* since when it waits for a burst to end; 0: it does not */
    uint64_t deleting_ms; /* since when the claim is seen to be deleting; 0: it is not */
    uint64_t offered_ms;  /* since when our attachment waits to be taken over, or 0 */
    struct dc_stall stall;
    uint64_t holds_node_ms; /* since when its selected node waits for the volume, or 0 */
    bool awaits_zone;       /* its volume needs a node in an empty zone */
    struct dc_backlog_claim backlog;
    char upload_uid[DC_UID_SIZE]; /* of the Upload that people are told to send to; "": none */
};

/* Frees what it holds. Its fill has left its stream. */
void dc_entry_done(struct dc_entry *e);

/* Remember the names of the claim and its source. False: out of memory. */
bool dc_entry_learn(struct dc_entry *e, const char *ns, const char *name, const char *source);
/* Forget what was found out about the source, unless source and retry are still the same. */
void dc_entry_rebase(struct dc_entry *e, const json_t *source, const char *retry);
/* No volume could be made for node. Out of memory: the node is tried again. */
void dc_entry_reject(struct dc_entry *e, const char *node, uint64_t now_ms);
/* Remembers an attempt that kept failing. Out of memory: its node is tried again. */
void dc_entry_note_replacement(struct dc_entry *e, const char *hidden_uid, const char *node);
bool dc_entry_has_failed_on(const struct dc_entry *e, const char *node);
