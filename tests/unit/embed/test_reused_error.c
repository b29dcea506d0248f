// SPDX-License-Identifier: Apache-2.0
/* unit/embed/test_reused_error.c - public functions accept a dc_err that holds an error. */
#undef BUILDING_DECANT /* Use the headers as a vendor's program does. */
#include <errno.h>
#include <string.h>
#include <sys/epoll.h>

#include "decant/agent.h"
#include "decant/decant.h"
#include "decant/fill.h"
#include "decant/loop.h"
#include "lib/test.h"

static bool calloc_fails, epoll_fails;
static struct dc_err error;

void *__real_calloc(size_t n, size_t size);
void *__wrap_calloc(size_t n, size_t size);
void *__wrap_calloc(size_t n, size_t size)
{
    return calloc_fails ? NULL : __real_calloc(n, size);
}

int __real_epoll_wait(int fd, struct epoll_event *events, int n, int timeout);
int __wrap_epoll_wait(int fd, struct epoll_event *events, int n, int timeout);
int __wrap_epoll_wait(int fd, struct epoll_event *events, int n, int timeout)
{
    return __real_epoll_wait(epoll_fails ? -1 : fd, events, n, timeout);
}

static struct dc_err *used_error(void)
{
    error = (struct dc_err){.kind = DC_FENCED, .sys = EDOM, .msg = "stale"};
    return &error;
}

static void assert_replaced(int rc, enum dc_err_kind kind)
{
    assert_int_equal(rc, -1);
    assert_int_equal(error.kind, kind);
    assert_int_not_equal(error.sys, EDOM);
    assert_null(strstr(error.msg, "stale"));
}

static void ignore_fill(void *arg, const struct dc_fill_progress *progress,
                        const struct dc_err *err)
{
    (void)arg, (void)progress, (void)err;
}

static void ignore_probe(void *arg, const struct dc_source_info *info, const struct dc_err *err)
{
    (void)arg, (void)info, (void)err;
}

TEST(each_failure_replaces_the_earlier_error)
{
    const struct dc_agent_config config = {.confinement_required = true};
    const struct dc_fill_spec spec = {.id = "no-target"};
    const struct dc_fill_events fill_events = {.done = ignore_fill};
    const struct dc_probe_events probe_events = {.done = ignore_probe};
    struct dc_loop *loop, *second_loop;
    struct dc_fill_group *group;
    struct dc_agent *agent;
    struct dc_probe *probe;
    struct dc_fill *fill;

    assert_int_equal(dc_loop_new(&loop, used_error()), 0);
    assert_replaced(dc_init_for(DC_VERSION_OF(99, 0, 0), used_error()), DC_UNSUPPORTED);
    assert_replaced(dc_agent_start(&config, &agent, used_error()), DC_BAD_INPUT);
    assert_replaced(dc_fill_start(loop, &spec, &fill_events, &fill, used_error()),
                    DC_BAD_INPUT);
    assert_replaced(dc_fail(used_error(), DC_BUSY, 0, "busy"), DC_BUSY);

    calloc_fails = true;
    assert_replaced(dc_loop_new(&second_loop, used_error()), DC_NO_MEMORY);
    assert_replaced(dc_fill_group_new(&group, used_error()), DC_NO_MEMORY);
    assert_replaced(dc_probe_start(loop, &spec.source, &probe_events, &probe, used_error()),
                    DC_NO_MEMORY);
    calloc_fails = false;

    epoll_fails = true;
    assert_replaced(dc_loop_step(loop, 0, used_error()), DC_INTERNAL);
    assert_replaced(dc_loop_run(loop, used_error()), DC_INTERNAL);
    epoll_fails = false;
    dc_loop_free(loop);
}

TEST(running_the_loop_preserves_an_error)
{
    struct dc_loop *loop;

    assert_int_equal(dc_loop_new(&loop, used_error()), 0);
    assert_int_equal(dc_loop_step(loop, 0, used_error()), 0);
    assert_string_equal(error.msg, "stale");
    dc_loop_free(loop);
}

TEST(wrapping_a_cleared_error_reports_an_internal_error)
{
    dc_err_clear(used_error());
    assert_replaced(dc_wrap(&error, "start"), DC_INTERNAL);
    assert_string_equal(error.msg, "start: unknown error");
}
