// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/credential_helper.h - runs a credential helper from the user's configuration. For
 * command-line tools only, never for servers.
 */
#pragma once
#include "base/text/buf.h"
#include "decant/err.h"

struct dc_child {
    char *const *args; /* NULL-terminated. args[0] is looked up in PATH. */
    char *const *env;  /* NULL-terminated, or NULL to inherit the environment. */
    const char *input; /* Short text for the child's stdin, or NULL to inherit stdin. */
    const char *hint;  /* Advice to show if the program cannot be started, or NULL. */
};

/*
 * Runs the program and collects up to 1 MiB of its stdout in *ret, even if it fails. *ret must
 * be zeroed. The program inherits stderr, and is killed if its stdout is still open after a
 * minute.
 *
 * Fails with DC_NOT_FOUND if the program cannot be started, and with DC_DENIED if it exits
 * unsuccessfully. Messages refer to the program as "it", so the caller should add its name.
 */
int dc_child_run(const struct dc_child *p, struct dc_buf *ret, struct dc_err *err);
void dc_child_output_done(struct dc_buf *b); /* Wipes and frees the output. */
