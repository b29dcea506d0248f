// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/test_idle_child.c - a child that is started ahead of its job. This program also runs
 * as the child.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "base/num.h"
#include "base/system/files.h"
#include "decant/cleanup.h"
#include "lib/dir_fixture.h"
#include "lib/http_server.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "net/loop.h"
#include "sandbox/messages.h"
#include "sandbox/process.h"
#include "unit/sandbox/faults.h"
#include "unit/sandbox/run.h"

#define IMAGE_BYTES (3 * DC_MIB)
#define TRIES       600 /* of 100 ms each */
#define PROXY       "http://somebody:secret@127.0.0.1:1"

static char image[IMAGE_BYTES], dir[FIXTURE_DIR], source[FIXTURE_DIR + 16],
    target[FIXTURE_DIR + 16];
static struct dc_loop *loop;
static struct dc_sandbox_options options;
static struct run first; /* the job that caused the spare to be started */

static struct dc_fill_spec spec_of(enum dc_source_kind kind, const char *url)
{
    return (struct dc_fill_spec){.source = {.kind = kind, .url = url},
                                 .target = DC_TARGET_FILE,
                                 .target_path = target,
                                 .connections = 1};
}

static void finish(struct run *r)
{
    while (!r->ended)
        step_loop(r);
}

static void assert_filled(struct run *r)
{
    static char got[IMAGE_BYTES + 1];

    finish(r);
    assert_string_equal(r->err.msg, "");
    dc_autoclose int fd = open(target, O_RDONLY | O_CLOEXEC);
    assert_int_equal(dc_file_read_at(fd, got, sizeof got, 0), sizeof image);
    assert_int_equal(memcmp(got, image, sizeof image), 0);
    assert_int_equal(unlink(target), 0);
}

static void start_by_spare(struct run *r, struct dc_fill_spec spec)
{
    const unsigned before = children;

    start_fill_on(r, loop, &options, &spec);
    assert_int_equal(children, before);
}

