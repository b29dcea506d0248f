// SPDX-License-Identifier: Apache-2.0
/* claims/watches.c - what the controller watches, and which claims a change concerns. */
#include <stdlib.h>
#include <string.h>

#include "agents/copy_source.h"
#include "agents/new_volume.h"
#include "agents/worker.h"
#include "base/json.h"
#include "base/num.h"
#include "claims/apply.h"
#include "claims/clone.h"
#include "claims/control.h"
#include "claims/datavolume_changes.h"
#include "claims/import_probe.h"
#include "claims/orphan_fills.h"
#include "claims/problems.h"
#include "decant/log.h"
#include "kube/patch.h"
#include "rpc/rpc.h"

static void enqueue_all(struct dc_control *c)
{
    for (struct dc_entry *e = dc_entry_first(&c->entries); e; e = dc_entry_next(e))
        dc_control_enqueue(c, e);
}

/* Clones of a claim or snapshot. */
static void enqueue_clones(struct dc_control *c, const char *ns, const char *name)
{
    for (struct dc_entry *e = dc_entry_first(&c->entries); e; e = dc_entry_next(e))
        if (e->origin_name && strcmp(dc_text(e->origin_ns), ns) == 0 &&
            strcmp(e->origin_name, name) == 0)
            dc_control_enqueue(c, e);
}

/* An entry for what is new; none for claims that were done before we came, or that we have let go. */
static struct dc_entry *entry_for(struct dc_control *c, const char *uid, const json_t *claim)
{
    bool finished = (dc_json_str(claim, "spec.volumeName") || dc_json_is_deleting(claim)) &&
                    !dc_kube_has_finalizer(claim, DC_CLAIM_FINALIZER);

    return finished ? dc_entry_find(&c->entries, uid) : dc_entry_get(&c->entries, uid);
}

/* One that is gone concerns nobody but who still waits for that. */
static struct dc_entry *find_hidden_entry(struct dc_control *c, const json_t *hidden, bool gone)
{
    const char *uid = dc_json_label(hidden, DC_LABEL_CLAIM_UID);

    return gone ? dc_entry_find(&c->entries, uid) : dc_entry_get(&c->entries, uid);
}

/* A claim of somebody else in the hidden namespace, where a P wants to be. */
static void enqueue_namesake(struct dc_control *c, const json_t *claim)
{
    const size_t prefix = strlen(DC_HIDDEN_CLAIM_NAME_PREFIX);
    const char *name = dc_json_text_or_empty(claim, "metadata.name");
    const char *ns = dc_json_text_or_empty(claim, "metadata.namespace");
    struct dc_entry *e;

    if (strcmp(ns, c->config->volumes_ns) != 0 ||
        strncmp(name, DC_HIDDEN_CLAIM_NAME_PREFIX, prefix) != 0)
        return;
    e = dc_entry_find(&c->entries, name + prefix);
    if (e)
        dc_control_enqueue(c, e);
}

static void on_claim(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct dc_control *c = arg;
    const json_t *claim = now ? now : old;
    bool hidden = dc_is_hidden_claim(claim, c->config->volumes_ns);
    struct dc_entry *e;
    const char *uid;

    if (c->works)
        dc_placements_note(&c->caches, c->config->volumes_ns, claim, !now);
    if (dc_copy_source_is_ours(claim, c->config->volumes_ns, &uid)) {
        e = now ? dc_entry_get(&c->entries, uid) : dc_entry_find(&c->entries, uid);
        if (e)
            dc_control_enqueue(c, e);
        return;
    }
    enqueue_clones(c, dc_json_text_or_empty(claim, "metadata.namespace"),
                   dc_json_text_or_empty(claim, "metadata.name"));
    if (!hidden && !dc_is_our_claim(claim) && dc_dropped_source(claim) == DC_DROPPED_NOTHING) {
        enqueue_namesake(c, claim);
        return;
    }
    e = hidden ? find_hidden_entry(c, claim, change == DC_KUBE_DELETED)
               : entry_for(c, dc_json_text_or_empty(claim, "metadata.uid"), claim);
    if (!e)
        return;
    dc_entry_drop_older(e, hidden ? DC_OWN_HIDDEN : DC_OWN_CLAIM, claim,
                        change == DC_KUBE_DELETED);
    if (!hidden && dc_json_is_deleting(claim))
        dc_apply_interrupt(c, e);
    dc_control_enqueue(c, e);
}

