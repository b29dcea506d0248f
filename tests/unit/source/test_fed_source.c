// SPDX-License-Identifier: Apache-2.0
/*
 * unit/source/test_fed_source.c - data that another thread pushes, and the next expected
 * offset.
 */
#include <poll.h>
#include <pthread.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "source/fed_source.h"
#include "source_fixture.h"

enum { BUFFER = 16384, TOTAL = 1000000 };

static char data[TOTAL];

static void fill_data(void)
{
    for (size_t i = 0; i < TOTAL; i++)
        data[i] = (char)(i * 31 + i / 251);
}

struct inlet {
    struct t_pull pull;
    struct dc_fed_source *in;
};

static void begin(struct inlet *t, const struct dc_fed_source_start *start)
{
    struct dc_err err = {0};

    fill_data();
    assert_int_equal(dc_fed_source_new(start, &t->in, &err), 0);
    t_pull_init(&t->pull, TOTAL);
    t->pull.spec = (struct dc_source_spec){.kind = DC_SOURCE_INLET, .url = "u", .inlet = t->in};
    t_pull_open(&t->pull);
}

static void begin_plain(struct inlet *t, uint64_t total)
{
    const struct dc_fed_source_start start = {
        .buffer_bytes = BUFFER, .total = total, .validator = "v"};

    begin(t, &start);
}

static void end(struct inlet *t)
{
    t_pull_close(&t->pull);
    dc_fed_source_free(t->in);
}

static struct dc_fed_source_state state_of(struct inlet *t)
{
    struct dc_fed_source_state s;

    dc_fed_source_get_state(t->in, &s);
    return s;
}

struct sender {
    struct dc_fed_source *in;
    size_t from, to, piece;
    int rc;
    struct dc_err err;
};

/* Sends each piece until it is accepted, as an agent's handler does. */
static void *send_main(void *arg)
{
    struct sender *s = arg;
    struct dc_fed_source_state state = {.wanted = s->from};

    while (s->rc == 0 && state.wanted < s->to && !state.closed) {
        size_t n = s->to - state.wanted < s->piece ? s->to - state.wanted : s->piece;

        /* A third of it, nothing, and the rest. */
        const struct iovec pieces[] = {
            {data + state.wanted, n / 3}, {data, 0}, {data + state.wanted + n / 3, n - n / 3}};

        s->rc = dc_fed_source_put_pieces(s->in, state.wanted, pieces, 3, 5000, &state, &s->err);
    }
    if (s->rc == 0 && !state.closed && s->to == TOTAL)
        s->rc = dc_fed_source_end(s->in, &s->err);
    return NULL;
}

static pthread_t send_start(struct sender *s)
{
    pthread_t thread;

    assert_int_equal(pthread_create(&thread, NULL, send_main, s), 0);
    return thread;
}

TEST(pushed_data_arrives_in_order)
{
    static const size_t pieces[] = {1000, 4096, 65536, TOTAL};

    for (size_t i = 0; i < sizeof pieces / sizeof *pieces; i++) {
        struct sender s = {.to = TOTAL, .piece = pieces[i]};
        struct dc_err err = {0};
        struct inlet t;

        begin_plain(&t, 0);
        s.in = t.in;
        assert_int_equal(dc_fed_source_set_total(t.in, TOTAL, &err), 0);
        pthread_t thread = send_start(&s);
        t_pull_all(&t.pull, DC_OK);
        pthread_join(thread, NULL);
        assert_int_equal(s.rc, 0);
        assert_int_equal(t.pull.bytes, TOTAL);
        assert_memory_equal(t.pull.out, data, TOTAL);
        assert_int_equal(t.pull.src->info.served_bytes, TOTAL);
        assert_true(t.pull.src->info.seekable);
        assert_string_equal(t.pull.src->info.validator, "v");
        end(&t);
    }
}

TEST(upload_of_unknown_size_is_not_resumable)
{
    struct sender s = {.to = TOTAL, .piece = 5000};
    struct inlet t;

    begin_plain(&t, 0);
    s.in = t.in;
    pthread_t thread = send_start(&s);
    t_pull_all(&t.pull, DC_OK);
    pthread_join(thread, NULL);
    assert_int_equal(t.pull.bytes, TOTAL);
    assert_false(t.pull.src->info.seekable);
    assert_string_equal(t.pull.src->info.validator, "");
    end(&t);
}

