// SPDX-License-Identifier: Apache-2.0
/* node/agent.c - starts and stops the node agent. */
#include "node/agent.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/program/struct_size.h"
#include "base/system/cgroup.h"
#include "decant/cleanup.h"
#include "decant/fill.h"
#include "decant/log.h"
#include "node/features.h"
#include "node/http.h"
#include "node/metrics.h"
#include "node/service/service.h"
#include "node/volume.h"

/*
 * Handlers and watches may block, so threads are created on demand. Each service has its own
 * pool, so that uploads and volume reads cannot starve a CancelFill call.
 */
#define WORKERS 256
#define QUEUE   128

/*
 * The common name in the gateway's certificate. The gateway may only upload and read exports.
 */
#define GATEWAY "decant-gateway"

static const struct dc_rpc_guest guests[] = {
    {GATEWAY, false, &decant__v1alpha1__uploads__descriptor},
    {GATEWAY, false, &decant__v1alpha1__exports__descriptor},
    {DC_READER_PREFIX, true, &decant__v1alpha1__volumes__descriptor},
};

#define WRITERS 2
/*
 * Concurrent fills in a worker pod with several volumes. The memory limit in deploy/worker is
 * sized for this number.
 */
#define WORKER_FILLS 3
#define STOP_MS      20000u

/* Time that running calls get to finish at shutdown. Watches end immediately. */
#define GRACE_MS 1000

static void recover_job(void *arg, const struct dc_journal_record *record)
{
    struct dc_agent *agent = arg;
    struct dc_job *job = dc_job_new(record);
    const struct dc_field fields[] = {
        {"fill", record->fill_id}, {"claim", record->claim}, {NULL, NULL}};
    struct dc_err err = {0};

    if (!job) {
        dc_log_fields(DC_LOG_ERROR, "node",
                      "out of memory while detaching volumes left by a crash", fields);
        return;
    }
    dc_table_recover(agent->table, job);
    if (dc_job_detach(agent, job, &err) != 0)
        dc_log_err(DC_LOG_ERROR, "node", "cannot detach volumes left by a crash", &err, fields);
    dc_job_unref(agent->table, job);
}

static int start_server(struct dc_agent *agent, const struct dc_agent_config *config,
                        struct dc_err *err)
{
    agent->services[0] = (struct dc_rpc_service){
        .desc = &decant__v1alpha1__fills__descriptor,
        .methods = dc_node_methods(),
        .service = agent,
    };
    agent->services[1] = (struct dc_rpc_service){
        .desc = &decant__v1alpha1__uploads__descriptor,
        .methods = dc_upload_methods(),
        .service = agent,
    };
    agent->services[2] = (struct dc_rpc_service){
        .desc = &decant__v1alpha1__volumes__descriptor,
        .methods = dc_clone_source_methods(),
        .service = agent,
    };
    size_t n_services = 3;

    if (dc_agent_features.get_export_methods)
        agent->services[n_services++] = (struct dc_rpc_service){
            .desc = &decant__v1alpha1__exports__descriptor,
            .methods = dc_agent_features.get_export_methods(),
            .service = agent,
        };
    const struct dc_rpc_server_config rpc = {
        .endpoint = config->endpoint,
        .tls = {.dir = config->tls_dir,
                .peer_name = config->tls_dir ? DC_CONTROLLER_NAME : NULL},
        .guests = guests,
        .n_guests = DC_LEN(guests),
        .services = agent->services,
        .n_services = n_services,
        .workers = WORKERS,
        .queue = QUEUE,
        .pool_per_service = true,
        .log_calls = true,
        .health = true,
    };
    return dc_rpc_server_start(&rpc, &agent->server, err);
}

/* Validates a worker pod's volume paths, and detects which of them are block devices. */
static int configure_local_volumes(struct dc_agent *agent, const struct dc_agent_config *config,
                                   struct dc_err *err)
{
    const char *volume = config->local_volume, *source = config->local_source;

