// SPDX-License-Identifier: Apache-2.0
/* node/metrics.c - the agent's metrics for fills and CSI calls. */
#include "node/metrics.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "node/jobs/table.h"
#include "sandbox/sandbox.h"
#include "web/metrics.h"
#include "web/process_metrics.h"

#define MS DC_NS_PER_MS
#define S  DC_NS_PER_S

/* The last bucket matches the two-minute CSI call timeout in attach/attach.h. */
static const uint64_t csi_bounds[] = {5 * MS,   10 * MS,  25 * MS, 50 * MS,   100 * MS,
                                      250 * MS, 500 * MS, S,       2500 * MS, 5 * S,
                                      10 * S,   30 * S,   60 * S,  120 * S};

enum family {
    FILLS,
    FILLS_TOTAL,
    FILL_SECONDS,
    BYTES,
    RETRIES,
    SHARED,
    WAITING,
    SHARE_LIMITED,
    FILLS_MAX,
    CONNECTIONS,
    PULLING,
    MEMORY_HELD,
    MEMORY_BUDGET,
    CSI_SECONDS,
    ENGINE,
    SANDBOXING,
    N_FAMILIES,
};

static const struct dc_metric families[N_FAMILIES] = {
    [FILLS] =
        {.name = "decant_node_fills",
         .help = "Fills on this agent, by phase. Finished fills count until they are released.",
         .kind = DC_METRIC_GAUGE,
         .labels = {"phase"}},
    [FILLS_TOTAL] = {.name = "decant_node_fills_total",
                     .help = "Fills that have ended, by result and event reason.",
                     .kind = DC_METRIC_COUNTER,
                     .labels = {"result", "reason"}},
    [FILL_SECONDS] =
        {.name = "decant_node_fill_seconds",
         .help = "Time from StartFill to success, including queueing, attaching and detaching.",
         DC_METRIC_SECONDS(dc_long_bounds)},
    [BYTES] = {.name = "decant_node_bytes_total",
               .help = "Bytes read from sources, flushed to volumes, zeroed on volumes, kept "
                       "from an earlier attempt, and pushed to buckets or registries.",
               .kind = DC_METRIC_COUNTER,
               .labels = {"kind"}},
    [RETRIES] = {.name = "decant_node_retries_total",
                 .help = "Requests to sources that were retried.",
                 .kind = DC_METRIC_COUNTER},
    [SHARED] = {.name = "decant_node_shared_fills_total",
                .help = "Fills that shared the download of another fill on this node.",
                .kind = DC_METRIC_COUNTER},
    [WAITING] = {.name = "decant_node_waiting_fills",
                 .help = "Fills that are queued.",
                 .kind = DC_METRIC_GAUGE},
    [SHARE_LIMITED] =
        {.name = "decant_node_share_limited_fills",
         .help =
             "Fills that are queued because their namespace has used its share of the slots.",
         .kind = DC_METRIC_GAUGE},
    [FILLS_MAX] = {.name = "decant_node_fills_max",
                   .help = "Maximum number of concurrent fills.",
                   .kind = DC_METRIC_GAUGE},
    [PULLING] = {.name = "decant_node_pulling_fills",
                 .help = "Fills in the writing phase that read their source themselves.",
                 .kind = DC_METRIC_GAUGE},
    [CONNECTIONS] = {.name = "decant_node_connections",
                     .help = "Connections over which running fills read their sources.",
                     .kind = DC_METRIC_GAUGE},
    [MEMORY_HELD] = {.name = "decant_node_memory_held_bytes",
                     .help =
                         "Memory that is reserved for running fills, inspections and pushes.",
                     .kind = DC_METRIC_GAUGE},
    [MEMORY_BUDGET] = {.name = "decant_node_memory_budget_bytes",
                       .help =
                           "Limit of the memory that can be reserved; 0 if there is no limit.",
                       .kind = DC_METRIC_GAUGE},
    [CSI_SECONDS] = {.name = "decant_node_csi_call_seconds",
                     .help = "Calls to CSI drivers, including retries.",
                     .labels = {"method", "code"},
                     DC_METRIC_SECONDS(csi_bounds)},
    [ENGINE] = {.name = "decant_node_io_engine",
                .help = "1 for the I/O features that the latest fill used, 0 for the others.",
                .kind = DC_METRIC_GAUGE,
                .labels = {"engine"}},
    [SANDBOXING] = {.name = "decant_node_confinement",
                    .help = "1 for each sandbox feature that is in use, 0 for the others.",
                    .kind = DC_METRIC_GAUGE,
                    .labels = {"part"}},
};

