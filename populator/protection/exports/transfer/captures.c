// SPDX-License-Identifier: Apache-2.0
/* exports/transfer/captures.c - queries the changed blocks, and builds the messages. */
#include "exports/transfer/captures.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "runtime/process/runtime.h"

/* Each query has a thread, and makes the storage work. The limit is for all exports. */
#define MAX_QUERIES      16
#define QUEUE_POLL_MS    1000
#define QUERY_TIMEOUT_MS 600000

/*
 * An upload that could begin waits this long for its query. The part that grows with the volume
 * is about a tenth of the time for reading all of it at 400 MiB/s.
 */
#define MIN_WAIT_S       10
#define MAX_WAIT_S       300
#define BYTES_PER_WAIT_S (INT64_C(4) << 30)

/* --- Queries --- */

static void settle_capture(struct dc_ex_capture *c, const char *obstacle)
{
    if (obstacle)
        (void)snprintf(c->obstacle, sizeof c->obstacle, "%.383s", obstacle);
    if (c->query)
        c->owner->context->n_delta_queries--;
    dc_delta_query_free(dc_steal(c->query));
    json_decref(dc_steal(c->request));
    c->state = DC_EX_CAPTURE_SETTLED;
}

static void end_query(void *arg, struct dc_block_map *map, const struct dc_err *err)
{
    struct dc_ex_capture *c = arg;

    if (map) {
        c->changes = *map;
        *map = (struct dc_block_map){0};
    }
    settle_capture(c, map ? NULL : err->msg);
    dc_wake(c->owner->context->work, &dc_ex_push_reconciler, c->owner->key);
}

static void start_query(struct dc_ex_capture *c)
{
    const struct dc_runtime *rt = dc_work_runtime(c->owner->context->work);
    const struct dc_delta_request request = {.driver = c->driver,
                                             .account_ns = rt->config->ns,
                                             .ns = dc_json_str(c->request, "ns"),
                                             .target_name = dc_json_str(c->request, "target"),
                                             .base_handle = dc_json_str(c->request, "base"),
                                             .capacity_bytes = dc_json_int(c->request, "size"),
                                             .timeout_ms = QUERY_TIMEOUT_MS};
    struct dc_err err = {0};

    if (dc_delta_query_start(rt->loop, rt->kube, &request, end_query, c, &c->query, &err) !=
        0) {
        end_query(c, NULL, &err);
        return;
    }
    c->owner->context->n_delta_queries++;
    c->state = DC_EX_CAPTURE_ASKING;
}

void dc_ex_start_delta_queries(struct dc_ex_context *context, const char *key,
                               struct dc_ex_captures *captures)
{
    captures->context = context;
    captures->key = key;
    for (unsigned i = 0; i < captures->n && context->n_delta_queries < MAX_QUERIES; i++)
        if (captures->all[i].state == DC_EX_CAPTURE_WANTED)
            start_query(&captures->all[i]);
}

void dc_ex_captures_done(struct dc_ex_captures *captures)
{
    for (unsigned i = 0; i < captures->n; i++) {
        settle_capture(&captures->all[i], NULL);
        dc_block_map_done(&captures->all[i].changes);
        json_decref(captures->all[i].reads);
    }
    free(dc_steal(captures->all));
    captures->n = 0;
}

/* --- Reconciles --- */

static struct dc_ex_capture_facts observe_facts(const struct dc_ex_export *x,
                                                const struct dc_ex_volume *volume)
{
    const struct dc_ex_capture_facts f =
        dc_ex_observe_capture(x->view, x->object, x->snapshot, volume->name, volume->claim);

    if (!volume->memory->has_had_user)
        return f;
    /* Later backups must not take what the pod has written for the snapshot's data. */
    return (struct dc_ex_capture_facts){
        .obstacle = f.base_handle ? "a pod has used the temporary PVC" : f.obstacle};
}

static bool is_same_origin(const struct dc_ex_origin *a, const struct dc_ex_origin *b)
{
    return strcmp(a->source_id, b->source_id) == 0 &&
           strcmp(a->snapshot_id, b->snapshot_id) == 0 && a->time_s == b->time_s;
}

static void observe_capture(const struct dc_ex_export *x, const struct dc_ex_volume *volume,
                            struct dc_ex_capture *c)
{
    const struct dc_ex_capture_facts f = observe_facts(x, volume);

