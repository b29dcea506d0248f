// SPDX-License-Identifier: Apache-2.0
/*
 * cache/controller.c - the cache controller's options, metrics and reconciler. All cached
 * volumes are reconciled together, because they share limits.
 */
#include "cache/controller.h"

#include <stdio.h>

#include "cache/observe.h"
#include "cache/status.h"
#include "cache/versions.h"
#include "decant/log.h"
#include "runtime/process/metrics.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/destroy.h"
#include "shared/volumes/cache_pvc.h"
#include "shared/volumes/new_pv_binding.h"
#include "shared/volumes/node_selection.h"

/* --- Options and metrics --- */

#define OPTION(...) DC_OPTION(struct dc_cache_limits, __VA_ARGS__)

static const struct dc_opt options[] = {
    OPTION(cluster_bytes, SIZE, "cache-limit", "SIZE",
           "Limit on the total storage requested by the cached volumes and spares of all "
           "Imports. 0 disables the cache. Default: 500Gi.",
           .max = INT64_MAX),
    OPTION(namespace_bytes, SIZE, "cache-namespace-limit", "SIZE",
           "The same limit for the Imports of one namespace, whose ResourceQuota does not "
           "count these volumes. Default: 100Gi.",
           .max = INT64_MAX),
    OPTION(max_days, U64, "cache-max-days", "N",
           "Age at which a cached volume is deleted, so that the next PVC reads and verifies "
           "the source again. 0: never. Default: 30.",
           .max = 36500),
    OPTION(shared, LIST, "cache-shared-namespace", "NAME",
           "Namespace whose Imports share cached volumes and spares with those of the other "
           "namespaces listed here; * for all. Each PVC still checks the source with its own "
           "credentials. May be repeated. Default: none."),
    {0},
};

enum cache_metric { BYTES, LIMIT, VOLUMES, HITS, DELETIONS, FAMILIES };

static const struct dc_metric metrics[FAMILIES] = {
    [BYTES] = {.name = "decant_controller_cache_bytes",
               .help = "Storage used by cached volumes and spares.",
               .kind = DC_METRIC_GAUGE},
    [LIMIT] = {.name = "decant_controller_cache_limit_bytes",
               .help = "Storage limit of the cache.",
               .kind = DC_METRIC_GAUGE},
    [VOLUMES] = {.name = "decant_controller_cache_volumes",
                 .help = "Cached volumes and spares that are populated.",
                 .kind = DC_METRIC_GAUGE,
                 .labels = {"kind"}},
    [HITS] = {.name = "decant_controller_cache_hits_total",
              .help = "Volumes for users' PVCs that came from a cache.",
              .kind = DC_METRIC_COUNTER,
              .labels = {"kind"}},
    [DELETIONS] = {.name = "decant_controller_cache_deletions_total",
                   .help = "Cached volumes and spares that have left the cache.",
                   .kind = DC_METRIC_COUNTER,
                   .labels = {"reason"}},
};

struct cache {
    struct dc_cache_context shared; /* Must be the first member. */
    struct dc_work *work;
    struct dc_family *family[FAMILIES];
};

static int open_context(void *context, struct dc_work *work, const void *settings,
                        struct dc_err *err)
{
    struct cache *c = context;

    c->work = work;
    c->shared = (struct dc_cache_context){settings, json_object()};
    dc_work_runtime(work)->prepared_versions = json_object();
    if (dc_metrics_add_all(dc_work_runtime(work)->metrics->all, metrics, FAMILIES, c->family,
                           err) != 0)
        return -1;
    dc_series_set(dc_series_of(c->family[LIMIT]), c->shared.limits->cluster_bytes);
    (void)dc_series_of(c->family[HITS], "volume");
    (void)dc_series_of(c->family[HITS], "spare");
    (void)dc_series_of(c->family[DELETIONS], "evicted");
    (void)dc_series_of(c->family[VOLUMES], "volume");
    (void)dc_series_of(c->family[VOLUMES], "spare");
    return 0;
}

