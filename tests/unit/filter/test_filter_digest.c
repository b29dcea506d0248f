// SPDX-License-Identifier: Apache-2.0
/*
 * unit/filter/test_filter_digest.c - the digest does not depend on kept buffers, seeks or
 * restarts.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "filter/filter.h"
#include "format/format.h"
#include "lib/puller.h"
#include "lib/stages.h"
#include "lib/test.h"
#include "source/source.h"

enum { CAP = 4096, IMAGE = 20 * CAP + 77 };

static char image[IMAGE];

static int setup(void **state)
{
    (void)state;
    for (size_t i = 0; i < IMAGE; i++)
        image[i] = (char)(i / CAP % 5 == 3 ? 0 : i * 7 + i / 251 + 1); /* some of it zeros */
    return 0;
}

static void text_of(const char *algorithm, const void *data, size_t len, char *ret)
{
    struct dc_digest *d = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_digest_new(algorithm, &d, &err), 0);
    assert_int_equal(dc_digest_add(d, data, len, &err), 0);
    assert_int_equal(dc_digest_finish(d, ret, &err), 0);
    dc_digest_free(d);
}

static void is_of(struct dc_stage *digest, const char *algorithm, uint64_t total, size_t len)
{
    char want[DC_DIGEST_TEXT], got[DC_DIGEST_TEXT];
    struct dc_err err = {0};

    text_of(algorithm, image, len, want);
    assert_int_equal(dc_filter_digest_text(digest, total, got, &err), 0);
    assert_string_equal(got, want);
}

static struct dc_stage *source_open(const struct dc_source_memory *m, struct t_ears *ears)
{
    struct dc_source *src = NULL;
    struct dc_err err = {0};
    struct dc_waker nobody = {0};

    assert_int_equal(dc_source_memory_open(ears ? ears->loop : NULL, m,
                                           ears ? t_ears_waker(ears) : nobody, &src, &err),
                     0);
    return &src->st;
}

static struct dc_stage *digest_open(struct dc_stage *up, const char *algorithm,
                                    struct t_ears *ears)
{
    struct dc_stage *top = NULL;
    struct dc_err err = {0};
    struct dc_waker nobody = {0};

    assert_int_equal(dc_filter_digest_open(up, algorithm, ears ? ears->loop : NULL,
                                           ears ? t_ears_waker(ears) : nobody, &top, &err),
                     0);
    return top;
}

TEST(digest_covers_all_bytes_that_pass)
{
    static const size_t fragment[] = {1, 7, CAP, 0}, len[] = {0, 1, CAP, 2 * CAP + 1, IMAGE};
    static const unsigned wait[] = {0, 2, 3}, keeps[] = {0, 1, 3, 8};
    struct t_ears ears;

    t_ears_open(&ears);
    for (size_t i = 0; i < 4 * 5 * 3 * 4 * 2; i++) {
        const struct dc_source_memory m = {.data = image,
                                           .len = len[i % 5],
                                           .fragment = fragment[i / 5 % 4],
                                           .wait_every = wait[i / 20 % 3],
                                           .keeps = keeps[i / 60 % 4]};
        const struct t_puller how = {
            .cap = CAP, .spare = 1 + i % 2, .keep = i / 240 == 1, .ears = i % 3 ? &ears : NULL};
        if (m.len == IMAGE && m.fragment > 0 && m.fragment < CAP)
            continue; /* takes long and shows no more */
        struct dc_stage *top = digest_open(source_open(&m, how.ears), "sha256", how.ears);
        struct t_pulled got;

        assert_true(top->keeps > m.keeps);
        t_pull(top, &how, &got);
        assert_int_equal(got.last, DC_PULL_END);
        assert_int_equal(got.len, m.len);
        assert_memory_equal(got.data, image, m.len);
        if (how.keep) /* every block but the last is as long as the buffer */
            assert_int_equal(got.spans, (m.len + CAP - 1) / CAP);
        is_of(top, "sha256", 0, m.len);
        if (m.len > 0)
            is_of(top, "sha256", m.len, m.len);
        dc_stage_close(top);
        t_pull_end(&got);
    }
    t_ears_close(&ears);
}

