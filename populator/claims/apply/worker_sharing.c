// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply/worker_sharing.c - tracks which PVCs are waiting for a shared worker pod, or
 * using one.
 */
#include "claims/apply/worker_sharing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "plan/shared_worker.h"
#include "runtime/sidecars.h"
#include "shared/source_spec/source_spec.h"
#include "shared/worker_pod/worker_pod.h"

/* Larger images do not share a pod, because they would delay the other PVCs. */
#define SHORT_BYTES (256u * DC_MIB)
/* The typical time from the creation of a PVC to that of its temporary PVC. */
#define BEGIN_MS 300u
/* How long to expect a PVC whose volume is still being provisioned. */
#define COMING_MS 10000u
/* How long a pod that another PVC has created may take to appear in the watch cache. */
#define SEEN_MS 30000u

struct sharer {
    struct dc_key_item in_list;
    char uid[DC_UID_SIZE];
    json_t *temporary_pvc, *volume; /* Owned references, held while the PVC waits for others. */
    char *sharing_key;  /* An owned key. Only PVCs with equal keys may share a pod. */
    uint64_t coming_ms; /* When provisioning began, or 0 if the PV is not being provisioned. */
    uint64_t since_ms;  /* When the PVC began to wait for others, or 0. */
    uint64_t taken_ms;  /* When another PVC began to create a pod for this one, or 0. */
    uint64_t seen_ms;   /* When the shared pod was first observed. */
    uint64_t runs_ms;   /* When the fill was first seen running in the shared pod, or 0. */
    uint64_t done_ms;   /* When the PVC finished with the shared pod, or 0. */
    bool alone;         /* The PVC has had its one chance to share a pod. */
    /* The name of the PVC's last pod, if that was shared. */
    char pod[DC_TEMPORARY_PVC_NAME_SIZE];
};

static struct sharer *find_sharer(const struct dc_key_list *sharers, const char *uid)
{
    struct dc_key_item *item = dc_key_list_find(sharers, uid);

    return item ? dc_container_of(item, struct sharer, in_list) : NULL;
}

/* Finds or creates the sharing state of a PVC. */
static struct sharer *get_sharer(struct dc_key_list *sharers, const char *uid)
{
    struct sharer *x = find_sharer(sharers, uid);

    if (x)
        return x;
    x = dc_xcalloc(1, sizeof *x);
    (void)snprintf(x->uid, sizeof x->uid, "%s", uid);
    dc_key_list_add(sharers, &x->in_list, x->uid);
    return x;
}

static void stop_waiting(struct sharer *x)
{
    json_decref(x->temporary_pvc);
    json_decref(x->volume);
    x->temporary_pvc = x->volume = NULL;
    x->since_ms = x->coming_ms = 0;
}

void dc_worker_share_forget(struct dc_key_list *sharers, const char *uid)
{
    struct sharer *x = find_sharer(sharers, uid);

    if (!x)
        return;
    dc_key_list_remove(sharers, &x->in_list);
    stop_waiting(x);
    free(x->sharing_key);
    free(x);
}

/* --- PVCs that are waiting for a pod --- */

/* The PodTemplate must declare support, because old worker images can fill only one volume. */
static bool may_share(const json_t *template)
{
    const char *says =
        dc_json_annotation(json_object_get(template, "template"), DC_ANNOTATION_SHARED_PODS);

    return says && strcmp(says, "true") == 0;
}

/*
 * Whether the PVC can share a pod: it imports a small disk image, and needs no special pod
 * settings.
 */
static bool can_share_pod(const struct dc_observation *s)
{
    const struct dc_observed *o = &s->observed;
    const json_t *spec = dc_observation_source_spec(s);

    return may_share(s->template) && !dc_worker_priority_class(s->claim) &&
           strcmp(o->claim.source_kind, "Import") == 0 && !o->origin.clone &&
           !dc_source_is_pulled_by_node(spec) && !dc_source_is_tree(spec) &&
           !dc_json_at(spec, "exact.file") && o->probe.virtual_bytes > 0 &&
           o->probe.virtual_bytes <= SHORT_BYTES;
}

