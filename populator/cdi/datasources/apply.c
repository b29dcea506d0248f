// SPDX-License-Identifier: Apache-2.0
/* datasources/apply.c - see apply.h. */
#include "datasources/apply.h"

#include "base/clock.h"
#include "datasources/objects.h"
#include "decant/log.h"
#include "kube/patch.h"

static void retry_later(struct dc_ds_entry *e, const struct dc_err *err)
{
    dc_log_err(DC_LOG_WARN, "datasources", "a DataSource is tried again later", err,
               (const struct dc_field[]){{"datasource", e->base.uid}, {NULL, NULL}});
    dc_work_loop_retry(&e->control->work, &e->base.item);
}

static void on_done(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ds_entry *e = arg;

    e->base.call = NULL;
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND ||
        reply->answer == DC_KUBE_CONFLICT)
        dc_work_loop_await(&e->control->work, &e->base.item);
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

bool dc_ds_apply(struct dc_ds_entry *e, const json_t *datasource,
                 const struct dc_ds_observation *s, const struct dc_ds_plan *plan)
{
    const json_t *previous = json_object_get(datasource, "status");
    char now[DC_RFC3339_SIZE];

    dc_clock_rfc3339(dc_clock_wall_ms(), false, now);
    dc_autojson json_t *status = dc_ds_status_make(plan, previous, now);
    if (!status || !json_equal(status, previous)) {
        dc_autojson json_t *patch = dc_kube_patch_whole_status(datasource, status);

        start_patch(e, datasource, "status", DC_KUBE_JSON_PATCH, patch);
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
