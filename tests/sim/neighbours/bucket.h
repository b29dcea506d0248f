// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/bucket.h - exports on the simulated agents, and their bucket. Requires
 * sim_agent.
 *
 * The run fails if one version of a download has two contents, if a complete backup is
 * rewritten, or if one namespace replaces or deletes the objects of another (I15).
 */
#pragma once
#include "sim/neighbours/agent.h"

extern const struct sim_neighbour sim_bucket;

/* The bucket's behaviour, which a scenario may change at any time. */
struct sim_bucket {
    uint64_t push_ms;    /* The time to store a volume. Defaults to 5 s. */
    bool denies;         /* Deny every request. */
    bool denies_deletes; /* Deny only deletions. */
    bool hides;          /* Respond to every read with 404, like a misconfigured proxy. */
    uint64_t fill_ms;    /* The time to import a volume. Defaults to 3 s. */
    bool released;       /* The agents are of version 0.1, and lack most methods. */
    bool never_waits; /* The agents ignore PushExport.needs_confirmation, like version 0.6.0. */
    bool is_silent;   /* The agents do not report exports on WatchFills. */
    const char *unreachable; /* A method whose calls do not arrive, or NULL. */
    const char *unknown;     /* A method that the agents lack, or NULL. */
    unsigned abandoned;      /* Counts the pushes that were cancelled for good. */
    /* An export of a deleted volume fails, instead of failing the run. */
    bool allows_missing_volumes;
    /* The driver ignores the journal of a volume that a reader pod requests read-only. */
    bool skips_journal;
    const char *left_out;     /* What each export reports as omitted, or NULL. */
    bool has_ambiguous_disks; /* Each volume begins like an image. */
    bool has_no_locks;
    bool hides_holds; /* The credentials do not allow reading legal holds. */
    /* Pushes whose URL has this suffix end with a read error. May be NULL. */
    const char *unreadable;
    const char *refused; /* An object that cannot be read, or NULL. */
    /* Unless 0, the deleting agent crashes at the last of this many deletions. */
    unsigned deletes_left;
    int64_t ahead_s; /* How far the store's clock is ahead. */
    /* This many locked pushes end as if the agent had restarted afterwards. */
    unsigned forgets_versions;
    unsigned locked_removals; /* Counts the deletions that a lock has prevented. */
    /* An image whose registry has no TLS, or NULL. */
    const char *plain_image;
    /*
     * Optional. Called before and after a backup is deleted. `folder` is its URL without a
     * trailing slash.
     */
    void (*removing)(const char *folder, bool done);
    /* Optional. Changes what the agent reports about a running push. */
    void (*describing_push)(Decant__V1alpha1__ExportStatus *status);
    /* Optional. Fills in how much a backup reads, when it begins. */
    void (*summarizing_reads)(const Decant__V1alpha1__ChainExport *chain,
                              Decant__V1alpha1__ReadSummary *summary);
};
extern struct sim_bucket sim_bucket_is;

/* Return the number of exports with an attached volume, and the content of one or NULL. */
size_t sim_attached_exports(void);
const char *sim_served(const char *id);
/* A download reaches its end, which the agent holds back until this read is confirmed. */
uint64_t sim_read_to_end(const char *id);
bool sim_is_read_confirmed(uint64_t read);
/* Adds to the stored bytes that each running push reports. A restarted push begins at zero. */
void sim_advance_pushes(uint64_t bytes);
/* Completes or fails the running push whose URL has this suffix. */
void sim_end_push(const char *ending, enum dc_err_kind error);
/* Counts the started pushes whose URL has this suffix. */
unsigned sim_count_pushes(const char *ending);
/* The agent or worker loses its exports, as in a restart. */
void sim_restart_exports(const char *node);

/* Returns what an Import of the URL gets, or NULL if the object or a dependency is missing. */
const char *sim_bucket_read(const char *url);
/* Returns the object's encryption key, or NULL. */
const char *sim_bucket_key(const char *url);
/*
 * Returns what a PVC gets from the manifests under this prefix, with its checksum verified
 * (I14). Returns NULL if the PVC is missing or would fail.
 */
const char *sim_bucket_recover(const char *folder, const char *claim);
/* Returns a Unix time, or 0 if the object has no lock. */
int64_t sim_bucket_locked_until(const char *url);
/* Counts the objects with this URL prefix. */
size_t sim_bucket_count(const char *prefix);
/* Writes an object as a third party would. A NULL content deletes it. */
void sim_bucket_put(const char *url, const char *content);
/* These remove all objects with this prefix: permanently, or with delete markers. */
void sim_bucket_erase(const char *prefix);
void sim_bucket_hide(const char *prefix);
/* Flip one bit of the object, or flip it back. Only fills and LoadObject notice. */
void sim_bucket_flip(const char *url);
/* Whether the object and all its dependencies exist and are unchanged. */
bool sim_bucket_is_intact(const char *url);
