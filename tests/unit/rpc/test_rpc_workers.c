// SPDX-License-Identifier: Apache-2.0
/* test_rpc_workers.c - each job gets a thread, and no more of them are woken than that needs. */
#include "base/num.h"
#include "lib/test.h"
#include "rpc/rpc_priv.h"

int __real_pthread_cond_signal(pthread_cond_t *cond);
int __wrap_pthread_cond_signal(pthread_cond_t *cond);

static _Atomic unsigned n_signals;

int __wrap_pthread_cond_signal(pthread_cond_t *cond)
{
    n_signals++;
    return __real_pthread_cond_signal(cond);
}

/* A job that ends when all have begun. */
struct meeting_job {
    struct dc_rpc_job job;
    pthread_barrier_t *all;
};

static void meet(struct dc_rpc_job *job)
{
    (void)pthread_barrier_wait(dc_container_of(job, struct meeting_job, job)->all);
}

TEST(jobs_that_wait_hold_up_no_others)
{
    struct meeting_job jobs[4];
    struct dc_rpc_workers *w;
    pthread_barrier_t all;
    struct dc_err err = {0};

    assert_int_equal(dc_rpc_workers_new(DC_LEN(jobs), DC_LEN(jobs), &w, &err), 0);
    assert_int_equal(pthread_barrier_init(&all, NULL, DC_LEN(jobs) + 1), 0);
    for (unsigned round = 0; round < 1000; round++) {
        for (size_t i = 0; i < DC_LEN(jobs); i++) {
            jobs[i] = (struct meeting_job){.job.run = meet, .all = &all};
            assert_true(dc_rpc_workers_submit(w, &jobs[i].job));
        }
        (void)pthread_barrier_wait(&all);
    }
    dc_rpc_workers_free(w);
    (void)pthread_barrier_destroy(&all);
}

TEST(no_thread_is_signalled_while_all_are_busy)
{
    struct meeting_job jobs[4];
    struct dc_rpc_workers *w;
    pthread_barrier_t both;
    struct dc_err err = {0};

    assert_int_equal(dc_rpc_workers_new(1, DC_LEN(jobs), &w, &err), 0);
    assert_int_equal(pthread_barrier_init(&both, NULL, 2), 0);
    n_signals = 0;
    for (size_t i = 0; i < DC_LEN(jobs); i++) {
        jobs[i] = (struct meeting_job){.job.run = meet, .all = &both};
        assert_true(dc_rpc_workers_submit(w, &jobs[i].job));
    }
    for (size_t i = 0; i < DC_LEN(jobs); i++)
        (void)pthread_barrier_wait(&both);
    assert_int_equal(n_signals, 0);
    dc_rpc_workers_free(w);
    (void)pthread_barrier_destroy(&both);
}
