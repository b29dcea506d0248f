// SPDX-License-Identifier: Apache-2.0
/* node/agent.h - internals of the node agent. The public API is in decant/agent.h. */
#pragma once
#include <stdatomic.h>
#include <stdint.h>

#include "base/text/text.h"
#include "decant/agent.h"
#include "decant/err.h"
#include "export/tree_reader.h"
#include "node/address_policy.h"
#include "node/clone/clone.h"
#include "node/export/export.h"
#include "node/fill/fill.h"
#include "node/jobs/run_queue.h"
#include "node/jobs/table.h"
#include "node/request.h"
#include "node/source_volume.h"
#include "node/state/fill_log.h"
#include "node/upload/upload.h"
#include "rpc/rpc.h"
#include "sandbox/sandbox.h"

/* The common name in the controller's certificate. */
#define DC_CONTROLLER_NAME "decant-controller"

/* Maximum number of idle CSI driver connections to cache. Each running fill has its own. */
#define DC_DRIVERS_IDLE 8
struct dc_driver_cache {
    pthread_mutex_t lock; /* No other lock is taken while this one is held. */
    struct dc_driver_idle {
        struct dc_csi_node *node; /* NULL if the slot is free. */
        char driver[DC_CSI_NAME_MAX + 1];
    } idle[DC_DRIVERS_IDLE];
};

struct dc_agent {
    const char *node_name, *kubelet_dir, *state_dir;
    /*
     * Path of a worker pod's volume, which kubelet has attached. NULL if the agent attaches
     * volumes through CSI drivers.
     */
    const char *local_volume;
    const char *local_source; /* Path of the volume that a worker pod clones, or NULL. */
    /* Directory or socket that provides the files of the source container image, or NULL. */
    const char *local_image;
    /* ID of the only fill that this worker pod accepts. If NULL, it accepts the first one. */
    const char *local_fill;
    bool local_block, local_source_block;
    /* The worker pod's volume is only read, for a clone on another node or an export. */
    bool local_serves;
    bool local_many; /* `local_volume` is a directory with one volume per fill. */
    char *spill_dir; /* Temporary files under `state_dir`. Emptied at startup. */
    struct dc_address_policy policy;
    struct dc_bandwidth bandwidth;
    struct dc_shared_downloads shared_downloads;
    struct dc_uploads uploads;
    struct dc_source_volumes source_volumes;
    struct dc_driver_cache drivers;
    struct dc_clone_sources clone_sources;
    struct dc_served_exports served_exports;
    /* Sandbox options for all jobs, with `group` unset. */
    struct dc_sandbox_options sandboxing;
    struct dc_tree_opener tree_opener; /* Opens directory trees for reading in the sandbox. */
    uint32_t stop_ms;
    uint64_t fill_memory; /* Buffer limit per fill in bytes, or 0 for the default. */
    int lock_fd;          /* Holds the lock on `state_dir`. */
    struct dc_table *table;
    /* The function that job threads run, dc_job_run(). */
    struct dc_job *(*run_job)(struct dc_agent *agent, struct dc_job *job,
                              struct dc_request *req);
    struct dc_fill_log *fill_log;
    struct dc_loop_threads *writers;
    struct dc_node_metrics *metrics;
    struct dc_node_http *http; /* NULL if no HTTP endpoint is configured. */
    struct dc_rpc_server *server;
    struct dc_rpc_service services[4];
    _Atomic unsigned watchers;
    _Atomic uint64_t checkpoint_ns; /* When a large checkpoint was last reported, or 0. */
};

/* A worker pod that exports from a reader pod has no volume. */
static inline bool dc_agent_is_worker(const struct dc_agent *agent)
{
    return agent->local_volume || agent->local_fill;
}

/*
 * Like dc_agent_start(), with a sandbox mode, for programs that call dc_sandboxed_main(). Fails
 * with DC_INTERNAL if a required sandbox feature is unavailable.
 */
int dc_agent_start_sandboxed(const struct dc_agent_config *config,
                             enum dc_sandboxing sandboxing, struct dc_agent **ret,
                             struct dc_err *err);

