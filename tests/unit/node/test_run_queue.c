// SPDX-License-Identifier: Apache-2.0
/* test_run_queue.c - which fill runs next, and which ends before its turn. */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "lib/test.h"
#include "node/jobs/call_slots.h"
#include "node/jobs/run_queue.h"

/*
 * A StartFill of generation 1 whose volume has the fill's name. A name with "push" is a push.
 */
static void admit(struct dc_table *t, const char *fill, enum dc_admit answer)
{
    struct dc_journal_record r = {.generation = 1, .driver = "d"};
    struct dc_job *other = NULL;
    struct dc_err err = {0};

    snprintf(r.fill_id, sizeof r.fill_id, "%s", fill);
    snprintf(r.claim, sizeof r.claim, "%s", strchr(fill, '/') ? fill : "ns/c");
    snprintf(r.volume_id, sizeof r.volume_id, "%s", fill);
    struct dc_job *fresh = dc_job_new(&r);
    fresh->lane = strstr(fill, "push") ? DC_LANE_PUSHES : DC_LANE_FILLS;
    assert_int_equal(dc_table_admit(t, fresh, &other, &err), answer);
    assert_int_equal(err.kind, answer == DC_ADMIT_FAIL ? DC_EXISTS : DC_OK);
    dc_job_unref(t, other);
    dc_job_unref(t, fresh);
}

static void queue(struct dc_table *t, const char *fill)
{
    struct dc_job *found = dc_table_find(t, fill);

    /* A dummy that is not dereferenced. */
    dc_table_queue(t, found, (struct dc_request *)(void *)t);
    dc_job_unref(t, found);
}

static void cancel(struct dc_table *t, const char *fill)
{
    struct dc_job *found = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_table_cancel(t, fill, 1, &found, &err), 0);
    dc_job_unref(t, found);
}

static void finish(struct dc_table *t, const char *fill)
{
    const struct dc_err err = {.kind = DC_CANCELLED};

    dc_job_end(t, dc_table_find(t, fill), &err);
}

static void expect_turn(struct dc_table *t, enum dc_queue_action turn, const char *fill)
{
    struct dc_job *next = NULL;

    assert_int_equal(dc_table_dequeue_job(t, &next), turn);
    if (turn != DC_QUEUE_ACTION_NONE) {
        assert_string_equal(next->record.fill_id, fill);
        assert_false(next->status.waiting);
    }
    dc_job_unref(t, next);
}

TEST(jobs_run_in_the_order_of_queueing)
{
    static const char *const names[] = {"a", "b", "c", "d", "e"};
    static const char *const queued[] = {"b", "a", "c", "d", "e"};
    const struct dc_err ok = {0};
    struct dc_err err = {0};
    struct dc_job_status v;
    struct dc_job *next;
    struct dc_table *t;

    assert_int_equal(dc_table_new(&t, &err), 0);
    t->running_max = 2;
    t->memory.single_tenant = true;
    for (size_t i = 0; i < DC_LEN(names); i++)
        admit(t, names[i], DC_ADMIT_NEW);
    expect_turn(t, DC_QUEUE_ACTION_NONE, NULL); /* nothing has a request yet */
    for (size_t i = 0; i < DC_LEN(queued); i++)
        queue(t, queued[i]);
    expect_turn(t, DC_QUEUE_ACTION_RUN, "a");
    expect_turn(t, DC_QUEUE_ACTION_RUN, "b");
    expect_turn(t, DC_QUEUE_ACTION_NONE, NULL);
    assert_int_equal(t->n_running, 2);
    assert_int_equal(t->n_waiting, 3);
    next = dc_table_find(t, "c");
    dc_job_get_status(t, next, &v);
    assert_true(v.waiting);
    dc_job_unref(t, next);
    assert_int_equal(dc_table_release(t, "c", &err), -1);
    assert_non_null(strstr(err.msg, "is still queued"));

    cancel(t, "c");
    expect_turn(t, DC_QUEUE_ACTION_END, "c"); /* although nothing is free */
    finish(t, "c");
    finish(t, "a"); /* by somebody who takes no next one */
    expect_turn(t, DC_QUEUE_ACTION_RUN, "d");
    next = dc_job_end_and_get_next(t, dc_table_find(t, "b"), &ok);
    assert_string_equal(next->record.fill_id, "e");
    dc_job_unref(t, next);
    next = dc_job_end_and_get_next(t, dc_table_find(t, "d"), &ok);
    assert_null(next);
    assert_int_equal(t->n_running, 1);
    assert_int_equal(t->n_waiting, 0);
    dc_table_free(t);
}

