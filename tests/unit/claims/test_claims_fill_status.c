// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply/fill_status.c: an agent's status stream and its response to StartFill, which can
 * arrive in any order.
 */
#include "base/num.h"
#include "claims/apply/fill_status.h"
#include "lib/test.h"

#define FILL "fill-1"

int __wrap_dc_agents_call(struct dc_agents *agents, const struct dc_agent_endpoint *to,
                          const char *method, const ProtobufCMessage *req, uint32_t timeout_ms,
                          const struct dc_agent_events *events, struct dc_agent_call **ret,
                          struct dc_err *err);
void __wrap_dc_wake(struct dc_work *work, const struct dc_reconciler *r, const char *key);
struct dc_runtime *__wrap_dc_work_runtime(const struct dc_work *work);

static struct dc_runtime runtime;
static struct dc_agent_events stream; /* The callbacks of the latest call. */

int __wrap_dc_agents_call(struct dc_agents *agents, const struct dc_agent_endpoint *to,
                          const char *method, const ProtobufCMessage *req, uint32_t timeout_ms,
                          const struct dc_agent_events *events, struct dc_agent_call **ret,
                          struct dc_err *err)
{
    (void)agents, (void)to, (void)req, (void)timeout_ms, (void)err;
    assert_string_equal(method, "WatchFills");
    stream = *events;
    *ret = (struct dc_agent_call *)&stream; /* Never dereferenced. */
    return 0;
}

void __wrap_dc_wake(struct dc_work *work, const struct dc_reconciler *r, const char *key)
{
    (void)work, (void)r, (void)key;
}

struct dc_runtime *__wrap_dc_work_runtime(const struct dc_work *work)
{
    (void)work;
    return &runtime;
}

/* Delivers the agent's response to StartFill. */
static void answer(struct dc_claims *c, struct dc_entry *e)
{
    Decant__V1alpha1__FillStatus status = DECANT__V1ALPHA1__FILL_STATUS__INIT;

    status.fill_id = (char[]){FILL};
    status.generation = 1;
    status.phase = DECANT__V1ALPHA1__FILL_PHASE__ATTACHING;
    dc_fill_on_status(c, e, &status);
}

/* Delivers the stream's first message, from before the agent knew the fill. */
static void begin_stream(void)
{
    Decant__V1alpha1__FillsUpdate update = DECANT__V1ALPHA1__FILLS_UPDATE__INIT;

    update.complete = true;
    stream.message(stream.arg, &update.base);
}

static void watch_fills(struct dc_claims *c, struct dc_entry *e, const struct dc_agent_pod *pod)
{
    dc_fill_stream_join(c, e, pod);
    dc_fill_stream_open(e);
}

enum { WATCH, ANSWER, DONE, STREAM, STEPS };

TEST(responses_and_stream_updates_can_arrive_in_any_order)
{
    static const struct {
        const char *name;
        int steps[STEPS];
        enum dc_obs_fill_state ends;
    } rows[] = {
        {"the stream begins before the response",
         {WATCH, STREAM, ANSWER, DONE},
         DC_FILL_RUNNING},
        {"the stream begins between the response and the end of the call",
         {WATCH, ANSWER, STREAM, DONE},
         DC_FILL_RUNNING},
        {"the stream begins after the call has ended",
         {WATCH, ANSWER, DONE, STREAM},
         DC_FILL_RUNNING},
        /* It ran earlier, and the agent has forgotten it. */
        {"the response precedes the watch", {ANSWER, WATCH, STREAM, DONE}, DC_FILL_FAILED},
    };
    const struct dc_agent_pod pod = {.node = "node-1", .address = "192.0.2.1", .port = 8443};
    const struct dc_err ok = {0};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_claims c = {0};
        struct dc_entry e = {.uid = "u-1"};
        struct dc_err err = {0};

        print_message("%s\n", rows[i].name);
        assert_int_equal(dc_loop_new(&runtime.loop, &err), 0);
        runtime.caches = dc_caches_new(NULL);
        dc_fill_streams_init(&c);
        dc_fill_begin(&e, FILL, 1);
        for (size_t k = 0; k < STEPS; k++) {
            if (rows[i].steps[k] == WATCH)
                watch_fills(&c, &e, &pod);
            else if (rows[i].steps[k] == ANSWER)
                answer(&c, &e);
            else if (rows[i].steps[k] == DONE)
                dc_fill_handle_start_result(&e, &ok);
            else
                begin_stream();
        }
        if (e.fill.state != rows[i].ends)
            fail_msg("%s: %s", rows[i].name, dc_text(e.fill.message));
        dc_fill_stream_leave(&e);
        stream.done(stream.arg, &ok);
        dc_fill_forget(&e.fill);
        dc_caches_free(runtime.caches);
        dc_loop_free(runtime.loop);
    }
}

