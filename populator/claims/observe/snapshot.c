// SPDX-License-Identifier: Apache-2.0
/*
 * observe/snapshot.c - observes the state of a Clone's temporary snapshot, and its other users.
 *
 * If the Clone's source has changed, the old snapshot is deleted or left to its other users,
 * and the PVC gets a new one.
 */
#include "observe/snapshot.h"

#include <stdio.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/text/json.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "kube/patch.h"
#include "observe/clone_grants.h"
#include "shared/volumes/clone_origin.h"

/* --- Observing the snapshot --- */

/* csi-snapshotter sets this annotation on a content while CreateSnapshot is in progress. */
#define BEING_CREATED "snapshot.storage.kubernetes.io/volumesnapshot-being-created"
/*
 * csi-provisioner 6.3 leaves this finalizer behind after a failed restore, until its next
 * sweep, which runs every 5 minutes.
 */
#define BEING_RESTORED "provisioner.storage.kubernetes.io/volumesnapshot-as-source-protection"
/* How long a PVC waits for a snapshot that another PVC is creating to appear. */
#define SHARED_MS 10000u
/* How long an unfinished snapshot delays the next snapshot of the same PVC. */
#define TURN_MS 600000

/* Whether the snapshot's source is the PVC or VolumeSnapshot with this UID. */
static bool has_origin(const json_t *object, const char *uid)
{
    const char *of = dc_json_annotation(object, DC_ANNOTATION_ORIGIN);

    return of && strcmp(of, uid) == 0;
}

/*
 * Whether the Clone of PVC `u` references the object with this UID, and is allowed to read it.
 */
static bool references_origin(struct dc_view *view, const json_t *u, const char *uid)
{
    const char *ns = dc_source_namespace(u, view->config->volumes_ns);
    const json_t *clone = dc_find_source(view, ns, u);
    const struct dc_kube_ref ref = dc_get_clone_origin(json_object_get(clone, "spec"), ns);

    if (!clone || !dc_may_clone(view, clone))
        return false;
    const json_t *origin = dc_view_get(view, ref.kind, ref.ns, ref.name);
    return origin && !dc_json_is_deleting(origin) &&
           dc_json_text_is(origin, "metadata.uid", uid);
}

static bool has_source(const json_t *cached, const json_t *source, bool shared)
{
    char hash[DC_CACHE_HASH_SIZE];

    return dc_cache_hash_source(source, shared, hash) &&
           dc_cache_label_is(cached, DC_LABEL_CACHE_SOURCE, hash);
}

/* Whether `uid` identifies a usable cached volume for the source of PVC `u`. */
static bool is_cached_for(struct dc_view *view, const json_t *u, const char *uid)
{
    const json_t *cached = dc_view_by_uid(view, DC_KUBE_PVC, uid);
    const char *ns = view->config->volumes_ns;

    if (dc_cache_role_of(cached, ns) == DC_CACHE_USER || dc_json_is_deleting(cached) ||
        dc_json_annotation(cached, DC_ANNOTATION_CACHE_REASON))
        return false;
    const json_t *source = dc_find_source(view, dc_source_namespace(u, ns), u);
    return has_source(cached, source, false) || has_source(cached, source, true);
}

/*
 * Whether an unfinished PVC still needs the snapshot: it is being restored from it, or will be
 * unless the snapshot is inconsistent.
 */
static bool needs_snapshot(struct dc_view *view, const char *uid, const json_t *object,
                           bool spoilt)
{
    char name[DC_TEMPORARY_PVC_NAME_SIZE];
    const json_t *u = dc_view_by_uid(view, DC_KUBE_PVC, uid);
    const char *of = dc_json_annotation(object, DC_ANNOTATION_ORIGIN);

    const json_t *p = dc_view_get(view, DC_KUBE_PVC, view->config->volumes_ns,
                                  dc_temporary_pvc_name(uid, name));
    if (p && !dc_json_is_deleting(p))
        return true;
    if (is_cached_for(view, u, of ? of : ""))
        return true;
    if (strcmp(dc_claim_source_kind(u), "Import") == 0)
        return false;
    return !spoilt && references_origin(view, u, of ? of : "");
}

