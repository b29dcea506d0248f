// SPDX-License-Identifier: Apache-2.0
/*
 * test_fill_table.c - admission to volumes: every order of calls that could allow two writers.
 */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "node/jobs/table.h"

static struct dc_job *job_of(const char *ns, const char *fill, int64_t generation,
                             const char *volume)
{
    struct dc_journal_record r = {.generation = generation, .driver = "d"};

    snprintf(r.fill_id, sizeof r.fill_id, "%s", fill);
    snprintf(r.volume_id, sizeof r.volume_id, "%s", volume);
    snprintf(r.claim, sizeof r.claim, "%s/c", ns);
    struct dc_job *made = dc_job_new(&r);
    assert_non_null(made);
    return made;
}

static struct dc_job *job(const char *fill, int64_t generation, const char *volume)
{
    return job_of("ns", fill, generation, volume);
}

enum verb { START, CANCEL, RELEASE, FINISH, RECOVER };

/* An operation and its expected result: an admission for START, otherwise an error kind. */
struct step {
    enum verb verb;
    const char *fill;
    int64_t generation;
    const char *volume;
    int answer;
    enum dc_err_kind kind;
};

/* Ends the job as its thread would, and drops the thread's reference. */
static void finish(struct dc_table *t, const char *fill)
{
    const struct dc_err err = {.kind = DC_CANCELLED};
    struct dc_job *found = t->jobs;

    while (found && strcmp(found->record.fill_id, fill) != 0)
        found = found->next;
    assert_non_null(found);
    dc_job_end(t, dc_job_ref(t, found), &err);
}

static void start(struct dc_table *t, const struct step *s)
{
    struct dc_job *fresh = job(s->fill, s->generation, s->volume), *other = NULL;
    struct dc_err err = {0};
    enum dc_admit answer = dc_table_admit(t, fresh, &other, &err);

    assert_int_equal(answer, s->answer);
    assert_int_equal(err.kind, s->kind);
    if (answer == DC_ADMIT_WAIT)
        assert_true(other->cancel || other->recovering);
    dc_job_unref(t, other);
    dc_job_unref(t, fresh);
}

static void take_step(struct dc_table *t, const struct step *s)
{
    struct dc_job *other = NULL;
    struct dc_err err = {0};

    switch (s->verb) {
    case START:
        start(t, s);
        return;
    case CANCEL:
        (void)dc_table_cancel(t, s->fill, s->generation, &other, &err);
        if (other)
            assert_true(other->cancel);
        dc_job_unref(t, other);
        break;
    case RELEASE:
        (void)dc_table_release(t, s->fill, &err);
        break;
    case FINISH:
        finish(t, s->fill);
        break;
    case RECOVER:
        other = job(s->fill, s->generation, s->volume);
        dc_table_recover(t, other);
        dc_job_unref(t, other);
        break;
    }
    assert_int_equal(err.kind, s->kind);
}

