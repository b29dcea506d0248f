// SPDX-License-Identifier: Apache-2.0
/*
 * fill/fill.c - the state machine of a fill, driven by an event loop.
 *
 *   start -> read head -> load record -> open target -> [read tables] -> write
 *   write -> drain -> sync -> write        a checkpoint, once a second
 *   write -> drain -> sync -> [verify] -> finish -> done
 *   start -> join -> follow -> drain ...   shares another download (shared_follower.c)
 *   start -> files -> done                 a directory tree (files/files_fill.h)
 *   sync -> start over -> start            another fill takes the lead (shared_leader.c)
 *
 * An error or a cancellation leads to the abort state. That waits for all writes, because the
 * kernel still uses their buffers, and for any flush, because closing the target would block
 * the loop. The fill then fails, or starts over if the source can be read in another way. The
 * state machine runs only from loop callbacks, so nothing is freed while a source or a caller
 * is using it.
 *
 * Only flushed data counts as durable. Reading pauses during a checkpoint, so a target with
 * idle time is flushed early to keep that pause short.
 */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "base/err.h"
#include "base/num.h"
#include "base/program/struct_size.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "fill/readers.h"
#include "fill/state.h"
#include "fill/steps.h"
#include "filter/filter.h"
#include "location/source_kinds.h"

/* --- Progress reports --- */

/*
 * Caps the progress counters, since data that is written and later copied or rewritten is
 * counted twice.
 */
static void limit_to_image(const struct dc_fill *f, struct dc_fill_progress *p)
{
    uint64_t most = f->out.target.size;

    if (!f->out.target.device && f->image.state >= IMAGE_SIZED)
        most = dc_align_up(f->image.bytes, f->out.sink ? f->out.sink->block : 1);
    p->written = DC_MIN(p->written, most);
    p->durable = DC_MIN(p->durable, most);
}

/*
 * Builds a progress report, starting from the previous one. `shown` is the state to report to
 * users.
 */
static void read_progress(const struct dc_fill *f, enum dc_fill_state shown,
                          struct dc_fill_progress *p)
{
    const struct reader_totals total = readers_total(f);
    const struct dc_fill *reading = f->sharing.leader ? f->sharing.leader : f;

    *p = f->report;
    p->state = shown;
    p->waits_for = DC_WAIT_SOURCE;
    if (f->files) {
        dc_files_fill_progress(f->files, p);
        p->pulled += total.pulled;
        p->retries += total.retries;
        p->restarted |= f->checkpoint.restarted;
        return;
    }
    if (fill_is_all_queued(f) && shown == DC_FILL_WRITING)
        p->state = DC_FILL_FLUSHING;
    p->total = f->source.info.served_bytes;
    p->image = f->image.state >= IMAGE_SIZED ? f->image.bytes
                                             : reading->source.readers[0].pipe.recorded_bytes;
    p->touched = f->out.touched || (f->out.target.fd >= 0 && !f->out.target.device);
    /* Include the main stream, even while it is paused. */
    p->connections = f->source.parallel_ranges.running + !readers_are_finished(f);
    p->resumed = f->checkpoint.resumed;
    p->downloads_again = p->resumed > 0 && f->checkpoint.downloads_again;
    p->verified = f->verify.table      ? table_check_get_bytes(f->verify.table)
                  : f->verify.readback ? dc_readback_bytes(f->verify.readback)
                                       : f->verify.verified;
    p->restarted = f->checkpoint.restarted;
    p->resumable = f->checkpoint.saved;
    memcpy(p->format, f->source.info.format, sizeof p->format);
    memcpy(p->validator, f->source.info.validator, sizeof p->validator);
    /* A seek discards buffered data, but the reported count must never decrease. */
    p->pulled = DC_MAX(p->pulled, total.pulled + total.buffered);
    p->retries = total.retries;
    (void)snprintf(p->waits, sizeof p->waits, "%s", readers_get_wait_reason(reading));
    if (f->source.disk && f->source.disk->manifest && !f->source.disk->digest[0] &&
        !f->source.disk->awaits_manifest)
        (void)snprintf(p->note, sizeof p->note,
                       "the checksums in the archive's manifest (.mf) were not compared");
    if (f->out.sink) {
        p->written = f->out.sink->written + f->checkpoint.resumed + f->sharing.copied;
        p->durable = f->out.sink->durable + f->checkpoint.resumed + f->sharing.copied_durable;
        p->zero = f->out.zeroed;
        p->engine = f->out.sink->ops->name;
        if (f->request.spec.target == DC_TARGET_DIRECTORY)
            fill_directory_report(f, p);
    }
    if (f->request.spec.target != DC_TARGET_DIRECTORY &&
        (f->sharing.role != SHARING_READS || f->checkpoint.resumed > 0))
        limit_to_image(f, p);
}

