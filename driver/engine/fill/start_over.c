// SPDX-License-Identifier: Apache-2.0
/*
 * fill/start_over.c - which failures make a fill start over, and how it then reads its source.
 *
 * Ranges are an optimisation, so a fill that fails with them tries once more with a plain GET:
 *
 *   DC_RANGES_TESTED -> DC_RANGES_TO_RESUME -> DC_RANGES_TRUSTED
 *
 * The last step is for the few images that cannot be read as a stream. Their ranges may work
 * after all, given more time and no second connection. If the plain GET had no Content-Length,
 * that step also obtains the size from a range response.
 */
#include <string.h>

#include "base/err.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "fill/state.h"
#include "fill/steps.h"
#include "fill/vmdk_archive.h"
#include "source/http/recovery.h"

static bool may_be_mixed(const struct dc_fill *f)
{
    return dc_download_may_be_mixed(f->source.range_outcome, f->source.validators, &f->err);
}

static bool was_overwritten(const struct dc_fill *f)
{
    for (unsigned i = 0; i < MAX_READERS; i++) {
        const struct dc_source *source = f->source.readers[i].pipe.source;

        if (source && source->was_overwritten)
            return true;
    }
    return false;
}

static bool needs_plain_get(const struct dc_fill *f)
{
    /* The reorder buffer for parallel ranges may have taken memory that a decoder needs. */
    const bool lacks_memory =
        f->err.kind == DC_NO_MEMORY && f->source.parallel_ranges.active_source;

    return f->source.range_policy == DC_RANGES_TESTED &&
           (f->source.range_outcome == DC_RANGES_FAILED || may_be_mixed(f) || lacks_memory);
}

static bool streams_for_lack_of_size(const struct dc_fill *f)
{
    const struct dc_source *source = f->source.readers[0].pipe.source;

    return f->source.range_policy != DC_RANGES_TRUSTED && source && source->needs_size_to_seek;
}

static bool needs_ranges(const struct dc_fill *f)
{
    const bool streams_for_digest = f->source.range_policy == DC_RANGES_TESTED &&
                                    f->ranges.order == READ_IMAGE_TABLES && !f->tables.map &&
                                    !f->tables.load;

    return (f->source.range_policy == DC_RANGES_TO_RESUME || streams_for_digest ||
            streams_for_lack_of_size(f)) &&
           f->source.readers[0].pipe.n_decoders == 0 &&
           (f->err.kind == DC_UNSUPPORTED || f->err.kind == DC_EXHAUSTED);
}

/*
 * Returns true if the image was streamed only to verify the archive's checksum, and turned out
 * not to be streamable.
 */
static bool needs_sum_first(const struct dc_fill *f)
{
    const struct pipeline *p = &f->source.readers[0].pipe;

    return f->err.kind == DC_UNSUPPORTED && p->sum_state == SUM_WHILE_COPYING && p->head.format;
}

/*
 * Returns the VMDK layout if a second pass is needed because extents preceded their descriptor
 * in an archive, otherwise NULL.
 */
static struct dc_vmdk_layout *find_late_layout(const struct dc_fill *f)
{
    const struct dc_stage *stage = f->source.readers[0].pipe.extents.stage;

    return stage ? archive_extents_get_retry_layout(stage) : NULL;
}

/*
 * Selects another way to read the source, or returns false. The journal is kept only if ranges
 * failed without casting doubt on the written data.
 */
static bool choose_retry_strategy(struct dc_fill *f)
{
    struct dc_source *source = f->source.readers[0].pipe.source;
    struct dc_vmdk_layout *late = find_late_layout(f);
    bool keeps_journal = false;

    if (f->verify.suspects_earlier_run) {
        f->checkpoint.restarted = true;
    } else if (was_overwritten(f)) {
        if (f->source.was_overwritten)
            return false;
        f->source.was_overwritten = true;
        dc_vmdk_layout_unref(dc_steal(f->source.retry_layout));
    } else if (late) {
        f->source.retry_layout = dc_vmdk_layout_ref(late);
    } else if (needs_plain_get(f)) {
        keeps_journal = !may_be_mixed(f);
        f->source.range_policy = DC_RANGES_TO_RESUME;
        f->source.range_err = f->err;
        f->source.is_rewound = keeps_journal && source && dc_source_http_rewind(source);
    } else if (needs_sum_first(f)) {
        f->source.sum_first = true;
    } else if (needs_ranges(f)) {
        f->source.requests_size = streams_for_lack_of_size(f);
        memcpy(f->source.streamed_format, f->source.info.format,
               sizeof f->source.streamed_format);
        f->source.range_policy = DC_RANGES_TRUSTED;
        f->source.range_err = f->err;
    } else {
        return false;
    }
    return keeps_journal || checkpoint_discard(f, &(struct dc_err){0}) == 0;
}

/*
 * If the plain GET or the request for the size gets no valid response, reports the original
 * error, which is more informative.
 */
static void restore_first_error(struct dc_fill *f)
{
    const struct dc_source *source = f->source.readers[0].pipe.source;

    if (!source || source->has_info || f->err.kind == DC_CHANGED)
        return;
    if (f->source.range_policy == DC_RANGES_TO_RESUME || f->source.requests_size)
        f->err = f->source.range_err;
    if (f->source.requests_size)
        memcpy(f->source.info.format, f->source.streamed_format, sizeof f->source.info.format);
}

/* Returns true if a restore of files should begin again, with the same way of reading. */
static bool restarts_restore(struct dc_fill *f)
{
    const bool lacks_files = f->checkpoint.chain.resumed_at > 0 &&
                             f->out.directory.layout != DIRECTORY_CLOSED &&
                             f->err.kind == DC_PRECONDITION;

    if (f->request.spec.target != DC_TARGET_DIRECTORY ||
        !(lacks_files || fill_directory_give_up_overhead(f)) ||
        checkpoint_discard(f, &(struct dc_err){0}) != 0)
        return false;
    f->checkpoint.restarted |= f->checkpoint.chain.resumed_at > 0;
    f->checkpoint.chain = (struct chain_resume){0};
    return true;
}

static bool chooses_another_way(struct dc_fill *f)
{
    /*
     * Do not restart once files are unpacked, since they could get mixed with another
     * version's.
     */
    if (f->request.spec.target == DC_TARGET_DIRECTORY && f->out.touched)
        return false;
    if (choose_retry_strategy(f))
        return true;
    restore_first_error(f);
    return false;
}

bool fill_prepare_start_over(struct dc_fill *f)
{
    if (f->cancelled || !(restarts_restore(f) || chooses_another_way(f)))
        return false;
    dc_debug("fill", "%s: starting over: %s", f->request.id, f->err.msg);
    f->source.retries_closed++;
    f->source.follows_change |= f->err.kind == DC_CHANGED;
    dc_err_clear(&f->err);
    return true;
}

bool fill_prepare_files_start_over(struct dc_fill *f)
{
    struct dc_fill_progress progress;

    if (f->cancelled || f->source.range_policy != DC_RANGES_TESTED ||
        !dc_files_fill_may_be_mixed(f->files, &f->err))
        return false;
    dc_debug("fill", "%s: starting over: %s", f->request.id, f->err.msg);
    dc_files_fill_progress(f->files, &progress);
    dc_files_fill_close(dc_steal(f->files));
    f->source.range_policy = DC_RANGES_TO_RESUME;
    f->source.pulled_closed += progress.pulled;
    f->source.retries_closed += progress.retries + 1;
    f->checkpoint.restarted = progress.resumed > 0;
    f->source.follows_change |= f->err.kind == DC_CHANGED;
    dc_err_clear(&f->err);
    return true;
}
