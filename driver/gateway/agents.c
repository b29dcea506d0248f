// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/agents.c - finds the agent that waits for an upload, and caches connections to
 * agents.
 */
#include "gateway/agents.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/crypto/signed_token.h"
#include "base/system/required_memory.h"
#include "base/system/thread.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "gateway/peer_health.h"
#include "gateway/resolve.h"

#define AGENT_TLS_NAME "decant-node"
#define TARGET_SIZE    128
#define AGENTS_MAX     4096
#define FIND_MS        3000u
/* Minimum time for which an unused connection is cached. */
#define KEEP_NS (60 * DC_NS_PER_S)

struct dc_gw_agent {
    char target[TARGET_SIZE];
    struct dc_rpc_client *rpc;
    unsigned refs;
    bool named; /* A node agent from the latest DNS lookup. Such entries are never evicted. */
    char
        host[DC_GW_PEER_NAME_SIZE]; /* The name in its certificate, or "" for AGENT_TLS_NAME. */
    uint64_t until_ns;              /* Not evicted before this time. */
    struct dc_gw_agent *next;
};

struct dc_gw_agents {
    const struct dc_opt_list *names;
    const char *workers, *tls_dir;
    pthread_mutex_t lock; /* Protects the list and its entries. */
    struct dc_gw_agent *first;
    unsigned n;
};

/* A FindUpload query sent to several agents. Reference counted. */
struct upload_query {
    struct dc_monitor monitor;
    unsigned pending, refs, n_failed;
    struct dc_gw_agent *found;
    Decant__V1alpha1__UploadState *state;
};

struct agent_query {
    struct upload_query *q;
    struct dc_gw_agent *agent;
    struct dc_rpc_async *call;
};

struct dc_gw_agents *dc_gw_agents_new(const struct dc_opt_list *names, const char *workers,
                                      const char *tls_dir)
{
    struct dc_gw_agents *all = dc_xcalloc(1, sizeof *all);

    all->names = names;
    all->workers = workers;
    all->tls_dir = tls_dir;
    pthread_mutex_init(&all->lock, NULL);
    return all;
}

static void agent_free(struct dc_gw_agent *a)
{
    dc_rpc_client_free(a->rpc);
    free(a);
}

void dc_gw_agents_free(struct dc_gw_agents *all)
{
    if (!all)
        return;
    while (all->first) {
        struct dc_gw_agent *a = all->first;

        all->first = a->next;
        agent_free(a);
    }
    pthread_mutex_destroy(&all->lock);
    free(all);
}

struct dc_rpc_client *dc_gw_agent_client(struct dc_gw_agent *agent)
{
    return agent->rpc;
}

void dc_gw_agent_unref(struct dc_gw_agents *all, struct dc_gw_agent *agent)
{
    if (!agent)
        return;
    pthread_mutex_lock(&all->lock);
    agent->refs--;
    pthread_mutex_unlock(&all->lock);
}

/* --- Resolving agents' names --- */

static void mark_resolved(struct dc_gw_agent *a, bool named)
{
    a->named = a->named || named;
    a->until_ns = dc_clock_ns() + KEEP_NS;
}

/* Adds or refreshes a connection. The caller holds `all->lock`. */
static int add_agent(struct dc_gw_agents *all, const char *target, const char *host, bool named,
                     struct dc_err *err)
{
    const struct dc_rpc_tls tls = {.dir = all->tls_dir,
                                   .peer_name = host[0] ? host : AGENT_TLS_NAME};
    struct dc_gw_agent *a;

    for (a = all->first; a; a = a->next)
        if (strcmp(a->target, target) == 0 && strcmp(a->host, host) == 0) {
            mark_resolved(a, named);
            return 0;
        }
    if (all->n == AGENTS_MAX)
        return dc_fail(err, DC_EXHAUSTED, 0, "more than %d agents", AGENTS_MAX);
    if (strlen(target) >= TARGET_SIZE || strlen(host) >= DC_GW_PEER_NAME_SIZE)
        return dc_fail(err, DC_BAD_INPUT, 0, "the address or the name of an agent is too long");
    a = dc_xcalloc(1, sizeof *a);
    (void)snprintf(a->target, sizeof a->target, "%s", target);
    if (dc_rpc_client_new(target, &tls, &a->rpc, err) != 0) {
        free(a);
        return -1;
    }
    (void)snprintf(a->host, sizeof a->host, "%s", host);
    mark_resolved(a, named);
    a->next = all->first;
    all->first = a;
    all->n++;
    return 0;
}

