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
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>

#include "base/num.h"
#include "decant/log.h"
#include "location/source_kinds.h"
#include "location/spec_fields.h"
#include "net/loop.h"
#include "sandbox/spare_process.h"

/*
 * Timeouts count ticks rather than elapsed time, so that suspending the parent does not trigger
 * them.
 */
enum {
    TICK_MS = 1000,
    SILENT_TICKS = CONFINE_SILENT_S, /* A healthy child sends a keepalive every second. */
    CANCEL_TICKS = 30,
    REAP_MOST_MS = 128,
    RELEASE_TRIES = 100, /* Each retry waits 1 ms longer, for a total of 5 s. */
};

enum state { STARTING, RUNNING, ENDING };

struct confine_supervisor {
    struct dc_loop *loop;
    struct dc_confined_group *group; /* NULL if the child accepts no more jobs. */
    /* Replenished after a second or when the child ends, so as not to slow the job's start. */
    struct dc_confined_spare *spare;
    enum state state;
    const char *input; /* What the child parses, for error messages. */
    struct confine_process process;
    struct confine_network *network;
    struct dc_loop_fd messages, output;
    struct dc_loop_timer tick;
    /* `held_ticks` counts silent ticks while the child is stopped or blocked in I/O. */
    unsigned silent_ticks, held_ticks, reap_ms;
    /* Indexed by job number - 1. NULL once a job has ended. */
    struct dc_confined *jobs[CONFINE_JOBS_MOST];
    unsigned n_jobs;   /* Number of jobs added so far. */
    struct dc_err err; /* Why the parent terminated the child. */
};

/* --- Missing sandbox features --- */

const char *dc_confine_name_parts(unsigned parts, char ret[DC_CONFINE_PARTS_TEXT])
{
#define X(name, word) word,
    static const char *const words[] = {DC_CONFINE_PARTS(X)};
#undef X
    int len = 0;

    ret[0] = '\0';
    for (unsigned i = 0; i < DC_LEN(words); i++) {
        if (parts & 1u << i)
            len += snprintf(ret + len, DC_CONFINE_PARTS_TEXT - (size_t)len, "%s%s",
                            len ? "," : "", words[i]);
    }
    return ret;
}

int confine_accept_missing(const struct confine_job *job, unsigned missing, struct dc_err *err)
{
    static atomic_uint logged;
    char parts[DC_CONFINE_PARTS_TEXT];

    if (job->kind == CONFINE_CHECK)
        missing &= ~(1u << DC_CONFINE_DIRECTORY);
    if (missing && job->required)
        return dc_fail(err, DC_INTERNAL, 0,
                       "confinement is required, and these parts of it are not possible here: "
                       "%s; allow them, or use --confinement=auto",
                       dc_confine_name_parts(missing, parts));
    if (missing & ~atomic_fetch_or(&logged, missing))
        dc_log(DC_LOG_INFO, "confine",
               "images are parsed without some parts of the confinement",
               {"missing", dc_confine_name_parts(missing, parts)});
    return 0;
}

int confine_do_without_child(const struct confine_job *job, struct dc_err *err)
{
    if (err->kind != DC_UNSUPPORTED)
        return -1;
    dc_debug("confine", "%s", err->msg);
    dc_err_clear(err);
    return confine_accept_missing(job, CONFINE_ALL_PARTS, err);
}

/* --- Jobs --- */

/*
 * Returns the unfinished job with this number, or the oldest one if `number` is 0. NULL if
 * there is none.
 */
static struct dc_confined *find_running(const struct confine_supervisor *s, unsigned number)
{
    for (unsigned i = 0; i < s->n_jobs; i++) {
        if (s->jobs[i] && !s->jobs[i]->reported && (number == 0 || number == i + 1))
            return s->jobs[i];
    }
    return NULL;
}