enum phase {
    P_WAITING,
    P_ATTACHING,
    P_WRITING,
    P_FLUSHING,
    P_RELEASING,
    P_RECOVERING,
    P_SUCCEEDED,
    P_FAILED,
    N_PHASES
};
static const char *const phase_names[N_PHASES] = {
    [P_WAITING] = "waiting",     [P_ATTACHING] = "attaching", [P_WRITING] = "writing",
    [P_FLUSHING] = "flushing",   [P_RELEASING] = "releasing", [P_RECOVERING] = "recovering",
    [P_SUCCEEDED] = "succeeded", [P_FAILED] = "failed",
};

enum byte_counter { B_PULLED, B_DURABLE, B_ZERO, B_RESUMED, B_PUSHED, N_BYTES };
static const char *const bytes_names[N_BYTES] = {"pulled", "durable", "zero", "resumed",
                                                 "pushed"};

/* Maps internal sink names to values of the "engine" label. */
static const struct {
    const char *sink, *name;
} engines[] = {{"uring", "io_uring"}, {"threads", "threads"}, {"archive", "archive"}};

static const enum dc_err_kind kinds[] = {DC_OK,
#define X(name, grpc, retry, reason) DC_##name,
                                         DC_ERR_KINDS(X)
#undef X
};

struct dc_node_metrics {
    struct dc_metrics *all;
    struct dc_process_metrics process;
    struct dc_family *family[N_FAMILIES];

    /*
     * Created at startup, so that counting needs no lookup and unused series are exported as 0.
     */
    struct dc_series *ended[DC_LEN(kinds)];
    struct dc_series *phase[N_PHASES];
    struct dc_series *bytes[N_BYTES];
    struct dc_series *engine[DC_LEN(engines)];
    struct dc_series *part[DC_SANDBOX_PARTS_N];
    struct dc_series *fill_seconds, *retries, *shared, *waiting, *fills_max;
};

/* --- Setup and teardown --- */

static const char *get_result_label(enum dc_err_kind how)
{
    return how == DC_OK ? "succeeded" : how == DC_CANCELLED ? "cancelled" : "failed";
}

static void make_series(struct dc_node_metrics *m)
{
    for (size_t i = 0; i < DC_LEN(kinds); i++)
        m->ended[i] = dc_series_of(m->family[FILLS_TOTAL], get_result_label(kinds[i]),
                                   kinds[i] == DC_OK ? "OK" : dc_err_reason(kinds[i]));
    for (size_t i = 0; i < N_PHASES; i++)
        m->phase[i] = dc_series_of(m->family[FILLS], phase_names[i]);
    for (size_t i = 0; i < N_BYTES; i++)
        m->bytes[i] = dc_series_of(m->family[BYTES], bytes_names[i]);
    for (size_t i = 0; i < DC_LEN(engines); i++)
        m->engine[i] = dc_series_of(m->family[ENGINE], engines[i].name);
#define X(name, word) m->part[DC_SANDBOX_##name] = dc_series_of(m->family[SANDBOXING], word);
    DC_SANDBOX_PARTS(X)
#undef X
    m->fill_seconds = dc_series_of(m->family[FILL_SECONDS]);
    m->retries = dc_series_of(m->family[RETRIES]);
    m->shared = dc_series_of(m->family[SHARED]);
    m->waiting = dc_series_of(m->family[WAITING]);
    m->fills_max = dc_series_of(m->family[FILLS_MAX]);
}

