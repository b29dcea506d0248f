// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/drop_privileges.c - applies resource limits, chroot, a user change, capability
 * dropping, Landlock and seccomp, as far as the host allows.
 */
#include "sandbox/drop_privileges.h"

#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <linux/landlock.h>
#include <malloc.h>
#include <pthread.h>
#include <signal.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include "base/num.h"
#include "base/program/startup.h"
#include "base/system/cgroup.h"
#include "sandbox/messages.h"
#include "sandbox/sandbox.h"

/* --- Limits --- */

#define BUFFERS_DEFAULT (200 * DC_MIB) /* 64 MiB, plus 136 MiB for xz -9. See decant/fill.h. */
#define BUFFERS_MAX     (1024 * DC_GIB)
/* Address space for stacks and heaps, mostly untouched. */
#define SPACE_OVERHEAD (640 * DC_MIB)
/* Extra address space per fill that shares the download. */
#define SPACE_FOLLOWER  (16 * DC_MIB)
#define SPACE_SANITIZER (4 * DC_GIB)
#define STACK_BYTES     (2 * DC_MIB)

enum {
    DESCRIPTORS = 512, /* Enough for 32 connections or 64 fills. */
    HEAPS = 2,         /* glibc reserves 64 MiB of address space per malloc arena. */
    NOBODY = 65534,
};

/* Returns the process's virtual memory size in bytes, or 0 if unknown. See proc(5). */
static uint64_t read_address_space(void)
{
    dc_autoclose int fd = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
    char text[32] = "";

    if (fd < 0 || read(fd, text, sizeof text - 1) <= 0)
        return 0;
    return strtoull(text, NULL, 10) * (uint64_t)getpagesize();
}

static bool lower_limit(int resource, uint64_t most)
{
    struct rlimit limit;

    if (getrlimit(resource, &limit) != 0)
        return false;
    limit.rlim_cur = limit.rlim_max = DC_MIN(limit.rlim_cur, most);
    return setrlimit(resource, &limit) == 0;
}

/*
 * Fixes the stack size and arena count. Otherwise, address space use depends on `ulimit -s` and
 * the number of CPUs.
 */
static void limit_stacks_and_arenas(void)
{
    pthread_attr_t attr;

    (void)mallopt(M_ARENA_MAX, HEAPS);
    (void)pthread_attr_init(&attr);
    (void)pthread_attr_setstacksize(&attr, STACK_BYTES);
    (void)pthread_setattr_default_np(&attr);
    (void)pthread_attr_destroy(&attr);
}

/* Limits memory with RLIMIT_AS, because RLIMIT_DATA does not count shared mappings. */
static bool set_limits(const struct sandbox_job *job)
{
    const struct dc_fill_spec *spec = &job->spec;
    const uint64_t used = read_address_space();
    /* Only a sanitizer's shadow memory is this large. */
    const bool sanitized = used > 1024 * DC_GIB;
    const uint64_t buffers = DC_MIN(DC_MAX(spec->memory_bytes, BUFFERS_DEFAULT), BUFFERS_MAX);
    const uint64_t more = 2 * buffers + SPACE_OVERHEAD + (sanitized ? SPACE_SANITIZER : 0) +
                          (job->shares_download ? SPACE_FOLLOWER * SANDBOX_JOBS_MAX : 0);

    limit_stacks_and_arenas();
    /* The OOM killer is to choose this process before its parent. That needs no privileges. */
    sandbox_write_proc_file("/proc/self/oom_score_adj", "1000");
    /* Read the cgroup's limits while /sys is still accessible. */
    (void)dc_count_processors();
    (void)dc_get_memory_limit();
    return lower_limit(RLIMIT_NOFILE, DESCRIPTORS) && used > 0 &&
           lower_limit(RLIMIT_AS, used + more);
}

/* --- User and capabilities --- */

static bool set_capabilities(uint32_t kept)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {
        {.effective = kept, .permitted = kept}};

    return syscall(SYS_capset, &header, sets) == 0;
}

/*
 * Switches from root to nobody. Stays root without CAP_KILL, because the parent has the same
 * capabilities and could not kill another user's process.
 */
static bool drop_root_user(const struct sandbox_job *job)
{
    const uid_t opener = geteuid();

    if (getuid() != 0 && opener != 0)
        return true;
    if (job->keeps_user || !(sandbox_get_capabilities() & 1u << CAP_KILL))
        return false;
    (void)prctl(PR_SET_KEEPCAPS, (long)job->keeps_fsuid, 0L, 0L, 0L);
    if (setgroups(0, NULL) != 0 || setresgid(NOBODY, NOBODY, NOBODY) != 0 ||
        setresuid(NOBODY, NOBODY, NOBODY) != 0)
        return false;
    if (job->keeps_fsuid && set_capabilities(1u << CAP_SETUID))
        (void)setfsuid(opener);
    return true;
}

/*
 * Returns the capabilities to keep. Unpacking files needs those for changing owners, accessing
 * other users' files, and setting set-ID bits and file capabilities.
 */