/* Returns true if nothing worth reporting has changed. */
static bool progress_is_same(const struct dc_fill_progress *a, const struct dc_fill_progress *b)
{
    return a->state == b->state && a->total == b->total && a->pulled == b->pulled &&
           a->written == b->written && a->durable == b->durable && a->verified == b->verified &&
           a->files_done == b->files_done && a->retries == b->retries &&
           strcmp(a->waits, b->waits) == 0;
}

/* --- The state machine --- */

enum { TICK_MS = 100, STALL_TICKS = DC_TARGET_STALL_S * 1000 / TICK_MS };

/* --- State handlers. Each returns the next state, or its own state to wait. --- */

static enum fill_state fill_files(struct dc_fill *f)
{
    enum dc_pull got = dc_files_fill_step(f->files, &f->err);

    return got == DC_PULL_WAIT ? FILL_FILES : got == DC_PULL_END ? FILL_DONE : FILL_ABORT;
}

static enum fill_state fill_start(struct dc_fill *f)
{
    if (dc_source_has_trait(&f->request.spec.source, DC_TRAIT_TREE))
        return fill_files_open(f, &f->err) == 0 ? FILL_FILES : FILL_ABORT;
    sharing_enter(f);
    if (f->sharing.leader) {
        fill_source_close(f); /* A rewound source may still be open. */
        return FILL_JOIN;
    }
    return fill_source_open(f, &f->err) == 0 ? FILL_READ_HEAD : FILL_ABORT;
}

/*
 * Takes the checksum from a source that verifies it itself, because no other stage sees
 * encrypted bytes or the index of a chain.
 */
static int take_stored_checksum(struct dc_fill *f, const struct dc_source *source)
{
    if (!source || !source->digest[0])
        return dc_fail(
            &f->err, DC_CORRUPT, 0,
            "the encrypted source was not read to its end, so its checksum is not known");
    memcpy(f->report.digest, source->digest, sizeof source->digest);
    return 0;
}

static int check_checksum(struct dc_fill *f)
{
    const struct pipeline *p = &f->source.readers[0].pipe;
    const char *packed =
        f->source.extent_files ? ": this is the checksum of all extents, concatenated in order"
        : p->n_decoders > 0 || p->wrapper
            ? ": this is the checksum of the file as served, not of the disk in it"
            : "";
    struct dc_stage *digest = p->digest;
    const char *wanted = f->request.checksum;

    if (f->request.algorithm[0] &&
        (f->request.spec.source.key || (p->source && p->source->digest[0])))
        return take_stored_checksum(f, p->source);
    if (!digest)
        return 0;
    if (dc_filter_digest_text(digest, f->source.info.served_bytes, f->report.digest, &f->err) !=
        0)
        return -1;
    if (!wanted[0] || strcmp(f->report.digest, wanted) == 0)
        return 0;
    if (source_has_switched_mirror(f))
        return dc_fail(
            &f->err, DC_CHANGED, 0,
            "the download continued at another mirror, which has a different file: the "
            "checksum of both parts is %s, expected %s",
            f->report.digest, wanted);
    /*
     * A resumed digest may include data from another version of the file, so allow a restart.
     */
    f->verify.suspects_earlier_run =
        f->checkpoint.resumed > 0 && !f->checkpoint.rechecks && f->source.validators[0];
    (void)dc_fail(&f->err, DC_CORRUPT, 0, "the checksum of the source is %s, expected %s%s",
                  f->report.digest, wanted, packed);
    (void)dc_err_set_problem(&f->err, DC_PROBLEM_CHECKSUM);
    return dc_err_set_checksum_differs(&f->err);
}

