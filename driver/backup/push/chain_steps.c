// SPDX-License-Identifier: Apache-2.0
/* push/chain_steps.c - what a push to a chain does before and after it uploads the data. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "chain/backup_names.h"
#include "chain/index.h"
#include "decant/cleanup.h"
#include "push/bucket_push.h"
#include "push/ownership/object_lock.h"
#include "push/pending_record.h"
#include "push/table_upload.h"
#include "push/write_and_verify.h"

/*
 * Extends the locks of the base objects before uploading, since they could expire during the
 * push.
 */
static int lock_earlier_objects(struct dc_bucket_push *p, struct dc_err *err)
{
    if (dc_lock_chain(&p->prefix, &p->index, err) == 0)
        return 0;
    if (err->kind != DC_EXISTS || p->index.n_objects == 0)
        return -1;
    p->new_chain = *err;
    dc_err_clear(err);
    dc_chain_index_done(&p->index);
    return dc_lock_chain(&p->prefix, &p->index, err);
}

static void on_base_verified(void *arg, uint64_t bytes)
{
    struct dc_bucket_push *p = arg;

    p->result.progress.base_checked += bytes;
    dc_push_report_progress(p);
}

/* Leaves *ret zeroed if the base has no index, or if no push could replace it. */
static int find_base_index(const struct dc_bucket_push *p, struct dc_object *ret,
                           struct dc_err *err)
{
    struct dc_store_prefix base = p->prefix;
    bool exists;

    if (!p->spec->is_standalone || !p->base || !dc_chain_is_name(p->base))
        return 0;
    (void)snprintf(base.path, sizeof base.path, "../%s/", p->base);
    return dc_prefix_find_object(&base, p->store->name, ret, &exists, err);
}

/*
 * Call this after writing the ETag list. A push that replaces the base afterwards finds that
 * list, and keeps the old data.
 */
static int check_base_index(const struct dc_bucket_push *p, struct dc_err *err)
{
    struct dc_object now = {0};

    if (p->index.n_objects == 1)
        return 0;
    if (find_base_index(p, &now, err) != 0)
        return -1;
    if (now.size == p->base_index.size && strcmp(now.etag, p->base_index.etag) == 0)
        return 0;
    return dc_fail(
        err, DC_CHANGED, 0,
        "another command has replaced the base backup %s during the push; push it again",
        p->base);
}

int dc_push_read_base(struct dc_bucket_push *p, struct dc_err *err)
{
    const struct dc_push_spec *s = p->spec;

    if (s->format != DC_EXPORT_GZIP && s->format != DC_EXPORT_ZSTD)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "incremental backups must be compressed with zstd or gzip");
    p->versions = (struct dc_base_versions){.on_verified = on_base_verified, .arg = p};
    p->base =
        dc_standalone_resolve_base(&p->prefix, s->changes_since, p->base_buffer, &p->new_chain);
    if (find_base_index(p, &p->base_index, err) != 0)
        return -1;
    if (p->base && dc_base_index_read(&p->prefix, p->base, &p->index, &p->versions,
                                      &p->new_chain, err) != 0)
        return -1;
    return dc_skipping_load_table(&p->skipping, &p->prefix, &p->index, p->versions.index_sha256,
                                  err);
}