static void metrics_free_at(struct dc_node_metrics **m)
{
    dc_node_metrics_free(*m);
}

int dc_node_metrics_new(struct dc_node_metrics **ret, struct dc_err *err)
{
    DC_AUTO(metrics_free_at) struct dc_node_metrics *m = calloc(1, sizeof *m);

    if (!m)
        return dc_fail(err, DC_NO_MEMORY, 0, "metrics");
    if (dc_program_metrics_new(families, N_FAMILIES, m->family, &m->process, &m->all, err) != 0)
        return -1;
    make_series(m);
    if (dc_metrics_has_overflowed(m->all))
        return dc_fail(err, DC_NO_MEMORY, 0, "metrics");
    *ret = dc_steal(m);
    return 0;
}

void dc_node_metrics_free(struct dc_node_metrics *m)
{
    if (!m)
        return;
    dc_metrics_free(m->all);
    free(m);
}

/* --- Counting --- */

/* Returns the increase of a counter. A decrease means that it restarted from 0. */
static uint64_t count_increase(uint64_t before, uint64_t now)
{
    return now >= before ? now - before : now;
}

/* Returns the bytes made durable by this run, excluding those of earlier attempts. */
static uint64_t get_new_durable_bytes(const struct dc_fill_progress *p)
{
    return p->durable > p->resumed ? p->durable - p->resumed : 0;
}

void dc_node_metrics_progress(struct dc_node_metrics *m, const struct dc_fill_progress *before,
                              const struct dc_fill_progress *now)
{
    if (!m)
        return;
    dc_series_add(m->bytes[B_PULLED], count_increase(before->pulled, now->pulled));
    dc_series_add(m->bytes[B_DURABLE],
                  count_increase(get_new_durable_bytes(before), get_new_durable_bytes(now)));
    dc_series_add(m->bytes[B_ZERO], count_increase(before->zero, now->zero));
    dc_series_add(m->bytes[B_RESUMED], count_increase(before->resumed, now->resumed));
    dc_series_add(m->retries, count_increase(before->retries, now->retries));
    if (now->shared_with[0] && !before->shared_with[0])
        dc_series_add(m->shared, 1);
    for (size_t i = 0; now->engine && i < DC_LEN(engines); i++)
        dc_series_set(m->engine[i], strcmp(engines[i].sink, now->engine) == 0);
}

static uint64_t get_new_stored_bytes(const struct dc_export_progress *p)
{
    return p->stored > p->resumed ? p->stored - p->resumed : 0;
}

void dc_node_metrics_pushed(struct dc_node_metrics *m, const struct dc_export_progress *before,
                            const struct dc_export_progress *now)
{
    if (m)
        dc_series_add(m->bytes[B_PUSHED],
                      count_increase(get_new_stored_bytes(before), get_new_stored_bytes(now)));
}

void dc_node_metrics_ended(struct dc_node_metrics *m, enum dc_err_kind how, uint64_t elapsed_ms)
{
    if (!m)
        return;
    for (size_t i = 0; i < DC_LEN(kinds); i++)
        if (kinds[i] == how)
            dc_series_add(m->ended[i], 1);
    if (how == DC_OK)
        dc_series_observe(m->fill_seconds, elapsed_ms * DC_NS_PER_MS);
}

/*
 * Returns the canonical name of a gRPC status code, as documented in
 * google.golang.org/grpc/codes.
 */
static const char *get_code_name(int status)
{
    static const char *const names[] = {
        "OK",
        "CANCELLED",
        "UNKNOWN",
        "INVALID_ARGUMENT",
        "DEADLINE_EXCEEDED",
        "NOT_FOUND",
        "ALREADY_EXISTS",
        "PERMISSION_DENIED",
        "RESOURCE_EXHAUSTED",
        "FAILED_PRECONDITION",
        "ABORTED",
        "OUT_OF_RANGE",
        "UNIMPLEMENTED",
        "INTERNAL",
        "UNAVAILABLE",
        "DATA_LOSS",
        "UNAUTHENTICATED",
    };

    return status >= 0 && (size_t)status < DC_LEN(names) ? names[status] : "UNKNOWN";
}