/* Of the U that a volume concerns: which it names itself, or whose hidden claim it does. */
static struct dc_entry *entry_of(struct dc_control *c, const json_t *volume)
{
    const char *uid = dc_json_str(volume, "spec.claimRef.uid");
    const json_t *claim = uid ? dc_kube_cache_by_uid(c->caches.claims, uid) : NULL;
    const char *of = dc_is_hidden_claim(claim, c->config->volumes_ns)
                         ? dc_json_label(claim, DC_LABEL_CLAIM_UID)
                         : NULL;

    if (dc_second_volume_of(volume)[0] && dc_is_ours(volume, &of))
        return dc_entry_get(&c->entries, of);
    if (of || dc_copy_source_is_ours(claim, c->config->volumes_ns, &of))
        uid = of;
    return uid ? dc_entry_find(&c->entries, uid) : NULL;
}

/* V concerns the claim that it names, and the one that it named before. */
static void on_volume(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct dc_control *c = arg;
    const json_t *const both[] = {old, now};
    struct dc_entry *e = dc_returned_note(&c->entries, c->config->volumes_ns, now);

    if (e)
        dc_control_enqueue(c, e);
    for (size_t i = 0; i < 2; i++) {
        e = entry_of(c, both[i]);
        if (!e)
            continue;
        dc_entry_drop_older(e, DC_OWN_VOLUME, both[i], change == DC_KUBE_DELETED);
        dc_control_enqueue(c, e);
    }
}

/* A node has a place for one more volume. */
static void look_at_crowded(struct dc_control *c)
{
    for (struct dc_entry *e = dc_entry_first(&c->entries); e; e = dc_entry_next(e))
        if (e->crowded)
            dc_control_enqueue(c, e);
}

static void on_attachment(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct dc_control *c = arg;
    const json_t *attachment = now ? now : old;
    const char *volume = dc_json_str(attachment, "spec.source.persistentVolumeName");
    const json_t *v = volume ? dc_kube_cache_get(c->caches.volumes, NULL, volume) : NULL;
    const char *of;

    if (dc_is_ours(attachment, &of)) {
        struct dc_entry *e = change == DC_KUBE_DELETED ? dc_entry_find(&c->entries, of)
                                                       : dc_entry_get(&c->entries, of);

        if (e) {
            dc_entry_attached(e, attachment, change == DC_KUBE_DELETED);
            dc_control_enqueue(c, e);
        }
    }
    if (change == DC_KUBE_DELETED)
        look_at_crowded(c);
    if (!v)
        return;
    on_volume(c, DC_KUBE_MODIFIED, NULL, (json_t *)(uintptr_t)v);
    /* What is attached is in use, for who is to copy it. */
    enqueue_clones(c, dc_json_text_or_empty(v, "spec.claimRef.namespace"),
                   dc_json_text_or_empty(v, "spec.claimRef.name"));
}

/* Who waits for one more snapshot of the same. */
static void enqueue_waiting(struct dc_control *c, const char *origin)
{
    for (struct dc_entry *e = dc_entry_first(&c->entries); e; e = dc_entry_next(e))
        if (e->origin[0] && strcmp(e->origin, origin) == 0)
            dc_control_enqueue(c, e);
}

/* Of a claim's snapshot the content goes first: the snapshot's finalizer waits for it. */
static bool is_there(const struct dc_control *c, const char *name)
{
    char content[DC_CONTENT_NAME_SIZE];

    return dc_kube_cache_get(c->caches.snapshots, c->config->volumes_ns, name) ||
           dc_kube_cache_get(c->caches.contents, NULL,
                             dc_shared_snapshot_content_name(name, NULL, content));
}

/* After a crash there may be two for the same claim: one after the other is taken down. */
static void find_other(struct dc_control *c, struct dc_entry *e)
{
    const char *name, *at;
    char uid[DC_UID_SIZE];

    e->shared_snapshot[0] = '\0';
    e->shared_ms = 0;
    for (void *it = dc_kube_cache_first(c->caches.snapshots); it;
         it = dc_kube_cache_next(c->caches.snapshots, it)) {
        const json_t *s = dc_kube_cache_object(it);

        if (!dc_shared_snapshot_is_ours(s, c->config->volumes_ns, &name))
            continue;
        for (at = NULL; dc_shared_snapshot_next_claim(s, &at, uid);)
            if (strcmp(uid, e->uid) == 0)
                (void)snprintf(e->shared_snapshot, sizeof e->shared_snapshot, "%s", name);
    }
}

