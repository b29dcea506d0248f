// SPDX-License-Identifier: Apache-2.0
/* sandbox/faults.h - a source that does what an image would that has taken over its parser. */
#pragma once

/*
 * A spec's `user` names the fault, and its `password` what the test has made for it: a path, a port or a process. The fill
 * ends with DC_DENIED and "stopped", or with DC_CORRUPT and the line that has got through.
 */
#define FAULT_STOPPED "stopped"

/* In a child with this in its environment the kernel has no seccomp. */
#define FAULT_NO_SECCOMP "OPENSSL_TEST_NO_SECCOMP"
/* ... and with this, the child keeps a target that it has closed. */
#define FAULT_KEEPS_TARGET "OPENSSL_TEST_KEEPS_TARGET"
/* ... and with this, a fill that is cancelled does not end, as on a volume that hangs. */
#define FAULT_IGNORES_CANCEL "OPENSSL_TEST_IGNORES_CANCEL"