    /* A new attempt may read other data, even if the new origin is unknown. */
    if (c->state != DC_EX_CAPTURE_OPEN) {
        if (is_same_origin(&f.origin, &c->origin))
            return;
        settle_capture(c, NULL);
        dc_block_map_done(&c->changes);
        c->wait_until_s = 0;
        c->state = DC_EX_CAPTURE_OPEN;
    }
    c->origin = f.origin;
    /* A running upload may still find a hidden change after its snapshot is gone. */
    if (f.driver)
        (void)snprintf(c->driver, sizeof c->driver, "%s", f.driver);
    (void)snprintf(c->obstacle, sizeof c->obstacle, "%s", f.obstacle ? f.obstacle : "");
    if (!f.base_handle)
        return;
    /* After a controller restart, a job may be running. Its polls must not be postponed. */
    if (volume->observed.node[0]) {
        settle_capture(c, "the upload began before the CSI driver could be asked");
        return;
    }
    memcpy(c->base_snapshot_id, f.base_snapshot_id, sizeof c->base_snapshot_id);
    c->request = dc_xcheck(json_pack("{ss ss ss sI}", "ns", dc_namespace(x->object), "target",
                                     f.target_name, "base", f.base_handle, "size",
                                     (json_int_t)f.capacity_bytes));
    c->state = DC_EX_CAPTURE_WANTED;
}

static void postpone_upload(struct dc_ex_volume *volume, struct dc_ex_capture *c)
{
    const struct dc_ex_observed *o = &volume->observed;
    struct dc_ex_plan *plan = &volume->plan;
    const int64_t wait_s =
        DC_MIN(MIN_WAIT_S + dc_json_int(c->request, "size") / BYTES_PER_WAIT_S, MAX_WAIT_S);

    /* The second case is a clock that was set back. */
    if (c->wait_until_s == 0 || c->wait_until_s > o->now_s + wait_s)
        c->wait_until_s = o->now_s + wait_s;
    if (o->now_s >= c->wait_until_s) {
        settle_capture(c, "the CSI driver did not report the changed blocks in time");
        return;
    }
    dc_ex_plan_report(plan, DC_EX_RUNNING, "Pushing",
                      "waiting for the CSI driver to report the changed blocks");
    plan->action = DC_EX_NO_ACTION;
    plan->unknown = false;
    plan->node = o->node;
    plan->generation = o->generation;
    plan->wake_s = c->wait_until_s;
}

void dc_ex_prepare_captures(struct dc_ex_export *x, struct dc_ex_captures *captures,
                            struct dc_outcome *out)
{
    if (captures->n != x->n) {
        dc_ex_captures_done(captures);
        captures->all = dc_xcalloc(x->n, sizeof *captures->all);
        captures->n = x->n;
    }
    for (unsigned i = 0; i < x->n; i++) {
        struct dc_ex_volume *volume = &x->volumes[i];
        struct dc_ex_capture *c = &captures->all[i];

        c->owner = captures;
        if (volume->observed.stored_s > 0 || volume->observed.is_skipped) {
            settle_capture(c, NULL);
            dc_block_map_done(&c->changes);
        } else if (volume->claim) {
            observe_capture(x, volume, c);
        }
        if (c->request && volume->plan.action == DC_EX_START)
            postpone_upload(volume, c);
        if (c->state == DC_EX_CAPTURE_WANTED)
            dc_wake_in(out, QUEUE_POLL_MS);
    }
}

Decant__V1alpha1__VolumeCapture *dc_ex_seal_capture(struct dc_ex_capture *capture,
                                                    struct dc_ex_capture_message *ret)
{
    *ret = (struct dc_ex_capture_message){DECANT__V1ALPHA1__VOLUME_CAPTURE__INIT,
                                          DECANT__V1ALPHA1__CHANGED_BLOCKS__INIT};
    settle_capture(capture, NULL);
    ret->capture.source_id = capture->origin.source_id;
    ret->capture.snapshot_id = capture->origin.snapshot_id;
    ret->capture.time = capture->origin.time_s;
    ret->capture.changes = capture->changes.bits ? &ret->changes : NULL;
    ret->changes.base_snapshot_id = capture->base_snapshot_id;
    ret->changes.capacity_bytes = capture->changes.capacity_bytes;
    ret->changes.unit_bytes = capture->changes.unit_bytes;
    ret->changes.bitmap =
        (ProtobufCBinaryData){capture->changes.n_bytes, capture->changes.bits};
    return capture->origin.source_id[0] ? &ret->capture : NULL;
}
