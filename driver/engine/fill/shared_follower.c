// SPDX-License-Identifier: Apache-2.0
/*
 * fill/shared_follower.c - a fill (follower) that writes data downloaded by another (leader).
 *
 *   join -> follow -> drain -> sync -> [verify] -> finish -> done
 *
 * A follower has its own target, sink, journal and result. The leader supplies the data, the
 * image's metadata and the digest. After a crash, a follower resumes from its journal in either
 * role. If it is much further along than the leader, they swap roles.
 *
 * If the follower's target fails, the other fills are unaffected. If the leader's target cannot
 * be read, the follower starts its own download. For failures of the leader, see
 * shared_leader.c.
 */
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/log.h"
#include "fill/state.h"
#include "fill/steps.h"

#define FLUSH_NS      (1 * DC_NS_PER_S) /* The same interval as the leader's checkpoints. */
#define JOURNAL_SHARE 100 /* Spend at most 1/100 of the time writing the journal. */

/* --- Joining a leader --- */

static int open_sink(struct dc_fill *f)
{
    const struct dc_fill *l = f->sharing.leader;

    f->out.options = l->out.options;
    f->out.options.engine = f->request.spec.engine;
    f->out.options.min_block = l->out.sink->block;
    f->out.options.buffer_owner = l->out.sink;
    if (dc_sink_open(&f->out.target, &f->out.options, &f->out.sink, &f->err) != 0 ||
        fill_sink_watch(f) != 0)
        return -1;
    return catchup_open(&l->checkpoint.written, &f->checkpoint.written, &f->sharing.catchup,
                        &f->err);
}

/*
 * Forbids the leader to continue under another ETag, since this fill's resumed data belongs to
 * one version. Returns false if the leader has already done so.
 */
static bool pin_leader_version(struct dc_fill *f, struct dc_fill *leader)
{
    struct dc_source *source = leader->source.readers[0].pipe.source;

    if (source)
        source->on_etag_change = DC_ETAG_CHANGE_FAIL;
    f->sharing.alone = source_has_switched_mirror(leader);
    return !f->sharing.alone;
}

static enum fill_state open_target(struct dc_fill *f)
{
    struct dc_fill *l = f->sharing.leader;

    f->source.info = l->source.info;
    memcpy(f->source.validators, l->source.validators, sizeof f->source.validators);
    f->source.has_weak_version = l->source.has_weak_version;
    f->image.state = DC_MIN(l->image.state, IMAGE_SIZED);
    f->image.bytes = l->image.bytes;
    f->source.unpack_bytes = l->source.unpack_bytes;
    f->sharing.role = SHARING_FOLLOWS;
    if (fill_target_open(f) != 0)
        return fill_should_retry_target(f) ? FILL_JOIN : FILL_ABORT;
    if (f->out.target.block > l->out.sink->block) {
        dc_debug("fill", "%s: a target with blocks of %u bytes cannot share a download",
                 f->request.id, f->out.target.block);
        f->sharing.alone = true;
        return FILL_START_OVER;
    }
    if (f->checkpoint.resumed > 0 && !pin_leader_version(f, l))
        return FILL_START_OVER;
    if (sharing_take_over(f))
        return FILL_START_OVER;
    /*
     * The leader's checksum does not cover data from this fill's earlier run, so discard that
     * and copy from the leader.
     */
    if (f->checkpoint.resumed > 0 && checkpoint_needs_recheck(f))
        return checkpoint_discard(f, &f->err) == 0 ? FILL_START_OVER : FILL_ABORT;
    if (open_sink(f) != 0)
        return FILL_ABORT;
    f->out.synced_ns = f->out.last_completion_ns = dc_clock_ns();
    l->sharing.needs_drain = l->sharing.needs_drain || f->sharing.catchup.left > 0;
    fill_wake(l);
    return FILL_FOLLOW;
}

enum fill_state fill_join(struct dc_fill *f)
{
    if (f->sharing.role == SHARING_ORPHANED)
        return FILL_START_OVER;
    return f->sharing.leader->out.sink ? open_target(f) : FILL_JOIN;
}

/* --- Copying missed data from the leader's target --- */

static void on_copy_end(void *arg, const struct dc_target_copy_end *end)
{
    struct dc_fill *f = arg;

    f->sharing.copy = NULL; /* The copy has freed itself. */
    fill_wake(f);
    if (end->err.kind == DC_OK) {
        catchup_mark_copied(&f->sharing.catchup);
        f->sharing.copied += f->sharing.copying;
        f->out.zeroed += end->zeros;
        return;
    }
    if (end->from_failed)
        stop_sharing(f);
    else if (end->err.kind != DC_CANCELLED && f->err.kind == DC_OK)
        f->err = end->err;
}

static int start_copy(struct dc_fill *f)
{
    const struct dc_target_copy_events ev = {.done = on_copy_end, .arg = f};
    struct dc_target_copy_range range[DC_TARGET_COPY_RANGES];
    uint64_t end = dc_align_up(f->sharing.leader->image.bytes, f->out.sink->block), from = 0;
    size_t n = 0;

    end = DC_MIN(end, f->out.target.size);
    f->sharing.copying = 0;
    while (n < DC_TARGET_COPY_RANGES &&
           catchup_take(&f->sharing.catchup, from, &range[n].off, &range[n].len)) {
        from = range[n].off + range[n].len;
        if (range[n].off >= end)
            break; /* Beyond the image. Each fill zeroes the rest of its own volume. */
        range[n].len = DC_MIN(range[n].len, end - range[n].off);
        f->sharing.copying += range[n].len;
        n++;
    }
    if (n == 0) {
        catchup_mark_copied(&f->sharing.catchup);
        return 0;
    }
    f->out.touched = true;
    return dc_target_copy_start(f->loop, &f->sharing.leader->out.target, &f->out.target, range,
                                n, &ev, &f->sharing.copy, &f->err);
}