/* The stages are those of a fill: a second digest, zero detection, peek and blocks. */
TEST(digest_works_among_other_stages)
{
    struct t_ears ears;

    t_ears_open(&ears);
    for (unsigned i = 0; i < 9 * 2; i++) {
        const struct dc_source_memory m = {
            .data = image, .len = IMAGE, .wait_every = 2 + i % 4, .keeps = i / 2};
        struct dc_stage *up = source_open(&m, &ears), *peek = NULL, *top = NULL;
        struct dc_err err = {0};
        const void *head = NULL;
        struct t_pulled got;
        size_t len = 0;

        if (i % 2 == 1)
            assert_int_equal(dc_filter_zero_open(up, CAP, CAP, &up, &err), 0);
        struct dc_stage *first = digest_open(up, "md5", &ears);
        struct dc_stage *second = digest_open(first, "sha512", &ears);
        assert_int_equal(dc_filter_peek_open(second, 512, &peek, &err), 0);
        while (dc_filter_peek_head(peek, &head, &len, &err) == DC_PULL_WAIT)
            ;
        assert_int_equal(len, 512);
        assert_memory_equal(head, image, 512);
        assert_int_equal(dc_format_raw_open(peek, CAP, &top, &err), 0);
        t_pull(top, &(struct t_puller){.cap = CAP, .spare = 1, .keep = true, .ears = &ears},
               &got);
        assert_int_equal(got.last, DC_PULL_END);
        assert_int_equal(got.len, IMAGE);
        assert_memory_equal(got.data, image, IMAGE);
        assert_int_equal(got.holes > 0, i % 2 == 1);
        is_of(first, "md5", 0, IMAGE);
        is_of(second, "sha512", IMAGE, IMAGE);
        dc_stage_close(top);
        t_pull_end(&got);
    }
    t_ears_close(&ears);
}

/* Without kept buffers upstream, a hole fills a whole block or part of one. */
TEST(holes_do_not_change_block_boundaries)
{
    enum { BLOCK = CAP + CAP / 2 };
    const struct dc_source_memory m = {.data = image, .len = IMAGE};
    const struct t_puller how = {.cap = BLOCK, .spare = 1, .keep = true};
    struct dc_stage *up = source_open(&m, NULL);
    struct dc_err err = {0};
    struct t_pulled got;

    assert_int_equal(dc_filter_zero_open(up, CAP / 8, BLOCK, &up, &err), 0);
    struct dc_stage *top = digest_open(up, "sha1", NULL);
    t_pull(top, &how, &got);
    assert_int_equal(got.last, DC_PULL_END);
    assert_int_equal(got.len, IMAGE);
    assert_memory_equal(got.data, image, IMAGE);
    assert_int_equal(got.spans, (IMAGE + BLOCK - 1) / BLOCK);
    is_of(top, "sha1", 0, IMAGE);
    dc_stage_close(top);
    t_pull_end(&got);
}

/* Seeks away and back, as a reader of tables does. Data in flight is discarded. */
TEST(digest_survives_seeks)
{
    struct t_ears ears;

    t_ears_open(&ears);
    for (unsigned i = 0; i < 9 * 4; i++) {
        const struct dc_source_memory m = {.data = image, .len = IMAGE, .keeps = i / 4};
        struct t_puller how = {
            .cap = CAP, .spare = 2, .keep = true, .ears = &ears, .stop = 1 + i % 4};
        struct dc_stage *top = digest_open(source_open(&m, &ears), "md5", &ears);
        struct dc_err err = {0};
        char text[DC_DIGEST_TEXT];
        struct t_pulled got;
        size_t at = 0;

        for (int turn = 0; turn < 4; turn++) {
            t_pull(top, &how, &got);
            assert_memory_equal(got.data, image + at, got.len);
            at += got.len;
            assert_int_equal(dc_stage_seek(top, IMAGE - CAP, 100, &err), 0);
            t_pull_end(&got);
            t_pull(top, &(struct t_puller){.cap = CAP, .spare = 1, .ears = &ears}, &got);
            assert_int_equal(got.last, DC_PULL_END);
            assert_int_equal(got.len, 100);
            assert_memory_equal(got.data, image + IMAGE - CAP, 100);
            t_pull_end(&got);
            assert_int_equal(dc_filter_digest_text(top, 0, text, &err), -1); /* no end yet */
            assert_int_equal(err.kind, DC_INTERNAL);
            dc_err_clear(&err);
            assert_int_equal(dc_filter_digest_text(top, IMAGE, text, &err), -1);
            assert_non_null(strstr(err.msg, "bytes were read sequentially"));
            dc_err_clear(&err);
            is_of(top, "md5", at, at);
            /* After a seek backwards, the overlap is not hashed twice. */
            assert_int_equal(dc_stage_seek(top, at - 5, UINT64_MAX, &err), 0);
            at -= 5;
        }
        how.stop = 0;
        t_pull(top, &how, &got);
        assert_int_equal(got.last, DC_PULL_END);
        assert_int_equal(at + got.len, IMAGE);
        is_of(top, "md5", 0, IMAGE);
        dc_stage_close(top);
        t_pull_end(&got);
    }
    t_ears_close(&ears);
}

