// SPDX-License-Identifier: Apache-2.0
/* format/qcow2_spill.c - see qcow2_spill.h. */
#include "format/qcow2_spill.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/files.h"
#include "base/num.h"
#include "decant/cleanup.h"

struct qcow2_spill {
    struct dc_stage st;
    int fd;
    char *dir, *advice;
    uint64_t max, used; /* bytes of data */
    uint64_t bytes;     /* of the image  */
    uint64_t pos, end;  /* of the stage  */
};

static enum dc_pull spill_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct qcow2_spill *s = (struct qcow2_spill *)st;
    uint64_t left = s->end - s->pos;
    size_t want = (size_t)DC_MIN(left, (uint64_t)span->cap);
    ssize_t n;

    if (want == 0)
        return DC_PULL_END;
    do
        n = pread(s->fd, span->buf, want, (off_t)s->pos);
    while (n < 0 && errno == EINTR);
    if (n <= 0) {
        (void)dc_fail(err, DC_DEVICE, n < 0 ? errno : EIO, "read the spill file in %s", s->dir);
        return DC_PULL_FAIL;
    }
    span->kind = DC_SPAN_DATA;
    span->off = s->pos;
    span->len = (uint64_t)n;
    s->pos += (uint64_t)n;
    return DC_PULL_SPAN;
}

static int spill_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct qcow2_spill *s = (struct qcow2_spill *)st;

    if (off > s->bytes)
        return dc_fail(err, DC_INTERNAL, 0, "seek to %" PRIu64 " behind the end at %" PRIu64,
                       off, s->bytes);
    uint64_t left = s->bytes - off;
    s->pos = off;
    s->end = off + DC_MIN(len, left);
    return 0;
}

static void spill_close(struct dc_stage *st)
{
    struct qcow2_spill *s = (struct qcow2_spill *)st;

    dc_close_at(&s->fd);
    free(s->dir);
    free(s->advice);
    free(s);
}

static const struct dc_stage_ops spill_ops = {
    .name = "spill",
    .pull = spill_pull,
    .seek = spill_seek,
    .close = spill_close,
};

/* The name, where it needs one, is no other spill's. */
static int open_unnamed(const char *dir, const struct qcow2_spill *s)
{
    dc_autoclose int at = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    char name[64];

    (void)snprintf(name, sizeof name, ".decant-spill-%d-%p", (int)getpid(), (const void *)s);
    return at < 0 ? -1 : dc_file_unnamed(at, name);
}

int qcow2_spill_new(const char *dir, uint64_t max, const char *advice, struct qcow2_spill **ret,
                    struct dc_err *err)
{
    struct qcow2_spill *s = calloc(1, sizeof *s);

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "spill file");
    *s = (struct qcow2_spill){.st.ops = &spill_ops,
                              .fd = -1,
                              .max = max,
                              .dir = strdup(dir),
                              .advice = strdup(advice)};
    if (!s->dir || !s->advice) {
        spill_close(&s->st);
        return dc_fail(err, DC_NO_MEMORY, 0, "spill file");
    }
    s->fd = open_unnamed(dir, s);
    if (s->fd < 0) {
        int sys = errno;

        spill_close(&s->st);
        return dc_fail(err, dc_file_kind(sys), sys, "make a spill file in %s", dir);
    }
    *ret = s;
    return 0;
}

void qcow2_spill_free(struct qcow2_spill *s)
{
    if (s)
        spill_close(&s->st);
}

int qcow2_spill_add(struct qcow2_spill *s, uint64_t off, const void *data, size_t len,
                    struct dc_err *err)
{
    if (dc_all_zero(data, len))
        return 0; /* as a hole reads */
    if (len > s->max - s->used)
        return dc_fail(err, DC_EXHAUSTED, 0,
                       "the qcow2 image comes in an order for which more than %" PRIu64
                       " bytes of spill file in %s would be needed; %s",
                       s->max, s->dir, s->advice);
    s->used += len;
    if (dc_file_write_at(s->fd, data, len, off) == len)
        return 0;
    if (errno == ENOSPC || errno == EDQUOT)
        return dc_fail(err, dc_file_kind(errno), 0,
                       "%s has no more space for the spill file that the order of the qcow2 "
                       "image needs; %s",
                       s->dir, s->advice);
    return dc_fail(err, dc_file_kind(errno), errno, "write the spill file in %s", s->dir);
}

void qcow2_spill_peek(const struct qcow2_spill *s, uint64_t off, void *buf, size_t len)
{
    size_t done = dc_file_read_at(s->fd, buf, len, off);

    memset((char *)buf + done, 0, len - done);
}

int qcow2_spill_end(struct qcow2_spill *s, uint64_t bytes, struct dc_err *err)
{
    s->bytes = bytes;
    if (ftruncate(s->fd, (off_t)bytes) != 0)
        return dc_fail(err, dc_file_kind(errno), errno, "size of the spill file in %s", s->dir);
    return 0;
}

struct dc_stage *qcow2_spill_stage(struct qcow2_spill *s)
{
    return &s->st;
}
