// SPDX-License-Identifier: Apache-2.0
/* base/program/startup.c - process setup that must happen before the first thread starts. */
#include "base/program/startup.h"

#include <openssl/crypto.h>
#include <pthread.h>
#include <sys/prctl.h>
#include <sys/resource.h>

/*
 * RLIMIT_CORE does not apply if core_pattern is a pipe (core(5)). It is set for the programs
 * that this one runs, because execve(2) makes a process dumpable again.
 */
bool dc_disable_core_dumps(void)
{
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0});
    return prctl(PR_SET_DUMPABLE, 0L, 0L, 0L, 0L) == 0;
}

void dc_block_stop_signals(sigset_t *ret)
{
    (void)sigemptyset(ret);
    (void)sigaddset(ret, SIGTERM);
    (void)sigaddset(ret, SIGINT);
    (void)pthread_sigmask(SIG_BLOCK, ret, NULL);
    (void)signal(SIGPIPE, SIG_IGN);
}

void dc_disable_openssl_atexit(void)
{
    (void)OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
}