/* Returns the fill ID under which the child's output is logged. */
static const char *get_id(const struct confine_supervisor *s)
{
    for (unsigned i = 0; i < s->n_jobs; i++) {
        if (s->jobs[i])
            return s->jobs[i]->job.spec.id;
    }
    return NULL;
}

static void detach_job(struct dc_confined *c)
{
    dc_loop_timer_disarm(c->loop, &c->release);
    if (c->requests.job)
        confine_requests_done(&c->requests);
    c->requests.job = NULL;
    c->child = NULL;
    confine_job_done(&c->job);
}

/* Frees the job and calls its done(). `why` is the result if the child sent none. */
static void finish_job(struct dc_confined *c, const struct dc_err *why)
{
    const struct dc_fill_events filling = c->fill_events;
    const struct dc_probe_events probing = c->probe_events;
    struct confine_report report = c->report;
    struct dc_err err = *why;

    if (c->reported) {
        confine_error_unpack(&report.error, &err);
        if (err.kind != DC_OK && c->requests.inlet.failed.kind != DC_OK)
            err = c->requests.inlet.failed;
    } else {
        report.info = (struct dc_source_info){0};
        report.version[0] = report.progress.digest[0] = '\0';
        report.progress.touched = c->requests.touched;
        /* For a directory target, the child manages the journal itself. */
        if (!confine_job_has_directory(&c->job))
            report.progress.resumable = c->requests.has_journal;
    }
    report.progress.state = DC_FILL_ENDED;
    if (c->version)
        memcpy(c->version, report.version, sizeof report.version);
    detach_job(c);
    free(c);
    if (filling.done)
        filling.done(filling.arg, &report.progress, &err);
    else
        probing.done(probing.arg, &report.info, &err);
}

/* --- Termination --- */

static void leave_group(struct confine_supervisor *s)
{
    if (s->group)
        dc_steal(s->group)->child = NULL;
}

/* Does not free the jobs. */
static void free_supervisor(struct confine_supervisor *s)
{
    leave_group(s);
    dc_loop_timer_disarm(s->loop, &s->tick);
    dc_loop_fd_remove(s->loop, &s->messages);
    dc_loop_fd_remove(s->loop, &s->output);
    confine_process_done(&s->process);
    confine_network_free(s->network);
    free(s);
}

static void finish_child(struct confine_supervisor *s)
{
    struct dc_confined *jobs[CONFINE_JOBS_MOST];
    struct dc_confined_spare *spare = s->spare;
    struct dc_err why = s->err;

    while (confine_process_log(&s->process, get_id(s)) > 0)
        continue;
    if (why.kind == DC_OK)
        confine_process_explain(&s->process, s->input, &why);
    memcpy(jobs, s->jobs, sizeof jobs);
    free_supervisor(s);
    for (unsigned i = 0; i < CONFINE_JOBS_MOST; i++) {
        if (jobs[i])
            finish_job(jobs[i], &why);
    }
    confine_spare_renew(spare);
}

static void begin_ending(struct confine_supervisor *s)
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
    struct dc_confined *c = dc_container_of(t, struct dc_confined, release);
    struct confine_supervisor *s = c->child;
    struct dc_err err = {0};

    if (s->state == ENDING)
        return;
    if (confine_requests_take_back_target(&c->requests, &err) == 0 || err.kind != DC_BUSY) {
        if (c->report.error.kind == DC_OK)
            confine_error_pack(&err, &c->report.error);
        s->jobs[c->number - 1] = NULL;
        finish_job(c, &s->err);
    } else if (++c->release_tries < RELEASE_TRIES) {
        dc_loop_timer_arm(s->loop, t, c->release_tries);
    } else {
        c->reported = false;
        (void)dc_fail(&s->err, DC_INTERNAL, 0,
                      "the process that parses the image has kept a volume after its fill, and "
                      "was killed; the image may be hostile");
        begin_ending(s);
    }
}

/* --- Messages from the child --- */

/*
 * Rejects impossible results: success without an open target, or a cancellation that was not
 * requested.
 */
