// SPDX-License-Identifier: Apache-2.0
/* claims/apply_clone.c - hand a snapshot over, and take it back. */
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/json.h"
#include "claims/apply.h"
#include "claims/clone.h"

#define MEMBERS_BYTES (DC_CLONE_MEMBERS_MAX * (DC_UID_SIZE + 1))

/* --- Hand over --- */

/* U, and all the others that wait for a snapshot of the same, and ask as much of it. */
static bool gather_waiting(const struct dc_action_run *run, const char *name,
                           struct dc_buf *ret)
{
    const struct dc_entry *me = run->entry;
    uint64_t now_ms = dc_clock_ms();
    unsigned n = 1;

    (void)dc_buf_adds(ret, me->uid); /* a failure sticks */
    for (struct dc_entry *e = dc_entry_first(&run->control->entries); e; e = dc_entry_next(e)) {
        if (e == me || e->shared_snapshot[0] || !e->origin[0] ||
            strcmp(e->origin, me->origin) != 0 || e->at_rest != me->at_rest)
            continue;
        if (n++ == DC_CLONE_MEMBERS_MAX)
            break;
        (void)dc_buf_adds(ret, " ");
        (void)dc_buf_adds(ret, e->uid);
        (void)snprintf(e->shared_snapshot, sizeof e->shared_snapshot, "%s", name);
        e->shared_ms = now_ms;
    }
    return !ret->failed;
}

static void create_object(struct dc_action_run *run, enum dc_kube_kind kind, const json_t *body,
                          dc_kube_done_fn *done)
{
    const char *ns = kind == DC_KUBE_SNAPSHOT ? run->control->config->volumes_ns : NULL;
    const struct dc_kube_request request = {
        .verb = DC_KUBE_CREATE, .ref = {.kind = kind, .ns = ns}, .body = body};

    dc_run_send(run, 0, &request, done);
}

/* Of a claim: the content, now that the snapshot's UID is known. */
static void make_content(struct dc_action_run *run, const json_t *snapshot)
{
    dc_autojson json_t *content = json_incref(run->body);
    char name[DC_CONTENT_NAME_SIZE];
    const char *uid = dc_json_text_or_empty(snapshot, "metadata.uid");

    dc_shared_snapshot_content_name("", uid, name);
    if (json_object_set_new(json_object_get(content, "metadata"), "name", json_string(name)) !=
            0 ||
        json_object_set_new(dc_json_at(content, "spec.volumeSnapshotRef"), "uid",
                            json_string(uid)) != 0) {
        struct dc_err err = {0};

        (void)dc_fail(&err, DC_NO_MEMORY, 0, "content of a snapshot");
        dc_run_fail(run, &err);
        return;
    }
    create_object(run, DC_KUBE_SNAPSHOTCONTENT, content, dc_run_on_made);
}

static void on_existing(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_action_run *run = arg;

    run->call[0] = NULL;
    if (reply->answer == DC_KUBE_DONE)
        make_content(run, reply->body);
    else
        dc_run_fail(run, &reply->err);
}

static void on_first(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_action_run *run = arg;
    bool there = reply->answer == DC_KUBE_EXISTS;

    run->call[0] = NULL;
    if (reply->answer != DC_KUBE_DONE && !there) {
        dc_run_fail(run, &reply->err);
        return;
    }
    if (run->second == DC_KUBE_SNAPSHOT) {
        create_object(run, DC_KUBE_SNAPSHOT, run->body, dc_run_on_made);
        return;
    }
    if (!there) {
        make_content(run, reply->body);
        return;
    }
    const struct dc_kube_request request = {
        .verb = DC_KUBE_GET,
        .ref = {DC_KUBE_SNAPSHOT, run->control->config->volumes_ns, run->node, NULL}};
    dc_run_send(run, 0, &request, on_existing);
}

/* First and second object: which is which, see clone.h. */
static int make_both(struct dc_action_run *run, const struct dc_shared_snapshot_spec *spec,
                     json_t **ret_first, struct dc_err *err)
{
    dc_autojson json_t *snapshot = NULL;
    dc_autojson json_t *content = NULL;

    if (dc_shared_snapshot_make(spec, &snapshot, err) != 0 ||
        dc_shared_snapshot_make_content(spec, spec->snapshot ? NULL : "", &content, err) != 0)
        return -1;
    run->second = spec->snapshot ? DC_KUBE_SNAPSHOT : DC_KUBE_SNAPSHOTCONTENT;
    *ret_first = spec->snapshot ? dc_steal(content) : dc_steal(snapshot);
    run->body = spec->snapshot ? dc_steal(snapshot) : dc_steal(content);
    return 0;
}

void dc_run_share_snapshot(struct dc_action_run *run, const struct dc_observation *s)
{
    const struct dc_obs_origin *o = &s->observed.origin;
    dc_autobuf struct dc_buf members = DC_BUF(MEMBERS_BYTES);
    struct dc_entry *e = run->entry;
    dc_autojson json_t *first = NULL;
    struct dc_err err = {0};

    if (!s->observed.shared_snapshot.exists &&
        !dc_shared_snapshot_is_named(e->shared_snapshot, o->uid))
        dc_shared_snapshot_name(e->uid, o->uid, e->shared_snapshot);
    if (!gather_waiting(run, e->shared_snapshot, &members)) {
        (void)dc_fail(&err, DC_NO_MEMORY, 0, "claims that share a snapshot");
        dc_run_fail(run, &err);
        return;
    }
    dc_autofree char *list = dc_buf_steal(&members);
    const char *named =
        o->snapshot ? dc_json_text_or_empty(s->origin_volume, "spec.volumeSnapshotClassName")
                    : o->snapshot_class;
    const json_t *class =
        named[0] ? dc_kube_cache_get(run->control->caches.snapshot_classes, NULL, named) : NULL;
    const struct dc_shared_snapshot_spec spec = {
        .volumes_ns = run->control->config->volumes_ns,
        .name = e->shared_snapshot,
        .members = list ? list : e->uid,
        .origin = s->origin,
        .origin_volume = s->origin_volume,
        .class = class,
        .node = dc_clone_node(&run->control->caches, s->origin_volume, o->snapshot),
        .snapshot = o->snapshot,
    };
    (void)snprintf(run->node, sizeof run->node, "%s", spec.name);
    if (make_both(run, &spec, &first, &err) != 0) {
        dc_run_fail(run, &err);
        return;
    }
    create_object(run, o->snapshot ? DC_KUBE_SNAPSHOTCONTENT : DC_KUBE_SNAPSHOT, first,
                  on_first);
}

/* --- Take back --- */

void dc_run_delete_snapshot(struct dc_action_run *run, const struct dc_observation *s)
{
    const json_t *object = s->snapshot ? s->snapshot : s->content;
    const struct dc_kube_request request = {
        .verb = DC_KUBE_DELETE,
        .ref = {s->snapshot ? DC_KUBE_SNAPSHOT : DC_KUBE_SNAPSHOTCONTENT,
                dc_json_str(object, "metadata.namespace"), dc_json_str(object, "metadata.name"),
                NULL},
        .uid = dc_json_str(object, "metadata.uid"),
    };

    dc_run_send(run, 0, &request, dc_run_on_dropped);
}
