// SPDX-License-Identifier: Apache-2.0
/* node/fill/bandwidth.c - divides the bandwidth and the connections of the agent. */
#include "base/num.h"
#include "location/struct_fields.h"
#include "net/connection_tuner.h"
#include "node/fill/fill.h"

/*
 * Exceeds the number of concurrent fills. Any further downloads are left out of the
 * calculation.
 */
#define MEMBERS_MAX 256
/* Four connections for each of the 64 fills that may run. */
#define CONNECTIONS_DEFAULT 256
#define PUSH_SHARE          8

void dc_bandwidth_init(struct dc_bandwidth *l, uint64_t total, unsigned connections)
{
    *l = (struct dc_bandwidth){
        .total = total, .connections = connections > 0 ? connections : CONNECTIONS_DEFAULT};
    pthread_mutex_init(&l->lock, NULL);
}

void dc_bandwidth_done(struct dc_bandwidth *l)
{
    pthread_mutex_destroy(&l->lock);
}

/* The caller of the next two functions holds the lock. */

static unsigned count_unreserved_connections(const struct dc_bandwidth *l)
{
    unsigned left = l->connections;

    for (const struct dc_bandwidth_share *at = l->first; at; at = at->next)
        left -= DC_MIN(at->push_connections, left);
    return left;
}

static void add_share(struct dc_bandwidth *l, struct dc_bandwidth_share *m)
{
    m->prev = NULL;
    m->next = l->first;
    if (m->next)
        m->next->prev = m;
    l->first = m;
}

void dc_bandwidth_join(struct dc_bandwidth *l, struct dc_bandwidth_share *m)
{
    pthread_mutex_lock(&l->lock);
    add_share(l, m);
    pthread_mutex_unlock(&l->lock);
}

unsigned dc_bandwidth_join_push(struct dc_bandwidth *l, struct dc_bandwidth_share *m)
{
    pthread_mutex_lock(&l->lock);
    m->push_connections =
        dc_connection_limit(DC_MAX(count_unreserved_connections(l) / PUSH_SHARE, 1u));
    add_share(l, m);
    pthread_mutex_unlock(&l->lock);
    return m->push_connections;
}

void dc_bandwidth_leave(struct dc_bandwidth *l, struct dc_bandwidth_share *m)
{
    pthread_mutex_lock(&l->lock);
    if (m->next)
        m->next->prev = m->prev;
    if (m->prev)
        m->prev->next = m->next;
    else
        l->first = m->next;
    pthread_mutex_unlock(&l->lock);
}

/* Counts the limits in `own` that are below `level`, and subtracts them from `*left`. */
static size_t count_limits_below(uint64_t level, const uint64_t *own, size_t n, uint64_t *left)
{
    size_t below = 0;

    for (size_t i = 0; i < n; i++) {
        if (own[i] == 0 || own[i] >= level)
            continue;
        *left -= DC_MIN(own[i], *left);
        below++;
    }
    return below;
}

uint64_t dc_bandwidth_compute_fair_share(uint64_t total, const uint64_t *own, size_t n)
{
    uint64_t level = total / DC_MAX(n, (size_t)1);

    /* Each round raises the level past at least one more limit, so `n` rounds suffice. */
    for (size_t round = 0; round < n; round++) {
        uint64_t left = total;
        size_t below = count_limits_below(level, own, n, &left);
        uint64_t next = below < n ? left / (n - below) : level;

        if (next <= level)
            break;
        level = next;
    }
    return DC_MAX(level, (uint64_t)1);
}

/* The limits of namespaces, each being the sum of its transfers' limits, or 0 for none. */
struct tenant_limits {
    const char *name[MEMBERS_MAX];
    uint64_t limit[MEMBERS_MAX];
    size_t n;
};

static void add_to_tenant(struct tenant_limits *all, const struct dc_bandwidth_share *m)
{
    size_t i = 0;

    while (i < all->n && !dc_is_same_text(all->name[i], m->tenant))
        i++;
    if (i == all->n) {
        all->name[all->n++] = m->tenant;
        all->limit[i] = m->own_limit;
    } else if (all->limit[i] == 0 || m->own_limit == 0 ||
               __builtin_add_overflow(all->limit[i], m->own_limit, &all->limit[i])) {
        all->limit[i] = 0;
    }
}

uint64_t dc_bandwidth_get_share(struct dc_bandwidth *l, const struct dc_bandwidth_share *m)
{
    struct tenant_limits tenants;
    uint64_t own[MEMBERS_MAX];
    size_t n = 0, n_own = 0;

    if (l->total == 0)
        return m->own_limit;
    tenants.n = 0;
    pthread_mutex_lock(&l->lock);
    for (const struct dc_bandwidth_share *at = l->first; at && n++ < MEMBERS_MAX;
         at = at->next) {
        add_to_tenant(&tenants, at);
        if (dc_is_same_text(at->tenant, m->tenant))
            own[n_own++] = at->own_limit;
    }
    pthread_mutex_unlock(&l->lock);
    const uint64_t of_tenant =
        dc_bandwidth_compute_fair_share(l->total, tenants.limit, tenants.n);
    const uint64_t level = dc_bandwidth_compute_fair_share(of_tenant, own, n_own);

    return m->own_limit > 0 ? DC_MIN(m->own_limit, level) : level;
}

unsigned dc_bandwidth_get_connections(struct dc_bandwidth *l)
{
    unsigned downloads = 0;

    pthread_mutex_lock(&l->lock);
    for (const struct dc_bandwidth_share *at = l->first; at; at = at->next)
        downloads += at->push_connections == 0;
    const unsigned left = count_unreserved_connections(l);
    pthread_mutex_unlock(&l->lock);
    return DC_MAX(left / DC_MAX(downloads, 1u), 1u);
}