    agent->local_volume = volume;
    agent->local_source = source;
    agent->local_fill = config->local_fill;
    agent->local_serves = config->local_lends;
    agent->local_many = config->local_many;
    agent->local_image = config->local_image;
    if (agent->local_serves && (!volume || source))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "serving a volume requires exactly one volume, and no source");
    if (agent->local_many && (source || agent->local_fill || agent->local_serves))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "a worker with several volumes cannot have a source, or be limited to one fill");
    if (!volume && source)
        return dc_fail(err, DC_BAD_INPUT, 0, "a source is specified without a volume");
    if (!volume)
        return 0;
    if (strlen(volume) >= DC_NODE_STR_MAX || (source && strlen(source) >= DC_NODE_STR_MAX))
        return dc_fail(err, DC_BAD_INPUT, 0, "volume: expected a path of at most %d bytes",
                       DC_NODE_STR_MAX - 1);
    if (dc_volume_inspect(volume, &agent->local_block, err) != 0)
        return -1;
    if (agent->local_many && agent->local_block)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s is a block device: expected a directory with a volume for each fill",
                       volume);
    return source ? dc_volume_inspect(source, &agent->local_source_block, err) : 0;
}

static int apply_config(struct dc_agent *agent, const struct dc_agent_config *config,
                        struct dc_err *err)
{
    dc_bandwidth_init(&agent->bandwidth, config->bytes_per_s, (unsigned)config->connections);
    agent->fill_memory = config->fill_memory;
    dc_shared_downloads_init(&agent->shared_downloads);
    dc_uploads_init(&agent->uploads);
    dc_source_volumes_init(&agent->source_volumes);
    dc_driver_cache_init(&agent->drivers);
    dc_clone_sources_init(&agent->clone_sources);
    dc_monitor_init(&agent->served_exports.monitor);
    agent->kubelet_dir = config->kubelet_dir ? config->kubelet_dir : "/var/lib/kubelet";
    agent->node_name = config->node_name;
    agent->state_dir = config->state_dir;
    agent->stop_ms = config->stop_ms ? config->stop_ms : STOP_MS;
    if (config->fills_max > DC_TABLE_RUNNING_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0, "%u concurrent fills: expected 1 to %d",
                       config->fills_max, DC_TABLE_RUNNING_MAX);
    if (configure_local_volumes(agent, config, err) != 0)
        return -1;
    agent->policy = (struct dc_address_policy){.allow = config->allow, .deny = config->deny};
    return dc_address_policy_check(&agent->policy, err);
}

static int make_table(struct dc_agent *agent, const struct dc_agent_config *config,
                      struct dc_err *err)
{
    if (dc_table_new(&agent->table, err) != 0 || dc_node_metrics_new(&agent->metrics, err) != 0)
        return -1;
    agent->table->metrics = agent->metrics;
    agent->table->memory.bytes = dc_budget_from_cgroup_limit(dc_cgroup_find_memory_bytes(""));
    agent->table->memory.single_tenant = dc_agent_is_worker(agent);
    agent->table->single_fill = dc_agent_is_worker(agent) && !agent->local_many;
    if (config->fills_max > 0)
        agent->table->running_max = config->fills_max;
    else if (agent->local_many)
        agent->table->running_max = WORKER_FILLS;
    return 0;
}

/*
 * Checks the sandbox at startup, so that missing features are reported before the first fill.
 */
static int check_sandboxing(struct dc_agent *agent, struct dc_err *err)
{
    unsigned missing;

    if (dc_sandbox_check(&agent->sandboxing, &missing, err) != 0)
        return -1;
    /* If allocating the pre-started child fails, each job starts its own. */
    if (!dc_agent_is_worker(agent))
        agent->sandboxing.idle_child = dc_idle_child_new(agent->sandboxing.program);
    return 0;
}

/*
 * Starts the HTTP server. Called early, so that a bind error is reported before any volume is
 * detached.
 */
static int serve_http(struct dc_agent *agent, const struct dc_agent_config *config,
                      struct dc_err *err)
{
    if (!config->http_endpoint)
        return 0;
    return dc_node_http_start(config->http_endpoint, agent->kubelet_dir, agent->table,
                              agent->writers, agent->metrics, agent->sandboxing.mode,
                              &agent->http, err);
}

static void agent_stop_at(struct dc_agent **agent)
{
    (void)dc_agent_stop(*agent); /* If a job hangs, the agent is never freed. */
}

int dc_agent_start_sandboxed(const struct dc_agent_config *config,
                             enum dc_sandboxing sandboxing, struct dc_agent **ret,
                             struct dc_err *err)
{
    DC_AUTO(agent_stop_at) struct dc_agent *agent = calloc(1, sizeof *agent);

