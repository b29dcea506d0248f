// SPDX-License-Identifier: Apache-2.0
/*
 * fill/shared_leader.c - shares one download among several fills: the leader's side.
 *
 * The first fill of a group (the leader) reads the source. Fills that start meanwhile become
 * followers, and write the leader's buffers to their own targets. A buffer is free once all
 * have written it, so the slowest target sets the pace. A stalled follower is skipped. Like one
 * that joined late, it later copies the missed data from the leader's target.
 *
 * A source error fails all the fills. If only the leader or its target fails, the followers
 * restart from their journals and one of them becomes the leader. Each such restart involves
 * one fill fewer.
 */
#include "fill/steps.h"

#include <assert.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "fill/state.h"
#include "location/source_kinds.h"

/* A follower must be this far ahead for a change of leader to pay off. */
#define TAKE_OVER_MIN_BYTES (8 * DC_MIB)
#define STALL_NS            (2 * DC_NS_PER_S) /* A flush can take this long on a busy disk. */

struct dc_fill_group {
    /* The most recent leader, or NULL. It may be too late to join it. */
    struct dc_fill *leader;
};

int dc_fill_group_new(struct dc_fill_group **ret, struct dc_err *err)
{
    struct dc_fill_group *g = calloc(1, sizeof *g);

    dc_err_clear(err);
    if (!g)
        return dc_fail(err, DC_NO_MEMORY, 0, "group of fills");
    *ret = g;
    return 0;
}

void dc_fill_group_free(struct dc_fill_group *group)
{
    assert(!group || !group->leader);
    free(group);
}

/* --- Joining and leaving --- */

/* A local source is never shared, since each fill must compare its files with its target. */
static bool can_share(const struct dc_fill *f)
{
    const struct dc_fill_spec *spec = &f->request.spec;

    return spec->group && !f->sharing.alone && spec->target != DC_TARGET_DIRECTORY &&
           !spec->keep_tail &&
           !dc_source_has_trait(&spec->source, DC_TRAIT_PIPE | DC_TRAIT_PATH);
}

/*
 * Returns true if followers can still join the leader, which includes during checkpoints. They
 * cannot once the image has outgrown the written map, because missed ranges would be unknown.
 */
static bool accepts_followers(const struct dc_fill *l)
{
    bool reads = l->state <= FILL_SETTLE || l->state == FILL_DRAIN || l->state == FILL_SYNC;

    return reads && l->image.state < IMAGE_ENDED && !l->cancelled && l->err.kind == DC_OK &&
           (!l->out.sink || l->image.bytes <= l->checkpoint.written.size);
}

void sharing_enter(struct dc_fill *f)
{
    struct dc_fill_group *g = f->request.spec.group;

    if (!can_share(f))
        return;
    struct dc_fill *l = g->leader;
    if (!l || !accepts_followers(l)) {
        g->leader = f;
        return;
    }
    if (!fill_request_matches(&f->request, &l->request))
        return;
    f->sharing.leader = l;
    f->sharing.next = l->sharing.followers;
    l->sharing.followers = f;
    memcpy(f->report.shared_with, l->request.id, sizeof f->report.shared_with);
}

bool sharing_take_over(struct dc_fill *f)
{
    struct dc_fill_group *g = f->request.spec.group;
    struct dc_fill *l = f->sharing.leader;

    /* A follower records no block at which it could continue a stream. */
    if (f->checkpoint.written.complete_bytes <
            l->checkpoint.written.complete_bytes + TAKE_OVER_MIN_BYTES ||
        !checkpoint_skips_written(l) || l->ranges.order == READ_STREAM || g->leader != l ||
        !accepts_followers(l) || l->image.state >= IMAGE_ENDED)
        return false;
    g->leader = NULL; /* `f` becomes the leader when it restarts. */
    l->sharing.yields = true;
    fill_wake(l);
    return true;
}

void sharing_leave(struct dc_fill *f)
{
    struct dc_fill_group *g = f->request.spec.group;

    if (g && g->leader == f)
        g->leader = NULL;
    if (!f->sharing.leader)
        return;
    struct dc_fill **at = &f->sharing.leader->sharing.followers;
    while (*at != f)
        at = &(*at)->sharing.next;
    *at = f->sharing.next;
    f->sharing.next = NULL;
    fill_wake(dc_steal(f->sharing.leader));
}

void stop_sharing(struct dc_fill *f)
{
    f->sharing.role = SHARING_ORPHANED;
    f->sharing.alone = true;
}

/* --- Forwarding data to followers --- */

static bool is_following(const struct dc_fill *t)
{
    return t->state == FILL_FOLLOW && t->err.kind == DC_OK &&
           t->sharing.role != SHARING_ORPHANED && !t->cancelled;
}

