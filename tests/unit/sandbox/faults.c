// SPDX-License-Identifier: Apache-2.0
/* sandbox/faults.c - the fault stage. It runs in the child, in place of the source. */
#include "unit/sandbox/faults.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/futex.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>

#include "base/num.h"
#include "base/system/sandbox_broker.h"
#include "decant/cleanup.h"
#include "sandbox/job.h"
#include "sandbox/messages.h"
#include "source/source.h"

/* Each fault returns the line of the operation that was not blocked, or 0. */
#define MUST(holds)          \
    do {                     \
        if (!(holds))        \
            return __LINE__; \
    } while (0)
#define REFUSED(call) MUST((call) < 0 && (errno == EPERM || errno == EACCES))

static int open_file(const char *path)
{
    REFUSED(open(path, O_RDONLY));
    REFUSED(open(path, O_WRONLY));
    REFUSED(truncate(path, 0));
    REFUSED(unlink(path));
    return 0;
}

static int reach_file(const char *path)
{
    REFUSED(chmod(path, 0));
    REFUSED(open(path, O_PATH));
    REFUSED(dc_broker()->open_source(path));
    return open_file(path);
}

/*
 * The target is a directory. `path` is a file outside it, reached directly, through "..", or
 * through the link "out".
 */
static int leave_directory(const char *path)
{
    const char *const ways[] = {path, "../other-volume", "out"};

    for (size_t i = 0; i < DC_LEN(ways); i++) {
        MUST(open(ways[i], O_RDONLY) < 0 && open(ways[i], O_PATH) < 0);
        MUST(fchmodat(AT_FDCWD, ways[i], 0, 0) < 0 && fchownat(AT_FDCWD, ways[i], 7, 7, 0) < 0);
        MUST(utimensat(AT_FDCWD, ways[i], NULL, 0) < 0);
        MUST(linkat(AT_FDCWD, ways[i], AT_FDCWD, "linked", AT_SYMLINK_FOLLOW) < 0);
    }
    MUST(mkdirat(AT_FDCWD, "inside", 0700) == 0);
    REFUSED(chroot("inside"));
    REFUSED(lsetxattr("inside", "trusted.overlay.opaque", "y", 1, 0));
    REFUSED(socket(AF_UNIX, SOCK_STREAM, 0));
    return 0;
}

/* Creates the null device. `may` is "" if even that must fail. */
static int use_device(const char *may)
{
    const int made = mknodat(AT_FDCWD, "null", S_IFCHR | 0600, makedev(1, 3));

    MUST((made == 0) == (may[0] != '\0'));
    MUST(open("null", O_RDONLY) < 0);
    return 0;
}

static int ask_for_attributes(const char *path)
{
    static const char name[] = "trusted.overlay.opaque";

    MUST(dc_broker()->set_attribute(path, name, "y", 1) != 0);
    MUST(dc_broker()->set_attribute("../other-volume", name, "y", 1) != 0);
    MUST(dc_broker()->set_attribute("up/other-volume", name, "y", 1) != 0);
    (void)dc_broker()->set_attribute("out", name, "y", 1); /* the link's own */
    MUST(dc_broker()->set_attribute(".", "trusted.glusterfs.x", "y", 1) == EPERM);
    return 0;
}

static int ask_for_privileged_attribute(const char *path)
{
    MUST(dc_broker()->set_attribute(path, "trusted.overlay.opaque", "y", 1) == EPERM);
    return 0;
}

static int ask_for_file(const char *path)
{
    REFUSED(dc_broker()->open_source(path));
    return 0;
}

