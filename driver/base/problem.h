// SPDX-License-Identifier: Apache-2.0
/*
 * base/problem.h - common mistakes whose remedy depends on how the user has asked for the work.
 *
 * The code that detects one reports only the cause, and sets the problem as a field of the error.
 * The command or controller that addresses the user adds the remedy, in its own options or fields.
 */
#pragma once

/* The codes go between processes and are stored. */
#define DC_PROBLEMS(X)                 \
    X(URL, "WrongURL")                 \
    X(CREDENTIALS, "WrongCredentials") \
    X(UNTRUSTED_CA, "UntrustedCA")     \
    X(CHECKSUM, "WrongChecksum")       \
    X(ARCHIVE, "ArchiveOfFiles")       \
    X(ORDINARY_FILE, "OrdinaryFile")   \
    X(DEVICE_NODES, "DeviceNodes")

enum dc_problem {
    DC_PROBLEM_NONE, /* Any other error. Its text may include a remedy. */
#define DC_PROBLEM_(name, code) DC_PROBLEM_##name,
    DC_PROBLEMS(DC_PROBLEM_)
#undef DC_PROBLEM_
        DC_PROBLEM_COUNT
};

const char *dc_problem_code(enum dc_problem problem); /* static; "" for DC_PROBLEM_NONE */
enum dc_problem dc_problem_of(const char *code);      /* code may be NULL */
