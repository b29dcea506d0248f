// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/chroot.c - restricts the child to its target directory with chroot(2).
 *
 * Landlock is not enough for a child that creates files, because it does not cover changes to
 * owners, modes, times or extended attributes.
 */
#include "sandbox/drop_privileges.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <linux/mount.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/program/startup.h"
#include "decant/cleanup.h"

uint64_t sandbox_get_capabilities(void)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {0};

    (void)syscall(SYS_capget, &header, sets);
    return (uint64_t)sets[1].effective << 32 | sets[0].effective;
}

void sandbox_write_proc_file(const char *path, const char *text)
{
    /* Only root may open these files while the process is not dumpable. See proc(5). */
    (void)prctl(PR_SET_DUMPABLE, 1L, 0L, 0L, 0L);
    dc_autoclose int fd = open(path, O_WRONLY | O_CLOEXEC);

    (void)dc_disable_core_dumps();
    if (fd >= 0)
        (void)!write(fd, text, strlen(text));
}

/*
 * Enters a user namespace that maps only the caller's own user and group, if even that is
 * allowed (user_namespaces(7)). File access works as before, but other IDs appear as "nobody",
 * and only the parent can assign them.
 */
static bool enter_user_namespace(void)
{
    char user[32], group[32];

    (void)snprintf(user, sizeof user, "%u %u 1", geteuid(), geteuid());
    (void)snprintf(group, sizeof group, "%u %u 1", getegid(), getegid());
    if (unshare(CLONE_NEWUSER) != 0)
        return false;
    sandbox_write_proc_file("/proc/self/uid_map", user);
    sandbox_write_proc_file("/proc/self/setgroups", "deny");
    sandbox_write_proc_file("/proc/self/gid_map", group);
    return true;
}

/* Calls chroot(2), from a new user namespace if the user has no capabilities. */
static bool change_root(bool needs_owners)
{
    if (chroot(".") == 0)
        return true;
    return !needs_owners && geteuid() != 0 && sandbox_get_capabilities() == 0 &&
           enter_user_namespace() && chroot(".") == 0;
}

/*
 * Changes into a private nodev copy of the mount, which needs Linux 5.12. Returns true if
 * device nodes cannot be opened.
 */
static bool forbid_devices(bool only_reads)
{
    struct mount_attr attr = {.attr_set =
                                  MOUNT_ATTR_NODEV | (only_reads ? MOUNT_ATTR_RDONLY : 0),
                              .propagation = MS_PRIVATE};
    dc_autoclose int copy =
        (int)syscall(SYS_open_tree, (long)AT_FDCWD, ".",
                     (long)(OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE));
    struct statvfs fs;

    if (copy < 0 ||
        syscall(SYS_mount_setattr, (long)copy, "", (long)(AT_EMPTY_PATH | AT_RECURSIVE), &attr,
                sizeof attr) != 0 ||
        fchdir(copy) != 0)
        return statvfs(".", &fs) == 0 && (fs.f_flag & ST_NODEV);
    (void)dc_steal_fd(&copy); /* Keep it open: closing it would detach the submounts. */
    return true;
}

bool sandbox_enter_chroot(const struct sandbox_job *job)
{
    if (job->kind == SANDBOX_CHECK)
        return chdir("/") == 0 && change_root(false);

    const bool only_reads = sandbox_job_reads_files(job);
    /* A source volume may already contain device nodes, which root could open. */
    const bool has_devices =
        only_reads ? geteuid() == 0
                   : job->spec.device_nodes && (sandbox_get_capabilities() & 1u << CAP_MKNOD);
    const bool opens_devices = !forbid_devices(only_reads);
    return change_root(only_reads || job->spec.owner) && !(has_devices && opens_devices);
}
