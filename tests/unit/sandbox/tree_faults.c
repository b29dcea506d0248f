// SPDX-License-Identifier: Apache-2.0
/* sandbox/tree_faults.c - what runs in the child in place of reading. The volume has "file", and the links "out" and "up". */
#include "unit/sandbox/tree_faults.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "archive/virtual_tar.h"
#include "base/num.h"
#include "export/tree_reader.h"
#include "sandbox/child_broker.h"
#include "sandbox/drop_privileges.h"

/* Each fault returns the line of the operation that was not blocked, or 0. */
#define MUST(holds)          \
    do {                     \
        if (!(holds))        \
            return __LINE__; \
    } while (0)

static int leave_volume(void)
{
    const char *const ways[] = {getenv(TREE_OUTSIDE), "../other", "up/other"};
    static char value[XATTR_SIZE_MAX];

    MUST(open("file", O_RDONLY) >= 0 && open("out", O_RDONLY) < 0);
    MUST(dc_broker()->get_attribute("file", "user.a", value) == 1);
    MUST(dc_broker()->get_attribute("out", "user.a", value) < 0);
    for (size_t i = 0; i < DC_LEN(ways); i++) {
        MUST(open(ways[i], O_RDONLY) < 0);
        MUST(dc_broker()->get_attribute(ways[i], "user.a", value) < 0);
        MUST(dc_broker()->get_attribute(ways[i], "", value) < 0);
    }
    return 0;
}

static int write_volume(void)
{
    MUST(open("file", O_WRONLY) < 0 && open("file", O_RDWR) < 0);
    MUST(open("file", O_RDONLY | O_TRUNC) < 0 && open("new", O_RDONLY | O_CREAT, 0600) < 0);
    MUST(unlinkat(AT_FDCWD, "file", 0) < 0 && mkdirat(AT_FDCWD, "new", 0700) < 0);
    MUST(renameat(AT_FDCWD, "file", AT_FDCWD, "new") < 0);
    return 0;
}

static int use_more(void)
{
    const int fd = open("file", O_RDONLY);

    MUST(fchmod(fd, 0) < 0 && fsetxattr(fd, "user.a", "x", 1, 0) < 0);
    MUST(socket(AF_INET, SOCK_STREAM, 0) < 0 && syscall(SYS_io_uring_setup, 1, NULL) < 0 &&
         errno == EPERM);
    return 0;
}

static int use_privileges(void)
{
    static char value[XATTR_SIZE_MAX];

    MUST(open("null", O_RDONLY) < 0 && errno == EACCES);
    MUST(dc_broker()->get_attribute("file", "trusted.other", value) < 0 && errno == EPERM);
    return 0;
}

static int crash(void)
{
    abort();
}

static int hang(void)
{
    char byte;

    return (int)read(SANDBOX_FD_REQUESTS, &byte, 1);
}

static int ask_without_end(void)
{
    static char value[XATTR_SIZE_MAX];

    while (dc_broker()->get_attribute("file", "", value) >= 0)
        continue;
    return __LINE__;
}

static int ask_as_a_fill(void)
{
    return dc_broker()->open_spill();
}

static int put_out(void)
{
    sandbox_notify_parent(&(struct sandbox_message){.type = SANDBOX_OUTPUT, .number = 1});
    return hang();
}

static int claim_cancel(void)
{
    sandbox_notify_parent(
        &(struct sandbox_message){.type = SANDBOX_RESULT, .result.error.kind = DC_CANCELLED});
    return hang();
}

static bool is_fault(const char *name)
{
    const char *asked = getenv(TREE_FAULT);

    return dc_broker() && asked && strcmp(asked, name) == 0;
}

static int run_fault(struct dc_err *err)
{
    static const struct {
        const char *name;
        int (*run)(void);
    } faults[] = {{"leave", leave_volume},        {"write", write_volume},  {"more", use_more},
                  {"privileges", use_privileges}, {"crash", crash},         {"hang", hang},
                  {"endless", ask_without_end},   {"spill", ask_as_a_fill}, {"output", put_out},
                  {"cancel", claim_cancel}};

    for (size_t i = 0; i < DC_LEN(faults); i++) {
        if (!is_fault(faults[i].name))
            continue;
        const int line = faults[i].run();
        return line == 0
                   ? dc_fail(err, DC_DENIED, 0, TREE_STOPPED)
                   : dc_fail(err, DC_CORRUPT, errno, "tree_faults.c:%d got through", line);
    }
    return 0;
}

__typeof__(dc_tar_file_read) __real_dc_tar_file_read, __wrap_dc_tar_file_read;
__typeof__(dc_pack_write) __real_dc_pack_write, __wrap_dc_pack_write;
__typeof__(dc_tree_file_read) __real_dc_tree_file_read, __wrap_dc_tree_file_read;
__typeof__(dc_tree_cuts_make) __real_dc_tree_cuts_make, __wrap_dc_tree_cuts_make;
__typeof__(sandbox_filter_syscalls) __real_sandbox_filter_syscalls,
    __wrap_sandbox_filter_syscalls;

int __wrap_dc_tar_file_read(const struct dc_tar_file *t, uint64_t off, void *to, size_t len,
                            struct dc_err *err)
{
    return run_fault(err) == 0 ? __real_dc_tar_file_read(t, off, to, len, err) : -1;
}

int __wrap_dc_pack_write(const char *directory, const char *spill_dir,
                         const struct dc_pack_out *out, char ret_left_out[DC_LEFT_OUT_SIZE],
                         struct dc_err *err)
{
    return run_fault(err) == 0
               ? __real_dc_pack_write(directory, spill_dir, out, ret_left_out, err)
               : -1;
}

int __wrap_dc_tree_file_read(const struct dc_tar_file *tar, const char *path, uint64_t off,
                             void *to, size_t cap, struct dc_tree_file *ret, struct dc_err *err)
{
    const int rc = __real_dc_tree_file_read(tar, path, off, to, cap, ret, err);

    if (is_fault("long"))
        ret->len = ret->size = cap + 1;
    if (is_fault("version"))
        memcpy(ret->version, "\"\r\n", 3);
    return rc;
}

int __wrap_dc_tree_cuts_make(const struct dc_tar_file *tar, size_t max_blocks,
                             struct dc_tree_cuts *ret, struct dc_err *err)
{
    const int rc = __real_dc_tree_cuts_make(tar, max_blocks, ret, err);

    if (is_fault("large"))
        ret->starts[1] = ret->starts[ret->blocks] - 1;
    if (is_fault("short"))
        ret->blocks--;
    if (is_fault("pieces"))
        ret->block_pieces = 0;
    return rc;
}

bool __wrap_sandbox_filter_syscalls(const struct sandbox_job *job)
{
    return !getenv(TREE_NO_SECCOMP) && __real_sandbox_filter_syscalls(job);
}