/*
 * A namespace with one fill does not wait for all those of another one; within one they keep
 * their order.
 */
TEST(namespaces_take_turns)
{
    static const char *const come[] = {"a/1", "a/2", "a/3", "a/4", "b/1", "b/2", "c/1"};
    static const char *const go[] = {"a/1", "b/1", "c/1", "a/2", "b/2"};
    static const char *const rest[] = {"d/1", "a/3", "a/4"};
    const struct dc_err ok = {0};
    struct dc_err err = {0};
    struct dc_table *t;

    assert_int_equal(dc_table_new(&t, &err), 0);
    t->running_max = 1;
    for (size_t i = 0; i < DC_LEN(come); i++) {
        admit(t, come[i], DC_ADMIT_NEW);
        queue(t, come[i]);
    }
    for (size_t i = 0; i < DC_LEN(go); i++) {
        expect_turn(t, DC_QUEUE_ACTION_RUN, go[i]);
        dc_job_end(t, dc_table_find(t, go[i]), &ok);
    }
    admit(t, "d/1",
          DC_ADMIT_NEW); /* arrives late, but goes before the namespaces that have had a turn */
    queue(t, "d/1");
    for (size_t i = 0; i < DC_LEN(rest); i++) {
        expect_turn(t, DC_QUEUE_ACTION_RUN, rest[i]);
        dc_job_end(t, dc_table_find(t, rest[i]), &ok);
    }
    dc_table_free(t);
}

/* Those that were cancelled before their turn do not count against their namespace. */
TEST(cancelled_fill_does_not_use_its_namespaces_turn)
{
    struct dc_err err = {0};
    struct dc_table *t;

    assert_int_equal(dc_table_new(&t, &err), 0);
    t->running_max = 1;
    for (int i = 0; i < 5; i++) {
        char name[8];

        snprintf(name, sizeof name, "a/%d", i);
        admit(t, name, DC_ADMIT_NEW);
        queue(t, name);
        if (i == 0)
            expect_turn(t, DC_QUEUE_ACTION_RUN, name);
        else
            cancel(t, name);
    }
    for (int i = 1; i < 5; i++) {
        struct dc_job *next = NULL;

        assert_int_equal(dc_table_dequeue_job(t, &next), DC_QUEUE_ACTION_END);
        dc_job_end(t, next, &(struct dc_err){.kind = DC_CANCELLED});
    }
    admit(t, "a/5", DC_ADMIT_NEW);
    admit(t, "b/1", DC_ADMIT_NEW);
    admit(t, "b/2", DC_ADMIT_NEW);
    queue(t, "b/1");
    queue(t, "b/2");
    queue(t, "a/5");
    finish(t, "a/0");
    expect_turn(t, DC_QUEUE_ACTION_RUN, "b/1");
    finish(t, "b/1");
    expect_turn(t, DC_QUEUE_ACTION_RUN, "a/5");
    finish(t, "a/5");
    expect_turn(t, DC_QUEUE_ACTION_RUN, "b/2");
    dc_table_free(t);
}

