// SPDX-License-Identifier: Apache-2.0
/* unit/cache/test_cache_plan.c - the cache's plan for many PVCs, and how much work it takes. */
#include <stdio.h>

#include "base/num.h"
#include "cache/plan.h"
#include "lib/test.h"

#define MANY 4096

static size_t comparisons;

int __real_strcmp(const char *a, const char *b);
int __wrap_strcmp(const char *a, const char *b);
int __wrap_strcmp(const char *a, const char *b)
{
    comparisons++;
    return __real_strcmp(a, b);
}

static struct dc_cache_item make_filled(const char *ns, const char *source, const char *version,
                                        int64_t seen_ms)
{
    return (struct dc_cache_item){.ns = ns,
                                  .spares_ns = ns,
                                  .source = source,
                                  .version = version,
                                  .bytes = 1,
                                  .seen_ms = seen_ms,
                                  .used_ms = 1,
                                  .admitted = true,
                                  .filled = true};
}

static struct dc_cache_plan make_plan(const struct dc_cache_item *items, size_t n,
                                      uint64_t namespace_bytes)
{
    const struct dc_cache_limits limits = {.cluster_bytes = MANY,
                                           .namespace_bytes = namespace_bytes};
    struct dc_cache_plan plan;

    dc_cache_plan_next(&(struct dc_cache_world){items, n, &limits, 1000000}, &plan);
    return plan;
}

TEST(planning_does_not_compare_all_pairs_of_volumes)
{
    static struct dc_cache_item items[MANY];
    static char names[MANY][8];

    for (unsigned i = 0; i < MANY; i += 2) {
        (void)snprintf(names[i], sizeof names[i], "%u", i);
        items[i] = items[i + 1] = make_filled(names[i], names[i], "v1", 1);
        items[i].spares = 1;
        items[i + 1].spare = true;
        items[i + 1].parent = &items[i];
    }
    comparisons = 0;
    assert_int_equal(make_plan(items, MANY, 2).step, DC_CACHE_IDLE);
    assert_in_range(comparisons, MANY, 64 * MANY);
}

TEST(a_volume_is_deleted_when_a_later_version_is_cached)
{
    struct dc_cache_item items[] = {
        make_filled("a", "s", "v1", 3), make_filled("a", "other", "v1", 1),
        make_filled("a", "s", "v1", 1), make_filled("a", "s", "v2", 2)};

    assert_ptr_equal(make_plan(items, DC_LEN(items), 9).item, &items[2]);
    items[2].deleting = true;
    assert_ptr_equal(make_plan(items, DC_LEN(items), 9).item, &items[3]);
    items[3].deleting = true;
    assert_int_equal(make_plan(items, DC_LEN(items), 9).step, DC_CACHE_IDLE);
}

TEST(two_versions_of_a_data_source_are_kept_until_one_is_unwanted)
{
    struct dc_cache_item items[] = {make_filled("a", "s", "v1", 1),
                                    make_filled("a", "s", "v2", 2)};

    items[0].is_published = items[1].is_published = true;
    assert_int_equal(make_plan(items, DC_LEN(items), 9).step, DC_CACHE_IDLE);
    items[0].unwanted = true;
    assert_ptr_equal(make_plan(items, DC_LEN(items), 9).item, &items[0]);
}

TEST(evicts_copies_of_the_full_namespace)
{
    struct dc_cache_item items[] = {make_filled("a", "s", "v1", 1),
                                    make_filled("b", "t", "v1", 1),
                                    make_filled("b", "t", "v1", 1)};

    items[2].copy = true;
    items[2].parent = &items[1];
    items[2].used_ms = 5;
    assert_ptr_equal(make_plan(items, DC_LEN(items), 1).item, &items[2]);
}

TEST(spares_are_counted_for_the_import_that_requests_them)
{
    struct dc_cache_item item = make_filled("a", "s", "v1", 1);

    item.spares = 1;
    assert_int_equal(make_plan(&item, 1, 1).step, DC_CACHE_IDLE);
    item.spares_ns = "b";
    assert_int_equal(make_plan(&item, 1, 1).step, DC_CACHE_ADD_SPARE);
}
