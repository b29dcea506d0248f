// SPDX-License-Identifier: Apache-2.0
/*
 * base/problem.h - codes for common user mistakes, whose fix depends on the interface in use.
 *
 * The code that detects a mistake reports only the cause, and sets the problem code in the
 * error. The command or controller that reports to the user adds advice in terms of its own
 * options or fields.
 */
#pragma once

/* The string codes are stored and sent between processes. */
#define DC_PROBLEMS(X)                         \
    X(URL, "WrongURL")                         \
    X(CREDENTIALS, "WrongCredentials")         \
    X(UNTRUSTED_CA, "UntrustedCA")             \
    X(CHECKSUM, "WrongChecksum")               \
    X(ARCHIVE, "ArchiveOfFiles")               \
    X(ORDINARY_FILE, "OrdinaryFile")           \
    X(ORDINARY_IMAGE, "OrdinaryImage")         \
    X(DEVICE_NODES, "DeviceNodes")             \
    X(DISK, "BackupOfDisk")                    \
    X(FILES, "BackupOfFiles")                  \
    X(AMBIGUOUS_DISK, "AmbiguousDisk")         \
    X(UNREADABLE, "UnreadableFile")            \
    X(NEEDS_WORKER, "NeedsWorkerPod")          \
    X(READER_UNREACHABLE, "ReaderUnreachable") \
    X(READER_DENIED, "ReaderDenied")

enum dc_problem {
    DC_PROBLEM_NONE, /* Any other error. Its text may include a remedy. */
#define DC_PROBLEM_(name, code) DC_PROBLEM_##name,
    DC_PROBLEMS(DC_PROBLEM_)
#undef DC_PROBLEM_
        DC_PROBLEM_COUNT
};

/* Returns a static string, which is "" for DC_PROBLEM_NONE. */
const char *dc_problem_code(enum dc_problem problem);
enum dc_problem dc_problem_from_code(const char *code); /* code may be NULL */
