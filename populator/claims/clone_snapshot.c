// SPDX-License-Identifier: Apache-2.0
/*
 * claims/clone_snapshot.c - the snapshot in the hidden namespace that a Clone goes through: which one is
 * for U, how far it is, and who else needs it. See clone.h.
 *
 * One that was taken of an earlier source of the Clone is of no use to U: it is deleted, or left to those
 * who still need it, and U gets another one.
 */
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "claims/clone.h"
#include "claims/datavolume_right.h"

/* csi-snapshotter has it on a content from before CreateSnapshot until that is answered. */
#define BEING_CREATED "snapshot.storage.kubernetes.io/volumesnapshot-being-created"
/* How long who was given a snapshot by another claim waits for it to appear. */
#define SHARED_MS 10000u

/* Whether it was taken of the claim, or handed on from the snapshot, with this UID. */
static bool is_of(const json_t *object, const char *uid)
{
    const char *of = dc_json_annotation(object, DC_NOTE_ORIGIN);

    return of && strcmp(of, uid) == 0;
}

/* Whether the Clone of claim u names what has this UID, and may. */
static bool names_origin(const struct dc_caches *caches, const json_t *u, const char *uid)
{
    const char *ns = dc_json_text_or_empty(u, "metadata.namespace");
    const char *clone = dc_json_text_or_empty(u, "spec.dataSourceRef.name");
    const json_t *source =
        dc_json_at(dc_kube_cache_get(caches->clones, ns, clone), "spec.source");
    const char *of = dc_json_str(source, "namespace");
    const char *name = dc_json_text_or_empty(source, "name");
    bool snapshot = dc_json_text_is(source, "kind", "VolumeSnapshot");

    const struct dc_clone_wish wish = {ns, clone, of, name, snapshot};

    if (of && strcmp(of, ns) != 0 && !dc_clone_permit(caches, &wish, NULL))
        return false;
    const json_t *origin =
        dc_kube_cache_get(snapshot ? caches->snapshots : caches->claims, of ? of : ns, name);
    return origin && !dc_json_is_deleting(origin) &&
           dc_json_text_is(origin, "metadata.uid", uid);
}

/* Whether U still needs this snapshot: its volume is being made from it, or is to be, unless it is spoilt. */
static bool needs_snapshot(const struct dc_observe_config *config,
                           const struct dc_caches *caches, const char *uid,
                           const json_t *object, bool spoilt)
{
    char name[DC_HIDDEN_CLAIM_NAME_SIZE];
    const json_t *u = dc_kube_cache_by_uid(caches->claims, uid);
    const char *of = dc_json_annotation(object, DC_NOTE_ORIGIN);

    if (!u || dc_json_is_deleting(u) || dc_json_str(u, "spec.volumeName"))
        return false;
    const json_t *p =
        dc_kube_cache_get(caches->claims, config->volumes_ns, dc_hidden_claim_name(uid, name));
    if (p && !dc_json_is_deleting(p))
        return dc_json_text_is(p, "status.phase", "Pending");
    return !spoilt && names_origin(caches, u, of ? of : "");
}

static bool is_shared(const struct dc_observe_config *config, const struct dc_caches *caches,
                      const char *uid, const json_t *object, bool spoilt)
{
    const char *at = NULL;
    char member[DC_UID_SIZE];

    while (dc_shared_snapshot_next_claim(object, &at, member))
        if (strcmp(member, uid) != 0 && needs_snapshot(config, caches, member, object, spoilt))
            return true;
    return false;
}

