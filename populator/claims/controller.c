// SPDX-License-Identifier: Apache-2.0
/* claims/controller.c - the options, watches and reconcilers of the volume populator. */
#include "claims/controller.h"

#include "base/num.h"
#include "claims/apply/fill_status.h"
#include "claims/apply/temporary_pvc.h"
#include "claims/handovers/handover_queries.h"
#include "claims/handovers/released_volumes.h"
#include "claims/handovers/replaced_volumes.h"
#include "claims/handovers/reused_volumes.h"
#include "claims/handovers/used_spares.h"
#include "claims/reconcile.h"
#include "claims/sources/imports.h"
#include "claims/sources/probe.h"
#include "claims/sources/probe_pods.h"
#include "claims/sources/uploads.h"
#include "claims/status/catalogue.h"
#include "claims/status/clone_version.h"
#include "claims/status/outages.h"
#include "claims/status/population.h"
#include "claims/status/restored_claims.h"
#include "claims/status/wrong_api_group.h"
#include "claims/upkeep/agent_health_checks.h"
#include "claims/upkeep/autoscaler_guards.h"
#include "claims/upkeep/bundle_report.h"
#include "claims/upkeep/bundle_secrets.h"
#include "claims/upkeep/device_proxies.h"
#include "claims/upkeep/device_snapshots.h"
#include "claims/upkeep/front_class_binding.h"
#include "claims/upkeep/front_classes.h"
#include "claims/upkeep/proxy_pvcs.h"
#include "claims/upkeep/read_locks.h"
#include "claims/upkeep/reader_pods.h"
#include "claims/upkeep/uninstall.h"
#include "claims/upkeep/view_sources.h"
#include "observe/placement.h"
#include "runtime/frame/cached_pod.h"
#include "runtime/frame/state_metrics.h"
#include "runtime/process/runtime.h"
#include "shared/agent_client/connection_watches.h"
#include "shared/volumes/unwritten_periods.h"

/* --- Options --- */

#define OPTION(...) DC_OPTION(struct dc_claims_settings, __VA_ARGS__)

static const struct dc_opt options[] = {
    OPTION(agents.direct_drivers, LIST, "direct-driver", "NAME",
           "CSI driver whose node plugin the agents may call directly, in addition to those "
           "that are tested or declared. Volumes of other drivers are populated by worker "
           "pods. May be repeated. Default: none."),
    OPTION(agents.listed_only, FLAG, "listed-drivers-only", NULL,
           "Let the agents call no other CSI drivers than those of --direct-driver. Default: "
           "off."),
    OPTION(agents.plain_registries, LIST, "plain-http-registry", "HOST[:PORT]",
           "Container registry that Imports may read and exports write without TLS, such as "
           "registry.example.org:5000. Others on the network can then read passwords and "
           "change images. May be repeated. Default: none."),
    OPTION(token_s, U64, "upload-token-seconds", "N",
           "Lifetime of an upload token. It is renewed after half of that time. Default: "
           "3600.",
           .min = 10, .max = 86400),
    OPTION(guard_s, U64, "guard-seconds", "N",
           "When an agent has been populating a volume for this long, start a pod on its "
           "node that keeps autoscalers from removing the node. 0: never. Default: 30.",
           .max = 86400),
    OPTION(agent_check_s, U64, "agent-check-seconds", "N",
           "Interval at which the controller checks that each node agent responds. 0 "
           "disables the checks. Default: 300.",
           .max = 86400),
    OPTION(agents.token_services.s3, LIST, "s3-token-service", "[STORE=]URL",
           "Token service that issues ServiceAccounts credentials for Amazon S3, such as "
           "https://sts.eu-west-1.amazonaws.com; or for the store STORE, such as "
           "https://s3.example.org=https://s3.example.org. It receives their tokens. May be "
           "repeated. Default: none."),
    OPTION(agents.token_services.ca, STRING, "s3-token-service-ca", "NAME",
           "ConfigMap in --namespace with the PEM certificates to trust, instead of the "
           "system's, for token services that are given with a STORE. Default: none."),
    OPTION(agents.token_services.google, STRING, "google-identity-provider", "NAME",
           "Provider by which Google knows this cluster, so that ServiceAccounts can log in "
           "to Google Cloud Storage: //iam.googleapis.com/projects/..., or on GKE "
           "identitynamespace:PROJECT.svc.id.goog:CLUSTER-URL. Default: none."),
    {0},
};

static int check_options(const void *settings, struct dc_err *err)
{
    const struct dc_claims_settings *s = settings;

    return dc_token_services_check(&s->agents.token_services, err);
}

/* --- Watches --- */