static void close_context(void *context)
{
    struct cache *c = context;

    json_decref(c->shared.refusals);
    json_decref(dc_steal(dc_work_runtime(c->work)->prepared_versions));
}

static void set_gauges(const struct cache *c, const struct dc_cache_world *w)
{
    uint64_t filled[2] = {0};

    for (size_t i = 0; i < w->n; i++)
        filled[w->items[i].spare] +=
            w->items[i].filled && !w->items[i].deleting && !w->items[i].given_up;
    dc_series_set(dc_series_of(c->family[BYTES]), dc_cache_usage(w));
    dc_series_set(dc_series_of(c->family[VOLUMES], "volume"), filled[false]);
    dc_series_set(dc_series_of(c->family[VOLUMES], "spare"), filled[true]);
}

/*
 * Count a cache hit when a temporary PVC is deleted, but only if the user's PVC is bound to its
 * volume. Failed attempts are deleted too.
 */
static void count_hit(void *context, const json_t *old, const json_t *now)
{
    const struct cache *c = context;

    if (now || !dc_json_label(old, DC_LABEL_CACHED_IN) || !dc_work_is_active(c->work))
        return;
    DC_AUTO(dc_view_close) struct dc_view view = dc_work_view(c->work);
    const char *ns = view.config->volumes_ns;
    const json_t *claim =
        dc_view_by_uid(&view, DC_KUBE_PVC, dc_json_label(old, DC_LABEL_CLAIM_UID));
    const char *spare = dc_json_annotation(old, DC_ANNOTATION_SPARE_VOLUME);

    if (dc_is_temporary_pvc(old, ns) && dc_cache_role_of(claim, ns) == DC_CACHE_USER &&
        dc_json_text_is(claim, "spec.volumeName",
                        spare ? spare : dc_json_text_or_empty(old, "spec.volumeName")))
        dc_series_add(dc_series_of(c->family[HITS], spare ? "spare" : "volume"), 1);
}

/* --- The reconciler --- */

#define REFUSAL_KEPT_MS 300000
#define SPARE_POLL_MS   1000

struct reconcile_state {
    const char *deletion_reason; /* Static reason for the last deletion, for the metric. */
    /* The cached PVC that was last requested, or for which a spare was. */
    char requested[256];
};

static void refuse_claim(const struct dc_view *view, const json_t *claim,
                         const struct dc_cache_plan *plan, struct dc_outcome *out)
{
    const struct dc_cache_limits *limits = dc_cache_limits_of(view);
    char message[256], needs[DC_SIZE_TEXT], limit[DC_SIZE_TEXT];

    (void)snprintf(message, sizeof message,
                   "there is not enough space for %s within the limit of %s for the %s (%s)",
                   dc_size_text(plan->item->bytes, needs),
                   dc_size_text(plan->namespace_limit_reached ? limits->namespace_bytes
                                                              : limits->cluster_bytes,
                                limit),
                   plan->namespace_limit_reached ? "namespace" : "cluster",
                   plan->namespace_limit_reached ? "--cache-namespace-limit" : "--cache-limit");
    dc_cache_mark_unusable(view, claim, "CacheFull", message, out);
}

/* Pause the creation of one cached volume or of its spares. Others are not affected. */
static void record_refusal(const struct dc_view *view, const char *cached, const char *why)
{
    const struct cache *c = view->context;

    (void)dc_json_put(c->shared.refusals, cached,
                      json_pack("{sI ss?}", "at", (json_int_t)view->wall_ms, "message", why));
    dc_wake_topic(c->work, DC_CACHE_REFUSALS);
}

static void delete_cache_claim(struct dc_view *view, const json_t *claim, bool maybe_used,
                               struct dc_outcome *out)
{
    const json_t *volume = dc_new_volume_find(view, claim);
    const bool is_ours = dc_json_text_is(claim, "metadata.namespace", view->config->volumes_ns);
    const struct dc_volume_facts facts = {
        .uid = dc_uid(volume),
        .holder = is_ours ? DC_HOLDER_DECANT : DC_HOLDER_OTHER,
        .history = maybe_used ? DC_HISTORY_MAYBE_USED : DC_HISTORY_UNUSED,
    };

