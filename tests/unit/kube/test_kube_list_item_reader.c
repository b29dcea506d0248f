// SPDX-License-Identifier: Apache-2.0
/* The objects of a list are parsed one by one, however the input is fragmented. */
#include <string.h>

#include "base/num.h"
#include "kube/list_item_reader.h"
#include "lib/test.h"

#define ITEMS    "\"items\":[{\"n\":\"],\\\"{\\\\\"},{\"skip\":[{}]},{\"n\":[2,[3]]}]"
#define METADATA "\"metadata\":{\"continue\":\"[{,\",\"list\":[{},{}]}"

static int read_object(const void *arg, struct dc_json_span object, json_t **ret,
                       struct dc_err *err)
{
    (void)arg;
    if (dc_span_member(object, "bad").at)
        return dc_fail(err, DC_CORRUPT, 0, "bad");
    *ret = dc_span_parse(dc_span_member(object, "n"));
    return 0;
}

/* Returns the list, or NULL on failure. Objects are limited to 32 bytes. */
static json_t *read_list(const char *text, size_t fragment)
{
    struct dc_kube_items items = {.reader.read = read_object, .item = DC_BUF(32)};
    dc_autobuf struct dc_buf rest = DC_BUF(100);
    struct dc_err err = {0};
    json_t *list = NULL;
    bool taken = true;

    for (size_t at = 0; taken && at < strlen(text); at += fragment)
        taken =
            dc_kube_items_add(&items, text + at, DC_MIN(fragment, strlen(text) - at), &rest);
    assert_int_equal(taken, items.err.kind == DC_OK);
    if (taken) {
        assert_int_equal(dc_json_parse(rest.data, rest.len, &list, &err), 0);
        assert_int_equal(dc_kube_items_finish(&items, list, &err), 0);
    }
    dc_kube_items_reset(&items);
    return list;
}

TEST(each_item_of_a_list_is_passed_to_the_reader)
{
    static const size_t fragments[] = {1, 7, 4096};
    dc_autojson json_t *want =
        json_loads("{" METADATA ",\"items\":[\"],\\\"{\\\\\",[2,[3]]]}", 0, NULL);

    for (size_t i = 0; i < DC_LEN(fragments); i++) {
        dc_autojson json_t *last = read_list("{" METADATA "," ITEMS "}", fragments[i]);
        dc_autojson json_t *first = read_list("{" ITEMS "," METADATA "}\n", fragments[i]);

        assert_true(json_equal(last, want));
        assert_true(json_equal(first, want));
    }
}

TEST(an_invalid_or_oversized_item_fails_the_list)
{
    assert_null(read_list("{\"items\":[{\"n\":1},{\"bad\":1},{\"n\":2}]}", 7));
    assert_null(read_list("{\"items\":[{\"n\":\"more than an object may have\"}]}", 7));
}
