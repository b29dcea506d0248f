// SPDX-License-Identifier: Apache-2.0
/* exports/coverage_metrics.c - reports the last backup and drill of every PVC as metrics. */
#include "exports/coverage_metrics.h"

#include "schedules/backup_coverage.h"

#define CLAIMS_MAX 20000
/* An update parses every cached PVC, so 10,000 PVCs are measured only every two minutes. */
#define VALID_MS_PER_CLAIM 12

static const struct dc_metric backups = {
    .name = "decant_pvc_last_backup_timestamp_seconds",
    .help = "When the last usable backup of a PVC was stored; 0: never.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "persistentvolumeclaim", "state"},
    .series_max = CLAIMS_MAX,
};

static const struct dc_metric captures = {
    .name = "decant_pvc_last_capture_timestamp_seconds",
    .help = "When the data of the last usable backup of a PVC was captured.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "persistentvolumeclaim", "state"},
    .series_max = CLAIMS_MAX,
};

static const struct dc_metric drills = {
    .name = "decant_pvc_last_drill_timestamp_seconds",
    .help = "When a drill of the schedule that backs up a PVC last succeeded.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "persistentvolumeclaim", "state"},
    .series_max = CLAIMS_MAX,
};

struct measurement {
    struct dc_coverage_metrics *metrics;
    struct dc_view *view;
    json_t *index;
    int64_t now_s;
};

int dc_coverage_metrics_init(struct dc_coverage_metrics *m, struct dc_metrics *all,
                             struct dc_err *err)
{
    if (dc_metrics_add(all, &backups, &m->backups, err) != 0 ||
        dc_metrics_add(all, &captures, &m->captures, err) != 0)
        return -1;
    return dc_metrics_add(all, &drills, &m->drills, err);
}

static void index_export(void *arg, const json_t *export)
{
    struct measurement *m = arg;
    /* Use a separate view, so that each parsed WorkloadSnapshot is freed right after use. */
    DC_AUTO(dc_view_close) struct dc_view v = dc_view_open(m->view->caches, m->view->config);
    const json_t *source = dc_view_get(&v, DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(export),
                                       dc_json_str(export, "spec.source.name"));

    dc_index_backups(m->index, export, source);
}

static void measure_claim(void *arg, const json_t *claim)
{
    const struct measurement *m = arg;
    const struct dc_coverage c = dc_judge_coverage(m->index, claim, m->now_s);
    const char *ns = dc_namespace(claim), *name = dc_name(claim),
               *state = dc_coverage_name(c.state);

    m->metrics->valid_until_ms += VALID_MS_PER_CLAIM;
    if (!dc_claim_needs_backup(claim))
        return;
    dc_series_set(dc_series_of(m->metrics->backups, ns, name, state), (uint64_t)c.backup_s);
    if (c.capture_s > 0)
        dc_series_set(dc_series_of(m->metrics->captures, ns, name, state),
                      (uint64_t)c.capture_s);
    if (c.drill_s > 0)
        dc_series_set(dc_series_of(m->metrics->drills, ns, name, state), (uint64_t)c.drill_s);
}

void dc_measure_coverage(struct dc_coverage_metrics *m, struct dc_work *work)
{
    DC_AUTO(dc_view_close) struct dc_view v = dc_work_view(work);
    dc_autojson json_t *index = json_object();
    struct measurement measurement = {
        .metrics = m, .view = &v, .index = index, .now_s = v.wall_ms / 1000};

    if (dc_work_is_active(work) && v.now_ms < m->valid_until_ms)
        return;
    dc_family_clear(m->backups);
    dc_family_clear(m->captures);
    dc_family_clear(m->drills);
    m->valid_until_ms = v.now_ms;
    if (!dc_work_is_active(work))
        return;
    dc_view_each(&v, DC_KUBE_VOLUMEEXPORT, index_export, &measurement);
    dc_view_each(&v, DC_KUBE_PVC, measure_claim, &measurement);
}
