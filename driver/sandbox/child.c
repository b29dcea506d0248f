// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/child.c - the sandboxed child. It reads its job, drops its privileges, sends READY,
 * runs the engine and sends DONE.
 *
 * A child that shares a download accepts more fills from its parent, and runs until it is
 * killed.
 */
#include <curl/curl.h>
#include <errno.h>
#include <iconv.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <time.h>

#include "archive/safe_paths.h"
#include "base/num.h"
#include "base/program/startup.h"
#include "base/system/memory.h"
#include "base/time/clock.h"
#include "decant/logging.h"
#include "location/source_kinds.h"
#include "net/loop.h"
#include "sandbox/child_broker.h"
#include "sandbox/child_task.h"
#include "sandbox/child_tree.h"
#include "sandbox/drop_privileges.h"
#include "sandbox/idle_child.h"
#include "sandbox/process.h"
#include "sandbox/sandbox.h"
#include "source/source.h"

enum { ALIVE_MS = 1000 };

struct child_job {
    struct sandbox_job job;
    unsigned number;
    struct dc_memory_account memory;
    struct dc_fill *fill; /* NULL unless a fill is running. */
    char version[DC_SOURCE_VERSION_SIZE];
    bool cancelled;
};

struct child {
    struct dc_loop *loop;
    struct dc_loop_timer alive;
    struct dc_loop_fd commands;
    struct dc_fill_group *group; /* NULL if the child runs only one job. */
    struct child_job jobs[SANDBOX_JOBS_MAX];
    const struct dc_task *const *tasks;
    uint64_t polled_ms; /* When the task last checked for commands from the parent. */
};

/* --- Jobs --- */

static bool ask_for_memory(struct dc_memory_account *account, uint64_t bytes)
{
    const struct child_job *j = dc_container_of(account, struct child_job, memory);
    const struct sandbox_message m = {
        .type = SANDBOX_RESERVE_MEMORY, .job = j->number, .range.len = bytes};
    struct sandbox_response answer;

    (void)sandbox_ask_parent(&m, &answer);
    return answer.yes;
}

static void read_job(int fd, unsigned number, struct child_job *ret)
{
    struct dc_err err = {0};
    size_t len = 0;
    char *bytes = sandbox_read_memory_file(fd, &len);

    if (!bytes || sandbox_job_unpack(bytes, len, &ret->job, &err) != 0) {
        (void)fprintf(stderr, "%s\n", err.msg);
        _exit(EXIT_FAILURE);
    }
    (void)close(fd);
    ret->number = number;
    ret->memory.may_use = ask_for_memory;
    ret->job.spec.source.memory = ret->job.asks_for_memory ? &ret->memory : NULL;
    ret->job.spec.source.fd = STDIN_FILENO;
}

/*
 * Completes `m` as a DONE message and sends it. Exits unless the child is shared, using _exit()
 * because libraries' exit handlers would try to open files.
 */
static void end_job(struct child_job *j, struct sandbox_message *m, const struct dc_err *err)
{
    m->type = SANDBOX_DONE;
    m->job = j->number;
    sandbox_error_pack(err, &m->report.error);
    sandbox_notify_parent(m);
    if (!j->job.shares_download)
        _exit(EXIT_SUCCESS);
    j->fill = NULL;
    sandbox_broker_set_fill(j->number, NULL);
}

static void fail_job(struct child_job *j, const struct dc_err *err)
{
    end_job(j, &(struct sandbox_message){0}, err);
}

static struct sandbox_message describe_progress(const struct child_job *j,
                                                const struct dc_fill_progress *progress)
{
    return (struct sandbox_message){.type = SANDBOX_PROGRESS,
                                    .number = sandbox_engine_number(progress),
                                    .job = j->number,
                                    .report.progress = *progress};
}

static void on_progress(void *arg, const struct dc_fill_progress *progress)
{
    const struct sandbox_message m = describe_progress(arg, progress);

    sandbox_notify_parent(&m);
}

static void on_filled(void *arg, const struct dc_fill_progress *progress,
                      const struct dc_err *err)
{
    struct sandbox_message m = describe_progress(arg, progress);

    end_job(arg, &m, err);
}

static void on_probed(void *arg, const struct dc_source_info *info, const struct dc_err *err)
{
    struct child_job *j = arg;
    struct sandbox_message m = {.report.info = *info};

    memcpy(m.report.version, j->version, sizeof j->version);
    end_job(j, &m, err);
}

static void start_fill(struct child *c, struct child_job *j)
{
    const struct dc_fill_events events = {on_progress, on_filled, j};
    struct dc_err err = {0};

    j->job.spec.group = c->group;
    sandbox_broker_set_fill(j->number, &j->job.spec);
    if (dc_fill_start(c->loop, &j->job.spec, &events, &j->fill, &err) != 0)
        fail_job(j, &err);
}

