// SPDX-License-Identifier: Apache-2.0
/* The blocking call, and the lifetime of fills and probes. */
#include "pipeline/fixture.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/test.h"
#include "lib/tool.h"

struct call {
    struct dc_fill_spec spec;
    char path[128];
    unsigned calls, cancels_at; /* The callback cancels in call number `cancels_at`. */
    struct dc_fill_progress last;
    struct dc_err err;
    int rc;
};

static bool count_call(void *arg, const struct dc_fill_progress *progress)
{
    struct call *c = arg;

    c->last = *progress;
    return ++c->calls != c->cancels_at;
}

static void *run_call(void *arg)
{
    struct call *c = arg;

    c->spec.target = DC_TARGET_FILE;
    c->spec.target_path = c->path;
    c->rc = dc_fill_run(&c->spec, count_call, c, &c->err);
    return NULL;
}

TEST_WITH(several_threads_run_fills_at_once, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    struct call calls[4] = {0};
    pthread_t threads[DC_LEN(calls)];

    t_write_file(p->path, p->image, T_PLACE_BYTES);
    for (size_t i = 0; i < DC_LEN(calls); i++) {
        calls[i].spec.source = (struct dc_source_spec){.kind = DC_SOURCE_FILE, .url = p->path};
        snprintf(calls[i].path, sizeof calls[i].path, "%s.%zu", p->path, i);
        assert_int_equal(pthread_create(&threads[i], NULL, run_call, &calls[i]), 0);
    }
    for (size_t i = 0; i < DC_LEN(calls); i++) {
        size_t len = 0;

        assert_int_equal(pthread_join(threads[i], NULL), 0);
        assert_int_equal(calls[i].rc, 0);
        assert_int_equal(calls[i].last.state, DC_FILL_ENDED);
        assert_int_equal(calls[i].last.image, T_PLACE_BYTES);
        char *copy = t_read_file(calls[i].path, &len);
        assert_int_equal(len, T_PLACE_BYTES);
        assert_memory_equal(copy, p->image, len);
        free(copy);
        unlink(calls[i].path);
    }
}

TEST_WITH(the_callback_cancels_a_stalled_download, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    const struct t_reply stalls = {.body = p->image, .len = T_PLACE_BYTES, .stall = true};
    struct t_server *web = t_server_start(&stalls, 1);
    struct call c = {.spec.source.url = t_server_url(web, "/disk.img"), .cancels_at = 5};

    snprintf(c.path, sizeof c.path, "%s", p->path);
    run_call(&c);
    t_server_stop(web);
    assert_int_equal(c.rc, -1);
    assert_int_equal(c.err.kind, DC_CANCELLED);
    assert_int_equal(c.last.state, DC_FILL_ENDED);
}

TEST_WITH(cancelling_in_the_first_call_writes_nothing, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    struct call c = {.spec.source = {.kind = DC_SOURCE_BLANK, .blank_bytes = DC_MIB},
                     .cancels_at = 1};

    snprintf(c.path, sizeof c.path, "%s", p->path);
    run_call(&c);
    assert_int_equal(c.err.kind, DC_CANCELLED);
    assert_int_equal(access(p->path, F_OK), -1);
}

static void expect_content(const char *path, const void *content, size_t want)
{
    size_t len = 0;
    char *found = t_read_file(path, &len);

    assert_int_equal(len, want);
    assert_memory_equal(found, content, len);
    free(found);
}

