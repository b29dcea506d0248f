// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/child.h - ask a program that a person's settings name for credentials. For
 * commands, never for servers.
 */
#pragma once
#include "base/text/buf.h"
#include "decant/err.h"

struct dc_child {
    char *const *args; /* NULL at the end; the first is looked up in PATH */
    char *const *env;  /* the same; NULL: ours */
    const char *input; /* a short text; NULL: it reads our standard input */
    const char *hint;  /* what to do if it cannot be started; NULL: nothing is said */
};

/*
 * Wait for its end, a minute at most. *ret, which is zeroed, gets up to 1 MiB of what it prints, also if it fails; its errors go
 * where ours do. DC_NOT_FOUND: it cannot be started. DC_DENIED: it has failed. Messages call it "it".
 */
int dc_child_run(const struct dc_child *p, struct dc_buf *ret, struct dc_err *err);
void dc_child_output_done(struct dc_buf *b); /* overwrites it, too */
