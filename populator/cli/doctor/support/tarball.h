// SPDX-License-Identifier: Apache-2.0
/* cli/doctor/support/tarball.h - writes texts from memory into a .tar.gz file. */
#pragma once
#include "decant/err.h"

struct cli_tarball {
    const char *path;
    struct archive *archive;
    int fd;
};

/* Creates a file that only its owner can read. An existing file is never replaced. */
int cli_create_tarball(struct cli_tarball *t, const char *path, struct dc_err *err);
int cli_add_to_tarball(struct cli_tarball *t, const char *name, const char *text,
                       struct dc_err *err);
/* Closes the file. If that fails, or if *err is already set, the file is removed. */
int cli_finish_tarball(struct cli_tarball *t, struct dc_err *err);