static int start_probe(struct child *c, struct child_job *j, struct dc_err *err)
{
    const struct dc_probe_events events = {on_probed, j};
    struct dc_probe *probe;

    if (dc_probe_start(c->loop, &j->job.spec.source, &events, &probe, err) != 0)
        return -1;
    if (j->job.asks_version)
        dc_probe_request_version(probe, j->version);
    return 0;
}

/* --- Commands from the parent --- */

static void update_credentials(struct child_job *j, const struct sandbox_credentials *order)
{
    const struct dc_session_credentials credentials = {order->user[0] ? order->user : NULL,
                                                       order->password, order->header, 0};
    struct dc_err err = {0};

    if (dc_temporary_credentials_set(j->job.spec.source.login, &credentials, &err) != 0)
        fail_job(j, &err);
}

/* Handles one command from the parent. It may arrive after its fill has ended. */
static void handle_command(struct dc_loop_fd *w, uint32_t events)
{
    struct child *c = dc_container_of(w, struct child, commands);
    struct sandbox_credentials got;
    int fd;

    (void)events;
    if (sandbox_receive(w->fd, &got, sizeof got, &fd) < (ssize_t)sizeof got.order)
        _exit(EXIT_FAILURE);
    struct child_job *j = &c->jobs[DC_MAX(got.order.job, 1u) - 1];
    switch ((enum sandbox_command_type)got.order.type) {
    case SANDBOX_ADD:
        read_job(fd, got.order.job, j);
        start_fill(c, j);
        break;
    case SANDBOX_CANCEL:
        j->cancelled = true;
        if (j->fill)
            dc_fill_cancel(j->fill);
        break;
    case SANDBOX_LIMIT:
        j->job.spec.source.bytes_per_s = got.order.bytes_per_s; /* For a task. */
        if (!j->fill)
            break;
        dc_fill_limit(j->fill, got.order.bytes_per_s);
        dc_fill_allow_connections(j->fill, (unsigned)got.order.connections);
        break;
    case SANDBOX_WAKE:
        sandbox_broker_wake_fed_source();
        break;
    case SANDBOX_CREDENTIALS:
        update_credentials(j, &got);
        break;
    }
}

static void poll_command(struct dc_loop_fd *w, uint32_t events)
{
    if (poll(&(struct pollfd){.fd = w->fd, .events = POLLIN}, 1, 0) > 0)
        handle_command(w, events);
}

/*
 * Also sends keepalives and polls for commands, because a task may list a large tree without
 * running the event loop.
 */
static bool is_task_cancelled(void *arg)
{
    struct child *c = arg;

    if (dc_clock_ms() >= c->polled_ms + ALIVE_MS) {
        c->polled_ms = dc_clock_ms();
        sandbox_notify_parent(&(struct sandbox_message){.type = SANDBOX_ALIVE});
        poll_command(&c->commands, 0);
    }
    return c->jobs[0].cancelled;
}

static uint64_t get_task_rate_limit(void *arg)
{
    return ((const struct child *)arg)->jobs[0].job.spec.source.bytes_per_s;
}

static void run_task(struct child *c)
{
    const struct dc_task_call call = {.loop = c->loop,
                                      .stopped = is_task_cancelled,
                                      .get_rate_limit = get_task_rate_limit,
                                      .arg = c};
    struct dc_err err = {0};

    c->commands.ready = poll_command;
    (void)sandbox_run_task(c->tasks, &c->jobs[0].job, call, &err);
    end_job(c->jobs, &(struct sandbox_message){0}, &err);
}

/* --- Startup --- */

static void send_keepalive(struct dc_loop_timer *t)
{
    dc_loop_timer_arm(dc_container_of(t, struct child, alive)->loop, t, ALIVE_MS);
    sandbox_notify_parent(&(struct sandbox_message){.type = SANDBOX_ALIVE});
}

static int start_first_job(struct child *c, struct dc_err *err)
{
    struct child_job *j = c->jobs;

    if (j->job.shares_download && dc_fill_group_new(&c->group, err) != 0)
        return -1;
    dc_loop_timer_arm(c->loop, &c->alive, ALIVE_MS);
    if (j->job.kind == SANDBOX_PROBE)
        return start_probe(c, j, err);
    /*
     * Get fresh credentials, because those in the spec may have expired while the fill was
     * queued.
     */
    if (j->job.has_credentials) {
        j->job.spec.source.login = dc_temporary_credentials_new();
        if (!j->job.spec.source.login)
            return dc_fail(err, DC_NO_MEMORY, 0, "login");
        handle_command(&c->commands, 0);
    }
    if (dc_loop_fd_add(c->loop, &c->commands, err) != 0)
        return -1;
    if (j->job.kind == SANDBOX_TASK)
        run_task(c);
    else
        start_fill(c, j);
    return 0;
}

static void prepare_tls(void)
{
    dc_disable_openssl_atexit();
    /* On failure, the code that needs libcurl retries and reports the error. */
    (void)curl_global_init(CURL_GLOBAL_DEFAULT);
}

/*
 * Makes libraries load their files before the sandbox is entered: the time zone, character
 * sets, and OpenSSL's configuration and providers. Afterwards they would find nothing, or
 * untrusted files in the volume.
 */