#define STORY_MAX 10
static const struct {
    const char *what;
    struct step steps[STORY_MAX];
} stories[] = {
    {"the same again is known",
     {{START, "a", 1, "v", DC_ADMIT_NEW, DC_OK},
      {START, "a", 1, "v", DC_ADMIT_KNOWN, DC_OK},
      {FINISH, "a", 0, NULL, 0, DC_OK},
      {START, "a", 1, "v", DC_ADMIT_KNOWN, DC_OK}}},
    {"an older generation is fenced, running or forgotten",
     {{START, "a", 2, "v", DC_ADMIT_NEW, DC_OK},
      {START, "a", 1, "v", DC_ADMIT_FAIL, DC_FENCED},
      {CANCEL, "a", 1, NULL, 0, DC_FENCED},
      {FINISH, "a", 0, NULL, 0, DC_OK},
      {RELEASE, "a", 0, NULL, 0, DC_OK},
      {START, "a", 1, "v", DC_ADMIT_FAIL, DC_FENCED},
      {START, "a", 3, "v", DC_ADMIT_NEW, DC_OK}}},
    {"one that was released never begins again: its volume is somebody's by now",
     {{START, "a", 2, "v", DC_ADMIT_NEW, DC_OK},
      {FINISH, "a", 0, NULL, 0, DC_OK},
      {RELEASE, "a", 0, NULL, 0, DC_OK},
      {START, "a", 2, "v", DC_ADMIT_FAIL, DC_FENCED}}},
    {"a newer one waits for the older, which is told to end",
     {{START, "a", 1, "v", DC_ADMIT_NEW, DC_OK},
      {START, "a", 2, "v", DC_ADMIT_WAIT, DC_OK},
      {START, "a", 1, "v", DC_ADMIT_FAIL, DC_FENCED}, /* while it waits */
      {FINISH, "a", 0, NULL, 0, DC_OK},
      {START, "a", 2, "v", DC_ADMIT_NEW, DC_OK}}},
    {"one writer a volume",
     {{START, "a", 1, "v", DC_ADMIT_NEW, DC_OK},
      {START, "b", 1, "v", DC_ADMIT_FAIL, DC_EXISTS},
      {START, "b", 1, "w", DC_ADMIT_NEW, DC_OK},
      {CANCEL, "a", 1, NULL, 0, DC_OK},
      {START, "c", 1, "v", DC_ADMIT_FAIL, DC_EXISTS}, /* cancelled is not yet gone */
      {FINISH, "a", 0, NULL, 0, DC_OK},
      {START, "c", 1, "v", DC_ADMIT_NEW, DC_OK}}},
    {"a start that comes after its own cancellation",
     {{CANCEL, "a", 3, NULL, 0, DC_OK},
      {START, "a", 3, "v", DC_ADMIT_FAIL, DC_FENCED},
      {START, "a", 2, "v", DC_ADMIT_FAIL, DC_FENCED},
      {START, "a", 4, "v", DC_ADMIT_NEW, DC_OK}}},
    {"cancelled and remembered: the same again is known, not begun",
     {{START, "a", 1, "v", DC_ADMIT_NEW, DC_OK},
      {CANCEL, "a", 1, NULL, 0, DC_OK},
      {FINISH, "a", 0, NULL, 0, DC_OK},
      {START, "a", 1, "v", DC_ADMIT_KNOWN, DC_OK},
      {RELEASE, "a", 0, NULL, 0, DC_OK},
      {START, "a", 1, "v", DC_ADMIT_FAIL, DC_FENCED}}},
    {"a start that waits for an older one to end is cancelled while it waits",
     {{START, "a", 1, "v", DC_ADMIT_NEW, DC_OK},
      {START, "a", 2, "v", DC_ADMIT_WAIT, DC_OK},
      {CANCEL, "a", 2, NULL, 0, DC_OK},
      {START, "a", 2, "v", DC_ADMIT_FAIL, DC_FENCED},
      {FINISH, "a", 0, NULL, 0, DC_OK},
      {START, "a", 2, "v", DC_ADMIT_FAIL, DC_FENCED},
      {START, "a", 3, "v", DC_ADMIT_NEW, DC_OK}}},
    {"release",
     {{RELEASE, "a", 0, NULL, 0, DC_OK},
      {START, "a", 1, "v", DC_ADMIT_NEW, DC_OK},
      {RELEASE, "a", 0, NULL, 0, DC_PRECONDITION},
      {FINISH, "a", 0, NULL, 0, DC_OK},
      {RELEASE, "a", 0, NULL, 0, DC_OK},
      {RELEASE, "a", 0, NULL, 0, DC_OK}}},
    {"what a crash left is in the way of its fill and of its volume",
     {{RECOVER, "a", 1, "v", 0, DC_OK},
      {START, "a", 1, "v", DC_ADMIT_WAIT, DC_OK},
      {START, "b", 1, "v", DC_ADMIT_WAIT, DC_OK},
      {CANCEL, "a", 1, NULL, 0, DC_OK},
      {RELEASE, "a", 0, NULL, 0, DC_OK},
      {FINISH, "a", 0, NULL, 0, DC_OK},
      {START, "b", 1, "v", DC_ADMIT_NEW, DC_OK}}},
    {"cancelled while it is what a crash left",
     {{RECOVER, "a", 1, "v", 0, DC_OK},
      {CANCEL, "a", 1, NULL, 0, DC_OK},
      {START, "a", 1, "v", DC_ADMIT_FAIL, DC_FENCED},
      {START, "a", 2, "v", DC_ADMIT_WAIT, DC_OK},
      {FINISH, "a", 0, NULL, 0, DC_OK},
      {START, "a", 1, "v", DC_ADMIT_FAIL, DC_FENCED},
      {START, "a", 2, "v", DC_ADMIT_NEW, DC_OK}}},
    {"what a crash left fences the attempts before it",
     {{RECOVER, "a", 3, "v", 0, DC_OK},
      {START, "a", 2, "v", DC_ADMIT_FAIL, DC_FENCED},
      {FINISH, "a", 0, NULL, 0, DC_OK},
      {START, "a", 2, "v", DC_ADMIT_FAIL, DC_FENCED},
      {START, "a", 3, "v", DC_ADMIT_NEW, DC_OK}}},
};