/*
 * Unlinks expired and unused connections, and returns them as a list. The caller holds
 * `all->lock`.
 */
static struct dc_gw_agent *remove_unused(struct dc_gw_agents *all)
{
    struct dc_gw_agent **at = &all->first, *gone = NULL;

    while (*at) {
        struct dc_gw_agent *a = *at;

        if (a->named || a->refs > 0 || a->until_ns > dc_clock_ns()) {
            at = &a->next;
            continue;
        }
        *at = a->next;
        a->next = gone;
        gone = a;
        all->n--;
    }
    return gone;
}

static int add_address(struct dc_gw_agents *all, const struct addrinfo *ai, const char *port,
                       const char *worker, struct dc_err *err)
{
    char host[64], target[TARGET_SIZE];
    bool v6 = ai->ai_family == AF_INET6;

    if (getnameinfo(ai->ai_addr, ai->ai_addrlen, host, sizeof host, NULL, 0, NI_NUMERICHOST) !=
        0)
        return 0;
    (void)snprintf(target, sizeof target, "%s%s%s:%s", v6 ? "[" : "", host, v6 ? "]" : "",
                   port);
    return add_agent(all, target, worker, !worker[0], err);
}

static int add_addresses(struct dc_gw_agents *all, const struct dc_gw_addresses *p,
                         const char *host, struct dc_err *err)
{
    for (const struct addrinfo *ai = p->list; ai; ai = ai->ai_next)
        if (add_address(all, ai, p->port, host, err) != 0)
            return -1;
    return 0;
}

/*
 * Returns true if `a` should be queried. A NULL `location` selects all node agents and the
 * worker pod `host`.
 */
static bool should_query(const struct dc_gw_agent *a, const struct dc_gw_location *location,
                         const char *host)
{
    if (location && location->agent[0])
        return strcmp(a->target, location->agent) == 0 &&
               strcmp(a->host, location->agent_name) == 0;
    if (a->host[0])
        return strcmp(a->host, host) == 0 && a->until_ns > dc_clock_ns();
    return !location && a->named;
}

static void agents_free(struct dc_gw_agent *gone)
{
    while (gone) {
        struct dc_gw_agent *a = gone;

        gone = a->next;
        agent_free(a);
    }
}

/* Invalidates the results of earlier lookups. The caller holds `all->lock`. */
static void forget_names(struct dc_gw_agents *all, const char *host)
{
    for (struct dc_gw_agent *a = all->first; a; a = a->next) {
        a->named = false;
        if (a->host[0] && strcmp(a->host, host) == 0)
            a->until_ns = 0;
    }
}

/*
 * Refreshes the list of agents from DNS. One failed name does not affect the others, and the
 * worker pod `host` need not exist.
 */
static int resolve_all_agents(struct dc_gw_agents *all, const char *host, struct dc_err *err)
{
    struct dc_gw_addresses agents[DC_OPT_LIST_MAX] = {0};
    DC_AUTO(dc_gw_addresses_done) struct dc_gw_addresses worker = {0};
    struct dc_err own = {0}, ignored = {0};
    bool any = false;
    int rc = 0;

    for (size_t i = 0; i < all->names->n; i++) {
        dc_err_clear(&own);
        (void)dc_gw_resolve("--agent", "", all->names->item[i], &agents[i], &own);
    }
    if (all->workers && own.kind != DC_BAD_INPUT &&
        dc_gw_resolve("--workers", host, all->workers, &worker, &ignored) != 0 &&
        ignored.kind != DC_NOT_FOUND)
        own = ignored;
    pthread_mutex_lock(&all->lock);
    forget_names(all, host);
    for (size_t i = 0; i < all->names->n && rc == 0; i++)
        rc = add_addresses(all, &agents[i], "", err);
    if (rc == 0)
        rc = add_addresses(all, &worker, host, err);
    for (const struct dc_gw_agent *a = all->first; a; a = a->next)
        any = any || should_query(a, NULL, host);
    pthread_mutex_unlock(&all->lock);
    for (size_t i = 0; i < all->names->n; i++)
        dc_gw_addresses_done(&agents[i]);
    if (rc == 0 && !any && (!all->workers || own.kind != DC_NOT_FOUND))
        rc = dc_fail(err, DC_UNAVAILABLE, 0, "no agent was found: %s", own.msg);
    return rc;
}