/* Its first bytes queue it behind the other fills. */
TEST(upload_without_data_takes_no_slot)
{
    /* A dummy that is not dereferenced. */
    struct dc_request *req = (struct dc_request *)(void *)&(char){0};
    struct dc_err err = {0};
    struct dc_table *t;
    struct dc_job *up;

    assert_int_equal(dc_table_new(&t, &err), 0);
    t->running_max = 1;
    admit(t, "up", DC_ADMIT_NEW);
    up = dc_table_find(t, "up");
    assert_true(dc_table_park(t, up, req));
    assert_int_equal(t->n_waiting, 0);
    expect_turn(t, DC_QUEUE_ACTION_NONE, NULL);
    admit(t, "a", DC_ADMIT_NEW);
    queue(t, "a");
    expect_turn(t, DC_QUEUE_ACTION_RUN, "a");
    assert_true(dc_table_unpark(t, up));
    assert_false(dc_table_unpark(t, up));
    expect_turn(t, DC_QUEUE_ACTION_NONE, NULL);
    finish(t, "a");
    expect_turn(t, DC_QUEUE_ACTION_RUN, "up");

    /* A pause frees the slot, and resuming waits for one again. */
    admit(t, "b", DC_ADMIT_NEW);
    queue(t, "b");
    dc_table_release_run_slot(t, up);
    expect_turn(t, DC_QUEUE_ACTION_RUN, "b");
    assert_int_equal(dc_table_reacquire_run_slot(t, up, 1, &err), -1);
    assert_int_equal(err.kind, DC_EXHAUSTED);
    admit(t, "c", DC_ADMIT_NEW);
    queue(t, "c");
    finish(t, "b");
    expect_turn(t, DC_QUEUE_ACTION_NONE, NULL); /* it had kept its place, and has its thread */
    dc_err_clear(&err);
    assert_int_equal(dc_table_reacquire_run_slot(t, up, 0, &err), 0);

    assert_true(dc_table_park(t, up, req));
    expect_turn(t, DC_QUEUE_ACTION_RUN, "c");
    cancel(t, "up");
    expect_turn(t, DC_QUEUE_ACTION_END, "up");
    finish(t, "up");
    assert_false(dc_table_unpark(t, up));
    dc_job_unref(t, up);
    dc_table_free(t);
}

TEST(new_uploads_do_not_wait_while_slots_are_free)
{
    struct dc_err err = {0};
    struct dc_table *t;

    assert_int_equal(dc_table_new(&t, &err), 0);
    t->running_max = 2;
    t->memory.single_tenant = true;
    admit(t, "up", DC_ADMIT_NEW);
    queue(t, "up");
    struct dc_job *up = dc_table_find(t, "up");
    assert_false(dc_table_lacks_run_slot(t, up));
    expect_turn(t, DC_QUEUE_ACTION_RUN, "up");
    dc_table_release_run_slot(t, up);
    admit(t, "a", DC_ADMIT_NEW);
    queue(t, "a");
    assert_int_equal(dc_table_reacquire_run_slot(t, up, 0, &err), 0);
    expect_turn(t, DC_QUEUE_ACTION_RUN, "a");

    admit(t, "b", DC_ADMIT_NEW);
    queue(t, "b");
    struct dc_job *b = dc_table_find(t, "b");
    assert_true(dc_table_lacks_run_slot(t, b));
    finish(t, "up");
    expect_turn(t, DC_QUEUE_ACTION_RUN, "b");
    finish(t, "a");
    finish(t, "b");
    dc_job_unref(t, b);
    dc_job_unref(t, up);
    dc_table_free(t);
}

/* One that is cancelled before it has a request ends when it gets one. */
TEST(fill_cancelled_before_queueing_ends_at_once)
{
    struct dc_err err = {0};
    struct dc_table *t;

    assert_int_equal(dc_table_new(&t, &err), 0);
    admit(t, "a", DC_ADMIT_NEW);
    cancel(t, "a");
    expect_turn(t, DC_QUEUE_ACTION_NONE, NULL);
    queue(t, "a");
    expect_turn(t, DC_QUEUE_ACTION_END, "a");
    expect_turn(t, DC_QUEUE_ACTION_NONE, NULL); /* once */
    finish(t, "a");
    assert_int_equal(t->n_waiting, 0);
    dc_table_free(t);
}

