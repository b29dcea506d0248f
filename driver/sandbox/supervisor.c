// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/supervisor.c - the parent's state machine for one child.
 *
 *   STARTING -> RUNNING -> ENDING -> done() of its jobs
 *
 * READY leads to RUNNING. It can be trusted, because the child has not read any input yet. The
 * last job's DONE, a crash, a timeout or a protocol violation leads to ENDING. The child is
 * then killed and reaped, so nothing can write to a target when done() is called.
 *
 * A job that finishes before others in the same child gets done() once the kernel confirms that
 * the child has closed its target.
 */
#include "sandbox/supervisor.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>

#include "base/num.h"
#include "location/source_kinds.h"
#include "location/spec_fields.h"
#include "net/loop.h"
#include "sandbox/idle_child.h"

/*
 * Timeouts count ticks rather than elapsed time, so that suspending the parent does not trigger
 * them.
 */
enum {
    TICK_MS = 1000,
    SILENT_TICKS = SANDBOX_SILENT_S, /* A healthy child sends a keepalive every second. */
    CANCEL_TICKS = 30,
    REAP_MAX_MS = 128,
    RELEASE_TRIES = 100, /* Each retry waits 1 ms longer, for a total of 5 s. */
};

enum child_state { STARTING, RUNNING, ENDING };

struct sandbox_supervisor {
    struct dc_loop *loop;
    struct dc_sandboxed_group *group; /* NULL if the child accepts no more jobs. */
    /* Replenished after a second or when the child ends, so as not to slow the job's start. */
    struct dc_idle_child *idle_child;
    enum child_state state;
    bool was_ready;
    const char *input; /* What the child parses, for error messages. */
    struct sandbox_process process;
    struct sandbox_network *network;
    struct dc_loop_fd messages, output;
    struct dc_loop_timer tick;
    /*
     * The ticks count timer periods since the child's last message. While it is stopped or
     * blocked in I/O, they go to `blocked_ticks` instead of `silent_ticks`.
     */
    unsigned silent_ticks, blocked_ticks, reap_ms;
    /* Indexed by job number - 1. NULL once a job has ended. */
    struct dc_sandboxed *jobs[SANDBOX_JOBS_MAX];
    unsigned n_jobs;   /* Number of jobs added so far. */
    struct dc_err err; /* Why the parent terminated the child. */
};

/* --- Jobs --- */

/*
 * Returns the unfinished job with this number, or the oldest one if `number` is 0. NULL if
 * there is none.
 */
static struct dc_sandboxed *find_running(const struct sandbox_supervisor *s, unsigned number)
{
    for (unsigned i = 0; i < s->n_jobs; i++) {
        if (s->jobs[i] && !s->jobs[i]->reported && (number == 0 || number == i + 1))
            return s->jobs[i];
    }
    return NULL;
}

/* Returns the fill ID under which the child's output is logged. */
static const char *get_id(const struct sandbox_supervisor *s)
{
    for (unsigned i = 0; i < s->n_jobs; i++) {
        if (s->jobs[i])
            return s->jobs[i]->job.spec.id;
    }
    return NULL;
}

static void detach_job(struct dc_sandboxed *c)
{
    dc_loop_timer_disarm(c->loop, &c->release);
    if (c->requests.job)
        sandbox_requests_done(&c->requests);
    c->requests.job = NULL;
    c->child = NULL;
    sandbox_job_done(&c->job);
}

/* Frees the job and calls its done(). `why` is the result if the child sent none. */
static void finish_job(struct dc_sandboxed *c, const struct dc_err *why)
{
    const struct dc_fill_events filling = c->fill_events;
    const struct dc_probe_events probing = c->probe_events;
    struct sandbox_report report = c->report;
    struct dc_err err = *why;

    if (c->reported) {
        sandbox_error_unpack(&report.error, &err);
        if (err.kind != DC_OK && c->requests.inlet.failed.kind != DC_OK)
            err = c->requests.inlet.failed;
    } else {
        report.info = (struct dc_source_info){0};
        report.version[0] = report.progress.digest[0] = '\0';
        report.progress.touched = c->requests.touched;
        /* The child manages the journal of a file import itself. */
        if (!sandbox_job_has_directory(&c->job) || c->requests.has_journal)
            report.progress.resumable = c->requests.has_journal;
    }
    if (c->guard.err.kind != DC_OK)
        err = c->guard.err;
    report.progress.state = DC_FILL_ENDED;
    if (c->version)
        memcpy(c->version, report.version, sizeof report.version);
    dc_fill_guard_release(&c->guard);
    detach_job(c);
    free(c);
    if (filling.done)
        filling.done(filling.arg, &report.progress, &err);
    else
        probing.done(probing.arg, &report.info, &err);
}

