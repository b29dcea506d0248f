// SPDX-License-Identifier: Apache-2.0
/* lib/grpc_log.h - finds out where gRPC's messages go, without linking gRPC. */
#pragma once
#include <assert.h>
#include <dlfcn.h>
#include <stdbool.h>
#include <sys/mman.h>
#include <unistd.h>

/* Makes gRPC log an error, and returns true if that appears on standard error. */
static inline bool t_grpc_logs_to_stderr(void)
{
    enum { SEVERITY_ERROR = 2 };
    void (*log_old)(const char *, int, int, const char *, ...);
    void (*log_new)(const char *, int, int, const char *);
    const int original = dup(STDERR_FILENO), capture = memfd_create("stderr", 0);

    *(void **)&log_old = dlsym(RTLD_DEFAULT, "gpr_log");
    *(void **)&log_new = dlsym(RTLD_DEFAULT, "grpc_absl_log");
    assert(original >= 0 && capture >= 0 && (log_old || log_new));
    dup2(capture, STDERR_FILENO);
    if (log_new)
        log_new(__FILE__, __LINE__, SEVERITY_ERROR, "a peer misbehaves");
    else
        log_old(__FILE__, __LINE__, SEVERITY_ERROR, "a peer misbehaves");
    dup2(original, STDERR_FILENO);
    const bool has_output = lseek(capture, 0, SEEK_END) > 0;
    close(original);
    close(capture);
    return has_output;
}
