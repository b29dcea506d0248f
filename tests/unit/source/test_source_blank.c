// SPDX-License-Identifier: Apache-2.0
/* unit/source/test_source_blank.c - so many zeros, and no more. */
#include "base/num.h"
#include "lib/test.h"
#include "unit/source/source_fixture.h"

TEST(blank_source_delivers_its_size_in_zeros)
{
    static const uint64_t sizes[] = {1, T_CAP - 1, T_CAP, T_CAP + 1, 5 * T_CAP};

    for (size_t i = 0; i < DC_LEN(sizes); i++) {
        struct t_pull t;

        t_pull_init(&t, 5 * T_CAP);
        t.spec = (struct dc_source_spec){.kind = DC_SOURCE_BLANK, .blank_bytes = sizes[i]};
        t.options.max_kept_buffers = 3; /* it needs none */
        t.keep = true;
        t_pull_open(&t);
        assert_int_equal(t.src->st.keeps, 0);
        assert_true(t.src->has_info && t.src->info.seekable);
        assert_int_equal(t.src->info.served_bytes, sizes[i]);
        t_pull_all(&t, DC_OK);
        assert_int_equal(t.zeros, sizes[i]);
        assert_int_equal(t.bytes, sizes[i]);
        assert_int_equal(t.spans, (sizes[i] + T_CAP - 1) / T_CAP);
        t_pull_seek(&t, sizes[i] / 2, 3);
        t_pull_all(&t, DC_OK);
        assert_int_equal(t.zeros, DC_MIN(sizes[i] - sizes[i] / 2, 3u));
        t_pull_seek(&t, sizes[i], UINT64_MAX);
        t_pull_all(&t, DC_OK);
        assert_int_equal(t.zeros, 0);
        assert_int_equal(dc_stage_seek(&t.src->st, sizes[i] + 1, 1, &t.err), -1);
        assert_int_equal(t.err.kind, DC_BAD_INPUT);
        t_pull_close(&t);
    }
}

TEST(head_request_delivers_only_the_head)
{
    struct t_pull t;

    t_pull_init(&t, T_CAP);
    t.spec = (struct dc_source_spec){.kind = DC_SOURCE_BLANK, .blank_bytes = UINT64_MAX};
    t.options.head_bytes = 512;
    t_pull_open(&t);
    t_pull_all(&t, DC_OK);
    assert_int_equal(t.zeros, 512);
    t_pull_close(&t);
}

TEST(size_zero_is_refused)
{
    const struct dc_source_spec spec = {.kind = DC_SOURCE_BLANK};
    struct dc_source_options options;
    struct dc_source *s = NULL;
    struct dc_err err = {0};

    dc_source_options_default(&options);
    assert_int_equal(dc_source_open(NULL, &spec, &options, (struct dc_waker){0}, &s, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
}