/*
 * Computes the sharing key, or returns false. Different namespaces never share a pod, so that
 * one tenant's image cannot reach another's volume. The volume mode must match because the pod
 * runs as one user.
 */
static bool compute_sharing_key(struct sharer *x, const json_t *temporary_pvc)
{
    const char *ns = dc_json_label(temporary_pvc, DC_LABEL_CLAIM_NS);

    if (!x->sharing_key && ns)
        x->sharing_key = dc_xasprintf(
            "%s %s %s", ns, dc_json_text_or_empty(temporary_pvc, "spec.storageClassName"),
            dc_json_text_or_empty(temporary_pvc, "spec.volumeMode"));
    return x->sharing_key;
}

/* Whether two PVCs can share a pod: they have the same key and the same node affinity. */
static bool are_compatible(const struct sharer *a, const struct sharer *b)
{
    const json_t *left = dc_json_at(a->volume, "spec.nodeAffinity");
    const json_t *right = dc_json_at(b->volume, "spec.nodeAffinity");

    return strcmp(a->sharing_key, b->sharing_key) == 0 &&
           (left == right || json_equal(left, right));
}

static struct sharer *find_next_waiting_sharer(const struct sharer *with,
                                               struct dc_key_item *item)
{
    for (; item; item = item->next) {
        struct sharer *x = dc_container_of(item, struct sharer, in_list);

        if (x != with && x->since_ms && are_compatible(x, with))
            return x;
    }
    return NULL;
}

/*
 * Returns for how long more PVCs can be expected, because they are new or are being
 * provisioned.
 */
static uint64_t get_arrival_window_ms(const struct dc_claims *c, const struct sharer *with,
                                      uint64_t now_ms)
{
    uint64_t begun_ms = now_ms - c->creations.last_ms;

    for (struct dc_key_item *item = c->sharers.first; item; item = item->next) {
        const struct sharer *x = dc_container_of(item, struct sharer, in_list);

        if (x->coming_ms && now_ms - x->coming_ms < COMING_MS &&
            strcmp(x->sharing_key, with->sharing_key) == 0)
            return COMING_MS;
    }
    /* More PVCs are queued, as after a restart of the controller. */
    if (dc_work_stats(c->work, c->reconciler).ready > 0)
        return BEGIN_MS;
    return c->creations.count > 1 && begun_ms < BEGIN_MS ? BEGIN_MS - begun_ms : 0;
}

static uint64_t get_batch_wait_ms(const struct dc_claims *c, const struct sharer *with,
                                  uint64_t now_ms)
{
    struct dc_worker_candidates crowd = {.now_ms = now_ms,
                                         .first_ms = with->since_ms,
                                         .last_ms = with->since_ms,
                                         .n = 1,
                                         .more_ms = get_arrival_window_ms(c, with, now_ms)};
    struct sharer *x = find_next_waiting_sharer(with, c->sharers.first);

    for (; x; x = find_next_waiting_sharer(with, x->in_list.next)) {
        crowd.first_ms = DC_MIN(crowd.first_ms, x->since_ms);
        crowd.last_ms = DC_MAX(crowd.last_ms, x->since_ms);
        crowd.n++;
    }
    return dc_shared_worker_gather_ms(&crowd);
}

/* Whether the PVC will be able to share a pod once its PV has been provisioned. */
static bool will_need_pod(const struct dc_observation *s)
{
    const struct dc_obs_temporary_pvc *p = &s->observed.temporary_pvc;

    return s->temporary_pvc && p->ours && p->route.writer == DC_WRITER_WORKER && !p->deleting &&
           !p->awaits_volume_name && p->phase == DC_TEMPORARY_PVC_PENDING && can_share_pod(s);
}

static void record_provisioning(struct sharer *x, const struct dc_observation *s)
{
    uint64_t since_ms = x->coming_ms ? x->coming_ms : s->observed.now_ms;

    stop_waiting(x);
    if (compute_sharing_key(x, s->temporary_pvc))
        x->coming_ms = since_ms;
}