/* The snapshot of that name, or its content, has changed: tell those that it is for. */
static void on_shared_snapshot(struct dc_control *c, const char *name, const json_t *object,
                               bool gone)
{
    const char *origin = dc_json_annotation(object, DC_NOTE_ORIGIN), *at = NULL;
    char uid[DC_UID_SIZE];

    while (dc_shared_snapshot_next_claim(object, &at, uid)) {
        struct dc_entry *e =
            gone ? dc_entry_find(&c->entries, uid) : dc_entry_get(&c->entries, uid);

        if (!e)
            continue;
        bool same = strcmp(e->shared_snapshot, name) == 0;
        if (gone && same && !is_there(c, name))
            find_other(c, e);
        else if (!gone && !same && !is_there(c, e->shared_snapshot))
            (void)snprintf(e->shared_snapshot, sizeof e->shared_snapshot, "%s", name);
        dc_control_enqueue(c, e);
    }
    if (origin)
        enqueue_waiting(c, origin);
}

/* A snapshot or its content has changed: ref has its namespace and name. */
static void on_snapshot_part(struct dc_control *c, enum dc_kube_change change,
                             const json_t *object, const json_t *ref)
{
    const char *name;

    if (dc_shared_snapshot_is_ours(object, c->config->volumes_ns, &name))
        on_shared_snapshot(c, name, object, change == DC_KUBE_DELETED);
    else
        enqueue_clones(c, dc_json_text_or_empty(ref, "namespace"),
                       dc_json_text_or_empty(ref, "name"));
}

static void on_snapshot(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const json_t *snapshot = now ? now : old;

    on_snapshot_part(arg, change, snapshot, dc_json_at(snapshot, "metadata"));
}

static void on_content(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const json_t *content = now ? now : old;

    on_snapshot_part(arg, change, content, dc_json_at(content, "spec.volumeSnapshotRef"));
}

/* Import, Clone, Upload: of those that nobody names, only Imports are looked at. */
static void on_source(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct dc_control *c = arg;
    const json_t *source = now ? now : old;
    const char *ns = dc_json_text_or_empty(source, "metadata.namespace");
    const char *name = dc_json_text_or_empty(source, "metadata.name");

    (void)change;
    for (struct dc_entry *e = dc_entry_first(&c->entries); e; e = dc_entry_next(e))
        if (e->ns && strcmp(e->ns, ns) == 0 && strcmp(e->source_name, name) == 0)
            dc_control_enqueue(c, e);
    dc_import_probe_note(c, old, now);
}

/* Classes, drivers: rare, and may concern anybody. */
static void on_anything(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    (void)change, (void)old, (void)now;
    enqueue_all(arg);
}

/* A node's labels, its taints and its being there matter; its heartbeat does not. */
static void on_node(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    if (change != DC_KUBE_MODIFIED ||
        !json_equal(dc_json_at(old, "metadata.labels"), dc_json_at(now, "metadata.labels")) ||
        !json_equal(json_object_get(old, "spec"), json_object_get(now, "spec")))
        enqueue_all(arg);
}

static void on_pod(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct dc_control *c = arg;
    struct dc_agent_pod agent, before;

    (void)change;
    dc_agents_sweep(c->agents, c->caches.pods, c->caches.workers);
    if (dc_control_knows(c) && dc_agent_pod_ready(now, &agent) &&
        !dc_agent_pod_ready(old, &before))
        dc_orphan_fills_find(c, &agent);
    enqueue_all(c);
    dc_import_probes_enqueue(c);
}

/* Clones of what a pod uses, or has used. */
static void on_user(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const json_t *pod = now ? now : old;
    struct dc_control *c = arg;
    const char *claim;
    size_t at = 0;

    if (change == DC_KUBE_MODIFIED && dc_pod_runs(old) == dc_pod_runs(now) &&
        json_equal(dc_json_at(old, "spec.written"), dc_json_at(now, "spec.written")))
        return;
    while ((claim = dc_pod_claim(pod, &at)) != NULL)
        enqueue_clones(c, dc_json_text_or_empty(pod, "metadata.namespace"), claim);
}

