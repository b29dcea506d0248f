// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/test_shared_child.c - fills that share a download, and so a child. This program also
 * runs as the child.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/num.h"
#include "base/system/files.h"
#include "decant/cleanup.h"
#include "lib/dir_fixture.h"
#include "lib/http_server.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "net/loop.h"
#include "sandbox/messages.h"
#include "unit/sandbox/faults.h"
#include "unit/sandbox/run.h"

#define IMAGE_BYTES (3 * DC_MIB)
#define FILLS_MOST  (SANDBOX_JOBS_MAX + 1)

static char image[IMAGE_BYTES], dir[FIXTURE_DIR], url[64];
static const struct t_reply reply = {
    .body = image, .len = sizeof image, .etag = "\"1\"", .hold_after = 5 * DC_MIB / 2};
static struct t_server *server;
static struct dc_loop *loop;
static struct dc_sandboxed_group group;
static struct {
    struct run run;
    char id[16], target[FIXTURE_DIR + 32], journal[FIXTURE_DIR + 32];
} fills[FILLS_MOST];

static int set_up(void **state)
{
    struct dc_err err = {0};

    (void)state;
    fixture_dir(dir);
    server = t_server_start(&reply, 1);
    (void)snprintf(url, sizeof url, "%s", t_server_url(server, "/disk"));
    children = 0;
    return dc_loop_new(&loop, &err);
}

static int tear_down(void **state)
{
    (void)state;
    assert_null(group.child);
    assert_true(waitpid(-1, NULL, WNOHANG) < 0 && errno == ECHILD);
    (void)unsetenv(FAULT_KEEPS_TARGET);
    (void)unsetenv(FAULT_IGNORES_CANCEL);
    hurries = false;
    dc_loop_free(loop);
    t_server_stop(server);
    fixture_remove(dir);
    return 0;
}

static struct dc_fill_spec spec_of(unsigned i)
{
    (void)snprintf(fills[i].id, sizeof fills[i].id, "fill-%u", i);
    (void)snprintf(fills[i].target, sizeof fills[i].target, "%s/target-%u", dir, i);
    (void)snprintf(fills[i].journal, sizeof fills[i].journal, "%s/journal-%u", dir, i);
    return (struct dc_fill_spec){.id = fills[i].id,
                                 .source = {.kind = DC_SOURCE_HTTP, .url = url},
                                 .target = DC_TARGET_FILE,
                                 .target_path = fills[i].target,
                                 .journal_path = fills[i].journal,
                                 .connections = 1};
}

static void start_one(unsigned i, struct dc_fill_spec spec)
{
    start_fill_on(&fills[i].run, loop, &(struct dc_sandbox_options){.group = &group}, &spec);
}

/* The server holds back the end of the image. */
static void await_checkpoint(unsigned i)
{
    struct run *r = &fills[i].run;

    while (!r->ended && !(r->progress.durable > 0 && r->progress.resumable))
        step_loop(r);
    assert_string_equal(r->err.msg, "");
}

static void start_and_hold(unsigned n)
{
    for (unsigned i = 0; i < n; i++)
        start_one(i, spec_of(i));
    for (unsigned i = 0; i < n; i++)
        await_checkpoint(i);
}

static void assert_ends(unsigned i, enum dc_err_kind kind, const char *text)
{
    struct run *r = &fills[i].run;

    while (!r->ended)
        step_loop(r);
    if (r->err.kind != kind || !strstr(r->err.msg, text))
        fail_msg("fill %u: %s \"%s\", expected %s \"%s\"", i, dc_err_name(r->err.kind),
                 r->err.msg, dc_err_name(kind), text);
}

static void assert_filled(unsigned from, unsigned to)
{
    static char got[IMAGE_BYTES + 1];

    t_server_go(server);
    for (unsigned i = from; i < to; i++) {
        assert_ends(i, DC_OK, "");
        dc_autoclose int fd = open(fills[i].target, O_RDONLY | O_CLOEXEC);
        assert_int_equal(dc_file_read_at(fd, got, sizeof got, 0), sizeof image);
        assert_int_equal(memcmp(got, image, sizeof image), 0);
        assert_int_equal(access(fills[i].journal, F_OK), -1);
    }
}