TEST(call_sequences_give_the_expected_admissions)
{
    for (size_t i = 0; i < DC_LEN(stories); i++) {
        struct dc_err err = {0};
        struct dc_table *t;

        print_message("%s\n", stories[i].what);
        assert_int_equal(dc_table_new(&t, &err), 0);
        for (size_t k = 0; k < STORY_MAX && stories[i].steps[k].fill; k++)
            take_step(t, &stories[i].steps[k]);
        dc_table_free(t);
    }
}

/* How many more fills of a namespace are admitted. */
static unsigned fit(struct dc_table *t, const char *ns, bool upload)
{
    static unsigned fills;

    for (unsigned n = 0;; n++) {
        struct dc_job *other = NULL;
        struct dc_err err = {0};
        char name[16];

        snprintf(name, sizeof name, "f%u", fills++);
        struct dc_job *fresh = job_of(ns, name, 1, name);
        fresh->upload = upload;
        enum dc_admit answer = dc_table_admit(t, fresh, &other, &err);
        dc_job_unref(t, fresh);
        if (answer != DC_ADMIT_NEW) {
            assert_int_equal(err.kind, DC_BUSY);
            return n;
        }
    }
}

TEST(one_namespace_cannot_exhaust_the_table)
{
    struct dc_err err = {0};
    struct dc_table *t;

    assert_int_equal(dc_table_new(&t, &err), 0);
    assert_int_equal(fit(t, "greedy", true), DC_TABLE_UPLOADS_MAX / 2);
    assert_true(DC_TABLE_UPLOADS_MAX / 2 >= 1000);
    assert_int_equal(fit(t, "other", true), DC_TABLE_UPLOADS_MAX / 4);
    assert_int_equal(fit(t, "greedy", false),
                     0); /* its uploads are queued, because they were never parked */
    dc_table_free(t);

    assert_int_equal(dc_table_new(&t, &err), 0);
    assert_int_equal(fit(t, "greedy", false), DC_TABLE_WAITING_MAX / 2);
    assert_int_equal(fit(t, "other", false), DC_TABLE_WAITING_MAX / 4);
    assert_true(fit(t, "greed", false) > 0); /* a different namespace */
    dc_table_stop(t);
    assert_true(dc_job_cancelled(t, t->jobs));
    take_step(t, &(struct step){START, "late", 1, "late", DC_ADMIT_FAIL, DC_UNAVAILABLE});
    dc_table_free(t);
}

TEST(oldest_unreleased_fills_are_forgotten)
{
    struct dc_err err = {0};
    struct dc_job *list[1024], *found;
    struct dc_table *t;
    char name[16];

    assert_int_equal(dc_table_new(&t, &err), 0);
    for (int i = 0; i < 300; i++) {
        snprintf(name, sizeof name, "f%d", i);
        take_step(t, &(struct step){START, name, 1, name, DC_ADMIT_NEW, DC_OK});
        finish(t, name);
    }
    size_t n = dc_table_list(t, list, DC_LEN(list));
    assert_int_equal(n, 256);
    for (size_t i = 0; i < n; i++)
        dc_job_unref(t, list[i]);
    assert_null(dc_table_find(t, "f0"));
    found = dc_table_find(t, "f299");
    assert_non_null(found);
    dc_job_unref(t, found);
    dc_table_free(t);
}

/* Only unreleased fills count towards the limit. */
TEST(released_do_not_count)
{
    struct dc_err err = {0};
    struct dc_job *list[64];
    struct dc_table *t;
    char name[16];

    assert_int_equal(dc_table_new(&t, &err), 0);
    for (int i = 0; i < 300; i++) {
        snprintf(name, sizeof name, "f%d", i);
        take_step(t, &(struct step){START, name, 1, name, DC_ADMIT_NEW, DC_OK});
        finish(t, name);
        if (i < 290)
            take_step(t, &(struct step){RELEASE, name, 1, name, 0, DC_OK});
    }
    size_t n = dc_table_list(t, list, DC_LEN(list));
    assert_int_equal(n, 10);
    for (size_t i = 0; i < n; i++)
        dc_job_unref(t, list[i]);
    dc_table_free(t);
}

