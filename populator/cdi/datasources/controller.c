// SPDX-License-Identifier: Apache-2.0
/*
 * datasources/controller.c - sets each DataSource's status, and copies labels from its PVC or
 * snapshot.
 */
#include <string.h>

#include "base/num.h"
#include "datasources/datasources.h"
#include "datasources/follow.h"
#include "runtime/condition.h"
#include "runtime/names.h"
#include "runtime/process/runtime.h"

json_t *dc_ds_status_make(const struct dc_ds_plan *plan, const json_t *previous,
                          const char *now)
{
    json_t *source = dc_ds_make_source(&plan->origin);

    /* As in CDI, update the Ready condition's timestamp when the image changes. */
    if (plan->ready && !json_equal(source, json_object_get(previous, "source")))
        previous = NULL;
    return json_pack("{so s[o]}", "source", source, "conditions",
                     dc_condition_make("Ready", plan->ready, plan->reason, plan->message,
                                       json_object_get(previous, "conditions"), now));
}

bool dc_ds_is_propagated_label(const char *label)
{
    static const char domain[] = "kubevirt.io";
    const size_t length = strlen(domain), prefix = strcspn(label, "/");

    if (label[prefix] != '/' || prefix < length ||
        strncmp(label + prefix - length, domain, length) != 0)
        return false;
    return (prefix == length || label[prefix - length - 1] == '.') &&
           strcmp(label, DC_DS_LABEL_CRON) != 0 &&
           strncmp(label, DC_PREFIX, strlen(DC_PREFIX)) != 0;
}

json_t *dc_ds_labels_make(const json_t *datasource, const json_t *origin)
{
    dc_autojson json_t *missing = json_object();
    const char *label;
    json_t *value;

    json_object_foreach (dc_json_at(origin, "metadata.labels"), label, value) {
        const char *has = dc_json_label(datasource, label);

        if (dc_ds_is_propagated_label(label) &&
            (!has || strcmp(has, json_string_value(value)) != 0))
            (void)json_object_set(missing, label, value);
    }
    return json_object_size(missing) > 0 ? json_incref(missing) : NULL;
}

static void reconcile_datasource(struct dc_view *v, const json_t *datasource, void *state,
                                 struct dc_outcome *out)
{
    struct dc_runtime *const *runtime = v->context;
    struct dc_ds_observation s;
    struct dc_ds_plan plan;

    (void)state;
    if (dc_json_is_deleting(datasource))
        return;
    /* Dropping status.next would discard what the cache has prepared. */
    if (dc_json_label(datasource, DC_LABEL_SCHEDULE) &&
        dc_view_has_kind(v, DC_KUBE_WORKLOADSNAPSHOT) &&
        !dc_caches_are_synced(v->caches, DC_KUBE_WORKLOADSNAPSHOT)) {
        dc_wake_in(out, 1000);
        return;
    }
    dc_ds_observe(v, datasource, &s);
    dc_ds_plan_next(&s.observed, &plan);
    dc_set_status(out, dc_ds_status_make(&plan, json_object_get(datasource, "status"), v->now));
    dc_ds_follow_schedule(v, datasource, (*runtime)->prepared_versions, out);

    json_t *labels = out->n_requests == 0 ? dc_ds_labels_make(datasource, s.origin) : NULL;
    if (labels)
        dc_merge(out, DC_KUBE_DATASOURCE, datasource,
                 json_pack("{s{so}}", "metadata", "labels", labels));
}

static int open_context(void *context, struct dc_work *work, const void *settings,
                        struct dc_err *err)
{
    (void)settings;
    (void)err;
    *(struct dc_runtime **)context = dc_work_runtime(work);
    return 0;
}

static const struct dc_reconciler datasources = {
    .kind = DC_KUBE_DATASOURCE,
    .log_key = "datasource",
    .reconcile = reconcile_datasource,
};

static const struct dc_reconciler *const reconcilers[] = {&datasources};
static const struct dc_watch watches[] = {{.kind = DC_KUBE_PVC},
                                          {.kind = DC_KUBE_PV},
                                          {.kind = DC_KUBE_SNAPSHOT},
                                          {.kind = DC_KUBE_DATAVOLUME},
                                          {DC_KUBE_WORKLOADSNAPSHOT, .sync_optional = true}};
static const enum dc_kube_kind kinds[] = {DC_KUBE_DATASOURCE};

const struct dc_controller dc_datasources_controller = {
    .name = "datasources",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_DATASOURCE,
    .reconcilers = reconcilers,
    .n_reconcilers = DC_LEN(reconcilers),
    .watches = watches,
    .n_watches = DC_LEN(watches),
    .context_size = sizeof(struct dc_runtime *),
    .open = open_context,
};
