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
 *
 * A part's checksum must be signed before the part is sent. If there is not enough memory for
 * one part per connection, each part is read and compressed twice: for its checksum, and while
 * it is sent. Extra connections are kept only if they outweigh that cost.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/cgroup.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "chain/backup_names.h"
#include "chain/index.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "net/connection_tuner.h"
#include "push/base_backup.h"
#include "push/changed_blocks.h"
#include "push/disk_file.h"
#include "push/encrypted_stream.h"
#include "push/object_lock.h"
#include "push/part_reader.h"
#include "push/push.h"
#include "push/read_back.h"
#include "push/resumable_upload.h"
#include "push/standalone.h"
#include "push/store_directory.h"
#include "push/write_and_verify.h"

/*
 * S3 requires at least 5 MiB for all parts but the last. Some stores also require equal sizes.
 */
#define PART_MIN (8 * DC_MIB)
#define PART_MAX (5 * DC_GIB)
enum { CONNECTIONS_FIRST = 4 };
#define MEMORY (64 * DC_MIB)
/* Memory per connection when parts are re-read instead of buffered. */
#define LANE_MEMORY DC_MIB
/* One thread compresses for this much of the memory for parts. */
#define MEMORY_PER_THREAD (4 * DC_MIB)

/* One upload connection and the part that it is sending, if any. */
struct upload_connection {
    struct dc_store_call call;
    struct dc_part *part;
    struct dc_call_stream stream; /* The request body if the part is not buffered. */
    struct dc_part_rereader rereading;
    struct dc_part_reencryptor resealing; /* Zeroed without encryption. */
};

struct push {
    const struct dc_push_spec *spec;
    struct dc_store *store;
    struct dc_store_directory directory;
    char *blocks; /* For a chain, the name of the object that stores the blocks. */
    struct dc_disk_file file;
    struct dc_chain_index index;
    /* Fingerprints of the objects that the index references. */
    struct dc_base_versions versions;
    struct dc_age_keys keys;  /* Zeroed without encryption. */
    struct dc_object object;  /* Set when the upload is complete, or the object exists. */
    struct dc_multipart sent; /* The size and checksum of each part, wherever it came from. */
    /* What happens to an object that an interrupted push has completed. */
    enum { MAY_KEEP_OBJECT, COMPARES_OBJECT, REPLACES_OBJECT } existing;
    bool must_start_again; /* The existing object turned out to be different. */
    /* For a chain, uploaded instead of `file`. Otherwise zeroed. */
    struct dc_changed_blocks changes;
    /* Encrypts `file` or `changes`. Zeroed without encryption. */
    struct dc_encrypted_stream sealed;
    struct dc_resumable_upload to;
    struct dc_part_reader *reader;
    struct upload_connection *lanes;
    unsigned n_lanes;
    unsigned n_held;                  /* Number of parts allocated at a time. */
    struct dc_connection_tuner tuner; /* Tunes how many connections are used. */
    /* A throughput measurement, which lasts for one part per connection. */
    struct round {
        uint64_t since_ms, bytes;
        unsigned parts;
        bool is_refused;
        uint64_t starved_ms; /* Time that connections spent waiting for the reader. */
    } round;
    bool replaces_chain;
    const char *base; /* The base backup's name with symbolic links resolved, or NULL. */
    char base_buffer[DC_CHAIN_NAME + 1];
    struct dc_err new_chain; /* Why the base backup could not be continued. */
    struct dc_push_result result;
};

static bool is_stopped(void *arg, struct dc_err *err)
{
    const struct push *p = arg;

    (void)err;
    return p->spec->stopped(p->spec->arg);
}

static void report_progress(struct push *p)
{
    p->result.progress.wait_reason = p->store->wait_reason;
    /* Skipping unchanged blocks is progress even though no part is sent. */
    if (p->changes.file)
        p->result.progress.disk = dc_changed_blocks_progress(&p->changes);
    if (p->spec->progress)
        p->spec->progress(p->spec->arg, &p->result.progress);
}

static void count_part(struct push *p, const struct dc_part *part)
{
    struct dc_push_progress *progress = &p->result.progress;

    progress->sent += part->len;
    progress->disk = DC_MAX(progress->disk, part->disk_progress);
    report_progress(p);
}

/* --- Parts --- */