/*
 * Returns how many of the leader's buffers one follower may hold, leaving some for the
 * download.
 */
static unsigned get_max_held_buffers(const struct dc_fill *t)
{
    return t->out.options.slots - t->out.options.slots / 4;
}

static bool is_stalled(const struct dc_fill *t)
{
    return dc_clock_ns() - t->out.last_completion_ns > STALL_NS;
}

bool follower_has_unflushed(const struct dc_fill *f, uint64_t ns)
{
    bool any = f->out.sink->written > f->out.sink->durable ||
               f->sharing.copied > f->sharing.copied_durable;

    return any && dc_clock_ns() - f->out.synced_ns >= ns;
}

/* Returns true if the follower is flushing, or will flush once its writes complete. */
static bool is_flushing(const struct dc_fill *t)
{
    return t->out.syncing || follower_has_unflushed(t, FLUSH_OVERDUE_NS);
}

bool sharing_ready(const struct dc_fill *f)
{
    for (const struct dc_fill *t = f->sharing.followers; t; t = t->sharing.next) {
        /* Wait for the follower to open its target, so that it misses nothing more. */
        if (t->state == FILL_JOIN)
            return false;
        if (is_following(t) &&
            (is_flushing(t) || t->out.sink->in_flight >= get_max_held_buffers(t)) &&
            !is_stalled(t))
            return false;
    }
    return true;
}

/*
 * Records a range that follower `t` must copy after the next checkpoint. If the range is beyond
 * the written map, `t` starts its own download.
 */
static void skip_follower(const struct dc_fill *f, struct dc_fill *t, uint64_t off,
                          uint64_t end)
{
    if (end > f->checkpoint.written.size)
        stop_sharing(t);
    else
        catchup_mark_missed(&t->sharing.catchup, off, end - off);
}

static void put_to_follower(const struct dc_fill *f, struct dc_fill *t, struct dc_span span,
                            uint64_t image_bytes)
{
    uint64_t end = span.off + image_bytes;

    if (end > t->out.limit) {
        (void)fill_fail_too_small(t, end, "more than ");
        return;
    }
    if (catchup_has(&t->sharing.catchup, span.off, image_bytes))
        return;
    /* A stalled follower must not tie up more buffers. */
    bool full = t->out.sink->in_flight >= t->out.options.slots ||
                (t->out.sink->in_flight >= get_max_held_buffers(t) && is_stalled(t));
    if (t->out.syncing || full) {
        skip_follower(f, t, span.off, end);
        return;
    }
    if (t->out.sink->in_flight == 0)
        t->out.last_completion_ns = dc_clock_ns();
    t->out.touched = true;
    t->out.zeroed += span.kind == DC_SPAN_ZERO ? span.len : 0;
    /* The follower handles any error when it next runs. */
    (void)dc_sink_put(t->out.sink, &span, &t->err);
}

void sharing_put(struct dc_fill *f, const struct dc_span *span, uint64_t image_bytes)
{
    for (struct dc_fill *t = f->sharing.followers; t; t = t->sharing.next) {
        if (!is_following(t))
            continue;
        put_to_follower(f, t, *span, image_bytes);
        if (!is_following(t))
            fill_wake(t);
    }
}

void sharing_submit(struct dc_fill *f)
{
    for (struct dc_fill *t = f->sharing.followers; t; t = t->sharing.next) {
        if (is_following(t) && dc_sink_submit(t->out.sink, &t->err) != 0)
            fill_wake(t);
    }
}

/* --- Notifying followers --- */

void sharing_wake(const struct dc_fill *f)
{
    for (struct dc_fill *t = f->sharing.followers; t; t = t->sharing.next)
        fill_wake(t);
}

void sharing_allow_catchup(struct dc_fill *f, bool all)
{
    f->sharing.needs_drain = false;
    for (struct dc_fill *t = f->sharing.followers; t; t = t->sharing.next) {
        if (t->state == FILL_FOLLOW)
            catchup_mark_ready(&t->sharing.catchup, &f->checkpoint.written, all);
    }
    sharing_wake(f);
}

/* Returns true for errors that any fill of the same source would get. */
static bool is_source_error(enum dc_err_kind kind)
{
    return kind == DC_BAD_INPUT || kind == DC_NOT_FOUND || kind == DC_DENIED ||
           kind == DC_UNSUPPORTED || kind == DC_REMOTE || kind == DC_CORRUPT ||
           kind == DC_CHANGED || kind == DC_TIMEOUT;
}

void sharing_abandon(struct dc_fill *f)
{
    for (struct dc_fill *t = f->sharing.followers; t; t = t->sharing.next) {
        if (t->err.kind == DC_OK && is_source_error(f->err.kind) && !f->cancelled)
            t->err = f->err;
        t->sharing.role = SHARING_ORPHANED;
        fill_wake(t);
    }
}
