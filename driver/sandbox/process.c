// SPDX-License-Identifier: Apache-2.0
/* sandbox/process.c - starts a child with seven file descriptors and a minimal environment. */
#include "sandbox/process.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "base/num.h"
#include "base/system/executable_path.h"
#include "base/text/text.h"
#include "decant/log.h"
#include "location/source_kinds.h"
#include "sandbox/messages.h"
#include "sandbox/sandbox.h"
#include "source/source.h"

#define NAME "decant-confined"

enum { VARIABLES_MAX = 64, STACK_ERASED = 64 * 1024 };

/* --- Spawning --- */

static bool is_proxy_variable(const char *variable)
{
    static const char *const patterns[] = {"http_proxy=*", "https_proxy=*", "all_proxy=*",
                                           "no_proxy=*", "REQUEST_METHOD=*"};
    bool is = false;

    for (size_t i = 0; i < DC_LEN(patterns); i++)
        is = is || fnmatch(patterns[i], variable, FNM_CASEFOLD) == 0;
    return is;
}

void sandbox_forget_proxies(void)
{
    for (char **v = environ; *v; v++) {
        if (is_proxy_variable(*v))
            explicit_bzero(*v, strlen(*v));
    }
}

/*
 * Returns true if the child may inherit this variable. Others may hold unrelated credentials.
 */
static bool is_inherited_variable(const char *variable, bool has_proxies)
{
    static const char *const for_libraries[] = {"LD_LIBRARY_PATH=*", "OPENSSL_*",
                                                "ASAN_OPTIONS=*",    "TSAN_OPTIONS=*",
                                                "UBSAN_OPTIONS=*",   "GLIBC_TUNABLES=*"};
    bool passed = (has_proxies && is_proxy_variable(variable)) ||
                  fnmatch(SANDBOX_STRICT_VARIABLE "=*", variable, 0) == 0;

    for (size_t i = 0; i < DC_LEN(for_libraries); i++)
        passed = passed || fnmatch(for_libraries[i], variable, 0) == 0;
    return passed;
}

/*
 * A terminal sends these signals to both processes. The child blocks them, so that the parent
 * can cancel it cleanly.
 */
static sigset_t get_blocked_signals(void)
{
    sigset_t stops;

    sigemptyset(&stops);
    sigaddset(&stops, SIGINT);
    sigaddset(&stops, SIGTERM);
    return stops;
}

/* Duplicates `fd` above the range of the child's fixed descriptors. */
static int dup_above_fixed_fds(int fd)
{
    return fcntl(fd, F_DUPFD_CLOEXEC, SANDBOX_FDS);
}

/*
 * Passes a copy of the program's descriptor, if its path refers to one. The child cannot use
 * /proc/PID/fd of a parent that is not dumpable. Returns the first descriptor to close.
 */
static int pass_program(const char **program, char path[32], posix_spawn_file_actions_t *files,
                        int *ret_copy)
{
    uint64_t fd;

    if (!dc_starts_with(*program, DC_OWN_DESCRIPTORS) ||
        !dc_parse_u64(*program + strlen(DC_OWN_DESCRIPTORS), &fd))
        return SANDBOX_FDS;
    *ret_copy = dup_above_fixed_fds((int)fd);
    /* If this fails, so does starting the program. */
    const int rc = posix_spawn_file_actions_adddup2(files, *ret_copy, SANDBOX_FD_PROGRAM);

    (void)snprintf(path, 32, DC_OWN_DESCRIPTORS "%d", SANDBOX_FD_PROGRAM);
    *program = path;
    return rc == 0 ? SANDBOX_FD_PROGRAM + 1 : SANDBOX_FDS;
}

/*
 * `fds[i]` becomes the child's descriptor i, and must be at least SANDBOX_FDS. Returns 0 or an
 * errno value.
 */
static int spawn_child(const char *program, const struct sandbox_job *job,
                       const int fds[SANDBOX_FDS], pid_t *ret)
{
    static char name[] = NAME, argument[] = SANDBOX_ARGUMENT,
                idle_argument[] = SANDBOX_ARGUMENT_IDLE;
    char *args[] = {name, job ? argument : idle_argument, NULL},
         *variables[VARIABLES_MAX + 1] = {0};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attr;
    const sigset_t stops = get_blocked_signals();
    dc_autoclose int program_fd = -1;
    char path[32];
    size_t n = 0;
    int rc = 0;

    for (char **v = environ; *v && n < VARIABLES_MAX; v++) {
        if (is_inherited_variable(*v,
                                  !job || dc_source_has_trait(&job->spec.source, DC_TRAIT_WEB)))
            variables[n++] = *v;
    }
    (void)posix_spawnattr_init(&attr);
    (void)posix_spawnattr_setsigmask(&attr, &stops);
    (void)posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSIGMASK);
    (void)posix_spawn_file_actions_init(&files);
    for (int i = 0; rc == 0 && i < SANDBOX_FDS; i++)
        rc = posix_spawn_file_actions_adddup2(&files, fds[i], i);
    if (rc == 0)
        rc = posix_spawn_file_actions_addclosefrom_np(
            &files, pass_program(&program, path, &files, &program_fd));
    if (rc == 0)
        rc = posix_spawn(ret, program, &files, &attr, args, variables);
    (void)posix_spawn_file_actions_destroy(&files);
    (void)posix_spawnattr_destroy(&attr);
    return rc;
}

