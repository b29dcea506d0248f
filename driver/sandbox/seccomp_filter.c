// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/seccomp_filter.c - the seccomp filter of the sandboxed child.
 *
 * No allowed call opens anything outside the process, except in jobs that work on a directory.
 * Other calls fail with EPERM instead of killing the process, because a newer library may try
 * optional ones.
 *
 * An ignored EPERM can hide a bug. If SANDBOX_STRICT_VARIABLE is set, any denied call that is
 * not in `harmless` therefore terminates the process.
 */
#include "sandbox/drop_privileges.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <linux/fiemap.h>
#include <linux/filter.h>
#include <linux/fs.h>
#include <linux/io_uring.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include "base/num.h"
#include "location/source_kinds.h"
#include "sandbox/messages.h"
#include "source/source.h"

#if defined(__x86_64__)
#define ARCHITECTURE AUDIT_ARCH_X86_64
#elif defined(__aarch64__) && defined(__AARCH64EL__)
#define ARCHITECTURE AUDIT_ARCH_AARCH64
#endif

#ifdef ARCHITECTURE

/*
 * Older architectures have legacy system calls that their C libraries use instead of ppoll(2),
 * epoll_pwait(2) and fchmodat(2).
 */
#ifdef SYS_poll
#define OLD_OR(old, call) old
#define AND_OLD(old)      , old
#else
#define OLD_OR(old, call) call
#define AND_OLD(old)
#endif

/* --- Calls allowed with any arguments, most frequent first --- */

static const unsigned common_syscalls[] = {
    /* I/O on descriptors that are already open. */
    SYS_read, SYS_write, SYS_pread64, SYS_recvmsg, SYS_lseek, SYS_close, SYS_fstat,
    /* Memory, locks and time. Without mremap(2), realloc() copies. */
    SYS_futex, SYS_brk, SYS_munmap, SYS_clock_gettime,
    /* Exiting and aborting. glibc prints fatal errors with writev(2). */
    SYS_exit_group, SYS_writev, SYS_getpid, SYS_gettid, SYS_rt_sigprocmask,
    SYS_restart_syscall};

/* Needed by threads, and to read ahead. */
static const unsigned thread_syscalls[] = {SYS_fadvise64, SYS_sched_getaffinity, SYS_rseq,
                                           SYS_exit};

/* Needed by the engine's event loop and libraries. */
static const unsigned engine_syscalls[] = {OLD_OR(SYS_epoll_wait, SYS_epoll_pwait),
                                           SYS_epoll_ctl,
                                           SYS_eventfd2,
                                           SYS_getrandom,
                                           SYS_geteuid,
                                           SYS_uname};

/* Needed to write the target and spill files. Probes have neither. */
static const unsigned fill_syscalls[] = {SYS_pwrite64,  SYS_fsync,     SYS_fdatasync,
                                         SYS_ftruncate, SYS_fallocate, SYS_fstatfs};

/* Needed by a task that keeps the table of a remote volume's files in a spill file. */
static const unsigned spill_syscalls[] = {SYS_pwrite64, SYS_fstatfs};

/* Needed by libcurl and libnbd to use the sockets that the parent has connected. */
static const unsigned network_syscalls[] = {SYS_recvfrom,    OLD_OR(SYS_poll, SYS_ppoll),
                                            SYS_shutdown,    SYS_getsockname,
                                            SYS_getpeername, SYS_pipe2,
                                            SYS_gettimeofday};

/* Needed to read a directory. chroot and Landlock restrict the paths. */
static const unsigned directory_read_syscalls[] = {SYS_newfstatat, SYS_statx,   SYS_getdents64,
                                                   SYS_readlinkat, SYS_fstatfs, SYS_flistxattr,
                                                   SYS_fgetxattr};

/*
 * fchmodat2(2) must be allowed, because C libraries that try it fall back only on ENOSYS. Its
 * number is the same on all architectures.
 */
#define CALL_FCHMODAT2 452

