// SPDX-License-Identifier: Apache-2.0
/*
 * node/reader/reader.h - the server of a reader pod, which offers one volume to one transfer.
 *
 * It runs in the user's namespace, so it has no jobs, state or credentials, and makes no
 * connections. The first call of each generation opens the volume, for a copy or an export:
 *
 *   ReadVolume -> reader.c -> clone/copy_stream.c, or content.c if `content` is set
 */
#pragma once
#include "decant/err.h"

/* The strings are borrowed for as long as the process runs. */
struct dc_reader_config {
    const char *endpoint, *tls_dir;
    const char *fill_id;
    /* A block device or directory. If it is NULL, only health checks are answered. */
    const char *volume;
};

/* Starts the server, which runs until the process exits. */
int dc_reader_start(const struct dc_reader_config *config, int *ret_port, struct dc_err *err);
