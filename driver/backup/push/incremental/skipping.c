// SPDX-License-Identifier: Apache-2.0
/* push/incremental/skipping.c - decides what a push skips, or records why it cannot. */
#include "push/incremental/skipping.h"

#include <archive.h>
#include <stdio.h>

#include "push/incremental/unchanged_units.h"

/* Keeps the first reason. */
static void set_reason(struct dc_skipping *s, const char *reason)
{
    if (!s->summary.full_read_reason[0])
        (void)snprintf(s->summary.full_read_reason, sizeof s->summary.full_read_reason,
                       "%.255s", reason);
}

/* Gives up on the base's table, unless `reason` is NULL. */
static void read_everything(struct dc_skipping *s, const char *reason)
{
    if (!reason)
        return;
    set_reason(s, reason);
    s->is_comparable = false;
    dc_skipping_done(s);
}

static bool may_skip(const struct dc_skipping *s)
{
    return s->is_comparable && !s->is_forced;
}

/* Turns any error but a cancellation into a reason. */
static int absorb_error(struct dc_skipping *s, struct dc_err *err)
{
    if (err->kind == DC_CANCELLED)
        return -1;
    if (err->kind == DC_NOT_FOUND)
        read_everything(s, "the base backup has no table of files");
    (void)dc_wrap(err, "cannot compare with the base backup");
    read_everything(s, err->msg);
    dc_err_clear(err);
    return 0;
}

void dc_skipping_init(struct dc_skipping *s, const struct dc_push_spec *spec,
                      const struct dc_read_summary *earlier)
{
    char reader[128];

    /* Only root sees trusted.* attributes, and never through a reader pod. */
    (void)snprintf(reader, sizeof reader, "%d %d %u", archive_version_number(),
                   spec->remote != NULL, (unsigned)spec->user);
    *s = (struct dc_skipping){.spec = spec, .capture = spec->capture, .summary = *earlier};
    s->capture.reader = dc_capture_hash_id(reader);
    if (spec->reads_everything)
        set_reason(s, "this was requested");
    s->is_forced = s->summary.full_read_reason[0] != '\0';
}

void dc_skipping_done(struct dc_skipping *s)
{
    dc_unchanged_files_done(&s->files);
    dc_known_blocks_done(&s->known);
    dc_base_table_done(&s->table);
}

/* --- Before the scan --- */

static const char *judge_table(const struct dc_skipping *s)
{
    const struct dc_table_head *base = &s->table.head;

    if (base->record.is_gzip != (s->spec->format == DC_EXPORT_GZIP))
        return "the base backup has another compression";
    return base->record.kind == DC_BACKUP_FILES
               ? dc_capture_judge_files(&s->capture, &base->capture)
               : NULL;
}

int dc_skipping_load_table(struct dc_skipping *s, const struct dc_store_prefix *f,
                           const struct dc_chain_index *base, const char *index_sha256,
                           struct dc_err *err)
{
    if (base->n_blocks == 0)
        return 0;
    if (s->capture.source == 0 || base->block_bytes == 0) {
        set_reason(s, s->capture.source == 0
                          ? "the volume's origin is unknown"
                          : "the chain has an index of version 2 until its next full backup");
        return 0;
    }
    if (dc_base_table_load(&s->table, f, base->objects[base->n_objects - 1].reference,
                           index_sha256, s->spec->spill_dir, err) != 0)
        return absorb_error(s, err);
    s->is_comparable = true;
    s->capture.turn =
        dc_capture_choose_turn(&s->capture, &s->table.head.capture, base->n_objects == 1);
    read_everything(s, judge_table(s));
    return 0;
}

static const struct dc_table_entry *find_hint(void *arg, const char *path)
{
    struct dc_skipping *s = arg;
    struct dc_base_entry found;
    struct dc_err err = {0};

    if (!may_skip(s))
        return NULL;
    if (dc_base_table_find_path(&s->table, path, &found, &err) != 0) {
        (void)absorb_error(s, &err);
        return NULL;
    }
    return found.entry && dc_capture_is_settled(&s->table.head.capture, found.entry)
               ? found.entry
               : NULL;
}

const struct dc_member_hints *dc_skipping_get_hints(struct dc_skipping *s)
{
    struct dc_err err = {0};

    if (!may_skip(s) || s->table.head.record.kind != DC_BACKUP_FILES)
        return NULL;
    if (dc_base_table_rewind(&s->table, &err) != 0)
        (void)absorb_error(s, &err);
    s->hints = (struct dc_member_hints){find_hint, s};
    return &s->hints;
}

/* --- After the scan --- */

