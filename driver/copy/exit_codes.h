// SPDX-License-Identifier: Apache-2.0
/* copy/exit_codes.h - the exit codes of decant, which scripts rely on: never renumber them. */
#pragma once
#include "decant/err.h"

/*
 * Columns: identifier, exit code, name in JSON output, and manual text. Code 1 is unused
 * because shells and other tools use it.
 */
#define COPY_EXITS(X)                                                                        \
    X(OK, 0, "ok",                                                                           \
      "Success: the target is complete and flushed, the inspected source can be copied, or " \
      "no problem was found in the cluster.")                                                \
    X(USAGE, 2, "usage",                                                                     \
      "The command line is wrong, or the file in --journal does not belong to this copy. "   \
      "Nothing was written.")                                                                \
    X(SOURCE, 3, "source",                                                                   \
      "The source does not exist, cannot be read, denies access, or changed while it was "   \
      "read.")                                                                               \
    X(IMAGE, 4, "image",                                                                     \
      "The image is damaged, not supported, or does not match the expected checksum.")       \
    X(TARGET, 5, "target",                                                                   \
      "The target cannot be opened or written, is in use, or is too small.")                 \
    X(INTERRUPTED, 6, "interrupted",                                                         \
      "Stopped by SIGINT or SIGTERM. The same command resumes an upload, a download, or a "  \
      "copy with --journal. Without --journal, the target of a copy is incomplete.")         \
    X(INTERNAL, 7, "internal", "Out of memory, or an internal error.")                       \
    X(CLUSTER, 8, "cluster",                                                                 \
      "The cluster or the gateway cannot be reached or denies access, an object does not "   \
      "exist, the PVC does not suit the upload or download, the kubeconfig cannot be used, " \
      "or --timeout has expired.")                                                           \
    X(WRONG, 9, "wrong",                                                                     \
      "doctor found a problem, what the command was waiting for has failed, or the bucket "  \
      "has no such backup.")

enum copy_exit {
#define X(id, code, name, text) COPY_EXIT_##id = (code),
    COPY_EXITS(X)
#undef X
};

/*
 * Maps an error to an exit code. `format` is the source's format, or "" if it was not detected
 * yet.
 */
enum copy_exit copy_exit_code_for_error(const struct dc_err *err, const char *format);
/* Returns the static name used in JSON output, such as "ok" or "usage". */
const char *copy_exit_name(enum copy_exit code);