static int read_part_again(struct dc_call_stream *s, uint64_t at, void *to, size_t cap,
                           size_t *ret, struct dc_err *err)
{
    struct upload_connection *l = dc_container_of(s, struct upload_connection, stream);

    if (l->resealing.file)
        return dc_part_reencryptor_read(&l->resealing, l->part, at, to, cap, ret, err);
    return dc_part_rereader_read(&l->rereading, l->part, at, to, cap, ret, err);
}

static void start_part(struct push *p, struct upload_connection *l, struct dc_part *part)
{
    l->part = part;
    l->stream.read = read_part_again;
    l->call = DC_DIRECTORY_CALL(&p->directory, PART, p->to.name, .upload = &p->to.upload,
                                .part = part->number);
    l->call.body = (struct dc_store_body){.data = part->is_buffered ? part->data : NULL,
                                          .stream = part->is_buffered ? NULL : &l->stream,
                                          .len = part->len,
                                          .sha256 = part->digest,
                                          .md5 = part->md5};
    dc_store_start(&l->call);
}

/*
 * Allocates one more part than there are connections, so that reading overlaps sending. Beyond
 * the initial connection count, parts are buffered only if an explicit memory budget covers
 * them.
 */
static void resize_part_pool(struct push *p)
{
    const uint64_t given = p->spec->memory_bytes, part = p->to.upload.part_bytes;
    const uint64_t fit = (given > 0 ? given : MEMORY) / part, wanted = p->tuner.connections + 1;
    const bool keeps =
        p->tuner.connections <= CONNECTIONS_FIRST ? fit >= 2 : given / part >= wanted;

    p->n_held = (unsigned)(keeps ? DC_MIN(fit, wanted) : wanted);
    dc_part_reader_set_parts(p->reader, p->n_held, keeps);
}

/*
 * Accounts for a sent part and tunes the connection count. Parts take seconds and tend to
 * finish together, so each sample covers one part per connection.
 */
static void sample_throughput(struct push *p, const struct upload_connection *l)
{
    const uint64_t now_ms = dc_clock_ms(), taken_ms = now_ms - p->round.since_ms + 1;

    p->round.is_refused |= l->call.tries > 0;
    p->round.bytes += l->part->len;
    if (++p->round.parts < p->tuner.connections)
        return;
    const struct dc_throughput_sample look = {.now_ms = now_ms,
                                              .rate = p->round.bytes * 1000 / taken_ms,
                                              .parts = p->round.parts,
                                              .has_local_bottleneck =
                                                  p->round.starved_ms > taken_ms / 4};
    if (p->round.is_refused && p->tuner.connections > CONNECTIONS_FIRST)
        dc_connection_tuner_shrink(&p->tuner, now_ms);
    else if (!p->round.is_refused)
        dc_connection_tuner_update(&p->tuner, &look, p->n_lanes);
    dc_debug("push",
             "%llu bytes per second, waited %llu of %llu ms for data; continuing with %u "
             "connections",
             (unsigned long long)look.rate, (unsigned long long)p->round.starved_ms,
             (unsigned long long)taken_ms, p->tuner.connections);
    resize_part_pool(p);
    p->round = (struct round){.since_ms = now_ms};
}

/* Handles a part upload that has succeeded or failed. */
static int end_part(struct push *p, struct upload_connection *l, struct dc_err *err)
{
    *err = l->call.err;
    if (err->kind != DC_OK)
        return -1;
    p->result.progress.retries += l->call.tries;
    /*
     * This comes first, so that a change in buffering mode applies when the part is returned.
     */
    sample_throughput(p, l);
    dc_store_end(&l->call);
    count_part(p, l->part);
    dc_part_reader_put_back(p->reader, dc_steal(l->part));
    return 0;
}

static int reject_existing_object(struct push *p, struct dc_err *err)
{
    p->must_start_again = true;
    dc_err_clear(err);
    return dc_fail(err, DC_CHANGED, 0, "the existing object is different");
}

/*
 * Starts sending the next part that the store lacks. Sets *ret_ended when there are no more
 * parts.
 */
static int start_next_part(struct push *p, struct upload_connection *l, bool *ret_ended,
                           struct dc_err *err)
{
    struct dc_part *part;

