// SPDX-License-Identifier: Apache-2.0
/* unit/plan/test_plan_enlarge.c - when files that do not fit get a larger volume, and its size. */
#include "lib/test.h"
#include "plan_fixture.h"

static void at_full(struct dc_observed *o)
{
    at_failed(o);
    o->fill.reason = "VolumeTooSmall";
    o->fill.message = "No space left on device";
    o->fill.retryable = false;
    o->fill.total_bytes = 0;
    o->growth = (struct dc_obs_growth){.is_allowed = true, .max_bytes = UINT64_MAX};
}

static void at_measured(struct dc_observed *o)
{
    at_resolve(o);
    o->growth =
        (struct dc_obs_growth){.is_allowed = true, .source_bytes = DC_GIB, .max_bytes = DC_GIB};
}

#define ENLARGES    DELETE_TEMPORARY_PVC, Pending, "VolumeEnlarged"
#define FAILS       RECORD_FAILED, Failed, "VolumeTooSmall"
#define CREATES     CREATE_TEMPORARY_PVC, Provisioning, "Provisioning"
#define ROW(X, ...) X(__VA_ARGS__)

#define CASES(X)                                                                       \
    ROW(X, doubles, full, ENLARGES, )                                                  \
    ROW(X, adds_a_gib, full, ENLARGES, o->volume.capacity_bytes = 2 * DC_GIB)          \
    ROW(X, adds_a_quarter, full, ENLARGES, o->volume.capacity_bytes = 100 * DC_GIB)    \
    ROW(X, doubles_later, full, ENLARGES, o->volume.capacity_bytes = 100 * DC_GIB;     \
        o->growth.count = 1)                                                           \
    ROW(X, known_need, full, ENLARGES, o->fill.total_bytes = 47 * DC_GIB)              \
    ROW(X, last_time, full, ENLARGES, o->growth.count = 5)                             \
    ROW(X, too_often, full, FAILS, o->growth.count = 6)                                \
    ROW(X, chosen_size, full, FAILS, o->growth.is_allowed = false)                     \
    ROW(X, static_volume, full, FAILS, STATIC)                                         \
    ROW(X, shared_directory, full, FAILS, SHARED)                                      \
    ROW(X, shared_disk, full, FAILS, o->fill.cause.remedy = DC_REMEDY_STORAGE)         \
    ROW(X, other_error, full, RECORD_FAILED, Failed, "SourceCorrupt",                  \
        o->fill.reason = "SourceCorrupt")                                              \
    ROW(X, some_quota, full, ENLARGES, o->growth.max_bytes = 65 * DC_MIB)              \
    ROW(X, no_quota, full, FAILS, o->growth.max_bytes = 64 * DC_MIB)                   \
    ROW(X, no_quota_for_restore, full, FAILS, o->growth.max_bytes = 1;                 \
        o->claim.is_internal = true)                                                   \
    ROW(X, unknown_quota, full, REST, Pending, "Unavailable", o->growth.max_bytes = 0) \
    ROW(X, starts_empty_later, measured, REST, Pending, "Unavailable",                 \
        o->claim.source_kind = "Clone";                                                \
        o->growth.max_bytes = 0)                                                       \
    ROW(X, files_fit_quota, measured, CREATES, )                                       \
    ROW(X, files_exceed_quota, measured, REST, Failed, "VolumeTooSmall",               \
        o->growth.max_bytes--)                                                         \
    ROW(X, measured_unknown_quota, measured, REST, Pending, "Unavailable",             \
        o->growth.max_bytes = 0)                                                       \
    ROW(X, files_fit_request, measured, CREATES, o->growth.max_bytes = 0;              \
        o->growth.source_bytes = DC_MIB)

CASES(PLAN_CHANGE)

TEST(files_that_do_not_fit_get_a_larger_volume)
{
    static const struct plan_case cases[] = {CASES(PLAN_ROW)};

    plan_table("enlarge", cases, DC_LEN(cases));
}

static void expect_growth(const struct dc_observed *o, uint64_t bytes, unsigned count)
{
    struct dc_action a;

    dc_plan_next(o, &a);
    assert_int_equal(a.growth.bytes, bytes);
    assert_int_equal(a.growth.count, count);
    assert_int_equal(a.bytes, a.kind == DC_ACT_CREATE_TEMPORARY_PVC ? bytes : 0);
    assert_false(a.discards);
}

TEST(the_next_volume_has_the_chosen_size)
{
    struct dc_observed o;

    at_full(&o);
    o.growth.count = 2;
    expect_growth(&o, 128 * DC_MIB, 3);
    o.volume.capacity_bytes = 100 * DC_MIB + 1;
    expect_growth(&o, 201 * DC_MIB, 3);
    at_measured(&o);
    expect_growth(&o, DC_GIB, 0);
    o.growth.source_bytes = 0;
    expect_growth(&o, 0, 0);
    o.growth.source_inodes = 60000;
    expect_growth(&o, 953 * DC_MIB, 0);
    o.growth.next = (struct dc_growth){1000 * DC_MIB, 3};
    expect_growth(&o, 1000 * DC_MIB, 3);
    o.growth.is_allowed = false;
    expect_growth(&o, 0, 0);
}

/* A restore shows only the structured error of its temporary PVC. */
TEST(the_error_includes_the_quota)
{
    struct dc_observed o;
    struct dc_action a;

    at_full(&o);
    o.growth.max_bytes = o.volume.capacity_bytes;
    dc_plan_next(&o, &a);
    assert_int_equal(a.report.cause.remedy, DC_REMEDY_LARGER_VOLUME);
    assert_string_equal(a.report.error, "");
}