/* The next attempt must not resume from the earlier data. */
TEST(a_restarted_upload_discards_its_checkpoint)
{
    static char kept[] = "decant-journal 1 ...";
    Decant__V1alpha1__FillStatus status = DECANT__V1ALPHA1__FILL_STATUS__INIT;
    struct dc_claims c = {0};
    struct dc_entry e = {.fill = {.temporary_pvc_uid = FILL, .generation = 1}};
    struct dc_err err = {0};

    struct dc_runtime_metrics *shared = NULL;
    assert_int_equal(dc_runtime_metrics_new(&shared, &err), 0);
    assert_int_equal(dc_claims_metrics_new(shared, &c.metrics, &err), 0);
    status.fill_id = (char[]){FILL};
    status.generation = 1;
    status.phase = DECANT__V1ALPHA1__FILL_PHASE__WRITING;
    status.checkpoint = kept;
    dc_fill_on_status(&c, &e, &status);
    assert_string_equal(e.fill.checkpoint, kept);
    assert_true(e.fill.unsaved);
    status.phase = DECANT__V1ALPHA1__FILL_PHASE__FAILED;
    status.checkpoint = (char[]){""};
    status.starts_over = true;
    dc_fill_on_status(&c, &e, &status);
    assert_null(e.fill.checkpoint);
    assert_false(e.fill.unsaved);
    assert_true(e.fill.starts_over); /* Until the next attempt. */
    dc_fill_reset_for_retry(&e.fill, FILL, 2);
    assert_false(e.fill.starts_over);
    dc_fill_forget(&e.fill);
    dc_claims_metrics_free(c.metrics);
    dc_runtime_metrics_free(shared);
}

#define PHASE(name) DECANT__V1ALPHA1__FILL_PHASE__##name

TEST(only_the_agents_current_report_completes_a_fill)
{
    static struct {
        const char *name;
        char id[8];
        unsigned generation, change, phase;
        enum dc_obs_fill_state before, after;
    } rows[] = {
        {"a success", FILL, 2, 5, PHASE(SUCCEEDED), DC_FILL_RUNNING, DC_FILL_SUCCEEDED},
        {"of another fill", "fill-0", 2, 5, PHASE(SUCCEEDED), DC_FILL_RUNNING, DC_FILL_RUNNING},
        {"of an earlier try", FILL, 1, 5, PHASE(SUCCEEDED), DC_FILL_RUNNING, DC_FILL_RUNNING},
        {"overtaken", FILL, 2, 4, PHASE(SUCCEEDED), DC_FILL_RUNNING, DC_FILL_RUNNING},
        {"after cancelling", FILL, 2, 5, PHASE(SUCCEEDED), DC_FILL_CANCELLED,
         DC_FILL_CANCELLED},
        {"still flushing", FILL, 2, 5, PHASE(FLUSHING), DC_FILL_UNKNOWN, DC_FILL_RUNNING},
        {"still detaching", FILL, 2, 5, PHASE(RELEASING), DC_FILL_UNKNOWN, DC_FILL_RUNNING},
        {"an unknown phase", FILL, 2, 5, 99, DC_FILL_UNKNOWN, DC_FILL_RUNNING},
        {"a failure without a cause", FILL, 2, 5, PHASE(FAILED), DC_FILL_RUNNING,
         DC_FILL_FAILED},
    };
    struct dc_runtime_metrics *shared = NULL;
    struct dc_claims c = {0};
    struct dc_err err = {0};

    assert_int_equal(dc_runtime_metrics_new(&shared, &err), 0);
    assert_int_equal(dc_claims_metrics_new(shared, &c.metrics, &err), 0);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        Decant__V1alpha1__FillStatus status = DECANT__V1ALPHA1__FILL_STATUS__INIT;
        struct dc_entry e = {.fill = {.temporary_pvc_uid = FILL,
                                      .generation = 2,
                                      .change = 5,
                                      .state = rows[i].before}};

        status.fill_id = rows[i].id;
        status.generation = rows[i].generation;
        status.change = rows[i].change;
        status.phase = rows[i].phase;
        dc_fill_on_status(&c, &e, &status);
        if (e.fill.state != rows[i].after)
            fail_msg("%s: the state is %d", rows[i].name, e.fill.state);
        dc_fill_forget(&e.fill);
    }
    dc_claims_metrics_free(c.metrics);
    dc_runtime_metrics_free(shared);
}

TEST(an_unreachable_agent_may_still_be_writing)
{
    static const enum dc_err_kind kinds[] = {DC_REMOTE, DC_UNAVAILABLE, DC_TIMEOUT,
                                             DC_CANCELLED, DC_BAD_INPUT};

    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        struct dc_entry e = {.fill.state = DC_FILL_RUNNING};

        dc_fill_record_error(&e, &(struct dc_err){.kind = kinds[i]});
        assert_int_equal(e.fill.state,
                         kinds[i] == DC_BAD_INPUT ? DC_FILL_FAILED : DC_FILL_UNKNOWN);
        dc_fill_forget(&e.fill);
    }
}
