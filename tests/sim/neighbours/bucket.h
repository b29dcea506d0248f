// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/bucket.h - exports on the simulated agents, and the bucket that they store in. It goes with sim_agent.
 *
 * It fails the run when one version of a download has two contents, when a complete backup is written again, and when
 * objects of one namespace are replaced or deleted for another (I15).
 */
#pragma once
#include "sim/neighbours/agent.h"

extern const struct sim_neighbour sim_bucket;

/* It may be changed at any time. */
struct sim_bucket {
    uint64_t push_ms;        /* how long storing a volume takes; at first 5 s          */
    bool denies;             /* every request                                          */
    bool denies_deletes;     /* only those                                             */
    bool hides;              /* every read is answered with 404, as by a wrong proxy   */
    uint64_t fill_ms;        /* how long importing a volume takes; at first 3 s        */
    bool released;           /* agents are of version 0.1: they have StartFill instead */
    const char *unreachable; /* calls of this method do not get through; NULL: all do */
    const char *unknown;     /* agents lack this one; NULL: none */
    unsigned abandoned; /* counts pushes that were cancelled with the word that none follows */
    /* An export of a deleted volume fails, instead of failing the run. */
    bool allows_missing_volumes;
    bool has_no_locks;
    bool hides_holds;      /* the login may not ask for legal holds */
    const char *refused;   /* the one object that cannot be read; NULL: none */
    unsigned deletes_left; /* whoever deletes crashes at the last of so many; 0: never */
    int64_t ahead_s;       /* of the store's clock */
    unsigned
        forgets_versions; /* so many locked pushes end as if the agent was restarted afterwards */
    unsigned locked_removals; /* counts those that have met a lock */
    /* The one image whose registry has no TLS; NULL: none. */
    const char *plain_image;
    /* Optional. Before and after a backup is deleted; folder is its URL, without a slash at the end. */
    void (*removing)(const char *folder, bool done);
    /* Optional. Changes what the agent says about a running push. */
    void (*describing_push)(Decant__V1alpha1__ExportStatus *status);
};
extern struct sim_bucket sim_bucket_is;

/* Exports that have a volume attached; and what the one with this id serves, or NULL. */
size_t sim_attached_exports(void);
const char *sim_served(const char *id);
/* Each running push reports so many more stored bytes. One that begins again has lost them. */
void sim_advance_pushes(uint64_t bytes);
/* The running push to a URL that ends so is complete now, or fails with this error. */
void sim_end_push(const char *ending, enum dc_err_kind error);
/* How many pushes to a URL that ends so have begun. */
unsigned sim_count_pushes(const char *ending);
/* The agent or worker loses its exports, as in a restart. */
void sim_restart_exports(const char *node);

/* What an Import of that URL gets; NULL: it is missing, or an object that it needs is. */
const char *sim_bucket_read(const char *url);
/* The key that was given for it; NULL: none. */
const char *sim_bucket_key(const char *url);
/* What a claim gets if the manifests in that folder are applied, with its checksum checked (I14); NULL: it fails, or is not there. */
const char *sim_bucket_recover(const char *folder, const char *claim);
/* In seconds since 1970; 0: it has no lock. */
int64_t sim_bucket_locked_until(const char *url);
/* How many objects have a URL that begins so. */
size_t sim_bucket_count(const char *prefix);
/* As somebody else does; content NULL deletes. */
void sim_bucket_put(const char *url, const char *content);
/* All whose URL begins so: with their versions, or behind delete markers. */
void sim_bucket_erase(const char *prefix);
void sim_bucket_hide(const char *prefix);
/* Flip one bit of the object, or flip it back. Only fills and LoadObject notice. */
void sim_bucket_flip(const char *url);
/* Whether it and all that it needs are there as they were stored. */
bool sim_bucket_is_intact(const char *url);