TEST(a_gap_leaves_no_digest)
{
    const struct dc_source_memory m = {.data = image, .len = IMAGE};
    struct dc_stage *top = digest_open(source_open(&m, NULL), "md5", NULL);
    char text[DC_DIGEST_TEXT];
    struct dc_err err = {0};
    struct t_pulled got;

    assert_int_equal(dc_stage_seek(top, CAP, UINT64_MAX, &err), 0);
    t_pull(top, &(struct t_puller){.cap = CAP, .spare = 1, .keep = true}, &got);
    assert_int_equal(got.last, DC_PULL_END);
    assert_int_equal(dc_filter_digest_text(top, 0, text, &err), -1);
    assert_int_equal(err.kind, DC_INTERNAL);
    assert_non_null(strstr(err.msg, "0 of"));
    dc_stage_close(top);
    t_pull_end(&got);
}

/*
 * The state is saved at any point, also while the thread is ahead, and loaded into a new stage.
 */
TEST(digest_resumes_in_a_later_run)
{
    static const char *const names[] = {"md5", "sha1", "sha256", "sha512"};

    for (unsigned i = 0; i < 4 * 20; i++) {
        const struct dc_source_memory m = {.data = image, .len = IMAGE, .keeps = i / 4 % 3};
        const char *name = names[i % 4];
        struct t_puller how = {.cap = CAP, .spare = 2, .keep = true, .stop = 1 + i / 4};
        struct dc_stage *top = digest_open(source_open(&m, NULL), name, NULL);
        uint8_t saved[DC_DIGEST_STATE];
        uint64_t at = 0, from = 0;
        struct dc_err err = {0};
        struct t_pulled got;

        t_pull(top, &how, &got);
        size_t len = dc_filter_digest_save(top, saved, &at);
        assert_int_equal(at, got.len);
        dc_stage_close(top);
        t_pull_end(&got);

        top = digest_open(source_open(&m, NULL), name, NULL);
        assert_int_equal(dc_filter_digest_load(top, saved, len - 1, &from, &err), -1);
        assert_int_equal(err.kind, DC_CORRUPT);
        dc_err_clear(&err);
        assert_int_equal(dc_filter_digest_load(top, saved, len, &from, &err), 0);
        assert_int_equal(from, at);
        assert_int_equal(dc_stage_seek(top, from, UINT64_MAX, &err), 0);
        how.stop = 0;
        t_pull(top, &how, &got);
        assert_int_equal(got.last, DC_PULL_END);
        is_of(top, name, 0, IMAGE);
        dc_stage_close(top);
        t_pull_end(&got);
    }
}

TEST(may_be_closed_at_any_time)
{
    struct t_ears ears;

    t_ears_open(&ears);
    for (unsigned i = 0; i < 9 * 20; i++) {
        const struct dc_source_memory m = {
            .data = image, .len = IMAGE, .wait_every = i % 3 + 2, .keeps = i / 20};
        const struct t_puller how = {
            .cap = CAP, .spare = 1, .keep = true, .ears = &ears, .stop = 1 + i % 20};
        struct dc_stage *top = digest_open(source_open(&m, &ears), "md5", &ears);
        struct t_pulled got;

        t_pull(top, &how, &got);
        dc_stage_close(top);
        t_pull_end(&got);
    }
    t_ears_close(&ears);
}

TEST(upstream_failure_is_passed_on)
{
    const struct dc_filter_faults faults = {.fail_at = 9 * CAP, .kind = DC_REMOTE};

    for (unsigned i = 0; i < 9 * 2; i++) {
        const struct dc_source_memory m = {.data = image, .len = IMAGE, .keeps = i / 2};
        struct dc_stage *broken = NULL;
        struct dc_err err = {0};
        struct t_pulled got;

        assert_int_equal(dc_filter_fault_open(source_open(&m, NULL), &faults, &broken, &err),
                         0);
        struct dc_stage *top = digest_open(broken, "md5", NULL);
        t_pull(top, &(struct t_puller){.cap = CAP, .spare = 1, .keep = i % 2}, &got);
        assert_int_equal(got.last, DC_PULL_FAIL);
        assert_int_equal(got.err.kind, DC_REMOTE);
        dc_stage_close(top);
        t_pull_end(&got);
    }
}

TEST(unknown_algorithm_is_refused)
{
    struct dc_stage *src = source_open(&(struct dc_source_memory){.data = ""}, NULL),
                    *top = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_filter_digest_open(src, "crc", NULL, (struct dc_waker){0}, &top, &err),
                     -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    dc_stage_close(src);
}

int main(void)
{
    return t_run_tests(setup, NULL);
}
