// SPDX-License-Identifier: Apache-2.0
/* unit/cache/test_cache_sharing.c - which Imports may share a cache with other namespaces. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/num.h"
#include "shared/volumes/cache_pvc.h"

static bool is_shared(json_t *stolen_spec)
{
    const struct dc_opt_list all = {.item = {"*"}, .n = 1};
    dc_autojson json_t *import = json_pack("{ss so}", "kind", "Import", "spec", stolen_spec);

    assert_non_null(import);
    return dc_cache_is_shared(import, &all);
}

static void credentials_that_can_only_list_get_no_cached_files(void **state)
{
    static const struct {
        const char *source, *field;
        bool shared;
    } rows[] = {
        {"huggingFace", "secretRef", false},
        {"s3", "secretRef", false},
        {"s3", "serviceAccountName", false},
        {"gcs", "secretRef", false},
        {"gcs", "serviceAccountName", false},
        {"huggingFace", "url", true},
        {"s3", "url", true},
        {"registry", "secretRef", true},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const char *source = rows[i].source, *field = rows[i].field;

        assert_int_equal(
            is_shared(json_pack("{ss s{ss}}", "contentType", "files", source, field, "x")),
            rows[i].shared);
        assert_int_equal(is_shared(json_pack("{ss s[{s{}} {s{ss}}]}", "contentType", "files",
                                             "folders", "s3", source, field, "x")),
                         rows[i].shared);
    }
    /* Each PVC reads a disk itself. */
    assert_true(is_shared(json_pack("{s{ss}}", "s3", "secretRef", "x")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(credentials_that_can_only_list_get_no_cached_files)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
