// SPDX-License-Identifier: Apache-2.0
/* test_shared_downloads.c - which fills share a download. */
#include "base/num.h"
#include "lib/test.h"
#include "node/fill/fill.h"

struct scene {
    struct dc_shared_downloads shares;
    struct dc_loop_threads *writers;
};

static int open_scene(void **state)
{
    static struct scene s;
    struct dc_err err = {0};

    dc_shared_downloads_init(&s.shares);
    assert_int_equal(dc_loop_threads_new(2, &s.writers, &err), 0);
    *state = &s;
    return 0;
}

static int close_scene(void **state)
{
    struct scene *s = *state;

    dc_shared_downloads_done(&s->shares);
    dc_loop_threads_free(s->writers);
    return 0;
}

static struct dc_shared_download *enter(struct scene *s, const struct dc_fill_spec *spec)
{
    struct dc_shared_download *share = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_shared_download_enter(&s->shares, "ns", spec, s->writers, &share, &err),
                     0);
    assert_non_null(dc_shared_download_group(share));
    assert_non_null(dc_shared_download_loop(share));
    return share;
}

TEST_WITH(only_equal_sources_share_a_download, open_scene, close_scene)
{
    static const char *const one[] = {"A: b", NULL}, *const two[] = {"A: b", "C: d", NULL},
                             *const joined[] = {"A: bC: d", NULL};
    const struct dc_fill_spec specs[] = {
        {.source = {.kind = DC_SOURCE_HTTP, .url = "http://a/x"}},
        {.source = {.kind = DC_SOURCE_HTTP, .url = "http://a/y"}},
        {.source = {.kind = DC_SOURCE_FILE, .url = "http://a/x"}},
        {.source = {.url = "http://a/x", .user = "u"}},
        {.source = {.url = "http://a/x", .password = "u"}},
        {.source = {.url = "http://a/x", .user = "u", .password = "p"}},
        {.source = {.url = "http://a/x", .user = "", .password = "up"}},
        {.source = {.url = "http://a/x", .headers = one}},
        {.source = {.url = "http://a/x", .headers = two}},
        {.source = {.url = "http://a/x", .headers = joined}},
        {.source = {.url = "http://a/x", .ca_pem = "pem"}},
        {.source = {.url = "http://a/x", .insecure = true}},
        {.source = {.url = "http://a/x", .bytes_per_s = 1}},
        {.source = {.url = "http://a/x"}, .checksum = "sha256:00"},
        {.source = {.url = "http://a/x"}, .validator = "sha256:00"},
        {.source = {.url = "http://a/x"}, .format = "raw"},
    };
    struct dc_shared_download *first[DC_LEN(specs)], *again[DC_LEN(specs)];
    struct scene *s = *state;

    for (size_t i = 0; i < DC_LEN(specs); i++) {
        struct dc_fill_spec copy = specs[i];

        copy.id = "another";
        copy.target_path = "/elsewhere";
        first[i] = enter(s, &specs[i]);
        again[i] = enter(s, &copy);
        assert_ptr_equal(first[i], again[i]);
        for (size_t j = 0; j < i; j++)
            assert_ptr_not_equal(first[i], first[j]);
    }
    for (size_t i = 0; i < DC_LEN(specs); i++) {
        dc_shared_download_leave(first[i]);
        struct dc_shared_download *third = enter(s, &specs[i]); /* one is still there */
        assert_ptr_equal(third, again[i]);
        dc_shared_download_leave(third);
        dc_shared_download_leave(again[i]);
    }
    assert_null(s->shares.first);
    dc_shared_download_leave(NULL);
}
