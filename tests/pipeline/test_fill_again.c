// SPDX-License-Identifier: Apache-2.0
/*
 * Interrupted fills that resume: which work a journal saves, and when it must not be trusted.
 */
#include "pipeline/fixture.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/crypto/digest.h"
#include "base/time/clock.h"
#include "lib/image.h"
#include "lib/test.h"
#include "pipeline/child_fill.h"

#define BYTES (24 * DC_MIB + 777)
#define ETAG  "\"one\""
#define OTHER "\"two\""

struct scene {
    struct t_place *place;
    char *image;
    char journal[96];
};

static int scene_open(void **state)
{
    struct scene *s = calloc(1, sizeof *s);
    void *place = NULL;

    assert_int_equal(t_place_open(&place), 0);
    s->place = place;
    s->image = t_image_new(BYTES, true);
    snprintf(s->journal, sizeof s->journal, "%s/journal", s->place->dir);
    *state = s;
    return 0;
}

static int scene_close(void **state)
{
    struct scene *s = *state;
    void *place = s->place;

    unlink(s->journal);
    t_place_close(&place);
    free(s->image);
    free(s);
    return 0;
}

static struct dc_fill_spec spec_of(const struct scene *s, struct t_server *web)
{
    return (struct dc_fill_spec){
        .id = "test",
        .source = {.kind = DC_SOURCE_HTTP, .url = web ? t_server_url(web, "/disk.img") : NULL},
        .target = DC_TARGET_FILE,
        .target_path = s->place->path,
        .journal_path = s->journal,
        .connections = 1,
        .retry_max_ms = 1};
}

static struct t_reply reply_of(const struct scene *s, const char *etag)
{
    return (struct t_reply){
        .body = s->image, .len = BYTES, .etag = etag, .headers = "Accept-Ranges: bytes\r\n"};
}

/*
 * Runs until a checkpoint covers a large part, then stops. The script's first reply must stall.
 */
static void first_half(const struct scene *s, const struct dc_fill_spec *spec)
{
    uint64_t end = dc_clock_ns() + 60 * DC_NS_PER_S;
    struct t_fill t;

    t_fill_start(&t, spec);
    while (!t.ended && t.progress.durable < BYTES / 3 && dc_clock_ns() < end)
        t_fill_turn(&t, 100);
    assert_int_equal(access(s->journal, F_OK), 0);
    assert_false(t.ended);
    dc_fill_cancel(t.fill);
    t_fill_wait(&t);
    assert_int_equal(t.err.kind, DC_CANCELLED);
    assert_true(t.progress.resumable);
    assert_int_equal(t.progress.resumed, 0);
}

/* Runs the first half, then resumes with the reply `second`, and expects the result `want`. */
static struct t_server *two_runs(const struct scene *s, const struct t_reply *second,
                                 const char *checksum, enum dc_err_kind want,
                                 struct t_fill *ret)
{
    static struct t_reply script[2]; /* the server borrows it until its stop */

    script[0] = reply_of(s, ETAG);
    script[0].stall = true;
    script[0].stall_after = BYTES / 2;
    script[1] = *second;
    struct t_server *web = t_server_start(script, 2);
    struct dc_fill_spec spec = spec_of(s, web);
    spec.checksum = checksum;
    first_half(s, &spec);
    t_fill_run(ret, &spec, want);
    return web;
}

TEST_WITH(durable_data_is_not_fetched_again, scene_open, scene_close)
{
    const struct scene *s = *state;
    const struct t_reply whole = reply_of(s, ETAG);
    struct t_fill t;
    struct t_server *web = two_runs(s, &whole, NULL, DC_OK, &t);

    assert_true(t_same(s->place->path, s->image, BYTES, BYTES));
    assert_true(t.progress.resumed > BYTES / 4);
    assert_true(t.progress.pulled <= BYTES - t.progress.resumed + DC_MIB);
    assert_int_equal(t.progress.durable, dc_align_up(BYTES, 4096)); /* whole blocks */
    assert_false(t.progress.restarted);
    assert_false(t.progress.resumable);
    assert_int_equal(access(s->journal, F_OK), -1); /* a complete fill removes its journal */
    t_server_stop(web);
}

/* Older versions recorded the ETag even if the source also had a date. */
TEST_WITH(an_etag_is_known_beside_a_date, scene_open, scene_close)
{
    const struct scene *s = *state;
    struct t_reply dated = reply_of(s, ETAG);
    struct t_fill t;

    dated.last_modified = "Mon, 01 Jan 2024 00:00:00 GMT";
    dated.date = "Mon, 01 Jan 2024 00:01:00 GMT";
    struct t_server *web = two_runs(s, &dated, NULL, DC_OK, &t);
    assert_true(t_same(s->place->path, s->image, BYTES, BYTES));
    assert_true(t.progress.resumed > BYTES / 4);
    assert_string_equal(t.progress.validator, dated.last_modified);
    t_server_stop(web);
}