static void refused(int rc, struct dc_err *err, enum dc_err_kind kind, const char *text)
{
    assert_int_equal(rc, -1);
    assert_int_equal(err->kind, kind);
    if (!strstr(err->msg, text))
        fail_msg("%s", err->msg);
    dc_err_clear(err);
}

TEST(wrong_offsets_and_sizes_are_refused)
{
    struct dc_fed_source_state s;
    struct dc_err err = {0};
    struct inlet t;

    begin_plain(&t, 100);
    refused(dc_fed_source_put(t.in, 1, data, 1, 0, &s, &err), &err, DC_PRECONDITION,
            "byte 0 is expected");
    refused(dc_fed_source_put(t.in, 0, data, 101, 0, &s, &err), &err, DC_BAD_INPUT,
            "100 bytes");
    refused(dc_fed_source_put(t.in, UINT64_MAX, data, 2, 0, &s, &err), &err, DC_PRECONDITION,
            "");
    refused(dc_fed_source_set_total(t.in, 99, &err), &err, DC_PRECONDITION, "100");
    assert_int_equal(dc_fed_source_set_total(t.in, 100, &err), 0);
    refused(dc_fed_source_end(t.in, &err), &err, DC_BAD_INPUT, "byte 0");
    assert_int_equal(dc_fed_source_put(t.in, 0, data, 100, 0, &s, &err), 0);
    assert_int_equal(s.wanted, 100);
    assert_int_equal(dc_fed_source_end(t.in, &err), 0);
    assert_true(state_of(&t).ended);
    t_pull_all(&t.pull, DC_OK);
    assert_memory_equal(t.pull.out, data, 100);
    end(&t);
}

TEST(full_buffer_accepts_only_what_fits)
{
    struct dc_fed_source_state s;
    struct dc_err err = {0};
    struct inlet t;

    begin_plain(&t, TOTAL);
    assert_int_equal(dc_fed_source_put(t.in, 0, data, BUFFER + 1, 20, &s, &err), 0);
    assert_int_equal(s.wanted, BUFFER);
    end(&t);
}

TEST(resumed_upload_requests_only_the_rest)
{
    const struct dc_fed_source_start start = {.buffer_bytes = BUFFER,
                                              .total = TOTAL,
                                              .head = data,
                                              .head_len = DC_FED_SOURCE_HEAD_BYTES,
                                              .validator = "v"};
    enum { FROM = 700000 };
    struct sender s = {.from = FROM, .to = TOTAL, .piece = 8192};
    char head[DC_FED_SOURCE_HEAD_BYTES];
    struct inlet t;

    fill_data();
    begin(&t, &start);
    assert_int_equal(state_of(&t).wanted, DC_FED_SOURCE_HEAD_BYTES);
    assert_false(state_of(&t).ready);
    assert_int_equal(t_pull_one(&t.pull), DC_PULL_SPAN);
    assert_memory_equal(t.pull.out, data, DC_FED_SOURCE_HEAD_BYTES);
    t_pull_seek(&t.pull, FROM, TOTAL - FROM);
    assert_int_equal(state_of(&t).wanted, FROM);
    s.in = t.in;
    pthread_t thread = send_start(&s);
    t_pull_all(&t.pull, DC_OK);
    pthread_join(thread, NULL);
    assert_int_equal(s.rc, 0);
    assert_memory_equal(t.pull.out + FROM, data + FROM, TOTAL - FROM);
    assert_int_equal(dc_fed_source_copy_head(t.in, head, sizeof head), sizeof head);
    assert_memory_equal(head, data, sizeof head);
    end(&t);
}