/* --- job_threads.c --- */

/*
 * Starts an admitted job, or queues it until a run slot is free. Takes ownership of `req`. The
 * caller keeps its reference to `job`.
 */
void dc_job_start(struct dc_agent *agent, struct dc_job *job, struct dc_request *req);
/*
 * Starts a thread that detaches the volumes of a job recovered after a crash. Ends the job if
 * the thread cannot start. The caller keeps its reference.
 */
int dc_job_detach(struct dc_agent *agent, struct dc_job *job, struct dc_err *err);
/* Ends queued jobs that were cancelled, and starts queued jobs for which a run slot is free. */
void dc_jobs_schedule(struct dc_agent *agent);

/* Shrinks a memory reservation to at most `keeps` bytes, and starts any fills that then fit. */
void dc_jobs_release_memory(struct dc_agent *agent, struct dc_job_reservation *hold,
                            uint64_t keeps);
/*
 * Blocks a probe until its memory reservation is granted. Returns false if the agent
 * stops or is_stopped() returns true first. is_stopped() runs with the job table locked.
 */
bool dc_jobs_await_memory(struct dc_agent *agent, struct dc_job_reservation *hold,
                          bool (*is_stopped)(void *arg), void *arg);

/*
 * Runs a job to completion, or only detaches its volumes if `req` is NULL. Consumes `req` and
 * the reference to `job`. Returns the next job to run, or NULL, in which case `agent` may
 * already be freed.
 */
struct dc_job *dc_job_run(struct dc_agent *agent, struct dc_job *job, struct dc_request *req);

/* --- driver_cache.c: cached connections to CSI drivers --- */

/*
 * Gets a connection to a CSI driver for this thread's exclusive use. Its calls are counted in
 * the metrics and logged with `fill_id`, which must stay valid until the connection is
 * returned. Sets `*ret_new` if the connection was not cached.
 */
int dc_driver_cache_take(struct dc_agent *agent, const char *fill_id, const char *driver,
                         struct dc_csi_node **ret, bool *ret_new, struct dc_err *err);
/*
 * Returns a connection to the cache. `node` may be NULL. If its last call got no response, use
 * dc_csi_node_free() instead.
 */
void dc_driver_cache_put(struct dc_agent *agent, const char *driver, struct dc_csi_node *node);
void dc_driver_cache_init(struct dc_driver_cache *d);
void dc_driver_cache_done(struct dc_driver_cache *d); /* Call after all fills have ended. */

/* --- state/restart_records.c: job state that survives a restart --- */

/* Opens the fill log and restores the fills that the controller has not released. */
int dc_restore_jobs(struct dc_agent *agent, struct dc_err *err);
/*
 * Each of these appends a record to the fill log. On success, that record and all earlier ones
 * are on stable storage.
 */
int dc_record_started(struct dc_agent *agent, const struct dc_job *job, struct dc_err *err);
int dc_record_cancelled(struct dc_agent *agent, const char *fill_id, int64_t generation,
                        struct dc_err *err);
int dc_record_released(struct dc_agent *agent, const char *fill_id, int64_t generation,
                       struct dc_err *err);
/* Records the job's outcome `how`. Call before reporting that the job has ended. */
int dc_record_ended(struct dc_agent *agent, struct dc_job *job, const struct dc_err *how,
                    struct dc_err *err);
/* Creates or empties the directory for the temporary files of fills. */
int dc_clear_spill_dir(struct dc_agent *agent, struct dc_err *err);

/*
 * Serves the job's attached volume to an agent on another node until the job is cancelled. Runs
 * on the job's thread. Always returns -1, with DC_CANCELLED on a normal shutdown.
 */
int dc_clone_source_serve(struct dc_agent *agent, struct dc_job *job,
                          const struct dc_request *req,
                          const struct dc_source_volume *source_volume, struct dc_err *err);

/* Populates the attached volume and blocks until that is done. Runs on the job's thread. */
int dc_run_fill(struct dc_agent *agent, struct dc_job *job, const struct dc_request *req,
                struct dc_err *err);
