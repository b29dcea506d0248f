// SPDX-License-Identifier: Apache-2.0
/* unit/csi/test_csi_capacity.c - sizes from capacity ranges. */
#include "base/num.h"
#include "csi/request.h"
#include "lib/test.h"

#define GI  (1LL << 30)
#define MI  (1LL << 20)
#define BIG (1LL << 62)

static Csi__V1__CapacityRange range_of(int64_t required, int64_t limit)
{
    Csi__V1__CapacityRange r = CSI__V1__CAPACITY_RANGE__INIT;

    r.required_bytes = required;
    r.limit_bytes = limit;
    return r;
}

TEST(size_is_chosen_within_the_range)
{
    static const struct {
        const char *name;
        int64_t required, limit;
        uint64_t min;
        enum dc_err_kind kind;
        int64_t size, capacity;
    } cases[] = {
        {"a whole number of MiB", GI, 0, 0, DC_OK, GI, GI},
        {"rounded up to a MiB", GI + 1, 0, 0, DC_OK, GI + MI, GI + MI},
        {"one byte", 1, 0, 0, DC_OK, MI, MI},
        {"the default is below the limit", 0, 2 * GI, 0, DC_OK, GI, GI},
        {"the default is above the limit", 0, 5 * MI, 0, DC_OK, 5 * MI, 5 * MI},
        {"the request equals the limit", GI, GI, 0, DC_OK, GI, GI},
        {"the limit prevents rounding to a MiB", GI + 4096, GI + 4096, 0, DC_OK, GI + 4096,
         GI + 4096},
        {"rounded to a sector below the limit", GI + 512, GI + 1024, 0, DC_OK, GI + 512,
         GI + 512},
        /* The reported capacity is not rounded to a sector. */
        {"an exact size that is no whole sector", GI + 1, GI + 1, 0, DC_OK, GI + 512, GI + 1},
        {"raised to the minimum", MI, 0, 300 * MI, DC_OK, 300 * MI, 300 * MI},
        {"the minimum exceeds the limit", MI, 10 * MI, 300 * MI, DC_NO_SPACE, 0, 0},
        {"the largest size", BIG, 0, 0, DC_OK, BIG, BIG},
        {"beyond the largest size", BIG + 1, 0, 0, DC_NO_SPACE, 0, 0},
        {"the largest integer", INT64_MAX, INT64_MAX, 0, DC_NO_SPACE, 0, 0},
        {"the request exceeds the limit", 2 * GI, GI, 0, DC_NO_SPACE, 0, 0},
        {"neither a request nor a limit", 0, 0, 0, DC_BAD_INPUT, 0, 0},
        {"a negative request", -1, 0, 0, DC_BAD_INPUT, 0, 0},
        {"a negative limit", GI, -1, 0, DC_BAD_INPUT, 0, 0},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        Csi__V1__CapacityRange r = range_of(cases[i].required, cases[i].limit);
        struct dc_capacity got = {0};
        struct dc_err err = {0};

        print_message("%s\n", cases[i].name);
        (void)dc_capacity_choose(&r, cases[i].min, &got, &err);
        assert_int_equal(err.kind, cases[i].kind);
        assert_int_equal(got.size, cases[i].size);
        assert_int_equal(got.capacity, cases[i].capacity);
    }
}

TEST(missing_range_gives_the_default_size)
{
    struct dc_capacity got;
    struct dc_err err = {0};

    assert_int_equal(dc_capacity_choose(NULL, 0, &got, &err), 0);
    assert_int_equal(got.size, GI);
    assert_true(dc_capacity_fits(NULL, 1));
}

TEST(expansion_rounds_up_and_never_shrinks)
{
    static const struct {
        const char *name;
        int64_t required, limit;
        enum dc_err_kind kind;
        uint64_t size, capacity;
    } cases[] = {
        {"a whole number of sectors", 2 * MI, 0, DC_OK, 2 * MI, 2 * MI},
        {"the size is rounded up, but the capacity is exact", 2 * MI + 1, 0, DC_OK,
         2 * MI + 512, 2 * MI + 1},
        {"the limit equals an odd request", 2 * MI + 1, 2 * MI + 1, DC_OK, 2 * MI + 512,
         2 * MI + 1},
        {"already large enough", MI, 0, DC_OK, MI + 512, MI + 7},
        {"exactly the current capacity", MI + 7, MI + 7, DC_OK, MI + 512, MI + 7},
        {"only a limit", 0, 2 * MI, DC_OK, MI + 512, MI + 7},
        {"a limit that would shrink the volume", 0, MI, DC_NO_SPACE, 0, 0},
        {"a limit one byte below the capacity", MI, MI + 6, DC_NO_SPACE, 0, 0},
        {"the request exceeds the limit", 2 * MI, MI, DC_NO_SPACE, 0, 0},
        {"the largest size", BIG, 0, DC_OK, BIG, BIG},
        {"beyond the largest size", BIG + 1, 0, DC_NO_SPACE, 0, 0},
        {"neither a request nor a limit", 0, 0, DC_BAD_INPUT, 0, 0},
        {"a negative request", -1, 0, DC_BAD_INPUT, 0, 0},
    };
    const struct dc_capacity have = {MI + 512, MI + 7};
    struct dc_capacity got;
    struct dc_err none = {0};

    assert_int_equal(dc_capacity_grow(NULL, have, &got, &none), -1);
    assert_int_equal(none.kind, DC_BAD_INPUT);
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        Csi__V1__CapacityRange range = range_of(cases[i].required, cases[i].limit);
        struct dc_err err = {0};
        int rc = dc_capacity_grow(&range, have, &got, &err);

        print_message("%s\n", cases[i].name);
        assert_int_equal(err.kind, cases[i].kind);
        assert_int_equal(rc, cases[i].kind == DC_OK ? 0 : -1);
        if (rc != 0)
            continue;
        assert_int_equal(got.size, cases[i].size);
        assert_int_equal(got.capacity, cases[i].capacity);
    }
}

TEST(size_fits_only_within_the_range)
{
    Csi__V1__CapacityRange r = range_of(GI, 2 * GI), open = range_of(GI, 0);

    assert_false(dc_capacity_fits(&r, GI - 1));
    assert_true(dc_capacity_fits(&r, GI));
    assert_true(dc_capacity_fits(&r, 2 * GI));
    assert_false(dc_capacity_fits(&r, 2 * GI + 1));
    assert_true(dc_capacity_fits(&open, 9 * GI));
}
