// SPDX-License-Identifier: Apache-2.0
/* sandbox/run.c - starts a job, and steps its loop. */
#include "unit/sandbox/run.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <curl/curl.h>
#include <errno.h>
#include <netdb.h>
#include <spawn.h>
#include <sys/wait.h>
#include <cmocka.h>

#include "base/num.h"
#include "net/loop.h"

/* --- What is wrapped --- */

bool hurries;
int spawn_fails;
pid_t last_child;
unsigned children;
const char *ca_bundle, *ca_folder;

__typeof__(dc_loop_timer_arm) __real_dc_loop_timer_arm, __wrap_dc_loop_timer_arm;
__typeof__(posix_spawn) __real_posix_spawn, __wrap_posix_spawn;
__typeof__(curl_version_info) __real_curl_version_info, __wrap_curl_version_info;

void __wrap_dc_loop_timer_arm(struct dc_loop *loop, struct dc_loop_timer *t, uint64_t delay_ms)
{
    __real_dc_loop_timer_arm(loop, t, hurries ? DC_MIN(delay_ms, 1u) : delay_ms);
}

int __wrap_posix_spawn(pid_t *ret, const char *path, const posix_spawn_file_actions_t *files,
                       const posix_spawnattr_t *attr, char *const args[], char *const env[])
{
    int rc = spawn_fails ? spawn_fails : __real_posix_spawn(ret, path, files, attr, args, env);

    last_child = rc == 0 ? *ret : 0;
    children += rc == 0;
    return rc;
}

curl_version_info_data *__wrap_curl_version_info(CURLversion age)
{
    static curl_version_info_data info;

    if (!ca_bundle)
        return __real_curl_version_info(age);
    info = (curl_version_info_data){.cainfo = ca_bundle, .capath = ca_folder};
    return &info;
}

__typeof__(getaddrinfo) __real_getaddrinfo, __wrap_getaddrinfo;

/* In the parent, every name resolves to loopback. */
int __wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **ret)
{
    (void)host;
    return __real_getaddrinfo("127.0.0.1", port, hints, ret);
}

/* --- A run --- */

static void on_progress(void *arg, const struct dc_fill_progress *progress)
{
    ((struct run *)arg)->progress = *progress;
}

static void on_done(void *arg, const struct dc_fill_progress *progress,
                    const struct dc_err *err)
{
    struct run *r = arg;

    r->progress = *progress;
    r->err = *err;
    r->ended = true;
}

void on_probed(void *arg, const struct dc_source_info *info, const struct dc_err *err)
{
    struct run *r = arg;

    r->info = *info;
    r->err = *err;
    r->ended = true;
}

void start_fill_on(struct run *r, struct dc_loop *loop,
                   const struct dc_sandbox_options *options, const struct dc_fill_spec *spec)
{
    const struct dc_fill_events events = {on_progress, on_done, r};

    *r = (struct run){.loop = loop};
    r->ended = dc_sandboxed_fill_start(loop, options, spec, &events, &r->job, &r->err) != 0;
}

void start_fill(struct run *r, enum dc_sandboxing mode, const struct dc_fill_spec *spec)
{
    struct dc_err err = {0};
    struct dc_loop *loop;

    assert_int_equal(dc_loop_new(&loop, &err), 0);
    start_fill_on(r, loop, &(struct dc_sandbox_options){.mode = mode}, spec);
}

void step_loop(struct run *r)
{
    struct dc_err err = {0};

    assert_int_equal(dc_loop_step(r->loop, 100, &err), 0);
}

void await_end(struct run *r)
{
    while (!r->ended)
        step_loop(r);
    dc_loop_free(r->loop);
    assert_true(last_child == 0 || (waitpid(last_child, NULL, WNOHANG) < 0 && errno == ECHILD));
}

struct run run_fill(enum dc_sandboxing mode, const struct dc_fill_spec *spec)
{
    struct run r;

    start_fill(&r, mode, spec);
    await_end(&r);
    return r;
}
