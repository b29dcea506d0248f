// SPDX-License-Identifier: Apache-2.0
/* test_cache_decisions.c - which volumes the cache deletes, admits and adds. */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "cache/plan.h"
#include "lib/test.h"

#define DAY   86400000LL
#define NOW   (100 * DAY)
#define ITEMS 4

/*
 * Unless a row says otherwise, an item has one byte, is version "1" of source "s" in namespace
 * "a", and was created now. A spare or copy belongs to the first item, unless it is the first.
 */
#define UNUSED      .admitted = true, .filled = true
#define USED(ago)   UNUSED, .used_ms = NOW - (ago)
#define VOLUME      USED(DAY)
#define BUSY        USED(0), .busy = true
#define SPARE       .admitted = true, .spare = true
#define COPY        VOLUME, .copy = true
#define FILLING     .admitted = true
#define FAILED(ago) .given_up = true, .used_ms = NOW - (ago)
#define WAITS(ms)   .seen_ms = NOW - (ms)
#define OLD         .created_ms = NOW - DAY

#define LIMITED(namespace, cluster, plan, ...)                                           \
    {                                                                                    \
        __LINE__, namespace, cluster, plan, {__VA_ARGS__},                               \
            sizeof((struct dc_cache_item[]){__VA_ARGS__}) / sizeof(struct dc_cache_item) \
    }
#define ROW(plan, ...) LIMITED(9, 9, plan, __VA_ARGS__)

