// SPDX-License-Identifier: Apache-2.0
/* node/fill/loop_threads.c - the event loop threads that run fills. */
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/log.h"
#include "node/fill/fill.h"

struct loop_thread {
    struct dc_loop *loop;
    pthread_t thread;
    bool runs;
};

struct dc_loop_threads {
    unsigned n;
    _Atomic unsigned turn;
    struct loop_thread v[DC_LOOP_THREADS_MAX];
};

static void *writer_main(void *arg)
{
    struct loop_thread *w = arg;
    struct dc_err err = {0};

    /*
     * If this loop fails, its fills would hang forever. Abort so that the agent is restarted.
     */
    if (dc_loop_run(w->loop, &err) != 0) {
        dc_log_err(DC_LOG_ERROR, "node", "a writer thread cannot continue; stopping the agent",
                   &err, NULL);
        abort();
    }
    return NULL;
}

static int start_writer(struct loop_thread *w, struct dc_err *err)
{
    if (dc_loop_new(&w->loop, err) != 0)
        return -1;
    int rc = pthread_create(&w->thread, NULL, writer_main, w);
    if (rc != 0)
        return dc_fail(err, DC_NO_MEMORY, rc, "writer thread");
    w->runs = true;
    return 0;
}

int dc_loop_threads_new(unsigned n, struct dc_loop_threads **ret, struct dc_err *err)
{
    struct dc_loop_threads *w = calloc(1, sizeof *w);

    if (!w)
        return dc_fail(err, DC_NO_MEMORY, 0, "writers");
    w->n = n < 1 ? 1 : n > DC_LOOP_THREADS_MAX ? DC_LOOP_THREADS_MAX : n;
    for (unsigned i = 0; i < w->n; i++) {
        if (start_writer(&w->v[i], err) != 0) {
            dc_loop_threads_free(w);
            return -1;
        }
    }
    *ret = w;
    return 0;
}

void dc_loop_threads_free(struct dc_loop_threads *w)
{
    if (!w)
        return;
    for (unsigned i = 0; i < w->n; i++) {
        if (w->v[i].runs) {
            dc_loop_stop(w->v[i].loop);
            pthread_join(w->v[i].thread, NULL);
        }
        dc_loop_free(w->v[i].loop);
    }
    free(w);
}

struct dc_loop_threads_hang dc_loop_threads_find_hang(const struct dc_loop_threads *w,
                                                      uint32_t hang_ms)
{
    struct dc_loop_threads_hang hang = {.n = w->n};

    for (unsigned i = 0; i < w->n; i++) {
        uint64_t ms = dc_loop_busy_ms(w->v[i].loop);

        hang.n_blocked += ms >= hang_ms;
        hang.longest_ms = DC_MAX(hang.longest_ms, ms);
    }
    return hang;
}

struct dc_loop *dc_loop_threads_next(struct dc_loop_threads *w)
{
    return w->v[atomic_fetch_add(&w->turn, 1) % w->n].loop;
}

/* --- Tasks that another thread waits for --- */

static void set_flag(struct dc_monitor *monitor, bool *flag)
{
    dc_monitor_lock(monitor);
    *flag = true;
    dc_monitor_wake_all(monitor);
    dc_monitor_unlock(monitor);
}

static void run_start(struct dc_loop_work *work)
{
    struct dc_loop_task *task = dc_container_of(work, struct dc_loop_task, start_work);

    task->start(task);
}

static void run_cancel(struct dc_loop_work *work)
{
    struct dc_loop_task *task = dc_container_of(work, struct dc_loop_task, cancel_work);

    task->cancel(task);
    set_flag(task->monitor, &task->cancel_ran);
}

void dc_loop_task_post(struct dc_loop_task *task)
{
    /* No lock is needed, because the loop does not have the task yet. */
    task->ended = task->cancel_posted = task->cancel_ran = false;
    task->start_work.run = run_start;
    task->cancel_work.run = run_cancel;
    dc_loop_post(task->loop, &task->start_work);
}

void dc_loop_task_end(struct dc_loop_task *task)
{
    set_flag(task->monitor, &task->ended);
}

bool dc_loop_task_is_done(struct dc_loop_task *task, bool cancel)
{
    if (cancel && !task->cancel_posted && !task->ended) {
        task->cancel_posted = true;
        dc_monitor_unlock(task->monitor);
        dc_loop_post(task->loop, &task->cancel_work);
        dc_monitor_lock(task->monitor);
    }
    return task->ended && task->cancel_posted == task->cancel_ran;
}
