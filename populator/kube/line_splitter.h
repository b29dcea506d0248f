// SPDX-License-Identifier: Apache-2.0
/* kube/line_splitter.h - splits a watch's byte stream into lines. */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/text/buf.h"

struct dc_kube_lines {
    struct dc_buf buf;
    size_t at;      /* Bytes of `buf` that have already been returned. */
    size_t scanned; /* Bytes after `at` that are known to contain no newline. */
};

#define DC_KUBE_LINES(max_bytes) ((struct dc_kube_lines){.buf = DC_BUF(max_bytes)})

/* Append all `len` bytes, or return false if they do not fit. */
bool dc_kube_lines_add(struct dc_kube_lines *l, const void *data, size_t len);

/*
 * Return the next complete line, without a newline or NUL, or NULL if there is none yet. It is
 * valid until the next call on `l`.
 */
const char *dc_kube_lines_next(struct dc_kube_lines *l, size_t *ret_len);

/* Return the buffered bytes that have not been returned as lines. */
const char *dc_kube_lines_rest(const struct dc_kube_lines *l, size_t *ret_len);

void dc_kube_lines_reset(struct dc_kube_lines *l);
void dc_kube_lines_done(struct dc_kube_lines *l);
