// SPDX-License-Identifier: Apache-2.0
/* node/agent.h - inside of decant/agent.h: what the files of this room share. */
#pragma once
#include <stdatomic.h>
#include <stdint.h>

#include "base/text/text.h"
#include "confine/confine.h"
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

/* Drivers that nobody talks to just now. Fills that run at the same time have one each. */
#define DC_DRIVERS_IDLE 8
struct dc_driver_cache {
    pthread_mutex_t lock; /* no other is taken under it */
    struct dc_driver_idle {
        struct dc_csi_node *node; /* NULL: a free place */
        char driver[DC_CSI_NAME_MAX + 1];
    } idle[DC_DRIVERS_IDLE];
};

struct dc_agent {
    const char *kubelet_dir, *state_dir;
    const char *local;        /* the one volume, attached already; NULL: CSI drivers' */
    const char *local_source; /* the same of what is copied to it; NULL: nothing is */
    const char
        *local_image; /* the files of the image that is the source; NULL: it has none here */
    const char *local_fill; /* the one fill that it is for; NULL: the first that comes */
    bool local_block, local_source_block;
    bool local_serves; /* local is read by a fill elsewhere or exported, and not written */
    bool local_many;   /* local is a directory, and has a volume for each fill */
    char *spill_dir;   /* below state_dir, empty at the start */
    struct dc_address_policy policy;
    struct dc_bandwidth bandwidth;
    struct dc_shared_downloads shared_downloads;
    struct dc_uploads uploads;
    struct dc_source_volumes source_volumes;
    struct dc_driver_cache drivers;
    struct dc_clone_sources clone_sources;
    struct dc_served_exports served_exports;
    struct dc_confine_options confinement; /* without a group */
    struct dc_tree_opener trees;           /* with that confinement */
    unsigned missing_parts;                /* of the confinement, as of dc_confine_check() */
    uint32_t stop_ms;
    uint64_t fill_memory; /* bytes; 0: the fill's own choice */
    int lock_fd;          /* of state_dir */
    struct dc_table *table;
    /* What the thread of a job does: dc_job_run(). */
    struct dc_job *(*run_job)(struct dc_agent *agent, struct dc_job *job,
                              struct dc_request *req);
    struct dc_fill_log *fill_log;
    struct dc_loop_threads *writers;
    struct dc_node_metrics *metrics;
    struct dc_node_http *http; /* NULL: none was asked for */
    struct dc_rpc_server *server;
    struct dc_rpc_service services[4];
    _Atomic unsigned watchers, all_watchers;
    _Atomic uint64_t checkpoint_ns; /* when a worker has last told a large one; 0: never */
};

/* agent.c: dc_agent_start() for a program that calls dc_confined_main(). DC_INTERNAL: a part that is required is missing. */
int dc_agent_start_confined(const struct dc_agent_config *config,
                            enum dc_confinement confinement, struct dc_agent **ret,
                            struct dc_err *err);

/* --- job_threads.c --- */

/* Run an admitted job when its turn comes. Takes req; the caller keeps its reference. */
void dc_job_start(struct dc_agent *agent, struct dc_job *job, struct dc_request *req);
/* Only detach a recovering job, at once. It is ended on failure. The caller keeps its reference. */
int dc_job_detach(struct dc_agent *agent, struct dc_job *job, struct dc_err *err);
/* After waiting jobs were asked to end: end them, and begin those whose turn has come. */
void dc_jobs_turn(struct dc_agent *agent);

/* Lower what a hold has to so many bytes, and begin the fills that have waited for that. */
void dc_jobs_give_back(struct dc_agent *agent, struct dc_hold *hold, uint64_t keeps);
/*
 * For what is no fill: wait until the hold has what it wants. is_stopped is asked under the
 * table's lock.
 */
bool dc_jobs_await_memory(struct dc_agent *agent, struct dc_hold *hold,
                          bool (*is_stopped)(void *arg), void *arg);

/*
 * run_job.c: one job from its turn to its end; req NULL: only detach. Takes req and the reference.
 * Returns the job whose turn it is then, or NULL: agent may be gone.
 */
struct dc_job *dc_job_run(struct dc_agent *agent, struct dc_job *job, struct dc_request *req);

/* --- driver_cache.c: CSI drivers, found once and not for each fill --- */

/*
 * One for this thread, whose calls are counted, and logged with the fill; fill_id is borrowed until it is
 * given back. *ret_new: nobody has talked to it before.
 */
int dc_driver_cache_take(struct dc_agent *agent, const char *fill_id, const char *driver,
                         struct dc_csi_node **ret, bool *ret_new, struct dc_err *err);
/* Its last call was answered; else dc_csi_node_free() it. NULL is allowed. */
void dc_driver_cache_put(struct dc_agent *agent, const char *driver, struct dc_csi_node *node);
void dc_driver_cache_init(struct dc_driver_cache *d);
void dc_driver_cache_done(struct dc_driver_cache *d); /* no fill may run any more */

/* --- state/restart_records.c: what an agent leaves to the next one --- */

/* Open the log of fills and show what it says of fills that nobody has released. */
int dc_restore_jobs(struct dc_agent *agent, struct dc_err *err);
/* On success it is on stable storage, and so is what went before it. */
int dc_record_started(struct dc_agent *agent, const struct dc_job *job, struct dc_err *err);
int dc_record_cancelled(struct dc_agent *agent, const char *fill_id, int64_t generation,
                        struct dc_err *err);
int dc_record_released(struct dc_agent *agent, const char *fill_id, int64_t generation,
                       struct dc_err *err);
/* how: DC_OK, or why it has failed. Before its end is shown. */
int dc_record_ended(struct dc_agent *agent, struct dc_job *job, const struct dc_err *how,
                    struct dc_err *err);
/* Make an empty directory for what fills put aside. */
int dc_clear_spill_dir(struct dc_agent *agent, struct dc_err *err);

/*
 * clone/serve_source.c: let an agent elsewhere read the volume that is attached for this job, until that is
 * cancelled. The job's thread. Fails always: DC_CANCELLED is the good end.
 */
int dc_clone_source_serve(struct dc_agent *agent, struct dc_job *job,
                          const struct dc_request *req,
                          const struct dc_source_volume *source_volume, struct dc_err *err);

/* fill/run_fill.c: fill the attached volume and wait for it. The job's thread. */
int dc_run_fill(struct dc_agent *agent, struct dc_job *job, const struct dc_request *req,
                struct dc_err *err);
