// SPDX-License-Identifier: Apache-2.0
/* pipeline/share_fixture.c - see share_fixture.h. */
#include "pipeline/share_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/system/part_file.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"

static void on_progress(void *arg, const struct dc_fill_progress *progress)
{
    struct t_member *m = arg;

    assert_false(m->ended);
    assert_true(progress->durable <= progress->written);
    m->progress = *progress;
}

static void on_done(void *arg, const struct dc_fill_progress *progress,
                    const struct dc_err *err)
{
    struct t_member *m = arg;

    on_progress(arg, progress);
    assert_int_equal(progress->state, DC_FILL_ENDED);
    m->err = *err;
    m->ended = true;
    m->fill = NULL;
}

void t_share_open(struct t_share *s, const struct t_reply *script, size_t n)
{
    struct dc_err err = {0};

    *s = (struct t_share){0};
    snprintf(s->dir, sizeof s->dir, "/var/tmp/decant-share-XXXXXX");
    assert_non_null(mkdtemp(s->dir));
    assert_int_equal(dc_loop_new(&s->loop, &err), 0);
    assert_int_equal(dc_fill_group_new(&s->group, &err), 0);
    s->web = t_server_start(script, n);
    snprintf(s->url, sizeof s->url, "%s", t_server_url(s->web, "/disk.img"));
    for (unsigned i = 0; i < T_MEMBERS; i++) {
        struct t_member *m = &s->member[i];

        m->share = s;
        m->device.fd = -1;
        snprintf(m->id, sizeof m->id, "fill-%u", i);
        snprintf(m->path, sizeof m->path, "%s/disk-%u.img", s->dir, i);
        snprintf(m->journal, sizeof m->journal, "%s/journal-%u", s->dir, i);
        m->spec = (struct dc_fill_spec){.id = m->id,
                                        .source = {.kind = DC_SOURCE_HTTP, .url = s->url},
                                        .target = DC_TARGET_FILE,
                                        .target_path = m->path,
                                        .journal_path = m->journal,
                                        .retry_max_ms = 1,
                                        /*
                                         * A second connection would download some bytes twice.
                                         */
                                        .connections = 1,
                                        .group = s->group};
    }
}

void t_share_close(struct t_share *s)
{
    for (unsigned i = 0; i < T_MEMBERS; i++) {
        struct t_member *m = &s->member[i];
        dc_autofree char *part = dc_part_file_find(m->path);

        if (m->device.fd >= 0)
            t_device_close(&m->device);
        else
            unlink(m->path);
        if (m->ended && m->err.kind == DC_OK)
            assert_int_not_equal(access(m->journal, F_OK), 0);
        if (unlink(m->journal) == 0)
            unlink(part); /* It is kept only for its journal. */
    }
    dc_fill_group_free(s->group);
    dc_loop_free(s->loop);
    t_server_stop(s->web);
    assert_int_equal(rmdir(s->dir), 0);
}

bool t_share_device(struct t_share *s, unsigned i, size_t bytes, unsigned block)
{
    struct t_member *m = &s->member[i];

    if (!t_device_open(&m->device, bytes, block)) {
        m->device.fd = -1;
        return false;
    }
    m->spec.target = DC_TARGET_DEVICE;
    m->spec.target_path = m->device.path;
    return true;
}

void t_share_start(struct t_share *s, unsigned i)
{
    struct t_member *m = &s->member[i];
    const struct dc_fill_events ev = {.progress = on_progress, .done = on_done, .arg = m};
    struct dc_err err = {0};

    if (dc_fill_start(s->loop, &m->spec, &ev, &m->fill, &err) != 0)
        fail_msg("start: %s", err.msg);
    m->started = true;
}

void t_share_start_all(struct t_share *s, unsigned n, int gap_ms)
{
    for (unsigned i = 0; i < n; i++) {
        uint64_t until = dc_clock_ns() + (uint64_t)gap_ms * DC_NS_PER_MS;

        t_share_start(s, i);
        while (dc_clock_ns() < until)
            t_share_turn(s, 1);
    }
}

void t_share_turn(struct t_share *s, int ms)
{
    struct dc_err err = {0};

    assert_int_equal(dc_loop_step(s->loop, ms, &err), 0);
}

void t_share_until(struct t_share *s, unsigned i, uint64_t written)
{
    uint64_t end = dc_clock_ns() + 60 * DC_NS_PER_S;

    while (!s->member[i].ended && s->member[i].progress.written < written &&
           dc_clock_ns() < end)
        t_share_turn(s, 50);
    assert_false(s->member[i].ended);
    assert_true(s->member[i].progress.written >= written);
}

void t_share_wait(struct t_share *s)
{
    t_server_go(s->web);
    t_share_wait_held(s);
}

void t_share_wait_held(struct t_share *s)
{
    uint64_t end = dc_clock_ns() + 60 * DC_NS_PER_S;

    for (unsigned i = 0; i < T_MEMBERS; i++) {
        while (s->member[i].started && !s->member[i].ended && dc_clock_ns() < end)
            t_share_turn(s, 1000);
        assert_int_equal(s->member[i].started, s->member[i].ended);
    }
}

void t_share_check(const struct t_share *s, unsigned i, const char *image, size_t len)
{
    const struct t_member *m = &s->member[i];
    bool device = m->device.fd >= 0;

    if (m->err.kind != DC_OK)
        fail_msg("%s ended with %s: %s", m->id, dc_err_name(m->err.kind), m->err.msg);
    if (!t_same(m->spec.target_path, image, len, device ? m->device.bytes : len))
        fail_msg("%s is not the image", m->id);
    assert_int_equal(m->progress.durable, m->progress.written);
    assert_true(m->progress.durable >= len);
}

void t_share_failed(const struct t_share *s, unsigned i, enum dc_err_kind want)
{
    const struct t_member *m = &s->member[i];

    if (m->err.kind != want)
        fail_msg("%s ended with %s: %s", m->id, dc_err_name(m->err.kind), m->err.msg);
}

struct t_reply t_share_reply(const void *body, size_t len)
{
    return (struct t_reply){.body = body, .len = len, .etag = "\"one\""};
}

struct t_reply t_share_slow(const void *body, size_t len)
{
    struct t_reply r = t_share_reply(body, len);

    r.fragment = 32 * 1024;
    r.pace_ms = 6;
    r.hold_after = len - DC_MIB; /* so that every fill joins in time, even on a busy machine */
    return r;
}

void t_share_check_all(const struct t_share *s, unsigned n, const char *image, size_t len)
{
    for (unsigned i = 0; i < n; i++)
        t_share_check(s, i, image, len);
}

void t_share_sent_once(struct t_share *s, size_t len)
{
    assert_true(t_server_sent(s->web) >= len);
    assert_true(t_server_sent(s->web) <= len + len / 20);
}