    while ((part = dc_part_reader_take(p->reader, ret_ended, err))) {
        p->to.cannot_resume |= part->number > DC_PARTS_MAX;
        if (part->number > DC_PARTS_MAX)
            return dc_fail(err, DC_UNSUPPORTED, 0,
                           "%s: the file is larger than 48.8 TiB, the limit for an object; use "
                           "a compressed format",
                           dc_directory_object_path(&p->directory, p->to.name));
        if (dc_multipart_set_part(&p->sent, part->number, part->len, "", part->digest, err) !=
            0)
            return -1;
        if (p->existing == COMPARES_OBJECT) {
            if (part->len > p->object.size - p->result.progress.sent)
                return reject_existing_object(p, err);
        } else if (dc_resumable_upload_has_part(&p->to, part)) {
            dc_sha256_bytes(part->digest, p->to.upload.parts[part->number - 1].sha256);
        } else {
            start_part(p, l, part);
            return 0;
        }
        p->result.progress.resumed += part->len;
        count_part(p, part);
        dc_part_reader_put_back(p->reader, part);
    }
    return err->kind == DC_OK ? 0 : -1;
}

/*
 * Restarts the upload with MD5 after the store rejected SHA-256, and resends the parts in
 * flight.
 */
static int restart_upload_with_md5(struct push *p, struct dc_err *err)
{
    for (unsigned i = 0; i < p->n_lanes; i++)
        dc_store_end(&p->lanes[i].call);
    dc_resumable_upload_abort(&p->to);
    if (p->result.progress.sent > 0)
        return dc_fail(
            err, DC_REMOTE, 0,
            "%s: the store refuses SHA-256 checksums, which it accepted before. Push it again",
            dc_directory_object_path(&p->directory, p->to.name));
    if (dc_resumable_upload_begin(&p->to, err) != 0)
        return -1;
    for (unsigned i = 0; i < p->n_lanes; i++)
        if (p->lanes[i].part)
            start_part(p, &p->lanes[i], p->lanes[i].part);
    return 0;
}

static int send_parts(struct push *p, struct dc_err *err)
{
    bool ended = false;

    p->round.since_ms = dc_clock_ms();
    for (;;) {
        unsigned busy = 0, over = 0;

        if (p->store->wants_md5)
            dc_part_reader_add_md5(p->reader);
        if (p->store->wants_md5 && p->to.upload.has_sha256 &&
            restart_upload_with_md5(p, err) != 0)
            return -1;
        for (unsigned i = 0; i < p->n_lanes; i++) {
            struct upload_connection *l = &p->lanes[i];

            if (l->part && l->call.finished && end_part(p, l, err) != 0)
                return -1;
            if (!l->part && !ended && i < p->tuner.connections &&
                start_next_part(p, l, &ended, err) != 0)
                return -1;
            busy += l->part != NULL;
            over += l->part && l->call.finished;
        }
        if (ended && busy == 0)
            return 0;
        report_progress(p);
        const uint64_t before_ms = dc_clock_ms();
        if (dc_store_step(p->store, over == 0, err) != 0)
            return -1;
        p->round.starved_ms += busy + 1 < p->n_held ? dc_clock_ms() - before_ms : 0;
    }
}

/* --- Read back --- */

static void on_read_back_progress(void *arg, uint64_t bytes)
{
    struct push *p = arg;

    /* A non-zero value signals that verification has begun. */
    p->result.progress.checked = DC_MAX(bytes, (uint64_t)1);
    report_progress(p);
}

static int check_object(struct push *p, enum dc_read_back_mode mode, struct dc_err *err)
{
    const struct dc_read_back what = {.name = p->to.name,
                                      .version = p->object.version,
                                      .sent = &p->sent,
                                      .mode = mode,
                                      .connections = p->tuner.connections,
                                      .progress = on_read_back_progress,
                                      .arg = p};

    if (dc_lock_version(&p->directory, p->to.name, p->object.version, err) != 0)
        return -1;
    return dc_read_back(&p->directory, &what, err);
}

/* --- Chains --- */

/*
 * Extends the locks of the base objects before uploading, since they could expire during the
 * push.
 */
static int lock_earlier_objects(struct push *p, struct dc_err *err)
{
    if (dc_lock_chain(&p->directory, &p->index, err) == 0)
        return 0;
    if (err->kind != DC_EXISTS || p->index.n_objects == 0)
        return -1;
    p->new_chain = *err;
    dc_err_clear(err);
    dc_chain_index_done(&p->index);
    return dc_lock_chain(&p->directory, &p->index, err);
}

static void on_base_verified(void *arg, uint64_t bytes)
{
    struct push *p = arg;

    p->result.progress.base_checked += bytes;
    report_progress(p);
}