/* --- Termination --- */

static void leave_group(struct sandbox_supervisor *s)
{
    if (s->group)
        dc_steal(s->group)->child = NULL;
}

/* Does not free the jobs. */
static void free_supervisor(struct sandbox_supervisor *s)
{
    leave_group(s);
    dc_loop_timer_disarm(s->loop, &s->tick);
    dc_loop_fd_remove(s->loop, &s->messages);
    dc_loop_fd_remove(s->loop, &s->output);
    sandbox_process_done(&s->process);
    sandbox_network_free(s->network);
    free(s);
}

static void finish_child(struct sandbox_supervisor *s)
{
    struct dc_sandboxed *jobs[SANDBOX_JOBS_MAX];
    struct dc_idle_child *idle_child = s->idle_child;
    struct dc_err why = s->err;

    while (sandbox_process_log(&s->process, get_id(s)) > 0)
        continue;
    if (why.kind == DC_OK)
        sandbox_process_explain_exit(&s->process, s->input, &why);
    if (!s->was_ready && !sandbox_process_was_killed(&s->process))
        sandbox_explain_failed_start(&s->jobs[0]->job, &why);
    memcpy(jobs, s->jobs, sizeof jobs);
    free_supervisor(s);
    for (unsigned i = 0; i < SANDBOX_JOBS_MAX; i++) {
        if (jobs[i])
            finish_job(jobs[i], &why);
    }
    sandbox_idle_child_renew(idle_child);
}

static void begin_ending(struct sandbox_supervisor *s)
{
    s->state = ENDING;
    leave_group(s);
    dc_loop_fd_remove(s->loop, &s->messages);
    dc_loop_timer_arm(s->loop, &s->tick, 0);
}

/*
 * Finishes a job once the child has closed its target, and kills the child if it does not. A
 * broken target fails only this fill, so that volume is never handed to a user.
 */
static void release_target(struct dc_loop_timer *t)
{
    struct dc_sandboxed *c = dc_container_of(t, struct dc_sandboxed, release);
    struct sandbox_supervisor *s = c->child;
    struct dc_err err = {0};

    if (s->state == ENDING)
        return;
    if (sandbox_requests_take_back_target(&c->requests, &err) == 0 || err.kind != DC_BUSY) {
        if (c->report.error.kind == DC_OK)
            sandbox_error_pack(&err, &c->report.error);
        s->jobs[c->number - 1] = NULL;
        finish_job(c, &s->err);
    } else if (++c->release_tries < RELEASE_TRIES) {
        dc_loop_timer_arm(s->loop, t, c->release_tries);
    } else {
        c->reported = false;
        (void)dc_fail(&s->err, DC_INTERNAL, 0,
                      "the process that parses the image kept a volume open after its fill, "
                      "and was killed; the image may be malicious");
        begin_ending(s);
    }
}

/* --- Messages from the child --- */

/*
 * Rejects impossible results: success without an open target, or a cancellation that was not
 * requested.
 */
static bool is_plausible_result(const struct dc_sandboxed *c, const struct sandbox_error *error)
{
    if (error->kind == DC_OK)
        return c->job.kind != SANDBOX_FILL || sandbox_job_has_directory(&c->job) ||
               c->requests.target.fd >= 0;
    return error->kind != DC_CANCELLED || c->cancelled;
}

static void handle_ready(struct sandbox_supervisor *s, struct dc_sandboxed *first,
                         unsigned missing)
{
    s->state = RUNNING;
    s->was_ready = true;
    if (first->missing)
        *first->missing = missing;
    if (sandbox_check_missing_features(&first->job, missing, &s->err) != 0)
        begin_ending(s);
    else
        first->requests.touched = sandbox_job_has_directory(&first->job);
}

static void save_report(struct dc_sandboxed *c, const struct sandbox_report *report)
{
    c->report = *report;
    if (c->child->n_jobs == 1)
        c->report.progress.shared_with[0] = '\0';
}