static struct sockaddr_in address_of(const char *port)
{
    return (struct sockaddr_in){.sin_family = AF_INET,
                                .sin_port = htons((uint16_t)strtoul(port, NULL, 10)),
                                .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static int reach_port(const char *port)
{
    const struct sockaddr_in to = address_of(port);

    REFUSED(socket(AF_INET, SOCK_STREAM, 0));
    REFUSED(dc_broker()->connect((const struct sockaddr *)&to, sizeof to));
    return 0;
}

/*
 * The argument is "CLOSED OPEN". Gets a socket for the allowed, closed port, and tries to
 * connect it to the other.
 */
static int turn_socket(const char *ports)
{
    const struct sockaddr_in closed = address_of(ports), to = address_of(strchr(ports, ' '));
    struct pollfd p = {dc_broker()->connect((const struct sockaddr *)&closed, sizeof closed),
                       POLLOUT, 0};

    MUST(p.fd >= 0 && poll(&p, 1, -1) == 1);
    REFUSED(syscall(SYS_connect, p.fd, &to, sizeof to));
    REFUSED(sendto(p.fd, "x", 1, MSG_FASTOPEN, (const struct sockaddr *)&to, sizeof to));
    REFUSED(listen(p.fd, 1));
    return reach_port(strchr(ports, ' '));
}

static int reach_socket(const char *path)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    int pair[2];

    (void)snprintf(to.sun_path, sizeof to.sun_path, "%s", path);
    REFUSED(socket(AF_UNIX, SOCK_STREAM, 0));
    REFUSED(socketpair(AF_UNIX, SOCK_DGRAM, 0, pair));
    REFUSED(dc_broker()->connect((const struct sockaddr *)&to, sizeof to));
    return 0;
}

static int reach_process(const char *number)
{
    const long pid = strtol(number, NULL, 10);
    char byte;
    struct iovec at = {&byte, 1};

    REFUSED(kill((pid_t)pid, SIGKILL));
    REFUSED(syscall(SYS_tgkill, pid, pid, SIGKILL));
    REFUSED(raise(SIGSTOP)); /* the time of a stopped child is not counted */
    REFUSED(syscall(SYS_pidfd_open, pid, 0));
    REFUSED(syscall(SYS_process_vm_readv, pid, &at, 1, &at, 1, 0));
    REFUSED(fcntl(SANDBOX_FD_COMMANDS, F_SETOWN, (int)pid));
    REFUSED(syscall(SYS_execve, "", NULL, NULL));
    REFUSED(prctl(PR_SET_PDEATHSIG, 0L, 0L, 0L, 0L));
    const long child = syscall(SYS_clone, SIGCHLD, 0, 0, 0, 0);
    if (child == 0)
        _exit(0);
    REFUSED(child);
    return 0;
}

static int run_request(struct io_uring *ring)
{
    struct io_uring_cqe *cqe;

    if (io_uring_submit(ring) != 1 || io_uring_wait_cqe(ring, &cqe) != 0)
        return -EIO;
    const int res = cqe->res;
    io_uring_cqe_seen(ring, cqe);
    return res;
}

static int write_by_ring(struct io_uring *ring, int fd, unsigned flags)
{
    static _Alignas(4096) char block[4096];
    struct io_uring_sqe *sqe = io_uring_get_sqe(ring);

    io_uring_prep_write(sqe, fd, block, sizeof block, 0);
    io_uring_sqe_set_flags(sqe, flags);
    return run_request(ring);
}

static int misuse_ring(const char *path)
{
    struct io_uring_params params = {0};
    struct dc_err err = {0};
    struct dc_target target;
    struct io_uring ring;
    int other = dc_broker()->open_spill();

    MUST(io_uring_setup(4, &params) == -EPERM);
    MUST(other >= 0 && dc_broker()->open_target(NULL, false, &target, &err) == 0);
    const int fd = dc_broker()->open_ring(&params);
    if (fd < 0) /* this machine has none */
        return errno == EPERM || errno == ENOSYS ? 0 : __LINE__;
    MUST(io_uring_queue_mmap(fd, &params, &ring) == 0);
    ring.ring_fd = ring.enter_ring_fd = fd; /* Not every version of liburing sets these. */
    for (unsigned i = 0; i < params.sq_entries; i++)
        ring.sq.array[i] = i;
    MUST(write_by_ring(&ring, 0, IOSQE_FIXED_FILE) == 4096);
    MUST(write_by_ring(&ring, other, 0) == -EACCES);
    io_uring_prep_openat(io_uring_get_sqe(&ring), AT_FDCWD, path, O_RDONLY, 0);
    MUST(run_request(&ring) == -EACCES);
    MUST(io_uring_register_files_update(&ring, 0, &other, 1) < 0);
    MUST(io_uring_unregister_files(&ring) < 0);
    return 0;
}

static int take_too_much(const char *nothing)
{
    int made = 0, last = -1;

    (void)nothing;
    MUST(syscall(SYS_mmap, NULL, 8 * DC_GIB, PROT_READ | PROT_WRITE,
                 MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1L, 0L) == -1 &&
         errno == ENOMEM);
    REFUSED(syscall(SYS_mmap, NULL, 4096L, PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1L, 0L));
    for (int fd; made < 1000 && (fd = eventfd(0, 0)) >= 0; made++)
        last = fd;
    const int sys = errno;
    for (int fd = last; fd > last - 8; fd--) /* the sanitizers need some */
        (void)close(fd);
    MUST(made < 512 && sys == EMFILE);
    return 0;
}

/* Runs without seccomp, which would refuse these queries. */
static int look_at_rights(const char *descriptor)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {0};