/* They keep their position between data, and a seek may end inside them. */
TEST(zeros_need_no_buffer_space)
{
    enum { FIRST = 1000, HOLE = 600000, SOUGHT = 400000 };
    struct dc_fed_source_state s;
    struct dc_err err = {0};
    struct inlet t;

    begin_plain(&t, TOTAL);
    assert_int_equal(dc_fed_source_put(t.in, 0, data, FIRST, 0, &s, &err), 0);
    assert_int_equal(dc_fed_source_put_zeros(t.in, FIRST, HOLE, &err), 0);
    assert_int_equal(state_of(&t).wanted, FIRST + HOLE);
    assert_int_equal(dc_fed_source_put(t.in, FIRST + HOLE, data, 1, 0, &s, &err), 0);
    assert_int_equal(s.wanted, FIRST + HOLE); /* not before the zeros are taken */
    assert_int_equal(t_pull_one(&t.pull), DC_PULL_SPAN);
    assert_int_equal(t.pull.bytes, FIRST);
    assert_memory_equal(t.pull.out, data, FIRST);
    assert_int_equal(t_pull_one(&t.pull), DC_PULL_SPAN);
    assert_int_equal(t.pull.zeros, T_CAP);

    t_pull_seek(&t.pull, SOUGHT, TOTAL - SOUGHT);
    assert_int_equal(state_of(&t).wanted, FIRST + HOLE);
    while (t.pull.zeros < FIRST + HOLE - SOUGHT)
        assert_int_equal(t_pull_one(&t.pull), DC_PULL_SPAN);
    assert_int_equal(dc_fed_source_put(t.in, FIRST + HOLE, data, FIRST, 0, &s, &err), 0);
    assert_int_equal(s.wanted, FIRST + HOLE + FIRST);
    assert_int_equal(dc_fed_source_put_zeros(t.in, FIRST, 1, &err), -1);
    assert_int_equal(err.kind, DC_PRECONDITION);
    dc_err_clear(&err);
    assert_int_equal(dc_fed_source_put_zeros(t.in, s.wanted, TOTAL, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    dc_err_clear(&err);
    assert_int_equal(dc_fed_source_put_zeros(t.in, s.wanted, TOTAL - s.wanted, &err), 0);
    assert_int_equal(dc_fed_source_end(t.in, &err), 0);
    t_pull_all(&t.pull, DC_OK);
    assert_int_equal(t.pull.bytes, TOTAL - SOUGHT);
    assert_int_equal(t.pull.bytes - t.pull.zeros, FIRST);
    end(&t);
}

TEST(a_long_hole_is_one_span_and_counts_as_the_head)
{
    char head[DC_FED_SOURCE_HEAD_BYTES];
    struct dc_span span = {.buf = head, .cap = sizeof head, .whole_holes = true};
    struct dc_err err = {0};
    struct inlet t;

    begin_plain(&t, DC_GIB);
    assert_int_equal(dc_fed_source_put_zeros(t.in, 0, DC_GIB, &err), 0);
    assert_int_equal(dc_fed_source_copy_head(t.in, head, sizeof head), sizeof head);
    assert_true(dc_all_zero(head, sizeof head));
    assert_false(dc_fed_source_wait_zeros(t.in, 0));
    assert_int_equal(dc_stage_pull(&t.pull.src->st, &span, &err), DC_PULL_SPAN);
    assert_int_equal(span.len, DC_GIB);
    assert_true(dc_fed_source_wait_zeros(t.in, 0));
    end(&t);
}

TEST(senders_failure_reaches_the_reader)
{
    struct dc_err why = {0};
    struct inlet t;

    begin_plain(&t, TOTAL);
    dc_fail(&why, DC_CHANGED, 0, "over");
    dc_fed_source_fail(t.in, &why);
    t_pull_all(&t.pull, DC_CHANGED);
    end(&t);
}

static void *close_main(void *arg)
{
    struct inlet *t = arg;

    (void)poll(NULL, 0, 20);
    t_pull_close(&t->pull);
    return NULL;
}

TEST(closing_wakes_a_waiting_sender)
{
    struct dc_fed_source_state s;
    struct dc_err err = {0};
    pthread_t thread;
    struct inlet t;

    begin_plain(&t, TOTAL);
    assert_int_equal(pthread_create(&thread, NULL, close_main, &t), 0);
    assert_int_equal(dc_fed_source_put(t.in, 0, data, TOTAL, 60000, &s, &err), 0);
    pthread_join(thread, NULL);
    assert_true(s.closed);
    dc_fed_source_free(t.in);
}