TEST_WITH(one_child_downloads_once, set_up, tear_down)
{
    start_and_hold(3);
    start_one(3, spec_of(3)); /* it has missed most */
    await_checkpoint(3);
    assert_filled(0, 4);
    assert_int_equal(children, 1);
    assert_true(t_server_sent(server) < IMAGE_BYTES + IMAGE_BYTES / 20);
    assert_string_equal(fills[0].run.progress.shared_with, "");
    assert_string_equal(fills[3].run.progress.shared_with, "fill-0");
}

TEST_WITH(full_child_takes_no_more, set_up, tear_down)
{
    start_and_hold(SANDBOX_JOBS_MAX);
    /* Not earlier: it could take all that the server sends before it holds back. */
    start_one(SANDBOX_JOBS_MAX, spec_of(SANDBOX_JOBS_MAX));
    assert_filled(0, FILLS_MOST);
    assert_int_equal(children, 2);
}

TEST_WITH(other_credentials_get_another_child, set_up, tear_down)
{
    struct dc_fill_spec spec = spec_of(1);

    spec.source.user = "somebody";
    spec.source.password = "secret";
    start_one(0, spec_of(0));
    start_one(1, spec);
    assert_filled(0, 2);
    assert_int_equal(children, 2);
}

TEST_WITH(failed_fill_does_not_affect_the_others, set_up, tear_down)
{
    struct dc_fill_spec small = spec_of(3), wrong = spec_of(4);

    start_and_hold(3);
    small.max_bytes = DC_MIB;
    start_one(3, small);
    assert_ends(3, DC_NO_SPACE, "the image needs");
    wrong.checksum = "none";
    start_one(4, wrong);
    assert_ends(4, DC_BAD_INPUT, "none");
    for (unsigned i = 0; i < 2; i++) { /* the one that reads, and the next */
        dc_sandboxed_cancel(fills[i].run.job);
        assert_ends(i, DC_CANCELLED, "");
    }
    assert_false(fills[2].run.ended);
    start_one(0, spec_of(0));
    assert_filled(2, 3);
    assert_filled(0, 1);
    assert_true(fills[0].run.progress.resumed > 0);
    assert_int_equal(children, 1);
}

TEST_WITH(kill_ends_all_and_each_resumes, set_up, tear_down)
{
    start_and_hold(3);
    assert_int_equal(kill(last_child, SIGKILL), 0);
    for (unsigned i = 0; i < 3; i++)
        assert_ends(i, DC_INTERNAL, "was killed");
    for (unsigned i = 0; i < 3; i++)
        start_one(i, spec_of(i));
    assert_filled(0, 3);
    for (unsigned i = 0; i < 3; i++)
        assert_true(fills[i].run.progress.resumed > 0);
}

/* Else the volume would go to its user while the parser can still read and write it. */
TEST_WITH(child_that_keeps_a_target_is_killed, set_up, tear_down)
{
    assert_int_equal(setenv(FAULT_KEEPS_TARGET, "1", 1), 0);
    start_and_hold(2);
    const pid_t child = last_child;
    dc_sandboxed_cancel(fills[1].run.job);
    assert_ends(1, DC_INTERNAL, "kept a volume open");
    assert_true(kill(child, 0) != 0 && errno == ESRCH);
    assert_ends(0, DC_INTERNAL, "kept a volume open");
}

TEST_WITH(broken_target_ends_one_fill, set_up, tear_down)
{
    start_and_hold(2);
    assert_true(unlink(fills[1].target) == 0 && mkdir(fills[1].target, 0700) == 0);
    dc_sandboxed_cancel(fills[1].run.job);
    assert_ends(1, DC_CANCELLED, "");
    assert_filled(0, 1);
}

