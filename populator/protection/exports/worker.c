// SPDX-License-Identifier: Apache-2.0
/* exports/worker.c - see worker.h. */
#include "exports/worker.h"

#include <stdio.h>
#include <string.h>

#include "agents/copy_source.h"
#include "agents/worker.h"
#include "base/clock.h"
#include "base/num.h"
#include "exports/observe_worker.h"
#include "exports/retry.h"
#include "plan/known_drivers.h"
#include "plan/plan.h"
#include "runtime/cert_secrets.h"

/* --- Creating --- */

static void create_object(struct dc_ex_entry *e, enum dc_kube_kind kind, const json_t *body,
                          dc_kube_done_fn *done)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_CREATE,
        .ref = {kind, dc_json_str(body, "metadata.namespace"), NULL, NULL},
        .body = body};

    dc_ex_start_request(e, &request, done);
}

static bool is_created(struct dc_ex_entry *e, const struct dc_kube_reply *reply)
{
    e->call = NULL;
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_EXISTS)
        return true;
    dc_ex_fail_step(e, "WorkerRefused", reply->err.msg);
    return false;
}

static void on_created(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ex_entry *e = arg;

    if (is_created(e, reply))
        dc_work_loop_await(&e->control->work, &e->item);
}

static void on_secret(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ex_entry *e = arg;

    dc_secret_wipe(reply->body);
    if (is_created(e, reply))
        create_object(e, DC_KUBE_POD, json_object_get(e->copy, "pod"), on_created);
}

/* The authority's key is in memory for as long as one signature takes. */
static void on_authority(void *arg, const struct dc_kube_reply *reply)
{
    DC_AUTO(dc_rotation_done) struct dc_rotation ca = {0};
    struct dc_ex_entry *e = arg;
    const struct dc_worker_spec spec = {.hidden = json_object_get(e->copy, "claim"),
                                        .generation = e->generation};
    dc_autojson json_t *secret = NULL;
    struct dc_err err = {0};

    if (!is_created(e, reply))
        return;
    dc_secret_read_ca(&ca, reply->body);
    dc_secret_wipe(reply->body);
    if (dc_worker_secret(&spec, &ca, e->control->context.certificate_s,
                         dc_clock_wall_ms() / 1000, &secret, &err) != 0) {
        dc_ex_fail_step(e, "WorkerRefused", err.msg);
        return;
    }
    create_object(e, DC_KUBE_SECRET, secret, on_secret);
    dc_secret_wipe(secret); /* it was sent as text */
}

/* A temporary volume may be written; a user's is, where its journal is not replayed otherwise. */
static bool needs_writable(const struct dc_ex_observation *s)
{
    return s->observed.snapshot[0] ||
           dc_driver_skips_journal(dc_json_text_or_empty(s->volume, "spec.csi.driver")) ||
           strcmp(s->observed.failure, dc_err_reason(DC_NOT_REPLAYED)) == 0;
}

static int create_pod(struct dc_ex_entry *e, const struct dc_ex_observation *s,
                      const char *claim, struct dc_err *err)
{
    const struct dc_ex_observed *o = &s->observed;
    const struct dc_kube_request request = {
        .verb = DC_KUBE_GET,
        .ref = {DC_KUBE_SECRET, e->control->context.ns, DC_CA_SECRET, NULL}};
    const struct dc_worker_spec spec = {
        .template = dc_worker_template(e->control->context.caches.templates),
        .hidden = s->worker.claim,
        .generation = o->node[0] ? o->generation : o->generation + 1,
        .copied = s->volume,
        .source_claim = claim,
        .replays = needs_writable(s),
        .exports = true,
        .for_people = true};
    json_t *pod = NULL;

    if (dc_worker_make(&spec, &pod, err) != 0)
        return -1;
    json_decref(e->copy);
    e->copy = json_pack("{so sO}", "pod", pod, "claim", s->worker.claim);
    if (!e->copy)
        return dc_fail(err, DC_NO_MEMORY, 0, "worker pod %s", s->id);
    e->generation = spec.generation;
    dc_ex_memory_of(e)->silent_s = 0;
    dc_ex_start_request(e, &request, on_authority);
    return 0;
}

/* The cache may be behind our last patch. */
static void on_clone_written(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ex_entry *e = arg;

    e->call = NULL;
    if (reply->answer == DC_KUBE_CONFLICT || is_created(e, reply))
        dc_work_loop_await(&e->control->work, &e->item);
}

static void warn_of_shared_device(const struct dc_ex_entry *e,
                                  const struct dc_ex_observation *s)
{
    char text[DC_EX_TEXT_SIZE];
    struct dc_err ignored = {0};

    (void)snprintf(text, sizeof text, DC_PLAN_DEVICE_SHARED, s->observed.claim);
    (void)dc_kube_event(e->control->runtime->events, s->export, DC_KUBE_WARNING, "DeviceShared",
                        text, &ignored);
}