static bool is_credible(const struct dc_confined *c, const struct confine_error *error)
{
    if (error->kind == DC_OK)
        return c->job.kind != CONFINE_FILL || confine_job_has_directory(&c->job) ||
               c->requests.target.fd >= 0;
    return error->kind != DC_CANCELLED || c->cancelled;
}

static void take_ready(struct confine_supervisor *s, struct dc_confined *first,
                       unsigned missing)
{
    s->state = RUNNING;
    if (first->missing)
        *first->missing = missing;
    if (confine_accept_missing(&first->job, missing, &s->err) != 0)
        begin_ending(s);
    else
        first->requests.touched = confine_job_has_directory(&first->job);
}

static void take_report(struct dc_confined *c, const struct confine_report *report)
{
    c->report = *report;
    if (c->child->n_jobs == 1)
        c->report.progress.shared_with[0] = '\0';
}

/* Handles a message. Returns false on a protocol violation. */
static bool take_message(struct confine_supervisor *s, const struct confine_message *m)
{
    struct dc_confined *c = find_running(s, m->job);

    if (!c || (m->type == CONFINE_READY) != (s->state == STARTING))
        return false;
    switch (m->type) {
    case CONFINE_READY:
        take_ready(s, c, m->number & CONFINE_ALL_PARTS);
        return true;
    case CONFINE_ALIVE:
        return true;
    case CONFINE_PROGRESS:
        if (c->job.kind != CONFINE_FILL || m->report.progress.state == DC_FILL_ENDED)
            return false;
        take_report(c, &m->report);
        if (c->fill_events.progress)
            c->fill_events.progress(c->fill_events.arg, &c->report.progress);
        return true;
    case CONFINE_DONE:
        if (!is_credible(c, &m->report.error))
            return false;
        take_report(c, &m->report);
        c->reported = true;
        if (find_running(s, 0))
            dc_loop_timer_arm(s->loop, &c->release, 0);
        else
            begin_ending(s);
        return true;
    default:
        return confine_requests_serve(&c->requests, m, s->process.requests);
    }
}

/* Reads one message per loop iteration, so that a flooding child cannot starve other work. */
static void on_message(struct dc_loop_fd *w, uint32_t events)
{
    struct confine_supervisor *s = dc_container_of(w, struct confine_supervisor, messages);
    struct confine_message m;
    const ssize_t got = recv(w->fd, &m, sizeof m, MSG_DONTWAIT | MSG_TRUNC);

    (void)events;
    /*
     * ECONNRESET means that the child exited with a response unread. Its last messages still
     * follow.
     */
    if (got < 0 && (errno == EAGAIN || errno == EINTR || errno == ECONNRESET))
        return;
    s->silent_ticks = s->held_ticks = 0;
    if (got == (ssize_t)sizeof m && confine_message_check(&m) && take_message(s, &m))
        return;
    if (got > 0)
        (void)dc_fail(&s->err, DC_INTERNAL, 0,
                      "the process that parses %s has sent a message that is not allowed, and "
                      "was killed; %s may be hostile",
                      s->input, s->input);
    begin_ending(s);
}

static void on_output(struct dc_loop_fd *w, uint32_t events)
{
    struct confine_supervisor *s = dc_container_of(w, struct confine_supervisor, output);

    (void)events;
    if (confine_process_log(&s->process, get_id(s)) == 0)
        dc_loop_fd_remove(s->loop, w);
}

/* --- Commands to the child --- */

static bool send_order(const struct dc_confined *c, enum confine_order_type type, int fd)
{
    const struct confine_order order = {.type = type, .job = c->number};

    return confine_send(c->child->process.orders, &order, sizeof order, fd);
}

void confine_order_limit(struct dc_confined *c, uint64_t bytes_per_s, unsigned connections)
{
    const struct confine_order order = {CONFINE_LIMIT, c->number, bytes_per_s, connections};

    if ((bytes_per_s == c->bytes_per_s && connections == c->connections) ||
        !confine_send(c->child->process.orders, &order, sizeof order, -1))
        return;
    c->bytes_per_s = bytes_per_s;
    c->connections = connections;
}