/* Returns how long the PVC should wait before creating a pod. */
static uint64_t wait_for_others(struct dc_claims *c, struct sharer *x,
                                const struct dc_observation *s)
{
    uint64_t now_ms = s->observed.now_ms;

    if (x->taken_ms && now_ms - x->taken_ms < SEEN_MS)
        return x->taken_ms + SEEN_MS - now_ms;
    x->taken_ms = 0;
    uint64_t since_ms = x->since_ms ? x->since_ms : now_ms;
    stop_waiting(x);
    if (x->alone || s->observed.temporary_pvc.generation > 1 || !can_share_pod(s) ||
        !compute_sharing_key(x, s->temporary_pvc))
        return 0;
    x->since_ms = since_ms;
    x->temporary_pvc = json_incref((json_t *)(uintptr_t)s->temporary_pvc);
    x->volume = json_incref((json_t *)(uintptr_t)s->volume);
    return get_batch_wait_ms(c, x, now_ms);
}

json_t *dc_worker_share_take(struct dc_claims *c, const struct dc_entry *e)
{
    struct sharer *own = find_sharer(&c->sharers, e->uid), *x;
    dc_autojson json_t *others = json_array();
    uint64_t now_ms = dc_clock_ms();

    if (!own || !own->since_ms)
        return NULL;
    while (json_array_size(others) + 1 < DC_SHARED_WORKER_MAX &&
           (x = find_next_waiting_sharer(own, c->sharers.first)) != NULL) {
        if (json_array_append(others, x->temporary_pvc) != 0)
            break;
        x->taken_ms = now_ms;
        x->alone = true;
        stop_waiting(x);
    }
    own->alone = true;
    stop_waiting(own);
    if (json_array_size(others) == 0)
        return NULL;
    dc_claims_metrics_shared_pod(c->metrics, json_array_size(others) + 1);
    return dc_steal(others);
}

void dc_worker_share_failed(struct dc_claims *c, const json_t *others)
{
    const json_t *temporary_pvc;
    size_t i;

    json_array_foreach (others, i, temporary_pvc) {
        const char *uid = dc_json_label(temporary_pvc, DC_LABEL_CLAIM_UID);
        struct sharer *x = uid ? find_sharer(&c->sharers, uid) : NULL;

        if (x)
            x->taken_ms = 0;
        dc_wake_claim(c, uid);
    }
}

/* --- PVCs that share a pod --- */

/* Whether the PVC still exists, and its fill has not ended. */
static bool is_still_populating(const struct dc_claims *c, const char *uid)
{
    DC_AUTO(dc_view_close) struct dc_view view = dc_work_view(c->work);
    char name[DC_TEMPORARY_PVC_NAME_SIZE];
    const json_t *claim = dc_view_by_uid(&view, DC_KUBE_PVC, uid);
    const json_t *temporary_pvc = dc_view_get(&view, DC_KUBE_PVC, view.config->volumes_ns,
                                              dc_temporary_pvc_name(uid, name));

    return dc_find_claim(c, uid) && claim && !dc_json_is_deleting(claim) && temporary_pvc &&
           !dc_json_annotation(temporary_pvc, DC_ANNOTATION_POPULATED) &&
           !dc_json_annotation(temporary_pvc, DC_ANNOTATION_FAILED);
}

/* Returns when a PVC last finished with the pod, or 0 if none has. */
static uint64_t get_last_finish_ms(const struct dc_claims *c, const json_t *pod)
{
    uint64_t last_ms = 0;
    char uid[DC_UID_SIZE];
    const char *at = NULL;

    while (dc_next_member(pod, &at, uid)) {
        const struct sharer *x = find_sharer(&c->sharers, uid);

        last_ms = x ? DC_MAX(last_ms, x->done_ms) : last_ms;
    }
    return last_ms;
}

/* Observes the other PVCs in a pod that this PVC no longer needs. */
static void observe_other_users(const struct dc_claims *c, struct sharer *x,
                                struct dc_observation *s)
{
    uint64_t now_ms = s->observed.now_ms;
    char uid[DC_UID_SIZE];
    const char *at = NULL;

