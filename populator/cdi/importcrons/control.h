// SPDX-License-Identifier: Apache-2.0
/*
 * importcrons/control.h - the controller of DataImportCrons: watches, a queue, observe -> plan -> apply.
 *
 *     a watch tells of a cron, a poll, an image or a DataSource, or it is time -> the crons that it is about are
 *     queued -> the status is written if it has changed -> one action
 *
 * Everything is on one thread. Nothing is done before all watches have their first list.
 */
#pragma once
#include "importcrons/observe.h"
#include "kube/client.h"
#include "runtime/key_list.h"
#include "runtime/names.h"
#include "runtime/runtime.h"
#include "runtime/work_loop.h"

/* What the controller keeps in memory about one cron. */
struct dc_ic_entry {
    struct dc_queue_item item;  /* first member */
    struct dc_key_item in_list; /* by UID       */
    struct dc_ic_control *control;
    char uid[DC_UID_SIZE], ns[64], name[64];
    char datasource[64];       /* that it manages */
    char follows[254];         /* the claim that is its source; "": none */
    struct dc_kube_call *call; /* one at a time */
    enum dc_ic_action action;  /* of the call   */
    char subject[254];         /* the same: the image that it is about */
    enum dc_ic_right right;    /* that was last asked for */
    bool may_clone; /* the source is of another namespace: the next image may be made */
    struct dc_ic_memory memory;
    uint64_t polled_ms; /* when it began its last poll, by dc_clock_ns(); 0: never */
    char warning[64];   /* reason of the last Event that warned; "": all is well since */
    bool outdated;      /* for the metric */
};
/* NULL for NULL. */
struct dc_ic_entry *dc_ic_entry_of(struct dc_key_item *in_list);

struct dc_ic_control {
    struct dc_work_loop work; /* first member */
    struct dc_runtime *runtime;
    struct dc_ic_caches caches;
    struct dc_key_list entries;
    struct dc_family *outdated; /* of the runtime's metrics */
};

/* runtime is borrowed. Work begins when the loop runs. */
int dc_ic_control_new(struct dc_runtime *runtime, struct dc_ic_control **ret,
                      struct dc_err *err);
/* The loop must not run any more. NULL is allowed. */
void dc_ic_control_free(struct dc_ic_control *c);