/* All that wait are to end when the agent stops, and none begins. */
TEST(stopping_ends_all_waiting_fills)
{
    struct dc_err err = {0};
    struct dc_table *t;

    assert_int_equal(dc_table_new(&t, &err), 0);
    t->running_max = 1;
    admit(t, "a", DC_ADMIT_NEW);
    admit(t, "b", DC_ADMIT_NEW);
    queue(t, "a");
    queue(t, "b");
    dc_table_stop(t);
    expect_turn(t, DC_QUEUE_ACTION_END, "a");
    finish(t, "a");
    expect_turn(t, DC_QUEUE_ACTION_END, "b");
    finish(t, "b");
    expect_turn(t, DC_QUEUE_ACTION_NONE, NULL);
    assert_true(dc_table_wait_idle(t, 0));
    dc_table_free(t);
}

TEST(worker_admits_only_one_fill)
{
    struct dc_err err = {0};
    struct dc_table *t;

    assert_int_equal(dc_table_new(&t, &err), 0);
    t->single_fill = true;
    assert_false(dc_table_is_finished(t));
    admit(t, "a", DC_ADMIT_NEW);
    admit(t, "b", DC_ADMIT_FAIL);
    finish(t, "a");
    admit(t, "b", DC_ADMIT_FAIL);
    admit(t, "a", DC_ADMIT_KNOWN);
    assert_false(dc_table_is_finished(t));
    assert_int_equal(dc_table_release(t, "a", &err), 0);
    assert_true(dc_table_is_finished(t));
    dc_table_free(t);
}

/* --- Memory: the table has 100 bytes, of which 25 are the reserve --- */

static struct dc_table *new_table_with_memory(void)
{
    struct dc_table *t;

    assert_int_equal(dc_table_new(&t, &(struct dc_err){0}), 0);
    t->running_max = 64;
    t->memory.bytes = 100;
    return t;
}

/* The table keeps the job that is returned. */
static struct dc_job *queue_wanting(struct dc_table *t, const char *fill, uint64_t bytes)
{
    admit(t, fill, DC_ADMIT_NEW);
    struct dc_job *job = dc_table_find(t, fill);

    dc_job_reservation_init(&job->memory, &t->memory, 0, bytes);
    job->memory.tenant = job->tenant;
    job->memory.kind = job->lane == DC_LANE_PUSHES ? DC_FOR_PUSH : DC_FOR_FILL;
    queue(t, fill);
    dc_job_unref(t, job);
    return job;
}

TEST(one_namespace_leaves_memory_for_another)
{
    struct dc_table *t = new_table_with_memory();

    queue_wanting(t, "a/1", 60);
    const struct dc_job *second = queue_wanting(t, "a/2", 30);
    queue_wanting(t, "a/3", 1);
    expect_turn(t, DC_QUEUE_ACTION_RUN, "a/1");
    expect_turn(t, DC_QUEUE_ACTION_NONE, NULL);
    assert_int_equal(second->status.progress.waits_for, DC_WAIT_MEMORY);
    queue_wanting(t, "b/1", 40);
    expect_turn(t, DC_QUEUE_ACTION_RUN, "b/1");
    queue_wanting(t, "c/1", 1);
    expect_turn(t, DC_QUEUE_ACTION_NONE, NULL);
    finish(t, "a/1");
    expect_turn(t, DC_QUEUE_ACTION_RUN, "c/1");
    expect_turn(t, DC_QUEUE_ACTION_RUN, "a/2");
    expect_turn(t, DC_QUEUE_ACTION_RUN, "a/3");
    assert_string_equal(second->status.progress.waits, "");
    assert_int_equal(t->memory.held, 72);
    dc_table_free(t);
}