/* Indexes unbound PVCs by UID, and temporary PVCs that have succeeded or failed by name. */
static void add_progress_keys(const json_t *claim, struct dc_keys *ret)
{
    if (dc_json_is_deleting(claim))
        return;
    if (!dc_json_str(claim, "spec.volumeName"))
        dc_keys_add(ret, NULL, dc_uid(claim));
    if (strncmp(dc_name(claim), DC_TEMPORARY_PVC_NAME_PREFIX,
                strlen(DC_TEMPORARY_PVC_NAME_PREFIX)) == 0 &&
        (dc_json_annotation(claim, DC_ANNOTATION_POPULATED) ||
         dc_json_annotation(claim, DC_ANNOTATION_FAILED)))
        dc_keys_add(ret, dc_namespace(claim), dc_name(claim));
}

/*
 * Whether the PVC is deleted, bound, or done with its attempt. This uses only an index, because
 * each of hundreds of PVCs checks all the others.
 */
static bool is_claim_finished(struct dc_view *view, const char *uid)
{
    static const struct dc_index progress = {DC_KUBE_PVC, add_progress_keys};
    char name[DC_TEMPORARY_PVC_NAME_SIZE];

    return dc_view_count(view, &progress, NULL, uid) == 0 ||
           dc_view_count(view, &progress, view->config->volumes_ns,
                         dc_temporary_pvc_name(uid, name)) > 0;
}

/*
 * Whether another PVC still needs the snapshot. Each PVC checks this when it finishes and the
 * last one deletes the snapshot, so they need not wake each other.
 */
static bool is_needed_by_other_pvc(const struct dc_view *view, const char *uid,
                                   const json_t *object, bool spoilt)
{
    DC_AUTO(dc_view_close) struct dc_view counts = dc_open_untracked_view(view);
    char member[DC_UID_SIZE];

    for (const char *at = NULL; dc_next_member(object, &at, member);) {
        if (strcmp(member, uid) == 0 || is_claim_finished(&counts, member))
            continue;
        DC_AUTO(dc_view_close) struct dc_view quiet = dc_open_untracked_view(view);
        if (needs_snapshot(&quiet, member, object, spoilt))
            return true;
    }
    return false;
}

/*
 * Returns the namespace of a snapshot or its content. It is part of the index keys, because an
 * index function cannot read the configured volumes namespace.
 */
static const char *get_snapshot_namespace(const json_t *object)
{
    return dc_namespace(object)[0]
               ? dc_namespace(object)
               : dc_json_text_or_empty(object, "spec.volumeSnapshotRef.namespace");
}

static void add_unready_key(const json_t *snapshot, struct dc_keys *ret)
{
    const char *name;

    if (dc_shared_snapshot_is_ours(snapshot, get_snapshot_namespace(snapshot), &name) &&
        !dc_json_is_deleting(snapshot) && !dc_json_bool(snapshot, "status.readyToUse"))
        dc_keys_add(ret, get_snapshot_namespace(snapshot),
                    dc_json_annotation(snapshot, DC_ANNOTATION_ORIGIN));
}

/* Whether the snapshot has failed, or is taking too long. */
static bool is_stuck(struct dc_view *view, const json_t *snapshot)
{
    char name[DC_CONTENT_NAME_SIZE];
    const json_t *content =
        dc_view_get(view, DC_KUBE_SNAPSHOTCONTENT, NULL,
                    dc_shared_snapshot_content_name("", dc_uid(snapshot), name));
    int64_t created_ms;

    return dc_json_at(content, "status.error") ||
           (dc_clock_parse(dc_json_text_or_empty(snapshot, "metadata.creationTimestamp"),
                           &created_ms) &&
            view->wall_ms - created_ms > TURN_MS);
}

/* Whether another snapshot of the same source is in progress and not stuck. */
static bool has_other_snapshot_in_progress(struct dc_view *view, const char *origin)
{
    static const struct dc_index untaken = {DC_KUBE_SNAPSHOT, add_unready_key};
    const json_t *snapshots = dc_view_find(view, &untaken, view->config->volumes_ns, origin);

    for (size_t i = 0; i < json_array_size(snapshots); i++)
        if (!is_stuck(view, json_array_get(snapshots, i)))
            return true;
    return false;
}

