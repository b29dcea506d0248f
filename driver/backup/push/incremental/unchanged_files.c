// SPDX-License-Identifier: Apache-2.0
/* push/incremental/unchanged_files.c - merges a tree's listing with the base's table. */
#include "push/incremental/unchanged_files.h"

#include <stdlib.h>

#include "decant/cleanup.h"
#include "push/incremental/capture.h"
#include "push/incremental/member_listing.h"

/* Unchanged members that follow each other in both archives. */
struct run {
    uint64_t start, end, base_start;
};

struct comparison {
    struct dc_unchanged_files *files;
    struct run run;
    size_t block; /* The first block that no run has passed yet. */
    uint64_t *base_lengths;
    size_t base_blocks;
    uint32_t base_block;
    uint64_t base_at; /* The offset of `base_block`. */
};

/* Makes the current block known if the base has one with the same boundaries. */
static void match_block(struct comparison *c, uint64_t base_start)
{
    const struct dc_tree_cuts *cuts = &c->files->disk->cuts;
    const uint64_t bytes = cuts->starts[c->block + 1] - cuts->starts[c->block];

    while (c->base_block < c->base_blocks && c->base_at < base_start)
        c->base_at += c->base_lengths[c->base_block++];
    if (!c->files->known || c->block == 0 || c->base_block == c->base_blocks ||
        c->base_at != base_start || c->base_lengths[c->base_block] != bytes)
        return;
    dc_bit_set_add(&c->files->known_blocks, c->block, c->block + 1);
    dc_known_blocks_add(c->files->known,
                        (struct dc_known_block){.first = c->block * cuts->block_pieces,
                                                .end = (c->block + 1) * cuts->block_pieces,
                                                .bytes = (uint32_t)bytes,
                                                .base = c->base_block});
    c->base_at += c->base_lengths[c->base_block++];
}

static void end_run(struct comparison *c)
{
    const struct dc_tree_cuts *cuts = &c->files->disk->cuts;

    for (; c->block < cuts->blocks && cuts->starts[c->block + 1] <= c->run.end; c->block++)
        if (cuts->starts[c->block] >= c->run.start)
            match_block(c, c->run.base_start + cuts->starts[c->block] - c->run.start);
}

static void add_to_run(struct comparison *c, struct run member)
{
    if (member.start == c->run.end &&
        member.base_start == c->run.base_start + c->run.end - c->run.start) {
        c->run.end = member.end;
        return;
    }
    end_run(c);
    c->run = member;
}

static int compare_member(struct comparison *c, const struct dc_listed_member *m,
                          uint64_t number, uint64_t start, struct dc_err *err)
{
    struct dc_unchanged_files *u = c->files;
    struct dc_base_entry base;

    u->has_fingerprints |= m->fingerprint != 0;
    if (dc_base_table_find_path(u->table, m->path, &base, err) != 0)
        return -1;
    if (!base.entry || m->fingerprint == 0 || m->fingerprint != base.entry->fingerprint ||
        m->archive_bytes != base.entry->archive_bytes ||
        base.number >= u->table->head.record.entries ||
        dc_bit_set_has(&u->entries, base.number)) {
        u->counts.changed += m->is_regular;
    } else if (!dc_capture_is_settled(&u->table->head.capture, base.entry)) {
        u->counts.recent += m->is_regular;
    } else {
        dc_bit_set_add(&u->members, number, number + 1);
        dc_bit_set_add(&u->entries, base.number, base.number + 1);
        add_to_run(c, (struct run){start, start + m->archive_bytes, base.offset});
    }
    return 0;
}

int dc_unchanged_files_find(struct dc_unchanged_files *u, size_t base_blocks,
                            const struct dc_export_cancel_hook *watch, struct dc_err *err)
{
    DC_AUTO(dc_member_listing_done) struct dc_member_listing listing = {.disk = &u->disk->disk};
    dc_autofree uint64_t *lengths = NULL;
    const struct dc_listed_member *m;

    if (dc_base_table_load_blocks(u->table, base_blocks, &lengths, err) != 0 ||
        dc_base_table_rewind(u->table, err) != 0 ||
        dc_member_listing_next(&listing, &m, err) != 0 ||
        dc_bit_set_init(&u->members, listing.total, err) != 0 ||
        dc_bit_set_init(&u->entries, u->table->head.record.entries, err) != 0 ||
        dc_bit_set_init(&u->known_blocks, u->disk->cuts.blocks, err) != 0)
        return -1;
    struct comparison c = {.files = u, .base_lengths = lengths, .base_blocks = base_blocks};
    u->total = listing.total;
    for (uint64_t number = 0, start = 0; m; number++) {
        if (dc_export_check_cancelled(watch, err) != 0 ||
            compare_member(&c, m, number, start, err) != 0)
            return -1;
        start += m->archive_bytes;
        if (dc_member_listing_next(&listing, &m, err) != 0)
            return -1;
    }
    end_run(&c);
    return dc_base_table_rewind(u->table, err);
}