    dc_destroy_claim(out, claim, volume, dc_judge_volume(&facts));
}

static void apply_plan(struct dc_view *view, const json_t *claim,
                       const struct dc_cache_plan *plan, struct dc_outcome *out)
{
    dc_wake_in(out, plan->wait_ms);
    if (!plan->item)
        return;
    switch (plan->step) {
    case DC_CACHE_IDLE:
    case DC_CACHE_ADD_VERSION:
        break;
    case DC_CACHE_DELETE:
        dc_log(DC_LOG_INFO, "control", "deleting a cached volume or spare",
               {"claim", dc_name(claim)}, {"ns", plan->item->ns}, {"reason", plan->why});
        if (plan->item->spare && plan->item->displaced)
            record_refusal(view, dc_cache_parent_of(claim),
                           dc_json_annotation(claim, DC_ANNOTATION_CACHE_MESSAGE));
        delete_cache_claim(view, claim, plan->item->maybe_used, out);
        break;
    case DC_CACHE_ADMIT:
        dc_cache_annotate_time(view, claim, DC_ANNOTATION_CACHE_ADMITTED, out);
        break;
    case DC_CACHE_REFUSE:
        refuse_claim(view, claim, plan, out);
        break;
    case DC_CACHE_RECORD_USE:
        dc_cache_record_use(view, claim, out);
        break;
    case DC_CACHE_ADD_SPARE:
        dc_spare_create(view, claim, dc_cache_find_source(view, claim), plan->number, out);
        break;
    }
}

static void record_create_response(struct dc_view *view, const struct reconcile_state *store)
{
    const struct cache *c = view->context;
    const struct dc_answer *a = view->answers;

    if (dc_is_refusal(view, a))
        record_refusal(view, store->requested, a->err.msg);
    else if (a->answer == DC_KUBE_DONE &&
             json_object_del(c->shared.refusals, store->requested) == 0)
        dc_wake_topic(c->work, DC_CACHE_REFUSALS);
}

/*
 * Expire old records of rejected spares. A cached volume that still needs one has retried by
 * then, which renews its record.
 */
static void expire_refusals(struct dc_view *view, struct dc_outcome *out)
{
    const struct cache *c = view->context;
    const char *name;
    json_t *refusal;
    void *next;

    json_object_foreach_safe (c->shared.refusals, next, name, refusal) {
        const int64_t left_ms = dc_json_int(refusal, "at") + REFUSAL_KEPT_MS - view->wall_ms;

        if (left_ms > 0) {
            dc_wake_in(out, (uint64_t)left_ms);
            continue;
        }
        (void)json_object_del(c->shared.refusals, name);
        dc_wake_topic(c->work, DC_CACHE_REFUSALS);
    }
}

/*
 * Flag the spares that the agents have not confirmed as unused, so that they are not deleted.
 * The populator queries the agents; see claims/handovers/used_spares.h.
 */
static void flag_possibly_used_spares(struct dc_view *view, struct dc_cache_observation *s,
                                      struct dc_outcome *out)
{
    const struct cache *c = view->context;
    const json_t *unused = dc_work_runtime(c->work)->unused_spares;

    for (size_t i = 0; i < s->n; i++) {
        const json_t *claim = json_array_get(s->claims, i);

        s->items[i].maybe_used = s->items[i].spare &&
                                 !json_is_true(json_object_get(unused, dc_uid(claim))) &&
                                 dc_new_volume_find(view, claim);
        if (s->items[i].maybe_used)
            dc_wake_in(out, SPARE_POLL_MS);
    }
}