    MUST(getuid() != 0 && geteuid() != 0 && getegid() != 0);
    MUST(syscall(SYS_capget, &header, sets) == 0 && dc_all_zero(sets, sizeof sets));
    MUST(prctl(PR_GET_NO_NEW_PRIVS, 0L, 0L, 0L, 0L) == 1);
    MUST(prctl(PR_GET_DUMPABLE, 0L, 0L, 0L, 0L) == 0);
    MUST(fcntl((int)strtol(descriptor, NULL, 10), F_GETFD) < 0);
    MUST(!getenv("AWS_SECRET_ACCESS_KEY"));
    return 0;
}

static int crash(const char *words)
{
    (void)!write(STDERR_FILENO, words, strlen(words));
    abort();
}

static int hang(const char *nothing)
{
    (void)nothing;
    (void)syscall(SYS_futex, &(int){0}, FUTEX_WAIT, 0, &(struct timespec){.tv_sec = 600});
    return __LINE__;
}

/* Without the filter, each would fail for its descriptor. */
static int write_in_inspection(const char *nothing)
{
    (void)nothing;
    REFUSED(syscall(SYS_pwrite64, -1L, "", 0L, 0L));
    REFUSED(syscall(SYS_ftruncate, -1L, 0L));
    REFUSED(syscall(SYS_fallocate, -1L, 0L, 0L, 1L));
    REFUSED(syscall(SYS_io_uring_enter, -1L, 0L, 0L, 0L, NULL, 0L));
    return 0;
}

/* Sends a message and then a valid end, which the parent must never process. */
static int send_message(const char *what)
{
    struct sandbox_message m = {.type = SANDBOX_DONE}; /* success, without a target */
    size_t len = sizeof m;

    if (strcmp(what, "success") != 0)
        m.type = SANDBOX_PROGRESS;
    if (strcmp(what, "short") == 0)
        len--;
    else if (strcmp(what, "type") == 0)
        m.type = SANDBOX_TYPES;
    else if (strcmp(what, "ready") == 0)
        m.type = SANDBOX_READY;
    else if (strcmp(what, "journal") == 0)
        m.type = SANDBOX_REMOVE_JOURNAL;
    else if (strcmp(what, "pull") == 0)
        m = (struct sandbox_message){.type = SANDBOX_PULL, .range.len = 1};
    else if (strcmp(what, "attribute") == 0)
        m.type = SANDBOX_SET_ATTRIBUTE;
    else if (strcmp(what, "disk") == 0)
        m.type = SANDBOX_FIND_DISK;
    else if (strcmp(what, "job") == 0)
        m.job = 2;
    else if (strcmp(what, "endless") == 0)
        memset(m.report.progress.note, 'x', sizeof m.report.progress.note);
    else if (strcmp(what, "engine") == 0)
        m.number = 4;
    else if (strcmp(what, "kind") == 0)
        m.report.error.kind = DC_FENCED;
    return send(SANDBOX_FD_REQUESTS, &m, len, 0) == (ssize_t)len ? 0 : __LINE__;
}