TEST(refused_fill_waits_without_memory)
{
    struct dc_table *t = new_table_with_memory();
    struct dc_job *job = queue_wanting(t, "a/1", 10);
    struct dc_memory_charge window = {.account = dc_job_reservation_get_account(&job->memory)};

    queue_wanting(t, "b/1", 50);
    expect_turn(t, DC_QUEUE_ACTION_RUN, "a/1");
    expect_turn(t, DC_QUEUE_ACTION_RUN, "b/1");
    assert_int_equal(dc_memory_grow(&window, 70, &(struct dc_err){0}), -1);
    assert_true(dc_table_requeue(t, job));
    expect_turn(t, DC_QUEUE_ACTION_NONE, NULL);
    assert_int_equal(t->memory.held, 50);
    finish(t, "b/1");
    expect_turn(t, DC_QUEUE_ACTION_NONE, NULL); /* the job has its thread */
    assert_true(job->has_run_slot);
    assert_int_equal(t->memory.held, 70);
    assert_int_equal(dc_memory_grow(&window, 70, &(struct dc_err){0}), 0);

    /* What can never fit does not wait. */
    assert_int_equal(dc_memory_grow(&window, 101, &(struct dc_err){0}), -1);
    assert_false(dc_table_requeue(t, job));
    dc_table_free(t);
}

TEST(reservation_leaves_half_of_the_budget)
{
    struct dc_budget budget = {.bytes = 100};
    struct dc_job_reservation hold;

    dc_job_reservation_init(&hold, &budget, 5, 10);
    dc_job_reservation_raise_estimate(&hold, 30);
    assert_int_equal(hold.wanted, 35);
    dc_job_reservation_raise_estimate(&hold, 200);
    assert_int_equal(hold.wanted, 50);
}

/* --- The shares of namespaces --- */

/* Returns how many of them start. The PVCs are in one namespace, as cached volumes are. */
static unsigned queue_fills(struct dc_table *t, const char *tenant, unsigned n)
{
    unsigned started = 0;
    struct dc_job *job;
    char name[32];

    for (unsigned i = 0; i < n; i++) {
        snprintf(name, sizeof name, "%s%u", tenant, i);
        dc_job_set_tenant(queue_wanting(t, name, 0), tenant);
    }
    for (; dc_table_dequeue_job(t, &job) == DC_QUEUE_ACTION_RUN; started++)
        dc_job_unref(t, job);
    return started;
}

TEST(one_namespace_leaves_slots_for_others)
{
    static const struct {
        unsigned max, started[3];
    } rows[] = {
        {64, {56, 4, 2}}, {9, {7, 1, 1}}, {4, {3, 1, 0}}, {2, {1, 1, 0}}, {1, {1, 0, 0}}};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_table *t = new_table_with_memory();

        t->running_max = rows[i].max;
        assert_int_equal(queue_fills(t, "a", 70), rows[i].started[0]);
        struct dc_job *last = dc_table_find(t, "a69");
        assert_int_equal(last->status.progress.waits_for, DC_WAIT_SLOT);
        assert_true(dc_table_lacks_run_slot(t, last));
        dc_job_unref(t, last);
        assert_int_equal(queue_fills(t, "b", 70), rows[i].started[1]);
        assert_int_equal(queue_fills(t, "c", 70), rows[i].started[2]);
        dc_table_free(t);
    }
}

TEST(a_paused_upload_cannot_take_a_reserved_slot)
{
    struct dc_table *t = new_table_with_memory();
    struct dc_err err = {0};

    t->running_max = 2;
    struct dc_job *up = queue_wanting(t, "a/up", 0);
    expect_turn(t, DC_QUEUE_ACTION_RUN, "a/up");
    dc_table_release_run_slot(t, up);
    assert_int_equal(queue_fills(t, "a", 1), 1);
    assert_int_equal(dc_table_reacquire_run_slot(t, up, 0, &err), -1);
    assert_int_equal(queue_fills(t, "b", 1), 1);
    dc_table_free(t);
}

static bool start_probe(struct dc_table *t, struct dc_job_reservation *h, const char *tenant)
{
    dc_job_reservation_init(h, &t->memory, 5, 0);
    h->kind = DC_FOR_PROBE;
    h->tenant = tenant;
    if (!dc_job_reservation_fits(h))
        return false;
    dc_job_reservation_set(h, h->wanted);
    return true;
}

