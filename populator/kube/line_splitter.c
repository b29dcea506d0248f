// SPDX-License-Identifier: Apache-2.0
/* kube/line_splitter.c - splits a stream at newlines, scanning each byte only once. */
#include "kube/line_splitter.h"

#include <string.h>

#include "base/system/required_memory.h"

/* A buffer that has grown beyond this size is freed once it has been consumed. */
#define KEPT_MAX (128u * 1024)

bool dc_kube_lines_add(struct dc_kube_lines *l, const void *data, size_t len)
{
    if (l->at == l->buf.len && l->buf.cap > KEPT_MAX)
        dc_kube_lines_done(l);
    if (l->at > 0) {
        dc_buf_drop(&l->buf, l->at);
        l->at = 0;
    }
    if (len > l->buf.max - l->buf.len)
        return false;
    /* The data fits the limit, so only an allocation can fail. */
    dc_xcheck(dc_buf_add(&l->buf, data, len) ? l->buf.data : NULL);
    return true;
}

const char *dc_kube_lines_next(struct dc_kube_lines *l, size_t *ret_len)
{
    size_t left = l->buf.len - l->at;
    const char *line = l->buf.data ? l->buf.data + l->at : NULL;
    const char *end = line ? memchr(line + l->scanned, '\n', left - l->scanned) : NULL;

    if (!end) {
        l->scanned = left;
        return NULL;
    }
    *ret_len = (size_t)(end - line);
    l->at += *ret_len + 1;
    l->scanned = 0;
    return line;
}

const char *dc_kube_lines_rest(const struct dc_kube_lines *l, size_t *ret_len)
{
    *ret_len = l->buf.len - l->at;
    return l->buf.data ? l->buf.data + l->at : "";
}

void dc_kube_lines_reset(struct dc_kube_lines *l)
{
    dc_buf_reset(&l->buf);
    l->at = l->scanned = 0;
}

void dc_kube_lines_done(struct dc_kube_lines *l)
{
    dc_buf_free(&l->buf);
    l->at = l->scanned = 0;
}
