// SPDX-License-Identifier: Apache-2.0
/* datasources/apply.c - see apply.h. */
#include "datasources/apply.h"

#include "base/clock.h"
#include "datasources/objects.h"
#include "decant/log.h"
#include "kube/patch.h"

/* For the watch to show what was written: longer than any is behind that works. */
#define AWAIT_MS 1000

static void retry_later(struct dc_ds_entry *e, const struct dc_err *err)
{
    dc_log_err(DC_LOG_WARN, "datasources", "a DataSource is tried again later", err,
               (const struct dc_field[]){{"datasource", e->base.uid}, {NULL, NULL}});
    dc_queue_failed(&e->control->work.queue, &e->base.item, dc_clock_ms(),
                    (uint8_t)dc_clock_ns());
}

static void on_done(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ds_entry *e = arg;

    e->base.call = NULL;
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND ||
        reply->answer == DC_KUBE_CONFLICT)
        dc_queue_done(&e->control->work.queue, &e->base.item, AWAIT_MS, dc_clock_ms());
    else
        retry_later(e, &reply->err);
}

static void start_patch(struct dc_ds_entry *e, const json_t *datasource,
                        const char *subresource, enum dc_kube_verb verb, const json_t *body)
{
    const struct dc_kube_request request = {
        .verb = verb,
        .ref = {DC_KUBE_DATASOURCE, dc_json_str(datasource, "metadata.namespace"),
                dc_json_str(datasource, "metadata.name"), subresource},
        .body = body,
    };
    struct dc_err err = {0};

    if (!body)
        (void)dc_fail(&err, DC_NO_MEMORY, 0, "DataSource %s", e->base.uid);
    if (!body ||
        dc_kube_start(e->control->runtime->kube, &request, on_done, e, &e->base.call, &err))
        retry_later(e, &err);
}

/* As a whole: what it has no longer has to go. */
static void write_status(struct dc_ds_entry *e, const json_t *datasource, json_t *status)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
    struct dc_err ignored = {0};
    dc_autojson json_t *body = NULL;

    dc_kube_patch_test_identity(&p, datasource, false);
    dc_kube_patch_add(&p, status, "status");
    (void)dc_kube_patch_take(&p, &body, &ignored);
    start_patch(e, datasource, "status", DC_KUBE_JSON_PATCH, body);
}

bool dc_ds_apply(struct dc_ds_entry *e, const json_t *datasource,
                 const struct dc_ds_observation *s, const struct dc_ds_plan *plan)
{
    const json_t *previous = json_object_get(datasource, "status");
    char now[DC_RFC3339_SIZE];

    dc_clock_rfc3339(dc_clock_wall_ms(), false, now);
    dc_autojson json_t *status = dc_ds_status_make(plan, previous, now);
    if (!status || !json_equal(status, previous)) {
        write_status(e, datasource, dc_steal(status));
        return true;
    }
    dc_autojson json_t *labels = dc_ds_labels_make(datasource, s->origin);
    if (!labels)
        return false;
    /* The UID holds the patch back from another DataSource of that name. */
    dc_autojson json_t *body =
        json_pack("{s{ss sO}}", "metadata", "uid", e->base.uid, "labels", labels);
    start_patch(e, datasource, NULL, DC_KUBE_MERGE_PATCH, body);
    return true;
}