/* Adds the node agent that the controller specified, or else resolves the worker pod `host`. */
static int resolve_one_agent(struct dc_gw_agents *all, const struct dc_gw_location *location,
                             const char *host, struct dc_err *err)
{
    DC_AUTO(dc_gw_addresses_done) struct dc_gw_addresses worker = {0};

    if (!location->agent[0] && !all->workers)
        return dc_fail(
            err, DC_UNAVAILABLE, 0,
            "a worker pod receives this upload: decant-gateway needs --workers to find it");
    if (!location->agent[0] &&
        dc_gw_resolve("--workers", host, all->workers, &worker, err) != 0)
        return -1;
    pthread_mutex_lock(&all->lock);
    int rc = location->agent[0]
                 ? add_agent(all, location->agent, location->agent_name, false, err)
                 : add_addresses(all, &worker, host, err);
    pthread_mutex_unlock(&all->lock);
    return rc;
}

int dc_gw_agents_get_by_address(struct dc_gw_agents *all, const char *target,
                                const char *peer_name, struct dc_gw_agent **ret,
                                struct dc_err *err)
{
    struct dc_gw_agent *a = NULL;

    pthread_mutex_lock(&all->lock);
    int rc = add_agent(all, target, peer_name, false, err);
    for (a = rc == 0 ? all->first : NULL;
         a && !(strcmp(a->host, peer_name) == 0 && strcmp(a->target, target) == 0);)
        a = a->next;
    if (a)
        a->refs++;
    struct dc_gw_agent *gone = remove_unused(all);
    pthread_mutex_unlock(&all->lock);
    agents_free(gone);
    *ret = a;
    return rc;
}

/* --- Querying agents --- */

static void query_unref(struct upload_query *q)
{
    dc_monitor_lock(&q->monitor);
    bool last = --q->refs == 0;
    dc_monitor_unlock(&q->monitor);
    if (!last)
        return;
    if (q->state)
        decant__v1alpha1__upload_state__free_unpacked(q->state, NULL);
    dc_monitor_done(&q->monitor);
    free(q);
}

static struct upload_query *query_new(void)
{
    struct upload_query *q = dc_xcalloc(1, sizeof *q);

    dc_monitor_init(&q->monitor);
    q->refs = 1;
    return q;
}

/* Keeps the best response, preferring an unfinished upload to a completed one. */
static void on_state(void *arg, ProtobufCMessage *msg)
{
    Decant__V1alpha1__UploadState *state = (Decant__V1alpha1__UploadState *)msg;
    struct agent_query *a = arg;

    dc_monitor_lock(&a->q->monitor);
    if (!a->q->state || (a->q->state->done && !state->done)) {
        Decant__V1alpha1__UploadState *before = a->q->state;

        a->q->state = state;
        a->q->found = a->agent;
        state = before;
    }
    dc_monitor_unlock(&a->q->monitor);
    if (state)
        decant__v1alpha1__upload_state__free_unpacked(state, NULL);
}

static void on_done(void *arg, const struct dc_err *err)
{
    struct agent_query *a = arg;
    struct upload_query *q = a->q;

    dc_monitor_lock(&q->monitor);
    q->pending--;
    q->n_failed += err->kind != DC_OK && err->kind != DC_NOT_FOUND;
    dc_monitor_wake_one(&q->monitor);
    dc_monitor_unlock(&q->monitor);
    free(a);
    query_unref(q);
}