void confine_order_cancel(struct dc_confined *c)
{
    c->cancelled = true;
    (void)send_order(c, CONFINE_CANCEL, -1);
}

/*
 * Sends renewed credentials to the child. Returns false on failure, and the next tick retries.
 */
static bool pass_login(struct dc_confined *c)
{
    const unsigned version = dc_temporary_login_version(c->login);
    DC_AUTO(dc_login_done) struct dc_login login = {0};
    struct dc_err ignored = {0};

    if (version == c->login_version)
        return true;
    if (dc_temporary_login_get(c->login, &login, &ignored) != 0 || !login.header)
        return false;
    struct confine_login order = {.order = {.type = CONFINE_LOGIN, .job = c->number}};
    (void)snprintf(order.user, sizeof order.user, "%s", login.user ? login.user : "");
    (void)snprintf(order.password, sizeof order.password, "%s",
                   login.password ? login.password : "");
    (void)snprintf(order.header, sizeof order.header, "%s", login.header);
    if (confine_send(c->child->process.orders, &order, sizeof order, -1))
        c->login_version = version;
    explicit_bzero(&order, sizeof order);
    return c->login_version == version;
}

/* --- Periodic checks --- */

/* Returns true if any unfinished job is not cancelled, or is still within its grace period. */
static bool has_job_in_time(const struct confine_supervisor *s)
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
static void watch_job(struct confine_supervisor *s, struct dc_confined *c)
{
    (void)pass_login(c);
    c->cancel_ticks += c->cancelled;
    if (c->cancel_ticks <= CANCEL_TICKS)
        return;
    leave_group(s);
    if (!has_job_in_time(s) && s->err.kind == DC_OK)
        (void)dc_fail(&s->err, DC_CANCELLED, 0, "the fill was cancelled");
}

/* Reports a stalled target on behalf of a child that is blocked in a system call. */
static void report_held(const struct confine_supervisor *s)
{
    for (unsigned i = 0; i < s->n_jobs; i++) {
        const struct dc_confined *c = s->jobs[i];

        if (!c || c->reported || !c->fill_events.progress || !c->requests.touched)
            continue;
        struct dc_fill_progress progress = c->report.progress;
        dc_target_note_still(&progress);
        c->fill_events.progress(c->fill_events.arg, &progress);
    }
}

static void watch_child(struct confine_supervisor *s)
{
    dc_loop_timer_arm(s->loop, &s->tick, TICK_MS);
    confine_spare_renew(dc_steal(s->spare));
    for (unsigned i = 0; i < s->n_jobs; i++) {
        if (s->jobs[i] && !s->jobs[i]->reported)
            watch_job(s, s->jobs[i]);
    }
    if (s->silent_ticks++ > 1 && confine_process_is_held(&s->process)) {
        s->silent_ticks--;
        if (++s->held_ticks == DC_TARGET_STILL_S)
            report_held(s);
    }
    if (s->silent_ticks > SILENT_TICKS && s->err.kind == DC_OK)
        (void)dc_fail(&s->err, DC_INTERNAL, 0,
                      "the process that parses %s has not answered for %d s, and was killed; "
                      "%s may be damaged or hostile",
                      s->input, SILENT_TICKS * TICK_MS / 1000, s->input);
    if (s->err.kind != DC_OK)
        begin_ending(s);
}

static void on_tick(struct dc_loop_timer *t)
{
    struct confine_supervisor *s = dc_container_of(t, struct confine_supervisor, tick);

    if (s->state != ENDING) {
        watch_child(s);
    } else if (confine_process_reap(&s->process, false)) {
        finish_child(s);
    } else {
        s->reap_ms += s->reap_ms < REAP_MOST_MS; /* Back off by 1 ms each time. */
        dc_loop_timer_arm(s->loop, t, s->reap_ms);
    }
}