    if (x->done_ms == 0)
        x->done_ms = now_ms;
    struct dc_worker_users users = {.now_ms = now_ms,
                                    .done_ms = x->done_ms,
                                    .last_ms = get_last_finish_ms(c, s->worker),
                                    .runs = s->observed.worker.state == DC_WORKER_RUNS};
    while (dc_next_member(s->worker, &at, uid))
        users.busy += strcmp(uid, x->uid) != 0 && is_still_populating(c, uid);
    s->observed.sharing.keep_ms = dc_shared_worker_keep_ms(&users);
    s->observed.sharing.busy_claims = users.busy;
}

/*
 * A shared pod has stalled if it has crashed, has not started, or has stored nothing for this
 * PVC. Giving each PVC its own pod then isolates the volume, image or source that is at fault.
 */
static void observe_stall(const struct dc_claims *c, struct sharer *x, struct dc_observation *s)
{
    const struct dc_observed *o = &s->observed;
    const json_t *status = dc_find_worker_status(s->worker);
    uint64_t wait_ms;

    if (dc_json_int(status, "restartCount") > 0) {
        wait_ms = 0;
    } else if (o->worker.state == DC_WORKER_WAITS) {
        wait_ms = dc_shared_worker_start_ms(o->now_ms, x->seen_ms, o->worker.reason);
    } else if (o->fill.state == DC_FILL_RUNNING && o->fill.durable_bytes == 0) {
        x->runs_ms = x->runs_ms ? x->runs_ms : o->now_ms;
        wait_ms = dc_shared_worker_progress_timeout_ms(
            o->now_ms, DC_MAX(x->runs_ms, get_last_finish_ms(c, s->worker)));
    } else {
        return;
    }
    s->observed.sharing.is_stalled = true;
    s->observed.sharing.split_ms = wait_ms;
}

void dc_worker_share_observe(struct dc_claims *c, const struct dc_entry *e,
                             struct dc_observation *s)
{
    bool shared = s->worker && dc_json_annotation(s->worker, DC_ANNOTATION_FOR);
    const char *name = s->observed.worker.name;
    struct sharer *x =
        shared ? get_sharer(&c->sharers, e->uid) : find_sharer(&c->sharers, e->uid);

    if (!x)
        return;
    if (s->worker && !shared) {
        x->pod[0] = '\0';
    } else if (shared && strcmp(x->pod, name) != 0) {
        (void)snprintf(x->pod, sizeof x->pod, "%s", name);
        x->seen_ms = s->observed.now_ms;
        x->taken_ms = x->runs_ms = x->done_ms = 0;
        x->alone = true;
    }
    s->observed.worker.shared = x->pod[0] != '\0';
}

void dc_worker_share_observe_others(struct dc_claims *c, const struct dc_entry *e,
                                    enum dc_action_kind next, struct dc_observation *s)
{
    bool shared = s->worker && s->observed.worker.shared;
    bool creates = next == DC_ACT_CREATE_WORKER &&
                   s->observed.temporary_pvc.route.writer != DC_WRITER_TWO_WORKERS;
    bool rests = next == DC_ACT_REST || next == DC_ACT_START_FILL;
    bool comes = next == DC_ACT_REST && will_need_pod(s);
    struct sharer *x =
        creates || comes ? get_sharer(&c->sharers, e->uid) : find_sharer(&c->sharers, e->uid);

    if (!x)
        return;
    if (creates)
        s->observed.sharing.gather_ms = wait_for_others(c, x, s);
    else if (comes)
        record_provisioning(x, s);
    else
        stop_waiting(x);
    if (shared && next == DC_ACT_DELETE_WORKER)
        observe_other_users(c, x, s);
    else if (shared && rests && !s->observed.worker.deleting)
        observe_stall(c, x, s);
}

const char *dc_worker_share_pod(const struct dc_claims *c, const struct dc_entry *e)
{
    const struct sharer *x = find_sharer(&c->sharers, e->uid);

    return x ? x->pod : "";
}
