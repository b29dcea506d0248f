// SPDX-License-Identifier: Apache-2.0
/*
 * restores/kept_volume_reports.c - lists a namespace's kept PVs and their quota usage
 * in annotations of the Namespace, and counts them in metrics.
 *
 * The roles view and edit can read their own Namespace but not change it, and no quota can keep
 * an annotation from being written. The permission to write it is installed with restores.
 */
#include "restores/kept_volume_reports.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/kept_inventory.h"
#include "runtime/storage/storage_class.h"
#include "shared/volumes/quota.h"

/* A record has under 700 bytes, and all annotations of an object may have 256 KiB. */
#define RECORDS_MAX    200
#define NAMESPACES_MAX 20000

struct kept_report_context {
    struct dc_work *work;
    struct dc_family *counts, *sizes;
};

struct kept_report_state {
    char ns[64];
    uint64_t count, bytes;
};

/* Returns the annotation's value, which the caller frees. */
static char *format_report(const json_t *records, const struct kept_report_state *s)
{
    dc_autojson json_t *report = json_pack("{sI sI s[]}", "count", (json_int_t)s->count,
                                           "bytes", (json_int_t)s->bytes, "volumes");

    for (size_t i = 0; i < DC_MIN(s->count, (uint64_t)RECORDS_MAX); i++)
        (void)json_array_append(json_object_get(report, "volumes"), json_array_get(records, i));
    return json_dumps(report, JSON_COMPACT);
}

/* Returns the value of DC_ANNOTATION_KEPT_USAGE, or "" for none. */
static char *format_usage(struct dc_view *view, const char *ns)
{
    const json_t *volumes = dc_list_charged_volumes(view, ns), *volume;
    dc_autojson json_t *claims = json_array();
    size_t i;

    json_array_foreach (volumes, i, volume)
        if (dc_json_text_is(volume, "status.phase", "Released"))
            (void)json_array_append_new(claims, dc_describe_as_claim(volume));
    return dc_format_quota_usage(claims);
}

static bool is_published(const json_t *ns, const char *key, const char *value)
{
    return value ? dc_annotation_equals(ns, key, value) : !dc_json_annotation(ns, key);
}

static void reconcile_namespace(struct dc_view *view, const json_t *ns, void *state,
                                struct dc_outcome *out)
{
    const json_t *records = dc_list_kept_volumes(view, dc_name(ns));
    struct kept_report_state *s = state;

    (void)snprintf(s->ns, sizeof s->ns, "%s", dc_name(ns));
    s->count = json_array_size(records);
    s->bytes = dc_sum_kept_bytes(records);
    out->finished = true;
    /* Users have no access to the namespace of the temporary PVCs. */
    if (dc_json_is_deleting(ns) || strcmp(s->ns, view->config->volumes_ns) == 0)
        return;
    dc_autofree char *report = s->count > 0 ? format_report(records, s) : NULL;
    dc_autofree char *text = format_usage(view, s->ns);
    const char *usage = text[0] ? text : NULL;

    if (!is_published(ns, DC_ANNOTATION_KEPT_VOLUMES, report) ||
        !is_published(ns, DC_ANNOTATION_KEPT_USAGE, usage))
        dc_merge(out, DC_KUBE_NAMESPACE, ns,
                 json_pack("{s{s{ss? ss?}}}", "metadata", "annotations",
                           DC_ANNOTATION_KEPT_VOLUMES, report, DC_ANNOTATION_KEPT_USAGE,
                           usage));
}

static const struct dc_reconciler namespaces = {
    .kind = DC_KUBE_NAMESPACE,
    .log_key = "namespace",
    .state_size = sizeof(struct kept_report_state),
    .reconcile = reconcile_namespace,
};

static int open_context(void *context, struct dc_work *work, const void *settings,
                        struct dc_err *err)
{
    static const struct dc_metric counts = {
        .name = "decant_namespace_kept_volumes",
        .help = "Released PVs that Decant keeps for a namespace.",
        .kind = DC_METRIC_GAUGE,
        .labels = {"namespace"},
        .series_max = NAMESPACES_MAX,
    };
    static const struct dc_metric sizes = {
        .name = "decant_namespace_kept_bytes",
        .help = "Total capacity of the released PVs that Decant keeps for a namespace.",
        .kind = DC_METRIC_GAUGE,
        .labels = {"namespace"},
        .series_max = NAMESPACES_MAX,
    };
    struct dc_metrics *all = dc_work_runtime(work)->metrics->all;
    struct kept_report_context *c = context;

    (void)settings;
    c->work = work;
    if (dc_metrics_add(all, &counts, &c->counts, err) != 0)
        return -1;
    return dc_metrics_add(all, &sizes, &c->sizes, err);
}

static void measure_namespaces(void *context)
{
    const struct kept_report_context *c = context;

    dc_family_clear(c->counts);
    dc_family_clear(c->sizes);
    for (const struct kept_report_state *s = NULL;
         (s = dc_work_next(c->work, &namespaces, s));) {
        if (s->count == 0)
            continue;
        dc_series_set(dc_series_of(c->counts, s->ns), s->count);
        dc_series_set(dc_series_of(c->sizes, s->ns), s->bytes);
    }
}

static const struct dc_reconciler *const reconcilers[] = {&namespaces};
static const struct dc_watch watches[] = {{.kind = DC_KUBE_PV}};
static const enum dc_kube_kind kinds[] = {DC_KUBE_WORKLOADRESTORE};

const struct dc_controller dc_kept_volumes_controller = {
    .name = "keptvolumes",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_WORKLOADRESTORE,
    .reconcilers = reconcilers,
    .n_reconcilers = DC_LEN(reconcilers),
    .watches = watches,
    .n_watches = DC_LEN(watches),
    .context_size = sizeof(struct kept_report_context),
    .open = open_context,
    .measure = measure_namespaces,
};
