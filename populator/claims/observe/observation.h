// SPDX-License-Identifier: Apache-2.0
/*
 * observe/observation.h - the plan's facts about a PVC, the API objects that they come from,
 * and the state that all observations share.
 *
 * Agents write the volumes of drivers that an administrator has listed, or that are known to
 * support it (runtime/storage/drivers.h). If a known driver rejects an agent, its StorageClass
 * uses worker pods for a while.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text/text.h"
#include "observe/entry.h"
#include "observe/node_tally.h"
#include "runtime/frame/view.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/storage_class.h"
#include "shared/agent_client/agent_bundles.h"
#include "shared/agent_client/agent_settings.h"
#include "shared/source_spec/credentials.h"
#include "shared/volumes/cache_pvc.h"

/* On a temporary PVC: the driver has attached its volume as ReadOnlyMany. */
#define DC_ANNOTATION_MODE_TESTED DC_PREFIX "access-mode-tested"

/*
 * The capacity of struct dc_refusals. When it is full, a new StorageClass replaces the oldest.
 */
#define DC_REFUSALS_MAX 8

/* A set of StorageClasses to avoid for a while. It is lost when the controller restarts. */
struct dc_refusals {
    struct dc_refused_class {
        char class[DC_CLASS_NAME_SIZE]; /* "" marks a free slot. */
        uint64_t until_ms;
    } item[DC_REFUSALS_MAX];
};

/* Adds a StorageClass to the set for ten minutes. */
void dc_refusals_add(struct dc_refusals *r, const char *class, uint64_t now_ms);
bool dc_refusals_has(const struct dc_refusals *r, const char *class, uint64_t now_ms);

/* A snapshot whose create request is in flight, so that it is not in the watch cache yet. */
struct dc_asked_snapshot {
    char origin[DC_UID_SIZE], claim[DC_UID_SIZE];
    uint64_t until_ms; /* 0 once the API server has responded. */
};
/*
 * The size of a table that is indexed by a hash of the source. A collision only costs an extra
 * snapshot.
 */
#define DC_ASKED_SNAPSHOTS 64

/*
 * The state that all observations share. Zero it, then set `agents`, `copied` and
 * `shared_caches`.
 */
struct dc_observer {
    bool lacks_read_fence; /* The admission policy for read locks is missing. */
    const struct dc_agent_settings *agents;
    struct dc_copied_keys copied;
    const struct dc_opt_list *shared_caches;
    struct dc_refusals refusals;
    /*
     * StorageClasses in which a cached volume was evicted for lack of room, so no new one is
     * requested.
     */
    struct dc_refusals classes_without_room;
    /* The node of each PVC's volume, and of its fill. See placement.h. */
    struct dc_node_tally volumes, fills;
    struct dc_node_tally slots; /* Reserved attach slots. See attach_slots.h. */
    struct dc_asked_snapshot asked[DC_ASKED_SNAPSHOTS];
    /*
     * Maps the UID of a proxy PVC to the {"count", "message"} of its ProvisioningFailed events.
     */
    json_t *proxy_errors;
    /* Maps a PVC's UID to {"namespace", "bytes", "until"}. See dc_promise_growth(). */
    json_t *promised_growth;
    /*
     * Maps the UID of a spare to whether all agents have confirmed that it is unused. Borrowed.
     */
    const json_t *unused_spares;
    char last_fill[256]; /* The node that was last chosen for a fill. */
};
void dc_observer_done(struct dc_observer *observer);

/*
 * Whether agents, rather than worker pods, can write this driver's volumes on `node`. "" means
 * any node. For `is_established`, see shared/volumes/permitted_routes.h.
 */
bool dc_can_use_direct_mode(const struct dc_observer *observer, struct dc_view *view,
                            const char *driver, const json_t *class, const char *node,
                            bool is_established);

