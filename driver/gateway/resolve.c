// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/resolve.c - DNS lookups, and a background thread that keeps them out of readiness
 * checks.
 */
#include "gateway/resolve.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "base/system/thread.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"

/* Matches the period of the readiness probe. */
#define LOOKUP_INTERVAL_NS (5 * DC_NS_PER_S)

void dc_gw_addresses_done(struct dc_gw_addresses *a)
{
    if (a->list)
        freeaddrinfo(a->list);
    a->list = NULL;
}

int dc_gw_resolve(const char *option, const char *below, const char *name,
                  struct dc_gw_addresses *ret, struct dc_err *err)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    const char *colon = strrchr(name, ':');
    char host[320];

    if (!colon || colon - name > 255 || colon == name)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s %s: expected HOST:PORT", option, name);
    /* Strip the brackets from an address such as "[fd00::1]:9443" for getaddrinfo(). */
    int bare = name[0] == '[' && colon[-1] == ']';
    (void)snprintf(host, sizeof host, "%s%s%.*s", below, below[0] ? "." : "",
                   (int)(colon - name) - 2 * bare, name + bare);
    int rc = getaddrinfo(host, colon + 1, &hints, &ret->list);
    ret->port = colon + 1;
    if (rc == 0)
        return 0;
    ret->list = NULL;
    return dc_fail(err, rc == EAI_NONAME || rc == EAI_NODATA ? DC_NOT_FOUND : DC_UNAVAILABLE, 0,
                   "%s %s: %s", option, name, gai_strerror(rc));
}

/* --- The resolver --- */

/* Reference counted between the lookup thread and the owner. */
struct dc_gw_resolver {
    struct dc_opt_list names; /* The strings are from argv, which outlives all threads. */
    bool workers;
    struct dc_monitor monitor; /* Protects the fields below, except `thread`. */
    unsigned refs;
    bool ending, ready;
    bool resolving;    /* A lookup is running, which can take a minute. */
    struct dc_err why; /* Why the gateway is not ready. */
    pthread_t thread;  /* Used only by the owner. */
};

static void unref_resolver(struct dc_gw_resolver *l)
{
    dc_monitor_lock(&l->monitor);
    bool last = --l->refs == 0;
    dc_monitor_unlock(&l->monitor);
    if (!last)
        return;
    dc_monitor_done(&l->monitor);
    free(l);
}

/* Sets `*ret` to DC_OK if any name resolves, and otherwise to the last error. */
static void resolve_names(const struct dc_gw_resolver *l, struct dc_err *ret)
{
    bool found = false;

    for (size_t i = 0; i < l->names.n && !found; i++) {
        struct dc_gw_addresses a = {0};

        dc_err_clear(ret);
        found = dc_gw_resolve("--agent", "", l->names.item[i], &a, ret) == 0;
        dc_gw_addresses_done(&a);
    }
    /*
     * Worker pods need no agents, so ignore DNS errors too: a cluster DNS without an upstream
     * returns SERVFAIL for a Service without pods.
     */
    if (l->workers && ret->kind != DC_BAD_INPUT)
        dc_err_clear(ret);
}

/* A temporary DNS failure leaves readiness unchanged. The caller holds the monitor. */
static void update_readiness(struct dc_gw_resolver *l, const struct dc_err *found)
{
    if (found->kind == DC_OK)
        l->ready = true;
    else if (found->kind != DC_UNAVAILABLE)
        l->ready = false;
    if (!l->ready)
        l->why = *found;
}

static void *resolver_main(void *arg)
{
    struct dc_gw_resolver *l = arg;

    dc_monitor_lock(&l->monitor);
    while (!l->ending) {
        struct dc_err found = {0};

        l->resolving = true;
        dc_monitor_unlock(&l->monitor);
        resolve_names(l, &found);
        const uint64_t next_ns = dc_clock_ns() + LOOKUP_INTERVAL_NS;
        dc_monitor_lock(&l->monitor);
        l->resolving = false;
        update_readiness(l, &found);
        while (!l->ending && dc_monitor_wait_until(&l->monitor, next_ns))
            continue;
    }
    dc_monitor_unlock(&l->monitor);
    unref_resolver(l);
    return NULL;
}

int dc_gw_resolver_new(const struct dc_opt_list *names, bool workers,
                       struct dc_gw_resolver **ret, struct dc_err *err)
{
    struct dc_gw_resolver *l = dc_xcalloc(1, sizeof *l);

    *l = (struct dc_gw_resolver){.names = *names, .workers = workers, .refs = 2};
    (void)dc_fail(&l->why, DC_UNAVAILABLE, 0,
                  "the agents' DNS names are still being looked up");
    dc_monitor_init(&l->monitor);
    int rc = pthread_create(&l->thread, NULL, resolver_main, l);
    if (rc != 0) {
        l->refs = 1;
        unref_resolver(l);
        return dc_fail(err, DC_EXHAUSTED, rc, "start a thread for DNS lookups");
    }
    *ret = l;
    return 0;
}

void dc_gw_resolver_free(struct dc_gw_resolver *l)
{
    if (!l)
        return;
    dc_monitor_lock(&l->monitor);
    l->ending = true;
    bool busy = l->resolving;
    dc_monitor_wake_all(&l->monitor);
    dc_monitor_unlock(&l->monitor);
    if (busy)
        (void)pthread_detach(l->thread);
    else
        (void)pthread_join(l->thread, NULL);
    unref_resolver(l);
}

bool dc_gw_resolver_ready(struct dc_gw_resolver *l, struct dc_err *err)
{
    dc_monitor_lock(&l->monitor);
    bool ready = l->ready;
    if (!ready)
        *err = l->why;
    dc_monitor_unlock(&l->monitor);
    return ready;
}
