// SPDX-License-Identifier: Apache-2.0
/* source/backup/serial_reader.c - reads the runs of a backup chain one at a time. */
#include <stdlib.h>
#include <string.h>

#include "decant/cleanup.h"
#include "source/backup/readers.h"

struct serial_reader {
    struct dc_source src;
    const struct chain_access *access;
    struct chain_cursor cursor;
    struct chain_run run;     /* `run.stored` is the part that has not been requested yet. */
    struct dc_source *object; /* The open object of `run`, or NULL. */
    uint64_t left;            /* Bytes of the current request that have not been delivered. */
    bool is_requested;
    uint32_t earlier_retries;
};

static void close_object(struct serial_reader *r)
{
    if (!r->object)
        return;
    r->earlier_retries += r->object->retries;
    dc_stage_close(&dc_steal(r->object)->st);
}

/* Returns false at the end of the chain. */
static bool find_unread_run(struct serial_reader *r)
{
    while (r->run.stored.at == r->run.stored.end) {
        const unsigned before = r->run.object;
        const bool has_run = chain_take_run(&r->cursor, &r->run);

        if (!has_run || r->run.object != before)
            close_object(r);
        if (!has_run)
            return false;
    }
    return true;
}

static int request_range(struct serial_reader *r, struct dc_err *err)
{
    const struct chain_access *a = r->access;
    const uint64_t at = r->run.stored.at;

    r->left = r->run.stored.end - at;
    if (a->has_ranges && chain_is_reading_head(a, &r->src) &&
        r->left > 4 * CHAIN_HEAD_READ_AHEAD)
        r->left = CHAIN_HEAD_READ_AHEAD;
    r->run.stored.at += r->left;
    r->is_requested = true;
    /* Without a strong validator, an HTTP source can only seek before its first response. */
    if (r->object && !r->object->info.seekable)
        close_object(r);
    if (!r->object &&
        chain_open_object(a, r->run.object, a->options, a->waker, &r->object, err) != 0)
        return -1;
    return dc_stage_seek(&r->object->st, at, r->left, err);
}

static enum dc_pull pull_range(struct serial_reader *r, struct dc_span *span,
                               struct dc_err *err)
{
    struct dc_span part = {.buf = span->buf, .cap = span->cap};
    const enum dc_pull got = chain_pull_bytes(r->object, &part, err);

    memcpy(r->src.wait_reason, r->object->wait_reason, sizeof r->src.wait_reason);
    r->src.retries = r->earlier_retries + r->object->retries;
    if (got == DC_PULL_END && r->left > 0) {
        (void)dc_fail(err, DC_CORRUPT, 0, "it ends too early");
        return DC_PULL_FAIL;
    }
    if (got != DC_PULL_SPAN)
        return got;
    span->kind = DC_SPAN_DATA;
    span->off = r->src.pulled;
    span->len = part.len;
    r->src.pulled += part.len;
    r->left -= part.len;
    return got;
}

static enum dc_pull serial_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct serial_reader *r = (struct serial_reader *)st;
    enum dc_pull got = DC_PULL_END;

    while (got == DC_PULL_END && (r->is_requested || find_unread_run(r))) {
        got = r->is_requested || request_range(r, err) == 0 ? pull_range(r, span, err)
                                                            : DC_PULL_FAIL;
        r->is_requested = got != DC_PULL_END;
    }
    if (got == DC_PULL_FAIL)
        (void)chain_fail_object(r->access->index, r->run.object, err);
    return got;
}

static void serial_close(struct dc_stage *st)
{
    close_object((struct serial_reader *)st);
    free(st);
}

static const struct dc_stage_ops serial_ops = {
    .name = "chain runs",
    .pull = serial_pull,
    .close = serial_close,
};

int chain_serial_reader_open(const struct chain_access *access, struct chain_cursor from,
                             struct dc_source **ret, struct dc_err *err)
{
    struct serial_reader *r = malloc(sizeof *r);

    if (!r)
        return dc_fail(err, DC_NO_MEMORY, 0, "chain source");
    *r = (struct serial_reader){.src.st.ops = &serial_ops, .access = access, .cursor = from};
    *ret = &r->src;
    return 0;
}