static void on_claim_changed(void *context, const json_t *old, const json_t *now)
{
    struct dc_claims *c = context;

    if (!now) {
        dc_forget_handover_key(c, dc_uid(old));
        dc_end_unwritten_period(dc_work_runtime(c->work)->caches, dc_namespace(old),
                                dc_name(old));
    }
    if (!old)
        dc_import_stop_counting(c, now);
    if (!c->placements_loaded)
        return;
    DC_AUTO(dc_view_close) struct dc_view view = dc_work_view(c->work);
    dc_placements_update(&c->observer, &view, now ? now : old, !now);
}

static void on_pod_changed(void *context, const json_t *old, const json_t *now)
{
    const struct dc_claims *c = context;
    const struct dc_runtime_config *config = dc_work_runtime(c->work)->config;

    dc_record_pod_writes(dc_work_runtime(c->work)->caches, now);
    if (!dc_may_be_agent(config, old) && !dc_is_worker(config, old) &&
        !dc_get_reader_anchor(old))
        return;
    DC_AUTO(dc_view_close) struct dc_view view = dc_work_view(c->work);
    dc_agents_close_stale_clients(c->agents, &view);
}

/* A corrected URL must not wait for the probe of a server that does not answer. */
static void cancel_outdated_probes(void *context, const json_t *old, const json_t *now)
{
    const struct dc_claims *c = context;
    const struct dc_entry *e;

    if (!old ||
        dc_json_int(old, "metadata.generation") == dc_json_int(now, "metadata.generation"))
        return;
    dc_interrupt_job(c->work, &dc_import_reconciler, dc_uid(old));
    TAILQ_FOREACH(e, &c->probes.running, probe_link)
    {
        if (strcmp(e->source_uid, dc_uid(old)) == 0)
            dc_interrupt_job(c->work, &dc_claim_reconciler, e->uid);
    }
}

static const struct dc_watch watches[] = {
    {DC_KUBE_PVC, .changed = on_claim_changed},
    {DC_KUBE_POD, .changed = on_pod_changed},
    {DC_KUBE_IMPORT, .changed = cancel_outdated_probes},
    {DC_KUBE_NODE, .matters = dc_node_change_is_relevant},
    {.kind = DC_KUBE_CSINODE},
    {.kind = DC_KUBE_CSIDRIVER},
    {.kind = DC_KUBE_STORAGECLASS},
    {.kind = DC_KUBE_PODTEMPLATE},
    {DC_KUBE_EVENT, .sync_optional = true},
    {.kind = DC_KUBE_CDICONFIG},
    {DC_KUBE_NAMESPACE, .sync_optional = true},
    {DC_KUBE_RESOURCEQUOTA, .sync_optional = true},
    {DC_KUBE_LIMITRANGE, .sync_optional = true},
    /* The remaining kinds are needed for Clones. */
    {.kind = DC_KUBE_CLONE},
    {.kind = DC_KUBE_SNAPSHOTCLASS},
    /* Custom RBAC roles may not allow listing StorageProfiles. */
    {DC_KUBE_STORAGEPROFILE, .sync_optional = true},
    {.kind = DC_KUBE_REFERENCEGRANT},
    {.kind = DC_KUBE_DATAVOLUME},
    {DC_KUBE_DATASOURCE, .sync_optional = true},
    {.kind = DC_KUBE_VOLUMEEXPORT, .sync_optional = true},
    {.kind = DC_KUBE_WORKLOADSNAPSHOT, .sync_optional = true},
    {.kind = DC_KUBE_WORKLOADRESTORE, .sync_optional = true},
    {.kind = DC_KUBE_ADMISSIONPOLICY},
    {.kind = DC_KUBE_ADMISSIONBINDING},
    {.kind = DC_KUBE_CRD, .sync_optional = true},
};

/* --- The context --- */

static int open_context(void *context, struct dc_work *work, const void *settings,
                        struct dc_err *err)
{
    struct dc_runtime *rt = dc_work_runtime(work);
    struct dc_claims *c = context;

    c->work = work;
    c->reconciler = &dc_claim_reconciler;
    c->settings = settings;
    c->observer.agents = &c->settings->agents;
    c->observer.copied =
        (struct dc_copied_keys){&rt->config->copy_labels, &rt->config->copy_annotations};
    c->observer.shared_caches = c->settings->shared_caches;
    c->backlog_timer.fire = dc_continue_backlog;
    c->release_timer.fire = dc_on_release_timeout;
    dc_token_exchanges_init(&c->credentials, rt, &c->settings->agents.token_services);
    dc_probes_init(&c->probes, DC_PROBES_MAX);
    dc_probes_init(&c->import_probes, DC_IMPORT_PROBES_MAX);
    TAILQ_INIT(&c->populations.waiting);
    if (rt->config->release)
        dc_loop_timer_arm(rt->loop, &c->release_timer, DC_RELEASE_MS);
    c->observer.proxy_errors = json_object();
    TAILQ_INIT(&c->handover_queries.in_order);
    c->handover_queries.batch_timer.fire = dc_send_handover_queries;
    c->observer.unused_spares = rt->unused_spares = json_object();
    c->agents = dc_agents_new(rt);
    dc_fill_streams_init(c);
    if (dc_claims_metrics_new(rt->metrics, &c->metrics, err) != 0 ||
        dc_connection_watches_start(c->agents, err) != 0)
        return -1;
    dc_agents_watch_failures(c->agents, dc_check_agent_soon, c);
    return 0;
}

