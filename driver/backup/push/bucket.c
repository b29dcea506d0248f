// SPDX-License-Identifier: Apache-2.0
/*
 * push/bucket.c - uploads a disk to an object store.
 *
 *   [read base index] -> resume or start upload -> send parts -> complete -> [write index]
 *
 * A reader thread produces the parts in order. Parts that the store already has are recognised
 * by checksum, so resuming needs no local state and is safe even if the disk has changed.
 * Likewise, if a chain's object is complete but its index may be missing, the parts are only
 * compared with it. If they differ, the push starts again and replaces it.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "base/system/cgroup.h"
#include "base/text/text.h"
#include "decant/cleanup.h"
#include "push/bucket_push.h"
#include "push/ownership/object_lock.h"
#include "push/part_size.h"
#include "push/read_back.h"
#include "push/source_opener.h"
#include "store/directory/directory.h"

/* One thread compresses for this much of the memory for parts. */
#define MEMORY_PER_THREAD (4 * DC_MIB)

/* --- Read back --- */

static void on_read_back_progress(void *arg, uint64_t bytes)
{
    struct dc_bucket_push *p = arg;

    /* A non-zero value signals that verification has begun. */
    p->result.progress.checked = DC_MAX(bytes, (uint64_t)1);
    dc_push_report_progress(p);
}

static int check_object(struct dc_bucket_push *p, enum dc_read_back_mode mode,
                        struct dc_err *err)
{
    const struct dc_read_back what = {.name = p->to.name,
                                      .version = p->object.version,
                                      .sent = &p->sent,
                                      .mode = mode,
                                      .connections = p->tuner.connections,
                                      .progress = on_read_back_progress,
                                      .arg = p};

    if (dc_lock_version(&p->prefix, p->to.name, p->object.version, err) != 0)
        return -1;
    return dc_read_back(&p->prefix, &what, err);
}

/*
 * A directory, unlike a bucket, does not check the parts that it receives, but can read them
 * before they replace the old file. Sets *ret_checked if that has covered everything.
 */
static int check_unpublished_file(struct dc_bucket_push *p, bool *ret_checked,
                                  struct dc_err *err)
{
    const struct dc_read_back what = {
        .name = p->to.name, .sent = &p->sent, .progress = on_read_back_progress, .arg = p};

    if (p->blocks || p->spec->read_back != DC_READ_BACK_ALL ||
        p->store->type != &dc_store_directory ||
        dc_read_back_upload(&p->prefix, &what, &p->to.upload, ret_checked, err) == 0)
        return 0;
    p->to.cannot_resume |= err->kind != DC_CANCELLED;
    return -1;
}

/* --- Running a push --- */

static int choose_part_size(struct dc_bucket_push *p, struct dc_err *err)
{
    /* A live volume may grow, and a file that changes is sent again. */
    const uint64_t plain = dc_disk_file_max_size(&p->file) * (dc_push_is_live(p) ? 2 : 1);
    /* Encryption adds a header, and a tag to each chunk. */
    const uint64_t added = p->spec->to.key ? plain / 1024 + DC_MIB : 0;

    return dc_choose_part_size(&p->prefix, p->to.name, plain + added, &p->to.upload.part_bytes,
                               err);
}

static int process_parts(struct dc_bucket_push *p, struct dc_err *err)
{
    if (dc_push_send_parts(p, err) != 0 || dc_push_check_target(p, err) != 0 ||
        (p->spec->check && p->spec->check(p->spec->arg, err) != 0))
        return -1;
    memcpy(p->result.digest, dc_part_reader_digest(p->reader), sizeof p->result.digest);
    return 0;
}

/* --- An object that an interrupted push has completed --- */

struct object_head {
    struct dc_call_range range;
    uint8_t bytes[DC_AGE_WRITTEN_HEADER_MAX];
};

static int copy_head(struct dc_call_range *range, const void *data, size_t len,
                     struct dc_err *err)
{
    (void)err;
    memcpy(dc_container_of(range, struct object_head, range)->bytes + range->at, data, len);
    return 0;
}

static int use_existing_key(struct dc_bucket_push *p, struct dc_err *err)
{
    struct object_head head = {
        .range = {.end = DC_MIN(p->object.size, sizeof head.bytes), .take = copy_head}};

    if (dc_prefix_read_range(&p->prefix, p->to.name, NULL, &head.range, err) != 0)
        return -1;
    return dc_encrypted_stream_copy_header(&p->sealed, &p->keys, head.bytes,
                                           (size_t)head.range.at, err);
}

/*
 * Only the data of an interrupted push to a chain is kept, which is newer than any index. Any
 * other object is replaced, since its date may matter to lifecycle rules. So is one that cannot
 * be read, and that of a live volume, which cannot be read again after a comparison.
 */
