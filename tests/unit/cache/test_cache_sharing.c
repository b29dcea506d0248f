// SPDX-License-Identifier: Apache-2.0
/* unit/cache/test_cache_sharing.c - which Imports may share a cache with other namespaces. */
#include <stdio.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "lib/test.h"
#include "shared/volumes/cache_pvc.h"

static bool is_shared(json_t *stolen_spec)
{
    const struct dc_opt_list all = {.item = {"*"}, .n = 1};
    dc_autojson json_t *import = json_pack("{ss so}", "kind", "Import", "spec", stolen_spec);

    assert_non_null(import);
    return dc_cache_is_shared(import, &all);
}

TEST(credentials_that_can_only_list_get_no_cached_files)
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

/* The expected hash of each spec is the one under which version 0.6.0 cached it. */
TEST(image_files_cached_with_the_old_modes_are_not_found)
{
    static const struct {
        const char *spec;
        bool is_found;
    } rows[] = {
        {"{\"contentType\":\"files\",\"registry\":{}}", false},
        {"{\"contentType\":\"files\",\"folders\":[{\"s3\":{}},{\"registry\":{}}]}", false},
        {"{\"contentType\":\"files\",\"files\":{\"fileMode\":420},\"registry\":{}}", true},
        {"{\"contentType\":\"files\",\"s3\":{}}", true},
        {"{\"registry\":{}}", true},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *import =
            json_pack("{so}", "spec", json_loads(rows[i].spec, 0, NULL));
        char text[128], old[DC_SHA256_HEX], now[DC_CACHE_HASH_SIZE];

        (void)snprintf(text, sizeof text, "[\"\",%s]", rows[i].spec);
        assert_int_equal(dc_sha256_hex(text, strlen(text), old, &(struct dc_err){0}), 0);
        assert_true(dc_json_put(json_object_get(import, "spec"), "cache", json_object()));
        assert_true(dc_cache_hash_source(import, true, now));
        assert_int_equal(strncmp(old, now, strlen(now)) == 0, rows[i].is_found);
    }
}