static const struct row {
    int line;
    uint64_t namespace_bytes, cluster_bytes;
    const char *plan;
    struct dc_cache_item items[ITEMS];
    size_t n;
} rows[] = {
    /* Useless volumes. */
    ROW("idle", {VOLUME}),
    ROW("lost 0", {BUSY, .lost = true}),
    ROW("taken 1", {VOLUME, .spares = 1}, {SPARE, .lost = true}),
    ROW("idle", {VOLUME, .lost = true, .deleting = true}),
    ROW("idle", {SPARE, .lost = true, .maybe_used = true}),
    ROW("outdated 0", {BUSY, .replaced = true}),
    ROW("idle", {VOLUME, .spares = 1}, {SPARE, .replaced = true}),
    ROW("evicted 0", {VOLUME, .displaced = true}),
    ROW("unwanted 0", {VOLUME, .unwanted = true}),
    ROW("idle", {BUSY, .unwanted = true, .displaced = true, .spares = 1}),
    ROW("unwanted 0", {SPARE}),
    ROW("unwanted 1", {VOLUME, .deleting = true}, {COPY}),
    ROW("unwanted 1", {FAILED(0)}, {COPY}),
    ROW("unwanted 1", {VOLUME, .spares = 1}, {SPARE, .number = 1}),
    ROW("failed 0", {FILLING, FAILED(600000)}),
    ROW("wait 1", {FILLING, FAILED(599999)}),
    ROW("refused 0", {FAILED(60000)}),
    ROW("wait 1", {FAILED(59998)}, {FAILED(59999)}, {FAILED(59997)}),
    ROW("expired 0", {VOLUME, OLD}),
    ROW("wait 1", {VOLUME, OLD + 1}),
    ROW("idle", {FILLING, OLD}),
    ROW("idle", {BUSY, OLD, .spares = 1}, {SPARE, .filled = true, OLD}, {COPY, OLD}),
    /* Versions. */
    ROW("outdated 0", {VOLUME, .changed = true}, {VOLUME}),
    ROW("outdated 0", {VOLUME}, {COPY, .changed = true}),
    ROW("idle", {BUSY, .spares = 1}, {COPY, .changed = true}),
    ROW("idle", {VOLUME}, {COPY, .changed = true, .deleting = true}),
    ROW("outdated 1", {BUSY}, {COPY}, {VOLUME, .version = "2", .seen_ms = 1}),
    ROW("outdated 1", {VOLUME, .seen_ms = 1}, {VOLUME, .version = "2"}),
    ROW("outdated 0", {VOLUME, .version = "2"}, {VOLUME, .seen_ms = 1},
        {VOLUME, .version = "2", .seen_ms = 2}),
    ROW("outdated 0", {VOLUME}, {VOLUME, .version = "2"}, {COPY, .changed = true}),
    ROW("outdated 1", {VOLUME}, {VOLUME, .version = "2", .changed = true}),
    ROW("idle", {VOLUME}, {VOLUME, .version = "2"}),
    ROW("idle", {VOLUME}, {VOLUME, .version = "2", .seen_ms = 1, .deleting = true}),
    ROW("idle", {VOLUME}, {VOLUME, .version = "2", .seen_ms = 1, .source = "t"}),
    ROW("outdated 0", {VOLUME, .changed = true}),
    ROW("outdated 1", {BUSY}, {VOLUME, .version = "2", .seen_ms = 1},
        {BUSY, .version = "3", .seen_ms = 2}),
    ROW("outdated 1", {BUSY, .seen_ms = 2}, {VOLUME, .version = "2", .seen_ms = 1},
        {BUSY, .version = "3"}),
    /* Recording a use. */
    ROW("use 0", {UNUSED}),
    ROW("use 0", {USED(10000), .busy = true}),
    ROW("idle", {USED(9999), .busy = true}),
    ROW("idle", {UNUSED, .deleting = true, .spares = 1}),
    ROW("idle", {UNUSED, .given_up = true, .busy = true, .spares = 1}),
    /* Eviction. */
    LIMITED(0, 9, "evicted 0", {USED(10000)}),
    LIMITED(9, 0, "evicted 0", {VOLUME}),
    LIMITED(0, 0, "wait 1", {USED(9999)}),
    LIMITED(0, 0, "idle", {BUSY}, {FILLING}, {SPARE, .maybe_used = true},
            {VOLUME, .deleting = true}),
    LIMITED(1, 1, "idle", {VOLUME}, {VOLUME, .deleting = true}),
    LIMITED(1, 9, "evicted 1", {VOLUME}, {USED(2 * DAY)}, {USED(2 * DAY)}),
    LIMITED(1, 9, "evicted 0", {VOLUME}, {VOLUME, .ns = "b"}, {VOLUME}),
    LIMITED(1, 9, "evicted 2", {USED(0), .spares = 1}, {COPY}, {SPARE, .used_ms = NOW}),
    LIMITED(1, 9, "evicted 2", {VOLUME, .spares = 1}, {SPARE}, {FILLING, FAILED(0)}),
    LIMITED(1, 9, "evicted 1", {VOLUME, .spares = 2}, {SPARE, .used_ms = 1},
            {SPARE, .number = 1}),
    LIMITED(1, 9, "evicted 2", {VOLUME}, {COPY}, {USED(2 * DAY), .copy = true}),
    ROW("unwanted 0", {SPARE}, {SPARE}),
    ROW("evicted 0", {VOLUME, .bytes = UINT64_MAX}, {VOLUME}),
    LIMITED(1, 9, "evicted 0", {VOLUME, .bytes = 2}, {WAITS(0), .ns = "b"}),
    /* Admission. */
    LIMITED(1, 9, "admit 1", {USED(0), .bytes = 2}, {WAITS(0), .ns = "b"}),
    LIMITED(1, 1, "admit 1", {WAITS(1)}, {WAITS(2)}, {WAITS(2)}, {WAITS(3), .deleting = true}),
    LIMITED(1, 9, "evicted 1", {USED(2 * DAY), .ns = "b"}, {VOLUME}, {WAITS(0)}),
    LIMITED(9, 2, "evicted 0", {USED(2 * DAY), .ns = "b"}, {VOLUME}, {WAITS(0)}),
    LIMITED(1, 9, "refuse 1 in namespace", {BUSY}, {WAITS(0)}),
    LIMITED(1, 1, "refuse 1 in namespace", {BUSY}, {WAITS(0)}),
    LIMITED(9, 1, "refuse 1", {BUSY}, {WAITS(0)}),
    LIMITED(2, 2, "refuse 2", {BUSY, .ns = "b"}, {VOLUME}, {WAITS(0), .bytes = 2}),
    LIMITED(1, 9, "refuse 1 in namespace", {VOLUME}, {WAITS(0), .copy = true}),
    LIMITED(9, 1, "refuse 1", {VOLUME, .deleting = true}, {WAITS(30000)}),
    LIMITED(1, 9, "wait 1", {VOLUME, .deleting = true}, {WAITS(29999)},
            {VOLUME, .ns = "b", .spares = 1, .spares_ns = "c"}),
    /* Spares. */
    LIMITED(9, 1, "wait 1", {VOLUME, OLD + 1, .spares = 1, .spare_refused_ms = NOW - 60000}),
    ROW("spare 0 of 0", {VOLUME, .spares = 1}, {COPY}),
    ROW("spare 1 of 0", {VOLUME, .spares = 3}, {SPARE}, {SPARE, .number = 2}),
    ROW("spare 0 of 0", {VOLUME, .spares = 200}, {SPARE, .number = 128}),
    ROW("idle", {VOLUME, .spares = 1}, {SPARE}, {SPARE, .number = 1, .deleting = true}),
    ROW("idle", {FILLING, .spares = 1}),
    ROW("spare 0 of 0", {VOLUME, .spares = 1, .spare_refused_ms = NOW - 60000}),
    ROW("wait 1", {VOLUME, .spares = 1, .spare_refused_ms = NOW - 59999}),
    LIMITED(9, 1, "idle", {VOLUME, .spares = 1}),
};

