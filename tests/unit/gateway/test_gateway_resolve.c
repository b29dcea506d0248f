// SPDX-License-Identifier: Apache-2.0
/*
 * unit/gateway/test_gateway_resolve.c - a DNS server that does not answer does not block the
 * readiness check.
 */
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "gateway/resolve.h"
#include "lib/test.h"

static struct {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    unsigned asked, answered;
    int answer;
    char host[64]; /* of the last question */
} dns = {.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};

int __real_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **ret);
int __wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **ret);

/* Answers when the test says so. */
int __wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **ret)
{
    pthread_mutex_lock(&dns.lock);
    (void)snprintf(dns.host, sizeof dns.host, "%s", host);
    unsigned turn = ++dns.asked;
    pthread_cond_broadcast(&dns.changed);
    while (dns.answered < turn)
        pthread_cond_wait(&dns.changed, &dns.lock);
    int answer = dns.answer;
    pthread_mutex_unlock(&dns.lock);
    return answer != 0 ? answer : __real_getaddrinfo("127.0.0.1", port, hints, ret);
}

static void let_answer(int answer)
{
    pthread_mutex_lock(&dns.lock);
    dns.answer = answer;
    dns.answered = dns.asked;
    pthread_cond_broadcast(&dns.changed);
    pthread_mutex_unlock(&dns.lock);
}

static void await_question(void)
{
    pthread_mutex_lock(&dns.lock);
    while (dns.asked == dns.answered)
        pthread_cond_wait(&dns.changed, &dns.lock);
    pthread_mutex_unlock(&dns.lock);
}

static bool becomes(struct dc_gw_resolver *l, bool ready, const char *why)
{
    uint64_t until = dc_clock_ns() + 60 * DC_NS_PER_S;

    while (dc_clock_ns() < until) {
        struct dc_err err = {0};

        if (dc_gw_resolver_ready(l, &err) == ready && strstr(err.msg, why))
            return true;
        (void)poll(NULL, 0, 1);
    }
    return false;
}

TEST(agent_addresses_give_the_host_to_resolve)
{
    static const struct {
        const char *below, *name, *host; /* NULL: refused */
    } rows[] = {{"", "agents.example:9443", "agents.example"},
                {"one", "agents.example:9443", "one.agents.example"},
                {"", "10.0.0.1:9443", "10.0.0.1"},
                {"", "[fd00::1]:9443", "fd00::1"},
                {"", ":9443", NULL},
                {"", "agents.example", NULL}};

    dns.answered = dns.asked + DC_LEN(rows); /* at once */
    dns.answer = EAI_NONAME;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_gw_addresses a = {0};
        struct dc_err err = {0};

        assert_int_equal(dc_gw_resolve("--agent", rows[i].below, rows[i].name, &a, &err), -1);
        assert_int_equal(err.kind, rows[i].host ? DC_NOT_FOUND : DC_BAD_INPUT);
        if (rows[i].host)
            assert_string_equal(dns.host, rows[i].host);
    }
    dns.answered = dns.asked;
}

TEST(resolver_is_not_ready_before_dns_answers)
{
    static const struct dc_opt_list names = {.item = {"agents.example:9443"}, .n = 1};
    struct dc_gw_resolver *l;
    struct dc_err err = {0};

    assert_int_equal(dc_gw_resolver_new(&names, false, &l, &err), 0);
    await_question();
    assert_false(dc_gw_resolver_ready(l, &err)); /* while nobody answers */
    assert_non_null(strstr(err.msg, "looked up"));
    let_answer(0);
    assert_true(becomes(l, true, ""));
    dc_gw_resolver_free(l);
}

TEST(resolver_handles_missing_agents_and_stops_during_a_lookup)
{
    static const struct dc_opt_list names = {.item = {"agents.example:9443"}, .n = 1};
    struct dc_err err = {0};

    for (int workers = 0; workers <= 1; workers++) {
        struct dc_gw_resolver *l;

        assert_int_equal(dc_gw_resolver_new(&names, workers, &l, &err), 0);
        await_question();
        let_answer(EAI_NONAME);
        assert_true(becomes(l, workers, workers ? "" : "agents.example"));
        dc_gw_resolver_free(l);
    }
    struct dc_gw_resolver *l;
    assert_int_equal(dc_gw_resolver_new(&names, true, &l, &err), 0);
    await_question();
    let_answer(EAI_AGAIN); /* as from a cluster DNS without an upstream server */
    assert_true(becomes(l, true, ""));
    dc_gw_resolver_free(l);

    assert_int_equal(dc_gw_resolver_new(&names, false, &l, &err), 0);
    await_question();
    dc_gw_resolver_free(l);
    let_answer(EAI_AGAIN);
}
