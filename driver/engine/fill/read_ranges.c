// SPDX-License-Identifier: Apache-2.0
/*
 * fill/read_ranges.c - which connection reads which range of the image, and how many there are.
 *
 * An image of which any range can be read is given out from its start, without what an earlier run
 * has left. A new connection takes the second half of the largest range that is still to be read,
 * so that any number of them ends at about the same time.
 */
#include "fill/connections.h"

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/log.h"
#include "fill/state.h"
#include "location/kinds.h"

enum {
    LOOK_NS = 1000000000,
};
#define SPLIT_LEAST (8 * DC_MIB) /* a smaller rest is over before a second connection pays   */
#define RATE_ENOUGH \
    (400 * DC_MIB) /* a second: one connection that brings so much is no limit */

/* Where a range ends at the latest, for an image whose end is known. */
static uint64_t image_end(const struct dc_fill *f)
{
    return f->image.state >= IMAGE_SIZED ? f->image.bytes : OPEN_END;
}

/* The next range that nobody has been given and no earlier run has left. */
static bool take_missing_range(struct dc_fill *f, uint64_t *ret_from, uint64_t *ret_end)
{
    uint64_t end = image_end(f), off = f->ranges.cursor, len = 0;

    if (f->ranges.cursor >= end)
        return false;
    if (f->checkpoint.written.n == 0) {
        len = end - off;
    } else if (!written_gap(&f->checkpoint.written, f->ranges.cursor, &off, &len)) {
        /* Behind what the map can tell of, everything is missing. */
        off = DC_MAX(f->ranges.cursor, f->checkpoint.written.size);
        len = end > off ? end - off : 0;
    } else if (off + len == f->checkpoint.written.size) {
        len = end > off ? end - off : 0;
    }
    if (off >= end || len == 0)
        return false;
    len = DC_MIN(len, end - off);
    *ret_from = off;
    *ret_end = off + len;
    f->ranges.cursor = off + len;
    return true;
}

/* A connection that is not read any more would only time out. */
static void connection_over(struct dc_fill *f, struct connection *c)
{
    c->over = true;
    if ((f->ranges.order == READ_RANGES || f->tables.map) && !c->pipe.digest)
        connection_close(f, c);
}

static int read_range(struct dc_fill *f, struct connection *c, uint64_t from, uint64_t end,
                      struct dc_err *err)
{
    bool there = c->pos == from && c->end == OPEN_END; /* it reads on, and is cut at the end */

    if (!there && dc_stage_seek(c->pipe.top, from, end - from, err) != 0)
        return -1;
    if (!there)
        connection_return_buffers(f, c);
    c->pos = from;
    c->end = end;
    c->reach = there ? OPEN_END : end;
    return 0;
}

/* The largest rest that a connection still has to read, or NULL. */
static struct connection *find_largest_rest(struct dc_fill *f)
{
    struct connection *largest = NULL;

    for (unsigned i = 0; i < f->source.n_connections; i++) {
        struct connection *c = &f->source.connections[i];

        if (!c->over && (!largest || c->end - c->pos > largest->end - largest->pos))
            largest = c;
    }
    return largest;
}

/* Half of what another connection has: false when that is not worth a connection. */
static bool split_largest_rest(struct dc_fill *f, uint64_t *ret_from, uint64_t *ret_end)
{
    struct connection *c = find_largest_rest(f);

    if (f->ranges.order != READ_RANGES || !c || c->end == OPEN_END ||
        c->end - c->pos < 2 * SPLIT_LEAST)
        return false;
    uint64_t middle = dc_align_up(c->pos + (c->end - c->pos) / 2, SPLIT_LEAST);
    *ret_from = middle;
    *ret_end = c->end;
    c->end = middle;
    return true;
}

/* A range for this connection; false: there is none. */
static int take_range(struct dc_fill *f, struct connection *c, bool *ret, struct dc_err *err)
{
    uint64_t from = 0, end = 0;

    if (f->tables.map)
        return image_read_share(f, c, ret, err);
    *ret = f->ranges.order == READ_RANGES &&
           (take_missing_range(f, &from, &end) ||
            (f->ranges.tuning.want > 1 && split_largest_rest(f, &from, &end)));
    return *ret ? read_range(f, c, from, end, err) : 0;
}