/* Checks that a source that was read in full delivered its announced size. */
static int check_total(struct dc_fill *f)
{
    uint64_t total = f->source.info.served_bytes,
             pulled = readers_total(f).pulled - f->source.pulled_before_pass;

    if (f->ranges.order == READ_RANGES || f->tables.map || f->source.disk ||
        f->source.retry_layout || total == 0 || pulled == total)
        return 0;
    return dc_fail(&f->err, DC_CORRUPT, 0,
                   "the source delivered %" PRIu64 " bytes, but its reported size is %" PRIu64,
                   pulled, total);
}

static int check_recorded_size(struct dc_fill *f)
{
    const uint64_t recorded = f->source.readers[0].pipe.recorded_bytes;

    if (recorded == 0 || recorded == f->image.bytes)
        return 0;
    return dc_fail(&f->err, DC_CORRUPT, 0,
                   "the backup contains %" PRIu64 " bytes, but its disk had %" PRIu64,
                   f->image.bytes, recorded);
}

static int check_earlier_run(struct dc_fill *f)
{
    const struct checkpoint *c = &f->checkpoint;

    if (!c->rechecks || dc_sum_same(&c->earlier_sum, &c->source_sum))
        return 0;
    f->verify.suspects_earlier_run = true;
    return dc_fail(&f->err, DC_CHANGED, 0, "the source has changed since the interrupted copy");
}

static int check_source(struct dc_fill *f)
{
    if (f->image.state != IMAGE_CHECKED &&
        (check_total(f) != 0 || check_checksum(f) != 0 || check_recorded_size(f) != 0 ||
         check_earlier_run(f) != 0))
        return -1;
    f->image.state = IMAGE_CHECKED;
    return 0;
}

/*
 * Waits for writes in flight, so that followers can copy the data they missed from this target.
 */
static enum fill_state fill_drain_for_followers(struct dc_fill *f)
{
    if (f->out.sink->in_flight > 0)
        return FILL_SETTLE;
    sharing_allow_catchup(f, false);
    return FILL_WRITE;
}

static enum fill_state fill_drain(struct dc_fill *f)
{
    bool all = fill_is_all_queued(f);

    if (f->out.sink->in_flight > 0)
        return FILL_DRAIN;
    if (all && check_source(f) != 0)
        return FILL_ABORT;
    sharing_allow_catchup(f, all);
    checkpoint_capture_digest(f);
    chain_resume_capture(f);
    return FILL_SYNC;
}

static enum fill_state fill_sync(struct dc_fill *f)
{
    f->out.syncing = false;
    switch (dc_sink_sync(f->out.sink, &f->err)) {
    case DC_SYNC_WAIT:
        f->out.syncing = true;
        return FILL_SYNC;
    case DC_SYNC_FAIL:
        return FILL_ABORT;
    case DC_SYNC_DONE:
        break;
    }
    f->out.synced_ns = dc_clock_ns();
    f->sharing.copied_durable = f->sharing.copied;
    bool all = fill_is_all_queued(f);
    /*
     * Skip the journal if the fill is about to finish. Writing it would add about 10% to a
     * small fill.
     */
    bool reads_back = f->request.spec.verify || f->checkpoint.needs_readback;
    bool over = all && !reads_back && !f->sharing.followers;
    if (!over && checkpoint_save(f, &f->err) != 0)
        return FILL_ABORT;
    if (!all)
        return f->sharing.yields ? FILL_START_OVER : FILL_WRITE;
    return reads_back || f->verify.table ? FILL_VERIFY : FILL_FINISH;
}