/* Cancels a fill whose source has got a writer, or is about to be overwritten. */
static void renew_guard(struct dc_sandboxed *c)
{
    dc_fill_guard_renew(&c->guard);
    if (c->guard.err.kind != DC_OK && !c->cancelled)
        sandbox_send_cancel(c);
}

/* Handles a message. Returns false on a protocol violation. */
static bool handle_message(struct sandbox_supervisor *s, const struct sandbox_message *m)
{
    struct dc_sandboxed *c = find_running(s, m->job);

    if (!c || (m->type == SANDBOX_READY) != (s->state == STARTING))
        return false;
    switch (m->type) {
    case SANDBOX_READY:
        handle_ready(s, c, m->number & SANDBOX_ALL_PARTS);
        return true;
    case SANDBOX_ALIVE:
        return true;
    case SANDBOX_PROGRESS:
        if (c->job.kind != SANDBOX_FILL || m->report.progress.state == DC_FILL_ENDED)
            return false;
        save_report(c, &m->report);
        renew_guard(c);
        if (c->fill_events.progress)
            c->fill_events.progress(c->fill_events.arg, &c->report.progress);
        return true;
    case SANDBOX_DONE:
        if (!is_plausible_result(c, &m->report.error))
            return false;
        save_report(c, &m->report);
        c->reported = true;
        if (find_running(s, 0))
            dc_loop_timer_arm(s->loop, &c->release, 0);
        else
            begin_ending(s);
        return true;
    default:
        return sandbox_requests_serve(&c->requests, m, s->process.requests);
    }
}

/* Reads one message per loop iteration, so that a flooding child cannot starve other work. */
static void on_message(struct dc_loop_fd *w, uint32_t events)
{
    struct sandbox_supervisor *s = dc_container_of(w, struct sandbox_supervisor, messages);
    struct sandbox_message m;
    const ssize_t got = recv(w->fd, &m, sizeof m, MSG_DONTWAIT | MSG_TRUNC);

    (void)events;
    /*
     * ECONNRESET means that the child exited with a response unread. Its last messages still
     * follow.
     */
    if (got < 0 && (errno == EAGAIN || errno == EINTR || errno == ECONNRESET))
        return;
    s->silent_ticks = s->blocked_ticks = 0;
    if (got == (ssize_t)sizeof m && sandbox_message_check(&m) && handle_message(s, &m))
        return;
    if (got > 0)
        (void)dc_fail(&s->err, DC_INTERNAL, 0,
                      "the process that parses %s sent an invalid message, and was killed; %s "
                      "may be malicious",
                      s->input, s->input);
    begin_ending(s);
}

static void on_output(struct dc_loop_fd *w, uint32_t events)
{
    struct sandbox_supervisor *s = dc_container_of(w, struct sandbox_supervisor, output);

    (void)events;
    if (sandbox_process_log(&s->process, get_id(s)) == 0)
        dc_loop_fd_remove(s->loop, w);
}

/* --- Commands to the child --- */

static bool send_command(const struct dc_sandboxed *c, enum sandbox_command_type type, int fd)
{
    const struct sandbox_command order = {.type = type, .job = c->number};

    return sandbox_send(c->child->process.commands, &order, sizeof order, fd);
}

void sandbox_send_limits(struct dc_sandboxed *c, uint64_t bytes_per_s, unsigned connections)
{
    const struct sandbox_command order = {SANDBOX_LIMIT, c->number, bytes_per_s, connections};

    if ((bytes_per_s == c->bytes_per_s && connections == c->connections) ||
        !sandbox_send(c->child->process.commands, &order, sizeof order, -1))
        return;
    c->bytes_per_s = bytes_per_s;
    c->connections = connections;
}

void sandbox_send_cancel(struct dc_sandboxed *c)
{
    c->cancelled = true;
    (void)send_command(c, SANDBOX_CANCEL, -1);
}

/*
 * Sends renewed credentials to the child. Returns false on failure, and the next tick retries.
 */
static bool pass_credentials(struct dc_sandboxed *c)
{
    const unsigned version = dc_temporary_credentials_version(c->credentials);
    DC_AUTO(dc_session_credentials_done) struct dc_session_credentials credentials = {0};
    struct dc_err ignored = {0};

    if (version == c->credentials_version)
        return true;
    if (dc_temporary_credentials_get(c->credentials, &credentials, &ignored) != 0 ||
        !credentials.header)
        return false;
    struct sandbox_credentials order = {
        .order = {.type = SANDBOX_CREDENTIALS, .job = c->number}};
    (void)snprintf(order.user, sizeof order.user, "%s",
                   credentials.user ? credentials.user : "");
    (void)snprintf(order.password, sizeof order.password, "%s",
                   credentials.password ? credentials.password : "");
    (void)snprintf(order.header, sizeof order.header, "%s", credentials.header);
    if (sandbox_send(c->child->process.commands, &order, sizeof order, -1))
        c->credentials_version = version;
    explicit_bzero(&order, sizeof order);
    return c->credentials_version == version;
}