static bool is_being_taken(const json_t *content)
{
    if (!dc_json_str(content, "spec.source.volumeHandle") || dc_json_is_deleting(content) ||
        dc_json_at(content, "status.error"))
        return false;
    return !dc_json_str(content, "status.snapshotHandle") ||
           dc_json_annotation(content, BEING_CREATED);
}

static void observe_snapshot(struct dc_view *view, const struct dc_entry *e,
                             struct dc_observation *s)
{
    struct dc_obs_shared_snapshot *h = &s->observed.shared_snapshot;
    const char *origin = s->observed.origin.uid;
    char name[DC_CONTENT_NAME_SIZE];

    *h = (struct dc_obs_shared_snapshot){.error = ""};
    s->snapshot = s->content = NULL;
    if (!e->snapshot.name[0])
        return;
    s->snapshot =
        dc_view_get(view, DC_KUBE_SNAPSHOT, view->config->volumes_ns, e->snapshot.name);
    bool named =
        dc_json_str(s->snapshot, "spec.source.volumeSnapshotContentName") || !s->snapshot;
    s->content = dc_view_get(
        view, DC_KUBE_SNAPSHOTCONTENT, NULL,
        dc_shared_snapshot_content_name(
            e->snapshot.name, named ? NULL : dc_json_str(s->snapshot, "metadata.uid"), name));
    const json_t *known = s->snapshot ? s->snapshot : s->content;
    h->exists = known != NULL;
    h->complete = s->snapshot && s->content && !dc_json_is_deleting(s->snapshot) &&
                  !dc_json_is_deleting(s->content);
    h->busy = !h->complete && e->snapshot.promised_ms > 0 &&
              s->observed.now_ms - e->snapshot.promised_ms < SHARED_MS;
    h->deleting = dc_json_is_deleting(known);
    h->ready = h->complete && json_is_true(dc_json_at(s->snapshot, "status.readyToUse"));
    h->taking = is_being_taken(s->content);
    h->lingers =
        (h->deleting && s->snapshot && dc_kube_has_finalizer(s->snapshot, BEING_RESTORED)) ||
        ((h->deleting || h->taking) && e->fallback.refused == DC_REFUSED_SNAPSHOT);
    h->working = dc_json_annotation(s->content, BEING_CREATED) ||
                 (dc_json_str(s->content, "spec.source.volumeHandle") &&
                  dc_json_str(s->content, "status.snapshotHandle") &&
                  !dc_json_bool(s->content, "status.readyToUse"));
    h->is_inconsistent = known && !s->temporary_pvc &&
                         (e->snapshot.is_inconsistent || s->observed.origin.written ||
                          (e->needs_idle_source && !e->snapshot.watched));
    h->shared = known && is_needed_by_other_pvc(view, e->uid, known, h->is_inconsistent);
    h->is_outdated = known && origin[0] && !has_origin(known, origin);
    h->error = dc_json_text_or_empty(s->content, "status.error.message");
}

static void add_member_keys(const json_t *object, struct dc_keys *ret)
{
    const char *name;

    /*
     * The content of a PVC's snapshot is deleted with that snapshot, so it needs no index
     * entry.
     */
    if (dc_shared_snapshot_is_ours(object, get_snapshot_namespace(object), &name) &&
        !dc_json_at(object, "spec.source.volumeHandle"))
        dc_add_member_keys(object, get_snapshot_namespace(object), ret);
}

/*
 * Returns the name of a snapshot that lists this PVC as a user, or "". Unless `origin` is NULL,
 * the snapshot must have that source.
 */
static const char *find_snapshot(struct dc_view *view, const char *uid, const char *origin)
{
    static const struct dc_index indexes[] = {{DC_KUBE_SNAPSHOT, add_member_keys},
                                              {DC_KUBE_SNAPSHOTCONTENT, add_member_keys}};
    const char *ns = view->config->volumes_ns, *name;
    const json_t *object;
    size_t i;

    for (size_t k = 0; k < DC_LEN(indexes); k++) {
        const json_t *found = dc_view_find(view, &indexes[k], ns, uid);

        json_array_foreach (found, i, object)
            if (dc_shared_snapshot_is_ours(object, ns, &name) &&
                (!origin || has_origin(object, origin)))
                return name;
    }
    return "";
}