static int begin_chain(struct push *p, struct dc_err *err)
{
    const struct dc_export_cancel_hook watch = {.stopped = is_stopped, .arg = p};
    const struct dc_push_spec *s = p->spec;
    const char *ending = s->format == DC_EXPORT_GZIP ? ".gz" : ".zst";
    char whole_ending[16];

    if (!p->file.compressors)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "incremental backups must be compressed with zstd or gzip");
    p->versions = (struct dc_base_versions){.on_verified = on_base_verified, .arg = p};
    p->base = dc_standalone_resolve_base(&p->directory, s->changes_since, p->base_buffer,
                                         &p->new_chain);
    if (p->base && dc_base_index_read(&p->directory, p->base, &p->index, &p->versions,
                                      &p->new_chain, err) != 0)
        return -1;
    if (lock_earlier_objects(p, err) != 0)
        return -1;
    (void)snprintf(whole_ending, sizeof whole_ending, "%s%s",
                   p->index.n_blocks > 0 ? DC_CHAIN_CHANGES : ending,
                   s->to.key ? DC_AGE_ENDING : "");
    p->to.name = p->blocks = dc_chain_replace_extension(p->store->name, whole_ending, err);
    if (!p->blocks || dc_chain_add_object(&p->index, p->blocks, 0, err) != 0)
        return -1;
    return dc_changed_blocks_init(&p->changes, &p->file, &p->index,
                                  s->to.key ? &p->keys.identities[0] : NULL, &watch, err);
}

/*
 * Returns whether the result is the checksum of the uploaded object, rather than of an index.
 */
static bool has_stream_digest(const struct push *p)
{
    return !p->blocks || (!p->spec->to.key && p->index.n_objects == 1);
}

static int write_index(struct push *p, struct dc_buf *ret, struct dc_err *err)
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

static int end_chain(struct push *p, struct dc_err *err)
{
    dc_autobuf struct dc_buf text = {0};
    struct dc_written_object w = {.name = p->store->name,
                                  .reads_back = p->spec->read_back != DC_READ_BACK_NOTHING};

    /* Free the part buffers to make room for the index text. */
    dc_part_reader_free(dc_steal(p->reader));
    dc_changed_blocks_free_base(&p->changes);
    if (dc_chain_set_version(&p->index, p->index.n_objects - 1, p->object.version, err) != 0 ||
        write_index(p, &text, err) != 0 ||
        dc_write_etag_list(&p->directory, &p->index, &p->versions, p->object.etag, err) != 0 ||
        dc_put_text(&p->directory, &text, &w, err) != 0)
        return -1;
    p->result.progress.sent += text.len;
    p->result.unchanged = p->changes.unchanged;
    report_progress(p);
    if (!has_stream_digest(p))
        memcpy(p->result.digest, w.digest, sizeof w.digest);
    memcpy(p->object.version, w.version, sizeof w.version);
    return dc_changed_blocks_digest(&p->changes, p->result.digest, err);
}

/* --- Complete backups --- */

/*
 * Refuses to overwrite a complete backup, whether the push comes from a user, another export,
 * or the agent of an abandoned export.
 */
static int refuse_overwriting_backup(const struct dc_store_directory *f, const char *name,
                                     struct dc_err *err)
{
    const int len = dc_volume_name_length(name);
    dc_autofree char *index = dc_asprintf("%.*s" DC_CHAIN_ENDING, len, name);
    bool is_complete = false;

    if (!index)
        return dc_fail(err, DC_NO_MEMORY, 0, "url");
    if (len == 0)
        return 0;
    if (dc_directory_has_object(f, DC_BACKUP_MANIFESTS, &is_complete, err) != 0 ||
        (!is_complete &&
         dc_directory_has_object(f, DC_BACKUP_MANIFESTS_AGE, &is_complete, err) != 0) ||
        (is_complete && dc_directory_has_object(f, index, &is_complete, err) != 0))
        return -1;
    if (!is_complete)
        return 0;
    return dc_fail(err, DC_EXISTS, 0,
                   "%s: this location already contains a complete backup of this volume, which "
                   "is never overwritten; use another url",
                   dc_directory_object_path(f, name));
}

/*
 * Checks that the target may be written. Runs before and after the upload, since other backups
 * may be stored in between.
 */
static int check_target(struct push *p, struct dc_err *err)
{
    if (refuse_overwriting_backup(&p->directory, p->to.name, err) != 0)
        return -1;
    return p->spec->is_standalone
               ? dc_standalone_check_target(&p->directory, &p->replaces_chain, err)
               : 0;
}

/*
 * When a chain is replaced, it keeps its old marker, and thus its date, until the new data is
 * complete.
 */