static uint32_t get_needed_capabilities(const struct sandbox_job *job)
{
    const uint32_t for_files =
        1u << CAP_CHOWN | 1u << CAP_DAC_OVERRIDE | 1u << CAP_FOWNER | 1u << CAP_FSETID;

    if (sandbox_job_reads_files(job)) /* Worker pods have only CAP_DAC_OVERRIDE. */
        return 1u << (sandbox_get_capabilities() & 1u << CAP_DAC_READ_SEARCH
                          ? CAP_DAC_READ_SEARCH
                          : CAP_DAC_OVERRIDE);
    if (!sandbox_job_has_directory(job))
        return 0;
    return for_files | 1u << CAP_SETFCAP | (job->spec.device_nodes ? 1u << CAP_MKNOD : 0);
}

/* Disables core dumps again, because a change of the user may have enabled them (prctl(2)). */
static bool drop_capabilities(uint32_t kept)
{
    const bool dropped = set_capabilities(kept);

    return dc_disable_core_dumps() && prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) == 0 &&
           dropped;
}

/* --- Landlock --- */

/* Grants `permissions` below the working directory, except execution and device ioctls. */
static bool allow_working_directory(int rules, uint64_t permissions)
{
    enum { IOCTL_DEV = 1 << 15 };
    dc_autoclose int dir = open(".", O_PATH | O_DIRECTORY | O_CLOEXEC);
    const struct landlock_path_beneath_attr rule = {
        .allowed_access = permissions & ~(LANDLOCK_ACCESS_FS_EXECUTE | IOCTL_DEV),
        .parent_fd = dir};

    return dir >= 0 && syscall(SYS_landlock_add_rule, (long)rules,
                               (long)LANDLOCK_RULE_PATH_BENEATH, &rule, 0L) == 0;
}

/*
 * Creates a ruleset that denies everything known to this Landlock ABI version. Returns -1 on
 * error.
 */
static int make_rules(long version, uint64_t *ret_files)
{
    /* Number of file access rights in each ABI version. */
    static const unsigned file_permissions[] = {0, 13, 14, 15, 15, 16};
    const struct {
        uint64_t files, network, scopes;
    } handled = {
        .files =
            (1ull << file_permissions[DC_MIN((size_t)version, DC_LEN(file_permissions) - 1)]) -
            1,
        .network = version >= 4 ? 3 : 0, /* TCP bind and connect. */
        .scopes = version >= 6 ? 3 : 0,  /* Abstract Unix sockets and signals. */
    };

    *ret_files = handled.files;
    return (int)syscall(SYS_landlock_create_ruleset, &handled, sizeof handled, 0L);
}

/*
 * Denies all access, except to the working directory if the job needs it. Falls back to lower
 * ABI versions, because some RHEL 9 kernels reject the version that they report.
 *
 * Version 1 forbids linking or moving files between directories, so there a child that creates
 * files relies on chroot alone. See Documentation/userspace-api/landlock.rst in Linux.
 */
static bool deny_by_landlock(const struct sandbox_job *job, bool has_root_directory)
{
    const uint64_t for_reading = LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_READ_DIR;
    const bool makes_files = sandbox_job_has_directory(job);
    long version =
        syscall(SYS_landlock_create_ruleset, NULL, 0L, (long)LANDLOCK_CREATE_RULESET_VERSION);
    dc_autoclose int rules = -1;
    uint64_t handled = 0;

    for (; version > 0 && rules < 0; version--) {
        if (version == 1 && makes_files)
            return has_root_directory;
        rules = make_rules(version, &handled);
    }
    return rules >= 0 &&
           (!sandbox_job_opens_files(job) ||
            allow_working_directory(rules, makes_files ? handled : for_reading)) &&
           syscall(SYS_landlock_restrict_self, (long)rules, 0L) == 0;
}

unsigned sandbox_drop_privileges(const struct sandbox_job *job)
{
    const bool opens_files = sandbox_job_opens_files(job);
    /* Compute this first, because entering a user namespace grants all capabilities. */
    const uint32_t kept = get_needed_capabilities(job) & (uint32_t)sandbox_get_capabilities();
    unsigned missing = 0;

    if (!set_limits(job))
        missing |= 1u << DC_SANDBOX_LIMITS;
    if ((opens_files || job->kind == SANDBOX_CHECK) && !sandbox_enter_chroot(job))
        missing |= 1u << DC_SANDBOX_DIRECTORY;
    /*
     * Jobs that open files keep their user: it is the default owner of new files, and the one
     * that file servers authorise.
     */
    if (!opens_files && !drop_root_user(job))
        missing |= 1u << DC_SANDBOX_USER;
    if (!drop_capabilities(kept))
        missing |= 1u << DC_SANDBOX_CAPABILITIES;
    /*
     * Die with the parent, so that no writer is left behind. Set this after changing the user,
     * which clears it.
     */
    if (prctl(PR_SET_PDEATHSIG, (long)SIGKILL, 0L, 0L, 0L) != 0 || getppid() != job->parent)
        _exit(EXIT_FAILURE);
    if (!deny_by_landlock(job, !(missing & 1u << DC_SANDBOX_DIRECTORY)))
        missing |= 1u << DC_SANDBOX_LANDLOCK;
    if (!sandbox_filter_syscalls(job))
        missing |= 1u << DC_SANDBOX_SECCOMP;
    return missing;
}
