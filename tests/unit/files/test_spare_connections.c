// SPDX-License-Identifier: Apache-2.0
/* unit/files/test_spare_connections.c - how large files divide the connections that are left. */
#include "base/num.h"
#include "files/spare_connections.h"
#include "lib/test.h"

enum { CONNECTIONS = 32 };

static struct dc_parallel_ranges ranges;
static struct spare_connections spare;
static struct dc_source files[CONNECTIONS];

static int reset(void **state)
{
    (void)state;
    ranges = (struct dc_parallel_ranges){0};
    spare_connections_init(&spare, &ranges);
    return 0;
}

/* Offers a share to each of `n` files of this size. Returns how many have one. */
static unsigned share_among(unsigned n, uint64_t bytes)
{
    unsigned holders = 0;

    for (unsigned i = 0; i < n; i++) {
        holders += spare_connections_has_share(&spare, &files[i]) ||
                   spare_connections_grant_share(&spare, &files[i], bytes, CONNECTIONS - n);
    }
    spare_connections_divide(&spare, CONNECTIONS, CONNECTIONS - n);
    return holders;
}

TEST_WITH(large_files_get_equal_shares_within_the_limit, reset, NULL)
{
    static const struct {
        const char *name;
        uint64_t bytes;
        unsigned files, holders, connections_each;
    } rows[] = {
        {"one file", DC_GIB, 1, 1, 32},      {"four files", DC_GIB, 4, 4, 8},
        {"eight files", DC_GIB, 8, 8, 4},    {"few connections to spare", DC_GIB, 25, 2, 4},
        {"none to spare", DC_GIB, 32, 0, 1}, {"small files take turns", 8 * DC_MIB, 4, 1, 29},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        reset(state);
        const unsigned holders = share_among(rows[i].files, rows[i].bytes);
        const struct dc_parallel_ranges *last = spare.shares[DC_MAX(holders, 1u) - 1].ranges;

        if (holders != rows[i].holders || last->max_connections != rows[i].connections_each ||
            last->other_windows + 1 != DC_MAX(holders, 1u))
            fail_msg("%s: %u shares of %u connections", rows[i].name, holders,
                     last->max_connections);
    }
}

TEST_WITH(a_new_share_waits_for_the_surplus_requests_of_others, reset, NULL)
{
    assert_int_equal(share_among(1, DC_GIB), 1);
    ranges.running = 31;
    assert_int_equal(share_among(2, DC_GIB), 2);
    assert_int_equal(spare.shares[1].ranges->max_connections, 1);
    ranges.running = 15;
    assert_int_equal(share_among(2, DC_GIB), 2);
    assert_int_equal(spare.shares[1].ranges->max_connections, 16);
    assert_int_equal(spare_connections_count_running(&spare), 15);
}

TEST_WITH(a_released_share_keeps_its_measurements, reset, NULL)
{
    assert_int_equal(share_among(2, DC_GIB), 2);
    ranges.tuner.connections = 9;
    spare_connections_release_share(&spare, &files[0]);
    assert_false(spare_connections_has_share(&spare, &files[0]));
    assert_true(spare_connections_grant_share(&spare, &files[2], DC_GIB, CONNECTIONS - 2));
    assert_ptr_equal(spare.shares[0].holder, &files[2]);
    assert_int_equal(spare.shares[0].ranges->tuner.connections, 9);
}