void dc_entry_set_snapshot(struct dc_entry *e, const char *name)
{
    if (strcmp(e->snapshot.name, name) == 0)
        return;
    memset(&e->snapshot, 0, sizeof e->snapshot);
    (void)snprintf(e->snapshot.name, sizeof e->snapshot.name, "%s", name);
}

/*
 * Finds the PVC's snapshot. A requested snapshot is waited for until it appears. A crash can
 * leave two, which are then handled one after the other.
 */
static void follow_snapshot(struct dc_view *view, struct dc_entry *e, struct dc_observation *s)
{
    observe_snapshot(view, e, s);
    if (s->observed.shared_snapshot.exists ||
        (e->snapshot.name[0] && !e->snapshot.seen && s->observed.shared_snapshot.busy))
        return;
    const char *found = find_snapshot(view, e->uid, NULL);
    if (!found[0] && !e->snapshot.seen)
        return;
    dc_entry_set_snapshot(e, found);
    observe_snapshot(view, e, s);
}

static struct dc_asked_snapshot *get_snapshot_request(const struct dc_observation *s)
{
    return &s->observer->asked[dc_hash_text(s->observed.origin.uid) % DC_ASKED_SNAPSHOTS];
}

void dc_record_snapshot_request(const struct dc_entry *e, const struct dc_observation *s)
{
    struct dc_asked_snapshot *asked = get_snapshot_request(s);

    (void)snprintf(asked->origin, sizeof asked->origin, "%s", s->observed.origin.uid);
    (void)snprintf(asked->claim, sizeof asked->claim, "%s", e->uid);
    asked->until_ms = s->observed.now_ms + SHARED_MS;
}

static bool is_requested_by_other_claim(const struct dc_observation *s)
{
    const struct dc_asked_snapshot *asked = get_snapshot_request(s);

    return s->observed.now_ms < asked->until_ms &&
           strcmp(asked->origin, s->observed.origin.uid) == 0;
}

static void observe_cache_snapshot(struct dc_view *view, struct dc_entry *e,
                                   struct dc_observation *s)
{
    char name[DC_SHARED_SNAPSHOT_NAME_SIZE];

    (void)snprintf(name, sizeof name, DC_CACHE_SNAPSHOT_PREFIX "%.36s", s->observed.origin.uid);
    dc_entry_set_snapshot(e, name);
    observe_snapshot(view, e, s);
    s->observed.shared_snapshot.shared = true;
    s->observed.shared_snapshot.busy = is_requested_by_other_claim(s);
}

void dc_observe_clone_snapshot(struct dc_view *view, struct dc_entry *e,
                               struct dc_observation *s)
{
    struct dc_obs_shared_snapshot *h = &s->observed.shared_snapshot;
    const struct dc_obs_origin *o = &s->observed.origin;
    const struct dc_obs_claim *u = &s->observed.claim;
    struct dc_asked_snapshot *asked = get_snapshot_request(s);
    bool waits = u->exists && !u->deleting && !u->volume_name[0];

    /* This PVC's create request has completed, or the PVC would not be reconciled yet. */
    if (strcmp(asked->claim, e->uid) == 0)
        asked->until_ms = 0;
    if (dc_is_cache_snapshot(e->snapshot.name))
        dc_entry_set_snapshot(e, "");
    follow_snapshot(view, e, s);
    /*
     * The snapshot of an earlier source is deleted later, and the PVC need not wait for that.
     */
    if (waits && h->is_outdated && (h->shared || h->taking || h->deleting)) {
        dc_entry_set_snapshot(e, find_snapshot(view, e->uid, o->uid));
        observe_snapshot(view, e, s);
    }
    if (waits && s->cache.clone && o->exists && !h->exists)
        observe_cache_snapshot(view, e, s);
    e->snapshot.seen = h->exists;
    e->snapshot.is_inconsistent = h->is_inconsistent;
    if (o->clone && !h->exists && !o->snapshot && !e->snapshot.name[0])
        h->busy =
            has_other_snapshot_in_progress(view, o->uid) || is_requested_by_other_claim(s);
}