static void on_synced(void *arg)
{
    struct dc_control *c = arg;

    if (++c->synced != DC_WATCHES_NEEDED)
        return;
    dc_rpc_settle();
    dc_log(DC_LOG_INFO, "control", "all watches have their first list; working");
}

static void on_trouble(void *arg, const struct dc_err *err)
{
    (void)arg;
    dc_log_err(DC_LOG_WARN, "control", "ignoring: a watch failed and is tried again", err,
               NULL);
}

/*
 * What was learned since the backup has no ground any more: answers to our writes, what was told to
 * whom, which objects are gone. A new process has none of it.
 */
static void on_gone_back(void *arg, const struct dc_err *err)
{
    const struct dc_control *c = arg;

    dc_runtime_fail(c->runtime, err);
}

struct watched {
    enum dc_kube_kind kind;
    enum { EVERYWHERE, SYSTEM, HIDDEN } where; /* our namespaces, or all */
    const char *labels, *fields;               /* selectors; NULL: none */
    bool optional;                             /* a cluster may not have that kind */
    bool many;                                 /* thousands, of which few are looked at */
    void (*trim)(json_t *object);
    void (*changed)(void *arg, enum dc_kube_change change, json_t *old, json_t *now);
};

static const struct watched table[DC_WATCHES] = {
    [DC_WATCH_CLAIMS] = {DC_KUBE_PVC, .many = true, .trim = dc_claim_trim, .changed = on_claim},
    [DC_WATCH_VOLUMES] = {DC_KUBE_PV, .many = true, .changed = on_volume},
    [DC_WATCH_CLASSES] = {DC_KUBE_STORAGECLASS, .changed = on_anything},
    [DC_WATCH_DRIVERS] = {DC_KUBE_CSIDRIVER, .changed = on_anything},
    [DC_WATCH_IMPORTS] = {DC_KUBE_IMPORT, .many = true, .changed = on_source},
    [DC_WATCH_CLONES] = {DC_KUBE_CLONE, .many = true, .changed = on_source},
    [DC_WATCH_UPLOADS] = {DC_KUBE_UPLOAD, .many = true, .changed = on_source},
    [DC_WATCH_SNAPSHOTS] = {DC_KUBE_SNAPSHOT, .optional = true, .many = true,
                            .changed = on_snapshot},
    [DC_WATCH_CONTENTS] = {DC_KUBE_SNAPSHOTCONTENT, .optional = true, .many = true,
                           .changed = on_content},
    [DC_WATCH_SNAPSHOT_CLASSES] = {DC_KUBE_SNAPSHOTCLASS, .optional = true,
                                   .changed = on_anything},
    [DC_WATCH_GRANTS] = {DC_KUBE_REFERENCEGRANT, .optional = true, .changed = on_anything},
    [DC_WATCH_DATAVOLUMES] = {DC_KUBE_DATAVOLUME, .optional = true, .many = true,
                              .trim = dc_datavolume_trim, .changed = dc_datavolume_on_change},
    [DC_WATCH_POLICIES] = {DC_KUBE_ADMISSIONPOLICY, .fields = DC_CLONE_POLICY, .optional = true,
                           .changed = on_anything},
    [DC_WATCH_BINDINGS] = {DC_KUBE_ADMISSIONBINDING, .fields = DC_CLONE_POLICY,
                           .optional = true, .changed = on_anything},
    [DC_WATCH_CDI_CONFIGS] = {DC_KUBE_CDICONFIG, .optional = true, .changed = on_anything},
    [DC_WATCH_ATTACHMENTS] = {DC_KUBE_VOLUMEATTACHMENT, .many = true, .changed = on_attachment},
    [DC_WATCH_NODES] = {DC_KUBE_NODE, .trim = dc_node_trim, .changed = on_node},
    [DC_WATCH_CSINODES] = {DC_KUBE_CSINODE, .trim = dc_csinode_trim, .changed = on_anything},
    [DC_WATCH_PODS] = {DC_KUBE_POD, SYSTEM, .labels = DC_AGENT_SELECTOR, .changed = on_pod},
    [DC_WATCH_USERS] = {DC_KUBE_POD, .many = true, .trim = dc_pod_trim, .changed = on_user},
    [DC_WATCH_WORKERS] = {DC_KUBE_POD, HIDDEN, .labels = DC_LABEL_MANAGED_BY "=" DC_CONTROLLER,
                          .changed = dc_worker_share_on_pod},
    [DC_WATCH_TEMPLATES] = {DC_KUBE_PODTEMPLATE, SYSTEM,
                            .fields = "metadata.name=" DC_WORKER_TEMPLATE,
                            .changed = on_anything},
    [DC_WATCH_PROBLEMS] = {DC_KUBE_EVENT, HIDDEN, .fields = "type=Warning",
                           .trim = dc_problem_trim, .changed = dc_problem_on_event},
};