static const char *judge_tree(const struct dc_skipping *s, const struct dc_tree_cuts *cuts)
{
    if (s->table.head.record.kind != DC_BACKUP_FILES)
        return "the base backup is of a disk";
    if (cuts->blocks == 0 || cuts->block_pieces != s->table.head.capture.block_pieces)
        return "the size of the blocks has changed";
    return NULL;
}

static const char *judge_disk(const struct dc_skipping *s, const struct dc_export_disk *disk)
{
    if (disk->regular || disk->content.has_disk_file ||
        s->table.head.record.kind == DC_BACKUP_FILES || s->table.head.record.has_disk_file)
        return "changed block tracking applies only to block devices";
    return dc_capture_judge_disk(&s->capture, &s->table.head, &s->spec->changes, disk->size);
}

static int find_known_blocks(struct dc_skipping *s, struct dc_changed_blocks *c,
                             const struct dc_export_cancel_hook *watch, struct dc_err *err)
{
    const struct dc_unchanged_units units = {
        .changes = &s->spec->changes,
        .table = &s->table,
        .base = &c->base,
        .method = &c->method,
        .zeros = dc_compressors_get_zeros(c->file->compressors)};

    if (!s->is_forced &&
        dc_known_blocks_init(&s->known, &c->base, c->layout.pieces, s->capture.turn, err) != 0)
        return -1;
    if (!c->file->disk.disk.tree)
        return s->is_forced ? 0 : dc_unchanged_units_find(&units, &s->known, err);
    s->files = (struct dc_unchanged_files){
        .disk = &c->file->disk, .table = &s->table, .known = s->is_forced ? NULL : &s->known};
    if (dc_unchanged_files_find(&s->files, c->base.n, watch, err) != 0)
        return -1;
    if (!s->files.has_fingerprints)
        read_everything(s,
                        "only ext4, XFS, btrfs and ZFS have timestamps that show every change");
    return 0;
}

/* Returns the first offset of the archive from `off` on that the push will read. */
static uint64_t find_needed_offset(const void *arg, uint64_t off)
{
    return dc_unchanged_files_find_needed(arg, off);
}

int dc_skipping_plan(struct dc_skipping *s, struct dc_changed_blocks *changes,
                     struct dc_table_recorder *table, const struct dc_export_cancel_hook *watch,
                     struct dc_err *err)
{
    const struct dc_exported_disk *e = &changes->file->disk;

    s->capture.block_pieces = (uint32_t)e->cuts.block_pieces;
    table->capture = s->capture;
    /* A full backup, or a disk about whose changes nothing is known, needs no reason. */
    if (changes->base.n == 0 || (!e->disk.tree && s->spec->changes.base_snapshot == 0)) {
        s->summary.full_read_reason[0] = '\0';
        dc_skipping_done(s);
        return 0;
    }
    if (s->is_comparable)
        read_everything(s, e->disk.tree ? judge_tree(s, &e->cuts) : judge_disk(s, &e->disk));
    if (s->is_comparable && find_known_blocks(s, changes, watch, err) != 0 &&
        absorb_error(s, err) != 0)
        return -1;
    if (s->is_comparable && e->disk.tree)
        table->unchanged = &s->files;
    if (!may_skip(s))
        return 0;
    dc_known_blocks_finish(&s->known);
    dc_changed_blocks_skip_known(changes, &s->known);
    if (e->disk.tree && e->disk.tree->tar)
        dc_tar_file_limit_read_ahead(e->disk.tree->tar, find_needed_offset, &s->files);
    return 0;
}

/* --- After the upload --- */

bool dc_skipping_has_failed(struct dc_skipping *s, const struct dc_export_disk *disk)
{
    if (!s->known.has_mismatch &&
        !(disk->tree && disk->tree->tar && dc_tar_file_has_wrong_hint(disk->tree->tar)))
        return false;
    s->summary = (struct dc_read_summary){.found_hidden_change = !disk->tree};
    set_reason(s, "data that seemed unchanged differed from the base backup");
    return true;
}

void dc_skipping_finish(struct dc_skipping *s, struct dc_table_recorder *table)
{
    /* Any mount may be a snapshot, which is at least as new as the last change in it. */
    if (s->spec->is_standalone)
        table->capture.time = DC_MIN(table->capture.time, table->newest_ctime_s);
    s->summary.files_skipped = s->files.counts.skipped;
    s->summary.files_read = table->regular_files - s->files.counts.skipped;
    s->summary.files_changed = s->files.counts.changed;
    s->summary.files_recent = s->files.counts.recent;
    s->summary.bytes_skipped = s->known.skipped_bytes;
    s->summary.found_hidden_change |= s->files.found_hidden_change;
}