int connection_next(struct dc_fill *f, struct connection *c, struct dc_err *err)
{
    bool more = false;

    if (take_range(f, c, &more, err) != 0)
        return -1;
    if (!more)
        connection_over(f, c);
    return 0;
}

/*
 * May the source go on under another ETag? What is compared or checked then is what this connection
 * reads: together with bytes of another one, or of an earlier run, it might make a mixture.
 */
static enum dc_other_tag judge_other_tags(const struct dc_fill *f, const struct connection *c)
{
    bool checked = f->request.checksum[0] && c->pipe.digest;
    bool resumed = f->checkpoint.resumed > 0 && !(checked && f->ranges.order == READ_RANGES);

    for (const struct dc_fill *t = f->sharing.followers; t; t = t->sharing.next)
        resumed |= t->checkpoint.resumed > 0;
    if (f->tables.map || resumed)
        return DC_OTHER_TAG_REFUSED;
    return checked ? DC_OTHER_TAG_CHECKED : DC_OTHER_TAG_COMPARED;
}

int connections_begin(struct dc_fill *f, struct dc_err *err)
{
    /* The next window of an image goes to the connection that has read its tables. */
    unsigned first = f->source.connections[0].aside ? 1 : 0;
    struct connection *c = &f->source.connections[first];
    uint64_t from = 0, end = 0;

    bool one = f->request.algorithm[0] ||
               !dc_source_has(&f->request.spec.source, DC_TRAIT_PARALLEL) ||
               f->request.spec.source.bytes_per_s > 0 ||
               (f->ranges.order != READ_RANGES && f->tables.shares < 2);

    c->over = false;
    c->pos = 0;
    c->end = OPEN_END;
    f->source.n_connections = first + 1;
    f->ranges.tuning = (struct tuning){.want = 1, .state = one ? TUNING_SETTLED : TUNING_TRIES};
    if (c->pipe.source && c->pipe.source->other_tag == DC_OTHER_TAG_UNDECIDED)
        c->pipe.source->other_tag = judge_other_tags(f, c);
    if (f->tables.map)
        return connection_next(f, c, err);
    if (f->ranges.order != READ_RANGES)
        return 0;
    if (!take_missing_range(f, &from, &end)) {
        connection_over(f, c);
        return 0;
    }
    return read_range(f, c, from, end, err);
}

static struct connection *find_unused_connection(struct dc_fill *f)
{
    for (unsigned i = 1; i < f->source.n_connections; i++) {
        if (f->source.connections[i].over)
            return &f->source.connections[i];
    }
    return f->source.n_connections < CONNECTIONS_MOST
               ? &f->source.connections[f->source.n_connections]
               : NULL;
}

/* A connection that will come to where c stands, and can read all that c should have. */
static struct connection *find_preceding_connection(struct dc_fill *f,
                                                    const struct connection *c)
{
    for (unsigned i = 0; i < f->source.n_connections; i++) {
        struct connection *n = &f->source.connections[i];

        if (n != c && !n->over && n->end == c->pos && n->pos < n->end && n->reach >= c->end)
            return n;
    }
    return NULL;
}

static int connection_reopen(struct dc_fill *f, struct connection *c, struct dc_err *err)
{
    uint64_t from = c->pos;

    c->trial = false;
    f->ranges.pulled_at_reopen = connections_total(f).pulled;
    if (connection_open(f, c, err) != 0 || pipeline_build(&c->pipe, f->out.options.slot_bytes,
                                                          f->out.target.zero_granule, err) != 0)
        return -1;
    c->pos = OPEN_END;
    return read_range(f, c, from, c->end, err);
}

/* Servers that want fewer connections refuse, hang up or say nothing. */
static bool is_refused(const struct dc_fill *f, const struct connection *c,
                       enum dc_err_kind kind)
{
    return (c->trial || connections_open(f) > 1) &&
           (kind == DC_REMOTE || kind == DC_TIMEOUT || kind == DC_DENIED);
}

