// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/work_queue.h - the internal state of a running controller. Private to runtime/.
 *
 * work_queue.c picks the next queue entry and reconciles it. apply_outcome.c applies the
 * outcome and requeues the entry.
 */
#pragma once
#include <sys/queue.h>

#include "base/text/buf.h"
#include "net/loop.h"
#include "runtime/containers/due_queue.h"
#include "runtime/containers/map.h"
#include "runtime/frame/controller.h"

/* The work queue entries of one reconciler. */
struct dc_entries {
    struct dc_work *work;
    const struct dc_reconciler *reconciler;
    struct dc_map by_key;
    /* Ordered by the next reconcile or, while a job runs, by its deadline. */
    struct dc_due_queue queue;
    uint64_t retries;
};

/* One lookup that an entry's last reconcile depended on. */
struct dc_dependency {
    struct dc_map_link by_mark;
    struct dc_entry_head *entry;
};

TAILQ_HEAD(dc_list_queue, dc_entry_head);

/* See list_slots.c. */
struct dc_list_slot {
    struct dc_list_queue
        queue;        /* The entries that have this slot and wait for further lists. */
    unsigned readers; /* The number of its other entries. */
};

/* A work queue entry. The reconciler's state and then the key follow it in memory. */
struct dc_entry_head {
    struct dc_entries *entries;
    struct dc_map_link by_key;
    struct dc_due due;
    struct dc_dependency *reads;
    /* The outcome being applied, and afterwards its responses; otherwise NULL. */
    struct dc_turn *turn;
    struct dc_err *last_error;
    json_t *gone;
    const char *awaited;
    uint64_t awaited_since_ms;
    /* Virtual clock of the write rate limiter; see PACE_MS in apply_outcome.c. */
    uint64_t paced_ms;
    uint64_t events_hash; /* Hash of the Events that were last sent. */
    TAILQ_ENTRY(dc_entry_head) list_link;
    struct dc_list_slot *list_slot;         /* NULL if the entry has none. */
    const struct dc_outcome *awaited_lists; /* NULL unless the entry is in a list queue. */
    uint32_t n_reads;
    uint8_t list_rounds;          /* Rounds of reads since the one for which it got its slot. */
    uint16_t failures, conflicts; /* Consecutive failures, and consecutive conflicts. */
    bool busy;                    /* A reconcile or its outcome is in progress. */
    bool again;     /* The entry was woken while busy, and needs another reconcile. */
    bool forgotten; /* Free the entry when it is next due, unless it is woken first. */
    max_align_t state[];
};

struct dc_work {
    const struct dc_controller *controller;
    struct dc_runtime *runtime;
    void *context;
    uint64_t kinds;  /* DC_KIND_BIT() set of the kinds that the controller reads. */
    uint64_t needed; /* The kinds whose caches must sync before reconciling starts. */
    struct dc_listener listener;
    struct dc_map readers; /* All struct dc_dependency links, by hash. */
    struct dc_loop_hook hook;
    struct dc_loop_timer timer;
    uint64_t timer_ms;
    struct dc_list_queue list_queue; /* The entries that wait for a list slot. */
    struct dc_list_slot list_slots[2];
    unsigned calls;          /* Number of API requests in flight. */
    _Atomic unsigned synced; /* Number of synced caches. May be read from any thread. */
    bool begun;              /* Reconciling has started, so changes create queue entries. */
    uint64_t unvisited;      /* Kinds whose already cached objects have yet to be queued. */
    void *paused; /* Position in the first `unvisited` kind, from dc_kube_cache_pause(). */
    struct dc_entries entries[];
};

/* --- work_queue.c --- */

int dc_work_start(struct dc_runtime *rt, const struct dc_controller *controller,
                  const void *settings, struct dc_work **ret, struct dc_err *err);
/* Stop and free a controller. `work` may be NULL. */
void dc_work_stop(struct dc_work *work);
/* Append a line if the controller's caches are not synced. May be called from any thread. */
void dc_work_report_unready(const struct dc_work *work, struct dc_buf *ret);

/* --- list_slots.c --- */

/* Whether the outcome has requests, all of which are reads, and no job. */
bool dc_outcome_only_reads(const struct dc_outcome *out);
bool dc_is_large_list(const struct dc_kube_request *request);
/* Returns the outcome's request that is equivalent to this large list, or NULL. */
const struct dc_kube_request *dc_find_same_list(const struct dc_outcome *out,
                                                const struct dc_kube_request *list);

void dc_list_slots_init(struct dc_work *w);
/*
 * Returns true if the outcome's requests may be sent. Otherwise the entry is queued, at the
 * front if `is_urgent`, and `out` must stay in place.
 */
bool dc_list_slot_acquire(struct dc_entry_head *e, const struct dc_outcome *out,
                          bool is_urgent);
/* Frees the entry's slot, or removes the entry from the queue. */
void dc_list_slot_release(struct dc_entry_head *e);
/* Gives each free slot to a group of queued entries. The first has all lists of the others. */
void dc_list_slots_assign(struct dc_work *w, void (*resume)(struct dc_turn **group, size_t n));

/* --- apply_outcome.c --- */

const char *dc_entry_key(const struct dc_entry_head *e);
/* Reconcile the entry as soon as possible. */
void dc_entry_wake(struct dc_entry_head *e);

/*
 * Apply the outcome of reconciling `object`, taking ownership of *out, and then requeue the
 * entry.
 */
void dc_turn_begin(struct dc_entry_head *e, const json_t *object, struct dc_outcome *out);
/* Send the requests of turns that have got a list slot together. */
void dc_turns_resume(struct dc_turn **group, size_t n);
/* Pass the responses and job of a finished turn to the view. `turn` may be NULL. */
void dc_turn_get_results(const struct dc_turn *turn, struct dc_view *view);
/* Cancel and fail the turn's job, because it has timed out. */
void dc_turn_expire(struct dc_turn *turn);
/* Cancel the turn's job if it is interruptible or `always` is set. `turn` may be NULL. */
void dc_turn_interrupt(struct dc_turn *turn, bool always);
/* Cancel any pending requests and job, and free `turn`, which may be NULL. */
void dc_turn_free(struct dc_turn *turn);