static const unsigned directory_write_syscalls[] = {
    SYS_openat,         SYS_openat2,
    SYS_fchdir,         SYS_mkdirat,
    SYS_mknodat,        SYS_symlinkat,
    SYS_linkat,         SYS_unlinkat,
    SYS_renameat,       SYS_renameat2,
    SYS_fchown,         SYS_fchownat,
    SYS_fchmod,         SYS_fchmodat AND_OLD(SYS_chmod),
    CALL_FCHMODAT2,     SYS_utimensat,
    SYS_fsetxattr,      SYS_lsetxattr,
    SYS_flock,          SYS_syncfs,
    SYS_lremovexattr,   SYS_fremovexattr,
    SYS_sync_file_range};

/* Sanitizer runtimes need additional system calls. */
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define IS_SANITIZED true
#else
#define IS_SANITIZED false
#endif
static const unsigned sanitizer_syscalls[] = {
    SYS_sigaltstack,  SYS_sched_yield,  SYS_nanosleep,       SYS_clock_nanosleep,
    SYS_rt_sigaction, SYS_rt_sigreturn, SYS_set_robust_list, SYS_pipe2,
    SYS_gettimeofday, SYS_getrandom,    SYS_madvise};

/* Calls that are denied in normal operation, and whose callers cope with that. */
static const unsigned harmless[] = {
    SYS_openat,          /* glibc's CPU count and jansson's hash seed both have fallbacks. */
    SYS_socket,          /* libcurl's IPv6 test. The parent resolves both families anyway. */
    SYS_mremap,          /* realloc() falls back to copying. */
    SYS_rt_sigaction,    /* No thread is ever cancelled, and SIGPIPE is already ignored. */
    SYS_set_robust_list, /* Robust mutexes are not used. */
    SYS_sysinfo,         /* qsort() checks the available memory. */
    SYS_openat2,         /* See `rules_of_reading`. */
};

/* --- Calls allowed only with certain arguments --- */

/*
 * Matches if the low 32 bits of the argument, ANDed with `mask`, equal `value`. A zero mask
 * matches anything. The kernel ignores the high bits of these arguments.
 */
struct condition {
    unsigned argument, mask, value;
};

#define IS(argument, value)         \
    {                               \
        argument, UINT32_MAX, value \
    }
#define HAS(argument, bits)  \
    {                        \
        argument, bits, bits \
    }
#define LACKS(argument, bits) \
    {                         \
        argument, bits, 0     \
    }

/* A call is allowed if both conditions of any of its rules match. */
struct rule {
    unsigned call;
    struct condition when[2];
};

#define THREAD (CLONE_THREAD | CLONE_VM | CLONE_FILES | CLONE_FS | CLONE_SIGHAND)

static const struct rule rules_of_all[] = {
    /* TCP Fast Open could reconnect a failed socket to an arbitrary address. */
    {SYS_sendto, {LACKS(3, MSG_FASTOPEN)}},
    {SYS_mmap, {LACKS(2, PROT_EXEC)}},
    {SYS_madvise, {IS(2, MADV_DONTNEED)}},
    {SYS_madvise, {IS(2, MADV_HUGEPAGE)}},
    /* glibc implements fstat() this way. seccomp cannot check that the path is empty. */
    {SYS_newfstatat, {HAS(3, AT_EMPTY_PATH)}},
    /* No fcntl(2) commands that affect locks or send signals. */
    {SYS_fcntl, {IS(1, F_GETFL)}},
    {SYS_fcntl, {IS(1, F_SETFL), LACKS(2, O_ASYNC)}},
    {SYS_fcntl, {IS(1, F_GETFD)}},
    {SYS_fcntl, {IS(1, F_SETFD)}},
    {SYS_fcntl, {IS(1, F_DUPFD_CLOEXEC)}},
    /* Threads and their stacks. */
    {SYS_clone, {HAS(0, THREAD)}},
    {SYS_mprotect, {LACKS(2, PROT_EXEC)}},
};

static const struct rule rules_of_engine[] = {
    {SYS_ioctl, {IS(1, (unsigned)BLKGETSIZE64)}},
};

static const struct rule rules_of_fills[] = {
    {SYS_statx, {HAS(2, AT_EMPTY_PATH)}},
};

static const struct rule rules_of_ring[] = {
    {.call = SYS_io_uring_enter},
    {SYS_io_uring_register, {IS(1, IORING_REGISTER_BUFFERS)}},
    {SYS_io_uring_register, {IS(1, IORING_UNREGISTER_BUFFERS)}},
};