void dc_unchanged_files_done(struct dc_unchanged_files *u)
{
    dc_bit_set_done(&u->members);
    dc_bit_set_done(&u->entries);
    dc_bit_set_done(&u->known_blocks);
    *u = (struct dc_unchanged_files){0};
}

/* --- Recording the new table --- */

/* Sets *ret to NULL if the member has changed. */
static int peek_entry(struct dc_unchanged_files *u, uint64_t member,
                      const struct dc_table_entry **ret, struct dc_err *err)
{
    *ret = NULL;
    if (member >= u->total || !dc_bit_set_has(&u->members, member))
        return 0;
    u->next_entry = dc_bit_set_find(&u->entries, u->next_entry, u->table->head.record.entries);
    return dc_base_table_get_entry(u->table, u->next_entry, ret, err);
}

/*
 * Returns the block that contains `off`, which is usually block `from`, and never an earlier
 * one.
 */
static size_t find_block(const struct dc_tree_cuts *cuts, size_t from, uint64_t off)
{
    for (size_t end = cuts->blocks; end - from > 1 && cuts->starts[from + 1] <= off;) {
        const size_t middle = from + (end - from) / 2;

        if (cuts->starts[middle] <= off)
            from = middle;
        else
            end = middle;
    }
    return from;
}

int dc_unchanged_files_take_entry(struct dc_unchanged_files *u, uint64_t member, uint64_t start,
                                  const struct dc_table_entry **ret, struct dc_err *err)
{
    const struct dc_tree_cuts *cuts = &u->disk->cuts;
    const struct dc_table_entry *e;

    *ret = NULL;
    u->block = find_block(cuts, u->block, start);
    if (peek_entry(u, member, &e, err) != 0)
        return -1;
    if (!e)
        return 0;
    /* A header that is read again is compared through its fingerprint. */
    const uint64_t content = start + (e->header_bytes < e->archive_bytes ? e->header_bytes : 0);
    const size_t first = find_block(cuts, u->block, content);
    const size_t end = find_block(cuts, first, start + e->archive_bytes - 1) + 1;
    if (dc_bit_set_find_gap(&u->known_blocks, first, end) < end)
        return 0;
    const uint64_t end_piece = end * cuts->block_pieces;
    u->counts.skipped +=
        S_ISREG(e->mode) && dc_bit_set_find(&u->known->needed, u->block * cuts->block_pieces,
                                            end_piece) == end_piece;
    u->next_entry++;
    *ret = e;
    return 0;
}

int dc_unchanged_files_compare(struct dc_unchanged_files *u, uint64_t member,
                               const struct dc_table_entry *now, struct dc_err *err)
{
    const struct dc_table_entry *e;

    if (peek_entry(u, member, &e, err) != 0)
        return -1;
    u->next_entry += e != NULL;
    if (!e || e->content == now->content)
        return 0;
    u->found_hidden_change = true;
    return u->known ? dc_known_blocks_fail_mismatch(u->known, err) : 0;
}

uint64_t dc_unchanged_files_find_needed(const struct dc_unchanged_files *u, uint64_t from)
{
    const struct dc_tree_cuts *cuts = &u->disk->cuts;
    const uint64_t piece =
        dc_bit_set_find(&u->known->needed, find_block(cuts, 0, from) * cuts->block_pieces,
                        cuts->blocks * cuts->block_pieces);

    return DC_MAX(from, dc_tree_cuts_start(cuts, piece));
}

uint64_t dc_unchanged_files_find_known(const struct dc_unchanged_files *u, uint64_t from,
                                       uint64_t limit)
{
    const struct dc_tree_cuts *cuts = &u->disk->cuts;
    size_t block = find_block(cuts, 0, from);

    while (block < cuts->blocks && cuts->starts[block] < limit &&
           (cuts->starts[block] < from || !dc_bit_set_has(&u->known_blocks, block)))
        block++;
    return DC_MIN(cuts->starts[block], limit);
}