static bool open_channel(int *ret_parents, int *ret_childs)
{
    int pair[2];

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0)
        return false;
    dc_autoclose int childs = pair[1];
    *ret_parents = pair[0];
    *ret_childs = dup_above_fixed_fds(childs);
    return *ret_childs >= 0;
}

/*
 * Connects stdout and stderr to a pipe, so that the child cannot access the parent's terminal
 * or log file. stdin is the source stream, or else the same pipe.
 */
static bool open_standard_streams(struct sandbox_process *p, int fds[SANDBOX_FDS])
{
    int ends[2];

    if (pipe2(ends, O_CLOEXEC) != 0)
        return false;
    dc_autoclose int childs = ends[1];
    p->output = ends[0];
    fds[STDIN_FILENO] = dup_above_fixed_fds(p->stream >= 0 ? p->stream : childs);
    fds[STDOUT_FILENO] = dup_above_fixed_fds(childs);
    fds[STDERR_FILENO] = dup_above_fixed_fds(childs);
    return fds[STDIN_FILENO] >= 0 && fds[STDOUT_FILENO] >= 0 && fds[STDERR_FILENO] >= 0 &&
           fcntl(p->output, F_SETFL, O_NONBLOCK) == 0;
}

/* Without an io_uring, the output pipe serves as a placeholder. */
static bool pass_ring(int ring, int fds[SANDBOX_FDS])
{
    fds[SANDBOX_FD_RING] = dup_above_fixed_fds(ring >= 0 ? ring : fds[STDERR_FILENO]);
    return fds[SANDBOX_FD_RING] >= 0;
}

static bool open_job(const struct sandbox_job *job, int *ret)
{
    dc_autoclose int fd = job ? sandbox_create_memfd(job->packed.bytes, job->packed.len)
                              : sandbox_create_memfd("", 0);
    *ret = fd >= 0 ? dup_above_fixed_fds(fd) : -1;
    return *ret >= 0;
}

/* Returns false and sets errno on failure. */
static bool open_descriptors(struct sandbox_process *p, const struct sandbox_job *job, int ring,
                             int ret[SANDBOX_FDS])
{
    for (int i = 0; i < SANDBOX_FDS; i++)
        ret[i] = -1;
    return open_standard_streams(p, ret) && pass_ring(ring, ret) &&
           open_channel(&p->requests, &ret[SANDBOX_FD_REQUESTS]) &&
           open_channel(&p->commands, &ret[SANDBOX_FD_COMMANDS]) &&
           open_job(job, &ret[SANDBOX_FD_JOB]);
}

static void close_descriptors(int fds[SANDBOX_FDS])
{
    for (int i = 0; i < SANDBOX_FDS; i++)
        dc_close_at(&fds[i]);
}

void sandbox_process_save_stream(struct sandbox_process *p, const struct sandbox_job *job)
{
    if (!job || !dc_source_has_trait(&job->spec.source, DC_TRAIT_PIPE))
        return;
    p->stream_flags = fcntl(job->spec.source.fd, F_GETFL);
    p->stream = p->stream_flags >= 0 ? job->spec.source.fd : -1;
}

int sandbox_process_start(struct sandbox_process *p, const char *program,
                          const struct sandbox_job *job, int ring, struct dc_err *err)
{
    int fds[SANDBOX_FDS];
    pid_t pid = 0;

    program = program ? program : dc_get_executable_path();
    sandbox_process_save_stream(p, job);
    const int rc =
        open_descriptors(p, job, ring, fds) ? spawn_child(program, job, fds, &pid) : errno;
    close_descriptors(fds);
    if (rc == 0) {
        p->pid = pid;
        return 0;
    }
    const bool lasts =
        rc == ENOENT || rc == ENOEXEC || rc == EACCES || rc == EPERM || rc == ENOSYS;
    return dc_fail(err, lasts ? DC_UNSUPPORTED : DC_INTERNAL, rc,
                   "start %s as a sandboxed process", program);
}

/* --- Forking --- */

/* Wipes the unused stack, where earlier calls may have left parts of the environment. */
__attribute__((noinline)) static void erase_stack(void)
{
    char below[STACK_ERASED];

    explicit_bzero(below, sizeof below);
}

/*
 * Erases the arguments and writes the child's name over them for ps(1). They are contiguous in
 * memory.
 */
static void replace_arguments(char **argv)
{
    size_t room = 0;

    for (char **word = argv; *word; word++) {
        const size_t len = strlen(*word);

        explicit_bzero(*word, len);
        room += len + 1;
    }
    if (room > 0)
        memcpy(argv[0], NAME, DC_MIN(strlen(NAME), room - 1));
}

/*
 * Gives a forked child the same signal mask, descriptors and environment as spawn_child()
 * would.
 */
