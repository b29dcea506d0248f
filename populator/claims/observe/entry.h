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

#include "agents/source.h"
#include "kube/object.h"
#include "observe/backlog.h"
#include "observe/entry_text.h"
#include "plan/plan.h"
#include "runtime/names.h"

/* --- What was found out: by a probe, in Secrets, by the agent that fills --- */

struct dc_entry;
struct dc_fill_stream;

/* The source is asked again if its answer is older. */
#define DC_PROBE_FRESH_MS 10000u

struct dc_probe_findings {
    enum dc_probe_state state;
    uint64_t virtual_bytes;
    uint64_t files;               /* of contentType files; else 0 */
    uint64_t room_bytes, folders; /* see ProbeSourceResponse */
    char format[32];              /* "qcow2"; "": not known */
    char reason[64];
    char *validator, *message; /* texts */
    char *node;                /* a text: whose agent was asked last */
    char *digest;              /* a text: of the bytes as served */
    char *version;             /* a text: see ProbeSourceResponse; only with spec.cache */
    char *variant;             /* a text: the same */
    json_t *labels;            /* that the source has for the claim; NULL: none */
    bool is_of_backup;
    json_t *backup; /* the choice of agents/backup_source.h; NULL: none */
    bool retryable;
    struct dc_cause cause;
    unsigned tries;
    uint64_t at_ms;      /* when it ended */
    uint64_t listing_ms; /* how long it has listed files; 0: it has not */
};

/* How long what it has found may still be acted on; 0: not any more. */
uint64_t dc_probe_fresh_ms(const struct dc_probe_findings *p, uint64_t now_ms);

struct dc_secrets_findings {
    enum dc_secrets_state state;
    struct dc_credentials have;
    char volume[DC_UID_SIZE]; /* whose secrets are in it; "": the source's alone */
    char *problem;            /* a text */
    bool of_volume;           /* MISSING: the driver of a volume needs it */
    bool of_login;            /* MISSING: a ServiceAccount has got no login */
    unsigned tries;
    uint64_t at_ms;
};

/* The fill that was last asked for. Void when the hidden claim or the generation is another one by now. */
struct dc_fill_findings {
    enum dc_obs_fill_state state;
    char hidden_uid[DC_UID_SIZE];
    int64_t generation;
    uint64_t total_bytes, durable_bytes; /* of the volume; total 0: not known */
    uint64_t served_bytes, pulled_bytes; /* of the source; served 0: not known */
    uint64_t verified_bytes;             /* of the volume, read back */
    uint64_t total_files, written_files, unverified_files; /* of contentType files; else 0 */
    uint64_t rate; /* durable bytes a second, over the last seconds */
    uint64_t rate_bytes, rate_ms;
    struct {
        uint64_t since_ms, from_bytes;
        bool is_reported;
    } tail; /* see claims/zeroing.h */
    char reason[64], format[32];
    char *digest, *message;     /* texts */
    char *labels, *content_sum; /* texts: as in FillStatus */
    char *refused_by; /* a text: the driver that did not let the agent have a volume */
    bool retryable;
    struct dc_cause cause;
    unsigned lost;
    uint64_t at_ms;
    char *checkpoint;  /* of a worker's fill, from malloc; NULL: none */
    bool unsaved;      /* it is another one than that on the hidden claim */
    bool starts_over;  /* what is there is of no use to the next try */
    uint64_t saved_ms; /* when it was last put there; 0: never */
    unsigned idle;     /* tries in a row before this one that brought nothing new */
    uint64_t reached;  /* durable bytes, at most, of all tries before this one */
    uint64_t begun_ms; /* when it was first asked for, by this controller */
    uint64_t renew_ms; /* when its agent is to get a new login; 0: never */
    bool upload_ready, upload_empty; /* an upload is awaited or coming; nothing has come */
    enum dc_volume_use use;
    char *upload_problem; /* a text: why the last one was of no use */
    char *download_waits; /* a text: for what, and until when */
    enum dc_fill_wait waits_for;
    bool export_over; /* the agent elsewhere has let go of what was copied */
    unsigned export_lost;
    uint64_t export_ms;   /* lost: when */
    char *export_message; /* a text */
    /* claims/fills.c: what keeps this up to date, NULL: nothing does; others whose fills it reports */
    struct dc_fill_stream *stream;
    struct dc_entry *stream_next, *stream_prev;
    uint64_t change; /* of what was told last: what is older comes too late */
    bool starting;   /* StartFill is not answered yet */
    bool unheard;    /* it has not named this fill since it was asked for all */
};

/* The pod of the claim that goes, and the last that has gone. */
struct dc_worker_findings {
    bool exists;
    char going[DC_UID_SIZE]; /* its UID */
    uint64_t overdue_ms, ended_ms;
};

/* Of a Clone that the driver does not make as it is asked to: see observe/fallback.h. */
struct dc_fallback_findings {
    enum dc_refused refused;
    char *class; /* a text: the last one in which no scratch volume was provisioned */
    unsigned classes_tried;
    uint64_t awaited, since_ms; /* a hash of what the driver is to do; 0: nothing */
    bool failed;                /* it has reported a failure at that */
};

/* Forget all of it. The fill is one that nobody watches any more. */
void dc_probe_forget(struct dc_probe_findings *p);
/* What one probe has found, for another claim too. False: out of memory, and *to is as it was. */
bool dc_probe_copy(struct dc_probe_findings *to, const struct dc_probe_findings *from);
void dc_secrets_forget(struct dc_secrets_findings *s);
void dc_fill_forget(struct dc_fill_findings *f);

/*
 * Tries in a row of this hidden claim that brought nothing new, before the last one; 0 as soon as that has. Those
 * of which nothing is known (pods that never ran, another controller's) brought nothing.
 */
unsigned dc_fill_idle(const struct dc_fill_findings *f, const char *hidden_uid,
                      int64_t generation);
/* A worker tells from where another one can go on; "": it does not. */
void dc_fill_take_checkpoint(struct dc_fill_findings *f, const char *text);
/* It is of no use any more, nor to another controller: the hidden claim's goes with the next try's record. */
void dc_fill_drop_checkpoint(struct dc_fill_findings *f);
/* Forget the last try, but for what decides how soon the next one may begin, and from where. */
void dc_fill_renew(struct dc_fill_findings *f, const char *hidden_uid, int64_t generation);

/* --- The entry --- */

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
        uint64_t seen_ms; /* when there last was one */
        bool stays;       /* it has found no spare, and gets its volume from a local copy */
        uint64_t tried;   /* hash of the UID of the cached volume that the trouble is with */
        struct dc_cache_trouble trouble;
    } cache;

    unsigned restarts, rejections;
    uint64_t discarded_ms, rejected_ms;
    json_t *rejected;     /* nodes of our choice, and how often no volume could be made there */
    bool by_pod;          /* agents could not fill a volume for it */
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