/* A released fill that is still attached blocks its volume, but is not listed. */
TEST(released_is_not_shown)
{
    struct dc_err err = {0};
    struct dc_job *list[4];
    struct dc_table *t;

    for (int told = 0; told < 2; told++) {
        assert_int_equal(dc_table_new(&t, &err), 0);
        if (!told) /* the fill log has it, but not as open */
            dc_table_restore_fence(t, "a", 2, 0);
        take_step(t, &(struct step){RECOVER, "a", 2, "v", 0, DC_OK});
        if (told) /* now */
            take_step(t, &(struct step){RELEASE, "a", 0, NULL, 0, DC_OK});
        assert_null(dc_table_find(t, "a"));
        assert_int_equal(dc_table_list(t, list, DC_LEN(list)), 0);
        assert_false(dc_table_wait_idle(t, 0));
        finish(t, "a");
        assert_null(t->jobs);
        assert_true(dc_table_wait_idle(t, 0));
        dc_table_free(t);
    }
}

TEST(interrupted_fill_is_listed_until_released)
{
    const struct dc_job_status ended = {.phase = DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED};
    struct dc_err err = {0};
    struct dc_job_status v;
    struct dc_table *t;

    assert_int_equal(dc_table_new(&t, &err), 0);
    for (int i = 0; i < 3; i++) {
        static const char *const names[] = {"detached", "attached", "ended"};
        struct dc_job *left = job(names[i], 2, names[i]);

        dc_table_restore_fence(t, names[i], 2, 0);
        dc_table_restore(t, left, i == 2 ? &ended : NULL);
        dc_job_unref(t, left);
    }
    take_step(t, &(struct step){RECOVER, "attached", 2, "attached", 0, DC_OK});
    for (int i = 0; i < 3; i++) {
        static const struct {
            const char *fill;
            Decant__V1alpha1__FillPhase phase;
        } shown[] = {{"detached", DECANT__V1ALPHA1__FILL_PHASE__FAILED},
                     {"attached", DECANT__V1ALPHA1__FILL_PHASE__RELEASING},
                     {"ended", DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED}};
        struct dc_job *found = dc_table_find(t, shown[i].fill);

        dc_job_get_status(t, found, &v);
        assert_int_equal(v.phase, shown[i].phase);
        dc_job_unref(t, found);
    }
    finish(t, "attached");
    assert_true(dc_table_wait_idle(t, 0));
    take_step(t, &(struct step){START, "ended", 2, "ended", DC_ADMIT_KNOWN, DC_OK});
    take_step(t, &(struct step){START, "attached", 1, "x", DC_ADMIT_FAIL, DC_FENCED});
    take_step(t, &(struct step){START, "attached", 2, "x", DC_ADMIT_NEW, DC_OK});
    take_step(t, &(struct step){START, "detached", 2, "y", DC_ADMIT_NEW, DC_OK});
    assert_int_equal(t->n_ended, 1);
    take_step(t, &(struct step){RELEASE, "ended", 0, NULL, 0, DC_OK});
    assert_int_equal(t->n_ended, 0);
    assert_int_equal(dc_table_last_generation(t, "ended"), 2);
    assert_int_equal(dc_table_last_generation(t, "never"), 0);
    dc_table_free(t);
}

TEST(volume_ids_are_separate_for_each_driver)
{
    struct dc_err err = {0};
    struct dc_job *other = NULL, *mine = job("a", 1, "v"), *theirs = job("b", 1, "v");
    struct dc_table *t;

    assert_int_equal(dc_table_new(&t, &err), 0);
    memcpy(theirs->record.driver, "e", sizeof "e");
    assert_int_equal(dc_table_admit(t, mine, &other, &err), DC_ADMIT_NEW);
    assert_int_equal(dc_table_admit(t, theirs, &other, &err), DC_ADMIT_NEW);
    dc_job_unref(t, mine);
    dc_job_unref(t, theirs);
    dc_table_free(t);
}

TEST(least_recently_used_fences_are_forgotten)
{
    struct dc_err err = {0};
    struct dc_table *t;
    struct dc_job *none;
    char name[16];

    assert_int_equal(dc_table_new(&t, &err), 0);
    dc_table_restore_fence(t, "kept", 7, 0);
    for (int i = 0; i < DC_FENCES_MAX + 10; i++) {
        snprintf(name, sizeof name, "f%d", i);
        dc_table_restore_fence(t, name, 1, 0);
        assert_int_equal(dc_table_last_generation(t, name), 1);
        assert_int_equal(dc_table_cancel(t, "kept", 1, &none, &err), 0);
        assert_int_equal(dc_table_last_generation(t, "kept"), 7); /* used, so not forgotten */
    }
    assert_int_equal(t->fences.n, DC_FENCES_MAX);
    dc_table_free(t);
}

