// SPDX-License-Identifier: Apache-2.0
/*
 * observe/entry.h - the controller's in-memory state for one PVC or Import.
 *
 * Correctness does not depend on this state. A restarted controller begins with empty entries,
 * and reaches the same result from the API objects and the agents' reports. Strings of type
 * `char *` are owned by the entry, and may be NULL.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "observe/backlog.h"
#include "observe/findings.h"

struct dc_copy_certificate;

/* The most recently started action. */
struct dc_last_action {
    enum dc_action_kind kind;
    enum dc_phase phase;
    /* A hash of the action's inputs. The next step runs only if they are unchanged. */
    uint64_t input_hash;
    bool discards, by_pod, without_volume; /* Copied from struct dc_action. */
    uint8_t handover_failures;             /* Consecutive failures to record the handover. */
    enum dc_action_kind refused;           /* The last action that the API server rejected. */
    char *refusal;                         /* The error message of the rejected action. */
    char *rejected;          /* The node on which no volume could be provisioned. */
    char *refused_by;        /* The StorageClass whose driver rejected the agent. */
    char *second_agent_node; /* The node that was told to stop serving the source. */
    char *release_node;      /* The node whose agent should forget the fill. */
    /* The set of agents (bundle) to which the agent on `release_node` belongs. */
    char *release_bundle;
    json_t *pod_sharers; /* The other temporary PVCs that share the new worker pod. */
    struct dc_copy_certificate *certificate;
};

/* Whether an entry has one of the limited probe slots. See claims/sources/probe.h. */
enum dc_probe_turn { DC_TURN_NONE, DC_TURN_AWAITED, DC_TURN_GIVEN };

struct dc_entry {
    char uid[DC_UID_SIZE];
    bool import : 1;           /* The entry belongs to an Import instead of a PVC. */
    bool awaits_scheduler : 1; /* `yield_ms` is the start of the wait for a selected node. */
    bool needs_worker_pod : 1; /* Direct mode has failed, so a worker pod must write. */
    bool avoids_agents : 1; /* An agent has refused a probe or a fill, for lack of a sandbox. */
    bool awaits_zone : 1;   /* The PV is in a zone that has no ready node. */
    bool needs_idle_source : 1; /* The source may be cloned only while nothing writes to it. */
    bool skips_journal : 1; /* A worker pod found the source mounted without journal replay. */
    /* The entry has a probe slot, and uses a probe pod or is waiting for one. */
    bool needs_probe_pod : 1;
    /* The last probe that was started may download the source, to count its files. */
    bool is_counting_files : 1;
    enum dc_probe_turn probe_turn : 2;
    uint32_t probe_deadline_ms; /* The timeout of the running probe, or 0. */
    /* Why no reader pod can run, if the copy keeps its schedule's earlier route. Else NULL. */
    char *kept_route;
    char *ns, *name; /* NULL until the PVC or Import has been observed. */
    char *source_name;
    /* The UID of the last temporary PVC, which agents use as the fill's ID. */
    char fill_id[DC_UID_SIZE];
    /* The source and retry annotation for which the stored results are valid. */
    char source_uid[DC_UID_SIZE];
    int64_t source_generation;
    uint64_t retry_hash;
    struct dc_last_action last;

    struct dc_probe_findings probe;
    /* A hash of the source's namespace, by which probe slots are shared. */
    uint64_t tenant_hash;
    TAILQ_ENTRY(dc_entry) probe_link;
    /* A file listing that several entries share. See claims/sources/shared_listings.h. */
    struct {
        uint64_t begun_ms; /* When this entry's own listing started, or 0. */
        LIST_HEAD(, dc_entry) followers;
        /* The entry whose listing this one waits for, or NULL. */
        const struct dc_entry *leader;
        LIST_ENTRY(dc_entry) link;
    } listing;
    /* Until when the PVC may reuse its Import's probe. 0 before the first request. */
    uint64_t share_until_ms;
    struct dc_secrets_findings secrets;
    struct dc_secret_poll secret_poll;
    struct dc_fill_findings fill;
    struct dc_worker_findings worker;
    /*
     * The UID of a temporary PVC that this process created, and that no fill has written yet.
     */
    char unwritten[DC_UID_SIZE];

