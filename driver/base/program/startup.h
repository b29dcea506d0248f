// SPDX-License-Identifier: Apache-2.0
/* base/program/startup.h - what a program with threads does before it starts the first one. */
#pragma once
#include <signal.h>

/*
 * Block SIGTERM and SIGINT, and ignore SIGPIPE. Called before the first thread starts, so that all
 * inherit it and only who waits for *ret gets them.
 */
void dc_block_stop_signals(sigset_t *ret);

/*
 * Called before anything else uses OpenSSL, which would take itself down when exit() begins, under the threads that still use it:
 * those of gRPC, and of TLS connections that are being closed.
 */
void dc_keep_openssl(void);