TEST(status_follows_progress_and_result)
{
    const struct dc_fill_progress p = {.state = DC_FILL_FLUSHING, .durable = 5};
    const struct dc_err ok = {0};
    struct dc_err err = {0};
    struct dc_job_status v;
    struct dc_table *t;

    assert_int_equal(dc_table_new(&t, &err), 0);
    take_step(t, &(struct step){START, "a", 1, "v", DC_ADMIT_NEW, DC_OK});
    struct dc_job *a = dc_table_find(t, "a");
    dc_job_wait(t, a, 0, 10); /* times out without a change */
    dc_job_set_progress(t, a, &p);
    dc_job_get_status(t, a, &v);
    assert_int_equal(v.phase, DECANT__V1ALPHA1__FILL_PHASE__FLUSHING);
    assert_int_equal(v.progress.durable, 5);
    assert_int_equal(v.version, 1);
    dc_job_wait(t, a, 0, 10000); /* returns at once after a change */
    assert_false(dc_table_wait_idle(t, 10));
    dc_job_end(t, dc_job_ref(t, a), &ok);
    dc_job_get_status(t, a, &v);
    assert_int_equal(v.phase, DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED);
    assert_true(dc_table_wait_idle(t, 0));
    dc_job_unref(t, a);
    dc_table_free(t);
}

/*
 * An interrupted fill carries no more information than an unknown one, so completed fills are
 * kept instead.
 */
TEST(interrupted_fills_are_evicted_first)
{
    const struct dc_job_status done = {.phase = DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED};
    struct dc_err err = {0};
    struct dc_job *found;
    struct dc_table *t;
    char name[16];

    assert_int_equal(dc_table_new(&t, &err), 0);
    for (int i = 0; i < 1000; i++) {
        snprintf(name, sizeof name, "f%d", i);
        struct dc_job *old = job(name, 1, name);
        dc_table_restore(t, old, i % 10 == 0 ? &done : NULL);
        dc_job_unref(t, old);
    }
    assert_int_equal(t->n_ended, DC_TABLE_ENDED_MAX);
    for (int i = 0; i < 1000; i += 10) {
        snprintf(name, sizeof name, "f%d", i);
        found = dc_table_find(t, name);
        assert_non_null(found);
        dc_job_unref(t, found);
    }
    dc_table_free(t);
}

TEST(only_failed_or_interrupted_work_is_unfinished)
{
    enum { RUNS = -1 };
    static const struct {
        const char *name;
        enum dc_job_kind kind;
        bool serves_downloads;
        int result;
        bool unfinished;
    } rows[] = {
        {"running fill", DC_JOB_FILL, false, RUNS, true},
        {"cancelled fill", DC_JOB_FILL, false, DC_CANCELLED, true},
        {"successful fill", DC_JOB_FILL, false, DC_OK, false},
        {"running push", DC_JOB_EXPORT, false, RUNS, true},
        {"successful push", DC_JOB_EXPORT, false, DC_OK, false},
        {"offered download", DC_JOB_EXPORT, true, RUNS, false},
        {"withdrawn download", DC_JOB_EXPORT, true, DC_CANCELLED, false},
        {"offered clone source", DC_JOB_CLONE_SOURCE, false, RUNS, false},
        {"unreadable clone source", DC_JOB_CLONE_SOURCE, false, DC_DEVICE, true},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_job *tested = job("a", 1, "v"), *done = job("b", 1, "w"), *other = NULL;
        struct dc_err err = {0};
        struct dc_table *t;

        assert_int_equal(dc_table_new(&t, &err), 0);
        assert_false(dc_table_has_unfinished_work(t));
        tested->kind = rows[i].kind;
        assert_int_equal(dc_table_admit(t, tested, &other, &err), DC_ADMIT_NEW);
        assert_int_equal(dc_table_admit(t, done, &other, &err), DC_ADMIT_NEW);
        dc_job_end(t, done, &err);
        if (rows[i].serves_downloads)
            dc_job_export_progress(t, tested,
                                   &(struct dc_export_progress){.token_digest = "x"});
        if (rows[i].result != RUNS)
            dc_job_end(t, tested, &(struct dc_err){.kind = (enum dc_err_kind)rows[i].result});
        if (dc_table_has_unfinished_work(t) != rows[i].unfinished)
            fail_msg("%s", rows[i].name);
        if (rows[i].result == RUNS)
            dc_job_end(t, tested, &err);
        dc_table_free(t);
    }
}
