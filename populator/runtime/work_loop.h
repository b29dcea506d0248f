// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/work_loop.h - what most controllers have in common: watches, a queue whose items are reconciled each time before
 * the event loop sleeps, and a timer for those that wait.
 *
 * Nothing is done before all watches have their first list, nor without the lease.
 */
#pragma once
#include "decant/err.h"
#include "decant/loop.h"
#include "runtime/key_list.h"
#include "runtime/names.h"
#include "runtime/queue.h"
#include "runtime/runtime.h"
#include "runtime/watches.h"

/* The first member of what a controller keeps in memory about one object. */
struct dc_work_entry {
    struct dc_queue_item item;
    struct dc_key_item in_list;
    char uid[DC_UID_SIZE];
    struct dc_kube_call *call; /* one at a time; cancelled when the object is gone */
};

struct dc_work_loop {
    void (*reconcile)(struct dc_queue_item *item);
    size_t entry_size;                /* for dc_work_loop_follow()           */
    void (*clear_entry)(void *entry); /* optional: frees what else it has    */
    struct dc_watches watches;        /* its name and callbacks are the controller's */
    unsigned
        calls_max; /* to the API server, running or waiting, with which nothing is begun; 0: any number */
    struct dc_queue queue;
    struct dc_runtime *runtime; /* set by dc_work_loop_start() */
    /* Its own. */
    struct dc_key_list entries;
    struct dc_loop_hook hook;
    struct dc_loop_timer timer;
};

/* runtime is borrowed. */
int dc_work_loop_start(struct dc_work_loop *w, struct dc_runtime *runtime,
                       const struct dc_watched *watched, size_t n_watched, struct dc_err *err);
/* Also after a start that failed, or none. */
void dc_work_loop_stop(struct dc_work_loop *w);

/*
 * For the watch of the controller's own kind: queue the entry of an object, which is all zeros at first, or free it.
 * NULL: the object is deleted; or out of memory, until it changes again.
 */
void *dc_work_loop_follow(struct dc_work_loop *w, enum dc_kube_change change,
                          const json_t *object);
/* Queue the entry with this UID, if there is one. NULL is allowed. */
void dc_work_loop_wake(struct dc_work_loop *w, const char *uid);
/* The entry behind another one, or for NULL the first. NULL: there is none. */
void *dc_work_loop_next(const struct dc_work_loop *w, const void *entry);

/* After a write: look again when a watch shows it, and in a second at the latest. */
void dc_work_loop_await(struct dc_work_loop *w, struct dc_queue_item *item);
/* After a failure: look again after a back-off. */
void dc_work_loop_retry(struct dc_work_loop *w, struct dc_queue_item *item);

/* For the struct dc_controller of one whose first member is its work loop. */
void dc_work_loop_report_unready(const void *controller, struct dc_buf *ret);