TEST_WITH(an_existing_file_is_replaced_only_by_a_complete_one, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    struct call c = {.spec = {.source = {.kind = DC_SOURCE_FILE, .url = p->path},
                              .checksum = "md5:00000000000000000000000000000000"}};
    char part[160];
    struct stat st;

    snprintf(c.path, sizeof c.path, "%s.old", p->path);
    snprintf(part, sizeof part, "%s.part", c.path);
    t_write_file(p->path, p->image, T_PLACE_BYTES);
    t_write_file(c.path, "old", 3);
    assert_int_equal(chmod(c.path, 0604), 0);
    run_call(&c);
    assert_int_equal(c.err.kind, DC_CORRUPT);
    assert_false(c.last.touched);
    expect_content(c.path, "old", 3);
    assert_int_equal(access(part, F_OK), -1);

    c.spec.checksum = NULL;
    run_call(&c);
    assert_int_equal(c.rc, 0);
    assert_true(c.last.touched);
    expect_content(c.path, p->image, T_PLACE_BYTES);
    assert_int_equal(stat(c.path, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0604);
    assert_int_equal(access(part, F_OK), -1);

    const ino_t inode = st.st_ino;
    c.spec.in_place = true;
    run_call(&c);
    assert_true(c.rc == 0 && stat(c.path, &st) == 0 && st.st_ino == inode);

    c.spec.in_place = false;
    c.spec.source.url = c.path;
    run_call(&c);
    assert_int_equal(c.err.kind, DC_BAD_INPUT);
    unlink(c.path);
}

static bool cancel_at_checkpoint(void *arg, const struct dc_fill_progress *progress)
{
    (void)arg;
    return progress->durable == 0;
}

/* Releases up to 0.6.0 wrote in place, so that their journals describe the target itself. */
TEST_WITH(a_journal_resumes_the_new_file, t_place_open, t_place_close)
{
    const struct t_place *p = *state;

    t_write_file(p->path, p->image, T_PLACE_BYTES);
    for (int began_in_place = 0; began_in_place < 2; began_in_place++) {
        const struct t_reply replies[] = {
            {.body = p->image,
             .len = T_PLACE_BYTES,
             .etag = "\"1\"",
             .hold_after = T_PLACE_BYTES / 2},
            {.body = p->image, .len = T_PLACE_BYTES, .etag = "\"1\""}};
        struct t_server *web = t_server_start(replies, DC_LEN(replies));
        char journal[160];
        struct call c = {.spec = {.source.url = t_server_url(web, "/disk.img"),
                                  .target = DC_TARGET_FILE,
                                  .target_path = c.path,
                                  .journal_path = journal,
                                  .connections = 1,
                                  .memory_bytes = DC_MIB,
                                  .in_place = began_in_place}};

        snprintf(c.path, sizeof c.path, "%s.old", p->path);
        snprintf(journal, sizeof journal, "%s.journal", p->path);
        t_write_file(c.path, "old", 3);
        assert_int_equal(dc_fill_run(&c.spec, cancel_at_checkpoint, NULL, &c.err), -1);
        if (!began_in_place)
            expect_content(c.path, "old", 3);
        t_server_go(web);
        c.spec.in_place = false;
        run_call(&c);
        t_server_stop(web);
        assert_int_equal(c.rc, 0);
        assert_true(c.last.resumed > 0);
        expect_content(c.path, p->image, T_PLACE_BYTES);
        unlink(c.path);
    }
}

TEST(an_invalid_call_fails_without_a_callback)
{
    struct call c = {0};

    run_call(&c); /* It has no target. */
    assert_int_equal(c.err.kind, DC_BAD_INPUT);
    assert_int_equal(dc_fill_run_sized(&c.spec, sizeof c.spec - 8, sizeof c.spec.source,
                                       count_call, &c, &c.err),
                     -1);
    assert_int_equal(c.err.kind, DC_UNSUPPORTED);
    assert_int_equal(c.calls, 0);
}

struct ending {
    struct dc_fill *fill;
    struct dc_probe *probe;
    unsigned calls;
};

static void use_ended_fill(void *arg, const struct dc_fill_progress *progress,
                           const struct dc_err *err)
{
    struct ending *e = arg;

    (void)progress;
    dc_fill_limit(e->fill, 1);
    dc_fill_allow_connections(e->fill, 1);
    dc_fill_cancel(e->fill);
    assert_int_equal(err->kind, DC_OK);
    e->calls++;
}

static void use_ended_probe(void *arg, const struct dc_source_info *info,
                            const struct dc_err *err)
{
    struct ending *e = arg;

    dc_probe_cancel(e->probe);
    assert_int_equal(err->kind, DC_OK);
    assert_int_equal(info->virtual_bytes, DC_MIB);
    e->calls++;
}

TEST_WITH(done_may_use_its_fill_or_probe, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    const struct dc_fill_spec spec = {
        .source = {.kind = DC_SOURCE_BLANK, .url = "blank", .blank_bytes = DC_MIB},
        .target = DC_TARGET_FILE,
        .target_path = p->path};
    struct ending e = {0};
    const struct dc_fill_events filling = {.done = use_ended_fill, .arg = &e};
    const struct dc_probe_events probing = {.done = use_ended_probe, .arg = &e};
    struct dc_err err = {0};
    struct dc_loop *loop;

    assert_int_equal(dc_loop_new(&loop, &err), 0);
    assert_int_equal(dc_fill_start(loop, &spec, &filling, &e.fill, &err), 0);
    assert_int_equal(dc_probe_start(loop, &spec.source, &probing, &e.probe, &err), 0);
    while (e.calls < 2)
        assert_int_equal(dc_loop_step(loop, -1, &err), 0);
    /* This would fire any timer that the calls have armed. */
    assert_int_equal(dc_loop_step(loop, 0, &err), 0);
    assert_int_equal(e.calls, 2);
    dc_loop_free(loop);
}
