// SPDX-License-Identifier: Apache-2.0
/* test_runtime_containers.c - the map and the queue of the frame, beside plain arrays, through many random steps. */
#include "lib/test.h"
#include "runtime/containers/due_queue.h"
#include "runtime/containers/map.h"

#define ITEMS 200
#define STEPS 5000

static uint32_t draw_below(uint32_t *seed, uint32_t limit)
{
    *seed = *seed * 1664525 + 1013904223;
    return (*seed >> 8) % limit;
}

TEST(the_map_finds_every_entry_with_a_given_hash)
{
    struct dc_map_link links[ITEMS];
    bool in[ITEMS] = {false};
    struct dc_map map = {0};
    uint32_t seed = 1;

    for (unsigned step = 0; step < STEPS; step++) {
        const uint32_t i = draw_below(&seed, ITEMS);
        const uint64_t hash = draw_below(&seed, 40) * 0x100000001b3u;
        size_t with_hash = 0, all = 0;

        if (in[i])
            dc_map_remove(&map, &links[i]);
        else
            dc_map_add(&map, &links[i], hash);
        in[i] = !in[i];
        for (size_t k = 0; k < ITEMS; k++) {
            all += in[k];
            with_hash += in[k] && links[k].hash == hash;
        }
        assert_int_equal(map.count, all);
        for (struct dc_map_link *at = NULL; (at = dc_map_find(&map, at, hash)); with_hash--)
            assert_true(in[at - links] && at->hash == hash);
        for (struct dc_map_link *at = NULL; (at = dc_map_next(&map, at)); all--)
            assert_true(in[at - links]);
        assert_int_equal(with_hash, 0);
        assert_int_equal(all, 0);
    }
    dc_map_done(&map);
}

TEST(the_queue_returns_the_earliest_entry_first)
{
    struct dc_due items[ITEMS] = {{0}};
    unsigned set_at[ITEMS] = {0}; /* 0: not queued */
    struct dc_due_queue queue = {0};
    uint32_t seed = 1;

    for (unsigned step = 1; step < STEPS; step++) {
        const struct dc_due *first = dc_due_first(&queue);
        const size_t i =
            first && step % 5 == 0 ? (size_t)(first - items) : draw_below(&seed, ITEMS);
        const bool sets = draw_below(&seed, 3) > 0;

        if (sets)
            dc_due_set(&queue, &items[i], draw_below(&seed, 30));
        else
            dc_due_remove(&queue, &items[i]);
        set_at[i] = sets ? step : 0;
        first = NULL;
        for (size_t k = 0; k < ITEMS; k++)
            if (set_at[k] && (!first || items[k].ms < first->ms ||
                              (items[k].ms == first->ms && set_at[k] < set_at[first - items])))
                first = &items[k];
        assert_ptr_equal(dc_due_first(&queue), first);
    }
    dc_due_done(&queue);
}
