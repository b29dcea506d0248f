// SPDX-License-Identifier: Apache-2.0
/* base/program/startup.h - process setup that must happen before the first thread starts. */
#pragma once
#include <signal.h>

/*
 * Blocks SIGTERM and SIGINT, and ignores SIGPIPE. Call this before starting threads, so that
 * they inherit the mask and only the thread waiting on *ret receives the signals.
 */
void dc_block_stop_signals(sigset_t *ret);

/*
 * Disables OpenSSL's cleanup at exit, which would race with threads that still use it for gRPC
 * or for closing TLS connections. Call this before any other use of OpenSSL.
 */
void dc_disable_openssl_atexit(void);
