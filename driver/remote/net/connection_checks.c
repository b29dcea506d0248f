// SPDX-License-Identifier: Apache-2.0
/* net/connection_checks.c - the open questions about connections, and their latest verdicts. */
#include "net/connection_checks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "base/system/thread.h"
#include "base/time/clock.h"

/* A download opens its connections at once, and both sides of a sandbox check each. */
#define REUSE_NS (500 * DC_NS_PER_MS)
#define WAIT_NS  (5 * DC_NS_PER_S)
/* Several addresses for each job that can run, in about a megabyte. */
#define CHECKS_MAX 256

struct check {
    TAILQ_ENTRY(check) link;
    struct dc_connection_question question;
    uint64_t id; /* Of the open question, or 0. */
    uint64_t asked_ns;
    uint64_t answered_ns; /* 0 until the first verdict. */
    unsigned waiters;
    enum dc_connection_verdict verdict;
    char message[400];
};

/* This is global because libraries deep inside every kind of job open the connections. */
static struct {
    pthread_once_t once;
    struct dc_monitor monitor;
    TAILQ_HEAD(, check) all; /* The least recently used one comes first. */
    unsigned count, watchers;
    uint64_t last_id;
    /* A wait has timed out, so nobody waits until the controller has answered something. */
    bool is_stalled;
} checks = {.once = PTHREAD_ONCE_INIT};

static void init_checks(void)
{
    dc_monitor_init(&checks.monitor);
    TAILQ_INIT(&checks.all);
}

static void lock_checks(void)
{
    (void)pthread_once(&checks.once, init_checks);
    dc_monitor_lock(&checks.monitor);
}

static void wake_and_unlock(void)
{
    dc_monitor_wake_all(&checks.monitor);
    dc_monitor_unlock(&checks.monitor);
}

/* --- Asking --- */

static bool is_same_question(const struct dc_connection_question *a,
                             const struct dc_connection_question *b)
{
    return a->port == b->port && strcmp(a->address, b->address) == 0 &&
           strcmp(a->ns, b->ns) == 0 && strcmp(a->url, b->url) == 0;
}

/* Returns the question's entry as the most recently used one, or NULL if out of memory. */
static struct check *find_or_add_check(const struct dc_connection_question *question)
{
    struct check *c, *unused = NULL;

    TAILQ_FOREACH(c, &checks.all, link)
    {
        if (is_same_question(&c->question, question))
            break;
        if (!unused && c->waiters == 0 && checks.count >= CHECKS_MAX)
            unused = c;
    }
    const bool is_new = !c;

    c = c ? c : unused;
    if (c) {
        TAILQ_REMOVE(&checks.all, c, link);
    } else {
        c = malloc(sizeof *c);
        if (!c)
            return NULL;
        checks.count++;
    }
    if (is_new)
        *c = (struct check){.question = *question};
    TAILQ_INSERT_TAIL(&checks.all, c, link);
    return c;
}

/* Returns false if no new verdict has arrived. */
static bool await_verdict(struct check *c, uint64_t now_ns)
{
    const uint64_t before_ns = c->answered_ns;

    if (c->id == 0 || now_ns - c->asked_ns >= WAIT_NS) {
        c->id = ++checks.last_id;
        c->asked_ns = now_ns;
        dc_monitor_wake_all(&checks.monitor);
    }
    c->waiters++;
    while (c->answered_ns == before_ns && checks.watchers > 0 && !checks.is_stalled)
        if (!dc_monitor_wait_until(&checks.monitor, now_ns + WAIT_NS))
            checks.is_stalled = c->answered_ns == before_ns;
    c->waiters--;
    return c->answered_ns != before_ns;
}

static int get_verdict(struct check *c, struct dc_err *err)
{
    const uint64_t now_ns = dc_clock_ns();
    const bool is_current =
        (c->answered_ns > 0 && now_ns - c->answered_ns < REUSE_NS) || await_verdict(c, now_ns);

    if (c->verdict == DC_CONNECTION_EXTERNAL ||
        (is_current && c->verdict == DC_CONNECTION_ALLOWED))
        return 0;
    if (!is_current)
        return dc_fail(err, DC_REMOTE, 0,
                       "waiting for decant-controller to check whether NetworkPolicies allow a "
                       "connection to %s",
                       c->question.address);
    return dc_fail(err, c->verdict == DC_CONNECTION_DENIED ? DC_NETWORK_DENIED : DC_REMOTE, 0,
                   "%s", c->message);
}

int dc_connection_check(const struct dc_connection_question *question, struct dc_err *err)
{
    lock_checks();
    struct check *c = find_or_add_check(question);
    const int rc = c ? get_verdict(c, err) : dc_fail(err, DC_NO_MEMORY, 0, "connection");

    dc_monitor_unlock(&checks.monitor);
    return rc;
}

/* --- Answering --- */

void dc_connection_watch_begin(void)
{
    lock_checks();
    checks.watchers++;
    checks.is_stalled = false;
    wake_and_unlock();
}

void dc_connection_watch_end(void)
{
    lock_checks();
    checks.watchers--;
    wake_and_unlock();
}

static const struct check *find_next_question(uint64_t after)
{
    const struct check *c, *next = NULL;

    TAILQ_FOREACH(c, &checks.all, link)
    {
        if (c->id > after && (!next || c->id < next->id))
            next = c;
    }
    return next;
}

bool dc_connection_await_question(uint64_t *id, uint32_t timeout_ms,
                                  struct dc_connection_question *ret)
{
    const uint64_t until_ns = dc_clock_ns() + timeout_ms * DC_NS_PER_MS;
    const struct check *c;

    lock_checks();
    while (!(c = find_next_question(*id)) && dc_monitor_wait_until(&checks.monitor, until_ns))
        continue;
    if (c) {
        *id = c->id;
        *ret = c->question;
    }
    dc_monitor_unlock(&checks.monitor);
    return c != NULL;
}

void dc_connection_answer(uint64_t id, enum dc_connection_verdict verdict, const char *message)
{
    struct check *c;

    lock_checks();
    checks.is_stalled = false;
    TAILQ_FOREACH(c, &checks.all, link)
    {
        if (id == 0 || c->id != id)
            continue;
        c->id = 0;
        c->answered_ns = dc_clock_ns();
        c->verdict = verdict;
        (void)snprintf(c->message, sizeof c->message, "%s", message);
    }
    wake_and_unlock();
}
