// SPDX-License-Identifier: Apache-2.0
/* test_exact_verdict.c - whether a copy of files fits, and whether it is exact. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/err.h"
#include "base/num.h"
#include "base/volume/empty_tree.h"
#include "lib/test.h"
#include "node/clone/exact_verdict.h"

#define GIB(n) ((n)*DC_GIB)

TEST(only_a_shared_disk_is_watched)
{
    struct dc_copy_space space = {.total = GIB(400), .free = GIB(390), .available = GIB(370)};

    assert_int_equal(dc_get_min_available_bytes(&space), GIB(30));
    space.requested = space.total;
    assert_int_equal(dc_get_min_available_bytes(&space), 0);
}

TEST(copy_is_refused_without_enough_space)
{
    static const struct {
        /* The fields are needed, requested, shrinks, total, free, available, disk_holes. */
        struct dc_copy_space space;
        const char *refusal;
    } cases[] = {
        {{100, 100, true, 200, 200, 0, 0}, NULL},
        {{101, 100, true, 200, 200, 0, 0}, "the PVC requests"},
        {{101, 100, false, 200, 200, 0, 0}, NULL},
        {{150, 200, false, 200, 150, 0, 0}, NULL},
        {{151, 200, false, 200, 150, 0, 0}, "the new volume has room"},
        {{151, 200, false, 0, 0, 0, 0}, NULL},
        {{GIB(1), GIB(1), false, GIB(2), GIB(1), GIB(1), 0}, NULL},
        {{GIB(1), GIB(1), false, GIB(2) + 1, GIB(1), GIB(1), 0}, "shares with others"},
        {{GIB(40), GIB(1), false, GIB(100), GIB(55), GIB(50), 0}, NULL},
        {{GIB(40) + 1, GIB(1), false, GIB(100), GIB(55), GIB(50), 0}, "shares with others"},
        {{GIB(1), GIB(1), false, GIB(100), GIB(7), GIB(2), 0}, NULL},
        {{GIB(1) + 1, GIB(1), false, GIB(100), GIB(7), GIB(2), 0}, "shares with others"},
        /* The PVC requests more than the node's whole disk. */
        {{GIB(80), GIB(500), false, GIB(100), GIB(89), GIB(84), 0}, NULL},
        {{GIB(80), GIB(500), false, GIB(100), GIB(89) - 1, GIB(84), 0}, "shares with others"},
        /* A sparse disk.img counts in full, but only if the volume shrinks. */
        {{10, 100, true, 200, 200, 0, 90}, NULL},
        {{10, 100, true, 200, 200, 0, 91}, "would have 90 bytes left"},
        {{10, 100, false, 200, 200, 0, 500}, NULL},
        {{10, 100, true, 100, 90, 0, 80}, NULL},
        {{10, 100, true, 100, 90, 0, 81}, "disk.img"},
        {{91, 100, true, 100, 90, 0, 1}, "the new volume has room"},
        {{92, 100, true, 100, 90, 0, UINT64_MAX}, "the new volume has room"},
        {{0, 100, true, 1, 1, 0, 2}, "disk.img"},
        {{90, 100, true, 100, 90, 0, 1}, "disk.img"},
        {{10, 100, true, 0, 0, 0, 90}, NULL},
        {{10, 100, true, 0, 0, 0, 91}, "disk.img"},
        {{10, GIB(8), true, GIB(100), GIB(7), GIB(2), GIB(7)}, NULL},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct dc_err err = {0};

        assert_int_equal(dc_judge_copy_space(&cases[i].space, &err), cases[i].refusal ? -1 : 0);
        assert_int_equal(err.kind, cases[i].refusal ? DC_NO_SPACE : DC_OK);
        assert_int_equal(err.sys, 0);
        assert_true(!cases[i].refusal || strstr(err.msg, cases[i].refusal));
        assert_int_equal(dc_err_remedy(&err) == DC_REMEDY_STORAGE,
                         strstr(err.msg, "shares with others") != NULL);
    }
}

TEST(any_difference_from_the_source_fails_the_copy)
{
    static const char *const words[DC_TREE_ASPECTS] = {"contents", "owners",     "permissions",
                                                       "times",    "hard links", "attributes"};
    const struct dc_tree_summary source = {.entries = 1};

    for (size_t i = 0; i < DC_TREE_ASPECTS; i++) {
        struct dc_tree_summary copy = source;
        struct dc_err err = {0};

        assert_int_equal(dc_judge_exact_copy(&source, &source, &copy, "", &err), 0);
        copy.sums[i].hi = 1;
        assert_int_equal(dc_judge_exact_copy(&source, &source, &copy, "", &err), -1);
        assert_int_equal(err.kind, DC_UNSUPPORTED);
        assert_int_equal(err.sys, 0);
        assert_non_null(strstr(err.msg, words[i]));
    }
}

TEST(equal_summaries_are_not_enough)
{
    const struct dc_tree_summary unread = {0};
    const struct dc_tree_summary tree = {.entries = 1};
    const struct dc_tree_summary earlier = {.entries = 1, .sums[DC_TREE_TIMES].lo = 1};
    struct dc_err errors[3] = {0};

    assert_int_equal(dc_judge_exact_copy(&unread, &unread, &unread, "", &errors[0]), -1);
    assert_int_equal(dc_judge_exact_copy(&earlier, &tree, &tree, "", &errors[1]), -1);
    assert_int_equal(errors[1].kind, DC_CHANGED);
    assert_int_equal(dc_judge_exact_copy(&tree, &tree, &tree, "2 owners", &errors[2]), -1);
    assert_non_null(strstr(errors[2].msg, "2 owners"));
    for (size_t i = 0; i < DC_LEN(errors); i++)
        assert_int_equal(errors[i].sys, 0);
}

static bool always_continue(void *arg, uint64_t bytes)
{
    (void)arg;
    (void)bytes;
    return true;
}

TEST(the_controller_knows_the_sum_of_an_empty_volume)
{
    char directory[] = "/tmp/decant-empty-XXXXXX", sum[DC_CONTENT_SUM_TEXT];
    const struct dc_tree_sum_spec spec = {.directory = mkdtemp(directory),
                                          .disk_sum = "",
                                          .reads_data = true,
                                          .should_continue = always_continue};
    struct dc_tree_summary summary;

    assert_int_equal(dc_tree_summarise(&spec, &summary, &(struct dc_err){0}), 0);
    assert_int_equal(rmdir(directory), 0);
    dc_tree_summary_write_content_sum(&summary, sum);
    assert_string_equal(sum, DC_EMPTY_TREE_SUM);
}