bool follower_stop_copy(struct dc_fill *f)
{
    if (f->sharing.copy)
        dc_target_copy_cancel(f->sharing.copy); /* The copy's callback wakes the fill. */
    return !f->sharing.copy;
}

/* --- Writing the leader's data --- */

/*
 * Returns true if the follower should flush. It accepts no writes while flushing, so it prefers
 * the leader's pauses. A slow target may never be idle then, so it also flushes after
 * FLUSH_OVERDUE_NS.
 */
static bool is_flush_due(const struct dc_fill *f)
{
    return f->out.sink->in_flight == 0 &&
           (f->sharing.leader->state == FILL_WRITE ? follower_has_unflushed(f, FLUSH_OVERDUE_NS)
                                                   : follower_has_unflushed(f, FLUSH_NS));
}

/*
 * Saves the journal, rate-limited so that many followers on a slow disk cannot monopolize the
 * event loop.
 */
static int write_journal(struct dc_fill *f)
{
    uint64_t begun = dc_clock_ns();

    if (f->checkpoint.next_ns > begun)
        return 0;
    if (checkpoint_save(f, &f->err) != 0)
        return -1;
    f->checkpoint.next_ns = dc_clock_ns() + JOURNAL_SHARE * (dc_clock_ns() - begun);
    return 0;
}

static int flush_target(struct dc_fill *f)
{
    if (!f->out.syncing) {
        catchup_record_written(&f->sharing.catchup, &f->sharing.leader->checkpoint.written,
                               f->sharing.leader->image.bytes, &f->checkpoint.written);
        checkpoint_capture_digest(f);
        f->sharing.copied_flushing = f->sharing.copied;
        f->out.last_completion_ns = dc_clock_ns();
    }
    f->out.syncing = false;
    switch (dc_sink_sync(f->out.sink, &f->err)) {
    case DC_SYNC_WAIT:
        f->out.syncing = true;
        return 0;
    case DC_SYNC_FAIL:
        return -1;
    case DC_SYNC_DONE:
        break;
    }
    f->out.synced_ns = dc_clock_ns();
    f->sharing.copied_durable = f->sharing.copied_flushing;
    fill_wake(f->sharing.leader);
    return write_journal(f);
}

/*
 * Leaves the leader once all data is written, and continues like any fill that has finished
 * reading.
 */
static enum fill_state finish_following(struct dc_fill *f)
{
    const struct dc_fill *l = f->sharing.leader;

    f->source.info = l->source.info;
    f->image.bytes = l->image.bytes;
    f->image.state = IMAGE_CHECKED;
    memcpy(f->report.digest, l->report.digest, sizeof f->report.digest);
    if (l->checkpoint.written.sums)
        written_sum_all(&l->checkpoint.written, &f->checkpoint.written.sum);
    sharing_leave(f);
    /* The last block was padded. */
    f->out.tail_at = dc_align_up(f->image.bytes, f->out.sink->block);
    return fill_is_all_queued(f) ? FILL_DRAIN : FILL_WRITE;
}

enum fill_state fill_follow(struct dc_fill *f)
{
    if (f->sharing.role == SHARING_ORPHANED)
        return FILL_START_OVER;
    if (!f->sharing.copy && f->sharing.catchup.ready > 0 && start_copy(f) != 0)
        return FILL_ABORT;
    if ((f->out.syncing || is_flush_due(f)) && flush_target(f) != 0)
        return FILL_ABORT;
    if (f->sharing.leader->image.state == IMAGE_CHECKED && f->sharing.catchup.left == 0 &&
        !f->sharing.copy && f->out.sink->in_flight == 0 && !f->out.syncing)
        return finish_following(f);
    return FILL_FOLLOW;
}

/* --- Restarting from the journal --- */

static void reset_fill(struct dc_fill *f)
{
    dc_loop_fd_remove(f->loop, &f->out.watch);
    fill_source_close(f);
    image_close(f);
    dc_sink_close(f->out.sink);
    table_check_free(dc_steal(f->verify.table));
    f->out.sink = NULL;
    dc_target_close(&f->out.target);
    catchup_close(&f->sharing.catchup);
    deferred_zeros_close(&f->out.deferred);
    written_close(&f->checkpoint.written);
    f->verify = (struct verification){0};
    f->sharing.role = SHARING_READS;
    f->out.syncing = f->sharing.needs_drain = f->sharing.yields = false;
    f->out.zeroed = f->sharing.copied = f->sharing.copied_durable = f->checkpoint.resumed = 0;
    f->report.shared_with[0] = '\0';
}

enum fill_state fill_start_over(struct dc_fill *f)
{
    struct dc_err ignored = {0};

    if (!follower_stop_copy(f) || (f->out.sink && f->out.sink->in_flight > 0))
        return FILL_START_OVER;
    /*
     * A leader must wait until its followers have left. They restart too, and join the next
     * leader.
     */
    if (f->sharing.followers) {
        sharing_abandon(f);
        return FILL_START_OVER;
    }
    if (f->out.syncing && dc_sink_sync(f->out.sink, &ignored) == DC_SYNC_WAIT)
        return FILL_START_OVER;
    sharing_leave(f);
    reset_fill(f);
    return FILL_START;
}
