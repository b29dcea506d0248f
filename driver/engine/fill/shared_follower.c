// SPDX-License-Identifier: Apache-2.0
/*
 * fill/shared_follower.c - a fill that writes what another one reads.
 *
 *   join -> follow -> drain -> sync -> [verify] -> finish -> done
 *
 * It has a target, a sink, a journal and an end of its own; from the leader it has the bytes, its
 * knowledge of the image and the digest. Killed, it goes on from its journal, as a leader or as a
 * follower; a leader that has much less than one that joins follows that.
 *
 * Ways to fail: its target does, and then it leaves and nobody else notices; the leader does, see
 * shared_leader.c; the leader's target cannot be read, and then it starts over with a download of
 * its own.
 */
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/log.h"
#include "fill/state.h"
#include "fill/steps.h"

#define FLUSH_NS      (1 * DC_NS_PER_S) /* as often as the leader's checkpoints */
#define JOURNAL_SHARE 100               /* of the time goes to a journal: one part */

/* --- Coming in --- */

static int sink_open(struct dc_fill *f)
{
    const struct dc_fill *l = f->sharing.leader;

    f->out.options = l->out.options;
    f->out.options.engine = f->request.spec.engine;
    f->out.options.block_least = l->out.sink->block;
    f->out.options.buffer_owner = l->out.sink;
    if (dc_sink_open(&f->out.target, &f->out.options, &f->out.sink, &f->err) != 0 ||
        fill_sink_watch(f) != 0)
        return -1;
    return catchup_open(&l->checkpoint.written, &f->checkpoint.written, &f->sharing.catchup,
                        &f->err);
}

/* What an earlier run has left is of one version: all that comes has to be of that too. */
static bool keep_to_version(struct dc_fill *f, struct dc_fill *leader)
{
    struct dc_source *source = leader->source.readers[0].pipe.source;

    if (source)
        source->other_tag = DC_OTHER_TAG_REFUSED;
    f->sharing.alone = source_has_moved(leader);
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
        return fill_target_waits(f) ? FILL_JOIN : FILL_ABORT;
    if (f->out.target.block > l->out.sink->block) {
        dc_debug("fill", "%s: blocks of %u bytes cannot share", f->request.id,
                 f->out.target.block);
        f->sharing.alone = true;
        return FILL_START_OVER;
    }
    if (f->checkpoint.resumed > 0 && !keep_to_version(f, l))
        return FILL_START_OVER;
    if (sharing_take_over(f))
        return FILL_START_OVER;
    /* The leader's checksum does not cover what an earlier run wrote here: copy that instead. */
    if (f->checkpoint.resumed > 0 && checkpoint_needs_recheck(f))
        return checkpoint_discard(f, &f->err) == 0 ? FILL_START_OVER : FILL_ABORT;
    if (sink_open(f) != 0)
        return FILL_ABORT;
    f->out.synced_ns = f->out.answered_ns = dc_clock_ns();
    l->sharing.unsettled = l->sharing.unsettled || f->sharing.catchup.left > 0;
    fill_wake(l);
    return FILL_FOLLOW;
}

enum fill_state fill_join(struct dc_fill *f)
{
    if (f->sharing.role == SHARING_ORPHANED)
        return FILL_START_OVER;
    return f->sharing.leader->out.sink ? open_target(f) : FILL_JOIN;
}

/* --- What was before --- */

static void on_copy_end(void *arg, const struct dc_target_copy_end *end)
{
    struct dc_fill *f = arg;

    f->sharing.copy = NULL; /* it has freed itself */
    fill_wake(f);
    if (end->err.kind == DC_OK) {
        catchup_copied(&f->sharing.catchup);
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
            break; /* the leader's tail: ours is another one */
        range[n].len = DC_MIN(range[n].len, end - range[n].off);
        f->sharing.copying += range[n].len;
        n++;
    }
    if (n == 0) {
        catchup_copied(&f->sharing.catchup);
        return 0;
    }
    f->out.touched = true;
    return dc_target_copy_start(f->loop, &f->sharing.leader->out.target, &f->out.target, range,
                                n, &ev, &f->sharing.copy, &f->err);
}

bool follower_rests(struct dc_fill *f)
{
    if (f->sharing.copy)
        dc_target_copy_cancel(f->sharing.copy); /* its end runs us again */
    return !f->sharing.copy;
}

/* --- What comes --- */

/*
 * While the leader puts nothing: a flush is for all that has been written, and nothing comes in
 * between. A slow target may never be through with it in these moments.
 */
static bool flush_due(const struct dc_fill *f)
{
    return f->out.sink->in_flight == 0 &&
           (f->sharing.leader->state == FILL_WRITE ? follower_has_unflushed(f, LATE_NS)
                                                   : follower_has_unflushed(f, FLUSH_NS));
}

/* Where the journals' disk is slow, those of many followers must not take the time of the loop. */
static int journal_write(struct dc_fill *f)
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
        catchup_keep(&f->sharing.catchup, &f->sharing.leader->checkpoint.written,
                     f->sharing.leader->image.bytes, &f->checkpoint.written);
        checkpoint_note_digest(f);
        f->sharing.copied_flushing = f->sharing.copied;
        f->out.answered_ns = dc_clock_ns();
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
    return journal_write(f);
}

/* All is here: from now on it is a fill like any other that has read its source to the end. */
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
    f->out.tail_at =
        dc_align_up(f->image.bytes, f->out.sink->block); /* the last block was padded */
    return fill_is_all_put(f) ? FILL_DRAIN : FILL_WRITE;
}

enum fill_state fill_follow(struct dc_fill *f)
{
    if (f->sharing.role == SHARING_ORPHANED)
        return FILL_START_OVER;
    if (!f->sharing.copy && f->sharing.catchup.ready > 0 && start_copy(f) != 0)
        return FILL_ABORT;
    if ((f->out.syncing || flush_due(f)) && flush_target(f) != 0)
        return FILL_ABORT;
    if (f->sharing.leader->image.state == IMAGE_CHECKED && f->sharing.catchup.left == 0 &&
        !f->sharing.copy && f->out.sink->in_flight == 0 && !f->out.syncing)
        return finish_following(f);
    return FILL_FOLLOW;
}

/* --- Starting anew, with what the journal tells of --- */

static void undo_following(struct dc_fill *f)
{
    dc_loop_fd_remove(f->loop, &f->out.watch);
    fill_source_close(f);
    image_close(f);
    dc_sink_close(f->out.sink);
    f->out.sink = NULL;
    dc_target_close(&f->out.target);
    catchup_close(&f->sharing.catchup);
    deferred_zeros_close(&f->out.deferred);
    written_close(&f->checkpoint.written);
    f->verify = (struct verification){0};
    f->sharing.role = SHARING_READS;
    f->out.syncing = f->sharing.unsettled = f->sharing.yields = false;
    f->out.zeroed = f->sharing.copied = f->sharing.copied_durable = f->checkpoint.resumed = 0;
    f->report.shared_with[0] = '\0';
}

enum fill_state fill_start_over(struct dc_fill *f)
{
    struct dc_err ignored = {0};

    if (!follower_rests(f) || (f->out.sink && f->out.sink->in_flight > 0))
        return FILL_START_OVER;
    if (f->sharing
            .followers) { /* of one that yields: they go first, and follow whom it will follow */
        sharing_abandon(f);
        return FILL_START_OVER;
    }
    if (f->out.syncing && dc_sink_sync(f->out.sink, &ignored) == DC_SYNC_WAIT)
        return FILL_START_OVER;
    sharing_leave(f);
    undo_following(f);
    return FILL_START;
}