/* After it, last_child is the spare. */
static int set_up(void **state)
{
    struct dc_err err = {0};

    (void)state;
    fixture_dir(dir);
    (void)snprintf(source, sizeof source, "%s/source", dir);
    (void)snprintf(target, sizeof target, "%s/target", dir);
    dc_autoclose int fd = open(source, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(dc_file_write_at(fd, image, sizeof image, 0), sizeof image);
    assert_int_equal(dc_loop_new(&loop, &err), 0);
    children = 0;
    options.idle_child = dc_idle_child_new(NULL);
    const struct dc_fill_spec spec = spec_of(DC_SOURCE_FILE, source);
    start_fill_on(&first, loop, &options, &spec);
    assert_int_equal(children, 1);
    assert_filled(&first);
    assert_int_equal(children, 2);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    dc_loop_free(loop);
    dc_idle_child_free(options.idle_child);
    assert_true(waitpid(-1, NULL, WNOHANG) < 0 && errno == ECHILD);
    fixture_remove(dir);
    return 0;
}

TEST_WITH(does_one_job_like_any_child, set_up, tear_down)
{
    struct run r;

    for (int i = 0; i < 2; i++) {
        const pid_t idle_child = last_child;

        start_by_spare(&r, spec_of(DC_SOURCE_FILE, source));
        assert_filled(&r);
        assert_string_equal(r.progress.engine, first.progress.engine);
        assert_true(kill(idle_child, 0) != 0 && errno == ESRCH);
    }
}

TEST_WITH(spare_child_reads_a_stream, set_up, tear_down)
{
    dc_autoclose int stream = open(source, O_RDONLY | O_CLOEXEC);
    struct dc_fill_spec spec = spec_of(DC_SOURCE_STREAM, "-");
    struct run r;

    spec.source.fd = stream;
    start_by_spare(&r, spec);
    assert_filled(&r);
}

TEST_WITH(spare_child_is_sandboxed, set_up, tear_down)
{
    struct dc_fill_spec spec = spec_of(DC_SOURCE_FILE, source);
    struct run r;

    spec.source.user = "open";
    spec.source.password = source;
    start_by_spare(&r, spec);
    finish(&r);
    assert_string_equal(r.err.msg, FAULT_STOPPED);
}

TEST_WITH(is_renewed_during_a_long_job, set_up, tear_down)
{
    const struct t_reply reply = {.body = image, .len = sizeof image, .hold_after = DC_MIB};
    struct t_server *server = t_server_start(&reply, 1);
    struct run r;

    start_by_spare(&r, spec_of(DC_SOURCE_HTTP, t_server_url(server, "/disk")));
    while (children == 2 && !r.ended)
        step_loop(&r);
    assert_false(r.ended);
    t_server_go(server);
    assert_filled(&r);
    assert_int_equal(children, 3);
    t_server_stop(server);
}

TEST_WITH(one_that_has_died_fails_no_job, set_up, tear_down)
{
    const struct dc_fill_spec spec = spec_of(DC_SOURCE_FILE, source);
    siginfo_t ended;
    struct run r;

    assert_int_equal(kill(last_child, SIGKILL), 0);
    assert_int_equal(waitid(P_PID, (id_t)last_child, &ended, WEXITED | WNOWAIT), 0);
    start_fill_on(&r, loop, &options, &spec);
    assert_filled(&r);
    start_by_spare(&r, spec);
    assert_filled(&r);
}

static bool has_proxy(pid_t pid)
{
    char path[32], text[4096];

    (void)snprintf(path, sizeof path, "/proc/%d/environ", (int)pid);
    dc_autoclose int fd = open(path, O_RDONLY | O_CLOEXEC);
    assert_true(fd >= 0);
    return memmem(text, dc_file_read_at(fd, text, sizeof text, 0), PROXY, strlen(PROXY));
}

static bool has_ring(pid_t pid)
{
    char path[32], text[64] = "";

    (void)snprintf(path, sizeof path, "/proc/%d/fd/%d", (int)pid, SANDBOX_FD_RING);
    assert_true(readlink(path, text, sizeof text - 1) > 0);
    return strstr(text, "io_uring");
}

/* Only root can look into a sealed child. */
TEST_WITH(keeps_nothing_that_its_job_does_not_need, set_up, tear_down)
{
    struct dc_fill_spec spec = spec_of(DC_SOURCE_FILE, source);
    const pid_t idle_child = last_child;
    struct run r;

    if (geteuid() != 0 || prctl(PR_CAPBSET_READ, CAP_SYS_PTRACE) != 1)
        skip_without("CAP_SYS_PTRACE");
    for (int tries = 0; !has_proxy(idle_child); tries++) { /* exec(2) is still under way */
        assert_true(tries < TRIES);
        step_loop(&first);
    }
    spec.engine = DC_ENGINE_THREADS;
    spec.source.user = "hang";
    spec.source.password = "";
    start_by_spare(&r, spec);
    for (int tries = 0; has_proxy(idle_child) || has_ring(idle_child); tries++) {
        assert_true(tries < TRIES);
        step_loop(&r);
    }
    assert_int_equal(kill(idle_child, SIGKILL), 0);
    finish(&r);
    assert_non_null(strstr(r.err.msg, "was killed"));
}

TEST_WITH(ends_with_its_parent, set_up, tear_down)
{
    struct sandbox_process p = SANDBOX_NO_PROCESS;
    struct dc_err err = {0};
    siginfo_t ended;

    assert_int_equal(sandbox_process_start(&p, NULL, NULL, -1, &err), 0);
    dc_close_at(&p.commands);
    assert_int_equal(waitid(P_PID, (id_t)p.pid, &ended, WEXITED | WNOWAIT), 0);
    assert_int_equal(ended.si_code, CLD_EXITED);
    sandbox_process_done(&p);
}

int main(int argc, char **argv)
{
    dc_sandboxed_main(argc, argv, NULL);
    (void)setenv("no_proxy", "127.0.0.1", 1);
    (void)setenv("https_proxy", PROXY, 1);
    for (size_t i = 0; i < sizeof image; i++)
        image[i] = (char)(i * 2654435761u >> 13);
    return t_run_tests(NULL, NULL);
}