static int write_marker(const struct push *p, struct dc_err *err)
{
    if (!p->spec->is_standalone || !p->blocks)
        return 0;
    return dc_standalone_write_marker(&p->directory, p->blocks,
                                      p->index.n_objects > 1 ? p->base : NULL,
                                      p->spec->source_id, p->result.tree, err);
}

/* --- Running a push --- */

static size_t choose_part_size(const struct push *p)
{
    uint64_t least = dc_disk_file_max_size(&p->file) / DC_PARTS_MAX + 1;

    return (size_t)DC_MIN(DC_MAX(PART_MIN, dc_align_up(least, DC_MIB)), PART_MAX);
}

static int start_reader(struct push *p, struct dc_err *err)
{
    const struct dc_part_file whole = {.read = dc_disk_file_read,
                                       .get_progress = dc_disk_file_progress,
                                       .arg = &p->file,
                                       .get_position = dc_disk_file_position};
    struct dc_part_file file = p->blocks ? dc_changed_blocks_get_stream(&p->changes) : whole;
    const size_t part = choose_part_size(p);
    const uint64_t affordable = p->spec->memory_bytes / LANE_MEMORY;
    unsigned most = dc_connection_limit(p->spec->connections);

    if (p->spec->memory_bytes > 0 && affordable < most)
        most = DC_MIN(most, DC_MAX((unsigned)affordable, (unsigned)CONNECTIONS_FIRST));
    p->lanes = calloc(most, sizeof *p->lanes);
    if (!p->lanes)
        return dc_fail(err, DC_NO_MEMORY, 0, "connections");
    p->n_lanes = most;
    p->tuner.connections = DC_MIN(most, (unsigned)CONNECTIONS_FIRST);
    for (unsigned i = 0; i < p->n_lanes; i++)
        p->lanes[i].rereading = (struct dc_part_rereader){
            .file = &p->file, .only = p->changes.stored.words ? &p->changes.stored : NULL};
    for (unsigned i = 0; p->spec->to.key && i < p->n_lanes; i++)
        p->lanes[i].resealing =
            (struct dc_part_reencryptor){.file = &p->sealed, .plain = &p->lanes[i].rereading};
    if (p->spec->to.key)
        file = dc_encrypted_stream_wrap(&p->sealed, &file, part);
    file.skips_digest = !has_stream_digest(p);
    file.md5 = p->existing != COMPARES_OBJECT && !p->to.upload.has_sha256;
    if (dc_part_reader_new(p->spec->loop, &file, part, &p->reader, err) != 0)
        return -1;
    resize_part_pool(p);
    return 0;
}

/* Reads all parts, and sends those that the store lacks. */
static int process_parts(struct push *p, struct dc_err *err)
{
    int rc = start_reader(p, err) == 0 ? send_parts(p, err) : -1;

    for (unsigned i = 0; i < p->n_lanes; i++) {
        dc_store_end(&p->lanes[i].call);
        dc_part_rereader_done(&p->lanes[i].rereading);
        dc_part_reencryptor_done(&p->lanes[i].resealing);
    }
    free(dc_steal(p->lanes));
    if (rc != 0 || check_target(p, err) != 0 ||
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

static int use_existing_key(struct push *p, struct dc_err *err)
{
    struct object_head head = {
        .range = {.end = DC_MIN(p->object.size, sizeof head.bytes), .take = copy_head}};

    if (dc_directory_read_range(&p->directory, p->to.name, NULL, &head.range, err) != 0)
        return -1;
    return dc_encrypted_stream_copy_header(&p->sealed, &p->keys, head.bytes,
                                           (size_t)head.range.at, err);
}

/*
 * Only an unfinished chain's object is kept. Any other push replaces its object, whose date may
 * matter to lifecycle rules. An object that cannot be read is replaced too.
 */
static void find_existing_object(struct push *p)
{
    struct dc_err ignored = {0};

    if (p->existing == MAY_KEEP_OBJECT && p->blocks && !p->replaces_chain && !p->to.upload.id &&
        dc_directory_stat_object(&p->directory, p->to.name, &p->object, &ignored) == 0 &&
        p->object.size > 0 && (!p->spec->to.key || use_existing_key(p, &ignored) == 0))
        p->existing = COMPARES_OBJECT;
}

/*
 * The earlier push may have failed because it read the object back, so trust the store's
 * checksum only if this one takes the same sample.
 */
static int compare_existing_object(struct push *p, struct dc_err *err)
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
    return reject_existing_object(p, err);
}

/* --- Uploading --- */

/*
 * Encrypted uploads are never resumed, because reusing a file key for possibly different data
 * is unsafe.
 */
static int begin_upload(struct push *p, struct dc_err *err)
{
    return p->to.upload.id && !p->spec->to.key ? 0 : dc_resumable_upload_begin(&p->to, err);
}

/*
 * After a failure, uploaded parts are kept for the next push. If it could not use them, the
 * upload is aborted, since stores charge for parts.
 */
static int push_parts(struct push *p, struct dc_err *err)
{
    p->to.upload.part_bytes = choose_part_size(p);
    if (dc_resumable_upload_find(&p->to, err) != 0 || check_target(p, err) != 0 ||
        (!p->replaces_chain && write_marker(p, err) != 0))
        return -1;
    find_existing_object(p);
    if (p->existing == COMPARES_OBJECT)
        return compare_existing_object(p, err);
    if (begin_upload(p, err) != 0)
        return -1;
    if (process_parts(p, err) != 0 ||
        dc_resumable_upload_complete(&p->to, p->sent.n, &p->object, err) != 0) {
        if (p->to.cannot_resume || p->spec->to.key || err->kind == DC_EXISTS ||
            (p->spec->abandoned && p->spec->abandoned(p->spec->arg)))
            dc_resumable_upload_abort(&p->to);
        return -1;
    }
    return check_object(p, p->spec->read_back, err);
}

static int begin_encryption(struct push *p, struct dc_err *err)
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
        (s->memory_bytes ? s->memory_bytes : MEMORY) / MEMORY_PER_THREAD;

    return (unsigned)DC_MIN(dc_count_processors(), DC_MAX(affordable, (uint64_t)1));
}