bool connection_recover(struct dc_fill *f, struct connection *c, struct dc_err *err)
{
    struct dc_err why = {0};

    if (f->ranges.order != READ_RANGES || !c->pipe.source || c->pipe.digest)
        return false;
    bool whole = c->pipe.source->whole_only && !f->source.options.skips;
    if (!whole && !is_refused(f, c, err->kind))
        return false;
    struct connection *before = find_preceding_connection(f, c);
    /* One on trial gives up at once; a server that restarts ends all of them together. */
    if (!before && !whole && !c->trial &&
        connections_total(f).pulled == f->ranges.pulled_at_reopen)
        return false; /* nobody has brought anything since: the server is gone */
    connection_close(f, c);
    if (before) {
        before->end = c->end;
        c->over = true;
        f->ranges.tuning.state = TUNING_SETTLED;
        f->ranges.tuning.want = connections_open(f);
    } else {
        f->source.options.skips |= whole;
        if (connection_reopen(f, c, &why) != 0)
            return false;
    }
    dc_debug("fill", "%s: %u connections from here on: %s", f->request.id, connections_open(f),
             err->msg);
    dc_err_clear(err);
    return true;
}

/* One more connection, with the next share or half of what another one has to read. */
static int connection_add(struct dc_fill *f, bool *ret, struct dc_err *err)
{
    struct connection *c = find_unused_connection(f);
    uint64_t from = 0, end = 0;

    *ret = false;
    if (!c || (f->tables.map ? f->tables.next_share == f->tables.shares
                             : !split_largest_rest(f, &from, &end)))
        return 0;
    if (f->source.connections[0].pipe.source)
        f->source.connections[0].pipe.source->other_tag = DC_OTHER_TAG_REFUSED;
    *c = (struct connection){.pos = OPEN_END, .trial = f->ranges.order == READ_RANGES};
    if (c == &f->source.connections[f->source.n_connections])
        f->source.n_connections++;
    if (f->tables.map)
        return image_read_share(f, c, ret, err);
    *ret = true;
    if (connection_open(f, c, err) != 0 || pipeline_build(&c->pipe, f->out.options.slot_bytes,
                                                          f->out.target.zero_granule, err) != 0)
        return -1;
    return read_range(f, c, from, end, err);
}

/* Did the last connections bring at least an eighth more? */
static bool tuning_paid(const struct tuning *t, uint64_t rate)
{
    return t->rate == 0 || rate > t->rate + t->rate / 8;
}

int connections_tune(struct dc_fill *f, struct dc_err *err)
{
    struct tuning *t = &f->ranges.tuning;
    uint64_t now = dc_clock_ns(), pulled = connections_total(f).pulled;
    unsigned most = connections_allowed(f);

    if (t->state == TUNING_SETTLED || f->state != FILL_WRITE ||
        (t->since_ns > 0 && now - t->since_ns < LOOK_NS))
        return 0;
    bool first = t->since_ns == 0; /* the second after a change is its slow start */
    uint64_t rate = first ? 0 : (pulled - t->pulled) * DC_NS_PER_S / (now - t->since_ns);
    bool sink_limits = t->full > t->waits;
    t->since_ns = now;
    t->pulled = pulled;
    t->full = t->waits = 0;
    if (first)
        return 0;
    bool paid = tuning_paid(t, rate);
    /* A second may be a slow one by chance. */
    if (!paid && t->state != TUNING_DOUBTS && !sink_limits) {
        t->state = TUNING_DOUBTS;
        return 0;
    }
    t->state = TUNING_TRIES;
    if (sink_limits || rate > RATE_ENOUGH || !paid || t->want >= most || source_has_moved(f)) {
        t->state = TUNING_SETTLED;
        dc_debug("fill", "%s: %u connections, %llu bytes a second", f->request.id, t->want,
                 (unsigned long long)rate);
        return 0;
    }
    t->rate = rate;
    t->since_ns = 0;
    t->want = DC_MIN(2 * t->want, most);
    for (bool added = true; added && connections_open(f) < t->want;) {
        if (connection_add(f, &added, err) != 0)
            return -1;
    }
    return 0;
}
