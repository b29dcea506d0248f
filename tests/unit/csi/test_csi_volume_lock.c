// SPDX-License-Identifier: Apache-2.0
/* unit/csi/test_csi_volume_lock.c - one call at a time for one volume. */
#include "csi/store/volume_lock.h"
#include "lib/test.h"

TEST(exclusive_lock_has_one_holder)
{
    struct dc_volume_lock a = {0}, b = {0}, again = {0};
    struct dc_volume_locks locks;
    struct dc_err err = {0};

    dc_volume_locks_init(&locks);
    assert_int_equal(dc_volume_lock_take(&locks, "a", &a, &err), 0);
    assert_int_equal(dc_volume_lock_take(&locks, "b", &b, &err), 0);
    assert_int_equal(dc_volume_lock_take(&locks, "a", &again, &err), -1);
    assert_int_equal(err.kind, DC_BUSY);
    /* It holds nothing, and must not release the other's lock. */
    dc_volume_lock_release(&again);

    dc_err_clear(&err);
    dc_volume_lock_release(&a);
    assert_int_equal(dc_volume_lock_take(&locks, "a", &again, &err), 0);
    dc_volume_lock_release(&b);
    dc_volume_lock_release(&again);
    assert_null(locks.entries);
    dc_volume_locks_done(&locks);
}

TEST(shared_and_exclusive_locks_exclude_each_other)
{
    struct dc_volume_lock a = {0}, b = {0}, alone = {0};
    struct dc_volume_locks locks;
    struct dc_err err = {0};

    dc_volume_locks_init(&locks);
    assert_int_equal(dc_volume_lock_share(&locks, "a", &a, &err), 0);
    assert_int_equal(dc_volume_lock_share(&locks, "a", &b, &err), 0);
    dc_volume_lock_release(&a);
    assert_int_equal(dc_volume_lock_take(&locks, "a", &alone, &err), -1);
    assert_int_equal(err.kind, DC_BUSY);

    dc_err_clear(&err);
    dc_volume_lock_release(&b);
    assert_int_equal(dc_volume_lock_take(&locks, "a", &alone, &err), 0);
    assert_int_equal(dc_volume_lock_share(&locks, "a", &a, &err), -1);
    assert_int_equal(err.kind, DC_BUSY);
    dc_volume_lock_release(&alone);
    assert_null(locks.entries);
    dc_volume_locks_done(&locks);
}
