// SPDX-License-Identifier: Apache-2.0
/* sandbox/faults.h - a source that acts like a parser that a malicious image has taken over. */
#pragma once

/*
 * The spec's `user` selects the fault, and its `password` is the argument: a path, a port or a
 * process. The fill ends with DC_DENIED and "stopped", or with DC_CORRUPT and the line of the
 * operation that was not blocked.
 */
#define FAULT_STOPPED "stopped"

/* With this variable, the child behaves as if the kernel had no seccomp. */
#define FAULT_NO_SECCOMP "OPENSSL_TEST_NO_SECCOMP"
/* With this variable, the child keeps a target open after closing it. */
#define FAULT_KEEPS_TARGET "OPENSSL_TEST_KEEPS_TARGET"
/* With this variable, a cancelled fill does not end, as on a hanging volume. */
#define FAULT_IGNORES_CANCEL "OPENSSL_TEST_IGNORES_CANCEL"