TEST(probes_and_uploads_leave_memory_for_another_namespace)
{
    struct dc_table *t = new_table_with_memory();
    struct dc_job *upload = queue_wanting(t, "a/up", 5);
    struct dc_memory_account *account = dc_job_reservation_get_account(&upload->memory);
    struct dc_job_reservation probes[3];

    upload->memory.is_upload = true;
    queue_wanting(t, "a/1", 70);
    expect_turn(t, DC_QUEUE_ACTION_RUN, "a/up");
    expect_turn(t, DC_QUEUE_ACTION_RUN, "a/1");
    assert_true(start_probe(t, &probes[0], "a"));
    assert_false(start_probe(t, &probes[1], "a"));
    assert_true(account->may_use(account, 13));
    assert_false(account->may_use(account, 14));
    assert_true(start_probe(t, &probes[2], "b"));
    queue_wanting(t, "b/1", 7);
    expect_turn(t, DC_QUEUE_ACTION_RUN, "b/1");
    dc_table_free(t);
}

TEST(stalled_bucket_calls_leave_slots_for_others)
{
    struct dc_call_slot slots[DC_CALL_SLOTS / 2], more = {.tenant = "a"},
                                                  other = {.tenant = "b"};
    struct dc_table *t = new_table_with_memory();
    struct dc_err err = {0};

    for (size_t i = 0; i < DC_LEN(slots); i++) {
        slots[i].tenant = "a";
        assert_int_equal(dc_call_slot_acquire(t, &slots[i], 0, &err), 0);
    }
    assert_int_equal(dc_call_slot_acquire(t, &more, 1, &err), -1);
    assert_int_equal(err.kind, DC_BUSY);
    dc_err_clear(&err);
    assert_int_equal(dc_call_slot_acquire(t, &other, 0, &err), 0);
    dc_call_slot_release(t, &slots[0]);
    assert_int_equal(dc_call_slot_acquire(t, &more, 0, &err), 0);
    dc_table_free(t);
}

/* --- Pushes --- */

static struct dc_export_progress get_export(struct dc_table *t, const struct dc_job *job)
{
    struct dc_job_status status;

    dc_job_get_status(t, job, &status);
    dc_table_describe_push_wait(t, job, &status.export);
    return status.export;
}

/* Returns how many of them start. */
static unsigned queue_pushes(struct dc_table *t, const char *ns, unsigned n, uint64_t bytes)
{
    unsigned started = 0;
    struct dc_job *job;
    char name[32];

    for (unsigned i = 0; i < n; i++) {
        snprintf(name, sizeof name, "%s/push%u", ns, i);
        queue_wanting(t, name, bytes);
    }
    for (; dc_table_dequeue_job(t, &job) == DC_QUEUE_ACTION_RUN; started++)
        dc_job_unref(t, job);
    return started;
}

TEST(pushes_leave_room_for_other_namespaces)
{
    struct dc_table *t = new_table_with_memory();

    t->memory.bytes = 0;
    assert_int_equal(queue_pushes(t, "a", 9, 1), 4);
    assert_int_equal(queue_pushes(t, "b", 9, 1), 2);
    assert_int_equal(queue_pushes(t, "c", 9, 1), 1);
    assert_int_equal(queue_pushes(t, "d", 9, 1), 1);
    assert_int_equal(queue_pushes(t, "e", 9, 1), 0);
    finish(t, "a/push0");
    expect_turn(t, DC_QUEUE_ACTION_RUN, "e/push0");
    expect_turn(t, DC_QUEUE_ACTION_NONE, NULL);
    cancel(t, "a/push8");
    expect_turn(t, DC_QUEUE_ACTION_END, "a/push8");
    dc_table_free(t);
}

