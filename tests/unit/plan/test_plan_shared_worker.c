// SPDX-License-Identifier: Apache-2.0
/* unit/plan/test_plan_shared_worker.c - how long PVCs that share a worker pod wait for each other. */
#include "lib/test.h"
#include "plan/shared_worker.h"

#include "base/num.h"

#define NOW  100000u
#define MANY 10000u

TEST(a_shared_pod_waits_briefly_for_more_pvcs)
{
    static const struct {
        const char *name;
        uint64_t first, last; /* Milliseconds ago. */
        unsigned n;
        uint64_t more, wait;
    } rows[] = {
        {"alone", 0, 0, 1, 0, 0},
        {"one has just been created", 0, 0, 1, 200, 200},
        {"the first of many", 0, 0, 1, MANY, 1000},
        {"another one came", 200, 50, 2, MANY, 950},
        {"the last of many", 200, 0, 5, 0, 0},
        {"nobody came", 1000, 1000, 1, MANY, 0},
        {"they come and come", 3900, 10, 9, MANY, 100},
        {"too long", 4100, 10, 9, MANY, 0},
        {"enough", 100, 0, DC_SHARED_WORKER_MAX, MANY, 0},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct dc_worker_candidates crowd = {NOW, NOW - rows[i].first, NOW - rows[i].last,
                                                   rows[i].n, rows[i].more};

        print_message("%s\n", rows[i].name);
        assert_int_equal(dc_shared_worker_gather_ms(&crowd), rows[i].wait);
    }
}

TEST(a_shared_pod_is_kept_while_other_pvcs_use_it)
{
    static const struct {
        const char *name;
        uint64_t done, last; /* Milliseconds ago. */
        unsigned busy;
        bool runs;
        uint64_t keep;
    } rows[] = {
        {"the last one", 0, 0, 0, true, 0},
        {"others fill", 0, 0, 3, true, 4000},
        {"one is late", 4500, 4100, 1, true, 0},
        {"another one is done since", 4500, 1000, 1, true, 3000},
        {"one after the other", 19900, 100, 1, true, 100},
        {"too long", 20000, 100, 1, true, 0},
        {"it does not run", 0, 0, 3, false, 0},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct dc_worker_users users = {NOW, NOW - rows[i].done, NOW - rows[i].last,
                                              rows[i].busy, rows[i].runs};

        print_message("%s\n", rows[i].name);
        assert_int_equal(dc_shared_worker_keep_ms(&users), rows[i].keep);
    }
}

TEST(a_shared_pod_that_does_not_start_is_left_after_a_timeout)
{
    static const struct {
        const char *name;
        const char *reason;
        uint64_t since, wait;
    } rows[] = {
        {"a new pod", "", 1000, 59000},
        {"a pod that has not started for a minute", "", 60000, 0},
        {"an unschedulable pod", "WorkerUnschedulable", 0, 0},
        {"a container that has just failed to start", "WorkerNotStarted", 1000, 4000},
        {"a container that has not started for five seconds", "WorkerNotStarted", 5000, 0},
        /* Another pod would not have the image either. */
        {"the image cannot be pulled", "WorkerImageNotPulled", 60000, 60000},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        print_message("%s\n", rows[i].name);
        assert_int_equal(dc_shared_worker_start_ms(NOW, NOW - rows[i].since, rows[i].reason),
                         rows[i].wait);
    }
    assert_int_equal(dc_shared_worker_progress_timeout_ms(NOW, NOW - 1000), 9000);
    assert_int_equal(dc_shared_worker_progress_timeout_ms(NOW, NOW - 10000), 0);
}
