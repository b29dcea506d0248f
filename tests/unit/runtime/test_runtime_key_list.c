// SPDX-License-Identifier: Apache-2.0
/* runtime/containers/key_list.c: an item is found by its key only while it is in the list. */
#include <stdlib.h>

#include "base/num.h"
#include "lib/test.h"
#include "runtime/containers/key_list.h"

static const char *const keys[] = {"b", "d", "", "a", "c"};

TEST(every_added_key_is_found)
{
    struct dc_key_item items[DC_LEN(keys)];
    struct dc_key_list list = {0};
    size_t n = 0;

    for (size_t i = 0; i < DC_LEN(keys); i++)
        dc_key_list_add(&list, &items[i], keys[i]);
    for (size_t i = 0; i < DC_LEN(keys); i++)
        assert_ptr_equal(dc_key_list_find(&list, keys[i]), &items[i]);
    assert_null(dc_key_list_find(&list, "e"));
    for (const struct dc_key_item *it = list.first; it; it = it->next)
        assert_ptr_equal(it, &items[DC_LEN(keys) - ++n]);
    assert_int_equal(n, DC_LEN(keys));
    assert_int_equal(list.count, DC_LEN(keys));
    for (size_t i = 0; i < DC_LEN(keys); i++)
        dc_key_list_remove(&list, &items[i]);
}

/* Removes the first, the last, and then one in between. */
TEST(a_removed_key_is_not_found_at_any_position)
{
    static const size_t removed[] = {4, 0, 2, 1, 3};
    struct dc_key_item items[DC_LEN(keys)];
    struct dc_key_list list = {0};

    for (size_t i = 0; i < DC_LEN(keys); i++)
        dc_key_list_add(&list, &items[i], keys[i]);
    for (size_t i = 0; i < DC_LEN(removed); i++) {
        size_t left = 0;

        dc_key_list_remove(&list, &items[removed[i]]);
        assert_null(dc_key_list_find(&list, keys[removed[i]]));
        for (const struct dc_key_item *it = list.first; it; it = it->next, left++)
            assert_ptr_equal(dc_key_list_find(&list, it->key), it);
        assert_int_equal(left, list.count);
        assert_int_equal(left, DC_LEN(keys) - 1 - i);
    }
    assert_null(list.tree);
}
