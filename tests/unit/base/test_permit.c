// SPDX-License-Identifier: Apache-2.0
/* base/volume/permit.c: what may be done to a PV, for every holder and history. */
#include <string.h>

#include "base/num.h"
#include "base/volume/permit.h"
#include "lib/test.h"

enum { WRITE = 1, BIND = 2, RELEASE = 4, DELETE = 8, ALL = 15 };

static int get_rights(struct dc_permit p)
{
    return p.may_write * WRITE + p.may_bind * BIND + p.may_release * RELEASE +
           p.may_delete * DELETE;
}

TEST(only_listed_histories_permit_anything)
{
    static const int rights[DC_HOLDER_OTHER + 1][DC_HISTORY_GIVEN_TO_OTHER + 1] = {
        [DC_HOLDER_DECANT][DC_HISTORY_UNUSED] = ALL,
        [DC_HOLDER_DECANT][DC_HISTORY_UNVERIFIED] = ALL,
        [DC_HOLDER_DECANT][DC_HISTORY_GIVEN_TO_CLAIM] = BIND | RELEASE | DELETE,
        [DC_HOLDER_DECANT][DC_HISTORY_MAYBE_USED] = BIND,
        [DC_HOLDER_DELETED][DC_HISTORY_UNUSED] = RELEASE | DELETE,
    };
    struct dc_volume_facts f = {.uid = "pv", .storage = DC_STORAGE_PRIVATE};

    assert_int_equal(DC_HOLDER_UNKNOWN + DC_HISTORY_UNKNOWN + DC_STORAGE_UNKNOWN, 0);
    for (f.holder = 0; f.holder < DC_LEN(rights); f.holder++) {
        for (f.history = 0; f.history < DC_LEN(rights[0]); f.history++) {
            const struct dc_permit p = dc_judge_volume(&f);

            assert_string_equal(p.uid, "pv");
            assert_int_equal(get_rights(p), rights[f.holder][f.history]);
            assert_true(p.may_delete || p.keep_reason == DC_KEPT_MAYBE_USED);
        }
    }
}

#define EXPECT(rights, reason, ...)                                                  \
    do {                                                                             \
        const struct dc_permit p = dc_judge_volume(&(struct dc_volume_facts){        \
            .holder = DC_HOLDER_DECANT, .history = DC_HISTORY_UNUSED, __VA_ARGS__}); \
        assert_int_equal(get_rights(p), WRITE | BIND | (rights));                    \
        assert_int_equal(p.keep_reason, DC_KEPT_##reason);                           \
    } while (0)

TEST(unused_volume_is_kept_if_deleting_could_harm_others)
{
    EXPECT(RELEASE, MAYBE_SHARED, .storage = DC_STORAGE_UNKNOWN);
    EXPECT(RELEASE | DELETE, MAYBE_SHARED, .deletes_by_default = true);
    EXPECT(0, SHARED, .storage = DC_STORAGE_SHARED, .deletes_by_default = true);
    EXPECT(0, NOT_EMPTY, .storage = DC_STORAGE_PRIVATE, .has_foreign_files = true);
    EXPECT(RELEASE, STATIC, .storage = DC_STORAGE_PRIVATE, .is_static = true);
    EXPECT(0, WRITER_LOST, .is_static = true, .writer_is_lost = true);
    EXPECT(RELEASE, MAYBE_SHARED, .writer_is_lost = true);
}
