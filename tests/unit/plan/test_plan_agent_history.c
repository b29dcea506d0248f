// SPDX-License-Identifier: Apache-2.0
/* plan/history.c: what the agents' answers prove about a PV. */
#include "lib/test.h"
#include "plan/history.h"
#include "plan_fixture.h"

TEST(an_error_is_not_an_answer)
{
    static const struct {
        bool has_reply;
        enum dc_err_kind error;
        bool counts;
    } rows[] = {{true, DC_OK, true},          {false, DC_UNSUPPORTED, true},
                {false, DC_OK, false},        {false, DC_UNAVAILABLE, false},
                {false, DC_TIMEOUT, false},   {false, DC_DEVICE, false},
                {false, DC_NOT_FOUND, false}, {false, DC_CORRUPT, false},
                {false, DC_DENIED, false},    {false, DC_CANCELLED, false}};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_agent_progress agent = {.answered = 3, .asked = 7, .failures = 1};

        assert_int_equal(dc_apply_query_result(&agent, rows[i].has_reply, rows[i].error),
                         rows[i].counts);
        assert_int_equal(agent.answered, rows[i].counts ? 7 : 3);
        assert_int_equal(agent.asked, agent.answered);
        assert_int_equal(agent.failures, rows[i].counts ? 0 : 2);
        assert_int_equal(agent.has_log, rows[i].has_reply);
    }
}

/* The states of an agent with respect to query 1. */
static const struct dc_agent_progress agents[] = {
    ['a'] = {.is_ready = true, .has_log = true, .answered = 1}, /* answered */
    ['o'] = {.is_ready = true, .answered = 1},                  /* old release */
    ['s'] = {.is_ready = true, .has_log = true},                /* slow */
    ['f'] = {.is_ready = true, .has_log = true, .failures = 1}, /* failing */
    ['d'] = {.has_log = true},                                  /* down */
};

static struct dc_history_verdict judge(const char *cluster, struct dc_history_query query)
{
    struct dc_agent_answers all = DC_NO_AGENTS;

    for (const char *c = cluster; *c; c++)
        dc_add_agent_answers(&all, &agents[(unsigned char)*c]);
    return dc_judge_history(&all, &query);
}