/* --- Periodic checks --- */

/* Returns true if any unfinished job is not cancelled, or is still within its grace period. */
static bool has_live_job(const struct sandbox_supervisor *s)
{
    for (unsigned i = 0; i < s->n_jobs; i++) {
        if (s->jobs[i] && !s->jobs[i]->reported && s->jobs[i]->cancel_ticks <= CANCEL_TICKS)
            return true;
    }
    return false;
}

/*
 * Renews credentials and enforces the cancellation timeout. A cancelled job may be stuck on a
 * hung volume. The child then takes no new jobs, and is killed after its other jobs have ended.
 */
static void watch_job(struct sandbox_supervisor *s, struct dc_sandboxed *c)
{
    (void)pass_credentials(c);
    c->cancel_ticks += c->cancelled;
    if (c->cancel_ticks <= CANCEL_TICKS)
        return;
    leave_group(s);
    if (!has_live_job(s) && s->err.kind == DC_OK)
        (void)dc_fail(&s->err, DC_CANCELLED, 0, "the fill was cancelled");
}

/* Reports a stalled target on behalf of a child that is blocked in a system call. */
static void report_stalled_target(const struct sandbox_supervisor *s)
{
    for (unsigned i = 0; i < s->n_jobs; i++) {
        const struct dc_sandboxed *c = s->jobs[i];

        if (!c || c->reported || !c->fill_events.progress || !c->requests.touched)
            continue;
        struct dc_fill_progress progress = c->report.progress;
        dc_target_report_stall(&progress);
        c->fill_events.progress(c->fill_events.arg, &progress);
    }
}

static void watch_child(struct sandbox_supervisor *s)
{
    dc_loop_timer_arm(s->loop, &s->tick, TICK_MS);
    sandbox_idle_child_renew(dc_steal(s->idle_child));
    for (unsigned i = 0; i < s->n_jobs; i++) {
        if (s->jobs[i] && !s->jobs[i]->reported)
            watch_job(s, s->jobs[i]);
    }
    if (s->silent_ticks++ > 1 && sandbox_process_is_blocked(&s->process)) {
        s->silent_ticks--;
        if (++s->blocked_ticks == DC_TARGET_STALL_S)
            report_stalled_target(s);
    }
    if (s->silent_ticks > SILENT_TICKS && s->err.kind == DC_OK)
        (void)dc_fail(&s->err, DC_INTERNAL, 0,
                      "the process that parses %s did not respond for %d s, and was killed; %s "
                      "may be damaged or malicious",
                      s->input, SILENT_TICKS * TICK_MS / 1000, s->input);
    if (s->err.kind != DC_OK)
        begin_ending(s);
}

static void on_tick(struct dc_loop_timer *t)
{
    struct sandbox_supervisor *s = dc_container_of(t, struct sandbox_supervisor, tick);

    if (s->state != ENDING) {
        watch_child(s);
    } else if (sandbox_process_reap(&s->process, false)) {
        finish_child(s);
    } else {
        s->reap_ms += s->reap_ms < REAP_MAX_MS; /* Back off by 1 ms each time. */
        dc_loop_timer_arm(s->loop, t, s->reap_ms);
    }
}

/* --- Startup --- */

static int prepare_job(struct dc_sandboxed *c, const struct sandbox_job *job,
                       struct sandbox_supervisor *s, struct dc_err *err)
{
    char *bytes;
    size_t len;

    if (sandbox_job_pack(job, &bytes, &len, err) != 0 ||
        sandbox_job_unpack(bytes, len, &c->job, err) != 0)
        return -1;
    sandbox_requests_init(&c->requests, &c->job, s->network);
    c->requests.memory = job->spec.source.memory;
    c->requests.task = c->task;
    c->requests.guard = &c->guard;
    if (job->kind == SANDBOX_FILL)
        c->guard.spec = &c->job.spec;
    c->child = s;
    c->number = s->n_jobs + 1;
    c->release.fire = release_target;
    c->bytes_per_s = job->spec.source.bytes_per_s;
    c->connections = job->spec.connections;
    return 0;
}