/* One observation of a PVC, which is valid as long as the view. Missing objects are NULL. */
struct dc_observation {
    const struct dc_entry *entry;
    struct dc_observed observed;
    struct dc_observer *observer;
    const json_t *claim, *temporary_pvc, *volume, *source;
    const json_t *placement;  /* Restricts the nodes for fills. See dc_workload_placement(). */
    const json_t *attachment; /* Our VolumeAttachment for the PV. */
    const json_t *origin;     /* The PVC or VolumeSnapshot that a Clone references. */
    const json_t *origin_volume; /* The PV or VolumeSnapshotContent of `origin`. */
    /* The source's PV. For a snapshot, the PV that it was taken of, or NULL if that is gone. */
    const json_t *source_volume;
    /* The ReferenceGrant or DataVolume that permits cloning from another namespace. */
    const json_t *grant;
    /* Our temporary VolumeSnapshot, and its VolumeSnapshotContent. */
    const json_t *snapshot, *content;
    const json_t *worker, *template; /* The worker pod, and the PodTemplate for worker pods. */
    const json_t *source_pod;  /* The pod that serves the source in a copy with two pods. */
    const json_t *copy_source; /* The PVC in the volumes namespace that a copy reads from. */
    /* The PV that is bound to `copy_source`, or was provisioned for it. */
    const json_t *copy_source_volume;
    /* The duplicate PV, through which a worker pod mounts the source's storage. */
    const json_t *duplicate_pv;
    const json_t *class; /* The StorageClass in which the PV is provisioned. */
    /* An agent's record that the PV went to a user. See claims/handovers/handovers.h. */
    const struct dc_handover *handover;
    /* An unrelated PV that was bound by accident, and is being given back. */
    const json_t *returned;
    const json_t *copied;          /* The PV that is being copied. */
    const json_t *recorded_source; /* The parsed "source" annotation of the temporary PVC. */
    const json_t *failed;          /* The failure that is recorded on the temporary PVC. */
    /* The set of agents that serves this PVC. See runtime/storage/bundle.h. */
    const char *bundle;
    /* The agents that are recorded on the temporary PVC have been uninstalled. */
    bool is_retired;
    const char *source_ns; /* The namespace of the source and its Secrets. */
    struct {
        /* Derived from the PVC's probe. Set only until the temporary PVC exists. */
        struct dc_cache_key key;
        uint64_t bytes;      /* The size of the cached volume that suits the PVC. */
        const json_t *claim; /* The PVC of the cached volume. */
        /* The spec of a Clone of the cached volume, if the PVC is populated that way. */
        const json_t *clone;
        /* The PVC of the primary cached volume, as opposed to a node-local copy. */
        const json_t *first;
        const json_t *spares; /* An array with the PVs of all suitable spares. */
        const json_t *spare_volume;
        /* The cache PVC that could be evicted to make room. */
        const json_t *eviction_candidate;
        const char *node; /* The node that was chosen for the PV, or NULL. */
        /* The name of the local copy on `node`, if `observed.cache.local` is set. */
        char copy_name[DC_CACHE_NAME_SIZE];
    } cache;
    /* Buffers for strings in `observed`. */
    char drivers[256];
    char refusal[512];
    char user[320];
    char why[512];
    char reader_problem[DC_REPORT_SIZE];
    char made_from[DC_UID_SIZE];
    char secret[256];
    char shared[256];
    char snapshot_class_problem[320];
    struct dc_err quota_error;
};

/*
 * Returns the source's spec, or NULL. Once the temporary PVC exists, this is the copy recorded
 * on it.
 */
const json_t *dc_observation_source_spec(const struct dc_observation *s);
/* Lists the Secrets and ConfigMaps that the source needs, and returns their number. */
size_t dc_list_source_secrets(struct dc_view *view, const struct dc_observation *s,
                              struct dc_credential_ref ret[DC_MAX_CREDENTIAL_REFS]);
/* Whether the source is a Clone with spec.exact. In an Import, that field is an object. */
static inline bool dc_observation_is_exact_copy(const struct dc_observation *s)
{
    return json_is_true(json_object_get(dc_observation_source_spec(s), "exact"));
}
/*
 * Returns the content checksum that the copy must have, or "". A cached volume has it on its
 * PV, and an exact Clone may have it as an annotation.
 */
static inline const char *dc_observation_content_sum(const struct dc_observation *s)
{
    const json_t *object = s->cache.clone                    ? s->origin_volume
                           : dc_observation_is_exact_copy(s) ? s->source
                                                             : NULL;

    return dc_json_annotation_or_empty(object, DC_ANNOTATION_CONTENT_SUM);
}
/* Whether the source is an Upload, according to the temporary PVC or else the user's PVC. */
bool dc_source_is_upload(const struct dc_observation *s);

/*
 * Gets the kind in a PVC's dataSourceRef. Returns false unless it is Import, Clone or Upload.
 */
bool dc_source_kind(const json_t *claim, enum dc_kube_kind *ret);
/*
 * Returns the PVC's Import, Clone or Upload in `ns`, its implicit source, or NULL. A Clone of a
 * DataSource is resolved; see observe/published_clone.h.
 */
const json_t *dc_find_source(struct dc_view *view, const char *ns, const json_t *claim);
/* Whether this PVC has yet to be populated from an Import. */
bool dc_claim_awaits_import(const json_t *claim);
/* Whether a PVC has yet to be populated from this Import. */
bool dc_import_has_unbound_claim(struct dc_view *view, const json_t *import);
/* Returns an array of the PVCs that reference this Clone or Upload. */
const json_t *dc_claims_of_source(struct dc_view *view, enum dc_kube_kind kind, const char *ns,
                                  const char *name);

/*
 * Iterates over the UIDs of the PVCs that share a snapshot or worker pod. Start with `*at` set
 * to NULL. Returns false at the end.
 */
bool dc_next_member(const json_t *object, const char **at, char ret[DC_UID_SIZE]);
/* Adds an index key in namespace `ns` for each PVC that shares the object. */
void dc_add_member_keys(const json_t *object, const char *ns, struct dc_keys *ret);

/* The time since the object's deletion was requested, or 0. */
uint64_t dc_deleted_for_ms(const struct dc_view *view, const json_t *object);

/* Opens a view whose reads do not subscribe the entry to changes. The caller closes it. */
static inline struct dc_view dc_open_untracked_view(const struct dc_view *view)
{
    return dc_view_open(view->caches, view->config);
}