/* Keep a failed version from being requested again as soon as its PVC has been deleted. */
static void record_failed_versions(const struct dc_view *view,
                                   const struct dc_cache_observation *s)
{
    for (size_t i = 0; i < s->n; i++) {
        const struct dc_cache_item *item = &s->items[i];
        const char *name = dc_name(json_array_get(s->claims, i));

        if (item->is_published && !item->spare && (item->given_up || item->lost) &&
            !dc_cache_get_refusal(view, name))
            record_refusal(view, name, NULL);
    }
}

static void prepare_versions(struct dc_view *view, struct reconcile_state *store,
                             struct dc_outcome *out)
{
    const struct cache *c = view->context;
    json_t *prepared = dc_work_runtime(c->work)->prepared_versions;

    (void)json_object_clear(prepared);
    if (dc_cache_prepare_versions(view, prepared, store->requested, out))
        out->step = DC_CACHE_ADD_VERSION;
}

static void reconcile_cache(struct dc_view *view, const json_t *object, void *state,
                            struct dc_outcome *out)
{
    DC_AUTO(dc_cache_observation_done) struct dc_cache_observation s = {0};
    const struct cache *c = view->context;
    struct reconcile_state *store = state;
    struct dc_cache_plan plan;

    (void)object;
    if (view->step == DC_CACHE_DELETE && view->answers[0].answer == DC_KUBE_DONE)
        dc_series_add(dc_series_of(c->family[DELETIONS], store->deletion_reason), 1);
    if ((view->step == DC_CACHE_ADD_SPARE || view->step == DC_CACHE_ADD_VERSION) &&
        view->n_answers > 0)
        record_create_response(view, store);
    expire_refusals(view, out);
    dc_cache_observe(view, NULL, &s);
    const struct dc_cache_world world = {s.items, s.n, c->shared.limits, view->wall_ms};

    flag_possibly_used_spares(view, &s, out);
    record_failed_versions(view, &s);
    dc_cache_plan_next(&world, &plan);
    set_gauges(c, &world);
    const json_t *claim =
        plan.item ? json_array_get(s.claims, (size_t)(plan.item - s.items)) : NULL;
    apply_plan(view, claim, &plan, out);
    (void)snprintf(store->requested, sizeof store->requested, "%s", dc_name(claim));
    store->deletion_reason = plan.why;
    out->step = (int)plan.step;
    if (plan.step == DC_CACHE_IDLE)
        prepare_versions(view, store, out);
}

static const struct dc_reconciler store_reconciler = {
    .single = true,
    .state_size = sizeof(struct reconcile_state),
    .reconcile = reconcile_cache,
};

static const enum dc_kube_kind kinds[] = {DC_KUBE_IMPORT};
static const struct dc_reconciler *const reconcilers[] = {
    &store_reconciler, &dc_cache_status_reconciler, &dc_cache_query_reconciler};
static const struct dc_watch watches[] = {{DC_KUBE_PVC, .changed = count_hit},
                                          {.kind = DC_KUBE_PV},
                                          {.kind = DC_KUBE_STORAGECLASS},
                                          {.kind = DC_KUBE_CSIDRIVER},
                                          {.kind = DC_KUBE_POD},
                                          {DC_KUBE_NODE, .matters = dc_node_change_is_relevant},
                                          {.kind = DC_KUBE_SNAPSHOT},
                                          {.kind = DC_KUBE_CLONE},
                                          {.kind = DC_KUBE_SNAPSHOTCONTENT},
                                          {DC_KUBE_DATASOURCE, .sync_optional = true},
                                          {DC_KUBE_DATAVOLUME, .sync_optional = true},
                                          {DC_KUBE_NAMESPACE, .sync_optional = true},
                                          {DC_KUBE_EVENT, .sync_optional = true}};

const struct dc_controller dc_cache_controller = {
    .name = "cache",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .releases = true,
    .options = options,
    .reconcilers = reconcilers,
    .n_reconcilers = DC_LEN(reconcilers),
    .watches = watches,
    .n_watches = DC_LEN(watches),
    .context_size = sizeof(struct cache),
    .open = open_context,
    .close = close_context,
};