void dc_node_metrics_csi(void *arg, const char *method, int grpc_status, uint64_t ns)
{
    struct dc_node_metrics *m = arg;

    if (m)
        dc_series_observe(
            dc_series_of(m->family[CSI_SECONDS], method, get_code_name(grpc_status)), ns);
}

/* --- The /metrics response --- */

static enum phase get_phase_label(const struct dc_job *job)
{
    static const enum phase phases[] = {
        [DECANT__V1ALPHA1__FILL_PHASE__ATTACHING] = P_ATTACHING,
        [DECANT__V1ALPHA1__FILL_PHASE__WRITING] = P_WRITING,
        [DECANT__V1ALPHA1__FILL_PHASE__FLUSHING] = P_FLUSHING,
        [DECANT__V1ALPHA1__FILL_PHASE__RELEASING] = P_RELEASING,
        [DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED] = P_SUCCEEDED,
        [DECANT__V1ALPHA1__FILL_PHASE__FAILED] = P_FAILED,
    };

    if (job->status.waiting || job->wants_run_slot)
        return P_WAITING;
    if (job->recovering && !dc_phase_ended(job->status.phase))
        return P_RECOVERING;
    return phases[job->status.phase];
}

/* Gives up after a second, so that a stuck table does not hang the metrics request. */
static bool lock_table_with_timeout(struct dc_table *t)
{
    struct timespec until;

    clock_gettime(CLOCK_REALTIME, &until); /* pthread_mutex_timedlock(3) uses this clock. */
    until.tv_sec++;
    return pthread_mutex_timedlock(&t->monitor.mutex, &until) == 0;
}

int dc_node_metrics_write(struct dc_node_metrics *m, struct dc_table *t, struct dc_buf *out,
                          struct dc_err *err)
{
    uint64_t n[N_PHASES] = {0}, connections = 0, pulling = 0, limited = 0;

    if (!lock_table_with_timeout(t))
        return dc_fail(err, DC_TIMEOUT, 0, "the job table is not responding");
    for (const struct dc_job *job = t->jobs; job; job = job->next) {
        n[get_phase_label(job)]++;
        limited += get_phase_label(job) == P_WAITING && job->kind == DC_JOB_FILL &&
                   job->status.progress.waits_for == DC_WAIT_SLOT &&
                   t->n_running < t->running_max;
        pulling +=
            get_phase_label(job) == P_WRITING && job->kind == DC_JOB_FILL && !job->upload;
        if (get_phase_label(job) == P_WRITING && job->kind != DC_JOB_EXPORT)
            connections += job->status.progress.connections;
    }
    const uint64_t max = t->running_max, held = t->memory.held, budget = t->memory.bytes;
    dc_monitor_unlock(&t->monitor);

    for (size_t i = 0; i < N_PHASES; i++)
        dc_series_set(m->phase[i], n[i]);
    for (unsigned i = 0; i < DC_LEN(m->part); i++)
        dc_series_set(m->part[i], !(dc_sandbox_get_missing() & 1u << i));
    dc_series_set(m->waiting, n[P_WAITING]);
    dc_series_set(dc_series_of(m->family[SHARE_LIMITED]), limited);
    dc_series_set(m->fills_max, max);
    dc_series_set(dc_series_of(m->family[CONNECTIONS]), connections);
    dc_series_set(dc_series_of(m->family[PULLING]), pulling);
    dc_series_set(dc_series_of(m->family[MEMORY_HELD]), held);
    dc_series_set(dc_series_of(m->family[MEMORY_BUDGET]), budget);
    dc_process_metrics_update(&m->process);
    dc_metrics_write(m->all, out);
    return 0;
}