TEST(pushes_leave_room_for_fills)
{
    struct dc_table *t = new_table_with_memory();

    t->running_max = 1;
    assert_int_equal(queue_pushes(t, "a", DC_TABLE_WAITING_MAX / 2 + 9, 25), 2);
    assert_int_equal(queue_pushes(t, "b", 1, 25), 1);
    assert_int_equal(queue_pushes(t, "c", 1, 25), 0);
    assert_int_equal(t->memory.held, 75);

    /* The pushes of its namespace take neither its turn, its run slot nor its reserve. */
    const struct dc_job *fill = queue_wanting(t, "a/1", 25);
    assert_false(dc_table_lacks_run_slot(t, fill));
    queue_wanting(t, "d/1", 25);
    expect_turn(t, DC_QUEUE_ACTION_RUN, "a/1");
    expect_turn(t, DC_QUEUE_ACTION_NONE, NULL);
    dc_table_free(t);
}

TEST(fills_do_not_starve_a_push)
{
    struct dc_table *t = new_table_with_memory();

    queue_wanting(t, "a/1", 10);
    queue_wanting(t, "a/2", 50);
    expect_turn(t, DC_QUEUE_ACTION_RUN, "a/1");
    expect_turn(t, DC_QUEUE_ACTION_RUN, "a/2");
    const struct dc_job *push = queue_wanting(t, "b/push", 80); /* over the share of pushes */
    queue_wanting(t, "a/3", 1);
    expect_turn(t, DC_QUEUE_ACTION_NONE, NULL);
    assert_true(get_export(t, push).queue.lacks_memory);
    assert_non_null(strstr(get_export(t, push).waits, "memory"));
    finish(t, "a/2");
    expect_turn(t, DC_QUEUE_ACTION_RUN, "b/push");
    assert_false(get_export(t, push).queue.is_queued);
    assert_string_equal(get_export(t, push).waits, "");
    dc_table_free(t);
}

/* The clock may have started only seconds ago, so the past is moved instead of the present. */
static void age_queue(struct dc_table *t, struct dc_job *job)
{
    job->since_ns = t->lanes[DC_LANE_FILLS].progress_ns = t->lanes[DC_LANE_PUSHES].progress_ns =
        0;
}

static bool has_queue_moved(struct dc_table *t, const struct dc_job *job)
{
    const uint64_t uptime_s = dc_clock_ns() / DC_NS_PER_S;

    return get_export(t, job).queue.idle_s < uptime_s;
}

TEST(a_queued_push_knows_whether_the_queue_moves)
{
    static const struct dc_export_progress steps[] = {
        {.read = 1}, {.read = 1, .stored = 1}, {.read = 1, .stored = 1, .verified = 1}};
    struct dc_table *t = new_table_with_memory();
    struct dc_job *fill = queue_wanting(t, "a/1", 10), *first = queue_wanting(t, "a/push", 60);
    struct dc_job *second = queue_wanting(t, "b/push", 60);

    expect_turn(t, DC_QUEUE_ACTION_RUN, "a/1");
    expect_turn(t, DC_QUEUE_ACTION_RUN, "a/push");
    assert_true(get_export(t, second).queue.is_queued);
    assert_false(get_export(t, second).queue.lacks_memory);
    for (size_t i = 0; i < DC_LEN(steps); i++) {
        age_queue(t, second);
        dc_job_export_progress(t, first, &steps[i]);
        assert_true(has_queue_moved(t, second));
    }
    age_queue(t, second);
    dc_job_set_listed_files(t, first, 1);
    assert_true(has_queue_moved(t, second));
    age_queue(t, second);
    dc_job_set_listed_files(t, first, 1);
    dc_job_export_progress(t, first, &steps[2]);
    dc_job_set_progress(t, fill, &(struct dc_fill_progress){.durable = 1});
    assert_false(has_queue_moved(t, second));

    /* Fills count once it waits for their memory. */
    dc_job_reservation_set(&fill->memory, 50);
    finish(t, "a/push");
    assert_true(has_queue_moved(t, second));
    dc_table_free(t);
}
