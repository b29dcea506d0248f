// SPDX-License-Identifier: Apache-2.0
/*
 * exports/delta_reports.c - queries the changes between two annotated VolumeSnapshots, and
 * annotates the later one with the result.
 *
 * Any user can set the annotation. Both snapshots must therefore be in the user's namespace and
 * bound to their contents, because the sidecar does not check who owns the base.
 */
#include "exports/delta_reports.h"

#include <stdlib.h>

#include "base/system/required_memory.h"
#include "exports/controller.h"
#include "exports/transfer/capture_facts.h"
#include "runtime/process/runtime.h"
#include "shared/snapshot_metadata/delta_query.h"
#include "shared/snapshot_metadata/delta_report.h"

#define QUERY_TIMEOUT_MS 120000
/* Each query has a thread, and makes the storage work. Further ones are retried. */
#define MAX_QUERIES 4

struct report_job {
    struct dc_side_job job;
    json_t *base, *target; /* The VolumeSnapshotContents. */
    struct dc_ex_context *context;
    struct dc_delta_query *query;
    char *report;
};

static void end_query(void *arg, struct dc_block_map *map, const struct dc_err *err)
{
    struct report_job *j = arg;

    j->report = dc_delta_report_format(map, err);
    dc_job_done(&j->job, NULL);
}

static int start_query(struct dc_side_job *job, void *context, struct dc_err *err)
{
    struct report_job *j = (struct report_job *)job;
    struct dc_ex_context *c = context;
    const struct dc_runtime *rt = dc_work_runtime(c->work);
    const struct dc_delta_request request = {
        .driver = dc_json_text_or_empty(j->target, "spec.driver"),
        .account_ns = rt->config->ns,
        .ns = dc_json_text_or_empty(j->target, "spec.volumeSnapshotRef.namespace"),
        .target_name = dc_json_text_or_empty(j->target, "spec.volumeSnapshotRef.name"),
        .base_handle = dc_json_str(j->base, "status.snapshotHandle"),
        .capacity_bytes = dc_json_int(j->target, "status.restoreSize"),
        .timeout_ms = QUERY_TIMEOUT_MS};

    if (c->n_delta_reports == MAX_QUERIES)
        return dc_fail(err, DC_BUSY, 0, "%d other snapshots are being compared", MAX_QUERIES);
    j->context = c;
    c->n_delta_reports++;
    return dc_delta_query_start(rt->loop, rt->kube, &request, end_query, j, &j->query, err);
}

static void clear_job(struct dc_side_job *job)
{
    struct report_job *j = (struct report_job *)job;

    if (j->context)
        j->context->n_delta_reports--;
    dc_delta_query_free(j->query);
    json_decref(j->base);
    json_decref(j->target);
    free(j->report);
}

static bool awaits_report(const struct dc_runtime_config *config, const json_t *snapshot)
{
    (void)config;
    return dc_json_annotation(snapshot, DC_ANNOTATION_CHANGES_SINCE) &&
           !dc_json_annotation(snapshot, DC_ANNOTATION_CHANGES) &&
           !dc_json_is_deleting(snapshot);
}

static void reconcile_request(struct dc_view *v, const json_t *snapshot, void *state,
                              struct dc_outcome *out)
{
    (void)state;
    if (v->job) {
        dc_merge(out, DC_KUBE_SNAPSHOT, snapshot,
                 json_pack("{s{s{ss}}}", "metadata", "annotations", DC_ANNOTATION_CHANGES,
                           ((const struct report_job *)v->job)->report));
        return;
    }
    const json_t *target = dc_ex_find_ready_content(v, snapshot);
    const json_t *base = dc_ex_find_ready_content(
        v, dc_view_get(v, DC_KUBE_SNAPSHOT, dc_namespace(snapshot),
                       dc_json_annotation(snapshot, DC_ANNOTATION_CHANGES_SINCE)));

    if (!target ||
        !dc_json_text_is(base, "spec.driver", dc_json_text_or_empty(target, "spec.driver")))
        return;
    struct report_job *j = dc_xmalloc(sizeof *j);

    *j = (struct report_job){
        .job = {.start = start_query, .clear = clear_job, .interruptible = true},
        .base = json_deep_copy(base),
        .target = json_deep_copy(target)};
    dc_start_job(out, &j->job);
}

const struct dc_reconciler dc_ex_delta_report_reconciler = {
    .kind = DC_KUBE_SNAPSHOT,
    .selects = awaits_report,
    .log_key = "snapshot",
    .reconcile = reconcile_request,
};