static void complete_item(struct dc_cache_item *item, const struct dc_cache_item *first)
{
    item->ns = item->ns ? item->ns : "a";
    item->spares_ns = item->spares_ns ? item->spares_ns : item->ns;
    item->source = item->source ? item->source : "s";
    item->version = item->version ? item->version : "1";
    item->bytes = item->bytes ? item->bytes : 1;
    item->created_ms = item->created_ms ? item->created_ms : NOW;
    item->parent = item != first && (item->spare || item->copy) ? first : NULL;
}

static void describe_plan(const struct dc_cache_plan *p, const struct dc_cache_item *items,
                          char *ret, size_t size)
{
    static const char *const steps[] = {[DC_CACHE_ADMIT] = "admit",
                                        [DC_CACHE_REFUSE] = "refuse",
                                        [DC_CACHE_RECORD_USE] = "use"};

    if (p->step == DC_CACHE_IDLE && p->wait_ms % DAY == 0)
        (void)snprintf(ret, size, "idle");
    else if (p->step == DC_CACHE_IDLE)
        (void)snprintf(ret, size, "wait %llu", (unsigned long long)p->wait_ms);
    else if (p->step == DC_CACHE_ADD_SPARE)
        (void)snprintf(ret, size, "spare %u of %td", p->number, p->item - items);
    else
        (void)snprintf(ret, size, "%s %td%s",
                       p->step == DC_CACHE_DELETE ? p->why : steps[p->step], p->item - items,
                       p->namespace_limit_reached ? " in namespace" : "");
}

TEST(each_cache_state_gets_the_expected_step)
{
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct row row = rows[i];
        const struct dc_cache_limits limits = {.cluster_bytes = row.cluster_bytes,
                                               .namespace_bytes = row.namespace_bytes,
                                               .max_days = 1};
        struct dc_cache_plan plan;
        char text[64];

        for (size_t k = 0; k < row.n; k++)
            complete_item(&row.items[k], row.items);
        dc_cache_plan_next(&(struct dc_cache_world){row.items, row.n, &limits, NOW}, &plan);
        describe_plan(&plan, row.items, text, sizeof text);
        if (strcmp(text, row.plan) != 0)
            fail_msg("line %d: %s", row.line, text);
    }
}

TEST(an_empty_cache_is_idle)
{
    const struct dc_cache_limits limits = {0};
    const struct dc_cache_world empty = {rows->items, 0, &limits, NOW};
    struct dc_cache_plan plan;

    dc_cache_plan_next(&empty, &plan);
    assert_int_equal(plan.step, DC_CACHE_IDLE);
    assert_int_equal(dc_cache_usage(&empty), 0);
}