static void name_caches(struct dc_control *c)
{
    c->caches = (struct dc_caches){
        .placements = &c->placements,
        .problems = dc_kube_watch_cache(c->watch[DC_WATCH_PROBLEMS]),
        .claims = dc_kube_watch_cache(c->watch[DC_WATCH_CLAIMS]),
        .volumes = dc_kube_watch_cache(c->watch[DC_WATCH_VOLUMES]),
        .classes = dc_kube_watch_cache(c->watch[DC_WATCH_CLASSES]),
        .drivers = dc_kube_watch_cache(c->watch[DC_WATCH_DRIVERS]),
        .imports = dc_kube_watch_cache(c->watch[DC_WATCH_IMPORTS]),
        .clones = dc_kube_watch_cache(c->watch[DC_WATCH_CLONES]),
        .uploads = dc_kube_watch_cache(c->watch[DC_WATCH_UPLOADS]),
        .snapshots = dc_kube_watch_cache(c->watch[DC_WATCH_SNAPSHOTS]),
        .contents = dc_kube_watch_cache(c->watch[DC_WATCH_CONTENTS]),
        .snapshot_classes = dc_kube_watch_cache(c->watch[DC_WATCH_SNAPSHOT_CLASSES]),
        .grants = dc_kube_watch_cache(c->watch[DC_WATCH_GRANTS]),
        .datavolumes = dc_kube_watch_cache(c->watch[DC_WATCH_DATAVOLUMES]),
        .policies = dc_kube_watch_cache(c->watch[DC_WATCH_POLICIES]),
        .policy_bindings = dc_kube_watch_cache(c->watch[DC_WATCH_BINDINGS]),
        .cdi_configs = dc_kube_watch_cache(c->watch[DC_WATCH_CDI_CONFIGS]),
        .attachments = dc_kube_watch_cache(c->watch[DC_WATCH_ATTACHMENTS]),
        .nodes = dc_kube_watch_cache(c->watch[DC_WATCH_NODES]),
        .csinodes = dc_kube_watch_cache(c->watch[DC_WATCH_CSINODES]),
        .pods = dc_kube_watch_cache(c->watch[DC_WATCH_PODS]),
        .users = dc_kube_watch_cache(c->watch[DC_WATCH_USERS]),
        .workers = dc_kube_watch_cache(c->watch[DC_WATCH_WORKERS]),
        .templates = dc_kube_watch_cache(c->watch[DC_WATCH_TEMPLATES]),
    };
}

int dc_control_watch(struct dc_control *c, struct dc_err *err)
{
    for (size_t i = 0; i < DC_WATCHES; i++) {
        const struct watched *w = &table[i];
        const struct dc_kube_watch_spec spec = {
            .kind = w->kind,
            .ns = w->where == SYSTEM   ? c->config->ns
                  : w->where == HIDDEN ? c->config->volumes_ns
                                       : NULL,
            .field_selector = w->fields,
            .label_selector = w->labels,
            .trim = w->trim,
            /* Who uninstalls may have deleted the kinds before. */
            .optional = w->optional || c->config->release,
            .packed = w->many ? DC_WATCH_WARM : 0,
        };
        const struct dc_kube_watch_events events = {
            .changed = w->changed,
            .synced = i < DC_WATCHES_NEEDED ? on_synced : NULL,
            .trouble = on_trouble,
            .gone_back = on_gone_back,
            .arg = c,
        };

        if (dc_shared_watch_start(&c->runtime->watches, &spec, &events, &c->watch[i], err) != 0)
            return -1;
    }
    name_caches(c);
    return 0;
}

void dc_control_unwatch(struct dc_control *c)
{
    for (size_t i = 0; i < DC_WATCHES; i++) {
        dc_shared_watch_stop(&c->runtime->watches, c->watch[i], c);
        c->watch[i] = NULL;
    }
}
