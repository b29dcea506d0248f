// SPDX-License-Identifier: Apache-2.0
/* unit/fill/test_checkpoint.c - a saved digest contains only bytes that the target has. */
#include <stdlib.h>

#include "fill/state.h"
#include "filter/filter.h"
#include "lib/stages.h"
#include "lib/test.h"

enum { HALF = 4096, BLOCK = 2 * HALF };

/* Zero detection splits each block into two spans. */
static const char image[2 * BLOCK] = {[0] = 1, [BLOCK] = 1};

static int open_fill(void **state)
{
    const struct dc_source_memory memory = {.data = image, .len = sizeof image};
    struct dc_fill *f = *state = calloc(1, sizeof *f);
    const struct dc_waker nobody = {0};

    assert_non_null(f);
    struct pipeline *p = &f->source.readers[0].pipe;
    f->ranges.order = READ_RANGES;
    return dc_source_memory_open(NULL, &memory, nobody, &p->source, &f->err) ||
           dc_filter_digest_open(&p->source->st, "sha256", NULL, nobody, &p->digest, &f->err) ||
           dc_filter_zero_open(p->digest, HALF, BLOCK, &p->top, &f->err) ||
           written_open(sizeof image, false, &f->checkpoint.written, &f->err);
}

static int close_fill(void **state)
{
    struct dc_fill *f = *state;

    dc_stage_close(f->source.readers[0].pipe.top);
    written_close(&f->checkpoint.written);
    free(f);
    return 0;
}

static void pull_span(struct dc_fill *f)
{
    char buffer[BLOCK];
    struct dc_span span = {.buf = buffer, .cap = sizeof buffer};

    assert_int_equal(dc_stage_pull(f->source.readers[0].pipe.top, &span, &f->err),
                     DC_PULL_SPAN);
    f->source.readers[0].pos += span.len;
}

static uint64_t note_digest(struct dc_fill *f)
{
    checkpoint_capture_digest(f);
    return f->checkpoint.digest.at;
}

TEST_WITH(checkpoint_waits_for_hashed_bytes, open_fill, close_fill)
{
    struct dc_fill *f = *state;

    for (uint64_t at = 0; at < sizeof image; at += BLOCK) {
        pull_span(f);
        assert_true(checkpoint_must_wait(f));
        assert_int_equal(note_digest(f), at);
        pull_span(f);
        assert_false(checkpoint_must_wait(f));
        assert_int_equal(note_digest(f), at + BLOCK);
    }
}

TEST_WITH(checkpoint_of_a_stream_does_not_wait, open_fill, close_fill)
{
    struct dc_fill *f = *state;

    f->ranges.order = READ_STREAM;
    pull_span(f);
    assert_false(checkpoint_must_wait(f));
}

TEST_WITH(follower_saves_a_digest_only_after_catching_up, open_fill, close_fill)
{
    static struct dc_fill follower;
    struct dc_fill *leader = follower.sharing.leader = *state;

    follower.checkpoint.written = leader->checkpoint.written;
    pull_span(leader);
    pull_span(leader);
    follower.sharing.catchup.left = 1;
    assert_int_equal(note_digest(&follower), 0);
    follower.sharing.catchup.left = 0;
    leader->source.readers[0].zero_len = HALF;
    assert_int_equal(note_digest(&follower), 0);
    leader->source.readers[0].zero_len = 0;
    assert_int_equal(note_digest(&follower), BLOCK);
}