/*
 * Each step takes one tick of the parent or one message. There are several times as many steps
 * as a cancelled fill is allowed.
 */
static void cancel_and_wait(unsigned i)
{
    assert_int_equal(setenv(FAULT_IGNORES_CANCEL, "1", 1), 0);
    start_and_hold(2);
    dc_sandboxed_cancel(fills[i].run.job);
    hurries = true;
    for (unsigned k = 0; k < 100 && !fills[i].run.ended; k++)
        step_loop(&fills[i].run);
    hurries = false;
    assert_false(fills[i].run.ended);
}

/* Once the wanted fills have ended, a cancelled one has until the parent's next tick. */
static void assert_filled_or_killed(unsigned i)
{
    while (!fills[i].run.ended)
        step_loop(&fills[i].run);
    if (fills[i].run.err.kind != DC_CANCELLED)
        assert_filled(i, i + 1);
}

TEST_WITH(hanging_fill_does_not_end_the_others, set_up, tear_down)
{
    cancel_and_wait(1);
    assert_filled(0, 1);
    assert_filled_or_killed(1);
}

/* Each of them would make the cancelled one wait longer. */
TEST_WITH(child_with_a_hanging_fill_takes_no_more, set_up, tear_down)
{
    cancel_and_wait(1);
    start_one(2, spec_of(2));
    assert_filled(0, 1);
    assert_filled_or_killed(1);
    assert_filled(2, 3);
    assert_int_equal(children, 2);
}

TEST_WITH(hanging_fills_end_once_none_is_wanted, set_up, tear_down)
{
    cancel_and_wait(1);
    dc_sandboxed_cancel(fills[0].run.job);
    hurries = true;
    assert_ends(0, DC_CANCELLED, "");
    assert_ends(1, DC_CANCELLED, "");
}

TEST_WITH(child_is_killed_first_for_memory, set_up, tear_down)
{
    char path[64], text[8] = "";

    start_and_hold(1);
    (void)snprintf(path, sizeof path, "/proc/%d/oom_score_adj", (int)last_child);
    dc_autoclose int fd = open(path, O_RDONLY | O_CLOEXEC);
    assert_true(read(fd, text, sizeof text - 1) > 0);
    assert_string_equal(text, "1000\n");
    assert_filled(0, 1);
}

/* A device has no lock: its exclusive claim shows who has it. */
static void cancel_fill_of_device(enum dc_err_kind kind, const char *text)
{
    struct dc_fill_spec spec = spec_of(1);
    struct t_device device;

    if (!t_device_open(&device, 2 * IMAGE_BYTES, 512))
        skip_without("a loop device");
    spec.target = DC_TARGET_DEVICE;
    spec.target_path = device.path;
    start_one(0, spec_of(0));
    start_one(1, spec);
    await_checkpoint(1);
    dc_sandboxed_cancel(fills[1].run.job);
    assert_ends(1, kind, text);
    dc_autoclose int alone = open(device.path, O_RDONLY | O_EXCL | O_CLOEXEC);
    assert_true(alone >= 0);
    t_device_close(&device);
}

TEST_WITH(device_is_free_while_its_child_goes_on, set_up, tear_down)
{
    cancel_fill_of_device(DC_CANCELLED, "");
    assert_filled(0, 1);
}

TEST_WITH(child_that_keeps_a_device_is_killed, set_up, tear_down)
{
    assert_int_equal(setenv(FAULT_KEEPS_TARGET, "1", 1), 0);
    cancel_fill_of_device(DC_INTERNAL, "kept a volume open");
    assert_ends(0, DC_INTERNAL, "kept a volume open");
}

int main(int argc, char **argv)
{
    dc_sandboxed_main(argc, argv, NULL);
    (void)setenv("no_proxy", "127.0.0.1", 1);
    for (size_t i = 0; i < sizeof image; i++)
        image[i] = (char)(i * 2654435761u >> 13);
    return t_run_tests(NULL, NULL);
}
