// SPDX-License-Identifier: Apache-2.0
/* Parsing removes managedFields from an object, and nothing else. */
#include <string.h>

#include "base/num.h"
#include "kube/parse_object.h"
#include "lib/test.h"

TEST(managed_fields_are_stripped_while_parsing)
{
    static const struct {
        const char *text, *expected; /* NULL if the text is not JSON. */
    } rows[] = {
        {"{}", "{}"},
        {"{\"a\":[1,[2]],\"b\":\"x\"}", "{\"a\":[1,[2]],\"b\":\"x\"}"},
        {"{\"managedFields\":[{\"f:a\":{}},[[]]],\"b\":[1]}",
         "{\"managedFields\":[],\"b\":[1]}"},
        {"{\"managedFields\":[\"]\",\"\\\"]\",\"\\\\\"],\"b\":1}",
         "{\"managedFields\":[],\"b\":1}"},
        {"[{\"managedFields\":[1]},{\"managedFields\":[]},{\"managedFields\":[2]}]",
         "[{\"managedFields\":[]},{\"managedFields\":[]},{\"managedFields\":[]}]"},
        /* Fields that the API server may have dropped. */
        {"{\"managedFields\":[{\"f:spec\":{\"f:dataSource\":{},\"f:dataSourceRef\":{\"f:name\":"
         "{}}}}]}",
         "{\"managedFields\":[\"f:dataSource\",\"f:dataSourceRef\"]}"},
        {"{\"managedFields\":[{\"f:spec\":{\"f:dataSourceRef\":{}}}],\"b\":1}",
         "{\"managedFields\":[\"f:dataSourceRef\"],\"b\":1}"},
        /* Inside a string, the key is ordinary text. */
        {"{\"a\":\"{\\\"managedFields\\\":[1]}\"}", "{\"a\":\"{\\\"managedFields\\\":[1]}\"}"},
        {"{\"managedFields\":null}", "{\"managedFields\":null}"},
        {"{\"managedFields\":[{\"a\":1}", NULL},
        {"{\"managedFields\":[\"a", NULL},
        {"{\"managedFields\":[\"a\\", NULL},
        {"{\"managedFields\":[1]", NULL},
        {"", NULL},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *j = NULL;
        struct dc_err err = {0};
        int rc = dc_kube_parse(rows[i].text, strlen(rows[i].text), &j, &err);

        assert_int_equal(rc, rows[i].expected ? 0 : -1);
        if (!rows[i].expected)
            continue;
        dc_autofree char *got = dc_json_text(j);
        assert_string_equal(got, rows[i].expected);
    }
}