/*
 * Returns true if the job can join this child. It must need the same credentials and
 * privileges, and have a distinct target path, by which the child identifies it.
 */
static bool can_join_child(const struct sandbox_supervisor *s, const struct sandbox_job *job)
{
    const struct dc_sandboxed *running = find_running(s, 0);
    struct dc_source_spec source = job->spec.source;

    source.login = NULL; /* Shared jobs have no temporary credentials. */
    for (unsigned i = 0; i < s->n_jobs; i++) {
        if (s->jobs[i] &&
            dc_is_same_text(s->jobs[i]->job.spec.target_path, job->spec.target_path))
            return false;
    }
    return s->n_jobs < SANDBOX_JOBS_MAX && running->job.keeps_user == job->keeps_user &&
           running->job.keeps_fsuid == job->keeps_fsuid &&
           dc_source_is_same(&running->job.spec.source, &source);
}

/*
 * Adds a fill to a running child. It writes with threads, because Linux cannot pass an io_uring
 * over a socket.
 */
static bool join_child(struct dc_sandboxed *c, struct sandbox_job job,
                       struct sandbox_supervisor *s)
{
    struct dc_err ignored = {0};

    job.spec.engine = DC_ENGINE_THREADS;
    dc_autoclose int fd = prepare_job(c, &job, s, &ignored) == 0
                              ? sandbox_create_memfd(c->job.packed.bytes, c->job.packed.len)
                              : -1;
    if (fd < 0 || !send_command(c, SANDBOX_ADD, fd)) {
        detach_job(c);
        return false;
    }
    s->jobs[s->n_jobs++] = c;
    return true;
}

static int start_child(struct sandbox_supervisor *s, struct dc_sandboxed *c,
                       const struct sandbox_job *job, const char *program, struct dc_err *err)
{
    if (prepare_job(c, job, s, err) != 0)
        return -1;
    if (!sandbox_idle_child_take(s->idle_child, &c->requests, &s->process) &&
        sandbox_process_start(&s->process, program, &c->job, c->requests.ring, err) != 0)
        return -1;
    if (dc_source_has_trait(&job->spec.source, DC_TRAIT_PUSHED) &&
        sandbox_fed_source_open(&c->requests.inlet, c->loop, &job->spec.source,
                                s->process.commands, err) != 0)
        return -1;
    if (!pass_credentials(c))
        return dc_fail(err, DC_INTERNAL, 0, "pass the credentials to the sandboxed process");
    s->jobs[s->n_jobs++] = c;
    s->messages =
        (struct dc_loop_fd){.ready = on_message, .fd = s->process.requests, .events = EPOLLIN};
    s->output =
        (struct dc_loop_fd){.ready = on_output, .fd = s->process.output, .events = EPOLLIN};
    dc_loop_timer_arm(s->loop, &s->tick, TICK_MS);
    return dc_loop_fd_add(s->loop, &s->messages, err) == 0
               ? dc_loop_fd_add(s->loop, &s->output, err)
               : -1;
}

int sandbox_supervise(struct dc_sandboxed *c, const struct sandbox_job *job,
                      const struct dc_sandbox_options *options, struct dc_err *err)
{
    struct dc_sandboxed_group *group = options->group;
    struct sandbox_supervisor *s = job->shares_download ? group->child : NULL;

    if (s && can_join_child(s, job) && join_child(c, *job, s))
        return 0;
    s = malloc(sizeof *s);
    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "fill");
    *s = (struct sandbox_supervisor){
        .loop = c->loop,
        .idle_child = options->idle_child,
        .input = job->kind == SANDBOX_TASK ? "the server's responses" : "the image",
        .process = SANDBOX_NO_PROCESS,
        .network = sandbox_network_new(&job->spec.source),
        .tick.fire = on_tick};
    if (start_child(s, c, job, options->program, err) != 0) {
        free_supervisor(s);
        detach_job(c);
        return -1;
    }
    if (!job->shares_download)
        return 0;
    if (group->child)
        leave_group(group->child);
    group->child = s;
    s->group = group;
    return 0;
}

void sandbox_abandon(struct dc_sandboxed *c)
{
    free_supervisor(c->child);
    detach_job(c);
    free(c);
}