TEST_WITH(a_checksum_covers_both_runs, scene_open, scene_close)
{
    const struct scene *s = *state;
    const struct t_reply whole = reply_of(s, ETAG);
    char want[DC_DIGEST_TEXT];
    struct dc_digest *d = NULL;
    struct dc_err err = {0};
    struct t_fill t;

    assert_int_equal(dc_digest_new("sha256", &d, &err), 0);
    assert_int_equal(dc_digest_add(d, s->image, BYTES, &err), 0);
    assert_int_equal(dc_digest_finish(d, want, &err), 0);
    dc_digest_free(d);
    struct t_server *web = two_runs(s, &whole, want, DC_OK, &t);
    assert_string_equal(t.progress.digest, want);
    assert_true(t.progress.resumed > BYTES / 4);
    assert_true(t_same(s->place->path, s->image, BYTES, BYTES));
    t_server_stop(web);
}

TEST_WITH(a_changed_source_starts_over, scene_open, scene_close)
{
    const struct scene *s = *state;
    char *other = t_image_new(BYTES, false);
    struct t_reply changed = reply_of(s, OTHER);
    struct t_fill t;

    changed.body = other;
    struct t_server *web = two_runs(s, &changed, NULL, DC_OK, &t);
    assert_true(t_same(s->place->path, other, BYTES, BYTES));
    assert_true(t.progress.restarted);
    assert_int_equal(t.progress.resumed, 0);
    t_server_stop(web);
    free(other);
}

TEST_WITH(fill_starts_over_without_a_validator, scene_open, scene_close)
{
    const struct scene *s = *state;
    struct t_reply none = reply_of(s, NULL);
    struct t_fill t;
    struct t_server *web = two_runs(s, &none, NULL, DC_OK, &t);

    assert_true(t_same(s->place->path, s->image, BYTES, BYTES));
    assert_true(t.progress.restarted);
    t_server_stop(web);
}

TEST_WITH(a_journal_of_another_fill_is_refused, scene_open, scene_close)
{
    const struct scene *s = *state;
    const struct t_reply whole = reply_of(s, ETAG);
    char path[128];
    struct t_fill t;
    struct t_server *web =
        two_runs(s, &whole, "md5:00000000000000000000000000000000", DC_CORRUPT, &t);
    struct dc_fill_spec spec = spec_of(s, web);

    t_server_stop(web);
    web = two_runs(s, &whole, "sha256", DC_OK, &t);
    t_server_stop(web);

    /* Create the journal of an unfinished fill. Then try another URL, and another target. */
    static struct t_reply stalls;
    stalls = reply_of(s, ETAG);
    stalls.stall = true;
    stalls.stall_after = BYTES / 2;
    web = t_server_start(&stalls, 1);
    spec = spec_of(s, web);
    first_half(s, &spec);
    snprintf(path, sizeof path, "%s/other.img", s->place->dir);
    spec.target_path = path;
    t_fill_run(&t, &spec, DC_PRECONDITION);
    assert_non_null(strstr(t.err.msg, "another target"));
    spec.target_path = s->place->path;
    spec.source.url = t_server_url(web, "/other.img");
    t_fill_run(&t, &spec, DC_PRECONDITION);
    assert_non_null(strstr(t.err.msg, "another source"));
    assert_int_equal(access(s->journal, F_OK), 0);
    assert_int_equal(truncate(s->journal, 7), 0);
    t_fill_run(&t, &spec, DC_PRECONDITION);
    assert_non_null(strstr(t.err.msg, "not a Decant journal"));
    unlink(path);
    t_server_stop(web);
}

/* The process is killed at random moments until one run completes. */
TEST_WITH(killed_runs_end_with_the_same_bytes, scene_open, scene_close)
{
    const struct scene *s = *state;
    const struct t_reply whole = reply_of(s, ETAG);
    struct dc_fill_spec spec = spec_of(s, NULL);
    struct t_child children[4];

    spec.source.bytes_per_s = 6 * DC_MIB;
    for (size_t run = 0; run < DC_LEN(children); run++)
        t_child_fork(&children[run], &spec);
    struct t_server *web = t_server_start(&whole, 1);
    for (size_t run = 0; run < DC_LEN(children); run++) {
        const struct timespec wait = {.tv_sec = 1, .tv_nsec = (long)run * 200000000L};
        const bool is_last = run == DC_LEN(children) - 1;

        (void)t_child_fill(&children[run], t_server_url(web, "/disk.img"));
        (void)nanosleep(&wait, NULL);
        int status = t_child_end(&children[run], is_last ? 0 : SIGKILL);
        if (is_last || WIFEXITED(status))
            assert_int_equal(status, 0);
    }
    assert_true(t_same(s->place->path, s->image, BYTES, BYTES));
    t_server_stop(web);
}