static void find_existing_object(struct dc_bucket_push *p)
{
    struct dc_err ignored = {0};

    if (p->existing == DC_MAY_KEEP_OBJECT && p->blocks && !p->to.upload.id &&
        !dc_push_is_live(p) &&
        dc_prefix_stat_object(&p->prefix, p->to.name, &p->object, &ignored) == 0 &&
        p->object.size > 0 && p->object.modified_ms >= p->old.index.modified_ms &&
        (!p->spec->to.key || use_existing_key(p, &ignored) == 0))
        p->existing = DC_COMPARES_OBJECT;
}

/*
 * The earlier push may have failed because it read the object back, so trust the store's
 * checksum only if this one takes the same sample.
 */
static int compare_existing_object(struct dc_bucket_push *p, struct dc_err *err)
{
    const bool takes_sample = p->spec->read_back == DC_READ_BACK_SAMPLE;

    if (process_parts(p, err) != 0)
        return -1;
    if (p->result.progress.sent == p->object.size &&
        check_object(p, takes_sample ? DC_READ_BACK_SAMPLE : DC_READ_BACK_ALL, err) == 0)
        return 0;
    /* An outage says nothing about the object, and the next push can still keep it. */
    if (err->kind == DC_CANCELLED || err->kind == DC_TIMEOUT || err->kind == DC_REMOTE)
        return -1;
    return dc_push_reject_existing_object(p, err);
}

/* --- Uploading --- */

/*
 * Uploaded parts are kept for the next push. If it could not use them, the upload is aborted,
 * since stores charge for parts. Returns -1.
 */
static int end_failed_upload(struct dc_bucket_push *p, bool was_resumed, struct dc_err *err)
{
    struct dc_err overtaken = {0};

    /* A push that has taken over may be using this upload, which may also explain the error. */
    if (err->kind != DC_CANCELLED && !dc_err_is_temporary(err) &&
        dc_push_marker_check(&p->marker, &overtaken) != 0 && overtaken.kind == DC_EXISTS) {
        *err = overtaken;
        if (p->store->type != &dc_store_directory)
            return -1;
    }
    /* The push that this one has overtaken may have completed the upload first. */
    p->must_start_again |= was_resumed && err->kind == DC_NOT_FOUND;
    if (p->to.cannot_resume || p->spec->to.key || err->kind == DC_EXISTS ||
        (p->spec->abandoned && p->spec->abandoned(p->spec->arg)))
        dc_resumable_upload_abort(&p->to);
    return -1;
}

static int push_parts(struct dc_bucket_push *p, struct dc_err *err)
{
    if ((p->spec->is_standalone && dc_check_target_access(&p->prefix, &p->access, err) != 0) ||
        choose_part_size(p, err) != 0 || dc_resumable_upload_find(&p->to, err) != 0 ||
        dc_push_check_target(p, err) != 0 || (p->blocks && dc_push_mark_chain(p, err) != 0))
        return -1;
    find_existing_object(p);
    if (p->existing == DC_COMPARES_OBJECT)
        return compare_existing_object(p, err);
    /* Reusing a file key for possibly different data is unsafe. */
    const bool was_resumed = p->to.upload.id && !p->spec->to.key;
    if (!was_resumed && dc_resumable_upload_begin(&p->to, err) != 0)
        return -1;
    bool is_checked = false;
    if (process_parts(p, err) != 0 || check_unpublished_file(p, &is_checked, err) != 0 ||
        dc_push_claim_hidden_chain(p, err) != 0 ||
        dc_resumable_upload_complete(&p->to, p->sent.n, &p->object, err) != 0) {
        return end_failed_upload(p, was_resumed, err);
    }
    return check_object(p, is_checked ? DC_READ_BACK_NOTHING : p->spec->read_back, err);
}

static int begin_encryption(struct dc_bucket_push *p, struct dc_err *err)
{
    if (!p->file.compressors)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "encrypted backups must be compressed with zstd or gzip");
    if (dc_age_keys_parse(p->spec->to.key, &p->keys, err) != 0)
        return -1;
    return dc_encrypted_stream_init(&p->sealed, &p->keys.identities[0], err);
}

static unsigned count_threads(const struct dc_push_spec *s)
{
    const uint64_t affordable =
        (s->memory_bytes ? s->memory_bytes : DC_PUSH_MEMORY) / MEMORY_PER_THREAD;

    return (unsigned)DC_MIN(dc_count_processors(), DC_MAX(affordable, (uint64_t)1));
}