static void report_content_sum(struct dc_fill *f)
{
    struct dc_sum sum;

    written_sum_all(&f->checkpoint.written, &sum);
    dc_content_sum_write(&(struct dc_content_sum){f->out.sink->block, sum},
                         f->report.content_sum);
}

static enum fill_state fill_finish(struct dc_fill *f)
{
    const struct dc_fill_spec *spec = &f->request.spec;
    uint64_t bytes = DC_MAX(spec->file_bytes, f->image.bytes);

    if (f->sharing.followers)
        return FILL_FINISH; /* Followers still copy from this target. */
    if (spec->target == DC_TARGET_FILE &&
        dc_target_finish_file(&f->out.target, spec->target_path, bytes, &f->err) != 0)
        return FILL_ABORT;
    if ((spec->target == DC_TARGET_DIRECTORY ? fill_directory_publish(f)
                                             : checkpoint_discard(f, &f->err)) != 0)
        return FILL_ABORT;
    if (spec->sums_content && f->checkpoint.written.sums)
        report_content_sum(f);
    return FILL_DONE;
}

static enum fill_state fill_abort(struct dc_fill *f)
{
    struct dc_err ignored = {0}; /* Only the first error is reported. */

    if (f->files && !dc_files_fill_abort(f->files, &f->err))
        return FILL_ABORT;
    if (f->files)
        return fill_prepare_files_start_over(f) ? FILL_START : FILL_FAILED;
    if (f->guard.err.kind == DC_OK && fill_prepare_start_over(f))
        return FILL_START_OVER;
    sharing_abandon(f);
    if (!table_check_cancel(f->verify.table) || !follower_stop_copy(f))
        return FILL_ABORT;
    if (f->verify.readback) {
        dc_readback_cancel(f->verify.readback);
        return FILL_ABORT; /* The read-back's callback wakes the fill. */
    }
    if (f->out.sink && f->out.sink->in_flight > 0)
        return FILL_ABORT;
    if (f->out.syncing && dc_sink_sync(f->out.sink, &ignored) == DC_SYNC_WAIT)
        return FILL_ABORT;
    f->out.syncing = false;
    sharing_leave(f);
    return f->sharing.followers ? FILL_ABORT : FILL_FAILED;
}

static enum fill_state fill_keep_state(struct dc_fill *f)
{
    return f->state;
}