static void close_context(void *context)
{
    struct dc_claims *c = context;
    struct dc_loop *loop = dc_work_runtime(c->work)->loop;

    dc_loop_timer_disarm(loop, &c->backlog_timer);
    dc_loop_timer_disarm(loop, &c->release_timer);
    dc_loop_timer_disarm(loop, &c->handover_queries.batch_timer);
    dc_forget_all_handover_keys(c);
    json_decref(dc_steal(dc_work_runtime(c->work)->unused_spares));
    dc_job_streams_done(&c->fill_streams);
    dc_connection_watches_stop(c->agents);
    dc_agents_free(c->agents);
    dc_token_exchanges_done(&c->credentials);
    dc_observer_done(&c->observer);
    dc_claims_metrics_free(c->metrics);
}

static bool has_certificates(void *context)
{
    const struct dc_claims *c = context;
    const struct dc_certs *certs = dc_work_runtime(c->work)->certs;

    return !certs || dc_certs_settled(certs);
}

static void update_claim_gauges(void *context)
{
    const struct dc_claims *c = context;
    DC_AUTO(dc_view_close) struct dc_view view = dc_work_view(c->work);
    const struct dc_work_stats queue = dc_work_stats(c->work, c->reconciler);
    struct dc_claims_state s = {.ready = queue.ready,
                                .delayed = queue.delayed,
                                .oldest_ms = queue.oldest_ms,
                                .agents = dc_count_all_agents(&view, false),
                                .agents_ready = dc_count_all_agents(&view, true)};
    size_t states[DC_STATES] = {0};

    dc_claims_metrics_clear_namespaces(c->metrics);
    for (const struct dc_entry *e = NULL; (e = dc_work_next(c->work, c->reconciler, e));) {
        const enum dc_phase phase = dc_population_phase(c, dc_work_key(e));
        const enum dc_state state = dc_population_state(c, dc_work_key(e), view.wall_ms);

        s.claims[phase]++;
        states[state]++;
        if (e->ns)
            dc_claims_metrics_add_to_namespace(c->metrics, e->ns, phase, state);
    }
    s.misconfigured = dc_work_is_active(c->work) ? dc_count_misconfigured_claims(&view) : 0;
    s.stuck = states[DC_STATE_STUCK];
    dc_set_state_gauges(c->work, DC_KUBE_PVC, states);
    dc_count_outages(c, s.outages);
    dc_count_kept_volumes(&view, s.kept_volumes);
    dc_claims_metrics_state(c->metrics, &s);
}

static const enum dc_kube_kind kinds[] = {DC_KUBE_IMPORT, DC_KUBE_CLONE, DC_KUBE_UPLOAD};
static const struct dc_reconciler *const reconcilers[] = {
    &dc_handover_query_reconciler,  &dc_used_spare_reconciler,
    &dc_claim_reconciler,           &dc_proxy_reconciler,
    &dc_upload_reconciler,          &dc_population_reconciler,
    &dc_import_reconciler,          &dc_agent_check_reconciler,
    &dc_front_reconciler,           &dc_bundle_reconciler,
    &dc_bundle_report_reconciler,   &dc_guard_reconciler,
    &dc_release_reconciler,         &dc_import_health_reconciler,
    &dc_upload_health_reconciler,   &dc_released_volume_reconciler,
    &dc_device_snapshot_reconciler, &dc_device_proxy_reconciler,
    &dc_wrong_group_reconciler,     &dc_front_binding_reconciler,
    &dc_restored_claim_reconciler,  &dc_view_source_reconciler,
    &dc_read_lock_reconciler,       &dc_read_fence_reconciler,
    &dc_device_content_reconciler,  &dc_probe_pod_reconciler,
    &dc_reused_volume_reconciler,   &dc_replaced_volume_reconciler,
    &dc_reader_pod_reconciler,      &dc_clone_version_reconciler,
    &dc_catalogue_reconciler};

const struct dc_controller dc_claims_controller = {
    .name = "claims",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .releases = true,
    .options = options,
    .check_options = check_options,
    .reconcilers = reconcilers,
    .n_reconcilers = DC_LEN(reconcilers),
    .watches = watches,
    .n_watches = DC_LEN(watches),
    .context_size = sizeof(struct dc_claims),
    .open = open_context,
    .close = close_context,
    .is_ready = has_certificates,
    .measure = update_claim_gauges,
};
