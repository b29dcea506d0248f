// SPDX-License-Identifier: Apache-2.0
/* fill/chain_resume.c - tracks the block at which the restore of a chain can resume. */
#include "fill/chain_resume.h"

#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "fill/state.h"
#include "filter/filter.h"

/* Unpacking pauses for a checkpoint, so these should take at most 1/20 of the time. */
enum { ARCHIVE_CHECKPOINT_SHARE = 20 };
#define ARCHIVE_INTERVAL_MAX_NS (60 * DC_NS_PER_S)

const char *chain_resume_get_identity(const struct dc_fill *f)
{
    const struct pipeline *p = &f->source.readers[0].pipe;

    if (p->source->starts_block)
        return p->source->index_sha256;
    return f->request.spec.source.compression && p->source->info.seekable && p->digest &&
                   dc_starts_with(f->request.checksum, "sha256:")
               ? f->request.checksum + strlen("sha256:")
               : NULL;
}

/* `off` is the end of a frame. */
static bool can_continue_at(struct dc_source *source, uint64_t off)
{
    return source->starts_block ? source->starts_block(source, off)
                                : off < source->info.served_bytes;
}

bool chain_resume_is_possible(const struct dc_fill *f)
{
    const struct pipeline *p = &f->source.readers[0].pipe;

    return f->request.spec.journal_path && !f->sharing.leader &&
           f->ranges.order == READ_STREAM && chain_resume_get_identity(f) &&
           p->n_decoders == 1 && p->top->up == p->decoder && !(p->digest && dc_is_fips_mode());
}

void chain_resume_begin(struct dc_fill *f)
{
    struct chain_resume *r = &f->checkpoint.chain;

    *r = (struct chain_resume){.is_tracked = chain_resume_is_possible(f)};
    if (r->is_tracked)
        memcpy(r->identity, chain_resume_get_identity(f), sizeof r->identity);
}

bool chain_resume_load(struct dc_fill *f, const struct journal *j)
{
    const struct pipeline *p = &f->source.readers[0].pipe;
    struct saved_digest digest = {.at = j->digest_at};

    digest.len = journal_decode_digest(j, digest.state, sizeof digest.state);
    if (strcmp(j->chain_index, chain_resume_get_identity(f)) != 0 ||
        j->chain.point.out > j->chain.at || !can_continue_at(p->source, j->chain.point.in))
        return false;
    if (p->digest && (strcmp(j->digest, f->request.algorithm) != 0 || digest.len == 0 ||
                      digest.at < j->chain.point.in))
        return false;
    f->checkpoint.digest = digest;
    f->checkpoint.chain = (struct chain_resume){.is_tracked = true,
                                                .latest = j->chain.point,
                                                .reached = j->chain,
                                                .saved = j->chain,
                                                .resumed_at = j->chain.at,
                                                .unpacked = j->unpacked};
    memcpy(f->checkpoint.chain.identity, j->chain_index, sizeof j->chain_index);
    f->checkpoint.chain.unpacked.stream = j->chain;
    return true;
}

int chain_resume_seek(struct dc_fill *f, struct dc_err *err)
{
    const struct chain_resume *r = &f->checkpoint.chain;
    const struct saved_digest *digest = &f->checkpoint.digest;
    struct pipeline *p = &f->source.readers[0].pipe;
    uint64_t hashed;

    if (r->resumed_at == 0)
        return 0;
    f->image.bytes = r->resumed_at;
    if (pipeline_resume_decoder(p, r->saved, err) != 0)
        return -1;
    p->source->pulled = r->saved.point.in; /* The earlier run has pulled the skipped bytes. */
    return p->digest
               ? dc_filter_digest_load(p->digest, digest->state, digest->len, &hashed, err)
               : 0;
}

/*
 * The written map consists of granules, so a disk resumes at the last granule boundary within
 * the verified blocks. Decompression has to begin at or before it.
 */
static void advance_disk(struct chain_resume *r, const struct written_map *written,
                         struct dc_stream_point next)
{
    const uint64_t at = dc_align_down(next.out, written->granule);

    if (at <= r->reached.at || at > written->size)
        return;
    r->reached.at = at;
    r->reached.point = next.out == at ? next : r->latest;
}

void chain_resume_track(struct dc_fill *f)
{
    struct chain_resume *r = &f->checkpoint.chain;
    const struct pipeline *p = &f->source.readers[0].pipe;

    if (!r->is_tracked)
        return;
    const struct dc_stream_point next = dc_decode_get_last_frame_end(p->decoder);
    if (next.in <= r->latest.in || !can_continue_at(p->source, next.in))
        return;
    if (f->out.sink->stream)
        dc_sink_archive_mark_block(f->out.sink, next);
    else
        advance_disk(r, &f->checkpoint.written, next);
    r->latest = next;
}

/* --- Disks --- */

/*
 * A stream is written in order, except for deferred zeros (fill/deferred_zeros.h). These are
 * therefore the only gaps before the position.
 */
bool chain_resume_take_zeros(struct dc_fill *f, uint64_t *ret_off, uint64_t *ret_len)
{
    struct chain_resume *r = &f->checkpoint.chain;

    if (r->zeroed_to == r->resumed_at)
        return false;
    const bool has_gap =
        written_find_gap(&f->checkpoint.written, r->zeroed_to, ret_off, ret_len) &&
        *ret_off < r->resumed_at;
    r->zeroed_to = has_gap ? DC_MIN(*ret_off + *ret_len, r->resumed_at) : r->resumed_at;
    if (has_gap)
        *ret_len = r->zeroed_to - *ret_off;
    return has_gap;
}

void chain_resume_capture(struct dc_fill *f)
{
    struct chain_resume *r = &f->checkpoint.chain;
    const struct reader *c = &f->source.readers[0];

    if (c->zero_len == 0 && r->reached.at <= c->pos)
        r->saved = r->reached;
}

/* --- File trees --- */

bool chain_resume_poll_archive(struct dc_fill *f)
{
    struct chain_resume *r = &f->checkpoint.chain;

    if (!r->is_tracked || !f->out.sink->stream)
        return false;
    const uint64_t now_ns = dc_clock_ns();
    if (!r->is_requested) {
        if (r->due_ns == 0)
            r->due_ns = now_ns + CHECKPOINT_NS;
        if (now_ns >= r->due_ns) {
            r->is_requested = true;
            dc_sink_archive_request_checkpoint(f->out.sink);
        }
        return false;
    }
    uint64_t taken_ns;
    if (!dc_sink_archive_take_checkpoint(f->out.sink, &r->unpacked, &taken_ns))
        return false;
    r->is_requested = false;
    r->due_ns = now_ns + DC_MIN(DC_MAX(CHECKPOINT_NS, ARCHIVE_CHECKPOINT_SHARE * taken_ns),
                                ARCHIVE_INTERVAL_MAX_NS);
    if (r->unpacked.stream.at <= r->saved.at)
        return false;
    r->saved = r->unpacked.stream;
    return true;
}