static const struct rule rules_of_network[] = {
    /* Only stream sockets: a datagram socket could send to any named socket. */
    {SYS_socketpair,
     {IS(0, AF_UNIX), {1, ~(unsigned)(SOCK_CLOEXEC | SOCK_NONBLOCK), SOCK_STREAM}}},
    {SYS_getsockopt, {IS(1, SOL_SOCKET), IS(2, SO_ERROR)}},
    {SYS_setsockopt, {IS(1, SOL_SOCKET), IS(2, SO_KEEPALIVE)}},
    {SYS_setsockopt, {IS(1, SOL_SOCKET), IS(2, SO_RCVTIMEO)}},
    {SYS_setsockopt, {IS(1, SOL_SOCKET), IS(2, SO_SNDTIMEO)}},
    {SYS_setsockopt, {IS(1, IPPROTO_TCP), IS(2, TCP_NODELAY)}},
    {SYS_setsockopt, {IS(1, IPPROTO_TCP), IS(2, TCP_KEEPIDLE)}},
    {SYS_setsockopt, {IS(1, IPPROTO_TCP), IS(2, TCP_KEEPINTVL)}},
    {SYS_setsockopt, {IS(1, IPPROTO_TCP), IS(2, TCP_KEEPCNT)}},
};

/*
 * openat2(2) is denied because seccomp cannot inspect its flags. safe_paths.h has a
 * fallback.
 */
static const struct rule rules_of_reading[] = {
    {SYS_openat, {LACKS(2, O_ACCMODE | O_CREAT | O_TRUNC)}},
    {SYS_ioctl, {IS(1, (unsigned)FS_IOC_FIEMAP)}},
    {.call = SYS_preadv2},
    /* Only the spill files from the parent are open for writing. */
    {.call = SYS_pwrite64},
};

static const struct rule rules_of_sanitizers[] = {
    {SYS_prlimit64, {IS(0, 0)}},
};

/* --- The filter --- */

enum { RULE_STEPS = 9, STEPS = 576 };

struct filter {
    struct sock_filter step[STEPS];
    unsigned short n;
};

static void add_step(struct filter *f, unsigned short code, unsigned value, unsigned char skip)
{
    assert(f->n < STEPS);
    f->step[f->n++] = (struct sock_filter){.code = code, .jf = skip, .k = value};
}

static void add_load(struct filter *f, size_t at)
{
    add_step(f, BPF_LD | BPF_W | BPF_ABS, (unsigned)at, 0);
}

/* Skips `skip` instructions unless the accumulator equals `value`. */
static void add_test(struct filter *f, unsigned value, unsigned char skip)
{
    add_step(f, BPF_JMP | BPF_JEQ | BPF_K, value, skip);
}

static void add_return_step(struct filter *f, unsigned result)
{
    add_step(f, BPF_RET | BPF_K, result, 0);
}

static void add_rule(struct filter *f, const struct rule *r)
{
    add_load(f, offsetof(struct seccomp_data, nr));
    add_test(f, r->call, RULE_STEPS - 2);
    for (size_t i = 0; i < DC_LEN(r->when); i++) {
        add_load(f, offsetof(struct seccomp_data, args) + r->when[i].argument * sizeof(__u64));
        add_step(f, BPF_ALU | BPF_AND | BPF_K, r->when[i].mask, 0);
        add_test(f, r->when[i].value, i == 0 ? 4 : 1);
    }
    add_return_step(f, SECCOMP_RET_ALLOW);
}

static void add_calls(struct filter *f, const unsigned *calls, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        add_test(f, calls[i], 1);
        add_return_step(f, SECCOMP_RET_ALLOW);
    }
}

static void add_rules(struct filter *f, const struct rule *rules, size_t n)
{
    for (size_t i = 0; i < n; i++)
        add_rule(f, &rules[i]);
}

static void report_refusal(int signal, siginfo_t *info, void *context)
{
    char text[64];
    const int len = snprintf(text, sizeof text, "the seccomp filter denied system call %d\n",
                             info->si_syscall);

    (void)context;
    (void)!write(STDERR_FILENO, text, (size_t)len);
    _exit(128 + signal);
}