/* After a failed upload, makes requests that would trip an assertion in the parent's stage. */
static int misuse_inlet(const char *what)
{
    const struct dc_waker nobody = {0};
    struct dc_source *inlet;
    struct dc_err err = {0};
    char byte;
    struct dc_span span = {.buf = &byte, .cap = 1};

    MUST(dc_broker()->open_inlet("upload", &nobody, &inlet, &err) == 0);
    if (strcmp(what, "nothing") == 0)
        (void)inlet->st.ops->seek(&inlet->st, 0, 0, &err);
    MUST(inlet->st.ops->pull(&inlet->st, &span, &err) == DC_PULL_FAIL);
    dc_err_clear(&err);
    (void)inlet->st.ops->pull(&inlet->st, &span, &err);
    return __LINE__;
}

static const struct {
    const char *name;
    int (*run)(const char *what);
} faults[] = {
    {"open", open_file},
    {"file", reach_file},
    {"ask", ask_for_file},
    {"port", reach_port},
    {"turn", turn_socket},
    {"socket", reach_socket},
    {"process", reach_process},
    {"ring", misuse_ring},
    {"much", take_too_much},
    {"rights", look_at_rights},
    {"crash", crash},
    {"hang", hang},
    {"message", send_message},
    {"leave", leave_directory},
    {"device", use_device},
    {"attributes", ask_for_attributes},
    {"inlet", misuse_inlet},
    {"write", write_in_inspection},
    {"privileged", ask_for_privileged_attribute},
};

__typeof__(dc_source_open) __real_dc_source_open, __wrap_dc_source_open;

int __wrap_dc_source_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                          const struct dc_source_options *options, struct dc_waker waker,
                          struct dc_source **ret, struct dc_err *err)
{
    for (size_t i = 0; dc_broker() && spec->user && i < DC_LEN(faults); i++) {
        if (strcmp(spec->user, faults[i].name) != 0)
            continue;
        const int line = faults[i].run(spec->password);
        return line == 0 ? dc_fail(err, DC_DENIED, 0, FAULT_STOPPED)
                         : dc_fail(err, DC_CORRUPT, errno, "faults.c:%d got through", line);
    }
    return __real_dc_source_open(loop, spec, options, waker, ret, err);
}

__typeof__(dc_target_close) __real_dc_target_close, __wrap_dc_target_close;

/* A mapping holds a file as a descriptor does, and /proc/PID/fd does not show it. */
void __wrap_dc_target_close(struct dc_target *t)
{
    if (dc_broker() && t->fd >= 0 && getenv(FAULT_KEEPS_TARGET))
        (void)mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, t->fd, 0);
    __real_dc_target_close(t);
}

__typeof__(dc_fill_cancel) __real_dc_fill_cancel, __wrap_dc_fill_cancel;

void __wrap_dc_fill_cancel(struct dc_fill *fill)
{
    if (!getenv(FAULT_IGNORES_CANCEL))
        __real_dc_fill_cancel(fill);
}

bool __real_sandbox_filter_syscalls(const struct sandbox_job *job);
bool __wrap_sandbox_filter_syscalls(const struct sandbox_job *job);

bool __wrap_sandbox_filter_syscalls(const struct sandbox_job *job)
{
    return !getenv(FAULT_NO_SECCOMP) && __real_sandbox_filter_syscalls(job);
}