static void ask_agent(struct upload_query *q, struct dc_gw_agent *agent,
                      const Decant__V1alpha1__FindUploadRequest *req)
{
    struct agent_query *a = dc_xcalloc(1, sizeof *a);
    const struct dc_rpc_events events = {
        .message = on_state, .done = on_done, .arg = a, .unary = true};
    struct dc_rpc_async *call = NULL;
    struct dc_err err = {0};

    dc_monitor_lock(&q->monitor);
    q->pending++;
    q->refs++;
    dc_monitor_unlock(&q->monitor);
    *a = (struct agent_query){.q = q, .agent = agent};
    if (dc_rpc_async_start(agent->rpc, &decant__v1alpha1__uploads__descriptor, "FindUpload",
                           &req->base, FIND_MS, &events, &call, &err) != 0) {
        on_done(a, &err);
        return;
    }
    dc_rpc_async_free(call);
}

/*
 * Waits until an unfinished upload is found, all agents have responded, or the timeout expires.
 */
static void await_answers(struct upload_query *q)
{
    uint64_t until = dc_clock_ns() + 2 * FIND_MS * DC_NS_PER_MS;

    dc_monitor_lock(&q->monitor);
    while (q->pending > 0 && !(q->state && !q->state->done) &&
           dc_monitor_wait_until(&q->monitor, until))
        continue;
    dc_monitor_unlock(&q->monitor);
}

static int take_answer(struct upload_query *q, const char *upload, struct dc_gw_agent **ret,
                       Decant__V1alpha1__UploadState **ret_state, struct dc_err *err)
{
    int rc = 0;

    dc_monitor_lock(&q->monitor);
    dc_gw_record_call(DC_GW_AGENTS, q->state || q->n_failed + q->pending == 0);
    if (q->state) {
        *ret = q->found;
        *ret_state = q->state;
        q->state = NULL;
    } else if (q->n_failed + q->pending > 0) {
        rc = dc_fail(
            err, DC_UNAVAILABLE, 0,
            "%u agents do not answer, and one of them may be waiting for Upload %s; try again",
            q->n_failed + q->pending, upload);
    } else {
        rc = dc_fail(err, DC_NOT_FOUND, 0,
                     "no PVC is waiting for Upload %s: it is already populated, or not ready "
                     "yet; check the status of the Upload",
                     upload);
    }
    dc_monitor_unlock(&q->monitor);
    return rc;
}

/*
 * Sends FindUpload to the selected agents. Returns their number, and a reference to each in
 * `*ret`.
 */
static size_t query_agents(struct dc_gw_agents *all, const struct dc_gw_location *location,
                           const char *host, const Decant__V1alpha1__FindUploadRequest *req,
                           struct upload_query *q, struct dc_gw_agent ***ret)
{
    size_t n = 0;

    pthread_mutex_lock(&all->lock);
    struct dc_gw_agent **asked = dc_xcalloc(all->n, sizeof(struct dc_gw_agent *));
    for (struct dc_gw_agent *a = all->first; a; a = a->next)
        if (should_query(a, location, host)) {
            a->refs++;
            asked[n++] = a;
            ask_agent(q, a, req);
        }
    struct dc_gw_agent *gone = remove_unused(all);
    pthread_mutex_unlock(&all->lock);
    agents_free(gone);
    *ret = asked;
    return n;
}

int dc_gw_agents_find(struct dc_gw_agents *all, const struct dc_gw_location *location,
                      const char *upload, const char *fill_id, struct dc_gw_agent **ret,
                      Decant__V1alpha1__UploadState **ret_state, struct dc_err *err)
{
    Decant__V1alpha1__FindUploadRequest req = DECANT__V1ALPHA1__FIND_UPLOAD_REQUEST__INIT;
    dc_autofree struct dc_gw_agent **asked = NULL;
    char host[DC_UPLOAD_HOST_SIZE];

    req.upload = (char *)(uintptr_t)upload;
    req.fill_id = (char *)(uintptr_t)fill_id;
    if (dc_upload_host(upload, host, err) != 0 ||
        (location ? resolve_one_agent(all, location, host, err)
                  : resolve_all_agents(all, host, err)) != 0)
        return -1;
    struct upload_query *q = query_new();
    size_t n = query_agents(all, location, host, &req, q, &asked);
    await_answers(q);
    int rc = take_answer(q, upload, ret, ret_state, err);
    pthread_mutex_lock(&all->lock);
    while (n-- > 0)
        asked[n]->refs -= rc != 0 || asked[n] != *ret;
    pthread_mutex_unlock(&all->lock);
    query_unref(q);
    return rc;
}
