// SPDX-License-Identifier: Apache-2.0
/*
 * unit/plan/test_plan_proxy.c - what happens to a proxy PVC that is served, edited, copied or
 * deleted.
 */
#include "lib/test.h"
#include "plan/supply_proxy.h"
#include "plan_fixture.h"

#define NEW_VOLUME  f.volume = DC_PROXY_VOLUME_NEW
#define MAY_SHARE   f.may_share_storage = true
#define RELEASED    f.has_finalizer = false
#define DELETED(ms) f.deleting = true, f.deleted_for_ms = (ms)

static const struct dc_proxy_facts as_created = {.requester = DC_REQUESTER_WAITS,
                                                 .volume = DC_PROXY_VOLUME_NONE,
                                                 .in_expected_place = true,
                                                 .has_expected_spec = true,
                                                 .is_unbindable = true,
                                                 .has_finalizer = true};

#define EXPECT(step, ...)                                     \
    do {                                                      \
        struct dc_proxy_facts f = as_created;                 \
        __VA_ARGS__;                                          \
        assert_int_equal(dc_plan_proxy(&f), DC_PROXY_##step); \
    } while (0)

TEST(a_proxy_pvc_hands_over_its_volume_and_is_deleted)
{
    EXPECT(AWAIT_VOLUME, MAY_SHARE);
    EXPECT(AWAIT_VOLUME, RELEASED);
    EXPECT(MOVE_VOLUME, NEW_VOLUME);
    EXPECT(REST, f.requester = DC_REQUESTER_UNKNOWN);
    EXPECT(REST, f.volume = DC_PROXY_VOLUME_UNKNOWN);
    EXPECT(DROP_FINALIZER, f.requester = DC_REQUESTER_SERVED, MAY_SHARE);
    EXPECT(DELETE, f.requester = DC_REQUESTER_SERVED, RELEASED);
    EXPECT(REST, DELETED(0), RELEASED);
}

#define ORPHAN f.requester = DC_REQUESTER_GONE, RELEASED, f.retains_volume = true

#define LATE ORPHAN, NEW_VOLUME, f.retains_private_storage = true

static bool may_delete_volume(struct dc_proxy_facts f)
{
    return dc_judge_proxy_volume(&f, "pv").may_delete;
}

TEST(a_late_volume_is_freed_only_if_it_is_private_and_unused)
{
    EXPECT(FREE_VOLUME, LATE);
    EXPECT(DELETE, LATE, f.retains_private_storage = false);
    EXPECT(DELETE, LATE, f.requester = DC_REQUESTER_SERVED);
    EXPECT(DELETE, LATE, f.volume = DC_PROXY_VOLUME_RELEASED);
    EXPECT(DELETE, LATE, f.volume_is_kept = true, MAY_SHARE);
    EXPECT(DELETE, LATE, f.volume_is_kept = true, f.is_unbindable = false);

    struct dc_proxy_facts f = as_created;
    LATE;
    assert_true(may_delete_volume(f));
    f.retains_private_storage = false;
    assert_false(may_delete_volume(f));
}

TEST(an_orphan_waits_for_a_volume_that_would_be_retained)
{
    EXPECT(AWAIT_VOLUME, ORPHAN, f.age_ms = 59999);
    EXPECT(DELETE, ORPHAN, f.age_ms = 60000);
    EXPECT(DELETE, ORPHAN, NEW_VOLUME);
    EXPECT(DELETE, ORPHAN, f.retains_volume = false);
    EXPECT(DELETE, ORPHAN, f.provisioning_has_failed = true);
    EXPECT(DELETE, ORPHAN, f.requester = DC_REQUESTER_SERVED);
}

TEST(takes_no_volume_that_a_user_could_choose)
{
    EXPECT(DELETE, NEW_VOLUME, RELEASED, f.has_expected_spec = false);
    EXPECT(DELETE, NEW_VOLUME, RELEASED, f.in_expected_place = false);
    EXPECT(KEEP_VOLUME, NEW_VOLUME, f.is_unbindable = false);
    EXPECT(REST, f.volume = DC_PROXY_VOLUME_FOREIGN, RELEASED);
    EXPECT(DELETE, f.volume = DC_PROXY_VOLUME_RELEASED, RELEASED);
}

TEST(waits_for_a_late_volume)
{
    EXPECT(MOVE_VOLUME, DELETED(0), NEW_VOLUME);
    EXPECT(AWAIT_VOLUME, DELETED(59999));
    EXPECT(DROP_FINALIZER, DELETED(60000));
    EXPECT(DROP_FINALIZER, f.requester = DC_REQUESTER_GONE);
    EXPECT(AWAIT_VOLUME, DELETED(599999), MAY_SHARE, f.requester = DC_REQUESTER_GONE);
    EXPECT(DROP_FINALIZER, DELETED(600000), MAY_SHARE);
    EXPECT(DROP_FINALIZER, DELETED(60000), MAY_SHARE, f.provisioning_has_failed = true);
}

TEST(keeps_a_directory_that_others_may_use)
{
    EXPECT(KEEP_VOLUME, NEW_VOLUME, MAY_SHARE, f.requester = DC_REQUESTER_GONE);
    EXPECT(DROP_FINALIZER, NEW_VOLUME, MAY_SHARE, f.requester = DC_REQUESTER_GONE,
           f.volume_is_kept = true);
    EXPECT(DELETE, MAY_SHARE, f.requester = DC_REQUESTER_SERVED, f.in_expected_place = false);
}