int dc_push_begin_chain(struct dc_bucket_push *p, struct dc_err *err)
{
    const struct dc_export_cancel_hook watch = {.stopped = dc_push_is_stopped, .arg = p};
    const struct dc_push_spec *s = p->spec;
    const char *ending = s->format == DC_EXPORT_GZIP ? ".gz" : ".zst";
    char whole_ending[16];

    if (dc_push_is_live(p) && p->index.n_blocks > 0 && p->index.block_bytes == 0) {
        (void)dc_fail(&p->new_chain, DC_UNSUPPORTED, 0,
                      "a live backup cannot continue an index of version 1 or 2");
        dc_chain_index_done(&p->index);
    }
    if (lock_earlier_objects(p, err) != 0)
        return -1;
    (void)snprintf(whole_ending, sizeof whole_ending, "%s%s",
                   p->index.n_blocks > 0 ? DC_CHAIN_CHANGES : ending,
                   s->to.key ? DC_AGE_ENDING : "");
    if (s->is_standalone && dc_replaced_backup_find(&p->prefix, &p->old, err) != 0)
        return -1;
    p->to.name = p->blocks = dc_replacement_name_data(&p->prefix, &p->old, whole_ending, err);
    if (!p->blocks || dc_chain_add_object(&p->index, p->blocks, 0, err) != 0 ||
        dc_table_recorder_init(&p->table, &p->file.disk.disk, s->disk_kind,
                               s->format == DC_EXPORT_GZIP, s->spill_dir, err) != 0)
        return -1;
    const struct dc_age_identity *id = s->to.key ? &p->keys.identities[0] : NULL;
    if (dc_push_is_live(p))
        return dc_live_blocks_init(&p->live, &p->file, &p->index, &p->table, id, s->spill_dir,
                                   err);
    if (dc_changed_blocks_init(&p->changes, &p->file, &p->index, &p->table, id, &watch, err) !=
        0)
        return -1;
    return dc_skipping_plan(&p->skipping, &p->changes, &p->table, &watch, err);
}

int dc_push_mark_chain(struct dc_bucket_push *p, struct dc_err *err)
{
    if (!p->spec->is_standalone)
        return 0;
    p->marker = (struct dc_push_marker){.prefix = &p->prefix,
                                        .old = &p->old,
                                        .data = p->blocks,
                                        .since = p->index.n_objects > 1 ? p->base : NULL,
                                        .source = p->spec->source_id,
                                        .is_tree = p->result.tree,
                                        .access = p->access};
    return dc_push_marker_begin(&p->marker, err);
}

/* The ETag list is already final, because these credentials cannot read the data's ETag. */
int dc_push_claim_hidden_chain(struct dc_bucket_push *p, struct dc_err *err)
{
    dc_autobuf struct dc_buf etags = {0};

    if (p->access != DC_TARGET_HIDDEN)
        return 0;
    if (dc_build_etag_list(&p->prefix, &p->index, &p->versions, "", &etags, err) != 0 ||
        dc_claim_hidden_target(&p->prefix, &etags, err) != 0)
        return -1;
    return dc_push_marker_settle(&p->marker, err);
}

static int write_index(struct dc_bucket_push *p, struct dc_buf *ret, struct dc_err *err)
{
    struct dc_chain_object *own = &p->index.objects[p->index.n_objects - 1];
    dc_autobuf struct dc_buf plain = {0};

    if (!p->spec->to.key)
        return dc_chain_index_write(&p->index, ret, err);
    own->payload = p->sealed.payload;
    own->size = p->sealed.at;
    if (dc_chain_index_write(&p->index, &plain, err) != 0)
        return -1;
    return dc_age_seal(p->spec->to.key, DC_AGE_INDEX, plain.data, plain.len, ret, err);
}

/* The table has the data object's name, so a backup that is being replaced keeps its own. */
static int write_table(struct dc_bucket_push *p, const struct dc_buf *index, bool reads_back,
                       struct dc_err *err)
{
    dc_autofree char *name = dc_chain_table_reference(p->blocks, err);
    struct dc_written_object w = {.name = name, .reads_back = reads_back};

    p->result.record = p->table.record;
    return name ? dc_put_table(&p->prefix, &p->table, index, &w, err) : -1;
}

/* The objects that describe the new index. */
struct index_records {
    char index_id[DC_SHA256_HEX];
    char *etags_name;
    struct dc_buf etags;
};

static void free_records(struct index_records *r)
{
    free(r->etags_name);
    dc_buf_free(&r->etags);
}

static int write_etags(const struct dc_bucket_push *p, const struct index_records *r,
                       struct dc_err *err)
{
    return dc_put_text(&p->prefix, &r->etags,
                       &(struct dc_written_object){.name = r->etags_name}, err);
}

