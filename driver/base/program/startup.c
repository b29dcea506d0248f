// SPDX-License-Identifier: Apache-2.0
/* base/program/startup.c - process setup that must happen before the first thread starts. */
#include "base/program/startup.h"

#include <openssl/crypto.h>
#include <pthread.h>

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
