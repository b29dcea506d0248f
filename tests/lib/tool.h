// SPDX-License-Identifier: Apache-2.0
/* tests/lib/tool.h - programs and whole files for tests. */
#pragma once
#include <stddef.h>

/* Runs a command without a shell, split at spaces. Returns its exit code, or 127 if missing. */
int t_run(const char *line);
/* These fail the test on an error. Free the result of t_read_file(). */
void t_write_file(const char *path, const void *data, size_t len);
char *t_read_file(const char *path, size_t *ret_len);