#define TO(s) (1u << FILL_##s)
static const struct {
    const char *name;
    enum fill_state (*step)(struct dc_fill *f);
    unsigned may_go_to;
    enum dc_fill_state shown;
} states[] = {
    [FILL_START] = {"start", fill_start, TO(JOIN) | TO(FILES) | TO(READ_HEAD) | TO(ABORT),
                    DC_FILL_OPENING},
    [FILL_FILES] = {"files", fill_files, TO(DONE) | TO(ABORT), DC_FILL_OPENING},
    [FILL_READ_HEAD] = {"read head", fill_read_head, TO(LOAD_RECORD) | TO(ABORT),
                        DC_FILL_OPENING},
    [FILL_LOAD_RECORD] = {"load record", fill_load_record, TO(OPEN_TARGET) | TO(ABORT),
                          DC_FILL_OPENING},
    [FILL_OPEN_TARGET] = {"open target", fill_open_target,
                          TO(READ_TABLES) | TO(WRITE) | TO(ABORT), DC_FILL_OPENING},
    [FILL_READ_TABLES] = {"read tables", fill_read_tables, TO(WRITE) | TO(ABORT),
                          DC_FILL_OPENING},
    [FILL_WRITE] = {"write", fill_write, TO(READ_TABLES) | TO(SETTLE) | TO(DRAIN) | TO(ABORT),
                    DC_FILL_WRITING},
    [FILL_SETTLE] = {"settle", fill_drain_for_followers, TO(WRITE) | TO(ABORT),
                     DC_FILL_WRITING},
    [FILL_JOIN] = {"join", fill_join, TO(FOLLOW) | TO(START_OVER) | TO(ABORT), DC_FILL_OPENING},
    [FILL_FOLLOW] = {"follow", fill_follow, TO(WRITE) | TO(DRAIN) | TO(START_OVER) | TO(ABORT),
                     DC_FILL_WRITING},
    [FILL_START_OVER] = {"start over", fill_start_over, TO(START) | TO(ABORT), DC_FILL_OPENING},
    [FILL_DRAIN] = {"drain", fill_drain, TO(SYNC) | TO(ABORT), DC_FILL_WRITING},
    [FILL_SYNC] = {"sync", fill_sync,
                   TO(WRITE) | TO(VERIFY) | TO(FINISH) | TO(START_OVER) | TO(ABORT),
                   DC_FILL_WRITING},
    [FILL_VERIFY] = {"verify", fill_verify, TO(FINISH) | TO(ABORT), DC_FILL_VERIFYING},
    [FILL_FINISH] = {"finish", fill_finish, TO(DONE) | TO(ABORT), DC_FILL_FLUSHING},
    [FILL_ABORT] = {"abort", fill_abort, TO(START) | TO(START_OVER) | TO(FAILED),
                    DC_FILL_FLUSHING},
    [FILL_DONE] = {"done", fill_keep_state, 0, DC_FILL_ENDED},
    [FILL_FAILED] = {"failed", fill_keep_state, 0, DC_FILL_ENDED},
};

/* Performs a state transition. No other function may change `f->state`. */
static void fill_enter(struct dc_fill *f, enum fill_state next)
{
    assert(states[f->state].may_go_to & (1u << next));
    dc_debug("fill", "%s: %s -> %s", f->request.id, states[f->state].name, states[next].name);
    f->state = next;
}

/* --- Driving the state machine --- */

/* Redirects the fill to a temporary file, unless it writes in place. */
static int open_replacement(struct dc_fill *f)
{
    struct dc_fill_spec *spec = &f->request.spec;

    if (spec->target != DC_TARGET_FILE || spec->in_place || spec->journal_target)
        return 0;
    if (dc_replacement_open(&f->replacement, spec, &f->guard.source, &f->err) != 0)
        return -1;
    dc_fill_guard_add_replaced(&f->guard, spec->target_path);
    spec->target_path = f->replacement.part.path;
    return 0;
}

/*
 * Releases everything except the struct itself. If `*err` reports success, this also replaces
 * the target file, which can fail.
 */
static void fill_close(struct dc_fill *f, struct dc_fill_progress *progress, struct dc_err *err)
{
    dc_loop_timer_disarm(f->loop, &f->wake);
    dc_loop_timer_disarm(f->loop, &f->tick);
    dc_loop_fd_remove(f->loop, &f->out.watch);
    dc_files_fill_close(f->files);
    f->source.is_rewound = false;
    fill_source_close(f);
    image_close(f);
    dc_vmdk_layout_unref(f->source.retry_layout);
    assert(!f->sharing.followers);
    sharing_leave(f);
    catchup_close(&f->sharing.catchup);
    dc_sink_close(f->out.sink);
    table_check_free(f->verify.table);
    fill_directory_close(f);
    dc_target_close(&f->out.target);
    deferred_zeros_close(&f->out.deferred);
    written_close(&f->checkpoint.written);
    if (f->replacement.part.target && err->kind == DC_OK)
        (void)dc_replacement_commit(&f->replacement, &progress->disk_file, err);
    dc_replacement_close(&f->replacement, progress, err);
    dc_fill_guard_release(&f->guard);
    fill_request_done(&f->request);
}

