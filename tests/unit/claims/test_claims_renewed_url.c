// SPDX-License-Identifier: Apache-2.0
/* unit/claims/test_claims_renewed_url.c - which edits of an Import keep its progress. */
#include "base/num.h"
#include "lib/test.h"
#include "shared/source_spec/renewed_url.h"

TEST(a_transfer_continues_only_if_just_the_url_signature_changed)
{
    static const struct {
        const char *name;
        const char *url, *uid, *validator, *checksum;
        bool is_cached, continues;
    } rows[] = {
        {"a new signature", "http://h/a?id=1&sig=2", "u", "v", NULL, false, true},
        {"the same URL", "http://h/a?id=1&sig=1", "u", "v", NULL, false, false},
        {"another query parameter", "http://h/a?id=2&sig=2", "u", "v", NULL, false, false},
        {"another path", "http://h/b?id=1&sig=2", "u", "v", NULL, false, false},
        {"the Import was recreated", "http://h/a?id=1&sig=2", "recreated", "v", NULL, false,
         false},
        {"no validator", "http://h/a?id=1&sig=2", "u", "", NULL, false, false},
        {"a checksum was added", "http://h/a?id=1&sig=2", "u", "v", "md5:1", false, false},
        {"a cached source", "http://h/a?id=1&sig=2", "u", "v", NULL, true, false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *cache = rows[i].is_cached ? json_object() : NULL;
        dc_autojson json_t *recorded = json_pack(
            "{ss si ss s{s{ss} sO*}}", "uid", "u", "generation", 1, "validator",
            rows[i].validator, "spec", "http", "url", "http://h/a?id=1&sig=1", "cache", cache);
        dc_autojson json_t *import = json_pack(
            "{s{ss si} s{s{ss} ss* sO*}}", "metadata", "uid", rows[i].uid, "generation", 3,
            "spec", "http", "url", rows[i].url, "checksum", rows[i].checksum, "cache", cache);
        dc_autojson json_t *renewed = dc_renew_recorded_source(recorded, import);

        print_message("%s\n", rows[i].name);
        assert_null(dc_renew_recorded_source(recorded, NULL));
        assert_null(dc_renew_recorded_source(NULL, import));
        assert_int_equal(renewed != NULL, rows[i].continues);
        if (!renewed)
            continue;
        assert_int_equal(dc_json_int(renewed, "generation"), 3);
        assert_true(dc_json_text_is(renewed, "spec.http.url", rows[i].url));
        assert_true(dc_json_text_is(renewed, "validator", "v"));
    }
}