/* The pod; before it the clone that it reads, if there is to be one. */
static int create_reader(struct dc_ex_entry *e, const struct dc_ex_observation *s,
                         struct dc_err *err)
{
    const struct dc_device_clone_spec spec = dc_ex_device_clone(&e->control->context, s);
    enum dc_device_clone_step step = dc_device_clone_next(&spec);
    char name[DC_DEVICE_CLONE_NAME_SIZE];
    dc_autojson json_t *body = NULL;
    struct dc_kube_request request;

    if (step == DC_DEVICE_CLONE_WAIT) {
        dc_work_loop_await(&e->control->work, &e->item);
        return 0;
    }
    if (step == DC_DEVICE_CLONE_REFUSED)
        warn_of_shared_device(e, s);
    if (step != DC_DEVICE_CLONE_CREATE && step != DC_DEVICE_CLONE_BIND)
        return create_pod(e, s, dc_device_clone_choose(&spec, name), err);
    if (dc_device_clone_request(&spec, name, &body, &request, err) != 0)
        return -1;
    dc_ex_start_request(e, &request, on_clone_written);
    return 0;
}

static int create_next(struct dc_ex_entry *e, const struct dc_ex_observation *s,
                       struct dc_err *err)
{
    const struct dc_second_volume_spec spec = {s->volume, e->control->context.config.volumes_ns,
                                               s->id, DC_LABEL_EXPORT_UID, e->uid};
    dc_autojson json_t *body = NULL;

    if (s->worker.claim)
        return create_reader(e, s, err);
    if ((s->worker.volume ? dc_second_volume_make_claim(&spec, &body, err)
                          : dc_second_volume_make(&spec, &body, err)) != 0)
        return -1;
    if (!dc_json_put(dc_json_at(body, "metadata.labels"), DC_LABEL_EXPORT_UID,
                     json_string(e->uid)))
        return dc_fail(err, DC_NO_MEMORY, 0, "hidden claim %s", s->id);
    create_object(e, s->worker.volume ? DC_KUBE_PVC : DC_KUBE_PV, body, on_created);
    return 0;
}

/* --- Deleting --- */

/* In the order in which they go. Kubernetes keeps a claim and a volume until nobody uses them. */
static const enum dc_kube_kind kinds[] = {DC_KUBE_POD, DC_KUBE_PVC, DC_KUBE_PV};

static void on_deleted(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ex_entry *e = arg;

    e->call = NULL;
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND ||
        reply->answer == DC_KUBE_CONFLICT) /* another one of that name by now */
        dc_work_loop_await(&e->control->work, &e->item);
    else
        dc_ex_retry_later(e, &reply->err);
}

/* False: it is gone, or going. */
static bool delete_object(struct dc_ex_entry *e, enum dc_kube_kind kind, const json_t *object)
{
    const struct dc_kube_request request = {.verb = DC_KUBE_DELETE,
                                            .ref = {kind,
                                                    dc_json_str(object, "metadata.namespace"),
                                                    dc_json_str(object, "metadata.name"), NULL},
                                            .uid = dc_json_str(object, "metadata.uid")};

    if (!object || dc_json_is_deleting(object))
        return false;
    dc_ex_start_request(e, &request, on_deleted);
    return true;
}

void dc_ex_apply_worker(struct dc_ex_entry *e, const struct dc_ex_observation *s,
                        const struct dc_ex_plan *plan)
{
    const json_t *const all[] = {s->worker.pod, s->worker.claim, s->worker.volume};
    const struct dc_ex_worker *w = &s->observed.worker;
    struct dc_err err = {0};

    if (plan->action == DC_EX_CREATE_WORKER) {
        if (create_next(e, s, &err) != 0)
            dc_ex_fail_step(e, "WorkerRefused", err.msg);
        return;
    }
    /* The next one may end in the same way: not at once. */
    if (plan->action == DC_EX_REPLACE_POD && w->state == DC_WORKER_ENDED)
        dc_ex_note_failure(dc_ex_memory_of(e), w->reason, w->message);
    for (size_t i = 0; i < DC_LEN(kinds) && !delete_object(e, kinds[i], all[i]); i++)
        continue;
}

/* Volumes with the label may be those of another installation. */
static bool is_of_export(const struct dc_ex_entry *e, const json_t *object)
{
    const char *uid = dc_json_label(object, DC_LABEL_EXPORT_UID);
    const char *ns = dc_json_str(object, "spec.claimRef.namespace");

    return uid && strcmp(uid, e->uid) == 0 &&
           (!ns || strcmp(ns, e->control->context.config.volumes_ns) == 0);
}

bool dc_ex_remove_leftover(struct dc_ex_entry *e)
{
    const struct dc_ex_context *c = &e->control->context;
    const struct dc_kube_cache *const caches[] = {c->caches.workers, c->worker_claims,
                                                  c->worker_volumes};

    for (size_t i = 0; i < DC_LEN(kinds); i++)
        for (void *it = dc_kube_cache_first(caches[i]); it;
             it = dc_kube_cache_next(caches[i], it)) {
            const json_t *object = dc_kube_cache_object(it);

            if (is_of_export(e, object) && delete_object(e, kinds[i], object))
                return true;
        }
    return false;
}