static void add_refusals(struct filter *f)
{
    const struct sigaction reports = {.sa_sigaction = report_refusal, .sa_flags = SA_SIGINFO};
    const char *strict = getenv(SANDBOX_STRICT_VARIABLE);

    if (!strict || !strict[0] || sigaction(SIGSYS, &reports, NULL) != 0) {
        add_return_step(f, SECCOMP_RET_ERRNO | EPERM);
        return;
    }
    add_load(f, offsetof(struct seccomp_data, nr));
    for (size_t i = 0; i < DC_LEN(harmless); i++) {
        add_test(f, harmless[i], 1);
        add_return_step(f, SECCOMP_RET_ERRNO | EPERM);
    }
    add_return_step(f, SECCOMP_RET_TRAP);
}

bool sandbox_filter_syscalls(const struct sandbox_job *job)
{
    const bool reads_tree = job->kind == SANDBOX_READ_TREE;
    const bool fills = job->kind == SANDBOX_FILL;
    const bool has_network = dc_source_has_trait(&job->spec.source, DC_TRAIT_NETWORK);
    const struct rule own_abort = {SYS_tgkill, {IS(0, (unsigned)getpid()), IS(2, SIGABRT)}};
    struct filter f = {0};

    add_load(&f, offsetof(struct seccomp_data, arch));
    f.step[f.n++] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCHITECTURE, 1, 0);
    add_return_step(&f, SECCOMP_RET_KILL_PROCESS);
    add_load(&f, offsetof(struct seccomp_data, nr));
    add_calls(&f, network_syscalls, has_network ? DC_LEN(network_syscalls) : 0);
    add_calls(&f, common_syscalls, DC_LEN(common_syscalls));
    add_calls(&f, sanitizer_syscalls, IS_SANITIZED ? DC_LEN(sanitizer_syscalls) : 0);
    add_calls(&f, thread_syscalls, DC_LEN(thread_syscalls));
    add_calls(&f, engine_syscalls, reads_tree ? 0 : DC_LEN(engine_syscalls));
    add_calls(&f, fill_syscalls, fills ? DC_LEN(fill_syscalls) : 0);
    add_calls(&f, spill_syscalls, job->has_channel ? DC_LEN(spill_syscalls) : 0);
    add_calls(&f, directory_read_syscalls,
              sandbox_job_opens_files(job) ? DC_LEN(directory_read_syscalls) : 0);
    add_calls(&f, directory_write_syscalls,
              sandbox_job_has_directory(job) ? DC_LEN(directory_write_syscalls) : 0);
    /*
     * seccomp cannot inspect the flags of clone3(2). ENOSYS makes glibc fall back to clone(2).
     */
    add_test(&f, SYS_clone3, 1);
    add_return_step(&f, SECCOMP_RET_ERRNO | ENOSYS);
    add_rules(&f, rules_of_ring, sandbox_job_has_ring(job) ? DC_LEN(rules_of_ring) : 0);
    add_rules(&f, rules_of_all, DC_LEN(rules_of_all));
    add_rules(&f, rules_of_engine, reads_tree ? 0 : DC_LEN(rules_of_engine));
    add_rules(&f, rules_of_fills, fills ? DC_LEN(rules_of_fills) : 0);
    add_rules(&f, rules_of_network, has_network ? DC_LEN(rules_of_network) : 0);
    add_rules(&f, rules_of_reading,
              sandbox_job_reads_files(job) ? DC_LEN(rules_of_reading) : 0);
    add_rules(&f, rules_of_sanitizers, IS_SANITIZED ? DC_LEN(rules_of_sanitizers) : 0);
    add_rule(&f, &own_abort);
    add_refusals(&f);

    const struct sock_fprog program = {.len = f.n, .filter = f.step};
    return syscall(SYS_seccomp, (long)SECCOMP_SET_MODE_FILTER, (long)SECCOMP_FILTER_FLAG_TSYNC,
                   &program) == 0;
}

#else

bool sandbox_filter_syscalls(const struct sandbox_job *job)
{
    (void)job;
    return false;
}

#endif