static void fill_free_at(struct dc_fill **f)
{
    if (*f)
        fill_close(*f, &(struct dc_fill_progress){0}, &(struct dc_err){.kind = DC_CANCELLED});
    free(*f);
}

/*
 * Releases the fill's resources, calls done(), and frees the fill. Nothing may use the loop or
 * the group after that call.
 */
static void fill_end(struct dc_fill *f)
{
    struct dc_fill_progress progress;
    struct dc_err err = f->guard.err.kind != DC_OK ? f->guard.err : f->err, ignored = {0};

    /* Resuming cannot fix a corrupt source. */
    if (err.kind == DC_CORRUPT)
        (void)checkpoint_discard(f, &ignored);
    fill_directory_explain_no_space(f, &err);
    fill_explain_guess(f, &err);
    read_progress(f, states[f->state].shown, &progress);
    fill_close(f, &progress, &err);
    f->ev.done(f->ev.arg, &progress, &err);
    free(f);
}

static void fill_step(struct dc_fill *f)
{
    enum fill_state next;

    while ((next = states[f->state].step(f)) != f->state)
        fill_enter(f, next);
}

static bool fill_has_ended(const struct dc_fill *f)
{
    return f->state == FILL_DONE || f->state == FILL_FAILED;
}

static bool fill_is_ending(const struct dc_fill *f)
{
    return f->state == FILL_ABORT || fill_has_ended(f);
}

/*
 * Submits all queued writes in one batch. An aborting fill does this too, since it waits for
 * them to complete.
 */
static void fill_submit(struct dc_fill *f)
{
    struct dc_err err = {0};

    if (!f->out.sink || dc_sink_submit(f->out.sink, &err) == 0)
        return;
    if (!fill_is_ending(f)) {
        f->err = err;
        fill_enter(f, FILL_ABORT);
    }
    fill_step(f);
}

static void fill_run(struct dc_fill *f)
{
    if (f->guard.err.kind != DC_OK)
        f->err = f->guard.err;
    if (f->cancelled && f->err.kind == DC_OK)
        (void)dc_fail(&f->err, DC_CANCELLED, 0, "the fill was cancelled");
    if (f->err.kind != DC_OK && !fill_is_ending(f))
        fill_enter(f, FILL_ABORT);
    fill_step(f);
    fill_submit(f);
    sharing_submit(f);
    if (fill_has_ended(f))
        fill_end(f);
}

static void on_wake(struct dc_loop_timer *t)
{
    fill_run(dc_container_of(t, struct dc_fill, wake));
}

static void sink_ready(struct dc_loop_fd *w, uint32_t events)
{
    struct dc_fill *f = dc_container_of(w, struct dc_fill, out.watch);
    struct dc_err err = {0};

    (void)events;
    f->out.last_completion_ns = dc_clock_ns();
    f->stalled_ticks = 0;
    if (dc_sink_reap(f->out.sink, &err) != 0 && f->err.kind == DC_OK)
        f->err = err;
    if (f->sharing.leader && f->sharing.leader->sharing.starved)
        fill_wake(f->sharing.leader);
    fill_run(f);
}

/*
 * Reports a stalled target. Nothing more can be done, because I/O in the kernel cannot be
 * cancelled.
 */
static void report_stalled_target(struct dc_fill *f, struct dc_fill_progress *now)
{
    const bool has_work = f->files
                              ? dc_files_fill_is_writing(f->files)
                              : f->out.sink && (f->out.sink->in_flight > 0 || f->out.syncing);
    const bool has_moved = now->written != f->report.written ||
                           now->durable != f->report.durable ||
                           now->files_done != f->report.files_done;

    f->stalled_ticks = has_work && !has_moved && !now->waits[0] ? f->stalled_ticks + 1 : 0;
    if (f->stalled_ticks >= STALL_TICKS)
        dc_target_report_stall(now);
}