/* Stores the records so that they apply once the index is stored, and no earlier. */
static int prepare_records(struct dc_bucket_push *p, const struct dc_buf *index,
                           struct index_records *r, struct dc_err *err)
{
    r->etags_name = dc_chain_replace_extension(p->store->name, DC_BACKUP_ETAGS, err);
    if (!r->etags_name || dc_pending_identify(index, r->index_id, err) != 0 ||
        dc_build_etag_list(&p->prefix, &p->index, &p->versions, p->object.etag, &r->etags,
                           err) != 0)
        return -1;
    if (!p->old.exists)
        return p->access == DC_TARGET_HIDDEN ? 0 : write_etags(p, r, err);
    if (p->old.etags && dc_pending_write(&p->prefix, r->etags_name, p->old.etags, r->index_id,
                                         r->etags.data, err) != 0)
        return -1;
    return dc_push_marker_prepare(&p->marker, r->index_id, err);
}

/* Removes what remains of a replaced backup, or of an interrupted push in another format. */
static int remove_leftovers(const struct dc_bucket_push *p, const struct index_records *r,
                            struct dc_err *err)
{
    bool is_needed = false;

    if (!p->old.exists && !p->marker.earlier)
        return 0;
    if ((p->old.exists &&
         (dc_push_marker_settle(&p->marker, err) != 0 || write_etags(p, r, err) != 0 ||
          dc_standalone_find_late_dependant(&p->prefix, &is_needed, err) != 0)) ||
        (!is_needed && dc_replacement_remove_unused(&p->prefix, p->marker.text.data, p->blocks,
                                                    r->index_id, err) != 0))
        return dc_wrap(err, "the new backup is complete, but the old objects remain");
    return 0;
}

/* Only the end of a live archive reveals its size, and what it omits. */
static void report_live_archive(struct dc_bucket_push *p)
{
    const struct dc_live_archive *a = &p->live.archive;

    /* The archive is smaller than reported so far if a file was discarded. */
    p->covered.examined = p->covered.taken = a->size;
    p->result.progress.disk = p->result.progress.disk_size = a->size;
    p->result.unchanged = p->live.unchanged;
    p->skipping.summary.full_read_reason[0] = '\0';
    memcpy(p->result.content.left_out, a->left_out, sizeof a->left_out);
}

int dc_push_end_chain(struct dc_bucket_push *p, struct dc_err *err)
{
    dc_autobuf struct dc_buf text = {0};
    DC_AUTO(free_records) struct index_records records = {0};
    struct dc_written_object w = {.name = p->store->name,
                                  .reads_back = p->spec->read_back != DC_READ_BACK_NOTHING};

    /* Free the part buffers to make room for the index text. */
    dc_part_reader_free(dc_steal(p->reader));
    dc_changed_blocks_free_base(&p->changes);
    dc_skipping_finish(&p->skipping, &p->table);
    /* Verification may have taken hours, in which the old backup may have become a base. */
    if (p->spec->is_standalone && dc_push_check_target(p, err) != 0)
        return -1;
    if (dc_chain_set_version(&p->index, p->index.n_objects - 1, p->object.version, err) != 0 ||
        write_index(p, &text, err) != 0 || write_table(p, &text, w.reads_back, err) != 0 ||
        prepare_records(p, &text, &records, err) != 0 || check_base_index(p, err) != 0 ||
        dc_push_marker_check(&p->marker, err) != 0 ||
        dc_put_text(&p->prefix, &text, &w, err) != 0 || remove_leftovers(p, &records, err) != 0)
        return -1;
    p->result.progress.sent += text.len;
    p->result.unchanged = p->changes.unchanged;
    if (dc_push_is_live(p))
        report_live_archive(p);
    dc_push_report_progress(p);
    if (!dc_push_has_stream_digest(p))
        memcpy(p->result.digest, w.digest, sizeof w.digest);
    memcpy(p->object.version, w.version, sizeof w.version);
    return dc_changed_blocks_digest(&p->changes, p->result.digest, err);
}