static int open_push(struct push *p, struct dc_err *err)
{
    const struct dc_push_spec *s = p->spec;
    const struct dc_export_cancel_hook watch = {.stopped = is_stopped, .arg = p};
    const struct dc_store_access access = {.loop = s->loop,
                                           .spec = &s->to,
                                           .max_tries = s->max_tries,
                                           .stopped = s->stopped,
                                           .arg = s->arg};

    if (dc_store_open(&access, &p->store, err) != 0 ||
        dc_store_check_writable(p->store, err) != 0)
        return -1;
    p->directory = dc_store_get_directory(p->store);
    p->to = (struct dc_resumable_upload){.directory = &p->directory, .name = p->store->name};
    if (dc_disk_file_open(s->path, s->spill_dir, s->format, s->content, &watch, &p->file,
                          err) != 0 ||
        dc_disk_file_start_compressors(&p->file, count_threads(s), err) != 0 ||
        dc_lock_begin(&p->directory, &s->lock, err) != 0)
        return -1;
    p->result.progress.disk_size = p->file.disk.disk.size;
    p->result.tree = p->file.disk.disk.tree;
    p->result.content = p->file.disk.disk.content;
    return s->to.key ? begin_encryption(p, err) : 0;
}

static void run_push(struct push *p, struct dc_err *err)
{
    const bool chain = dc_chain_is_index(p->spec->to.url);

    if (open_push(p, err) == 0 && (!chain || begin_chain(p, err) == 0) &&
        push_parts(p, err) == 0 && chain && end_chain(p, err) == 0 && p->replaces_chain)
        (void)write_marker(p, err);
    if (err->kind == DC_OK)
        memcpy(p->result.version, p->object.version, sizeof p->result.version);
    else
        p->result.digest[0] = '\0';
    dc_part_reader_free(p->reader);
    dc_multipart_done(&p->to.upload);
    dc_multipart_done(&p->sent);
    dc_encrypted_stream_done(&p->sealed);
    dc_age_keys_done(&p->keys);
    dc_changed_blocks_done(&p->changes);
    dc_chain_index_done(&p->index);
    dc_disk_file_close(&p->file);
    dc_store_close(&p->store);
    free(p->blocks);
}

int dc_push_to_bucket(const struct dc_push_spec *spec, struct dc_push_result *ret,
                      struct dc_err *err)
{
    struct push p = {.spec = spec};

    run_push(&p, err);
    if (p.must_start_again) {
        dc_err_clear(err);
        p = (struct push){.spec = spec, .existing = REPLACES_OBJECT};
        run_push(&p, err);
    }
    p.result.progress.wait_reason = "";
    (void)snprintf(p.result.full_backup_reason, sizeof p.result.full_backup_reason, "%s",
                   p.new_chain.msg);
    *ret = p.result;
    return err->kind == DC_OK ? 0 : -1;
}
