// SPDX-License-Identifier: Apache-2.0
/* node/jobs/memory_budget.c - grants and tracks memory reservations. */
#include "node/jobs/memory_budget.h"

#include "base/fair_share.h"
#include "base/num.h"
#include "decant/cleanup.h"

/* Memory use of the idle agent and its pre-started child process, including their code. */
#define AGENT_BYTES (32 * DC_MIB)
/* One sixteenth of the limit is left for RPCs, queued jobs, sockets and dirty pages. */
#define SLACK_SHARE   16
#define RESERVE_SHARE 4
/* A namespace with several jobs leaves an eighth of the budget to others. */
#define FOREIGN_SHARE 8

uint64_t dc_budget_from_cgroup_limit(uint64_t limit)
{
    const uint64_t own = AGENT_BYTES + limit / SLACK_SHARE;

    return limit - DC_MIN(own, limit / 4);
}

static bool is_same_tenant(const struct dc_job_reservation *h,
                           const struct dc_job_reservation *other)
{
    return h->tenant && other->tenant && dc_same_namespace(h->tenant, other->tenant);
}

bool dc_job_reservation_is_first_in_namespace(const struct dc_job_reservation *h)
{
    for (const struct dc_job_reservation *other = LIST_FIRST(&h->budget->holds); other;
         other = LIST_NEXT(other, link)) {
        if (other != h && other->kind == h->kind && is_same_tenant(other, h))
            return false;
    }
    return true;
}

bool dc_job_reservation_allows_push(const struct dc_job_reservation *h)
{
    const struct dc_budget *b = h->budget;
    const uint64_t fit = b->bytes == 0 ? DC_RUNNING_PUSHES_MAX
                                       : (b->bytes - b->bytes / RESERVE_SHARE) / h->wanted;
    unsigned all = 0, own = 0;

    for (const struct dc_job_reservation *other = LIST_FIRST(&b->holds); other;
         other = LIST_NEXT(other, link)) {
        all += other->kind == DC_FOR_PUSH;
        own += other->kind == DC_FOR_PUSH && is_same_tenant(other, h);
    }
    return all == 0 || dc_fair_share_allows(
                           own, all, (unsigned)DC_MIN(fit, (uint64_t)DC_RUNNING_PUSHES_MAX));
}

static bool may_use_reserve(const struct dc_job_reservation *h, uint64_t bytes)
{
    const struct dc_budget *b = h->budget;
    uint64_t own = 0;

    if (!h->tenant || (b->single_tenant && h->kind == DC_FOR_PROBE))
        return true;
    if (!(h->is_upload && h->held > 0) && !dc_job_reservation_is_first_in_namespace(h))
        return false;
    for (const struct dc_job_reservation *other = LIST_FIRST(&b->holds); other;
         other = LIST_NEXT(other, link))
        own += other != h && is_same_tenant(other, h) ? other->held : 0;
    return own == 0 || b->single_tenant || own + bytes <= b->bytes - b->bytes / FOREIGN_SHARE;
}

static bool can_grant(const struct dc_job_reservation *h, uint64_t bytes)
{
    const struct dc_budget *b = h->budget;

    if (bytes <= h->held || b->bytes == 0)
        return true;
    const uint64_t all = b->held - h->held + bytes;
    if (all > b->bytes)
        return false;
    return all <= b->bytes - b->bytes / RESERVE_SHARE || may_use_reserve(h, bytes);
}

/* If the limit is below the estimate, one job at a time may still try to run. */
bool dc_job_reservation_fits(const struct dc_job_reservation *h)
{
    return can_grant(h, h->wanted) || h->budget->held == 0;
}

bool dc_job_reservation_needs_more(const struct dc_job_reservation *h)
{
    return h->wanted > h->held;
}

void dc_job_reservation_set(struct dc_job_reservation *h, uint64_t bytes)
{
    struct dc_budget *b = h->budget;

    if (bytes == h->held)
        return;
    if (h->held == 0)
        LIST_INSERT_HEAD(&b->holds, h, link);
    if (bytes == 0)
        LIST_REMOVE(h, link);
    b->held = b->held - h->held + bytes;
    h->held = bytes;
    dc_monitor_wake_all(b->monitor);
}

static bool grant_engine_memory(struct dc_memory_account *account, uint64_t bytes)
{
    struct dc_job_reservation *h = dc_container_of(account, struct dc_job_reservation, account);
    struct dc_budget *b = h->budget;
    /* Clamp the request, because it comes from an untrusted child process. */
    const uint64_t all = h->overhead + DC_MIN(bytes, b->bytes + 1);

    dc_monitor_lock(b->monitor);
    const bool can = can_grant(h, all);
    if (can)
        dc_job_reservation_set(h, DC_MAX(all, h->held));
    h->wanted = can || all > b->bytes ? h->held : all;
    dc_monitor_unlock(b->monitor);
    return can;
}

void dc_job_reservation_init(struct dc_job_reservation *h, struct dc_budget *b, uint64_t beside,
                             uint64_t expected)
{
    *h = (struct dc_job_reservation){.account.may_use = grant_engine_memory,
                                     .budget = b,
                                     .overhead = beside,
                                     .wanted = beside + expected};
}

void dc_job_reservation_raise_estimate(struct dc_job_reservation *h, uint64_t expected)
{
    const uint64_t bytes = DC_MIN(h->overhead + expected, h->budget->bytes / 2);

    h->wanted = DC_MAX(h->wanted, bytes);
}

struct dc_memory_account *dc_job_reservation_get_account(struct dc_job_reservation *h)
{
    return h->budget->bytes > 0 ? &h->account : NULL;
}
