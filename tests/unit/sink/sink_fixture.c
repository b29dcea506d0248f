// SPDX-License-Identifier: Apache-2.0
/* unit/sink/sink_fixture.c - see sink_fixture.h. */
#include "sink_fixture.h"

#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "decant/cleanup.h"
#include "lib/skip.h"

void place_file(struct place *p, bool reads_zero)
{
    struct dc_err err = {0};

    *p = (struct place){0};
    snprintf(p->path, sizeof p->path, "/var/tmp/decant-sink-XXXXXX");
    int fd = mkstemp(p->path);
    assert_true(fd >= 0);
    close(fd);
    assert_int_equal(dc_target_open_file(p->path, PLACE_SLOTS * SLOT, &p->target, &err), 0);
    p->target.reads_zero = reads_zero;
    if (reads_zero)
        return;
    char *garbage = aligned_alloc(BLOCK, PLACE_SLOTS * SLOT);
    memset(garbage, 0xa5, PLACE_SLOTS * SLOT);
    assert_int_equal(pwrite(p->target.fd, garbage, PLACE_SLOTS * SLOT, 0), PLACE_SLOTS * SLOT);
    free(garbage);
}

void require_engine(enum dc_engine engine)
{
    if (engine == DC_ENGINE_URING && !t_has_io_uring())
        skip_without("io_uring");
}

void place_open(struct place *p, enum dc_engine engine, bool reads_zero)
{
    const struct dc_sink_options options = {.engine = engine, .slots = 4, .slot_bytes = SLOT};
    struct dc_err err = {0};

    require_engine(engine);
    place_file(p, reads_zero);
    assert_int_equal(dc_sink_open(&p->target, &options, &p->sink, &err), 0);
}

void place_close(struct place *p)
{
    dc_sink_close(p->sink);
    dc_target_close(&p->target);
    unlink(p->path);
}

static void wait_for(const struct dc_sink *k)
{
    struct pollfd p = {.fd = k->fd, .events = POLLIN};

    assert_int_equal(poll(&p, 1, 5000), 1);
}

struct dc_err settle(struct dc_sink *k)
{
    struct dc_err first = {0}, err = {0};

    if (dc_sink_submit(k, &err) != 0)
        return err;
    while (k->in_flight > 0) {
        wait_for(k);
        dc_err_clear(&err);
        if (dc_sink_reap(k, &err) != 0 && first.kind == DC_OK)
            first = err;
    }
    return first;
}

void put(struct dc_sink *k, enum dc_span_kind kind, uint64_t off, uint64_t len)
{
    struct dc_span span = {0};
    struct dc_err err = {0};

    assert_true(dc_sink_borrow(k, &span));
    memset(span.buf, 'd', span.cap);
    span.kind = kind;
    span.off = off;
    span.len = len;
    assert_int_equal(dc_sink_put(k, &span, &err), 0);
}

enum dc_sync sync_wait(struct dc_sink *k, struct dc_err *err)
{
    enum dc_sync got;

    while ((got = dc_sink_sync(k, err)) == DC_SYNC_WAIT)
        wait_for(k);
    return got;
}

void flush(struct dc_sink *k)
{
    struct dc_err err = {0};

    assert_int_equal(sync_wait(k, &err), DC_SYNC_DONE);
    assert_int_equal(k->durable, k->written);
}

void check(const struct place *p, uint64_t off, uint64_t len, char want)
{
    dc_autoclose int fd = open(p->path, O_RDONLY | O_CLOEXEC);
    char *got = malloc(len);

    assert_int_equal(pread(fd, got, len, (off_t)off), len);
    for (uint64_t i = 0; i < len; i++)
        assert_int_equal(got[i], want);
    free(got);
}
