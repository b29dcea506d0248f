// SPDX-License-Identifier: Apache-2.0
/* node/agent.h - inside of decant/agent.h: what the files of this room share. */
#pragma once
#include <stdatomic.h>
#include <stdint.h>

#include "base/text.h"
#include "decant/agent.h"
#include "decant/err.h"
#include "node/address_policy.h"
#include "node/bandwidth.h"
#include "node/clone_source.h"
#include "node/disk_export.h"
#include "node/fill_log.h"
#include "node/fill_table.h"
#include "node/loop_threads.h"
#include "node/recover.h"
#include "node/request.h"
#include "node/run_queue.h"
#include "node/shared_downloads.h"
#include "node/upload.h"
#include "node/volume_export.h"
#include "rpc/rpc.h"

/* Drivers that nobody talks to just now. Fills that run at the same time have one each. */
#define DC_DRIVERS_IDLE 8
struct dc_drivers {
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
    bool local_lends; /* local is read by a fill elsewhere, and not written */
    bool local_many;  /* local is a directory, and has a volume for each fill */
    char *spill_dir;  /* below state_dir, empty at the start */
    struct dc_policy policy;
    struct dc_limits limits;
    struct dc_shares shares;
    struct dc_uploads uploads;
    struct dc_origins origins;
    struct dc_drivers drivers;
    struct dc_lends lends;
    struct dc_disk_exports disk_exports;
    uint32_t stop_ms;
    uint64_t fill_memory; /* bytes; 0: the fill's own choice */
    int lock_fd;          /* of state_dir */
    struct dc_table *table;
    /* What the thread of a job does: dc_job_run(). */
    struct dc_job *(*run_job)(struct dc_agent *agent, struct dc_job *job,
                              struct dc_request *req);
    struct dc_ledger *ledger;
    struct dc_writers *writers;
    struct dc_node_metrics *metrics;
    struct dc_node_http *http; /* NULL: none was asked for */
    struct dc_rpc_server *server;
    struct dc_rpc_service services[4];
    _Atomic unsigned watchers, all_watchers;
    _Atomic uint64_t checkpoint_ns; /* when a worker has last told a large one; 0: never */
};

/* --- fill_threads.c --- */

/* Run an admitted job when its turn comes. Takes req; the caller keeps its reference. */
void dc_job_start(struct dc_agent *agent, struct dc_job *job, struct dc_request *req);
/* Only detach a recovering job, at once. It is ended on failure. The caller keeps its reference. */
int dc_job_detach(struct dc_agent *agent, struct dc_job *job, struct dc_err *err);
/* After waiting jobs were told to end: end them, and begin those whose turn has come. */
void dc_jobs_turn(struct dc_agent *agent);

/*
 * job.c: one job from its turn to its end; req NULL: only detach. Takes req and the reference.
 * Returns the job whose turn it is then, or NULL: agent may be gone.
 */
struct dc_job *dc_job_run(struct dc_agent *agent, struct dc_job *job, struct dc_request *req);

/* --- driver_cache.c: CSI drivers, found once and not for each fill --- */

/*
 * One for this thread, whose calls are counted, and logged with the fill; fill_id is borrowed until it is
 * given back. *ret_new: nobody has talked to it before.
 */
int dc_drivers_take(struct dc_agent *agent, const char *fill_id, const char *driver,
                    struct dc_csi_node **ret, bool *ret_new, struct dc_err *err);
/* Its last call was answered; else dc_csi_node_free() it. NULL is allowed. */
void dc_drivers_give(struct dc_agent *agent, const char *driver, struct dc_csi_node *node);
void dc_drivers_init(struct dc_drivers *d);
void dc_drivers_done(struct dc_drivers *d); /* no fill may run any more */

/* --- restart_records.c: what an agent leaves to the next one --- */

/* Open the ledger and show what it says of fills that nobody has released. */
int dc_left_load(struct dc_agent *agent, struct dc_err *err);
/* On success it is on stable storage, and so is what went before it. */
int dc_left_started(struct dc_agent *agent, const struct dc_job *job, struct dc_err *err);
int dc_left_cancelled(struct dc_agent *agent, const char *fill_id, int64_t generation,
                      struct dc_err *err);
int dc_left_released(struct dc_agent *agent, const char *fill_id, int64_t generation,
                     struct dc_err *err);
/* how: DC_OK, or why it has failed. Before its end is shown. */
int dc_left_ended(struct dc_agent *agent, struct dc_job *job, const struct dc_err *how,
                  struct dc_err *err);
/* Make an empty directory for what fills put aside. */
int dc_left_spill(struct dc_agent *agent, struct dc_err *err);

/*
 * volume_export.c: let an agent elsewhere read the volume that is attached for this job, until that is
 * cancelled. The job's thread. Fails always: DC_CANCELLED is the good end.
 */
int dc_export_run(struct dc_agent *agent, struct dc_job *job, const struct dc_request *req,
                  const struct dc_origin *origin, struct dc_err *err);

/* run_fill.c: fill the attached volume and wait for it. The job's thread. */
int dc_engine_run(struct dc_agent *agent, struct dc_job *job, const struct dc_request *req,
                  struct dc_err *err);

/* service.c, watch.c, watch_all.c, probe.c: the methods of decant.v1alpha1.Fills. */
const struct dc_rpc_method *dc_node_methods(void);
int dc_node_watch(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                  struct dc_err *err);
int dc_node_watch_all(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                      struct dc_err *err);
int dc_node_probe(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                  ProtobufCMessage *reply, struct dc_err *err);
int dc_node_store_object(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                         ProtobufCMessage *reply, struct dc_err *err);
int dc_node_remove_objects(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                           ProtobufCMessage *reply, struct dc_err *err);
int dc_node_reserve_folder(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                           ProtobufCMessage *reply, struct dc_err *err);
int dc_node_remove_backup(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                          ProtobufCMessage *reply, struct dc_err *err);

/* status.c: false when out of memory. The message's strings are from malloc. */
bool dc_node_status(struct dc_agent *agent, const struct dc_job *job,
                    Decant__V1alpha1__FillStatus *ret);
/* As dc_checkpoint_read(), but NULL also when a large one was reported a moment ago. */
char *dc_checkpoint_tell(struct dc_agent *agent, const struct dc_job *job);
/* The same as a message of its own, or NULL. */
Decant__V1alpha1__FillStatus *dc_node_status_new(struct dc_agent *agent,
                                                 const struct dc_job *job);
