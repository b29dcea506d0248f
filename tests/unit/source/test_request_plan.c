// SPDX-License-Identifier: Apache-2.0
/* unit/source/test_request_plan.c - the range requests for the scattered blocks of a chain. */
#include <stdlib.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/test.h"
#include "source/backup/request_plan.h"

#define WINDOW (8 * DC_MIB)

struct traffic {
    uint64_t requests, bytes;
};

/*
 * Plans the restore of `n` blocks with a consumer that takes one piece at a time, so that the
 * window moves in the smallest steps. Checks that the pieces make up the stream.
 */
static struct traffic plan_restore(size_t n, struct dc_chain_block (*make)(uint64_t i))
{
    DC_AUTO(dc_chain_index_done) struct dc_chain_index index = {0};
    dc_autofree struct request_plan *plan = calloc(1, sizeof *plan);
    struct traffic traffic = {0};
    uint64_t at = 0, in_block = 0;
    struct planned_range r;

    assert_non_null(plan);
    for (size_t i = 0; i < n; i++) {
        const struct dc_chain_block b = make(i);

        assert_int_equal(dc_chain_set_block(&index, i, &b, &(struct dc_err){0}), 0);
    }
    plan->cursor = (struct chain_cursor){.index = &index, .left = UINT64_MAX};
    plan->request_bytes = DC_MIB;
    for (size_t block = 0; block < n;) {
        while (request_plan_take(plan, at, WINDOW, &r)) {
            traffic.requests++;
            traffic.bytes += r.to - r.from;
            assert_in_range(r.to - r.from, 1, DC_MIB);
            for (const struct planned_piece *p = r.pieces; p; p = p->next) {
                assert_true(p->object == r.object && r.from <= p->off &&
                            p->off + p->len <= r.to);
                assert_true(p->at + p->len <= at + WINDOW);
            }
        }
        const struct planned_piece *p = request_plan_advance(plan, at);
        assert_non_null(p);
        assert_true(p->is_requested && p->at == at && p->object == index.blocks[block].object);
        assert_int_equal(p->off, index.blocks[block].off + in_block);
        at += p->len;
        for (in_block += p->len; block < n && in_block >= index.blocks[block].len; block++)
            in_block -= index.blocks[block].len;
        (void)request_plan_advance(plan, at);
    }
    assert_false(request_plan_take(plan, at, WINDOW, &r));
    assert_true(plan->has_ended && plan->queued_bytes == at);
    return traffic;
}

static struct dc_chain_block make_interleaved(uint64_t i)
{
    return (struct dc_chain_block){.object = i % 30, .off = i / 30 * 8192, .len = 8192};
}

TEST(blocks_of_one_object_share_a_request)
{
    const struct traffic t = plan_restore(30000, make_interleaved);

    assert_int_equal(t.bytes, 30000 * 8192);
    assert_in_range(t.requests, 1, 30 * (t.bytes / (WINDOW / 2) + 1));
}

static struct dc_chain_block make_descending(uint64_t i)
{
    return (struct dc_chain_block){.off = (1000 - i) * 1000, .len = 990};
}

TEST(descending_offsets_need_one_request)
{
    assert_int_equal(plan_restore(1000, make_descending).requests, 1);
}

static struct dc_chain_block make_repeated(uint64_t i)
{
    (void)i;
    return (struct dc_chain_block){.off = 5, .len = 40};
}

TEST(a_repeated_block_is_requested_rarely)
{
    const struct traffic t = plan_restore(100000, make_repeated);

    assert_in_range(t.requests, 1, 100000 / (PLAN_PIECES_MAX / 2) + 2);
    assert_int_equal(t.bytes, 40 * t.requests);
}

static struct dc_chain_block make_half_replaced(uint64_t i)
{
    return (struct dc_chain_block){.off = i * 32768, .len = 16384};
}

static struct dc_chain_block make_far_apart(uint64_t i)
{
    return (struct dc_chain_block){.off = i * 200000, .len = 1000};
}

TEST(only_small_gaps_are_read_through)
{
    const struct traffic near = plan_restore(1000, make_half_replaced);
    const struct traffic far = plan_restore(1000, make_far_apart);

    assert_in_range(near.requests, 1000 / 20, 1000 / 10);
    assert_int_equal(far.requests, 1000);
    assert_int_equal(far.bytes, 1000 * 1000);
}

static struct dc_chain_block make_large(uint64_t i)
{
    return (struct dc_chain_block){.object = i % 2, .off = i * 20 * DC_MIB, .len = 20 * DC_MIB};
}

TEST(a_block_may_exceed_the_window)
{
    assert_int_equal(plan_restore(3, make_large).requests, 60);
}