static void on_tick(struct dc_loop_timer *t)
{
    struct dc_fill *f = dc_container_of(t, struct dc_fill, tick);
    struct dc_fill_progress now;

    dc_loop_timer_arm(f->loop, t, TICK_MS);
    dc_fill_guard_renew(&f->guard);
    read_progress(f, states[f->state].shown, &now);
    report_stalled_target(f, &now);
    if (f->ev.progress && !progress_is_same(&now, &f->report)) {
        now.touched &= !f->replacement.part.target;
        f->report = now;
        f->ev.progress(f->ev.arg, &now);
    }
    fill_wake(f); /* A checkpoint may be due even if no data arrives. */
}

/* --- Starting a fill --- */

static int fill_make(struct dc_loop *loop, const struct dc_fill_spec *spec,
                     const struct dc_fill_events *events, struct dc_fill **ret,
                     struct dc_err *err)
{
    DC_AUTO(fill_free_at) struct dc_fill *f = calloc(1, sizeof *f);

    assert(events->done);
    if (!f)
        return dc_fail(err, DC_NO_MEMORY, 0, "fill");
    f->loop = loop;
    f->ev = *events;
    f->wake.fire = on_wake;
    f->tick.fire = on_tick;
    f->out.watch = (struct dc_loop_fd){.ready = sink_ready, .fd = -1};
    f->out.target.fd = -1;
    f->source.range_policy = spec->source.single_request ? DC_RANGES_NEVER : DC_RANGES_TESTED;
    if (fill_request_make(spec, &f->request, err) != 0)
        return -1;
    *ret = dc_steal(f);
    return 0;
}

int dc_fill_start_sized(struct dc_loop *loop, const struct dc_fill_spec *spec, size_t spec_size,
                        size_t source_size, const struct dc_fill_events *events,
                        size_t events_size, struct dc_fill **ret, struct dc_err *err)
{
    DC_AUTO(fill_free_at) struct dc_fill *f = NULL;

    dc_err_clear(err);
    if (dc_check_struct_size("dc_source_spec", source_size, sizeof spec->source, err) != 0 ||
        dc_check_struct_size("dc_fill_spec", spec_size, sizeof *spec, err) != 0 ||
        dc_check_struct_size("dc_fill_events", events_size, sizeof *events, err) != 0 ||
        fill_make(loop, spec, events, &f, err) != 0)
        return -1;
    if (dc_fill_guard_take(&f->guard, &f->request.spec) != 0)
        f->err = f->guard.err;
    const enum fill_state next =
        f->err.kind == DC_OK && open_replacement(f) == 0 ? fill_start(f) : FILL_ABORT;
    if (f->err.kind == DC_BAD_INPUT) {
        *err = f->err;
        return -1;
    }
    fill_enter(f, next);
    dc_loop_timer_arm(loop, &f->tick, TICK_MS);
    fill_wake(f); /* Also reports any error from fill_start(). */
    *ret = dc_steal(f);
    return 0;
}

struct dc_fill_guard *dc_fill_get_guard(struct dc_fill *fill)
{
    return &fill->guard;
}

void dc_fill_limit(struct dc_fill *fill, uint64_t bytes_per_s)
{
    if (fill_has_ended(fill))
        return;
    /* Sources opened later take the limit from the spec. */
    fill->request.spec.source.bytes_per_s = bytes_per_s;
    if (fill->files)
        dc_files_fill_limit(fill->files, bytes_per_s);
    if (fill->source.http)
        dc_http_set_rate_limit(fill->source.http, bytes_per_s);
}

void dc_fill_allow_connections(struct dc_fill *fill, unsigned connections)
{
    if (fill_has_ended(fill))
        return;
    fill->request.spec.connections = connections;
    fill->source.parallel_ranges.max_connections = dc_connection_limit(connections);
}

void dc_fill_cancel(struct dc_fill *fill)
{
    if (fill_has_ended(fill))
        return;
    fill->cancelled = true;
    fill_wake(fill);
}