#define QUERY(cluster, expected, complete, ...)                     \
    do {                                                            \
        const struct dc_history_verdict v =                         \
            judge(cluster, (struct dc_history_query){__VA_ARGS__}); \
        assert_int_equal(v.history, DC_HISTORY_##expected);         \
        assert_int_equal(v.all_have_answered, complete);            \
    } while (0)

TEST(unused_needs_all_agents_but_one)
{
    QUERY("a", UNUSED, true, .number = 1);
    QUERY("ao", UNUSED, true, .number = 1);
    QUERY("ad", UNUSED, false, .number = 1);
    QUERY("fa", UNUSED, false, .number = 1);
    QUERY("", UNVERIFIED, true, .number = 1);
    QUERY("oo", UNVERIFIED, true, .number = 1);
    QUERY("aa", PENDING, false, .number = 2);
    QUERY("sa", PENDING, false, .number = 1, .waited_ms = 60000);
    QUERY("d", PENDING, false, .number = 1);
    QUERY("daf", PENDING, false, .number = 1, .waited_ms = 59999);
    QUERY("dfa", UNVERIFIED, false, .number = 1, .waited_ms = 60000);
    QUERY("as", GIVEN_TO_OTHER, false, .number = 1, .has_handover = true);
    QUERY("s", UNUSED, true, .is_trusted = true);
    QUERY("a", PENDING, false, .number = 0);
}

TEST(a_ready_writer_must_answer)
{
    QUERY("af", PENDING, false, .number = 1, .writer = &agents['f'], .waited_ms = 60000);
    QUERY("af", UNUSED, false, .number = 1, .writer = &agents['a']);
    QUERY("ad", UNUSED, false, .number = 1, .writer = &agents['d']);
    assert_true(judge("f", (struct dc_history_query){.number = 1, .writer = &agents['f']})
                    .awaits_writer);
}

static bool lacks_witnesses(const char *cluster, const struct dc_agent_progress *writer)
{
    return judge(cluster,
                 (struct dc_history_query){.number = 1, .waited_ms = 60000, .writer = writer})
        .lacks_witnesses;
}

TEST(without_a_quorum_only_the_writer_is_a_witness)
{
    assert_true(lacks_witnesses("add", NULL));
    assert_true(lacks_witnesses("add", &agents['d']));
    assert_true(lacks_witnesses("odd", &agents['o']));
    assert_false(lacks_witnesses("add", &agents['a']));
    assert_false(lacks_witnesses("ad", NULL));
    assert_false(lacks_witnesses("", NULL));
}

#define SPARE(expected, answer, complete, restored)                                        \
    assert_int_equal(                                                                      \
        dc_judge_spare_history((struct dc_history_verdict){.history = DC_HISTORY_##answer, \
                                                           .all_have_answered = complete}, \
                               restored),                                                  \
        DC_HISTORY_##expected)

TEST(a_spare_needs_every_agent)
{
    SPARE(UNUSED, UNUSED, true, false);
    SPARE(UNUSED, UNVERIFIED, true, false);
    SPARE(UNKNOWN, UNUSED, false, false);
    SPARE(UNKNOWN, UNKNOWN, true, false);
    SPARE(PENDING, PENDING, false, true);
    SPARE(GIVEN_TO_OTHER, UNUSED, true, true);
    SPARE(GIVEN_TO_OTHER, GIVEN_TO_OTHER, true, false);
}

#define ATTEMPT(station, expected, asks, ...)                                      \
    do {                                                                           \
        struct dc_history_facts f = {.holder_uid = "p-1",                          \
                                     .agents.history = DC_HISTORY_UNUSED,          \
                                     .recorded_claim_uid = "u-1",                  \
                                     .recorded_volume_uid = "pv"};                 \
        struct dc_observed o;                                                      \
        at_##station(&o);                                                          \
        o.volume.uid = o.volume.exists ? "pv" : "";                                \
        __VA_ARGS__;                                                               \
        assert_int_equal(dc_judge_attempt_history(&o, &f), DC_HISTORY_##expected); \
        assert_int_equal(dc_needs_history_query(&o, &f), asks);                    \
    } while (0)
#define HANDED_OVER f.agents.history = DC_HISTORY_GIVEN_TO_OTHER
#define TAKES_SPARE f.is_spare = true, o.temporary_pvc.route.supply = DC_SUPPLY_SPARE

TEST(only_our_own_volume_can_be_unused)
{
    ATTEMPT(bound, UNUSED, true, (void)0);
    ATTEMPT(bound, UNKNOWN, false, o.temporary_pvc.ours = false);
    ATTEMPT(bound, UNKNOWN, false, o.volume.foreign = true);
    ATTEMPT(rebound, UNKNOWN, false, o.cache.is_cache_pvc = true);
    ATTEMPT(bound, UNKNOWN, false, o.volume.claim_uid = f.holder_uid = "");
    ATTEMPT(bound, UNKNOWN, true, f.agents.history = DC_HISTORY_UNKNOWN);
    ATTEMPT(bound, UNVERIFIED, true, f.agents.history = DC_HISTORY_UNVERIFIED);
    ATTEMPT(bound, UNUSED, false, o.cache.is_cache_pvc = true,
            f.agents.history = DC_HISTORY_UNKNOWN);
    ATTEMPT(bound, UNUSED, true, o.cache.is_cache_pvc = f.is_spare = true);
    ATTEMPT(bound, UNUSED, true, TAKES_SPARE, f.agents.all_have_answered = true);
    ATTEMPT(bound, GIVEN_TO_OTHER, true, TAKES_SPARE);
}

TEST(only_the_recorded_volume_counts_as_populated)
{
    ATTEMPT(bound, GIVEN_TO_CLAIM, true, HANDED_OVER);
    ATTEMPT(bound, MAYBE_USED, true, HANDED_OVER, o.volume.uid = "new");
    ATTEMPT(bound, GIVEN_TO_OTHER, true, HANDED_OVER, f.recorded_claim_uid = "u-2");
    ATTEMPT(pending, MAYBE_USED, true, HANDED_OVER, f.recorded_volume_uid = "");
    ATTEMPT(pending, UNKNOWN, true, HANDED_OVER, f.is_spare = true);
    ATTEMPT(pending, UNKNOWN, true, HANDED_OVER, o.temporary_pvc.phase = DC_TEMPORARY_PVC_LOST);
    ATTEMPT(deferred, UNKNOWN, true, HANDED_OVER);
    ATTEMPT(bound, MAYBE_USED, true, f.agents.lacks_witnesses = true);
    ATTEMPT(bound, MAYBE_USED, true, f.etcd_was_restored = true);
    ATTEMPT(bound, GIVEN_TO_OTHER, true, f.etcd_was_restored = f.is_spare = true);
    ATTEMPT(bound, PENDING, true, f.etcd_was_restored = true,
            f.agents.history = DC_HISTORY_PENDING);
}
