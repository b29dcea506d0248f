// SPDX-License-Identifier: Apache-2.0
/* base/program/startup.h - process setup that must happen before the first thread starts. */
#pragma once
#include <signal.h>
#include <stdbool.h>

/*
 * Keeps the process from dumping core, because its memory holds credentials. Also keeps
 * processes without CAP_SYS_PTRACE from tracing it or reading its memory, and gives its files
 * in /proc to root.
 *
 * Call this first in main(), and again after changing the user. Library code must not call it.
 * Returns false if the kernel refuses.
 */
bool dc_disable_core_dumps(void);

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
