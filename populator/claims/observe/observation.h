// SPDX-License-Identifier: Apache-2.0
/*
 * observe/observation.h - a claim as the plan sees it, the objects behind that, and what observing remembers across claims.
 *
 * Agents fill the volumes of drivers that are listed, and of those that are known to allow it (runtime/storage/drivers.h)
 * where there is an agent. A class whose known driver has refused an agent is left to worker
 * pods for a while.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "agents/bundles.h"
#include "agents/cache_claim.h"
#include "agents/credentials.h"
#include "agents/settings.h"
#include "base/text/text.h"
#include "observe/entry.h"
#include "observe/node_tally.h"
#include "runtime/frame/view.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/storage_class.h"

/* On a temporary PVC: the driver has attached its volume as ReadOnlyMany. */
#define DC_NOTE_MODE_TESTED DC_PREFIX "access-mode-tested"

/*
 * Classes of a cluster that may be refusing agents at a time; a further one takes the place of
 * the oldest.
 */
#define DC_REFUSALS_MAX 8

/* In memory alone: a new controller tries again. */
struct dc_refusals {
    struct dc_refusal {
        char class[DC_CLASS_NAME_SIZE]; /* "": free */
        uint64_t until_ms;
    } item[DC_REFUSALS_MAX];
};

/* An agent was refused a volume of this class: agents leave the class alone for a while. */
void dc_refusals_add(struct dc_refusals *r, const char *class, uint64_t now_ms);
bool dc_refusals_has(const struct dc_refusals *r, const char *class, uint64_t now_ms);

/* A snapshot whose creation the API server has not answered yet, so that no cache has it. */
struct dc_asked_snapshot {
    char origin[DC_UID_SIZE], claim[DC_UID_SIZE];
    uint64_t until_ms; /* 0: it is answered */
};
/* By a hash of the origin. Two origins in one place cost a further snapshot, no more. */
#define DC_ASKED_SNAPSHOTS 64

/* Zero-initialise, and set agents, copied and shared_caches. */
struct dc_observer {
    const struct dc_agent_settings *agents;
    struct dc_copied_keys copied;
    const struct dc_opt_list *shared_caches;
    struct dc_refusals refusals;
    struct dc_refusals
        crowded; /* classes of which a cached volume was displaced: none is asked for */
    struct dc_node_tally volumes,
        fills;                  /* where they are, by the UID of the claim: see placement.h */
    struct dc_node_tally slots; /* see slots.h */
    struct dc_asked_snapshot asked[DC_ASKED_SNAPSHOTS];
    /* The UID of a proxy PVC -> {"count", "message"} of its ProvisioningFailed events. */
    json_t *proxy_errors;
    /* The UID of a spare -> true, or false while an agent has not confirmed it. Borrowed. */
    const json_t *unused_spares;
    char last_fill[256]; /* the node that was last chosen for a fill */
};
void dc_observer_done(struct dc_observer *observer);

/* Whether agents are to fill the volumes of this driver. node: where the volume is to be; "": that is open. */
bool dc_is_direct(const struct dc_observer *observer, struct dc_view *view, const char *driver,
                  const json_t *class, const char *node);

/* Valid as long as the view is. Objects are NULL where there is none. */
struct dc_observation {
    const struct dc_entry *entry;
    struct dc_observed observed;
    struct dc_observer *observer;
    const json_t *claim, *hidden, *volume, *source;
    const json_t *placement;     /* where fills may run: see dc_workload_placement() */
    const json_t *attachment;    /* ours, of the volume */
    const json_t *origin;        /* the claim or snapshot that a Clone names */
    const json_t *origin_volume; /* its PersistentVolume, or its content */
    const json_t *
        grant; /* the ReferenceGrant or DataVolume that permits an origin of another namespace */
    const json_t *snapshot, *content; /* ours, in the hidden namespace */
    const json_t *worker, *template;  /* the pod that fills; what pods are made from */
    const json_t *export_pod;         /* the pod that reads for it what is copied */
    const json_t *copy_source;        /* the hidden claim that is copied from */
    const json_t
        *copy_source_volume;     /* its PersistentVolume, or the one that was made for it */
    const json_t *second_volume; /* the same, if that is a second one of the origin's volume */
    const json_t *class;         /* in which the claim's volume is made */
    const json_t *handover;      /* what an agent has recorded: see claims/handovers.h */
    const json_t *returned;      /* a volume that was given back for the claim */
    const json_t *copied;        /* the PersistentVolume that is copied */
    const json_t *used;          /* what the hidden claim has noted of the source */
    const json_t *failed;        /* ... and of its failure */
    const char *bundle;          /* whose agents work for the claim */
    bool is_retired;       /* the hidden claim names other agents, which are gone for good */
    const char *source_ns; /* where the source and its Secrets are */
    struct {
        struct dc_cache_key key; /* by the claim's own probe, while it has no hidden claim */
        const json_t *claim;     /* of the cached volume */
        const json_t *clone;     /* the spec of a Clone of that, if the claim is made so */
        const json_t *first;     /* the claim of the filled one that is no local copy */
        const json_t *spares;    /* an array: the volumes of those that it could take */
        const json_t *spare_volume;
        const json_t *rival; /* see observed.shortage */
        const char *node;    /* chosen for the claim's volume; NULL: none is */
        char
            copy_name[DC_CACHE_NAME_SIZE]; /* observed.cache.local: of the copy for that node */
    } cache;
    /* Texts that `observed` borrows. */
    char drivers[256], refusal[512], user[320], why[512], made_from[DC_UID_SIZE], secret[256],
        shared[256], classless[320];
};

/* The spec of the source to work with: as the hidden claim has noted it, if there is one. NULL: none. */
const json_t *dc_observation_source_spec(const struct dc_observation *s);
/* What has to be read before that source can be used; how many. */
size_t dc_observation_needs(struct dc_view *view, const struct dc_observation *s,
                            struct dc_need ret[DC_MAX_NEEDS]);
/* Of the cached volume that the claim is made from; "": there is none, or it has none. */
static inline const char *dc_observation_content_sum(const struct dc_observation *s)
{
    return dc_text(s->cache.clone ? dc_json_annotation(s->origin_volume, DC_NOTE_CONTENT_SUM)
                                  : NULL);
}
/* By the claim, or by the hidden claim's note when the claim is gone. */
bool dc_upload_is(const struct dc_observation *s);

/* The kind that a claim's dataSourceRef names; false: it is none of ours. */
bool dc_source_kind(const json_t *claim, enum dc_kube_kind *ret);
/* The claims that name this Clone or Upload, an array. */
const json_t *dc_claims_of_source(struct dc_view *view, enum dc_kube_kind kind, const char *ns,
                                  const char *name);

/* Snapshots and pods of ours name the claims that they are for. The next UID after *at (NULL: the first); false: no more. */
bool dc_next_member(const json_t *object, const char **at, char ret[DC_UID_SIZE]);
/* For an index: each of them, with this namespace. */
void dc_add_member_keys(const json_t *object, const char *ns, struct dc_keys *ret);

/* The time since the object's deletion was requested, or 0. */
uint64_t dc_deleted_for_ms(const struct dc_view *view, const json_t *object);

/* A view of the same caches whose reads wake nobody. To be closed. */
static inline struct dc_view dc_quiet_view(const struct dc_view *view)
{
    return dc_view_open(view->caches, view->config);
}