/* A snapshot of the same claim that is not yet taken. */
static bool is_busy(const struct dc_observe_config *config, const struct dc_caches *caches,
                    const char *uid)
{
    const char *name;

    for (void *it = dc_kube_cache_first(caches->snapshots); it;
         it = dc_kube_cache_next(caches->snapshots, it)) {
        const json_t *s = dc_kube_cache_object(it);

        if (dc_shared_snapshot_is_ours(s, config->volumes_ns, &name) && is_of(s, uid) &&
            !dc_json_is_deleting(s) && !json_is_true(dc_json_at(s, "status.readyToUse")))
            return true;
    }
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

static void observe_snapshot(const struct dc_observe_config *config,
                             const struct dc_caches *caches, const struct dc_entry *e,
                             struct dc_observation *s)
{
    struct dc_obs_shared_snapshot *h = &s->observed.shared_snapshot;
    const char *origin = s->observed.origin.uid;
    char name[DC_CONTENT_NAME_SIZE];

    *h = (struct dc_obs_shared_snapshot){.error = ""};
    s->snapshot = s->content = NULL;
    if (!e->shared_snapshot[0])
        return;
    s->snapshot = dc_observation_hold(
        s, dc_kube_cache_get(caches->snapshots, config->volumes_ns, e->shared_snapshot));
    bool named =
        dc_json_str(s->snapshot, "spec.source.volumeSnapshotContentName") || !s->snapshot;
    s->content = dc_kube_cache_get(
        caches->contents, NULL,
        dc_shared_snapshot_content_name(
            e->shared_snapshot, named ? NULL : dc_json_str(s->snapshot, "metadata.uid"), name));
    dc_observation_hold(s, s->content);
    const json_t *known = s->snapshot ? s->snapshot : s->content;
    h->exists = known != NULL;
    h->complete = s->snapshot && s->content && !dc_json_is_deleting(s->snapshot) &&
                  !dc_json_is_deleting(s->content);
    h->busy = !h->complete && e->shared_ms > 0 && s->observed.now_ms - e->shared_ms < SHARED_MS;
    h->deleting = dc_json_is_deleting(known);
    h->ready = h->complete && json_is_true(dc_json_at(s->snapshot, "status.readyToUse"));
    h->taking = is_being_taken(s->content);
    h->spoilt = known && !s->hidden && (e->spoilt || s->observed.origin.written);
    h->shared = known && is_shared(config, caches, e->uid, known, h->spoilt);
    h->other = known && origin[0] && !is_of(known, origin);
    h->error = dc_json_text_or_empty(s->content, "status.error.message");
}

/* Another one that is for U, and of what its Clone names. */
static void find_right(const struct dc_observe_config *config, const struct dc_caches *caches,
                       struct dc_entry *e, const char *origin)
{
    const char *name, *at;
    char uid[DC_UID_SIZE];

    e->shared_snapshot[0] = '\0';
    e->shared_ms = 0;
    for (void *it = dc_kube_cache_first(caches->snapshots); it;
         it = dc_kube_cache_next(caches->snapshots, it)) {
        const json_t *s = dc_kube_cache_object(it);

        if (!dc_shared_snapshot_is_ours(s, config->volumes_ns, &name) || !is_of(s, origin))
            continue;
        for (at = NULL; dc_shared_snapshot_next_claim(s, &at, uid);)
            if (strcmp(uid, e->uid) == 0)
                (void)snprintf(e->shared_snapshot, sizeof e->shared_snapshot, "%s", name);
    }
}

void dc_observe_clone_snapshot(const struct dc_observe_config *config,
                               const struct dc_caches *caches, struct dc_entry *e,
                               struct dc_observation *s)
{
    struct dc_obs_shared_snapshot *h = &s->observed.shared_snapshot;
    const struct dc_obs_origin *o = &s->observed.origin;
    const struct dc_obs_claim *u = &s->observed.claim;
    bool waits = u->exists && !u->deleting && !u->volume_name[0];

    observe_snapshot(config, caches, e, s);
    /* That one goes later, and U need not wait for it: see find_other() of watches.c. */
    if (waits && h->other && (h->shared || h->taking || h->deleting)) {
        find_right(config, caches, e, o->uid);
        observe_snapshot(config, caches, e, s);
    }
    e->spoilt = h->spoilt;
    if (o->clone && !h->exists && !o->snapshot && !e->shared_snapshot[0])
        h->busy = is_busy(config, caches, o->uid);
}
