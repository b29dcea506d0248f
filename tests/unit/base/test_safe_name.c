// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_safe_name.c - names that may become parts of paths. */
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "lib/test.h"

TEST(csi_driver_names_are_validated)
{
    static const struct {
        const char *name;
        bool ok;
    } cases[] = {
        {"csi.decant.dev", true},
        {"a", true},
        {"A-1.b", true},
        {"", false},
        {"-a", false},
        {"a.", false},
        {"a/b", false},
        {"a_b", false},
        {"..", false},
    };
    char name[80];

    for (size_t i = 0; i < DC_LEN(cases); i++)
        assert_int_equal(dc_csi_name_ok(cases[i].name), cases[i].ok);
    memset(name, 'x', sizeof name);
    name[63] = '\0';
    assert_true(dc_csi_name_ok(name));
    name[63] = 'x';
    name[64] = '\0';
    assert_false(dc_csi_name_ok(name));
}