/* --- Startup --- */

static int prepare_job(struct dc_confined *c, const struct confine_job *job,
                       struct confine_supervisor *s, struct dc_err *err)
{
    char *bytes;
    size_t len;

    if (confine_job_pack(job, &bytes, &len, err) != 0 ||
        confine_job_unpack(bytes, len, &c->job, err) != 0)
        return -1;
    confine_requests_init(&c->requests, &c->job, s->network);
    c->requests.memory = job->spec.source.memory;
    c->requests.task = c->task;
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
static bool can_take(const struct confine_supervisor *s, const struct confine_job *job)
{
    const struct dc_confined *running = find_running(s, 0);
    struct dc_source_spec source = job->spec.source;

    source.login = NULL; /* Shared jobs have no temporary credentials. */
    for (unsigned i = 0; i < s->n_jobs; i++) {
        if (s->jobs[i] &&
            dc_is_same_text(s->jobs[i]->job.spec.target_path, job->spec.target_path))
            return false;
    }
    return s->n_jobs < CONFINE_JOBS_MOST && running->job.keeps_user == job->keeps_user &&
           running->job.keeps_file_user == job->keeps_file_user &&
           dc_source_is_same(&running->job.spec.source, &source);
}

/*
 * Adds a fill to a running child. It writes with threads, because Linux cannot pass an io_uring
 * over a socket.
 */
static bool join_child(struct dc_confined *c, struct confine_job job,
                       struct confine_supervisor *s)
{
    struct dc_err ignored = {0};

    job.spec.engine = DC_ENGINE_THREADS;
    dc_autoclose int fd = prepare_job(c, &job, s, &ignored) == 0
                              ? confine_memory_file(c->job.packed.bytes, c->job.packed.len)
                              : -1;
    if (fd < 0 || !send_order(c, CONFINE_ADD, fd)) {
        detach_job(c);
        return false;
    }
    s->jobs[s->n_jobs++] = c;
    return true;
}

static int start_child(struct confine_supervisor *s, struct dc_confined *c,
                       const struct confine_job *job, const char *program, struct dc_err *err)
{
    if (prepare_job(c, job, s, err) != 0)
        return -1;
    if (!confine_spare_take(s->spare, &c->requests, &s->process) &&
        confine_process_start(&s->process, program, &c->job, c->requests.ring, err) != 0)
        return -1;
    if (dc_source_has(&job->spec.source, DC_TRAIT_PUSHED) &&
        confine_inlet_open(&c->requests.inlet, c->loop, &job->spec.source, s->process.orders,
                           err) != 0)
        return -1;
    if (!pass_login(c))
        return dc_fail(err, DC_INTERNAL, 0, "pass the login to the confined process");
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

int confine_supervise(struct dc_confined *c, const struct confine_job *job,
                      const struct dc_confine_options *options, struct dc_err *err)
{
    struct dc_confined_group *group = options->group;
    struct confine_supervisor *s = job->shares ? group->child : NULL;

    if (s && can_take(s, job) && join_child(c, *job, s))
        return 0;
    s = malloc(sizeof *s);
    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "fill");
    *s = (struct confine_supervisor){.loop = c->loop,
                                     .spare = options->spare,
                                     .input = job->kind == CONFINE_TASK ? "the server's answers"
                                                                        : "the image",
                                     .process = CONFINE_NO_PROCESS,
                                     .network = confine_network_new(&job->spec.source),
                                     .tick.fire = on_tick};
    if (start_child(s, c, job, options->program, err) != 0) {
        free_supervisor(s);
        detach_job(c);
        return -1;
    }
    if (!job->shares)
        return 0;
    if (group->child)
        leave_group(group->child);
    group->child = s;
    s->group = group;
    return 0;
}

void confine_abandon(struct dc_confined *c)
{
    free_supervisor(c->child);
    detach_job(c);
    free(c);
}
