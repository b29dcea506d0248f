// SPDX-License-Identifier: Apache-2.0
/* base/text/buf.c: a buffer never exceeds its maximum, and remembers a failed append. */
#include "base/text/buf.h"
#include "lib/test.h"

#include <string.h>

TEST(text_is_appended_and_dropped_in_order)
{
    dc_autobuf struct dc_buf b = DC_BUF(1000);

    assert_true(dc_buf_adds(&b, "volume "));
    assert_true(dc_buf_addf(&b, "%d of %s", 3, "four"));
    assert_string_equal(b.data, "volume 3 of four");
    dc_buf_drop(&b, 7);
    assert_string_equal(b.data, "3 of four");
    assert_int_equal(b.len, 9);
    dc_buf_drop(&b, 100);
    assert_int_equal(b.len, 0);
}

TEST(buffer_never_exceeds_its_maximum)
{
    dc_autobuf struct dc_buf b = DC_BUF(8);

    assert_true(dc_buf_adds(&b, "12345678"));
    assert_false(dc_buf_adds(&b, "9"));
    assert_true(b.failed);
    assert_string_equal(b.data, "12345678");
    assert_false(dc_buf_adds(&b, "")); /* failed stays failed */
    assert_null(dc_buf_steal(&b));
}

TEST(buffer_is_usable_after_a_reset)
{
    dc_autobuf struct dc_buf b = DC_BUF(4);

    assert_false(dc_buf_addf(&b, "%s", "too long"));
    dc_buf_reset(&b);
    assert_true(dc_buf_adds(&b, "ok"));
    dc_autofree char *s = dc_buf_steal(&b);
    assert_string_equal(s, "ok");
    assert_null(b.data);
}

TEST(stealing_nothing_is_an_empty_string)
{
    struct dc_buf b = DC_BUF(4);
    dc_autofree char *s = dc_buf_steal(&b);

    assert_string_equal(s, "");
}