static int open_store(struct dc_bucket_push *p, struct dc_err *err)
{
    const struct dc_push_spec *s = p->spec;
    const struct dc_store_access access = {.loop = s->loop,
                                           .spec = &s->to,
                                           .max_tries = s->max_tries,
                                           .stopped = s->stopped,
                                           .arg = s->arg};

    if (dc_store_open(&access, &p->store, err) != 0 ||
        dc_store_check_writable(p->store, err) != 0)
        return -1;
    p->prefix = dc_store_get_prefix(p->store);
    p->to = (struct dc_resumable_upload){.prefix = &p->prefix, .name = p->store->name};
    return 0;
}

static int await_source(struct dc_bucket_push *p, struct dc_source_opener *o,
                        struct dc_err *err)
{
    for (bool has_ended = false; !has_ended;) {
        has_ended = dc_source_opener_wait(o);
        p->result.progress.listed_files = o->listed_files;
        dc_push_report_progress(p);
        if (dc_store_step(p->store, false, err) != 0)
            return -1;
    }
    return 0;
}

static int open_source(struct dc_bucket_push *p, struct dc_err *err)
{
    const struct dc_push_spec *s = p->spec;
    struct dc_disk_file file = {0};
    struct dc_source_opener opener = {
        .spec = s, .hints = dc_skipping_get_hints(&p->skipping), .file = &file};

    if (dc_source_opener_start(&opener, err) == 0 &&
        dc_base_objects_check(&p->prefix, &p->index, &p->versions, &p->new_chain, err) == 0)
        (void)await_source(p, &opener, err);
    const int rc = dc_source_opener_end(&opener, err);

    p->file = file;
    if (rc != 0 ||
        (s->refuses_ambiguous_disk && dc_disk_file_check_unambiguous(&p->file, err) != 0) ||
        dc_disk_file_start_compressors(&p->file, count_threads(s), err) != 0 ||
        dc_lock_begin(&p->prefix, &s->lock, err) != 0)
        return -1;
    p->result.progress.disk_size = p->file.disk.disk.size;
    p->result.tree = p->file.disk.disk.tree;
    p->result.content = p->file.disk.disk.content;
    dc_push_report_progress(p);
    return s->to.key ? begin_encryption(p, err) : 0;
}

static void run_push(struct dc_bucket_push *p, struct dc_err *err)
{
    const bool chain = dc_chain_is_index(p->spec->to.url);

    if (open_store(p, err) == 0 && (!chain || dc_push_read_base(p, err) == 0) &&
        open_source(p, err) == 0 && (!chain || dc_push_begin_chain(p, err) == 0) &&
        push_parts(p, err) == 0 && chain)
        (void)dc_push_end_chain(p, err);
    if (err->kind == DC_OK)
        memcpy(p->result.version, p->object.version, sizeof p->result.version);
    else
        p->result.digest[0] = '\0';
    dc_part_reader_free(p->reader);
    p->must_read_everything =
        err->kind == DC_CHANGED && dc_skipping_has_failed(&p->skipping, &p->file.disk.disk);
    p->result.read = p->skipping.summary;
    dc_multipart_done(&p->to.upload);
    dc_multipart_done(&p->sent);
    dc_encrypted_stream_done(&p->sealed);
    dc_age_keys_done(&p->keys);
    dc_changed_blocks_done(&p->changes);
    dc_live_blocks_done(&p->live);
    dc_table_recorder_done(&p->table);
    dc_chain_index_done(&p->index);
    dc_push_marker_done(&p->marker);
    dc_replaced_backup_done(&p->old);
    dc_disk_file_close(&p->file);
    dc_skipping_done(&p->skipping);
    dc_store_close(&p->store);
    free(p->blocks);
}

int dc_push_to_bucket(const struct dc_push_spec *spec, struct dc_push_result *ret,
                      struct dc_err *err)
{
    struct dc_bucket_push p = {.spec = spec};
    struct dc_read_summary failed_skipping = {0};
    bool replaces = false;

    /* Each of the two causes leads to one more attempt at most. */
    for (;;) {
        dc_skipping_init(&p.skipping, spec, &failed_skipping);
        run_push(&p, err);
        if (p.must_read_everything)
            failed_skipping = p.result.read;
        else if (p.must_start_again && !replaces)
            replaces = true;
        else
            break;
        dc_err_clear(err);
        p = (struct dc_bucket_push){
            .spec = spec, .existing = replaces ? DC_REPLACES_OBJECT : DC_MAY_KEEP_OBJECT};
    }
    p.result.progress.wait_reason = "";
    (void)snprintf(p.result.full_backup_reason, sizeof p.result.full_backup_reason, "%s",
                   p.new_chain.msg);
    *ret = p.result;
    return err->kind == DC_OK ? 0 : -1;
}