static void prepare_libraries(const struct sandbox_job *job)
{
    /* Without TZ, each mktime() in libarchive's zip reader would check /etc/localtime again. */
    (void)setenv("TZ", "UTC0", 0);
    tzset();
    if (sandbox_job_opens_files(job))
        (void)iconv_open("UTF-8", "ASCII"); /* Deliberately never closed. */
    if (job->kind != SANDBOX_READ_TREE)
        prepare_tls();
}

/* Waits for the next command and returns its file descriptor, or -1 if it has none. */
static int await_descriptor(void)
{
    struct sandbox_command order;
    int fd;

    if (sandbox_receive(SANDBOX_FD_COMMANDS, &order, sizeof order, &fd) <= 0)
        _exit(EXIT_SUCCESS); /* The parent has exited. */
    return fd;
}

/*
 * Waits for a job in a pre-started child, then adjusts the descriptors and environment to match
 * a child started for that job.
 */
static void await_job(struct child_job *ret)
{
    (void)prctl(PR_SET_NAME, "decant-spare", 0L, 0L, 0L);
    (void)close(SANDBOX_FD_JOB);
    prepare_tls();
    read_job(await_descriptor(), 1, ret);
    dc_autoclose int stream =
        dc_source_has_trait(&ret->job.spec.source, DC_TRAIT_PIPE) ? await_descriptor() : -1;
    if (stream >= 0 && dup2(stream, STDIN_FILENO) < 0)
        _exit(EXIT_FAILURE);
    if (!dc_source_has_trait(&ret->job.spec.source, DC_TRAIT_WEB))
        sandbox_forget_proxies();
    if (!sandbox_job_has_ring(&ret->job) && dup2(STDERR_FILENO, SANDBOX_FD_RING) < 0)
        _exit(EXIT_FAILURE);
}

/* Changes into the job's directory, if it has one, and sets the target path to ".". */
static int enter_target(struct sandbox_job *job, struct dc_err *err)
{
    struct tree target;

    if (!sandbox_job_opens_files(job))
        return 0;
    if (!job->spec.target_path || !job->spec.target_path[0])
        return dc_fail(err, DC_BAD_INPUT, 0, "the fill has no target");
    if (tree_open(job->spec.target_path, &target, err) != 0)
        return -1;
    if (fchdir(target.root) != 0)
        (void)dc_fail(err, tree_target_error_kind(errno), errno, "open %s",
                      job->spec.target_path);
    tree_close(&target);
    job->spec.target_path = ".";
    return err->kind == DC_OK ? 0 : -1;
}

static _Noreturn void run_child(bool is_idle, const struct dc_task *const *tasks)
{
    struct child c = {
        .tasks = tasks,
        .alive.fire = send_keepalive,
        .commands = {.ready = handle_command, .fd = SANDBOX_FD_COMMANDS, .events = EPOLLIN}};
    struct sandbox_job *job = &c.jobs[0].job;
    struct dc_err err = {0};

    (void)close(SANDBOX_FD_PROGRAM);
    if (is_idle)
        await_job(c.jobs);
    else
        read_job(SANDBOX_FD_JOB, 1, c.jobs);
    (void)prctl(PR_SET_NAME, "decant-confined", 0L, 0L, 0L);
    (void)signal(SIGPIPE, SIG_IGN);
    dc_log_set_threshold(job->debug ? DC_LOG_DEBUG : DC_LOG_WARN);
    prepare_libraries(job);
    dc_broker_set(&sandbox_broker);

    const bool can_work = dc_loop_new(&c.loop, &err) == 0 && enter_target(job, &err) == 0;
    /* If setup failed, no input will be read, so the sandbox is not needed. */
    const unsigned missing = can_work ? sandbox_drop_privileges(job) : 0;
    sandbox_notify_parent(&(struct sandbox_message){.type = SANDBOX_READY, .number = missing});
    if (sandbox_job_reads_files(job))
        (void)tree_convert_to_source_error(&err);
    if (job->kind == SANDBOX_READ_TREE)
        sandbox_serve_tree(&err);
    if (can_work && job->kind != SANDBOX_CHECK && !(missing & job->required) &&
        start_first_job(&c, &err) == 0)
        (void)dc_loop_run(c.loop, &err);
    fail_job(c.jobs, &err);
    _exit(EXIT_SUCCESS);
}

static void run_idle_child(void)
{
    run_child(true, NULL);
}

void dc_sandboxed_main(int argc, char **argv, const struct dc_task *const *tasks)
{
    if (argc == 2 && strcmp(argv[1], SANDBOX_ARGUMENT_IDLE) == 0)
        run_idle_child();
    if (argc == 2 && strcmp(argv[1], SANDBOX_ARGUMENT) == 0)
        run_child(false, tasks);
}

struct dc_idle_child *dc_idle_child_fork(char **argv)
{
    return sandbox_idle_child_fork(argv, run_idle_child);
}