    /* The temporary snapshot of a Clone. */
    struct {
        char name[DC_SHARED_SNAPSHOT_NAME_SIZE]; /* "" if no snapshot is known. */
        /* When another PVC began to create the snapshot on this PVC's behalf, or 0. */
        uint64_t promised_ms;
        bool seen; /* The snapshot existed at the last reconcile. */
        /* This process requested the snapshot, and has watched the source's users since. */
        bool watched;
        /* The source had to be idle, but may have been written during the snapshot. */
        bool is_inconsistent;
    } snapshot;
    /* The UID of the source that this PVC needs a snapshot of, or "". */
    char origin[DC_UID_SIZE];
    struct dc_fallback_findings fallback;
    /* A copy of a live PVC. See observe/source_writes.c. */
    struct {
        uint64_t period_hash; /* The period in which the copy began, or 0 if unknown. */
        uint64_t done_ms;     /* When its fill was first seen to have succeeded, or 0. */
    } copy;

    struct {
        unsigned requests; /* How often the PVC has requested a cached volume. */
        /*
         * The PVC found no pre-populated spare, and waits for a node-local copy of the cached
         * volume even if a spare appears later.
         */
        bool awaits_local_copy;
        /* Cloning the cache of a DataSource has failed for this PVC, which reads the source. */
        bool is_bypassed;
        uint64_t asked_ms; /* When the PVC first looked for the cache of another PVC, or 0. */
        uint64_t seen_ms;  /* When a cached volume was last seen. */
        uint64_t tried;    /* A hash of the UID of the cache PVC that `trouble` refers to. */
        struct dc_cache_trouble trouble;
    } cache;

    struct dc_growth growth; /* For the next temporary PVC, after one was too small. */
    unsigned restarts, rejections;
    uint64_t discarded_ms, rejected_ms;
    char *provisioning_error; /* The provisioner's error at the last rejection, or NULL. */
    uint64_t read_only_ms;    /* When the PV was first seen with ReadOnlyMany, or 0. */
    json_t *rejected; /* Maps each node that we chose to its number of provisioning failures. */
    json_t *replaced; /* Maps the UID of each temporary PVC that kept failing to its node. */
    uint64_t placing_ms; /* When the search for a node began, or 0. */
    /*
     * For a PV that was bound by accident and given back: since when no temporary PVC has
     * referenced it, or 0.
     */
    uint64_t unheld_ms;
    uint64_t settle_ms; /* When the PVC began to wait for its final status update, or 0. */
    uint64_t
        yield_ms; /* When it began to wait for the scheduler or the end of a burst, or 0. */
    uint64_t deleting_ms; /* When the PVC was first seen terminating, or 0. */
    /* Since when our attachment has waited for Kubernetes to take it over, or 0. */
    uint64_t offered_ms;
    struct dc_stall stall;
    /*
     * Since when the PVC has been progressing with a selected node but without a worker pod, or
     * 0. Autoscalers should keep that node meanwhile.
     */
    uint64_t holds_node_ms;
    struct dc_backlog_claim backlog;
    /* The UID of the Upload whose status this PVC updates, or "". */
    char upload_uid[DC_UID_SIZE];
};

/* Frees the entry's members. Call dc_fill_stream_leave() first. */
void dc_entry_done(struct dc_entry *e);

/* Stores the names of the PVC and its source. */
void dc_entry_set_names(struct dc_entry *e, const char *ns, const char *name,
                        const char *source);
/* Discards the stored results if the source or the retry annotation has changed. */
void dc_entry_reset_if_source_changed(struct dc_entry *e, const json_t *source,
                                      const char *retry);
/* Records that provisioning failed on `node`. */
void dc_entry_reject_node(struct dc_entry *e, const char *node, uint64_t now_ms);
/* Records an attempt that kept failing on `node`. */
void dc_entry_record_replacement(struct dc_entry *e, const char *temporary_pvc_uid,
                                 const char *node);
bool dc_entry_has_failed_on(const struct dc_entry *e, const char *node);