static void become_child(const int fds[SANDBOX_FDS], char **argv)
{
    const sigset_t stops = get_blocked_signals();

    (void)pthread_sigmask(SIG_SETMASK, &stops, NULL);
    for (int i = 0; i < SANDBOX_FDS; i++) {
        if (dup2(fds[i], i) < 0)
            _exit(EXIT_FAILURE);
    }
    closefrom(SANDBOX_FDS);
    for (char **v = environ; *v; v++) {
        if (!is_inherited_variable(*v, true))
            explicit_bzero(*v, strlen(*v));
    }
    replace_arguments(argv);
    erase_stack();
}

bool sandbox_process_fork(struct sandbox_process *p, int ring, char **argv, void (*run)(void))
{
    int fds[SANDBOX_FDS];

    /* A preloaded library might make system calls that the sandbox denies. */
    if (getenv("LD_PRELOAD"))
        return false;
    const pid_t pid = open_descriptors(p, NULL, ring, fds) ? fork() : -1;
    if (pid == 0) {
        become_child(fds, argv);
        run();
    }
    close_descriptors(fds);
    p->pid = DC_MAX(pid, 0);
    return pid > 0;
}

/* --- Logging the child's output --- */

/* Logs the line as a quoted value, so that the child cannot forge log entries. */
static void log_line(struct sandbox_process *p, const char *id)
{
    p->line[p->line_len] = '\0';
    if (dc_log_threshold() == DC_LOG_DEBUG && strncmp(p->line, "time=", 5) == 0) {
        dc_log(DC_LOG_DEBUG, "confine", "log message from the sandboxed process", {"fill", id},
               {"text", p->line});
    } else if (p->line_len > 0 && p->logged < SANDBOX_LOGGED_MAX) {
        p->logged += DC_MAX(p->line_len, 128u);
        dc_log(DC_LOG_WARN, "confine", "output of the sandboxed process", {"fill", id},
               {"text", p->line});
    }
    p->line_len = 0;
}

ssize_t sandbox_process_log(struct sandbox_process *p, const char *id)
{
    char part[4096];
    const ssize_t got = read(p->output, part, sizeof part);

    for (ssize_t i = 0; i < got; i++) {
        if (part[i] != '\n')
            p->line[p->line_len++] = part[i];
        if (part[i] == '\n' || p->line_len == sizeof p->line - 1)
            log_line(p, id);
    }
    if (got == 0)
        log_line(p, id);
    return got;
}

/* --- Termination --- */

/*
 * In /proc/PID/stat, the state follows the name, which is in parentheses and at most 15 bytes
 * long. See proc(5).
 */
bool sandbox_process_is_blocked(const struct sandbox_process *p)
{
    char text[64];

    (void)snprintf(text, sizeof text, "/proc/%d/stat", (int)p->pid);
    dc_autoclose int fd = open(text, O_RDONLY | O_CLOEXEC);
    const ssize_t len = fd >= 0 ? read(fd, text, sizeof text) : -1;
    const char *name_end = len > 2 ? memrchr(text, ')', (size_t)len - 2) : NULL;
    return name_end && (name_end[2] == 'D' || name_end[2] == 'T' || name_end[2] == 't');
}

/*
 * Calls waitpid() before kill(): if SIGCHLD is ignored, the kernel reaps the child and may
 * reuse its PID.
 */
bool sandbox_process_reap(struct sandbox_process *p, bool waits)
{
    pid_t got = p->pid > 0 ? waitpid(p->pid, &p->status, WNOHANG) : -1;

    if (got == 0) {
        (void)kill(p->pid, SIGKILL);
        do
            got = waitpid(p->pid, &p->status, waits ? 0 : WNOHANG);
        while (got < 0 && errno == EINTR);
    }
    if (got != 0)
        p->pid = 0;
    return got != 0;
}

bool sandbox_process_was_killed(const struct sandbox_process *p)
{
    return WIFSIGNALED(p->status) && WTERMSIG(p->status) == SIGKILL;
}

void sandbox_process_explain_exit(const struct sandbox_process *p, const char *input,
                                  struct dc_err *err)
{
    if (!WIFSIGNALED(p->status))
        (void)dc_fail(
            err, DC_INTERNAL, 0,
            "the process that parses %s exited with code %d and no result; see the log", input,
            WEXITSTATUS(p->status));
    else if (sandbox_process_was_killed(p))
        (void)dc_fail(err, DC_INTERNAL, 0,
                      "the process that parses %s was killed, perhaps for lack of memory",
                      input);
    else
        (void)dc_fail(err, DC_INTERNAL, 0,
                      "the process that parses %s crashed (%s); %s may be damaged or malicious",
                      input, strsignal(WTERMSIG(p->status)), input);
}

void sandbox_process_done(struct sandbox_process *p)
{
    (void)sandbox_process_reap(p, true);
    if (p->stream >= 0) /* A killed child may have left the stream non-blocking. */
        (void)fcntl(p->stream, F_SETFL, p->stream_flags);
    dc_close_at(&p->requests);
    dc_close_at(&p->commands);
    dc_close_at(&p->output);
    *p = SANDBOX_NO_PROCESS;
}