    if (!agent)
        return dc_fail(err, DC_NO_MEMORY, 0, "agent");
    agent->lock_fd = -1;
    agent->run_job = dc_job_run;
    agent->sandboxing.mode = sandboxing;
    agent->sandboxing.program = config->confined_program;
    agent->tree_opener = dc_sandbox_get_tree_opener(&agent->sandboxing);
    if (apply_config(agent, config, err) != 0 ||
        dc_journal_open(config->state_dir, &agent->lock_fd, err) != 0 ||
        make_table(agent, config, err) != 0 || check_sandboxing(agent, err) != 0 ||
        dc_loop_threads_new(config->writers ? config->writers : WRITERS, &agent->writers,
                            err) != 0 ||
        serve_http(agent, config, err) != 0 || dc_progress_sweep(config->state_dir, err) != 0 ||
        dc_clear_spill_dir(agent, err) != 0 || dc_restore_jobs(agent, err) != 0 ||
        dc_journal_load(config->state_dir, recover_job, agent, err) != 0 ||
        start_server(agent, config, err) != 0)
        return -1;
    dc_node_http_ready(agent->http);
    *ret = dc_steal(agent);
    return 0;
}

/* Unlike a worker pod, a node's agent is privileged and serves all tenants. */
static int choose_sandboxing(const struct dc_agent_config *config, enum dc_sandboxing *ret,
                             struct dc_err *err)
{
    const bool is_worker = config->local_volume || config->local_fill;

    if (config->confined_program && config->confinement_off)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "confinement_off cannot be combined with confined_program");
    if (!config->confined_program && config->confinement_required)
        return dc_fail(err, DC_BAD_INPUT, 0, "confinement_required needs confined_program");
    if (!config->confined_program && !config->confinement_off && !is_worker)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the agent needs a program for its sandbox; set confined_program to the "
                       "path of decant or decant-node");
    *ret = !config->confined_program      ? DC_SANDBOXING_OFF
           : config->confinement_required ? DC_SANDBOXING_REQUIRED
           : is_worker                    ? DC_SANDBOXING_AUTO
                                          : DC_SANDBOXING_ESSENTIAL;
    return 0;
}

int dc_agent_start_sized(const struct dc_agent_config *config, size_t config_size,
                         struct dc_agent **ret, struct dc_err *err)
{
    enum dc_sandboxing sandboxing = DC_SANDBOXING_ESSENTIAL;

    dc_err_clear(err);
    if (dc_check_struct_size("dc_agent_config", config_size, sizeof *config, err) != 0 ||
        choose_sandboxing(config, &sandboxing, err) != 0)
        return -1;
    return dc_agent_start_sandboxed(config, sandboxing, ret, err);
}

int dc_agent_port(const struct dc_agent *agent)
{
    return dc_rpc_server_port(agent->server);
}

int dc_agent_http_port(const struct dc_agent *agent)
{
    return dc_node_http_port(agent->http);
}

bool dc_agent_over(const struct dc_agent *agent)
{
    return dc_table_is_finished(agent->table);
}

bool dc_agent_stop(struct dc_agent *agent)
{
    if (!agent)
        return true;
    if (agent->table) {
        dc_table_stop(agent->table);
        dc_jobs_schedule(agent); /* Queued jobs have no thread to end them. */
    }
    dc_rpc_server_stop(dc_steal(agent->server), GRACE_MS);
    if (agent->table && !dc_table_wait_idle(agent->table, agent->stop_ms))
        return false;
    dc_node_http_stop(agent->http);
    dc_loop_threads_free(agent->writers);
    dc_idle_child_free(agent->sandboxing.idle_child);
    dc_table_free(agent->table);
    dc_node_metrics_free(agent->metrics);
    dc_fill_log_free(agent->fill_log);
    dc_bandwidth_done(&agent->bandwidth);
    dc_shared_downloads_done(&agent->shared_downloads);
    dc_uploads_done(&agent->uploads);
    dc_source_volumes_done(&agent->source_volumes);
    dc_driver_cache_done(&agent->drivers);
    dc_clone_sources_done(&agent->clone_sources);
    dc_monitor_done(&agent->served_exports.monitor);
    free(agent->spill_dir);
    /* Unlock the state directory last, once no volume can be attached. */
    dc_close_at(&agent->lock_fd);
    free(agent);
    return true;
}
